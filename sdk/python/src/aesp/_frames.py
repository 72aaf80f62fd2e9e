"""A Runtime's one gRPC stream, spoken over `h2` (gRPC's PROTOCOL-HTTP2.md).

grpcio hands each message to another thread and back, three times a call, which is most of what a call costs. Here all messages
that are ready go in one write, and come in one read.
"""

from __future__ import annotations

import asyncio
import struct
from base64 import b64decode
from collections import deque
from typing import TYPE_CHECKING
from urllib.parse import unquote

import grpc
from google.protobuf.message import DecodeError
from h2 import events
from h2.connection import H2Connection
from h2.exceptions import H2Error
from h2.settings import SettingCodes

from aesp._errors import AespError
from aesp._transport import MAX_MESSAGE_BYTES, greet, unreachable
from aesp.v1.runtime_pb2 import HostFrame, RuntimeFrame

if TYPE_CHECKING:
    from collections.abc import Iterable

    from aesp._endpoint import Endpoint
    from aesp._tls import Tls

STREAM = 1
WINDOW_BYTES = 4 << 20
# Of a frame of HTTP/2 (RFC 9113, 4.1).
HEAD_BYTES, GOAWAY = 9, 7
# Before each message: whether it is compressed, and its length.
PREFIX = struct.Struct(">BI")


class Frames:
    """`RuntimeService.Connect` on a connection of its own. One task may read while another one writes."""

    def __init__(self, endpoint: Endpoint, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.endpoint = endpoint
        self._reader, self._writer = reader, writer
        self._partial = bytearray()
        self._received: deque[HostFrame] = deque()
        self._headers: dict[bytes, bytes] = {}
        self._ended = False
        self._window_moved = asyncio.Event()
        self._h2 = H2Connection()
        self._h2.initiate_connection()
        self._h2.update_settings({SettingCodes.INITIAL_WINDOW_SIZE: WINDOW_BYTES, SettingCodes.ENABLE_PUSH: 0})
        self._h2.increment_flow_control_window(WINDOW_BYTES)
        request = {":method": "POST", ":scheme": "https", ":authority": endpoint.authority, ":path": "/aesp.v1.RuntimeService/Connect"}
        request |= {"content-type": "application/grpc", "te": "trailers", "user-agent": "aesp-python"}
        self._h2.send_headers(STREAM, list(request.items()))

    @classmethod
    async def open(cls, endpoint: Endpoint, tls: Tls, limit: float) -> Frames:
        """Connects within `limit` seconds."""

        async def connect() -> Frames:
            await greet(endpoint, tls)
            return cls(endpoint, *await asyncio.open_connection(endpoint.host, endpoint.port, ssl=tls.context()))

        try:
            return await asyncio.wait_for(connect(), limit)
        except (OSError, asyncio.TimeoutError) as error:
            raise unreachable(endpoint, str(error) or "no answer within the time limit") from error

    def close(self) -> None:
        """Ends the connection at once."""
        self._writer.transport.abort()

    async def write(self, frames: Iterable[RuntimeFrame]) -> bool:
        """Sends frames as fast as the node takes them. False if the stream is over: `read` says why."""
        messages = (frame.SerializeToString() for frame in frames)
        rest = memoryview(b"".join(PREFIX.pack(0, len(message)) + message for message in messages))
        try:
            while rest:
                room = min(self._h2.local_flow_control_window(STREAM), self._h2.max_outbound_frame_size)
                if room <= 0:
                    self._window_moved.clear()
                    await self._window_moved.wait()
                    continue
                self._h2.send_data(STREAM, bytes(rest[:room]))
                rest = rest[room:]
                self._flush()
                await self._writer.drain()
        except (OSError, H2Error):
            return False
        return True

    async def read(self) -> HostFrame | None:
        """Returns the next frame, or None if the node has ended the stream in good order; raises what else has ended it."""
        try:
            while not self._received and not self._ended:
                await self._receive()
            if self._received:
                return self._received.popleft()
            if self._headers.get(b"grpc-status") == b"0":
                return None
            raise self._refusal()
        except (OSError, EOFError, ValueError, H2Error, DecodeError) as error:
            raise AespError("TRANSPORT_ERROR", f"the connection to {self.endpoint} broke: {error}") from error

    async def _receive(self) -> None:
        head = await self._reader.readexactly(HEAD_BYTES)
        body = await self._reader.readexactly(int.from_bytes(head[:3], "big"))
        if head[3] == GOAWAY:
            # It forbids new streams and lets this one go on (RFC 9113, 6.8), but h2 would take nothing after it.
            return
        for event in self._h2.receive_data(head + body):
            if isinstance(event, events.DataReceived):
                self._h2.acknowledge_received_data(event.flow_controlled_length, STREAM)
                self._split(event.data)
            elif isinstance(event, events.ResponseReceived | events.TrailersReceived):
                self._headers.update(event.headers)
            elif isinstance(event, events.StreamEnded | events.StreamReset):
                self._ended = True
            elif isinstance(event, events.WindowUpdated | events.RemoteSettingsChanged):
                self._window_moved.set()
        self._flush()

    def _split(self, data: bytes) -> None:
        self._partial += data
        while len(self._partial) >= PREFIX.size:
            compressed, length = PREFIX.unpack_from(self._partial)
            if compressed or length > MAX_MESSAGE_BYTES:
                raise ValueError("a message is compressed, or too large")
            end = PREFIX.size + length
            if len(self._partial) < end:
                return
            self._received.append(HostFrame.FromString(bytes(self._partial[PREFIX.size : end])))
            del self._partial[:end]

    def _flush(self) -> None:
        if (data := self._h2.data_to_send()) and not self._writer.is_closing():
            self._writer.write(data)

    def _refusal(self) -> AespError:
        number = int(self._headers.get(b"grpc-status", -1))
        code = next((code for code in grpc.StatusCode if code.value[0] == number), grpc.StatusCode.UNAVAILABLE)
        message = unquote(self._headers.get(b"grpc-message", b"the stream broke off"))
        # Its padding may be left out.
        return AespError.from_status(code, message, b64decode(self._headers.get(b"grpc-status-details-bin", b"") + b"=="))
