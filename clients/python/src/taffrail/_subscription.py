# SPDX-License-Identifier: Apache-2.0
"""Thread of a consumer or reader, and the operations that wait for it."""

import logging
import queue
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence

import grpc

from taffrail import _checksum, _errors
from taffrail._connection import MAX_MESSAGE_BYTES, Connection, backoff
from taffrail._errors import TaffrailError
from taffrail._inbox import Chunk, Inbox, Partition, Span
from taffrail._received import ACCEPTED, decode
from taffrail._records import Record
from taffrail._waiting import Process, Signal, Steps, start_thread
from taffrail.v1 import group_service_pb2 as api
from taffrail.v1 import log_service_pb2 as log
from taffrail.v1.group_service_pb2_grpc import GroupServiceStub

LOG = logging.getLogger("taffrail")
_TRANSACTION_RECORDS = 1_000
TURN_SECONDS = 0.25  # after which a part of a response is committed
_LEAVE_SECONDS = 10


class Subscription:
    """Consume stream that feeds an Inbox, and is opened again when it breaks. Thread-safe.

    The lock is reentrant, because a signal handler may call `stop`.
    """

    def __init__(
        self,
        connection: Connection,
        terms: api.ConsumeOpen,
        auto_commit: bool,
        request_timeout: float,
        registry: set["Subscription"],
    ) -> None:
        terms.delivery, terms.max_message_bytes = log.DELIVERY_BATCHES, MAX_MESSAGE_BYTES
        terms.max_response_bytes, terms.max_uncommitted_bytes, terms.paced = 1 << 20, 8 << 20, True
        terms.accept_compression.extend(ACCEPTED)
        terms.verifies_checksums = True
        self.terms = terms
        self._connection = connection
        self._request_timeout = request_timeout
        self._registry = registry
        self._lock = threading.RLock()
        self._inbox = Inbox(terms, auto_commit)
        self._changed = Signal()
        self._thread: threading.Thread | None = None
        self._call: grpc.RpcContext | None = None
        self._heard = 0.0
        self._silence = 10.0  # seconds, until the broker names its session timeout
        self._has_joined = False
        self._stopping = False
        self._over = threading.Event()
        self._error: TaffrailError | None = None

    # Operations

    def next_chunk(self) -> Steps[Chunk | None]:
        """Finishes the current chunk, and waits for the next. Returns None at the end."""
        while True:
            Process.require(self._connection.forks)
            with self._lock:
                wait = self._changed.wait()  # first, so that no signal handler comes in between
                self._inbox.finish()
                if self._stopping:
                    return None
                if self._error:
                    raise self._error
                if self._thread is None:
                    self._registry.add(self)
                    self._thread = start_thread("consumer", self._keep_streaming)
                chunk = None if self._is_silent() else self._inbox.take()
                if chunk and not chunk.records:
                    continue
                if chunk or self._over.is_set():
                    return chunk
            yield wait

    def give(self, chunk: Chunk, max_records: int | None) -> list[Record]:
        """Returns the first records of the current chunk. The others become the next chunk."""
        if max_records is None:
            max_records = _TRANSACTION_RECORDS if self._inbox.transactional else len(chunk.records)
        if max_records < 1:
            raise ValueError(f"max_records must be at least 1, but is {max_records}")
        chunk.given = min(max_records, len(chunk.records))
        return list(chunk.records[: chunk.given])

    def _is_silent(self) -> bool:
        """Cancels a stream without heartbeats, because the partitions may have other owners."""
        if self._call is None or time.monotonic() - self._heard < self._silence:
            return False
        self._call.cancel()
        return True

    def commit(self) -> Steps[None]:
        self.refuse_with_transactions("commit")
        Process.require(self._connection.forks)
        deadline = time.monotonic() + self._request_timeout
        with self._lock:
            wanted = self._inbox.commit()
        while True:
            with self._lock:
                holds = self._inbox.holds
                if not any(holds(each) and to.is_after(each.stored) for each, to in wanted):
                    return
                if self._over.is_set():
                    raise self._error or _errors.closed()
                if time.monotonic() > deadline:
                    message = f"the commit was not confirmed within {self._request_timeout} s"
                    raise TaffrailError(message, "DEADLINE_EXCEEDED", maybe_stored=True)
                self._is_silent()
                wait = self._changed.wait()
            yield wait

    def rest(self, chunk: Chunk, seconds: float) -> Steps[bool]:
        """Waits between attempts. Returns False at once if the record is no longer to be done."""
        deadline = time.monotonic() + seconds
        while True:
            with self._lock:
                if chunk.interrupted or time.monotonic() >= deadline:
                    return not chunk.interrupted
                wait = self._changed.wait(deadline - time.monotonic())
            yield wait

    def assignment(self) -> list[tuple[str, int]]:
        with self._lock:
            return sorted(key for key, each in self._inbox.partitions.items() if not each.revoked)

    def change(self, topic: str, number: int, how: Callable[[Inbox, Partition], None]) -> bool:
        with self._lock:
            partition = self._inbox.partitions.get((topic, number))
            if partition is None or partition.revoked:
                return False
            how(self._inbox, partition)
            self._changed.notify()
            return True

    def stop(self) -> None:
        with self._lock:
            self._stopping = True
            if self._inbox.current:
                self._inbox.current.interrupted = True
            self._changed.notify()

    def close(self) -> Steps[None]:
        """Commits the finished records and leaves the group. Only logs a failure to do so."""
        if Process.forks != self._connection.forks or sys.is_finalizing():
            return  # the thread does not run
        self.stop()
        deadline = time.monotonic() + _LEAVE_SECONDS
        try:
            with self._lock:
                is_member = bool(self.terms.membership.member_id)
                if is_member and not self._inbox.leaving:
                    self._inbox.leave()
            while is_member:
                with self._lock:
                    if self._over.is_set():
                        break
                    wait = self._changed.wait(deadline - time.monotonic())
                if time.monotonic() > deadline:
                    LOG.warning("leaving the group was not confirmed, so records may be repeated")
                    break
                yield wait
        finally:
            with self._lock:
                self._over.set()
                if self._call:
                    self._call.cancel()
            if self._thread and self._thread is not threading.current_thread():
                self._thread.join()  # it has no more to wait for
            self._registry.discard(self)

    # Transactions

    def use_transactions(self) -> None:
        with self._lock:
            if self._thread:
                raise ValueError("create the producer before the consumer's loop begins")
            self._inbox.use_transactions()

    def refuse_with_transactions(self, method: str) -> None:
        if self._inbox.transactional:
            raise ValueError(
                f"{method}() is not available, because transactions commit the records"
            )

    def spans(self) -> list[Span]:
        with self._lock:
            return self._inbox.spans()

    def transacted(self, spans: Sequence[Span]) -> None:
        with self._lock:
            self._inbox.transacted(spans)

    def rewind(self) -> None:
        with self._lock:
            self._inbox.rewind()

    # The thread

    def _keep_streaming(self) -> None:
        failures = 0
        while not self._over.is_set():
            try:
                with self._connection.channel() as channel:
                    for _ in self._consume(channel):
                        failures = 0
                self._end(None)
            except TaffrailError as error:
                is_twin = error.reason == "MEMBER_EXISTS" and not self._has_joined
                if is_twin or not _errors.is_passing(error):
                    self._end(error)
                    return
                failures += 1
                if failures == 2 and not self._over.is_set():
                    LOG.warning("no records arrive, and the consumer keeps trying: %s", error)
                with self._lock:
                    self._inbox.disconnect()
                    self._call = None
                self._over.wait(backoff(failures, error))
            except Exception as bug:  # the application must not wait for a thread that has ended
                self._end(TaffrailError(f"the consumer failed: {bug!r}", "DATA_LOSS"))

    def _end(self, error: TaffrailError | None) -> None:
        with self._lock:
            self._error, self._call = error, None
            if error and self._inbox.current:
                self._inbox.current.interrupted = True
            self._over.set()
            self._changed.notify()

    def _consume(self, channel: grpc.Channel) -> Iterator[None]:
        """Runs one stream, and yields after each response."""
        requests: queue.SimpleQueue[api.ConsumeRequest | None] = queue.SimpleQueue()
        with self._lock:
            if self._over.is_set():
                return
            self._inbox.connect(requests.put)
            method = GroupServiceStub(channel).Consume
            call = self._call = method(iter(requests.get, None), metadata=self._connection.headers)
            self._heard = time.monotonic()
        try:
            for response in call:
                _checksum.verify(response, self.terms)
                records = decode(response.next.topic, response.next.partition, response.batches)
                _report(response, self._has_joined)
                with self._lock:
                    if response.HasField("joined"):
                        self._silence = response.joined.session_timeout_ms / 1000
                        self._has_joined = True
                    self._heard = time.monotonic()
                    self._inbox.on_response(response, records)
                    self._changed.notify()
                yield
        finally:
            requests.put(None)


def _report(response: api.ConsumeResponse, has_joined: bool) -> None:
    unknown: Sequence[str] = response.joined.unknown_topics
    if unknown and not has_joined:
        LOG.warning("waiting for topics that do not exist: %s", ", ".join(unknown))
    if response.HasField("expected_offset"):
        LOG.warning(
            "%s-%d no longer has offset %d, so reading continues at %d",
            response.next.topic,
            response.next.partition,
            response.expected_offset,
            response.next.position.offset,
        )
