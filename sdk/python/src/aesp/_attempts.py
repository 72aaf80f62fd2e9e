from __future__ import annotations

from copy import copy
from typing import TYPE_CHECKING, TypeVar

from aesp._errors import AespError

if TYPE_CHECKING:
    from collections.abc import Awaitable

    from aesp.v1.agent_pb2 import InvokeRequest

T = TypeVar("T")

_OUTAGES = ("TRANSPORT_ERROR", "SERVICE_UNAVAILABLE")


class Attempts:
    """The attempts of one call. Once one has met an outage, only a repeat with the same id can't run the tool twice."""

    def __init__(self, request: InvokeRequest) -> None:
        self._request = request
        self._met_outage = False

    async def watch(self, attempt: Awaitable[T]) -> T:
        """Adds the call's ids to an outage, and to a later error that invites a retry."""
        try:
            return await attempt
        except AespError as error:
            self._met_outage |= error.code in _OUTAGES
            if error.code in _OUTAGES or (self._met_outage and error.is_retryable):
                raise self._warned(error) from error.__cause__
            raise

    def _warned(self, error: AespError) -> AespError:
        # A copy: calls that wait for one login share its error.
        warned = copy(error)
        request = self._request
        warning = f"the tool may have run, so call again only with the invocation id {request.invocation_id}"
        warned.next_step = f"{error.next_step}; {warning}" if error.next_step else warning
        warned.details = {**error.details, "session_id": request.session_id, "invocation_id": request.invocation_id}
        return warned
