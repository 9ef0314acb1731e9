# SPDX-License-Identifier: Apache-2.0
"""Rule that an input is finished only after the records that were sent before are stored."""

from collections.abc import Callable, Iterator
from queue import SimpleQueue

from taffrail._errors import TaffrailError
from taffrail._producer import Producer
from taffrail._seen import Witness
from taffrail._waiting import run
from taffrail.v1.group_service_pb2 import ConsumeRequest


class Outputs(Witness):
    """Records of `send` that the commits of one consumer or worker wait for. It has no lock."""

    def __init__(self, producer: Producer) -> None:
        super().__init__(producer.sender.failures)
        self.sender = producer.sender
        self.committing = producer.committing
        self._producer = producer
        self.first = self.sender.spent

    def mark(self) -> None:
        """Notes that the application has finished an input. Iterators set `marked` directly."""
        self.on_finished(self.sender.spent)

    def is_used(self) -> bool:
        return self.marked > 0

    def wait(self) -> TaffrailError | None:
        """Waits for the records before the latest mark, and returns `loss`."""
        if not self.loss:
            run(self._producer.await_sent(self.marked))
            self.review()
        return self.loss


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
