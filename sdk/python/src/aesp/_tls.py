from __future__ import annotations

import asyncio
import os
import ssl
from dataclasses import dataclass
from pathlib import Path
from time import monotonic
from typing import TypeAlias

import grpc

from aesp._errors import AespError

StrPath: TypeAlias = "str | os.PathLike[str]"

# How often the file of the certificate is looked at, in seconds.
LOOK = 1.0


@dataclass(frozen=True)
class Tls:
    """Whom to trust and, where there is a certificate, who one is: PEM files.

    They are read again at every new connection, so a renewed certificate is used without a restart.
    """

    ca: Path
    identity: tuple[Path, Path] | None

    @classmethod
    def of(cls, ca: StrPath | None, certificate: StrPath | None, key: StrPath | None, *, needs_identity: bool) -> Tls:
        """Takes what is given. What is missing and needed is taken from AESP_CA, AESP_CLIENT_CERT and AESP_CLIENT_KEY."""
        ca = ca or os.environ.get("AESP_CA")
        if certificate is None and key is None and needs_identity:
            certificate, key = os.environ.get("AESP_CLIENT_CERT"), os.environ.get("AESP_CLIENT_KEY")
        if not ca:
            raise _refused("no certificate authority is given", "give `ca`, or set AESP_CA, to the Host's ca.pem")
        if bool(certificate) != bool(key):
            raise _refused("a certificate without its key, or a key without its certificate", "give both")
        tls = cls(Path(ca), (Path(certificate), Path(key)) if certificate and key else None)
        tls.context()
        return tls

    def context(self) -> ssl.SSLContext:
        """Returns the settings of one connection: TLS 1.3 and nothing older."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.set_alpn_protocols(["h2"])
        try:
            context.load_verify_locations(self.ca)
        except OSError as error:
            raise _refused(f"{self.ca} holds no usable certificate authority: {error}", "give a PEM file") from error
        if self.identity:
            certificate, key = self.identity
            try:
                context.load_cert_chain(certificate, key, password=_no_password)
            except (OSError, ValueError) as error:
                text = f"{certificate} and {key} can't be used: {error}"
                raise _refused(text, "give a PEM certificate and its own key, not encrypted") from error
        return context

    def credentials(self) -> grpc.ChannelCredentials:
        """Returns the same for gRPC."""
        certificate, key = (path.read_bytes() for path in self.identity) if self.identity else (None, None)
        return grpc.ssl_channel_credentials(self.ca.read_bytes(), private_key=key, certificate_chain=certificate)


class Shown:
    """The certificate that a connection shows, at whose end the Host closes it. Made before it, so that no change is missed."""

    def __init__(self, tls: Tls) -> None:
        self._tls = tls
        self._content = self._read()
        self._looked = monotonic()

    def _read(self) -> bytes | None:
        try:
            return self._tls.identity[0].read_bytes() if self._tls.identity else None
        except OSError:
            return None

    def is_replaced(self) -> bool:
        """Returns whether there is another one, and its key too. Between two polls it returns false."""
        if not self._tls.identity or monotonic() - self._looked < LOOK:
            return False
        self._looked = monotonic()
        if self._read() == self._content:
            return False
        try:
            self._tls.context()
        except AespError:
            return False
        return True

    async def replaced(self) -> None:
        """Waits until it is."""
        while True:
            await asyncio.sleep(LOOK / 2)
            if self.is_replaced():
                return


def _no_password() -> str:
    """Answers where a prompt at the terminal would."""
    raise ValueError("the key is encrypted")


def _refused(message: str, next_step: str) -> AespError:
    return AespError("CONFIGURATION_ERROR", message, next_step=next_step)
