-- Reads at a version. Each returns `pruned` as it is afterwards: what was read at an earlier version is not to be used.

-- Returns the version that has cleared a key, while its range is in aesp_clearing.
CREATE FUNCTION aesp_cleared_by(_key bytea) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT version FROM aesp_clearing WHERE first_key <= _key AND end_key > _key);
END $$;

-- It is STABLE, so it sees all tables at one moment.
CREATE FUNCTION aesp_values(_keys bytea[], _at bigint[]) RETURNS bytea[] LANGUAGE plpgsql STABLE AS $$
DECLARE
    _applied bigint := aesp_latest('applied');
    _is_clearing boolean := EXISTS (SELECT FROM aesp_clearing);
BEGIN
    RETURN ARRAY(
        SELECT CASE
            WHEN _is_clearing AND aesp_cleared_by(wanted.key) <= wanted.version THEN NULL
            WHEN newest.version <= wanted.version THEN newest.value
            WHEN wanted.version < _applied THEN (
                SELECT CASE WHEN until > wanted.version THEN value END FROM aesp_history
                WHERE key = wanted.key AND version <= wanted.version ORDER BY version DESC LIMIT 1
            )
        END
        FROM unnest(_keys, _at) WITH ORDINALITY AS wanted (key, version, place)
        LEFT JOIN LATERAL (
            SELECT version, value FROM aesp_entries WHERE key = wanted.key ORDER BY version DESC LIMIT 1
        ) AS newest ON true
        ORDER BY wanted.place
    );
END $$;

-- Returns the latest snapshot, and each key's value at its version.
CREATE PROCEDURE aesp_get(
    _versions bigint[], _terms bigint[], _is_serving boolean, _keys bytea[], _at bigint[],
    OUT confirmed bigint, OUT term bigint, OUT pruned bigint, OUT found_values bytea[]
) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aesp_verify(_versions, _terms, _is_serving);
    found_values := '{}';
    pruned := 0;
    IF cardinality(_keys) > 0 THEN
        found_values := aesp_values(_keys, _at);
        pruned := aesp_latest('pruned');
    END IF;
    confirmed := aesp_latest('confirmed');
    term := aesp_term(confirmed);
    COMMIT;
END $$;

-- Returns up to `_limit` rows at a version, and stops early after `_max_bytes`. It reads the parts between cleared ranges in turn.
CREATE PROCEDURE aesp_range(
    _versions bigint[], _terms bigint[], _is_serving boolean,
    _start bytea, _end bytea, _at bigint, _is_reverse boolean, _limit integer, _max_bytes integer,
    OUT pruned bigint, OUT found_keys bytea[], OUT found_values bytea[], OUT is_cut boolean
) LANGUAGE plpgsql AS $$
DECLARE
    _cleared aesp_clearing;
    _from bytea;
    _to bytea;
    _key bytea;
    _value bytea;
    _bytes bigint := 0;
BEGIN
    PERFORM aesp_verify(_versions, _terms, _is_serving);
    found_keys := '{}';
    found_values := '{}';
    is_cut := false;
    LOOP
        SELECT * INTO _cleared FROM aesp_clearing WHERE first_key < _end AND end_key > _start AND version <= _at
        ORDER BY CASE WHEN NOT _is_reverse THEN first_key END, first_key DESC LIMIT 1;
        _from := coalesce(CASE WHEN _is_reverse THEN _cleared.end_key END, _start);
        _to := coalesce(CASE WHEN NOT _is_reverse THEN _cleared.first_key END, _end);
        FOR _key, _value IN
            SELECT key, value FROM (
                (SELECT key, value FROM aesp_entries
                 WHERE NOT _is_reverse AND key >= _from AND key < _to AND version <= _at ORDER BY key LIMIT _limit)
                UNION ALL
                (SELECT key, value FROM aesp_entries
                 WHERE _is_reverse AND key >= _from AND key < _to AND version <= _at ORDER BY key DESC LIMIT _limit)
                UNION ALL
                -- OFFSET keeps it on the index of `until`: it passes the changes since the snapshot, and no dead rows.
                (SELECT key, value FROM (SELECT key, version, value FROM aesp_history WHERE until > _at OFFSET 0) AS replaced
                 WHERE key >= _from AND key < _to AND version <= _at)
            ) AS visible
            ORDER BY CASE WHEN NOT _is_reverse THEN key END, key DESC LIMIT _limit
        LOOP
            found_keys := found_keys || _key;
            found_values := found_values || _value;
            _limit := _limit - 1;
            _bytes := _bytes + octet_length(_value);
            is_cut := _bytes >= _max_bytes;
            EXIT WHEN is_cut;
        END LOOP;
        EXIT WHEN _cleared.version IS NULL OR is_cut OR _limit = 0;
        IF _is_reverse THEN
            _end := _cleared.first_key;
        ELSE
            _start := _cleared.end_key;
        END IF;
    END LOOP;
    pruned := aesp_latest('pruned');
    COMMIT;
END $$;

-- Starts to record the changes of `_keys`, including each one's last change after `_since`. Returns the recorded changes of all keys
-- after `_since`; some are missing if that is before `pruned`.
CREATE PROCEDURE aesp_watch(
    _versions bigint[], _terms bigint[], _is_serving boolean, _keys bytea[], _since bigint,
    OUT confirmed bigint, OUT term bigint, OUT pruned bigint, OUT changed_keys bytea[], OUT changed_at bigint[]
) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aesp_verify(_versions, _terms, _is_serving);
    IF cardinality(_keys) > 0 THEN
        SET LOCAL synchronous_commit = off;
        -- Each batch is then either found here, or finds the keys.
        LOCK TABLE aesp_lock IN EXCLUSIVE MODE;
        INSERT INTO aesp_watched SELECT unnest(_keys) ON CONFLICT DO NOTHING;
        INSERT INTO aesp_changes
        SELECT version, key FROM (
            SELECT wanted.key, coalesce(
                (SELECT version FROM aesp_clearing WHERE first_key <= wanted.key AND end_key > wanted.key),
                (SELECT version FROM aesp_entries WHERE key = wanted.key ORDER BY version DESC LIMIT 1),
                (SELECT until FROM aesp_history WHERE key = wanted.key ORDER BY version DESC LIMIT 1)
            ) AS version
            FROM unnest(_keys) AS wanted (key) OFFSET 0
        ) AS last_change
        WHERE version > greatest(_since, aesp_latest('pruned')) ON CONFLICT DO NOTHING;
        COMMIT;
    END IF;
    confirmed := aesp_latest('confirmed');
    term := aesp_term(confirmed);
    SELECT coalesce(array_agg(key), '{}'), coalesce(array_agg(version), '{}') INTO changed_keys, changed_at
    FROM aesp_changes WHERE version > _since AND version <= confirmed;
    pruned := aesp_latest('pruned');
    COMMIT;
END $$;
