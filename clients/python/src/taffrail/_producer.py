# SPDX-License-Identifier: Apache-2.0
"""Threads of the producer, and the operations that wait for it."""

import threading
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import Future

import grpc

from taffrail import _errors
from taffrail._connection import ATTEMPT_SECONDS, Connection, backoff
from taffrail._errors import TaffrailError
from taffrail._outbox import BATCH_HEADER_BYTES, Batch, Identity, Outbox, Send, Topic
from taffrail._records import NewRecord, Prepared, Stored, prepare
from taffrail._settings import Settings
from taffrail._waiting import Process, Signal, Steps, block, in_thread, result_of, start_thread
from taffrail.v1 import log_service_pb2 as log
from taffrail.v1.admin_service_pb2 import DescribeTopicRequest
from taffrail.v1.admin_service_pb2_grpc import AdminServiceStub
from taffrail.v1.log_service_pb2_grpc import LogServiceStub

_MAX_UNSEEN_FAILURES = 1_000
_FRESH_SECONDS = 1  # age of a topic's description up to which it may refuse a record
_REQUEST_OVERHEAD_BYTES = 400  # at most, beside its records


class Producer:
    """Sender of an Outbox on one Produce stream. Thread-safe; one lock guards all state.

    One thread opens streams and reads their responses, gRPC's own thread takes the requests, and a
    third one enforces the time limits while the other two are blocked.
    """

    def __init__(self, connection: Connection, settings: Settings) -> None:
        self._connection = connection
        self._settings = settings
        self._lock = threading.Lock()
        self._outbox = Outbox(settings, self._on_done)
        self._work = Signal()
        self._room = Signal()
        self._lookups: dict[str, Future[None]] = {}
        self._unseen: dict[Batch, None] = {}  # failed, and no caller has asked for the result
        self._stream: grpc.Channel | None = None
        self._call: grpc.RpcContext | None = None
        self._parts_bytes = 0
        self._accepting = True
        self._stopped = threading.Event()
        self._threads: list[threading.Thread] = []

    # Operations

    def offer(self, name: str, record: Prepared, partition: int | None) -> tuple[Batch, int] | None:
        """Adds a record, and returns its batch and index. Returns None if it must wait."""
        Process.require(self._connection.forks)
        with self._lock:
            topic = self._admit(name, record[4], partition)
            if topic is None:
                return None
            batch = self._outbox.add(topic, record, partition, time.monotonic())
            if batch.count == 1:
                self._work.notify()
            return batch, batch.count - 1

    def send(self, name: str, record: Prepared, partition: int | None) -> Steps[tuple[Batch, int]]:
        while not (added := self.offer(name, record, partition)):
            yield from self._make_ready(name, record[4], partition)
        return added

    def append(
        self, name: str, records: Sequence[NewRecord], partition: int, offset: int | None
    ) -> Steps[Stored]:
        Process.require(self._connection.forks)
        if not records or not (offset is None or 0 <= offset < 1 << 63):
            raise ValueError("append needs at least one record, and no negative offset")
        prepared = [prepare(*record) for record in records]
        size = sum(record[4] for record in prepared)
        while True:
            with self._lock:
                if topic := self._admit(name, size, partition):
                    now = time.monotonic()
                    batch = self._outbox.add_all(topic, prepared, partition, offset, now)
                    break
            yield from self._make_ready(name, size, partition)
        return (yield from self.result(batch, 0, None))

    def require_topic(self, name: str) -> Steps[None]:
        return self._make_ready(name, 0, None)

    def _admit(self, name: str, size: int, partition: int | None) -> Topic | None:
        if not self._accepting:
            raise _errors.closed()
        topic = self._outbox.topics.get(name)
        buffered = self._outbox.buffered
        if (
            topic is None
            or topic.gone
            or size > topic.max_bytes
            or (partition is not None and not 0 <= partition < topic.partition_count)
            or (buffered and buffered + size > self._settings.buffer_bytes)
        ):
            return None
        return topic

    def _make_ready(self, name: str, size: int, partition: int | None) -> Steps[None]:
        """Waits for what `_admit` lacks, or raises if the record can never be sent."""
        with self._lock:
            topic = self._outbox.topics.get(name)
            refusal = topic and _refusal(topic, size, partition)
            if topic and not topic.gone:
                if refusal and time.monotonic() - topic.described < _FRESH_SECONDS:
                    raise refusal
                if not refusal and self._admit(name, size, partition):
                    return
            if topic and not topic.gone and not refusal:
                wait, lookup = self._room.wait(), None
            else:
                if name not in self._lookups:
                    self._lookups[name] = in_thread(lambda: self._describe(name))
                lookup = self._lookups[name]
        if lookup:
            yield from result_of(lookup)
        else:
            yield wait

    def _describe(self, name: str) -> None:
        try:
            request = DescribeTopicRequest(topic=name, page_size=1)
            found = self._connection.call(AdminServiceStub, "DescribeTopic", request).topic
            if found.partitioner != log.PARTITIONER_MURMUR2:
                message = f"topic {name} has a partitioner that is newer than this package"
                raise TaffrailError(message, "UNIMPLEMENTED")
            limit = next(int(c.value) for c in found.configs if c.name == "max.message.bytes")
            with self._lock:
                now = time.monotonic()
                self._outbox.learn(name, found.topic_id, found.partition_count, limit, now)
                if not self._threads and self._accepting:
                    self._threads.append(start_thread("producer", self._keep_streaming))
                    self._threads.append(start_thread("producer-timer", self._keep_time))
        finally:
            with self._lock:
                del self._lookups[name]

    def result(self, batch: Batch, index: int, timeout: float | None) -> Steps[Stored]:
        deadline = time.monotonic() + (float("inf") if timeout is None else timeout)
        yield from self._await(batch, deadline)
        if batch.error:
            with self._lock:
                self._unseen.pop(batch, None)
            raise _errors.with_outcome(batch.error, batch.error.maybe_stored)
        offset = None if batch.offset is None else batch.offset + index
        return Stored(batch.topic, batch.partition, offset)

    def _await(self, batch: Batch, deadline: float) -> Steps[None]:
        while not batch.done:
            Process.require(self._connection.forks)
            with self._lock:
                if batch.done:
                    return
                if time.monotonic() >= deadline:
                    raise TimeoutError(
                        "the record is not acknowledged yet, and is still being sent"
                    )
                if not batch.awaited:
                    batch.awaited = True
                    self._work.notify()
                wait = batch.finished.wait(deadline - time.monotonic())
            yield wait

    def flush(self) -> Steps[None]:
        Process.require(self._connection.forks)
        with self._lock:
            pending = self._outbox.pending()
            for batch in pending:
                batch.awaited = True
            self._work.notify()
        for batch in pending:
            yield from self._await(batch, float("inf"))
        with self._lock:
            failures = [batch.error for batch in self._unseen if batch.error]
            self._unseen.clear()
        if failures:
            raise _errors.with_outcome(failures[0], any(each.maybe_stored for each in failures))

    def refuse_records(self) -> None:
        with self._lock:
            self._accepting = False
            self._room.notify()

    def stop(self) -> None:
        """Fails the remaining records, and ends the threads. The connection must be closed."""
        with self._lock:
            self._accepting = False
            self._stopped.set()
            self._stream = None
            self._outbox.on_stream_end(_errors.closed())
            self._work.notify()
        for thread in self._threads:
            thread.join()

    def _on_done(self, batch: Batch) -> None:
        if batch.error:
            if len(self._unseen) == _MAX_UNSEEN_FAILURES:
                self._unseen.popitem()
            self._unseen[batch] = None
        batch.finished.notify()
        self._room.notify()

    # Threads

    def _keep_time(self) -> None:
        while not self._stopped.wait(0.25):
            with self._lock:
                call = self._call if self._outbox.expire(time.monotonic()) else None
                self._work.notify()
            if call:
                call.cancel()

    def _keep_streaming(self) -> None:
        failures = 0
        while not self._stopped.is_set():
            with self._lock:
                wait = None if self._outbox.active else self._work.wait()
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
                self._work.notify()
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
        self._parts_bytes = int(dict(call.initial_metadata() or ()).get("taffrail-parts", 0))
        for response in call:
            with self._lock:
                self._outbox.on_response(response, time.monotonic())
                self._work.notify()
            yield

    def _requests(self, stream: grpc.Channel) -> Iterator[log.ProduceRequest]:
        codec = self._settings.compression
        while True:
            with self._lock:
                if self._stream is not stream:
                    return
                work, due = self._outbox.take(time.monotonic())
                wait = None if work else self._work.wait(due - time.monotonic())
            if wait:
                block(wait)
            for parts in _in_parts(work, self._parts_bytes):
                message = log.ProduceRequest()
                for each in parts:
                    request = message.parts.add() if len(parts) > 1 else message
                    if isinstance(each, Send):
                        each.write_to(request, codec)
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


def _refusal(topic: Topic, size: int, partition: int | None) -> TaffrailError | None:
    if size > topic.max_bytes:
        limit = topic.max_bytes + BATCH_HEADER_BYTES
        message = f"{size} bytes do not fit into a batch of topic {topic.name}, which has {limit}"
        return TaffrailError(message, "INVALID_ARGUMENT", "BATCH_TOO_LARGE", {"limit": str(limit)})
    if partition is not None and not 0 <= partition < topic.partition_count:
        message = f"topic {topic.name} has no partition {partition}"
        return TaffrailError(message, "NOT_FOUND", "UNKNOWN_TOPIC")
    return None
