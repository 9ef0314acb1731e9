# SPDX-License-Identifier: Apache-2.0
"""Consumer and reader for asyncio."""

import time
from collections.abc import AsyncIterator, Awaitable, Callable

from taffrail._inbox import Chunk
from taffrail._members import Controls
from taffrail._producer import Producer
from taffrail._records import Record
from taffrail._retries import Retries
from taffrail._subscription import TURN_SECONDS, Subscription
from taffrail._waiting import run_async


class Reader:
    """Records for one loop. Leaving the loop closes the reader."""

    def __init__(self, subscription: Subscription) -> None:
        self._subscription = subscription

    async def __aiter__(self) -> AsyncIterator[Record]:
        clock = time.monotonic
        try:
            while chunk := await run_async(self._subscription.next_chunk()):
                until = clock() + TURN_SECONDS
                for record in chunk.records:
                    chunk.given += 1
                    yield record
                    chunk.done += 1
                    if chunk.interrupted or clock() > until:
                        break
        finally:
            await self.close()

    async def batches(self, max_records: int | None = None) -> AsyncIterator[list[Record]]:
        try:
            while chunk := await run_async(self._subscription.next_chunk()):
                yield self._subscription.give(chunk, max_records)
                chunk.done = chunk.given
        finally:
            await self.close()

    async def close(self) -> None:
        await run_async(self._subscription.close())


class Consumer(Reader, Controls):
    """Member of a group. It joins when the loop begins."""

    def __init__(self, subscription: Subscription, producer: Producer) -> None:
        super().__init__(subscription)
        self._producer = producer

    async def commit(self) -> None:
        await run_async(self._subscription.commit())

    async def run(
        self,
        handler: Callable[[Record], Awaitable[object]],
        *,
        attempts: int = 3,
        backoff: float = 1.0,
        dead_letter: str | None = None,
    ) -> None:
        retries = Retries(self._subscription, self._producer, attempts, backoff, dead_letter)
        try:
            await run_async(retries.check())
            while chunk := await run_async(self._subscription.next_chunk()):
                until = time.monotonic() + TURN_SECONDS
                while chunk.goes_on(until - time.monotonic()):
                    await _handle(handler, chunk, retries)
        finally:
            await self.close()


async def _handle(
    handler: Callable[[Record], Awaitable[object]], chunk: Chunk, retries: Retries
) -> None:
    chunk.given = chunk.done + 1
    for attempt in range(1, retries.attempts + 1):
        try:
            await handler(chunk.records[chunk.done])
        except Exception as error:
            if not await run_async(retries.after_failure(chunk, attempt, error)):
                return
        else:
            chunk.done += 1
            return
