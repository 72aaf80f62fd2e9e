"""What a tool's function may ask for besides its arguments."""

from __future__ import annotations

from base64 import b32hexencode
from threading import Lock
from time import monotonic
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from aesp import _schema
from aesp._session import CallResult, Session
from aesp.v1.agent_pb2 import Session as WireSession

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from aesp._client import Client
    from aesp.v1.runtime_pb2 import ToolCall

T = TypeVar("T")

MAX_QUANTITY = 2**64 - 1


class Chunks(Generic[T]):
    """Where a streaming tool puts its chunks, in order."""

    def __init__(self, send: Callable[[bytes], Awaitable[None]] | None = None) -> None:
        self._send = send

    async def send(self, chunk: T) -> None:
        """Sends one chunk; waits while the connection is busy. Does nothing when the caller reads no chunks."""
        if self._send:
            await self._send(_schema.encode(chunk))


class Cancellation:
    """Whether a call has ended early."""

    is_set = False


class Usage:
    """The units that a tool has reported, from any thread."""

    def __init__(self) -> None:
        self._lock = Lock()
        self._used: dict[str, int] = {}

    def add(self, unit: object, quantity: object) -> None:
        """Adds to a unit's total, which saturates. Refuses here what could not be encoded in the result."""
        if not isinstance(unit, str) or not unit.isprintable():
            raise TypeError(f"the unit of usage must be printable text, not {unit!r}")
        if isinstance(quantity, bool) or not isinstance(quantity, int):
            raise TypeError(f"the quantity of {unit!r} must be an int, not {quantity!r}")
        if not 0 <= quantity <= MAX_QUANTITY:
            raise ValueError(f"the quantity of {unit!r} must be from 0 to 2**64 - 1, not {quantity}")
        with self._lock:
            self._used[unit] = min(self._used.get(unit, 0) + quantity, MAX_QUANTITY)

    def totals(self) -> dict[str, int]:
        """Returns what was reported so far."""
        with self._lock:
            return dict(self._used)


class CallContext:
    """What a tool may know of the call that it serves."""

    __slots__ = ("_call", "_cancellation", "_client", "_usage", "deadline")

    def __init__(self, call: ToolCall, client: Client, cancellation: Cancellation, usage: Usage | None = None) -> None:
        self._call, self._client, self._cancellation = call, client, cancellation
        self._usage = usage or Usage()
        self.deadline = monotonic() + call.deadline_ms / 1000 if call.deadline_ms else None
        """When the caller gives up, on the clock of `time.monotonic`."""

    @property
    def invocation_id(self) -> str:
        """The caller's name of the call, unique in its session only."""
        return self._call.invocation_id

    @property
    def correlation_id(self) -> str:
        """Names the request in the Host's logs; put it in yours."""
        return self._call.correlation_id

    @property
    def traceparent(self) -> str:
        """The parent for the spans of this call (W3C Trace Context); empty if it is in no trace."""
        return self._call.enclosed.traceparent

    @property
    def dispatch_id(self) -> str:
        """The Host's name of this attempt."""
        return "dsp_" + b32hexencode(self._call.dispatch_id).decode().rstrip("=").lower()

    @property
    def tenant_id(self) -> str:
        """The tenant that the call belongs to."""
        return self._call.tenant_id

    @property
    def session_id(self) -> str:
        """The session that the call belongs to."""
        return self._call.session_id

    @property
    def tool(self) -> str:
        """The tool's name."""
        return self._call.call.name

    @property
    def version(self) -> str:
        """The version of its contract."""
        return self._call.call.version

    @property
    def depth(self) -> int:
        """In how many calls this one is nested."""
        return self._call.depth

    @property
    def streaming(self) -> bool:
        """Whether the caller reads chunks."""
        return self._call.streaming

    @property
    def is_cancelled(self) -> bool:
        """Whether nobody waits for the call any more. An `async` function is cancelled; another one, in its thread, looks here."""
        return self._cancellation.is_set

    def report_usage(self, unit: str, quantity: int) -> None:
        """Adds to what this call has used of a unit, such as `token`. The Host charges it by the rate card, up to the contract's cap.

        Raises `TypeError` or `ValueError` unless `quantity` is an `int` from 0 to 2**64 - 1.
        """
        self._usage.add(unit, quantity)

    async def call(self, name: str, args: Mapping[str, Any] | None = None) -> CallResult:
        """Calls another tool: as this Runtime, on behalf of the caller, in the same session.

        The Host checks the permissions of both. The call can't outlast this one.
        """
        session = Session(self._client, WireSession(session_id=self.session_id, tenant_id=self.tenant_id))
        left = None if self.deadline is None else max(self.deadline - monotonic(), 0.001)
        return await session.call(name, args, timeout=left, on_behalf_of=self.dispatch_id, traceparent=self.traceparent)
