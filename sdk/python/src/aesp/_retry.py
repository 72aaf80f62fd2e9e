from __future__ import annotations

import random
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from aesp._errors import AespError


@dataclass(frozen=True)
class Retry:
    """How often, and with what backoff, a retryable request is retried."""

    attempts: int = 5
    """How often it is sent at most, the first time included. 1 never repeats."""
    base: float = 0.1
    """Seconds before the second attempt; doubled for each further one."""
    longest: float = 5.0
    """The longest pause in seconds. When the Host asks for a longer one, its refusal is raised instead."""

    def pause(self, attempt: int, error: AespError) -> float | None:
        """Returns the pause after the failed attempt number `attempt` (from 1); None when that was the last."""
        if attempt >= self.attempts or not error.is_retryable:
            return None
        own = backoff(self.base, self.longest, attempt)
        if error.retry_after is None:
            return own
        return None if error.retry_after > self.longest else max(own, error.retry_after + own / 4)


def backoff(base: float, longest: float, attempt: int) -> float:
    """Returns between half and all of `base * 2 ** (attempt - 1)`, at most `longest`."""
    full = min(base * 2.0 ** min(attempt - 1, 20), longest)
    return full * random.uniform(0.5, 1.0)  # noqa: S311 - jitter is no secret.
