"""Who the client is, and the access token that says so."""

from __future__ import annotations

import asyncio
import logging
from time import monotonic
from typing import TYPE_CHECKING, Protocol

import grpc

from aesp._errors import AespError
from aesp.v1 import authentication_pb2 as wire

if TYPE_CHECKING:
    from aesp._transport import Pool

log = logging.getLogger("aesp")

LOGIN_TIMEOUT = 10.0
PAUSE_AFTER_FAILED_RENEWAL = 1.0


class Authenticator(Protocol):
    """Gives each request its proof."""

    async def token(self, pool: Pool) -> str | None:
        """Returns the access token to send, if any."""

    def rejected(self, token: str) -> bool:
        """Notes that the Host refused a token; returns whether another one is available."""


class Fixed:
    """A token that somebody else obtained, or none for a client that shows a certificate."""

    def __init__(self, token: str | None) -> None:
        self._token = token

    async def token(self, pool: Pool) -> str | None:
        """Returns always the same."""
        del pool
        return self._token

    def rejected(self, token: str) -> bool:
        """Has no other."""
        del token
        return False


class ApiKey:
    """A service account's key, exchanged for access tokens that are renewed when three quarters of their life have passed.

    However many requests run, one renews; while the old token holds, nobody waits for it.
    """

    def __init__(self, key: str) -> None:
        self._key = key
        self._access: str | None = None
        self._refresh: str | None = None
        self._renew_at = self._expires_at = 0.0
        self._renewal: asyncio.Task[str] | None = None

    async def token(self, pool: Pool) -> str | None:
        """Returns a token that holds, and has it renewed where that is due."""
        now = monotonic()
        held = self._access if now < self._expires_at else None
        if held and now < self._renew_at:
            return held
        if self._renewal is None:
            self._renewal = asyncio.create_task(self._renew(pool))
            self._renewal.add_done_callback(self._renewed)
        return held or await asyncio.shield(self._renewal)

    def rejected(self, token: str) -> bool:
        """Forgets the token, so that the next request logs in again."""
        if token == self._access:
            self._access = None
            return True
        # Another request has had it replaced meanwhile.
        return self._access is not None

    def _renewed(self, renewal: asyncio.Task[str]) -> None:
        self._renewal = None
        if not renewal.cancelled() and (error := renewal.exception()):
            log.warning("the access token could not be renewed: %s", error)
            self._renew_at = monotonic() + PAUSE_AFTER_FAILED_RENEWAL

    async def _renew(self, pool: Pool) -> str:
        tokens = await self._obtain(pool)
        now = monotonic()
        self._renew_at, self._expires_at = now + tokens.expires_in_seconds * 0.75, now + tokens.expires_in_seconds
        self._access, self._refresh = tokens.access_token, tokens.refresh_token
        return tokens.access_token

    async def _obtain(self, pool: Pool) -> wire.TokenResponse:
        # A refresh replaces the token.
        refresh, self._refresh = self._refresh, None
        if refresh:
            try:
                return await _ask(pool, "RefreshToken", wire.RefreshTokenRequest(refresh_token=refresh))
            except AespError as error:
                log.debug("the refresh token was not accepted, logging in again: %s", error)
        login = wire.AuthenticateServiceAccountRequest(api_key=self._key)
        for _ in range(pool.size - 1):
            try:
                return await _ask(pool, "AuthenticateServiceAccount", login)
            except AespError as error:
                if not error.is_retryable:
                    raise
                log.debug("login failed, trying the next node: %s", error)
        return await _ask(pool, "AuthenticateServiceAccount", login)


async def _ask(pool: Pool, method: str, request: wire.RefreshTokenRequest | wire.AuthenticateServiceAccountRequest) -> wire.TokenResponse:
    connection = await pool.connection()
    sent = connection.unary(f"EnterpriseAuthenticationService/{method}", request, wire.TokenResponse)
    try:
        return await asyncio.wait_for(sent, LOGIN_TIMEOUT)
    except asyncio.TimeoutError:
        pool.leave(connection)
        raise AespError("TRANSPORT_ERROR", "no answer to the login within 10 seconds") from None
    except grpc.aio.AioRpcError as error:
        if error.code() is grpc.StatusCode.UNAVAILABLE:
            pool.leave(connection)
        raise AespError.from_rpc(error) from error
