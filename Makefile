# The commands of this project. `make help` lists them.
SHELL := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c

# One target directory outside the clone, so that a fresh clone starts warm.
export CARGO_TARGET_DIR ?= $(HOME)/.cache/aesp/target
export AESP_TOOLS ?= $(HOME)/.cache/aesp/tools
export PATH := $(AESP_TOOLS)/bin:$(HOME)/.cargo/bin:$(PATH)
# Where demo, bench and chaos leave their figures.
export OUT ?= target/out

# The Cargo profile of optimised builds. `dist` has link-time optimisation: `make bench PROFILE=dist` measures what is shipped.
PROFILE = $(if $(filter dist test-install,$(MAKECMDGOALS)),dist,release)

# What is shipped or measured has all of aws-lc's sources of entropy; .cargo/config.toml takes one from other builds.
# RUSTFLAGS, even if empty, replaces that file's flags, so a release build needs no mold.
RELEASE_BUILD = RUSTFLAGS="$${RUSTFLAGS:-}" AWS_LC_SYS_NO_JITTER_ENTROPY=0 cargo build --profile $(PROFILE) --locked
# Each benchmark adds the programs that it runs.
BENCH_BUILD = $(RELEASE_BUILD) --workspace --bin aesp
EXAMPLES = $(CARGO_TARGET_DIR)/$(PROFILE)/examples
PARTS = policy_cost validation_cost verify append_rate seal_rate

# How long `make fuzz` runs each target.
SECONDS ?= 60

# How long `make chaos` may take in seconds, and on how many nodes it plays: 1, 3 or 1,3.
DURATION ?= 540
NODES ?= 1,3

# How many seeds `make simulate` runs.
SEEDS ?= 300

# System tests of scale, of long waits, or with a large counterpart. `make test-slow` runs them, and `make test` all others.
SLOW_TESTS = binary_id(aesp-tests::host) & ( \
	test(large_catalog::every_node_follows_thousands) | test(isolation::a_remote_server_has_a_thousand_sessions) \
	| test(reports::the_next_owner_records_a_change_once) | test(pki::clients::clients_and_runtimes_outlive) \
	| test(witnesses::two_witnesses_see_one_history) | test(limits::changed::) | test(directory::calls_go_on_beside_a_storm) \
	| test(keys::without_the_key_manager_calls_go_on) | test(keys::a_key_manager_that_hangs) \
	| test(cost_corrections::the_focus_validator) | test(rest_apis::githubs_document) \
	| test(monitoring::the_rules_pass) | test(life_cycle::the_alert_names_a_programs_lost_bridge) | test(backup::postgres::) \
	| test(audit_search::events_are_followed_and_found) | test(audit_sinks::every_event_comes_though) | test(full_disk::an_archive) \
	| test(upgrade::a_cluster_is_rolled_to_the_next_protocol) | test(backup::shutdown::a_node_that_can_not_ship) \
	| test(backup::a_cluster_is_restored_from_s3) | test(keys::a_key_manager_that_does_not_give) | test(keys::a_rotation_goes_on) \
	| test(pki::certificates_of_seconds) | test(pki::cluster::nodes_serve_on) | test(false_alerts::a_rolling_restart) \
	| test(alerts::what_is_silenced) | test(alerts::failed_logins_and_events) | test(retention::a_node_that_dies) \
	| test(mcp::a_page_of_a_list_ends) | test(compliance::controls::) | test(reports::trestle_validates) \
	| test(every_path_alone) | test(every_path_to_a_managed_server) | test(every_path_with_a_connection) \
	| test(scim::the_public_tester) | test(life_cycle::a_server_is_added_broken) | test(rest_apis::the_hosts_own_api) \
	| test(rest_apis::a_new_document_or_url) | test(mcp_upstreams::a_clients_file_is_served) \
	| test(mcp_upstreams::a_server_over_either) | test(isolation::two_accounts_on_the_playwright) \
	| test(mcp_hostile::thousands_of_sessions) | test(large_catalog::many_contracts))

.PHONY: help setup peers counterparts build debug check style lint unit test demo bench bench-backup bench-catalog bench-console bench-large bench-directory bench-mcp bench-privacy fuzz coverage chaos chaos-short simulate advisories clean sdks console compatible test-mcp-servers test-all test-slow test-postgres chaos-postgres test-rest rustdoc

help: ## Lists the commands.
	@scripts/make-help $(MAKEFILE_LIST)

setup:
	@scripts/setup build

peers: setup
	@scripts/install-peers

counterparts: peers
	@scripts/install-fault-tools

# The one build of tests and chaos runs. All targets at once, so that every dependency is compiled for one set of features only.
debug:
	cargo build --workspace --bins --tests --examples --locked

build: ## Builds the binary, and the program that reads SAML for it.
	@scripts/setup release
	$(RELEASE_BUILD) -p aesp-node -p aesp-saml-worker

# BINARIES names a folder with a prebuilt aesp and aesp-saml. `sudo make install` builds nothing as root: it takes its caller's `make build`.
ifeq ($(MAKECMDGOALS) $(shell id -u) $(if $(filter-out root,$(SUDO_USER)),sudo),install 0 sudo)
BINARIES ?= $(if $(filter file,$(origin CARGO_TARGET_DIR)),$(shell echo ~$(SUDO_USER))/.cache/aesp/target,$(CARGO_TARGET_DIR))/$(PROFILE)
endif
PREFIX ?= /usr/local
.PHONY: install dist test-install

install: $(if $(BINARIES),,build) ## Installs both programs, completions and man pages. PREFIX=/usr/local, DESTDIR for staging.
	scripts/install "$(or $(BINARIES),$(CARGO_TARGET_DIR)/$(PROFILE))" "$(DESTDIR)$(patsubst ~/%,$(HOME)/%,$(PREFIX))"

dist: $(if $(BINARIES),,build) ## Writes a tarball, a Debian package, an SBOM and checksums to target/out/dist.
	@scripts/setup dist
	scripts/dist "$(or $(BINARIES),$(CARGO_TARGET_DIR)/$(PROFILE))" "$(OUT)/dist"

test-install: dist ## Boots a bare Debian 12 with the package, and calls a tool there with each packaged SDK. Needs root.
	@scripts/setup test-install
	@scripts/install-peers demo
	scripts/test-install "$(OUT)/dist"

.PHONY: test-kubernetes
test-kubernetes: $(if $(BINARIES),,build) ## Builds the image, installs the Helm chart on a local Kubernetes, and rolls it under load. Needs root.
	tests/kubernetes/run "$(or $(BINARIES),$(CARGO_TARGET_DIR)/$(PROFILE))"

demo: setup ## Shows one governed tool call and its refusals on real tools. ONCE=1 stops at the end.
	@scripts/install-peers demo
	cargo build --profile demo --locked -p aesp-node -p aesp-tests --bin aesp --bin aesp-demo
	@mkdir -p $(OUT)
	$(CARGO_TARGET_DIR)/demo/aesp-demo $(if $(ONCE),--once) --out $(OUT)

# Clippy is the compiler, so the code is compiled once for lints and tests. All these goals share that one incremental build. It has
# no debug information: a panic names its line, a backtrace only functions.
CHECKED = test test-all test-slow test-postgres chaos-postgres check debug unit sdks console compatible chaos chaos-short simulate soak-mcp test-upgrade test-rest test-mcp-servers
$(CHECKED): export RUSTC_WORKSPACE_WRAPPER = clippy-driver
$(CHECKED): export CLIPPY_ARGS = -Dwarnings
$(CHECKED): export CARGO_INCREMENTAL = 1
$(CHECKED): export CARGO_PROFILE_DEV_DEBUG = false

test: ## Lint, unit, integration and real-counterpart tests and three minutes of chaos; installs what is missing.
	@scripts/setup test
	@scripts/beside debug counterparts style
	$(MAKE) unit
	@scripts/beside sdks compatible chaos-short
	$(MAKE) console

test-all: test ## Also the slow suites: slow tests, rustdoc, REST fuzzing, popular MCP servers, an upgrade, the system on PostgreSQL, long chaos and simulation.
	$(MAKE) test-slow rustdoc test-rest test-mcp-servers test-upgrade test-postgres chaos chaos-postgres simulate
	AESP_TEST_STORE=lmdb cargo nextest run --workspace --tests --locked -E 'test(controls::every_control_holds_on_every_path)'

test-postgres: debug counterparts ## The system tests, slow ones included, each on a PostgreSQL server of its own.
	@scripts/install-peers slow
	AESP_TEST_STORE=postgres cargo nextest run --workspace --tests --locked --profile postgres

test-slow: debug counterparts ## The system tests of scale and of long waits, the compliance controls, outside validators, and each role's jobs in Chromium.
	@scripts/install-peers slow
	cargo nextest run --workspace --tests --locked -E '$(SLOW_TESTS)'
	cargo nextest run --workspace --tests --locked --run-ignored only openapi_tests::
	cd node/console && AESP_BINARY=$(CARGO_TARGET_DIR)/debug/aesp npm run --silent test-slow

test-rest: debug counterparts ## Lints the OpenAPI document and fuzzes the REST interface against it.
	cargo nextest run --workspace --tests --locked --run-ignored only rest_conformance::

check: style unit sdks console compatible chaos-short ## The same as `make test`, without the installation.

style:
	cargo fmt --all --check
	scripts/check-layout
	cargo deny --log-level error check bans licenses sources
	@# `make coverage` runs seldom, and would find a stale list only at its end.
	/usr/bin/python3 scripts/coverage-report sources >/dev/null

lint: style debug rustdoc ## Format, licences, layout, clippy and rustdoc.

rustdoc:
	RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked --quiet

unit: debug
	@[ -n "$${AESP_TEST_FDB_CLUSTER:-}" ] || echo "SKIPPED: everything on FoundationDB; AESP_TEST_FDB_CLUSTER names no cluster file (docs/operations/foundationdb.md)"
	@[ -n "$${AESP_TEST_FDB_BIN:-}" ] || echo "SKIPPED: FoundationDB's TLS, topologies and backup; AESP_TEST_FDB_BIN names no folder with the server's programs (docs/operations/foundationdb.md)"
	cargo nextest run --workspace --tests --locked -E 'not ($(SLOW_TESTS))'
	cargo test --doc --workspace --locked --quiet

sdks: debug ## Lints and tests the SDKs of Python and TypeScript; the conformance of all is part of `unit`.
	AESP_BINARY=$(CARGO_TARGET_DIR)/debug/aesp scripts/check-sdks

console: debug ## Lints the console, checks its types against the REST API, and tests it in Chromium.
	AESP_BINARY=$(CARGO_TARGET_DIR)/debug/aesp scripts/check-console

compatible: debug ## Checks that no released RPC, field, route, command, flag, configuration key or metric is gone, or undocumented.
	scripts/check-compatible $(CARGO_TARGET_DIR)/debug/aesp
	scripts/check-reference $(CARGO_TARGET_DIR)/debug/aesp
	scripts/check-messages $(CARGO_TARGET_DIR)/debug/aesp

test-mcp-servers: ## Imports a dozen popular MCP servers, and compares their tools with what the Host lists. They get no network.
	@scripts/setup test
	@scripts/install-peers demo
	@scripts/install-mcp-servers
	@scripts/install-fault-tools
	$(MAKE) debug
	unshare --map-root-user --net sh -c 'PATH=$$PATH:/usr/sbin && ip link set lo up && \
		cargo nextest run --workspace --tests --locked --offline --no-capture --run-ignored only mcp_popular::'

bench: setup ## Measures a bare relay and the governed path in one run.
	$(BENCH_BUILD) --bin aesp-bench $(addprefix --example ,$(PARTS) fdb_rate)
	@mkdir -p $(OUT)
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT)
	for part in $(PARTS); do $(EXAMPLES)/$$part; done | tee $(OUT)/parts.txt
	@[ -n "$${AESP_TEST_FDB_CLUSTER:-}" ] || echo "SKIPPED: the store on FoundationDB; AESP_TEST_FDB_CLUSTER names no cluster file (docs/operations/foundationdb.md)"
	@[ -z "$${AESP_TEST_FDB_CLUSTER:-}" ] || $(EXAMPLES)/fdb_rate "$$AESP_TEST_FDB_CLUSTER" "$${AESP_TEST_FDB_LIBRARY:-}" $(OUT)/fdb.json

bench-backup: setup ## Measures the RPO, what snapshots cost running calls, and a restore, on lmdb and FoundationDB.
	$(BENCH_BUILD) --bin aesp-bench
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT) backup
	@[ -n "$${AESP_TEST_FDB_BIN:-}" ] || echo "SKIPPED: FoundationDB's backup; AESP_TEST_FDB_BIN names no folder with the server's programs (docs/operations/foundationdb.md)"
	@[ -z "$${AESP_TEST_FDB_BIN:-}" ] || $(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT) backup --fdb

bench-console: build peers ## Measures the console's pages with 10,000 tools and a million events.
	AESP_BINARY=$(CARGO_TARGET_DIR)/$(PROFILE)/aesp node node/console/tools/bench.js

bench-catalog: setup ## Measures import, activation and listing with 1,000 and 10,000 tools.
	$(BENCH_BUILD) --bin aesp-bench
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT) catalog

bench-large: setup ## Measures 100,000 principals with 10,000 policies, searches in 10 million events, and writes behind 100 million.
	$(BENCH_BUILD) --bin aesp-bench --example search_rate --example year_of_log
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT) rights
	$(EXAMPLES)/search_rate 10000000
	EVENTS=100000000 $(EXAMPLES)/year_of_log

bench-directory: peers ## Measures logins at OpenLDAP, and how fast a node follows 100,000 users there.
	$(BENCH_BUILD) --bin aesp-bench-directory
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench-directory --out $(OUT)

bench-privacy: ## Measures how well and how fast personal data is found. DATA=folder names the labelled data; CODE="folder …" lists findings in source code.
	$(RELEASE_BUILD) -p aesp-detect --example detection
	$(EXAMPLES)/detection "$(or $(DATA),$(error DATA names no folder; docs/reference/benchmarks.md describes its files))"
	$(if $(CODE),$(EXAMPLES)/detection --code $(CODE))

bench-mcp: peers ## Measures MCP calls through the Host beside the same server alone and behind a proxy; with PEER=binary, beside that gateway.
	@[ -n "$(PEER)" ] || scripts/install-mcp-proxy
	$(BENCH_BUILD) --bin aesp-bench-$(if $(PEER),gateway,mcp)
	@mkdir -p $(OUT)
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench-$(if $(PEER),gateway "$(PEER)",mcp) --out $(OUT)

.PHONY: bench-postgres
bench-postgres: MINUTES = 20
bench-postgres: peers ## Measures 64 MCP clients on PostgreSQL beside LMDB, then its rate and dead rows under load. MINUTES=20; 0 only compares.
	$(BENCH_BUILD) --bin aesp-bench-postgres
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench-postgres $(addprefix --minutes ,$(filter-out 0,$(MINUTES))) --out $(OUT)

.PHONY: bench-servers
bench-servers: setup ## Measures 200 servers and 200 users on one bridge: one change, and the memory of an idle session.
	$(BENCH_BUILD) --bin aesp-bench
	ulimit -n hard; $(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT) servers

.PHONY: bench-cost
bench-cost: setup ## Measures calls with a hard budget beside calls without, and with DATA=folder the forecast on M4 Hourly.
	$(BENCH_BUILD) --bin aesp-bench --example forecast_m4
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT) cost
	[ -z "$(DATA)" ] || $(EXAMPLES)/forecast_m4 "$(DATA)"

.PHONY: bench-threat
bench-threat: setup debug ## Replays ordinary and hijacked sessions, and measures calls with threat detection beside calls without.
	$(BENCH_BUILD) --bin aesp-bench --example scenarios --example indicators
	$(EXAMPLES)/scenarios
	$(EXAMPLES)/indicators
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT) threat
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-bench --out $(OUT) controls
	cargo nextest run --workspace --tests --locked --no-capture threats::scenarios::

.PHONY: bench-names
bench-names: ## Measures how well and how fast deploy/names finds persons in DATA/sentences.jsonl. MODEL chooses another model.
	@mkdir -p $(OUT)
	scripts/bench-names "$(DATA)" $(if $(MODEL),--model "$(MODEL)") | tee $(OUT)/names.json

.PHONY: bench-search
bench-search: ## Measures tool search on DATA=folder, and its cost among 10,000 tools. EMBEDDINGS=URL and MODEL choose a model; EMBEDDINGS=none, none.
	$(RELEASE_BUILD) -p aesp-tool-search --example relevance
	@mkdir -p $(OUT)
	EMBEDDINGS="$(EMBEDDINGS)" MODEL="$(MODEL)" scripts/bench-search $(EXAMPLES)/relevance "$(DATA)" | tee $(OUT)/search.txt

chaos: ## Breaks real nodes and Runtimes and checks the invariants. DURATION=540 seconds, NODES=1,3.
	@scripts/setup test
	@scripts/install-fault-tools
	$(MAKE) debug
	$(CARGO_TARGET_DIR)/debug/aesp-chaos run --nodes $(NODES) --within $(DURATION) --out $(OUT)

chaos-postgres: NODES = 3
chaos-postgres: ## `make chaos` on three nodes that share PostgreSQL; as root, each has a network namespace of its own.
	AESP_TEST_STORE=postgres $(MAKE) chaos NODES=$(NODES) OUT=$(OUT)/postgres

chaos-short: debug ## Three minutes of `make chaos`: one node on LMDB, and three on PostgreSQL.
	$(CARGO_TARGET_DIR)/debug/aesp-chaos run --short --nodes $(NODES) --within 150 --out $(OUT)
ifeq ($(AESP_TEST_FDB_CLUSTER),)
	@[ -n "$${AESP_TEST_STORE:-}" ] || echo "SKIPPED: chaos on FoundationDB; AESP_TEST_FDB_CLUSTER names no cluster file (docs/operations/foundationdb.md)"
else ifneq ($(AESP_TEST_STORE),fdb:$(AESP_TEST_FDB_CLUSTER))
	AESP_TEST_STORE="fdb:$(AESP_TEST_FDB_CLUSTER)" $(CARGO_TARGET_DIR)/debug/aesp-chaos run --short --nodes $(NODES) --within 150 --out $(OUT)/fdb
endif

MINUTES ?= 30
.PHONY: soak soak-mcp test-upgrade

soak: setup ## Runs three nodes at half of their capacity, with a kill or a roll each minute. MINUTES=30.
	$(BENCH_BUILD) --bin aesp-chaos --bin aesp-chaos-runtime --bin aesp-faulty
	$(CARGO_TARGET_DIR)/$(PROFILE)/aesp-chaos soak --minutes $(MINUTES) --out $(OUT)/soak

soak-mcp: MINUTES = 15
soak-mcp: peers $(if $(BINARIES),,debug) ## Rolls and scales nodes behind HAProxy under MCP calls of up to a minute. No call may fail. MINUTES=15.
	PYTHONDONTWRITEBYTECODE=1 "$${AESP_MCP_CLIENT_NEWEST_BIN:-$${AESP_PEERS_DIR:-$$HOME/.cache/aesp}/mcp-client-newest/bin}/python" tests/soak/soak.py \
		--binary "$(or $(BINARIES),$(CARGO_TARGET_DIR)/debug)/aesp" --minutes $(MINUTES) --out $(OUT)/soak-mcp

test-upgrade: setup debug ## Rolls three nodes from release 3109fc28 to this build and back, under load. No call may fail.
	old=$$(scripts/build-released 3109fc28); $(CARGO_TARGET_DIR)/debug/aesp-chaos upgrade --from "$$old" --out $(OUT)/upgrade

simulate: setup ## Shakes clusters on a simulated network and checks the invariants. SEEDS=300; AESP_SEED=17 runs one.
	AESP_SEEDS=$(SEEDS) cargo test --workspace --locked --test simulation invariants_hold -- --nocapture

fuzz: ## Fuzzes everything that parses untrusted input. SECONDS=60 each, TARGETS="row_key schema" chooses.
	@scripts/setup fuzz
	scripts/fuzz $(SECONDS) $(TARGETS)

coverage: ## Runs every test and reports which lines of the decision code they ran; fails below 90 %.
	@scripts/setup coverage
	@scripts/install-peers
	@scripts/install-fault-tools
	scripts/coverage $(OUT)

advisories: ## Known vulnerabilities in dependencies; needs the network.
	@scripts/setup test
	cargo deny check advisories

clean: ## Removes the figures; the target directory stays.
	rm -rf target/out
