# SPDX-License-Identifier: Apache-2.0
"""Thread of a consumer or reader, which keeps its stream open."""

import contextlib
import queue
import threading
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import batched

import grpc

from taffrail import _checksum, _errors
from taffrail._backlog import MAX_BYTES
from taffrail._connection import MAX_MESSAGE_BYTES, Connection, backoff
from taffrail._errors import TaffrailError
from taffrail._gaps import Gaps
from taffrail._inbox import Commits, Event, Inbox
from taffrail._latest import Search
from taffrail._outage import LOG, Outage
from taffrail._outputs import Outputs, after_outputs
from taffrail._partition import Partition, TopicPartition
from taffrail._rack import Rack
from taffrail._received import ACCEPTED, decode
from taffrail._waiting import Process, Signal, Steps, in_thread, result_of, start_thread, within
from taffrail.v1 import group_service_pb2 as api
from taffrail.v1 import log_service_pb2 as log
from taffrail.v1.group_service_pb2_grpc import GroupServiceStub
from taffrail.v1.log_service_pb2_grpc import LogServiceStub

_MAX_QUERIES = 10_000
_QUERY_SECONDS = 5
_LATE_SECONDS = 2
_LEAVE_SECONDS = 10
_MIN_LEAVE_SECONDS = 0.5  # for the last commits, after handlers have used up a time limit


class Subscription:
    """Consume stream that feeds an Inbox, and is opened again when it breaks. Thread-safe.

    `lock` guards `inbox` and `changed`. It is reentrant, because a signal handler may call `stop`.
    """

    def __init__(
        self,
        connection: Connection,
        outputs: Outputs,
        terms: api.ConsumeOpen,
        auto_commit: bool,
        events: Collection[Event] = (),
    ) -> None:
        terms.delivery, terms.max_message_bytes = log.DELIVERY_BATCHES, MAX_MESSAGE_BYTES
        terms.max_response_bytes, terms.max_uncommitted_bytes, terms.paced = 1 << 20, 8 << 20, True
        terms.accept_compression.extend(ACCEPTED)
        terms.verifies_checksums = True
        self.terms = terms
        self.group = terms.membership.group_id
        self.name = (
            f"the consumer of group {self.group}"
            if self.group
            else f"the reader of {terms.reader.topic}"
        )
        self.connection = connection
        self.request_timeout = connection.request_timeout
        self.lock = threading.RLock()
        self.inbox = Inbox(terms, auto_commit, events)
        self.loss: TaffrailError | None = None  # of an output. The stream stays, to leave
        self.outputs = outputs
        self.changed = Signal()
        self.stopping = False
        self.has_joined = False
        self.over = threading.Event()
        self.error: TaffrailError | None = None  # that has ended it
        self.last_error: str | None = None
        self.search: Search | None = None  # for the offsets that "latest" means
        self._has_loop = False
        self._outage = Outage(self.name)
        self._gaps = Gaps(terms)
        self._thread: threading.Thread | None = None
        self._call: grpc.RpcContext | None = None
        self._opened = self._heard = 0.0
        self._confirmed = 0.0  # last response of a stream that had joined
        self._is_joined = False  # the present stream
        self._silence = 10.0  # seconds, until the broker names its session timeout

    # Operations

    def start(self) -> None:
        with self.lock:
            self._has_loop = True
            if self._thread is None and not self.stopping:
                self._thread = start_thread("consumer", self._keep_streaming)

    def start_search(self) -> None:
        """Opens the stream of a reader from "latest" before its loop."""
        self.search = Search(self.terms.reader.topic, time.monotonic())
        self.connection.searches.open.add(self.search)
        self._thread = start_thread("consumer", self._keep_streaming)

    def _end_search(self) -> None:
        if search := self.search:
            self.search = None
            self.connection.searches.open.discard(search)
            if self.inbox.partitions and (late := self._heard - search.since) > _LATE_SECONDS:
                self.inbox.warnings.append(
                    f"needed {late:.0f} s to find the end, and may miss the records of that time"
                )

    def is_reentered(self) -> bool:
        """Returns whether a signal handler or finalizer has interrupted a change of the inbox."""
        return bool(self.lock._is_owned())  # type: ignore[attr-defined]

    def is_live(self) -> bool:
        """Returns whether records may be begun. Cancels a stream without heartbeats."""
        call = self._call
        if call and time.monotonic() - max(self._opened, self._heard) >= self._silence:
            call.cancel()  # the partitions may have other owners
            return False
        return self._is_joined

    def has_expired(self) -> bool:
        return self.over.is_set() or time.monotonic() - self._confirmed >= self._silence

    def is_healthy(self) -> bool:
        """Ignores the short time without a stream at a routine renewal."""
        since = self._outage.since
        is_connected = since is None or time.monotonic() - since < 1
        return self.has_joined and is_connected and not self.has_expired() and not self.stopping

    def raise_failure(self) -> None:
        """Raises the error that has ended the subscription, if there is one."""
        if self.loss:
            self.outputs.is_raised = True
            raise self.loss
        if self.error:
            raise self.error

    def require_outputs(self) -> Steps[None]:
        """Waits for the buffered records. Raises, and ends the loop, after a loss."""
        if not (self.group and (self.outputs.is_used() or self.outputs.review())):
            return
        if loss := (yield from result_of(in_thread(self.outputs.wait))):
            self.on_loss(loss)
            self.raise_failure()

    def require_last_outputs(self) -> Steps[None]:
        """Gives up in an outage, so that a shutdown is not held up. Closing then reports them."""
        return within(time.monotonic() + _LEAVE_SECONDS, self.require_outputs())

    def confirm(self, wanted: Commits) -> Steps[bool]:
        """Waits for commits. Returns False if a partition was lost before its commit was stored."""
        deadline = time.monotonic() + self.request_timeout
        while True:
            with self.lock:
                missing = [each for each, to in wanted if to.is_after(each.stored)]
                if missing:
                    self.raise_failure()
                if not any(map(self.inbox.holds, missing)):
                    return not missing
                if self.over.is_set():
                    raise self.closed()
                if time.monotonic() > deadline:
                    message = f"the commit was not confirmed within {self.request_timeout} s"
                    raise TaffrailError(message, "DEADLINE_EXCEEDED", maybe_stored=True)
                self.is_live()
                wait = self.changed.wait()
            yield wait

    def find_ends(
        self, partitions: Sequence[Partition], isolation: log.Isolation
    ) -> list[int | None]:
        """Returns the offsets up to which partitions are readable, or None if unknown. Blocks."""
        ends: list[int | None] = []
        for some in batched(partitions, _MAX_QUERIES, strict=False):
            request = log.ListOffsetsRequest(isolation=isolation)
            for topic, number in (each.key for each in some):
                request.queries.add(topic=topic, partition=number, anchor=log.ANCHOR_LATEST)
            try:
                found = self._list_offsets(request)
            except TaffrailError as error:  # the stream reports an outage
                self.last_error = str(error)
                return [None] * len(partitions)
            for each in found:
                ends.append(each.position.offset if each.HasField("position") else None)
        return ends

    def _list_offsets(self, request: log.ListOffsetsRequest) -> list[log.OffsetResult]:
        found = self.connection.call(LogServiceStub, "ListOffsets", request, timeout=_QUERY_SECONDS)
        return list(found.results)

    def closed(self) -> TaffrailError:
        kind = "consumer" if self.group else "reader"
        message = (
            f"the {kind} is closed. Create another one, or use it in a `with` block, "
            "where it stays open after `break` and exceptions"
        )
        return TaffrailError(message, "FAILED_PRECONDITION", "CONSUMER_CLOSED")

    def assignment(self) -> list[TopicPartition]:
        Process.require(self.connection.forks)
        with self.lock:
            partitions = () if self.has_expired() else self.inbox.partitions.values()
            return sorted(each.key for each in partitions if not each.revoked)

    def change(self, name: str, key: TopicPartition, how: Callable[[Partition], None]) -> bool:
        Process.require(self.connection.forks)
        if self._thread is None:
            raise RuntimeError(f"{name}() needs a running loop. Call it in on_assigned")

        def apply() -> bool:
            with self.lock:
                partition = self.inbox.partitions.get(key)
                if partition is None or partition.revoked or self.over.is_set():
                    return False
                how(partition)
                self.changed.notify()
                return True

        if self.is_reentered():
            in_thread(apply)
            return key in self.assignment()
        return apply()

    def stop(self) -> None:
        if Process.forks != self.connection.forks:
            return  # a child has inherited the signal handler, and perhaps a taken lock
        with self.lock:
            self.stopping = True
            if self.inbox.current:
                self.inbox.current.interrupted = True
            self.changed.notify()

    def leave(self, deadline: float) -> Steps[None]:
        """Commits the finished records and leaves the group. Only logs a failure to do so."""
        now = time.monotonic()
        deadline = min(max(deadline, now + _MIN_LEAVE_SECONDS), now + _LEAVE_SECONDS)
        with self.lock:
            is_member = bool(self._thread and self.terms.membership.member_id)
            if is_member and not self.inbox.leaving:
                self.inbox.leave()
        self._log_warnings()
        while is_member:
            with self.lock:
                if self.over.is_set():
                    break
                wait = self.changed.wait(deadline - time.monotonic())
            if time.monotonic() > deadline:
                LOG.warning("leaving the group was not confirmed, so records may be repeated")
                break
            yield wait

    def cancel(self) -> None:
        with self.lock:
            self.over.set()
            if self._call:
                self._call.cancel()
            self.inbox.disconnect()
            self._end_search()
            self.changed.notify()
        if self._thread and self._thread is not threading.current_thread():
            self._thread.join(1)  # only a function for tokens can keep it longer

    def _log_warnings(self) -> None:
        with self.lock:
            warnings = list(self.inbox.warnings)
            self.inbox.warnings.clear()
        for warning in warnings:
            LOG.warning("%s %s", self.name, warning)

    # Transactions

    def use_transactions(self) -> None:
        with self.lock:
            if self._thread:
                raise ValueError("create the producer before the consumer's loop begins")
            self.inbox.use_transactions()

    def refuse_with_transactions(self, method: str) -> None:
        if self.inbox.transactional:
            raise ValueError(
                f"{method}() is not available, because transactions commit the records"
            )

    # The thread

    def _keep_streaming(self) -> None:
        failures, has_warned = 0, False
        topic = next(iter(self.terms.membership.topics), self.terms.reader.topic)
        rack = Rack(self.connection, self.name, topic, self._consume, self._may_move, self._move)
        while not self.over.is_set():
            try:
                for _ in rack.run():
                    failures, has_warned = 0, False
                self._end(None)
            except TaffrailError as error:
                if self.over.is_set():
                    return
                if self.search and error.reason == "UNKNOWN_TOPIC":
                    self._await_loop()
                    continue
                is_twin = error.reason == "MEMBER_EXISTS" and not self.has_joined
                if is_twin or not _errors.is_passing(error):
                    self._end(error)
                    return
                failures += 1
                self._disconnect(error)
                if self.group and (loss := self.outputs.review()):  # no commit would find it
                    self.on_loss(loss)
                has_warned = has_warned or self._warn_if_expired()
                self.over.wait(backoff(failures, error))
            except Exception as bug:  # the application must not wait for a thread that has ended
                self._end(TaffrailError(f"the consumer failed: {bug!r}", "DATA_LOSS"))

    def _may_move(self) -> bool:
        return bool(self.inbox.partitions) and not (self.stopping or self.inbox.leaving)

    def _move(self) -> None:
        if call := self._call:
            call.cancel()

    def _await_loop(self) -> None:
        """Lets the program create the topic before its loop. All its records are then new."""
        with self.lock:
            if not self.terms.reader.partitions:  # otherwise, only one of those may be missing
                self.terms.reader.ClearField("start")
            self._end_search()
            self.changed.notify()
        while not self._has_loop and not self.over.wait(0.05):
            pass

    def _disconnect(self, error: TaffrailError) -> None:
        with self.lock:
            self.inbox.disconnect()
            self._call, self._is_joined = None, False
        if error.reason != "RECONNECT":
            self.last_error = str(error)
        self._outage.failed(error)

    def _warn_if_expired(self) -> bool:
        with self.lock:
            names = ", ".join(map(str, self.inbox.partitions.values()))
        if not (self.group and names and self.has_expired()):
            return False
        LOG.warning(
            "%s has probably lost partition %s, so uncommitted records will be repeated: "
            "for %.0f s no broker has answered, or this process was blocked",
            self.name,
            names,
            time.monotonic() - self._confirmed,
        )
        return True

    def _end(self, error: TaffrailError | None) -> None:
        with self.lock:
            self.error, self._call = error, None
            self._end_search()
            partitions = list(self.inbox.partitions.values())
            if error:
                self.last_error, self._is_joined = str(error), False
                if self.inbox.current:
                    self.inbox.current.interrupted = True
                if self.group:
                    self.inbox.lose(partitions, str(error))
            elif self.inbox.leaving and not (self.over.is_set() or self.loss):  # OK confirms all
                for each in partitions:
                    if each.processed.is_after(each.stored):
                        each.stored = each.processed
            self.over.set()
            self.changed.notify()
        self._log_warnings()

    def _consume(self, channel: grpc.Channel) -> Iterator[None]:
        """Runs one stream, and yields after each response."""
        requests: queue.SimpleQueue[api.ConsumeRequest | None] = queue.SimpleQueue()
        with self.lock:
            if self.over.is_set():
                return
            self.inbox.connect(requests.put)
            self._opened, self._is_joined = time.monotonic(), False
            method = GroupServiceStub(channel).Consume
            due = after_outputs(requests, self.outputs, self.on_loss)
            call = self._call = method(due, metadata=self.connection.headers)
        try:
            for response in call:
                self._on_response(response)
                yield
        finally:
            requests.put(None)

    def on_loss(self, error: TaffrailError) -> None:
        with self.lock:
            if not self.loss:
                self.inbox.warnings.append(f"stops: {error}")
            self.loss, self.last_error = error, str(error)
            if self.inbox.current:
                self.inbox.current.interrupted = True
            self.changed.notify()
        self._log_warnings()

    def _on_response(self, response: api.ConsumeResponse) -> None:
        _checksum.verify(response, self.terms)
        topic, number = response.next.topic, response.next.partition
        if partition := self.inbox.partitions.get((topic, number)):
            topic = partition.reading.topic
        records = decode(topic, number, response.batches, MAX_BYTES - self.inbox.backlog.size)
        self._gaps.check(response)
        if response.joined.unknown_topics and not self.has_joined:
            names = ", ".join(response.joined.unknown_topics)
            self._complain(f"waiting for topics that do not exist: {names}")
        if lost := {each.topic: each.topic_id for each in response.changes.lost}:
            in_thread(lambda: self._report_deleted(lost))
        if response.HasField("joined"):  # heartbeats also come from a broker that then refuses
            self._outage.recovered()
        with self.lock:
            if response.HasField("joined"):
                self._silence = response.joined.session_timeout_ms / 1000
                self.has_joined = self._is_joined = True
            self._heard = time.monotonic()
            if self._is_joined:
                self._confirmed = self._heard
            self.inbox.tick(self._heard)
            self.inbox.on_response(response, records, records.size, records.stored_size)
            if self.inbox.partitions:
                self._end_search()
            self.changed.notify()
        if self.inbox.warnings:
            self._log_warnings()

    def _complain(self, message: str) -> None:
        self.last_error = message
        LOG.warning("%s", message)

    def _report_deleted(self, ids: dict[str, str]) -> None:
        """Asks whether the topics of lost partitions exist, because the stream names no cause."""
        request = log.ListOffsetsRequest()
        for topic, topic_id in ids.items():
            request.queries.add(topic=topic, topic_id=topic_id, anchor=log.ANCHOR_EARLIEST)
        with contextlib.suppress(TaffrailError):  # the stream reports an outage
            for each in self._list_offsets(request):
                if _errors.from_status(each.error).reason == "UNKNOWN_TOPIC":
                    self._complain(
                        f"topic {each.topic} was deleted. While it does not exist, "
                        f"{self.name} waits for it"
                    )
