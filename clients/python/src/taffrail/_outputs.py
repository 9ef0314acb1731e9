# SPDX-License-Identifier: Apache-2.0
"""Rule that an input is finished only after the records that were sent before are stored."""

import math
from collections.abc import Callable, Iterator
from queue import SimpleQueue

from taffrail import _attempts
from taffrail._entries import Batch
from taffrail._errors import TaffrailError
from taffrail._producer import Producer
from taffrail._waiting import run
from taffrail.v1.group_service_pb2 import ConsumeRequest

_MAX_FAILURES = 10_000


class Outputs:
    """Records of `send` that the commits of one consumer or worker wait for. It has no lock.

    A failure counts as seen if `result` or a callback has it. One that `flush` raises counts
    only if no input was finished since the record was sent, because that input would be lost.
    The records of a handler matter only once it has succeeded, or its input is skipped.
    """

    def __init__(self, producer: Producer) -> None:
        self.loss: TaffrailError | None = None  # no further input may be finished
        self._producer = producer
        self._mark = 0
        self._failed: set[Batch] = set()
        self.committing = producer.committing
        producer.add_witness(self)

    def mark(self) -> None:
        """Notes that the application has finished an input."""
        if attempt := _attempts.running():
            attempt.has_finished_input = True
        self._mark = max(self._mark, self._producer.serial())

    def is_used(self) -> bool:
        return self._mark > 0

    def wait(self) -> TaffrailError | None:
        """Waits for the records before the latest mark, and returns `loss`."""
        if not self.loss:
            run(self._producer.await_sent(self._mark))
            self.review()
        return self.loss

    def on_failed(self, batch: Batch) -> None:
        if self.loss or batch.serial == math.inf:
            return
        self._failed.add(batch)
        if len(self._failed) >= 2 * _MAX_FAILURES:
            self.review()
            if len(self._failed) > _MAX_FAILURES:  # to forget one could lose its input
                self._lose(batch)

    def review(self) -> None:
        for batch in self._failed.copy():
            senders = [
                each
                for each in self._producer.unseen(batch)
                if not each or each.is_running or each.awaits_verdict or each.has_finished_input
            ]
            if not senders:
                self._failed.discard(batch)
            elif batch.serial <= self._mark and any(
                not each or each.has_finished_input for each in senders
            ):
                self._lose(batch)

    def _lose(self, batch: Batch) -> None:
        if not self.loss and (error := batch.error):
            message = (
                f"records for topic {batch.topic} have failed, so the input that came before "
                f"them is not committed and will be repeated: {error.message}"
            )
            self.loss = TaffrailError(
                message, error.code, error.reason, error.metadata, batch.maybe_stored
            )


def finishes_input(request: ConsumeRequest) -> bool:
    return bool(request.commits or request.released or request.seek)


def after_outputs(
    requests: SimpleQueue[ConsumeRequest | None],
    outputs: Outputs,
    on_loss: Callable[[TaffrailError], None],
) -> Iterator[ConsumeRequest]:
    """Yields the requests up to None, in their order. All that are queued share one wait."""
    while True:
        queued = [requests.get() for _ in range(max(1, requests.qsize()))]
        due = [each for each in queued if each is not None]
        if len(due) < len(queued):
            return
        if (first := due[0]).HasField("open") and outputs.is_used():  # it must rejoin in time
            yield ConsumeRequest(open=first.open, paused=first.paused)
            first.ClearField("open")
            first.ClearField("paused")
        if any(map(finishes_input, due)) and (loss := outputs.wait()):
            on_loss(loss)
            for request in due:
                del request.commits[:], request.released[:], request.seek[:]
        yield from due
