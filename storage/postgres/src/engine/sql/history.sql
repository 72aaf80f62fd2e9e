-- Versions, terms and pruning.
--
-- Nodes read and write through procedures, and each ends with COMMIT. So a node that freezes before its Sync message, or doesn't read
-- the answer, holds no lock and no snapshot.

CREATE FUNCTION aesp_latest(_kind text) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT version FROM aesp_marks WHERE kind = _kind COLLATE "C" ORDER BY version DESC LIMIT 1);
END $$;

CREATE FUNCTION aesp_term(_version bigint) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT id FROM aesp_terms WHERE first_version <= _version ORDER BY first_version DESC LIMIT 1);
END $$;

-- Fails if the database is replaced, lacks a commit that the node remembers, or another node has missed one. The detail is the version.
CREATE FUNCTION aesp_verify(_versions bigint[], _terms bigint[], _is_serving boolean) RETURNS void LANGUAGE plpgsql STABLE AS $$
DECLARE
    _applied bigint := aesp_latest('applied');
    _lost bigint;
    _is_replaced boolean;
BEGIN
    SELECT lost_version, replaced_by IS NOT NULL INTO _lost, _is_replaced FROM aesp_state WHERE is_the_row;
    IF _is_serving AND _is_replaced THEN
        RAISE 'the database was replaced' USING ERRCODE = 'AE003';
    END IF;
    FOR _at IN 1..cardinality(_versions) LOOP
        IF _versions[_at] > _applied OR aesp_term(_versions[_at]) IS DISTINCT FROM _terms[_at] THEN
            RAISE 'the database lacks a commit that this node has seen' USING ERRCODE = 'AE001', DETAIL = _versions[_at];
        END IF;
    END LOOP;
    IF _is_serving AND _lost IS NOT NULL THEN
        RAISE 'the database lacks a commit that a node has seen' USING ERRCODE = 'AE002', DETAIL = _lost;
    END IF;
END $$;

-- Stops all nodes, unless this is another store, or its history was accepted after the node had opened it.
CREATE PROCEDURE aesp_record_loss(_store_id bigint, _accepted_at bigint, _version bigint) LANGUAGE plpgsql AS $$
BEGIN
    -- The other nodes must see it at once, also if a standby is down.
    SET LOCAL synchronous_commit = local;
    UPDATE aesp_state SET lost_version = greatest(lost_version, _version)
    WHERE is_the_row AND store_id = _store_id AND accepted_at <= _accepted_at;
    COMMIT;
END $$;

CREATE PROCEDURE aesp_accept() LANGUAGE plpgsql AS $$
BEGIN
    UPDATE aesp_state
    SET lost_version = NULL, replaced_by = NULL,
        accepted_at = greatest(accepted_at + 1, (extract(epoch FROM clock_timestamp()) * 1000000)::bigint)
    WHERE is_the_row;
    COMMIT;
END $$;

CREATE PROCEDURE aesp_replace(_by text) LANGUAGE plpgsql AS $$
BEGIN
    -- Its synchronous standby may be what replaces it.
    SET LOCAL synchronous_commit = local;
    UPDATE aesp_state SET replaced_by = _by WHERE is_the_row;
    COMMIT;
END $$;

-- Takes the lock of pruning until the transaction ends, unless another session has it.
CREATE FUNCTION aesp_may_prune() RETURNS boolean LANGUAGE sql AS $$
    SELECT pg_try_advisory_xact_lock('pg_class'::regclass::integer, 'aesp_history'::regclass::integer)
$$;

-- Removes what only snapshots older than `_seconds` could read. Each DELETE starts where the last one ended, so it passes no dead rows.
-- Then it sweeps cleared ranges for a while.
CREATE PROCEDURE aesp_prune(_seconds integer) LANGUAGE plpgsql AS $$
DECLARE
    _before timestamptz := clock_timestamp() - make_interval(secs => _seconds);
    _sweep_until timestamptz := clock_timestamp() + interval '10 seconds';
    _from bigint;
    _to bigint;
    _kind text;
BEGIN
    SET LOCAL synchronous_commit = off;
    IF aesp_may_prune() THEN
        _from := aesp_latest('pruned');
        SELECT version INTO _to FROM aesp_marks
        WHERE kind = 'confirmed' AND version > _from AND written_at <= _before ORDER BY version DESC LIMIT 1;
    END IF;
    IF _to IS NOT NULL THEN
        INSERT INTO aesp_marks (kind, version) VALUES ('pruned', _to);
        DELETE FROM aesp_history WHERE until > _from AND until <= _to;
        DELETE FROM aesp_changes WHERE version >= _from AND version < _to;
        FOREACH _kind IN ARRAY ARRAY['applied', 'confirmed', 'barrier', 'pruned'] LOOP
            DELETE FROM aesp_marks WHERE kind = _kind COLLATE "C" AND version >= _from AND version < _to;
        END LOOP;
    END IF;
    WHILE aesp_may_prune() LOOP
        EXIT WHEN NOT aesp_sweep();
        EXIT WHEN clock_timestamp() > _sweep_until;
        COMMIT;
        SET LOCAL synchronous_commit = off;
    END LOOP;
    COMMIT;
END $$;
