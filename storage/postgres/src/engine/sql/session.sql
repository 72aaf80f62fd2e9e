-- Leaves the planner one way to run each query, whatever the statistics say: nested loops over indexes, planned once.
SET plan_cache_mode = force_generic_plan;
SET enable_seqscan = off;
SET enable_bitmapscan = off;
SET enable_hashjoin = off;
SET enable_mergejoin = off;
SET enable_memoize = off;
SET enable_sort = off;
SET enable_indexscan = on;
SET enable_nestloop = on;
SET enable_tidscan = on;
SET jit = off;
SET max_parallel_workers_per_gather = 0;
SET work_mem = '32MB';

-- A cancelled wait for a standby is only a warning.
SET client_min_messages = warning;

-- The server gives up before the node does, so abandoned sessions don't pile up.
SET lock_timeout = '2s';
SET statement_timeout = '2s';

-- Ends the sessions of a node that is cut off.
SET tcp_keepalives_idle = 10;
SET tcp_keepalives_interval = 5;
SET tcp_keepalives_count = 4;
SET tcp_user_timeout = '30s';
