"""Connections to nodes: one at a time, to whichever answered last."""

from __future__ import annotations

import asyncio
import logging
import ssl
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

import grpc

from aesp._errors import AespError
from aesp._tls import Shown

if TYPE_CHECKING:
    from collections.abc import Sequence

    from google.protobuf.message import Message

    from aesp._endpoint import Endpoint
    from aesp._tls import Tls

log = logging.getLogger("aesp")

MAX_MESSAGE_BYTES = 32 << 20

OPTIONS = (
    # A connection of its own, which is not another channel's to the same node.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_http_proxy", 0),
    ("grpc.enable_retries", 0),
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_receive_message_length", MAX_MESSAGE_BYTES),
    ("grpc.max_send_message_length", MAX_MESSAGE_BYTES),
    ("grpc.primary_user_agent", "aesp-python"),
)

# How long a node has to say that it does not take our certificate.
OBJECTION = 0.5
# How long requests under way go on: at a node that can't serve, and under a certificate that was replaced.
GRACE, GRACE_RENEWED = 60, 24 * 3600

Answer = TypeVar("Answer", bound="Message")
Answer_co = TypeVar("Answer_co", bound="Message", covariant=True)


class MessageType(Protocol[Answer_co]):
    """A class of generated messages."""

    def FromString(self, data: bytes, /) -> Answer_co:  # noqa: N802 - protobuf's name.
        """Parses a message."""
        ...


class Connection:
    """An established connection. Once it is broken nobody uses it again: whoever held it chooses the next node."""

    def __init__(self, endpoint: Endpoint, channel: grpc.aio.Channel) -> None:
        self.endpoint = endpoint
        self.channel = channel

    @classmethod
    async def open(cls, endpoint: Endpoint, tls: Tls, limit: float) -> Connection:
        """Connects within `limit` seconds."""
        try:
            return await asyncio.wait_for(cls._open(endpoint, tls), limit)
        except asyncio.TimeoutError:
            raise unreachable(endpoint, "no answer within the time limit") from None

    @classmethod
    async def _open(cls, endpoint: Endpoint, tls: Tls) -> Connection:
        await greet(endpoint, tls)
        channel = grpc.aio.secure_channel(endpoint.authority, tls.credentials(), options=OPTIONS)
        try:
            await channel.channel_ready()
        except BaseException:
            await channel.close()
            raise
        return cls(endpoint, channel)

    @property
    def is_live(self) -> bool:
        """Whether it has not broken."""
        return self.channel.get_state() is grpc.ChannelConnectivity.READY

    async def unary(self, method: str, request: Message, answer: MessageType[Answer], metadata: Sequence[tuple[str, str]] = ()) -> Answer:
        """Sends one request of `aesp.v1`; `method` is `Service/Method`."""
        call: grpc.aio.UnaryUnaryMultiCallable[Any, Answer] = self.channel.unary_unary(
            f"/aesp.v1.{method}", type(request).SerializeToString, answer.FromString
        )
        return await call(request, metadata=metadata)


async def greet(endpoint: Endpoint, tls: Tls) -> None:
    """Makes sure that the node speaks TLS 1.3 and takes our certificate, on a connection that is for nothing else.

    gRPC's own errors don't tell a refused certificate from a dead node, and it has no setting for the oldest version of TLS. A peer
    that can do 1.3 ends up with it: the handshake notices a downgrade (RFC 8446, 4.1.3).
    """
    writer = None
    try:
        reader, writer = await asyncio.open_connection(endpoint.host, endpoint.port, ssl=tls.context(), server_hostname=endpoint.host)
        # In TLS 1.3 the node refuses our certificate after the handshake. One that takes it sends its settings (RFC 9113, 3.4), or waits
        # for ours. We send nothing: what a node leaves unread resets the connection, and its reason would be lost.
        with suppress(asyncio.TimeoutError):
            if not await asyncio.wait_for(reader.read(1), OBJECTION):
                raise unreachable(endpoint, "the node closed the connection")
    except ssl.SSLCertVerificationError as error:
        step = "check the address, and that the authority given is the node's"
        raise AespError("CERTIFICATE_INVALID", f"{endpoint}: {error.verify_message}", next_step=step) from error
    except ssl.SSLError as error:
        if "CERTIFICATE" in (error.reason or "") or "UNKNOWN_CA" in (error.reason or ""):
            step = "give a client certificate that the Host accepts"
            raise AespError("CERTIFICATE_INVALID", f"{endpoint} refuses: {error.reason}", next_step=step) from error
        raise unreachable(endpoint, f"TLS failed: {error.reason}") from error
    except OSError as error:
        raise unreachable(endpoint, str(error)) from error
    finally:
        if writer:
            writer.transport.abort()


def unreachable(endpoint: Endpoint, reason: str) -> AespError:
    """Says that no connection to a node came about."""
    step = "check that an AESP node runs there"
    return AespError("TRANSPORT_ERROR", f"{endpoint} can't be reached: {reason}", next_step=step)


class Pool:
    """The nodes of one Host."""

    def __init__(self, endpoints: Sequence[Endpoint], tls: Tls, connect_timeout: float) -> None:
        self._endpoints = endpoints
        self._tls = tls
        self._connect_timeout = connect_timeout
        self._shown = Shown(tls)
        self._preferred = 0
        self._current: Connection | None = None
        self._opening: asyncio.Task[Connection] | None = None
        self._closing: set[asyncio.Task[None]] = set()

    @property
    def size(self) -> int:
        """How many nodes there are to choose from."""
        return len(self._endpoints)

    async def connection(self) -> Connection:
        """Returns the live connection, or opens one: to the preferred node first, then to each other.

        Those who ask meanwhile wait for the same attempt and share its failure.
        """
        if self._current and self._current.is_live:
            if not self._shown.is_replaced():
                return self._current
            self._close(self._current, GRACE_RENEWED)
            self._current = None
        if self._opening is None:
            self._opening = asyncio.create_task(self._open())
            self._opening.add_done_callback(self._opened)
        return await asyncio.shield(self._opening)

    def _opened(self, opening: asyncio.Task[Connection]) -> None:
        self._opening = None
        if not opening.cancelled():
            opening.exception()  # Nobody may be waiting for it any more.

    async def _open(self) -> Connection:
        if self._current:
            self._close(self._current)
        self._shown = Shown(self._tls)
        last: AespError | None = None
        first = self._preferred
        for step in range(self.size):
            place = (first + step) % self.size
            try:
                connection = await Connection.open(self._endpoints[place], self._tls, self._connect_timeout)
            except AespError as error:
                log.debug("connection failed: %s", error)
                last = error
            else:
                self._preferred, self._current = place, connection
                return connection
        raise last or AespError("CONFIGURATION_ERROR", "no endpoint is given")

    def leave(self, connection: Connection) -> None:
        """Turns away from a node that said that it can't serve. Requests under way on it go on."""
        if connection is self._current and (self.size > 1 or not connection.is_live):
            self._current = None
            self._preferred = (self._preferred + 1) % self.size
            self._close(connection)

    def _close(self, connection: Connection, grace: float = GRACE) -> None:
        closing = asyncio.create_task(connection.channel.close(grace))
        self._closing.add(closing)
        closing.add_done_callback(self._closing.discard)

    async def close(self) -> None:
        """Closes every connection."""
        if self._opening:
            self._opening.cancel()
        current, self._current = self._current, None
        for closing in self._closing:
            closing.cancel()
        if current:
            await current.channel.close()
