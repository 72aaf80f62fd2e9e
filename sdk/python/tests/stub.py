"""The Host's end of the wire, as tests want it: what the SDK does when a node is busy, frozen or gone."""

import asyncio
from collections import defaultdict, deque
from pathlib import Path

import grpc
import msgspec
import trustme
from google.protobuf.any_pb2 import Any as AnyMessage
from google.rpc import status_pb2

from aesp.v1 import agent_pb2 as agent
from aesp.v1 import authentication_pb2 as authentication
from aesp.v1 import error_pb2, runtime_pb2
from aesp.v1.common_pb2 import ERROR, SUCCESS, FunctionCall, FunctionResult, ToolError
from aesp.v1.runtime_pb2 import HostFrame, RuntimeFrame

API_KEY = "aesp_key"


class Pki:
    """A certificate authority for one test, with files as the SDK reads them."""

    def __init__(self, folder: Path):
        self.authority = trustme.CA()
        self.ca = folder / "ca.pem"
        self.authority.cert_pem.write_to_path(self.ca)
        self.certificate, self.key = folder / "client.pem", folder / "client.key"
        self.renew("worker-1.example")

    def renew(self, name):
        leaf = self.authority.issue_cert(name)
        leaf.cert_chain_pems[0].write_to_path(self.certificate)
        leaf.private_key_pem.write_to_path(self.key)

    @property
    def identity(self):
        return {"ca": self.ca, "certificate": self.certificate, "key": self.key}


def refusal(code, message="no", **details):
    return error_pb2.EnterpriseError(code=error_pb2.ErrorCode.Value(code), message=message, **details)


async def refuse(context, error, status=grpc.StatusCode.UNAVAILABLE):
    detail = AnyMessage()
    detail.Pack(error)
    rich = status_pb2.Status(code=status.value[0], message=error.message, details=[detail])
    await context.abort(status, error.message, (("grpc-status-details-bin", rich.SerializeToString()),))


class Stub:
    """One node."""

    def __init__(self):
        self.refusals = defaultdict(deque)
        self.heard = defaultdict(list)
        self.valid_tokens = set()
        self.token_life = 3600
        self.runtimes = asyncio.Queue()
        self.seen = set()
        self.shown = []
        self.server = None
        self.url = ""

    @classmethod
    async def start(cls, pki: Pki, *, certificates=False):
        stub = cls()
        leaf = pki.authority.issue_cert("127.0.0.1")
        pair = (leaf.private_key_pem.bytes(), b"".join(pem.bytes() for pem in leaf.cert_chain_pems))
        credentials = grpc.ssl_server_credentials([pair], pki.ca.read_bytes() if certificates else None, certificates)
        stub.server = grpc.aio.server()
        services = {
            "AgentService": {
                "CreateSession": (stub.create_session, agent.CreateSessionRequest),
                "GetSession": (stub.get_session, agent.GetSessionRequest),
                "DestroySession": (stub.destroy_session, agent.DestroySessionRequest),
                "ListTools": (stub.list_tools, agent.ListToolsRequest),
                "Invoke": (stub.invoke, agent.InvokeRequest),
            },
            "EnterpriseAuthenticationService": {
                "AuthenticateServiceAccount": (stub.login, authentication.AuthenticateServiceAccountRequest),
                "RefreshToken": (stub.refresh, authentication.RefreshTokenRequest),
            },
        }
        for service, methods in services.items():
            handlers = {
                name: grpc.unary_unary_rpc_method_handler(method, request.FromString, _serialize)
                for name, (method, request) in methods.items()
            }
            if service == "AgentService":
                handlers["InvokeStream"] = grpc.unary_stream_rpc_method_handler(
                    stub.invoke_stream, agent.InvokeRequest.FromString, _serialize
                )
            stub.server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler(f"aesp.v1.{service}", handlers),))
        connect = grpc.stream_stream_rpc_method_handler(stub.connect, RuntimeFrame.FromString, _serialize)
        handler = grpc.method_handlers_generic_handler("aesp.v1.RuntimeService", {"Connect": connect})
        stub.server.add_generic_rpc_handlers((handler,))
        # An address, not a name: for "localhost" the port is chosen on IPv6, and another process may have it on IPv4.
        port = stub.server.add_secure_port("127.0.0.1:0", credentials)
        stub.url = f"https://127.0.0.1:{port}"
        await stub.server.start()
        return stub

    async def kill(self):
        await self.server.stop(None)

    async def hear(self, method, context, what):
        token = dict(context.invocation_metadata()).get("authorization", "")
        self.shown = list(context.peer_identities() or ())
        self.heard[method].append((token, what))
        if self.refusals[method]:
            await refuse(context, self.refusals[method].popleft())
        if token and token.removeprefix("Bearer ") not in self.valid_tokens:
            await refuse(context, refusal("AUTHENTICATION_FAILED"), grpc.StatusCode.UNAUTHENTICATED)

    def tokens(self, kind):
        access = f"{kind}-{len(self.heard[kind])}"
        self.valid_tokens.add(access)
        return authentication.TokenResponse(access_token=access, refresh_token=f"refresh-{access}", expires_in_seconds=self.token_life)

    async def login(self, request, context):
        await self.hear("login", context, "")
        if request.api_key != API_KEY:
            await refuse(context, refusal("INVALID_CREDENTIALS"), grpc.StatusCode.UNAUTHENTICATED)
        return self.tokens("login")

    async def refresh(self, request, context):
        await self.hear("refresh", context, request.refresh_token)
        return self.tokens("refresh")

    async def create_session(self, request, context):
        await self.hear("create_session", context, request.ttl_seconds)
        return agent.Session(session_id="ses_new")

    async def get_session(self, request, context):
        await self.hear("get_session", context, request.session_id)
        return agent.Session(session_id=request.session_id)

    async def destroy_session(self, request, context):
        await self.hear("destroy_session", context, request.session_id)
        return agent.DestroySessionResponse()

    async def list_tools(self, request, context):
        await self.hear("list_tools", context, request.page.cursor)
        # One tool a page, so that the client must turn pages.
        at = int(request.page.cursor or 0)
        tool = agent.ToolSummary(name="abc"[at], parameters_json=b"{}")
        return agent.ListToolsResponse(tools=[tool], next_cursor=str(at + 1) if at < 2 else "")

    async def invoke(self, request, context):
        await self.hear("invoke", context, request.invocation_id)
        if request.call.name == "hangs":
            await asyncio.Event().wait()
        if request.call.name == "refused":
            await refuse(context, refusal("SCHEMA_VIOLATION"), grpc.StatusCode.INVALID_ARGUMENT)
        replayed = request.invocation_id in self.seen
        self.seen.add(request.invocation_id)
        if request.call.name == "broken":
            result = FunctionResult(status=ERROR, error=ToolError(message="full", type="NO_DISK"))
        else:
            result = FunctionResult(status=SUCCESS, content_json=request.call.args_json)
        return agent.InvokeResponse(
            invocation_id=request.invocation_id,
            # Tests read here what the caller said.
            correlation_id=request.on_behalf_of_dispatch_id,
            result=result,
            event_id="evt",
            replayed=replayed,
        )

    async def invoke_stream(self, request, context):
        await self.hear("invoke_stream", context, request.invocation_id)
        for n in range(3):
            yield agent.InvokeStreamResponse(chunk_id=n, payload_json=b"%d" % n)
        if request.call.name != "torn":
            result = FunctionResult(status=SUCCESS, content_json=request.call.args_json)
            yield agent.InvokeStreamResponse(is_final=True, result=result)

    async def connect(self, frames, context):
        peer = Peer(frames)
        await self.runtimes.put(peer)
        while (frame := await peer.outgoing.get()) is not None:
            if isinstance(frame, error_pb2.EnterpriseError):
                await refuse(context, frame)
            yield frame

    async def runtime(self):
        return await soon(self.runtimes.get())


def _serialize(message):
    return message.SerializeToString()


class Peer:
    """The Host's end of one Runtime's connection."""

    def __init__(self, frames):
        self.frames = frames
        self.outgoing = asyncio.Queue()
        self.answers_heartbeats = True
        self.lease_remaining_ms = None

    async def next(self):
        """Returns the kind and content of the next frame, or None when the connection is over. Answers heartbeats on the way."""
        while True:
            frame = await soon(anext(self.frames, None))
            if frame is None:
                return None, None
            kind = frame.WhichOneof("frame")
            if kind != "heartbeat" or not self.answers_heartbeats:
                return kind, getattr(frame, kind)
            self.send(heartbeat=frame.heartbeat)

    async def expect(self, wanted, *ignored):
        while True:
            kind, content = await self.next()
            if kind not in ignored:
                assert kind == wanted, f"{wanted} was due, but {kind} came: {content}"
                return content

    def send(self, **frame):
        self.outgoing.put_nowait(HostFrame(lease_remaining_ms=self.lease_remaining_ms, **frame))

    def end(self, error=None):
        self.outgoing.put_nowait(error)

    async def accept(self, lease_ms=0, heartbeat_ms=0):
        announced = await self.expect("announce")
        answer = runtime_pb2.AnnounceRuntimeResponse(connection_id="con_stub", lease_ms=lease_ms, heartbeat_ms=heartbeat_ms)
        self.send(announced=answer)
        return announced

    async def welcome(self, **terms):
        """Accepts the Runtime and everything that it offers."""
        announced = await self.accept(**terms)
        offered = list((await self.expect("fulfill", "report")).tool_names)
        self.fulfilled(offered)
        return announced, offered

    def fulfilled(self, names, rejected=()):
        refused = [runtime_pb2.RejectedTool(name=name, reason=reason) for name, reason in rejected]
        self.send(fulfilled=runtime_pb2.FulfillToolsResponse(fulfilled=names, rejected=refused))

    def call(self, n, name, args=None, **fields):
        """Sends a call under the dispatch id that `n` makes."""
        function = FunctionCall(name=name, args_json=msgspec.json.encode(args or {}))
        call = runtime_pb2.ToolCall(invocation_id=f"inv-{n}", dispatch_id=bytes([n] * 16), call=function, session_id="ses_x", **fields)
        self.send(call=call)

    async def result(self, *ignored):
        return Result(await self.expect("result", *ignored))

    def acknowledge(self, *numbers):
        for n in numbers:
            self.send(ack=runtime_pb2.ResultAck(dispatch_id=bytes([n] * 16)))


class Result:
    def __init__(self, wire):
        self.wire = wire
        self.n = wire.dispatch_id[0]
        self.failure = wire.result.error.type
        self.content = msgspec.json.decode(wire.result.content_json) if wire.result.content_json else None


async def soon(waited):
    return await asyncio.wait_for(waited, 10)
