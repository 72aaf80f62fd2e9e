-- Layout 1. Every query reaches these tables through the primary key, their only index (aesp_history has two).

-- One row.
CREATE TABLE aesp_state (
    is_the_row boolean PRIMARY KEY DEFAULT true CHECK (is_the_row),
    layout integer NOT NULL,
    -- Releases that know only an earlier layout than this must not use the tables.
    oldest_layout integer NOT NULL,
    -- Tells this store and its copies from other stores.
    store_id bigint NOT NULL,
    -- The version that a node has missed. No node serves while it is set.
    lost_version bigint,
    -- When an operator last accepted the database's history, in microseconds.
    accepted_at bigint NOT NULL DEFAULT 0,
    -- The URL of the database that was adopted in this one's place. No node serves while it is set.
    replaced_by text,
    -- What aesp_parts returned when the layout was made.
    parts jsonb NOT NULL
);

-- Stays empty. Its lock orders the commits, and conflicts with neither pg_dump nor the vacuum of another table.
CREATE TABLE aesp_lock (is_unused boolean PRIMARY KEY);

-- The current rows. Each has the version that wrote it. That is part of the key, so a lookup finds the newest row first, however many
-- dead ones vacuum has left.
CREATE TABLE aesp_entries (
    key bytea NOT NULL,
    version bigint NOT NULL,
    value bytea NOT NULL,
    PRIMARY KEY (key, version)
) WITH (
    toast_tuple_target = 8160,
    -- Truncating takes a lock that stops reads.
    vacuum_truncate = false, toast.vacuum_truncate = false,
    autovacuum_vacuum_threshold = 10000, autovacuum_vacuum_scale_factor = 0.002, autovacuum_vacuum_cost_limit = 2000
);

-- Rows that were replaced or removed by version `until`, while a snapshot may still read them.
CREATE TABLE aesp_history (
    key bytea NOT NULL,
    version bigint NOT NULL,
    until bigint NOT NULL,
    value bytea NOT NULL,
    PRIMARY KEY (key, version)
) WITH (
    toast_tuple_target = 8160,
    vacuum_truncate = false, toast.vacuum_truncate = false,
    autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_cost_limit = 2000
);
CREATE INDEX aesp_history_until ON aesp_history (until);

-- Ranges that `version` has cleared, and whose rows are still in aesp_entries: see clearing.sql. They never overlap. Usually empty.
CREATE TABLE aesp_clearing (
    first_key bytea PRIMARY KEY,
    end_key bytea NOT NULL,
    version bigint NOT NULL
) WITH (vacuum_truncate = false);

-- Values are encrypted, so they don't compress.
ALTER TABLE aesp_entries ALTER value SET STORAGE EXTERNAL;
ALTER TABLE aesp_history ALTER value SET STORAGE EXTERNAL;

-- Counters. The greatest version of a kind is its value; a row that was updated instead would get slower with its dead versions.
--   applied    the batch is written, but perhaps not durable
--   confirmed  all batches up to it are durable, also on synchronous standbys; snapshots are taken here
--   barrier    only something to write, so that a commit waits for the standbys
--   pruned     earlier versions can't be read any more
CREATE TABLE aesp_marks (
    kind text COLLATE "C" NOT NULL,
    version bigint NOT NULL,
    -- Two sessions may write the same mark, and must not wait for each other.
    id uuid NOT NULL DEFAULT gen_random_uuid(),
    written_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    PRIMARY KEY (kind, version, id)
) WITH (
    vacuum_truncate = false,
    autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_cost_limit = 2000
);

-- A session's first commit begins a term with a random id. No session outlives its server, so after a restart, a promotion or a restore
-- the next version is in a new term. A version and its term thus name one commit among all copies of the store. Never pruned.
CREATE TABLE aesp_terms (
    first_version bigint PRIMARY KEY,
    id bigint NOT NULL
);

-- The keys that a node has ever watched, and their recent changes.
CREATE TABLE aesp_watched (key bytea PRIMARY KEY);
CREATE TABLE aesp_changes (
    version bigint NOT NULL,
    key bytea NOT NULL,
    PRIMARY KEY (version, key)
) WITH (vacuum_truncate = false);

-- Not random(), which a session can seed.
CREATE FUNCTION aesp_random_id() RETURNS bigint LANGUAGE sql AS $$
    SELECT ('x' || left(encode(sha256(uuid_send(gen_random_uuid())), 'hex'), 16))::bit(64)::bigint
$$;
