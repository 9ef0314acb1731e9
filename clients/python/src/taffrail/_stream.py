# SPDX-License-Identifier: Apache-2.0
"""Produce stream that sends the batches of an Outbox, and is opened again when it breaks."""

import threading
import time
from collections.abc import Iterator

import grpc

from taffrail._connection import ATTEMPT_SECONDS, Connection, backoff
from taffrail._errors import TaffrailError
from taffrail._outbox import Identity, Outbox, Send
from taffrail._waiting import Signal, block
from taffrail.v1 import log_service_pb2 as log
from taffrail.v1.log_service_pb2_grpc import LogServiceStub

_REQUEST_OVERHEAD_BYTES = 1_000  # at most, beside its records


class Stream:
    """One thread opens streams and reads their responses. gRPC's own thread takes the requests."""

    def __init__(
        self, connection: Connection, outbox: Outbox, lock: "threading.Lock", codec: str
    ) -> None:
        self.work = Signal()
        self._connection = connection
        self._outbox = outbox
        self._lock = lock
        self._codec = codec
        self._stream: grpc.Channel | None = None
        self._call: grpc.RpcContext | None = None
        self._parts_bytes = 0
        self._stopped = threading.Event()

    def replace(self) -> None:
        if call := self._call:
            call.cancel()

    def stop(self) -> None:
        self._stopped.set()
        self.work.notify()
        self.replace()

    def run(self) -> None:
        failures = 0
        while not self._stopped.is_set() and not self._connection.is_inherited():
            with self._lock:
                wait = None if self._outbox.active else self.work.wait()
            if wait:
                block(wait)
                continue
            try:
                with self._connection.channel() as channel:
                    for _ in self._produce(channel):
                        failures = 0
                error = TaffrailError("the broker ended the stream", "UNAVAILABLE")
            except TaffrailError as failure:
                error = failure
            except Exception as bug:  # the callers must not wait for a thread that has ended
                error = TaffrailError(f"the producer failed: {bug!r}", "ABORTED")
            with self._lock:
                self._stream = self._call = None
                self._outbox.on_stream_end(error)
                self.work.notify()
            failures += 1
            self._stopped.wait(backoff(failures, error))

    def _produce(self, channel: grpc.Channel) -> Iterator[None]:
        """Runs one stream, and yields after each response."""
        stub, headers = LogServiceStub(channel), self._connection.headers
        if self._outbox.needs_epoch:
            request = log.InitProducerRequest()
            if self._outbox.identity:
                request.producer_id, request.producer_epoch = self._outbox.identity
            answer = stub.InitProducer(request, timeout=ATTEMPT_SECONDS, metadata=headers)
            with self._lock:
                self._outbox.identify(Identity(answer.producer_id, answer.producer_epoch))
        with self._lock:
            self._stream, self._parts_bytes = channel, 0
        call = self._call = stub.Produce(self._requests(channel), metadata=headers)
        if self._stopped.is_set():
            call.cancel()
        self._parts_bytes = int(dict(call.initial_metadata() or ()).get("taffrail-parts", 0))
        for response in call:
            self._connection.on_answer()
            with self._lock:
                self._outbox.on_response(response, time.monotonic())
                self.work.notify()
            yield

    def _requests(self, stream: grpc.Channel) -> Iterator[log.ProduceRequest]:
        while True:
            with self._lock:
                if self._stream is not stream or self._connection.is_inherited():
                    return
                work, due = self._outbox.take(time.monotonic(), self._connection.searches)
                wait = None if work else self.work.wait(due - time.monotonic())
            if wait:
                block(wait)
            for parts in _in_parts(work, self._parts_bytes):
                message = log.ProduceRequest()
                for each in parts:
                    request = message.parts.add() if len(parts) > 1 else message
                    if isinstance(each, Send):
                        each.write_to(request, self._codec)
                    else:
                        request.CopyFrom(each)
                yield message


def _in_parts(
    work: list[log.ProduceRequest | Send], limit: int
) -> Iterator[list[log.ProduceRequest | Send]]:
    """Joins requests, because each message waits for the interpreter lock several times."""
    first = size = 0
    for index, each in enumerate(work):
        more = _REQUEST_OVERHEAD_BYTES + (each.batch.size if isinstance(each, Send) else 0)
        if index > first and size + more > limit:
            yield work[first:index]
            first, size = index, 0
        size += more
    if work:
        yield work[first:]
