"""Which dispatches this process has seen, works on, or holds a result for. No I/O."""

from __future__ import annotations

from collections import OrderedDict
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import TYPE_CHECKING

from aesp._context import Cancellation

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Callable, Iterable

    from aesp._errors import ToolFailure
    from aesp.v1.runtime_pb2 import ToolResult

# How many dispatches are remembered after they ended, for the report after a reconnect.
SEEN = 65_536


class Begin(Enum):
    """What to do with a call that arrived, where it has no result yet."""

    RUN = auto()
    RUNNING = auto()
    OVER = auto()
    """It was answered and acknowledged already, or its result had to be given up: it must not run again."""
    FULL = auto()
    """More calls run than this Runtime gave credits for."""


@dataclass(slots=True)
class Running:
    """A call that runs."""

    generation: int
    streaming: bool
    cancellation: Cancellation = field(default_factory=Cancellation)
    task: asyncio.Task[bytes] | None = None
    stopped: ToolFailure | None = None

    def stop(self, why: ToolFailure) -> None:
        """Tells it to stop, once, and remembers why."""
        if self.stopped is None:
            self.stopped = why
            self.cancellation.is_set = True
            if self.task:
                self.task.cancel()


@dataclass(slots=True)
class Held:
    """A result that the Host has not acknowledged."""

    generation: int
    result: ToolResult

    @property
    def size(self) -> int:
        """How many bytes count."""
        return len(self.result.result.content_json)


class Ledger:
    """The ledger. `generation` numbers the connections of this process."""

    def __init__(self, running: int, results: int = 4096, result_bytes: int = 64 << 20) -> None:
        self._limit, self._max_results, self._max_bytes = running, results, result_bytes
        self.running: dict[bytes, Running] = {}
        # Both in the order in which they came.
        self._held: dict[bytes, Held] = {}
        # A plain dict finds its oldest only behind the gaps of all that were taken out before.
        self._seen: OrderedDict[bytes, None] = OrderedDict()
        self._bytes = 0

    def begin(self, dispatch: bytes, generation: int, *, streaming: bool) -> Begin | ToolResult:
        """Takes a call that arrived on a connection; returns its result if there is one."""
        if running := self.running.get(dispatch):
            running.generation = generation
            return Begin.RUNNING
        if held := self._held.get(dispatch):
            held.generation = generation
            return held.result
        if dispatch in self._seen:
            return Begin.OVER
        self._remember(dispatch)
        if len(self.running) >= self._limit:
            return Begin.FULL
        self.running[dispatch] = Running(generation, streaming)
        return Begin.RUN

    def finish(self, generation: int, result: ToolResult) -> tuple[int, int]:
        """Keeps the result of a call until it is acknowledged.

        Returns the connection to send it on first, and how many of the oldest results had to be given up for it.
        """
        dispatch = result.dispatch_id
        running = self.running.pop(dispatch, None)
        generation = running.generation if running else generation
        self.acknowledge(dispatch)
        held = self._held[dispatch] = Held(generation, result)
        self._bytes += held.size
        given_up = 0
        while len(self._held) > self._max_results or (self._bytes > self._max_bytes and len(self._held) > 1):
            self.acknowledge(next(iter(self._held)))
            given_up += 1
        return generation, given_up

    def acknowledge(self, dispatch: bytes) -> None:
        """Forgets the result of a call: the Host has it, or will never want it."""
        if held := self._held.pop(dispatch, None):
            self._bytes -= held.size

    def stop_all(self, why: ToolFailure) -> None:
        """Tells all calls to stop."""
        for running in self.running.values():
            running.stop(why)

    def stop_streams(self, generation: int, why: ToolFailure) -> None:
        """Stops the streams of a connection that is gone: chunks that were lost can't be sent again."""
        for running in self.running.values():
            if running.streaming and running.generation == generation:
                running.stop(why)

    def redeliver(self, generation: int, is_live: Callable[[int], bool]) -> list[ToolResult]:
        """Returns the results that connections which are gone left behind, oldest first, and lets `generation` answer for them."""
        owners: Iterable[Running | Held] = (*self.running.values(), *self._held.values())
        orphans = [owner for owner in owners if not is_live(owner.generation)]
        for orphan in orphans:
            orphan.generation = generation
        return [orphan.result for orphan in orphans if isinstance(orphan, Held)]

    @property
    def seen(self) -> list[bytes]:
        """The dispatches that this process has seen."""
        return list(self._seen)

    def is_idle(self, generation: int | None = None) -> bool:
        """Returns whether no call of a connection, or of any, runs or waits for its acknowledgement."""
        if generation is None:
            return not (self.running or self._held)
        owners: Iterable[Running | Held] = (*self.running.values(), *self._held.values())
        return all(owner.generation != generation for owner in owners)

    def _remember(self, dispatch: bytes) -> None:
        self._seen[dispatch] = None
        if len(self._seen) > SEEN:
            # A dispatch that is still open is not forgotten before a newer one that has ended.
            ended = (old for old in self._seen if old not in self.running and old not in self._held and old != dispatch)
            if (oldest := next(ended, None)) is not None:
                del self._seen[oldest]
