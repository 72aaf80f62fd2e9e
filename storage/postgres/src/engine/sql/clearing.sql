-- Clearing ranges. Removing rows under the lock stops all commits, also the renewals of leases, so a commit removes only so many from
-- one range. If more are left, it adds the range to aesp_clearing. Snapshots from its version on skip the range, aesp_sweep removes the
-- rows without the lock, and until then a transaction that touches the range conflicts.

-- Removes up to `_limit` rows from each range of the operations `_first` to `_last`, and returns how many it removed in all.
CREATE FUNCTION aesp_remove(
    _version bigint, _first integer, _last integer, _keys bytea[], _values bytea[], _limit integer
) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    _count bigint;
BEGIN
    WITH removed AS (
        DELETE FROM aesp_entries WHERE ctid = ANY (ARRAY(
            SELECT inside.ctid FROM generate_series(_first, _last) AS at,
            LATERAL (SELECT ctid FROM aesp_entries WHERE key >= _keys[at] AND key < _values[at] LIMIT _limit OFFSET 0) AS inside
        ))
        RETURNING key, version, value
    ), kept AS (
        INSERT INTO aesp_history SELECT key, version, _version, value FROM removed WHERE version < _version
    ), noted AS (
        INSERT INTO aesp_changes SELECT _version, key FROM removed
        WHERE (SELECT true FROM aesp_watched WHERE key = removed.key) ON CONFLICT DO NOTHING
    )
    SELECT count(*) INTO _count FROM removed;
    RETURN _count;
END $$;

-- Returns whether one of the operations `_first` to `_last` reads or writes between two keys.
CREATE FUNCTION aesp_touches(
    _start bytea, _end bytea, _version bigint, _first integer, _last integer,
    _kinds text[], _keys bytea[], _values bytea[], _numbers integer[]
) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    _key bytea;
BEGIN
    FOR _at IN _first.._last LOOP
        _key := _keys[_at];
        IF _kinds[_at] = 'stamp_key' THEN
            _key := overlay(_key PLACING int8send(_version) FROM _numbers[_at] + 1);
        END IF;
        IF _key < _end AND (_key >= _start OR (_kinds[_at] = 'range' AND _values[_at] > _start)) THEN
            RETURN true;
        END IF;
    END LOOP;
    RETURN false;
END $$;

-- Leaves what is left in the ranges of the operations `_first` to `_last` to aesp_sweep. The transaction ends with the operation
-- `_final`; a range that it touches again is emptied at once.
CREATE FUNCTION aesp_defer(
    _version bigint, _first integer, _last integer, _final integer, _kinds text[], _keys bytea[], _values bytea[], _numbers integer[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    FOR _at IN _first.._last LOOP
        CONTINUE WHEN NOT EXISTS (SELECT FROM aesp_entries WHERE key >= _keys[_at] AND key < _values[_at]);
        IF aesp_touches(_keys[_at], _values[_at], _version, _at + 1, _final, _kinds, _keys, _values, _numbers) THEN
            PERFORM aesp_remove(_version, _at, _at, _keys, _values, NULL);
        ELSE
            INSERT INTO aesp_clearing VALUES (_keys[_at], _values[_at], _version);
            INSERT INTO aesp_changes SELECT _version, key FROM aesp_watched
            WHERE key >= _keys[_at] AND key < _values[_at] ON CONFLICT DO NOTHING;
        END IF;
    END LOOP;
END $$;

-- Removes some rows of the oldest range in aesp_clearing, and returns whether there was one. The caller has the lock of pruning.
CREATE FUNCTION aesp_sweep() RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    _range aesp_clearing;
    _is_kept boolean;
    _reached bytea;
BEGIN
    SELECT * INTO _range FROM aesp_clearing ORDER BY version LIMIT 1;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    _is_kept := _range.version > aesp_latest('pruned');
    WITH removed AS (
        DELETE FROM aesp_entries WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM aesp_entries WHERE key >= _range.first_key AND key < _range.end_key ORDER BY key LIMIT 5000
        ))
        RETURNING key, version, value
    ), kept AS (
        INSERT INTO aesp_history SELECT key, version, _range.version, value FROM removed WHERE _is_kept AND version < _range.version
    )
    SELECT key INTO _reached FROM removed ORDER BY key DESC LIMIT 1;
    IF FOUND THEN
        UPDATE aesp_clearing SET first_key = _reached WHERE first_key = _range.first_key;
    ELSE
        DELETE FROM aesp_clearing WHERE first_key = _range.first_key;
    END IF;
    RETURN true;
END $$;
