# SPDX-License-Identifier: Apache-2.0
"""Treatment of a record whose handler has failed."""

from dataclasses import dataclass

from taffrail._inbox import Chunk
from taffrail._producer import Producer
from taffrail._records import Record, prepare
from taffrail._subscription import LOG, Subscription
from taffrail._waiting import Steps

_MAX_BACKOFF_SECONDS = 30
_MAX_ERROR_BYTES = 1_000


@dataclass(frozen=True)
class Retries:
    subscription: Subscription
    producer: Producer
    attempts: int
    backoff: float
    dead_letter: str | None

    def check(self) -> Steps[None]:
        """Fails before the first record if the last attempt could not be handled."""
        self.subscription.refuse_with_transactions("run")
        if self.attempts < 1 or self.backoff < 0:
            raise ValueError("attempts must be at least 1, and backoff must not be negative")
        if self.dead_letter in self.subscription.terms.membership.topics:
            raise ValueError(f"the dead letters in {self.dead_letter} would be consumed again")
        if self.dead_letter is not None:
            yield from self.producer.require_topic(self.dead_letter)

    def after_failure(self, chunk: Chunk, attempt: int, error: Exception) -> Steps[bool]:
        """Returns whether to try again. If not, the record is done or belongs to the next owner."""
        if attempt < self.attempts:
            delay = min(self.backoff * 2 ** min(attempt - 1, 30), _MAX_BACKOFF_SECONDS)
            return (yield from self.subscription.rest(chunk, max(delay, self.backoff)))
        record = chunk.records[chunk.done]
        if self.dead_letter is not None:
            letter = prepare(record.value, record.key, self._headers(record, error), None)
            batch, index = yield from self.producer.send(self.dead_letter, letter, None)
            yield from self.producer.result(batch, index, None)
        outcome = f"is now in {self.dead_letter}" if self.dead_letter else "is skipped"
        LOG.error("%s-%d@%d failed %d times, and %s: %r", *record[:3], attempt, outcome, error)
        chunk.done += 1
        return False

    def _headers(self, record: Record, error: Exception) -> list[tuple[str, bytes | str]]:
        text = f"{type(error).__name__}: {error}".encode(errors="replace")[:_MAX_ERROR_BYTES]
        origin = {
            "taffrail-origin-topic": record.topic,
            "taffrail-origin-partition": str(record.partition),
            "taffrail-origin-offset": str(record.offset),
            "taffrail-origin-timestamp": str(record.timestamp_ms),
            "taffrail-origin-group": self.subscription.terms.membership.group_id,
            "taffrail-attempts": str(self.attempts),
            "taffrail-error": text.decode(errors="ignore"),
        }
        return [*(each for each in record.headers if each[0] not in origin), *origin.items()]
