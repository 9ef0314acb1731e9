# SPDX-License-Identifier: Apache-2.0
"""Consumer and reader for threads."""

import time
from collections.abc import Callable, Iterator

from taffrail._inbox import Chunk
from taffrail._members import Controls
from taffrail._producer import Producer
from taffrail._records import Record
from taffrail._retries import Retries
from taffrail._subscription import TURN_SECONDS, Subscription
from taffrail._waiting import run


class Reader:
    """Records for one loop. Leaving the loop closes the reader."""

    def __init__(self, subscription: Subscription) -> None:
        self._subscription = subscription

    def __iter__(self) -> Iterator[Record]:
        """Yields records. Asking for the next one marks the current one as done."""
        clock = time.monotonic
        try:
            while chunk := run(self._subscription.next_chunk()):
                until = clock() + TURN_SECONDS
                for record in chunk.records:
                    chunk.given += 1
                    yield record
                    chunk.done += 1
                    if chunk.interrupted or clock() > until:
                        break
        finally:
            self.close()

    def batches(self, max_records: int | None = None) -> Iterator[list[Record]]:
        """Yields lists of one partition's records. Asking for the next marks a list as done.

        Args:
            max_records: Maximum length of a list. With a transactional producer, the default is
                1,000, because the output of a list must fit into one request.
        """
        try:
            while chunk := run(self._subscription.next_chunk()):
                yield self._subscription.give(chunk, max_records)
                chunk.done = chunk.given
        finally:
            self.close()

    def close(self) -> None:
        """Ends the reading. A member commits the records that are done, and leaves its group."""
        run(self._subscription.close())


class Consumer(Reader, Controls):
    """Member of a group. It joins when the loop begins."""

    def __init__(self, subscription: Subscription, producer: Producer) -> None:
        super().__init__(subscription)
        self._producer = producer

    def commit(self) -> None:
        """Commits all records that were yielded, and waits until the group has stored that.

        Partitions that this member has lost are left out; their next owner repeats the records.
        """
        run(self._subscription.commit())

    def run(
        self,
        handler: Callable[[Record], object],
        *,
        attempts: int = 3,
        backoff: float = 1.0,
        dead_letter: str | None = None,
    ) -> None:
        """Calls the handler with each record until `stop`.

        If it raises, it gets the record again after `backoff` seconds, which double each time.
        After the last attempt, the record is stored in the topic `dead_letter`. Without one, it
        is logged and skipped.
        """
        retries = Retries(self._subscription, self._producer, attempts, backoff, dead_letter)
        try:
            run(retries.check())
            while chunk := run(self._subscription.next_chunk()):
                until = time.monotonic() + TURN_SECONDS
                while chunk.goes_on(until - time.monotonic()):
                    _handle(handler, chunk, retries)
        finally:
            self.close()


def _handle(handler: Callable[[Record], object], chunk: Chunk, retries: Retries) -> None:
    chunk.given = chunk.done + 1
    for attempt in range(1, retries.attempts + 1):
        try:
            handler(chunk.records[chunk.done])
        except Exception as error:
            if not run(retries.after_failure(chunk, attempt, error)):
                return
        else:
            chunk.done += 1
            return
