"""Tracks whether the node at the other end still holds its lease. No I/O, no clock."""

from __future__ import annotations

from enum import Enum, auto

ECHO = 1.0
# So many unanswered heartbeats are remembered.
ASKED = 64


class Beat(Enum):
    """What a heartbeat of the Host is."""

    ANSWER = auto()
    """The answer to one of ours."""
    QUESTION = auto()
    """To be sent back."""
    ECHO = auto()
    """Our own answer, coming back."""


class Lease:
    """Watches a link for silence. Times are seconds on a clock that only goes forward.

    After more silence than what was left of the node's lease, the sender may have been frozen, and another node may have taken over what
    it owned: no call begins until it has answered a heartbeat that was sent after the silence. Frames say what is left; of a node whose
    frames don't, it is the whole lease. A `length` of 0 stands for a node that says nothing about a lease: it is never doubted.
    """

    def __init__(self, length: float, now: float, random: int) -> None:
        self.length = length
        self._heard = now
        self._allowed = length or None
        # Our sequences are far from those that a Host would count from 0.
        self._first = self._next = (1 << 62) | (random >> 3)
        self._asked: dict[int, float] = {}
        self._doubt: int | None = None
        self._answered: tuple[int, float] | None = None

    def hear(self, now: float, left: float | None) -> bool:
        """Notes something that is no answer to a heartbeat of ours, and what it says is left of the node's lease.

        Returns whether that raised doubt, so that a heartbeat must be sent.
        """
        was_silent = self._allowed is not None and self.silence(now) > self._allowed
        is_lost = left == 0
        asks = was_silent or (is_lost and self._doubt is None)
        self._heard = now
        self._allowed = self._at_most(left)
        if was_silent or is_lost:
            self._doubt = self._next
        return asks

    def _at_most(self, left: float | None) -> float | None:
        """Returns what is left of the lease, which can't be more than its length; None if neither is known."""
        if left is None or not self.length:
            return left if left is not None else self.length or None
        return min(left, self.length)

    def is_own(self, sequence: int) -> bool:
        """Returns whether a heartbeat with this sequence is an answer to one of ours."""
        return self._first <= sequence < self._next

    def silence(self, now: float) -> float:
        """Returns how long nothing arrived."""
        return now - self._heard

    @property
    def in_doubt(self) -> bool:
        """Whether no call may begin."""
        return self._doubt is not None

    def ask(self, now: float) -> int:
        """Returns the sequence of the next heartbeat to send."""
        sequence = self._next
        self._next += 1
        if len(self._asked) >= ASKED:
            del self._asked[next(iter(self._asked))]
        self._asked[sequence] = now
        return sequence

    def beat(self, now: float, sequence: int, left: float | None) -> Beat:
        """Takes a heartbeat of the Host, and what it says is left of the node's lease.

        The same question is answered once a second at most: were it our own answer coming back, it would go back and forth for ever.
        """
        if self.is_own(sequence):
            self._answer(now, sequence, left)
            return Beat.ANSWER
        if self._answered and self._answered[0] == sequence and now - self._answered[1] < ECHO:
            return Beat.ECHO
        self._answered = (sequence, now)
        return Beat.QUESTION

    def _answer(self, now: float, sequence: int, left: float | None) -> None:
        """Takes the answer to a heartbeat of ours.

        The node said what is left after we asked, so it lasts from then on at least, however long the answer was on its way.
        """
        self._heard = now
        asked_at = self._asked.get(sequence)
        if asked_at is None:
            return
        self._asked = {asked: at for asked, at in self._asked.items() if asked > sequence}
        left = self._at_most(left)
        if left is None:
            return
        self._allowed = max(asked_at + left - now, 0.0)
        if self._allowed == 0:
            self._doubt = self._next if self._doubt is None else self._doubt
        elif self._doubt is not None and sequence >= self._doubt:
            self._doubt = None
