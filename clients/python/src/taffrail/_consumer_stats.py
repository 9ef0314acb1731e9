# SPDX-License-Identifier: Apache-2.0
"""Health, counters and lag of a consumer."""

import time
from typing import TypedDict

from taffrail._partition import Partition
from taffrail._subscription import Subscription
from taffrail._waiting import Process, start_thread
from taffrail.v1.log_service_pb2 import ISOLATION_READ_COMMITTED

_REFRESH_SECONDS = 5
_STALE_SECONDS = 30


class PartitionStats(TypedDict):
    """Offsets of an assigned partition. None means unknown."""

    topic: str
    partition: int
    position: int  # of the first record that is not processed
    committed: int
    high_watermark: int | None
    lag: int | None


class ConsumerStats(TypedDict):
    """State of a consumer, ready for `json.dumps`."""

    healthy: bool  # it has joined, a broker answers, and it has not ended
    last_error: str | None  # of the stream or a handler; it stays after a recovery
    processed: int  # without dead letters and skipped records
    failed_attempts: int
    retrying: int  # records that wait for another attempt
    dead_letters: int
    skipped: int
    lost_partitions: int
    lag: int | None  # None without partitions, and while that of any is unknown
    partitions: list[PartitionStats]


class Monitor:
    """Counters of a consumer. The lock of its subscription guards them."""

    def __init__(self, subscription: Subscription) -> None:
        self.finished = self.failed_attempts = self.dead_letters = self.skipped = 0
        self._subscription = subscription
        self._is_refreshing = False

    def stats(self) -> ConsumerStats:
        subscription, inbox = self._subscription, self._subscription.inbox
        Process.require(subscription.connection.forks)
        with subscription.lock:
            assigned = [inbox.partitions[key] for key in subscription.assignment()]
            if assigned and not self._is_refreshing:
                self._is_refreshing = True
                start_thread("lag", self._keep_refreshing)
            partitions = [self._describe(each) for each in assigned]
            lags = [each["lag"] for each in partitions if each["lag"] is not None]
            is_known = subscription.is_healthy() and 0 < len(lags) == len(partitions)
            finished = self.finished + (inbox.current.done if inbox.current else 0)
            return ConsumerStats(
                healthy=subscription.is_healthy(),
                last_error=subscription.last_error,
                processed=finished - self.dead_letters - self.skipped,
                failed_attempts=self.failed_attempts,
                retrying=sum(each.retrying for each in assigned),
                dead_letters=self.dead_letters,
                skipped=self.skipped,
                lost_partitions=inbox.lost_count,
                lag=sum(lags) if is_known else None,
                partitions=partitions,
            )

    def _describe(self, partition: Partition) -> PartitionStats:
        inbox, end = self._subscription.inbox, partition.high_watermark
        if time.monotonic() - partition.high_watermark_time > _STALE_SECONDS:
            end = None  # as at the first call, for a partition that has long been paused
        reached = partition.processed if inbox.auto_commit else partition.given
        if (chunk := inbox.current) and chunk.reading is partition.reading:
            reached = chunk.position(chunk.done)
        position = max(reached.offset, partition.gap_end_offset)
        return PartitionStats(
            topic=partition.key[0],
            partition=partition.key[1],
            position=position,
            committed=partition.stored.offset,
            high_watermark=end,
            lag=None if end is None else max(0, end - position),
        )

    def _keep_refreshing(self) -> None:
        while not self._subscription.over.is_set():
            self._refresh()
            self._subscription.over.wait(_REFRESH_SECONDS)

    def _refresh(self) -> None:
        """Asks for the ends of the partitions that get no responses, such as paused ones."""
        subscription, now = self._subscription, time.monotonic()
        with subscription.lock:
            partitions = subscription.inbox.partitions.values()
            quiet = [each for each in partitions if now - each.high_watermark_time > 1]
        if not subscription.is_live():
            return
        ends = subscription.find_ends(quiet, ISOLATION_READ_COMMITTED)
        with subscription.lock:
            for each, end in zip(quiet, ends, strict=True):
                if each.high_watermark_time < now:
                    each.high_watermark, each.high_watermark_time = end, now
