-- Shows whether a restore or an administrator has left the layout whole. This file runs last, and adds the first rows.

-- Describes the tables, indexes and routines in terms that a dump, another schema name and another version of PostgreSQL all keep:
-- built-in types and collations have fixed ids. Owners and storage settings may change, so they are left out.
CREATE FUNCTION aesp_parts() RETURNS TABLE (part text, definition text) LANGUAGE sql STABLE AS $$
    WITH own AS (
        SELECT oid FROM pg_namespace WHERE nspname = current_schema()
    ), tables AS (
        SELECT oid, relname, relpersistence, relrowsecurity FROM pg_class
        WHERE relnamespace = (SELECT oid FROM own) AND relkind = 'r' AND starts_with(relname::text, 'aesp_')
    )
    SELECT 'the table ' || relname, concat_ws(' ', relpersistence, relrowsecurity, (
        SELECT string_agg(concat_ws(':', attname, atttypid, attcollation, attnotnull, atthasdef), ' ' ORDER BY attnum)
        FROM pg_attribute WHERE attrelid = tables.oid AND attnum > 0 AND NOT attisdropped
    ))
    FROM tables
    UNION ALL
    SELECT format('the %s of %s (%s)', CASE WHEN indisprimary THEN 'primary key' ELSE 'index' END, relname, (
        SELECT string_agg(attname::text, ', ' ORDER BY array_position(indkey::smallint[], attnum))
        FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (indkey::smallint[])
    )), concat_ws(' ', indisunique, indimmediate, indnatts, (
        SELECT amname FROM pg_am WHERE oid = (SELECT relam FROM pg_class WHERE oid = indexrelid)
    ))
    FROM tables JOIN pg_index ON indrelid = tables.oid WHERE indisvalid AND indpred IS NULL
    UNION ALL
    SELECT 'the routine ' || proname, concat_ws(
        ' ', prokind, provolatile, proisstrict, prorettype, array_to_string(coalesce(proallargtypes, proargtypes::oid[]), ','),
        -- A dump in plain text may come back with other line ends.
        encode(sha256(convert_to(translate(prosrc, chr(13), ''), 'UTF8')), 'hex')
    )
    FROM pg_proc WHERE pronamespace = (SELECT oid FROM own) AND starts_with(proname::text, 'aesp_')
$$;

-- Returns what is missing or changed. Further indexes and tables do no harm.
CREATE FUNCTION aesp_faults() RETURNS SETOF text LANGUAGE plpgsql STABLE AS $$
DECLARE
    _parts jsonb := (SELECT parts FROM aesp_state LIMIT 1);
BEGIN
    IF _parts IS NULL THEN
        RETURN NEXT 'the rows of aesp_state are missing';
        RETURN;
    END IF;
    RETURN QUERY
        WITH present AS MATERIALIZED (SELECT * FROM aesp_parts())
        SELECT made.key || CASE WHEN made.key IN (SELECT part FROM present) THEN ' is changed' ELSE ' is missing' END
        FROM jsonb_each_text(_parts) AS made
        WHERE NOT EXISTS (SELECT FROM present WHERE part = made.key AND definition = made.value)
        ORDER BY starts_with(made.key, 'the table') DESC, made.key;
    IF FOUND THEN
        RETURN;
    END IF;
    IF num_nulls(aesp_latest('applied'), aesp_latest('confirmed'), aesp_latest('pruned')) > 0 THEN
        RETURN NEXT 'rows of aesp_marks are missing';
    END IF;
    IF aesp_term(1) IS NULL THEN
        RETURN NEXT 'rows of aesp_terms are missing';
    END IF;
END $$;

INSERT INTO aesp_state (layout, oldest_layout, store_id, parts)
SELECT 1, 1, aesp_random_id(), jsonb_object_agg(part, definition) FROM aesp_parts();
INSERT INTO aesp_terms VALUES (1, aesp_random_id());
INSERT INTO aesp_marks (kind, version) VALUES ('applied', 1), ('confirmed', 0), ('pruned', 0);
