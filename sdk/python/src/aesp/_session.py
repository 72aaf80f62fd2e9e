from __future__ import annotations

import asyncio
import logging
import secrets
from base64 import b32hexencode
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import datetime, timezone
from time import monotonic, time_ns
from typing import TYPE_CHECKING, Any

import grpc
import msgspec

from aesp._attempts import Attempts
from aesp._errors import AespError, ToolFailure
from aesp.v1 import agent_pb2 as wire
from aesp.v1.common_pb2 import ERROR, SUCCESS, FunctionCall, FunctionResult, Page

if TYPE_CHECKING:
    from collections.abc import Awaitable, Generator, Mapping

    from typing_extensions import Self

    from aesp._client import Client, Way
    from aesp._tool import Tool
    from aesp.v1.audit_pb2 import AuditReceipt

log = logging.getLogger("aesp")

TOOLS_A_PAGE = 1000

# How long past its own time limit a call waits for the Host to say that the time is over.
GRACE = 5.0

HAS_RUN = "the tool has run, so check its effect before you run it again"

ENDED = (wire.INVOCATION_SUCCEEDED, wire.INVOCATION_FAILED)


@dataclass(frozen=True)
class CatalogueTool:
    """A tool as the Host offers it to the caller."""

    name: str
    version: str
    description: str
    parameters: dict[str, Any]
    """JSON Schema of the arguments."""
    returns: Any
    """JSON Schema of the result."""
    streams: bool
    effects: str
    risk: str
    classification: str
    available: bool
    """Whether a Runtime offers it now."""
    development: bool
    """Whether a Runtime registered it itself, in a tenant in DEVELOPMENT mode."""

    @classmethod
    def from_wire(cls, tool: wire.ToolSummary) -> CatalogueTool:
        """Reads it out of the Host's answer."""
        return cls(
            name=tool.name,
            version=tool.version,
            description=tool.description,
            parameters=msgspec.json.decode(tool.parameters_json),
            returns=msgspec.json.decode(tool.return_type_json or b"{}"),
            streams=tool.supports_streaming,
            effects=tool.effects,
            risk=tool.risk,
            classification=tool.classification,
            available=tool.available,
            development=tool.development,
        )


@dataclass(frozen=True)
class CallResult:
    """What came of a call that the Host let through."""

    invocation_id: str
    """The id under which the call is known in its session."""
    correlation_id: str
    """Names the request in the Host's logs."""
    event_id: str
    """The audit record of this answer."""
    replayed: bool
    """Whether the outcome was recorded by an earlier attempt."""
    receipt: AuditReceipt | None
    """What the Host signed when it recorded this answer: kept, it shows later that the log acknowledged it."""
    failure: ToolFailure | None
    """How the tool failed, if it did."""
    value: Any
    """The tool's result, if it did not."""

    @property
    def content(self) -> Any:
        """The tool's result; raises the `ToolFailure` of one that failed."""
        if self.failure:
            raise self.failure
        return self.value

    @classmethod
    def from_wire(cls, answer: wire.InvokeResponse | wire.InvokeStreamResponse) -> CallResult:
        """Reads it out of the Host's answer."""
        result = answer.result
        failed = result.status == ERROR or result.HasField("error")
        return cls(
            invocation_id=answer.invocation_id,
            correlation_id=answer.correlation_id,
            event_id=answer.event_id,
            replayed=isinstance(answer, wire.InvokeResponse) and answer.replayed,
            receipt=answer.receipt if answer.HasField("receipt") else None,
            failure=ToolFailure.from_wire(result.error) if failed else None,
            value=None if failed or not result.content_json else msgspec.json.decode(result.content_json),
        )


class OpeningSession:
    """A session that is to be opened: await it, or enter it to have it closed again."""

    def __init__(self, client: Client, ttl: float) -> None:
        self._client = client
        self._ttl = ttl
        self._session: Session | None = None

    def __await__(self) -> Generator[Any, None, Session]:
        """Opens the session."""
        return self._open().__await__()

    async def _open(self) -> Session:
        request = wire.CreateSessionRequest(ttl_seconds=max(1, int(self._ttl)))
        return Session(self._client, await self._client.repeated("AgentService/CreateSession", request, wire.Session))

    async def __aenter__(self) -> Session:
        """Opens the session."""
        self._session = await self._open()
        return self._session

    async def __aexit__(self, why: type[BaseException] | None, *_: object) -> None:
        """Closes it; calls that still run are cancelled."""
        if self._session:
            await self._session.leave(why)


class Session:
    """A session of the Host: bound to one tenant and one principal for life."""

    def __init__(self, client: Client, session: wire.Session) -> None:
        self.client = client
        self.id = session.session_id
        self.tenant_id = session.tenant_id
        self.expires_at = _time(session)
        """When it ends unless it is renewed, by the Host's clock."""

    async def tools(self) -> list[CatalogueTool]:
        """Returns the tools that may be called in it now."""
        tools: list[CatalogueTool] = []
        page = Page(limit=TOOLS_A_PAGE)
        while True:
            request = wire.ListToolsRequest(session_id=self.id, page=page)
            answer = await self.client.repeated("AgentService/ListTools", request, wire.ListToolsResponse)
            tools.extend(map(CatalogueTool.from_wire, answer.tools))
            if not answer.next_cursor:
                return tools
            page.cursor = answer.next_cursor

    async def call(
        self,
        name: str,
        args: Mapping[str, Any] | None = None,
        *,
        version: str = "",
        timeout: float | None = None,
        invocation_id: str | None = None,
        correlation_id: str = "",
        on_behalf_of: str = "",
        traceparent: str = "",
    ) -> CallResult:
        """Calls a tool and returns what came of it.

        The call has an id, under which it is repeated while the Host can't answer: the tool runs once. To repeat it yourself, after a
        crash for example, give the same `invocation_id` (1 to 64 visible ASCII characters) with the same arguments: you get the recorded
        outcome. `timeout` is in seconds, and the contract's own limit holds too. A call that is cancelled here is cancelled at the Host.
        `traceparent` (W3C Trace Context) makes the call part of your trace.

        Raises `AespError` when the Host refuses. A tool that failed is in `CallResult.failure`, and is raised by `CallResult.content`.
        """
        request = self._invoke(name, args, version, timeout, invocation_id, correlation_id, on_behalf_of)
        attempts = Attempts(request)
        headers = _trace(traceparent)
        sent = self.client.attempts(
            lambda: attempts.watch(self.client.request("AgentService/Invoke", request, wire.InvokeResponse, headers)),
        )
        try:
            answer = await asyncio.wait_for(sent, timeout and timeout + GRACE)
        except asyncio.TimeoutError:
            step = f"ask for the outcome with the same invocation id, {request.invocation_id}"
            raise AespError("DEADLINE_EXCEEDED", "the Host did not answer within the call's time", next_step=step) from None
        return CallResult.from_wire(answer)

    def stream(
        self,
        name: str,
        args: Mapping[str, Any] | None = None,
        *,
        version: str = "",
        timeout: float | None = None,
        invocation_id: str | None = None,
        correlation_id: str = "",
        traceparent: str = "",
    ) -> CallStream:
        """Calls a tool and returns its chunks as they come: `async for chunk in session.stream(…)`. See `call`."""
        return CallStream(self.client, self._invoke(name, args, version, timeout, invocation_id, correlation_id, ""), traceparent)

    def _invoke(
        self,
        name: str,
        args: Mapping[str, Any] | None,
        version: str,
        limit: float | None,
        invocation_id: str | None,
        correlation_id: str,
        on_behalf_of: str,
    ) -> wire.InvokeRequest:
        return wire.InvokeRequest(
            session_id=self.id,
            invocation_id=invocation_id or _timed_id(),
            call=FunctionCall(name=name, args_json=msgspec.json.encode(args or {}), version=version),
            correlation_id=correlation_id,
            # 0 would stand for the contract's own limit.
            timeout_ms=0 if limit is None else max(1, int(limit * 1000)),
            on_behalf_of_dispatch_id=on_behalf_of,
        )

    async def run(self, tool: Tool[..., Any], args: Mapping[str, Any] | None = None) -> CallResult:
        """Runs a tool here, in the agent's own process, and governed all the same.

        The Host makes every check of a call before it, and records its result after it. The result is returned once it is recorded.
        """
        function = FunctionCall(name=tool.contract.name, args_json=msgspec.json.encode(args or {}))
        request = wire.AuthorizeToolCallRequest(session_id=self.id, call=function)
        permit = await self.client.repeated("AgentService/AuthorizeToolCall", request, wire.AuthorizeToolCallResponse)
        if permit.status != wire.APPROVED:
            waits = permit.status == wire.PENDING
            message = permit.error.message or ("somebody has to approve the call" if waits else "the call is not permitted")
            step = "repeat it once it is approved" if waits else None
            raise AespError(permit.error.type or "PERMISSION_DENIED", message, next_step=step, correlation_id=permit.correlation_id)
        started = monotonic()
        value: bytes | ToolFailure
        try:
            value = await tool.run(function.args_json)
        except ToolFailure as failure:
            value = failure
        except Exception:
            log.exception("tool %s broke", function.name)
            value = ToolFailure("the tool broke", "INTERNAL_ERROR")
        try:
            return await self._log(permit, started, outcome(function.name, value))
        except AespError as error:
            if not error.is_retryable:
                raise
            raise AespError(error.code, error.message, next_step=HAS_RUN, is_retryable=False) from error

    async def _log(self, permit: wire.AuthorizeToolCallResponse, started: float, result: FunctionResult) -> CallResult:
        request = wire.LogToolResultRequest(
            session_id=self.id, invocation_id=permit.invocation_id, correlation_id=permit.correlation_id, result=result
        )

        def send() -> Awaitable[wire.LogToolResultResponse]:
            # The Host reckons by this when the tool started: so long before the request.
            request.execution_time_ms = int((monotonic() - started) * 1000)
            return self.client.request("AgentService/LogToolResult", request, wire.LogToolResultResponse)

        logged = await self.client.attempts(send)
        recorded = logged.status == wire.LOGGED
        # It takes each result once: the answer to an earlier attempt may have been lost.
        if not recorded and (await self.invocation(permit.invocation_id)).status not in ENDED:
            step = f"{HAS_RUN}; it has to start as soon as it is permitted"
            raise AespError("AUDIT_REQUIREMENT_NOT_MET", "the Host did not take the result of the tool", next_step=step)
        return CallResult.from_wire(
            wire.InvokeResponse(
                invocation_id=permit.invocation_id,
                correlation_id=permit.correlation_id,
                event_id=logged.event_id,
                result=result,
                replayed=not recorded,
                receipt=logged.receipt if logged.HasField("receipt") else None,
            )
        )

    async def cancel(self, invocation_id: str) -> bool:
        """Cancels a call; returns whether it was running."""
        request = wire.CancelInvocationRequest(session_id=self.id, invocation_id=invocation_id)
        answer = await self.client.repeated("AgentService/CancelInvocation", request, wire.CancelInvocationResponse)
        return answer.was_running

    async def invocation(self, invocation_id: str) -> wire.Invocation:
        """Returns the recorded outcome of a call, or that it still runs, or that its outcome is unknown."""
        request = wire.GetInvocationRequest(session_id=self.id, invocation_id=invocation_id)
        return await self.client.repeated("AgentService/GetInvocation", request, wire.Invocation)

    async def renew(self) -> datetime:
        """Extends the session's life by its time to live, from now; returns when it ends."""
        request = wire.RenewSessionRequest(session_id=self.id)
        self.expires_at = _time(await self.client.repeated("AgentService/RenewSession", request, wire.Session))
        return self.expires_at

    async def leave(self, why: type[BaseException] | None) -> None:
        """Ends the session at the end of a `with`. Trouble with that does not hide the trouble that led here."""
        try:
            await self.close(force=True)
        except AespError:
            if why is None:
                raise
            log.warning("session %s could not be closed; it ends at %s", self.id, self.expires_at)

    async def close(self, *, force: bool = False) -> int:
        """Ends the session. Refused while calls run, unless `force`: then they are cancelled. Returns how many were."""
        request = wire.DestroySessionRequest(session_id=self.id, force=force)
        answer = await self.client.repeated("AgentService/DestroySession", request, wire.DestroySessionResponse)
        return answer.cancelled_calls


class CallStream(AsyncIterator[Any]):
    """The chunks of one call, in order. `result` is there after the last; without it the call is not answered.

    Leaving it early, by `async with` or `aclose`, cancels the call.
    """

    def __init__(self, client: Client, request: wire.InvokeRequest, traceparent: str = "") -> None:
        self._traceparent = traceparent
        self._client = client
        self._request = request
        self._attempts = Attempts(request)
        self._call: grpc.aio.UnaryStreamCall[wire.InvokeRequest, wire.InvokeStreamResponse] | None = None
        self._way: Way | None = None
        self._result: CallResult | None = None

    @property
    def result(self) -> CallResult:
        """What came of the call."""
        if self._result is None:
            raise AespError("OUTCOME_UNKNOWN", "the stream has not ended", next_step="read it to its end first")
        return self._result

    async def __aenter__(self) -> Self:
        """Returns the stream."""
        return self

    async def __aexit__(self, *_: object) -> None:
        """Cancels the call if it has not ended."""
        await self.aclose()

    async def aclose(self) -> None:
        """Cancels the call if it has not ended."""
        if self._call:
            self._call.cancel()

    async def __anext__(self) -> Any:
        """Returns the next chunk."""
        if self._result:
            raise StopAsyncIteration
        if self._call:
            part = await self._attempts.watch(self._next())
        else:
            # The checks of a call come before its first part, so their refusal may still be repeated.
            part = await self._client.attempts(lambda: self._attempts.watch(self._first()))
        if part.is_final:
            self._result = CallResult.from_wire(part)
            raise StopAsyncIteration
        return msgspec.json.decode(part.payload_json)

    async def _first(self) -> wire.InvokeStreamResponse:
        self._way = await self._client.way()
        start: grpc.aio.UnaryStreamMultiCallable[wire.InvokeRequest, wire.InvokeStreamResponse]
        start = self._way.connection.channel.unary_stream(
            "/aesp.v1.AgentService/InvokeStream",
            wire.InvokeRequest.SerializeToString,
            wire.InvokeStreamResponse.FromString,
        )
        self._call = start(self._request, metadata=self._way.metadata + _trace(self._traceparent))
        try:
            return await self._next()
        except AespError:
            self._call = None
            raise

    async def _next(self) -> wire.InvokeStreamResponse:
        if self._call is None or self._way is None:
            raise AespError("OUTCOME_UNKNOWN", "the stream has not begun")
        try:
            part = await self._call.read()
        except grpc.aio.AioRpcError as error:
            raise self._client.refusal(error, self._way) from error
        if not isinstance(part, wire.InvokeStreamResponse):
            raise AespError("TRANSPORT_ERROR", "the stream broke off before its end")
        return part


def _time(session: wire.Session) -> datetime:
    return datetime.fromtimestamp(session.expires_at_ms / 1000, tz=timezone.utc)


def outcome(name: str, value: bytes | ToolFailure) -> FunctionResult:
    """Returns what the wire says of a tool that has ended: its result as JSON, or how it failed."""
    if isinstance(value, ToolFailure):
        return FunctionResult(name=name, status=ERROR, error=value.to_wire())
    return FunctionResult(name=name, status=SUCCESS, content_json=value)


def _trace(traceparent: str) -> tuple[tuple[str, str], ...]:
    return (("traceparent", traceparent),) if traceparent else ()


def _timed_id() -> str:
    """Draws an invocation id that begins with the time: the Host stores such outcomes side by side."""
    drawn = (time_ns() // 1_000_000).to_bytes(6, "big") + secrets.token_bytes(10)
    return "ivk_" + b32hexencode(drawn).decode().rstrip("=").lower()
