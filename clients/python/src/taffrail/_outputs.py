# SPDX-License-Identifier: Apache-2.0
"""Rule that an input is finished only after the records that were sent before are stored."""

import math
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from queue import SimpleQueue

from taffrail import _attempts
from taffrail._attempts import Attempt
from taffrail._entries import Batch
from taffrail._errors import TaffrailError
from taffrail._producer import Producer
from taffrail._waiting import run
from taffrail.v1.group_service_pb2 import ConsumeRequest

_MAX_FAILURES = 10_000
_TURN: ContextVar[object] = ContextVar("taffrail_turn", default=None)


class Outputs:
    """Records of `send` that the commits of one consumer or worker wait for. It has no lock.

    A failure counts as seen if `result` has it, or a callback that returns. One that `flush` raises
    counts only if no input was finished since the record was sent, because that input would be
    lost. The caller must also be the record's origin, or for a record from outside of handlers,
    this consumer's loop. The records of a handler matter only once it has succeeded, or its input
    is skipped.
    """

    def __init__(self, producer: Producer) -> None:
        self.loss: TaffrailError | None = None  # no further input may be finished
        self.sender = producer.sender
        self.marked = 0  # `sender.spent` at the latest finished input. Iterators set it directly
        self._producer = producer
        self._failed: set[Batch] = set()
        self._shown: set[Batch] = set()  # those for which the loop's `flush` has raised
        self._next_review = 2 * _MAX_FAILURES
        self._runner: object = None  # thread or task of the loop, if it has only one
        self._turn = object()
        self.committing = producer.committing
        producer.add_witness(self)

    def mark(self) -> None:
        """Notes that the application has finished an input."""
        if attempt := _attempts.running():
            attempt.has_finished_input = True
        self.marked = max(self.marked, self.sender.spent)

    def begin_turn(self, is_automatic: bool) -> None:
        """Makes the caller the loop, with the tasks that it starts before its next turn."""
        self._runner, self._turn = _attempts.runner(), object()
        _TURN.set(self._turn)
        if is_automatic and (attempt := _attempts.running()):  # a loop inside a handler
            attempt.has_finished_input = True

    def end_turns(self) -> None:
        self._runner = None

    def is_used(self) -> bool:
        return self.marked > 0

    def wait(self) -> TaffrailError | None:
        """Waits for the records before the latest mark, and returns `loss`."""
        if not self.loss:
            run(self._producer.await_sent(self.marked))
            self._review()
        return self.loss

    def on_failed(self, batch: Batch) -> None:
        if self.loss or batch.serial == math.inf:
            return
        self._failed.add(batch)
        if len(self._failed) >= self._next_review:
            self._review()
            self._next_review = len(self._failed) + _MAX_FAILURES
            if sum(not each.calling for each in self._failed.copy()) > _MAX_FAILURES:
                self._lose(batch)  # to forget one could lose its input

    def on_flush(self, batches: list[Batch]) -> list[Batch]:
        self._review()
        if self.loss:
            return []
        lacking = []
        if self._runner is not None:
            if self._runner != _attempts.runner() and _TURN.get() is not self._turn:
                return []
            lacking = [  # another thread or task may have flushed first
                batch
                for batch in self._failed.difference(self._shown, batches)
                if batch.is_flushed
                and not all(isinstance(each, Attempt) for each in self._producer.unseen(batch))
            ]
        self._shown.update(self._failed.intersection(batches), lacking)
        return lacking

    def _review(self) -> None:
        for batch in self._failed.copy():
            is_open = bool(batch.calling)
            is_lost = False
            for each in self._producer.unseen(batch):
                if isinstance(each, Attempt):
                    is_open |= each.is_running or each.awaits_verdict or each.has_finished_input
                    is_lost |= each.has_finished_input
                elif batch not in self._shown:
                    is_open = is_lost = True
            if not is_open:
                self._failed.discard(batch)
                self._shown.discard(batch)
            elif is_lost and batch.serial <= self.marked:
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
