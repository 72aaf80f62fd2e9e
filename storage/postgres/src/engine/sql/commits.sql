-- Commits. A batch is applied under the lock without waiting for a disk. It is made durable after the lock is released, so the batches of
-- all nodes share their flushes and their waits for a standby. Snapshots see it only once it is confirmed.

-- Returns the result of an atomic operation on unsigned little-endian numbers of 8 bytes.
CREATE FUNCTION aesp_atomic(_kind text, _old bytea, _operand bytea) RETURNS bytea LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    _word bytea := substr(coalesce(_old, '') || int8send(0), 1, 8);
    _sum integer := 0;
BEGIN
    IF _kind = 'add' THEN
        FOR _at IN 0..7 LOOP
            _sum := (_sum >> 8) + get_byte(_word, _at) + get_byte(_operand, _at);
            _word := set_byte(_word, _at, _sum & 255);
        END LOOP;
        RETURN _word;
    END IF;
    FOR _at IN REVERSE 7..0 LOOP
        IF get_byte(_operand, _at) > get_byte(_word, _at) THEN
            RETURN _operand;
        END IF;
        EXIT WHEN get_byte(_operand, _at) < get_byte(_word, _at);
    END LOOP;
    RETURN _word;
END $$;

-- Returns the number of a transaction's last operation.
CREATE FUNCTION aesp_final(_place integer, _step_places integer[], _step_ends integer[]) RETURNS integer LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    _steps integer[] := array_positions(_step_places, _place);
BEGIN
    RETURN _step_ends[_steps[cardinality(_steps)]];
END $$;

-- Validates and applies a batch, and returns the places of the transactions that conflict. batch.rs describes the arrays.
--
-- What a transaction has read is unchanged if it has as many rows as before, and none is newer than the snapshot.
CREATE FUNCTION aesp_apply(
    _version bigint, _snapshots bigint[], _step_kinds text[], _step_places integer[], _step_ends integer[],
    _kinds text[], _keys bytea[], _values bytea[], _numbers integer[]
) RETURNS integer[] LANGUAGE plpgsql AS $$
DECLARE
    _removed_at_once CONSTANT integer := 20000;
    _is_clearing boolean := EXISTS (SELECT FROM aesp_clearing);
    _refused integer[] := '{}';
    _last_refused integer := -1;
    _place integer;
    _snapshot bigint;
    _first integer;
    _last integer := 0;
    _final integer;
    _conflicts boolean;
BEGIN
    FOR _step IN 1..cardinality(_step_kinds) LOOP
        _place := _step_places[_step];
        _snapshot := _snapshots[_place + 1];
        _first := _last + 1;
        _last := _step_ends[_step];
        _conflicts := false;
        CONTINUE WHEN _place = _last_refused;
        IF _is_clearing AND _place IS DISTINCT FROM _step_places[_step - 1] THEN
            _final := aesp_final(_place, _step_places, _step_ends);
            _conflicts := EXISTS (
                SELECT FROM aesp_clearing
                WHERE aesp_touches(first_key, end_key, _version, _first, _final, _kinds, _keys, _values, _numbers)
            );
        END IF;
        CASE WHEN _conflicts THEN
            NULL;
        WHEN _step_kinds[_step] = 'check_keys' THEN
            _conflicts := EXISTS (
                SELECT FROM generate_series(_first, _last) AS at
                LEFT JOIN LATERAL (
                    SELECT version FROM aesp_entries WHERE key = _keys[at] ORDER BY version DESC LIMIT 1
                ) AS newest ON true
                WHERE newest.version > _snapshot OR (newest.version IS NOT NULL)::integer <> _numbers[at]
            );
        WHEN _step_kinds[_step] = 'check_ranges' THEN
            _conflicts := EXISTS (
                SELECT FROM generate_series(_first, _last) AS at
                WHERE (
                    SELECT count(*) <> _numbers[at] OR max(version) > _snapshot FROM (
                        SELECT version FROM aesp_entries WHERE key >= _keys[at] AND key < _values[at] LIMIT _numbers[at] + 1
                    ) AS present
                )
            );
        WHEN _step_kinds[_step] = 'clear_ranges' THEN
            IF aesp_remove(_version, _first, _last, _keys, _values, _removed_at_once) >= _removed_at_once THEN
                _final := aesp_final(_place, _step_places, _step_ends);
                PERFORM aesp_defer(_version, _first, _last, _final, _kinds, _keys, _values, _numbers);
                _is_clearing := true;
            END IF;
        WHEN _step_kinds[_step] = 'write' THEN
            WITH resolved AS MATERIALIZED (
                SELECT written.key, newest.ctid AS old_row, newest.version AS old_version, newest.value AS old_value,
                    CASE _kinds[at]
                        WHEN 'set' THEN _values[at]
                        WHEN 'stamp_key' THEN _values[at]
                        WHEN 'stamp_value' THEN overlay(_values[at] PLACING int8send(_version) FROM _numbers[at] + 1)
                        WHEN 'clear' THEN NULL
                        ELSE aesp_atomic(_kinds[at], newest.value, _values[at])
                    END AS value
                FROM (
                    SELECT at, CASE _kinds[at]
                        WHEN 'stamp_key' THEN overlay(_keys[at] PLACING int8send(_version) FROM _numbers[at] + 1)
                        ELSE _keys[at]
                    END AS key
                    FROM generate_series(_first, _last) AS at OFFSET 0
                ) AS written
                LEFT JOIN LATERAL (
                    SELECT ctid, version, value FROM aesp_entries WHERE key = written.key ORDER BY version DESC LIMIT 1
                ) AS newest ON true
            ), changed AS NOT MATERIALIZED (
                SELECT * FROM resolved WHERE value IS DISTINCT FROM old_value
            ), removed AS (
                DELETE FROM aesp_entries WHERE ctid = ANY (ARRAY(SELECT old_row FROM changed WHERE old_row IS NOT NULL))
                RETURNING key, version, value
            ), kept AS (
                INSERT INTO aesp_history SELECT key, version, _version, value FROM removed WHERE version < _version
            ), noted AS (
                INSERT INTO aesp_changes SELECT _version, key FROM changed
                WHERE (SELECT true FROM aesp_watched WHERE key = changed.key) ON CONFLICT DO NOTHING
            )
            -- Counting `removed` runs it first: a row that this batch wrote earlier has the same primary key.
            INSERT INTO aesp_entries SELECT key, _version, value FROM changed
            WHERE value IS NOT NULL AND (SELECT count(*) FROM removed) >= 0;
        END CASE;
        IF _conflicts THEN
            _refused := _refused || _place;
            _last_refused := _place;
        END IF;
    END LOOP;
    RETURN _refused;
END $$;

-- Does all that needs the lock. If it fails, nothing is written.
CREATE FUNCTION aesp_write_batch(
    _snapshots bigint[], _step_kinds text[], _step_places integer[], _step_ends integer[],
    _kinds text[], _keys bytea[], _values bytea[], _numbers integer[],
    OUT applied bigint, OUT refused integer[]
) LANGUAGE plpgsql AS $$
BEGIN
    LOCK TABLE aesp_lock IN EXCLUSIVE MODE;
    applied := aesp_latest('applied');
    refused := aesp_apply(applied + 1, _snapshots, _step_kinds, _step_places, _step_ends, _kinds, _keys, _values, _numbers);
    IF cardinality(refused) < cardinality(_snapshots) THEN
        applied := applied + 1;
        INSERT INTO aesp_marks (kind, version) VALUES ('applied', applied);
        IF current_setting('aesp.has_term', true) IS DISTINCT FROM 'on' THEN
            INSERT INTO aesp_terms VALUES (applied, aesp_random_id());
            SET aesp.has_term = on;
        END IF;
    END IF;
END $$;

-- Wakes the listeners if a watched key has changed. They also poll, so a queue that a frozen listener has let grow gets no more.
CREATE FUNCTION aesp_notify(_after bigint, _version bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM aesp_changes WHERE version > _after AND version <= _version) THEN
        IF pg_notification_queue_usage() < 0.01 THEN
            -- NOTIFY holds a lock of the whole server until its commit ends.
            SET LOCAL synchronous_commit = off;
            PERFORM pg_notify('aesp_' || (SELECT store_id FROM aesp_state WHERE is_the_row), '');
        END IF;
    END IF;
END $$;

-- Makes all batches up to `_version` durable, and confirms them unless the server has synchronous standbys. A wait for those can be
-- cancelled, which only the client learns; it calls aesp_confirm if it wasn't.
CREATE PROCEDURE aesp_flush(_version bigint, OUT is_confirmed boolean) LANGUAGE plpgsql AS $$
DECLARE
    _confirmed bigint := aesp_latest('confirmed');
BEGIN
    is_confirmed := _confirmed >= _version OR current_setting('synchronous_standby_names') = '';
    IF _confirmed < _version THEN
        IF current_setting('synchronous_commit') IN ('off', 'local') THEN
            SET LOCAL synchronous_commit = on;
        END IF;
        INSERT INTO aesp_marks (kind, version) VALUES (CASE WHEN is_confirmed THEN 'confirmed' ELSE 'barrier' END, _version);
        COMMIT;
        IF is_confirmed THEN
            PERFORM aesp_notify(_confirmed, _version);
        END IF;
    END IF;
    COMMIT;
END $$;

-- Waits for the synchronous standbys, if there are any.
CREATE PROCEDURE aesp_probe() LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('synchronous_standby_names') <> '' THEN
        INSERT INTO aesp_marks (kind, version) VALUES ('barrier', aesp_latest('confirmed'));
    END IF;
    COMMIT;
END $$;

-- The mark need not be durable: a crash or a failover ends all sessions, and each new one begins with aesp_commit.
CREATE PROCEDURE aesp_confirm(_version bigint) LANGUAGE plpgsql AS $$
DECLARE
    _confirmed bigint := aesp_latest('confirmed');
BEGIN
    IF _confirmed < _version THEN
        SET LOCAL synchronous_commit = off;
        INSERT INTO aesp_marks (kind, version) VALUES ('confirmed', _version);
        PERFORM aesp_notify(_confirmed, _version);
    END IF;
    COMMIT;
END $$;

-- Commits a batch. Also one that is empty or all refused flushes what others have applied: their nodes may be frozen, and a
-- transaction that conflicts with those rows must be able to read them when it runs again.
CREATE PROCEDURE aesp_commit(
    _versions bigint[], _terms bigint[], _is_serving boolean,
    _snapshots bigint[], _step_kinds text[], _step_places integer[], _step_ends integer[],
    _kinds text[], _keys bytea[], _values bytea[], _numbers integer[],
    OUT applied bigint, OUT term bigint, OUT refused integer[], OUT is_confirmed boolean
) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aesp_verify(_versions, _terms, _is_serving);
    IF cardinality(_snapshots) = 0 THEN
        applied := aesp_latest('applied');
        refused := '{}';
    ELSE
        SET LOCAL synchronous_commit = off;
        SET LOCAL lock_timeout = 0;
        SELECT * INTO applied, refused
        FROM aesp_write_batch(_snapshots, _step_kinds, _step_places, _step_ends, _kinds, _keys, _values, _numbers);
    END IF;
    term := aesp_term(applied);
    COMMIT;
    CALL aesp_flush(applied, is_confirmed);
    COMMIT;
END $$;
