# SPDX-License-Identifier: Apache-2.0
"""Start of partitions at the offsets that on_assigned or `seek` names."""

import time
from collections.abc import Mapping, Sequence

from taffrail import _checks
from taffrail._errors import TaffrailError
from taffrail._outage import LOG
from taffrail._partition import Partition
from taffrail._subscription import Subscription
from taffrail._waiting import Steps, in_thread, result_of, start_thread
from taffrail.v1.log_service_pb2 import ISOLATION_READ_UNCOMMITTED

_AGAIN_SECONDS = 0.5
_AHEAD = (
    "%s starts at offset %d, above the group's %d. "
    "That is normal after a crash, but skips records if the topic was created again"
)


def start_at(
    subscription: Subscription, assigned: Sequence[Partition], result: object
) -> Steps[list[Partition]]:
    """Seeks, and returns the partitions whose start cannot be checked at present.

    A seek commits its offset. Beyond the log's end, the group would skip the next records.
    """
    starts = _parse(assigned, result)
    if starts:
        subscription.refuse_with_transactions("seek")
    ahead = [each for each, offset in starts.items() if offset > each.stored.offset]
    ends = (
        (yield from result_of(in_thread(lambda: _log_ends(subscription, ahead)))) if ahead else []
    )
    unchecked = []
    for partition, end in zip(ahead, ends, strict=True):
        if end is None:
            unchecked.append(partition)
            del starts[partition]
        elif starts[partition] > end:
            raise _beyond_end(partition, starts[partition], end)
        else:
            LOG.warning(_AHEAD, partition, starts[partition], partition.stored.offset)
    with subscription.lock:
        for partition, offset in starts.items():
            if not (partition.lost or partition.revoked or offset == partition.taken.offset):
                subscription.inbox.seek(partition, offset)
    return unchecked


class Seeks:
    """Seeks that never block their caller. The lock of the subscription guards them.

    Beyond the known end, a partition is held back until a thread has asked for the present end.
    """

    def __init__(self, subscription: Subscription) -> None:
        self.refusal: TaffrailError | None = None
        self._subscription, self._inbox = subscription, subscription.inbox
        self._is_checking = False

    def seek(self, partition: Partition, offset: int) -> None:
        if offset <= max(partition.received.offset, partition.high_watermark or 0):
            self._inbox.seek(partition, offset)
            return
        self._inbox.defer_seek(partition, offset)
        if not self._is_checking:
            start_thread("seek", self._keep_checking)
            self._is_checking = True

    def settle(self, deadline: float) -> Steps[bool]:
        """Waits until a commit would cover all seeks. Returns False after the deadline."""
        while self._is_checking:
            wait = self._subscription.changed.wait(left := deadline - time.monotonic())
            if left <= 0:
                return False
            if self._is_checking:
                yield wait
        return True

    def _keep_checking(self) -> None:
        subscription = self._subscription
        while wanted := self._next_round():
            ends = _log_ends(subscription, list(wanted))
            with subscription.lock:
                for (partition, offset), end in zip(wanted.items(), ends, strict=True):
                    if end is not None and self._unchecked(partition) == offset:
                        self._decide(partition, offset, end)
                subscription.changed.notify()
            if self.refusal:  # the loop may have ended already
                LOG.error("%s %s", subscription.name, self.refusal.message)
            elif None in ends:
                subscription.over.wait(_AGAIN_SECONDS)

    def _next_round(self) -> dict[Partition, int]:
        with self._subscription.lock:
            partitions = () if self.refusal else self._inbox.partitions.values()
            wanted = {each: to for each in partitions if (to := self._unchecked(each))}
            self._is_checking = bool(wanted)
            self._subscription.changed.notify()
            return wanted

    def _unchecked(self, partition: Partition) -> int | None:
        has_left = self._inbox.leaving or self._subscription.over.is_set()
        return None if has_left or partition.lost or partition.revoked else partition.unchecked_seek

    def _decide(self, partition: Partition, offset: int, end: int) -> None:
        if offset > end:
            self.refusal = _beyond_end(partition, offset, end)
        else:
            self._inbox.seek(partition, offset)


def _log_ends(subscription: Subscription, partitions: Sequence[Partition]) -> list[int | None]:
    """Includes open transactions, because the offsets after their start exist too."""
    return subscription.find_ends(partitions, ISOLATION_READ_UNCOMMITTED)


def _beyond_end(partition: Partition, offset: int, end: int) -> TaffrailError:
    message = (
        f"cannot continue at offset {offset}, because {partition} ends at {end}. "
        "Check whether that offset is from another cluster or a deleted topic"
    )
    return TaffrailError(message, "OUT_OF_RANGE", "OFFSET_OUT_OF_RANGE")


def _parse(assigned: Sequence[Partition], result: object) -> dict[Partition, int]:
    if not isinstance(result, Mapping):
        raise TypeError(f"on_assigned must return a dict or None, not {type(result).__name__}")
    by_key = {each.key: each for each in assigned}
    for key, offset in result.items():
        if key not in by_key:
            raise ValueError(f"on_assigned has returned {key!r}, but got {list(by_key)}")
        _checks.integer("offset", offset)
    return {by_key[key]: int(offset) for key, offset in result.items()}
