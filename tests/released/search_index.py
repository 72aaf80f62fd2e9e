"""Fills the search index, for make_fixture.py."""

import subprocess
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from stage import Stage, until

SEGMENT_EVENTS = 4096
BLOCK_SEGMENTS = 16
CONNECTIONS = 64


def log_many(stage: Stage, tenant: str, events: int) -> None:
    """Logs a multiple of CONNECTIONS events."""

    def log_some(_: int) -> None:
        link = stage.connect()
        for _ in range(events // CONNECTIONS):
            stage.log_event(tenant, "a.b", link)

    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(log_some, range(CONNECTIONS)))


def fill_a_segment(stage: Stage) -> None:
    """Logs enough events in a tenant of its own for one segment."""
    tenant = stage.aesp("tenant create busy")["tenant_id"]
    stage.aesp("whoami", key=stage.aesp("-t busy account create erased")["api_key"])
    log_many(stage, tenant, SEGMENT_EVENTS)
    until(lambda: stage.aesp("-t busy audit index status")["segments"])


def fill_a_block(stage: Stage, output: Path) -> None:
    """Writes a store of its own with one block, whose last two segments have one `rare.event` each.

    The earlier events would take another 10 MB, so the release moves them to the cold archive, which is left out.
    """
    with stage.days_earlier(5):
        stage.initialise()
        stage.node("n1")
        tenant = stage.aesp("tenant create indexed")["tenant_id"]
        for _ in range(BLOCK_SEGMENTS - 2):
            log_many(stage, tenant, SEGMENT_EVENTS)
        log_many(stage, tenant, SEGMENT_EVENTS - 2 * CONNECTIONS)
        stage.stop("n1")

    stage.node("n1", f"audit.archive.target=file://{Path.cwd()}/cold", "audit.archive.after_days=2")
    stage.log_event(tenant, "rare.event")
    log_many(stage, tenant, SEGMENT_EVENTS // 2)
    stage.log_event(tenant, "rare.event")
    log_many(stage, tenant, SEGMENT_EVENTS // 2 + 2 * CONNECTIONS)
    until(lambda: stage.aesp("-t indexed audit index status")["segments"] == BLOCK_SEGMENTS)
    until(lambda: stage.aesp("-t indexed audit archive run"))
    stage.stop("n1")

    # Free pages still hold the archived events.
    Path("store").mkdir(0o700)
    subprocess.run(["mdb_copy", "-c", "data/store", "store"], check=True)
    with tarfile.open(output / "index.tar.xz", "w:xz") as archive:
        archive.add("aesp.toml")
        archive.add("store")
