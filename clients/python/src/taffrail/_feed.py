# SPDX-License-Identifier: Apache-2.0
"""Application's side of a subscription: its loops, its callbacks and its end."""

import contextlib
import math
import sys
import time
import weakref
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import chain
from types import EllipsisType
from typing import Any

from taffrail._activity import Activity
from taffrail._backlog import TURN_SECONDS
from taffrail._calls import Call, Work, check_function, current_task, perform
from taffrail._consumer_stats import Monitor
from taffrail._errors import TaffrailError
from taffrail._inbox import Event
from taffrail._outage import LOG
from taffrail._partition import Chunk, Partition
from taffrail._policy import RetryLater, find
from taffrail._records import Record
from taffrail._starts import Seeks, start_at
from taffrail._subscription import Subscription
from taffrail._waiting import Process, Steps, run, start_thread
from taffrail.v1.log_service_pb2 import ANCHOR_LATEST

type Callbacks = Mapping[Event, Callable[[Any], object]]

_TRANSACTION_RECORDS = 1_000
_RELEASE_SECONDS = 60  # the broker's default
_SEEK_SECONDS = 10  # for which leaving waits


class Feed:
    """Source of records for one loop at a time, between `begin` and `end`. Thread-safe."""

    def __init__(
        self, subscription: Subscription, callbacks: Callbacks, registry: set[Feed]
    ) -> None:
        self.subscription = subscription
        self.callbacks = callbacks
        self.monitor = Monitor(subscription)
        self.seeks = Seeks(subscription)
        self.on_caught_up: Callable[[], object] = lambda: None
        self.is_async = False
        self.is_concurrent = False
        self.deserter: object = None  # task whose `async for` was cancelled, until the next loop
        self.end_watch: Callable[[], None] | None = None  # cancels the wait for that task
        self._inbox, self._lock = subscription.inbox, subscription.lock
        self._registry = registry
        self._owner: weakref.ref[object] | None = None
        self.release_seconds = (
            subscription.terms.membership.release_timeout_ms / 1000 or _RELEASE_SECONDS
        )
        self._activities: set[Activity] = set()
        self._loop: Activity | None = None
        self._callback: Activity | None = None
        self._polled: list[Chunk] = []
        self._wake_time = math.inf
        self._is_held = False  # by a `with` block
        self._is_finished = False  # no loop may begin
        self._is_lingering = False  # stopped, and a member only for the last commit
        self._is_closed = False
        self._is_cut_short = False

    # The beginning

    def _require_open(self) -> None:
        Process.require(self.subscription.connection.forks)
        if self._is_finished:
            raise self.subscription.closed()

    def hold(self) -> None:
        self._require_open()
        self._is_held = True

    def begin(self) -> Activity:
        self._require_open()
        with self._lock:
            if self._loop:
                raise RuntimeError(
                    "another loop is using this consumer. End that first, "
                    "or work on several records at once with process(handler, concurrency=)"
                )
            self._inbox.backlog.demand = 0
            self._return_polled(is_done=True)
            if any(each.busy for each in self._inbox.partitions.values()):
                self._fail()  # Ctrl-C has hit a list on its way, so going on would skip records
                raise self.subscription.closed()
            self.deserter = None
            self._loop = loop = self.enter()
            return loop

    def enter(self) -> Activity:
        with self._lock:
            self._activities.add(activity := Activity())
            return activity

    def exit(self, activity: Activity) -> None:
        with self._lock:
            activity.ended = True
            self._activities.discard(activity)
            self.subscription.changed.notify()

    def _join(self) -> Work[None]:
        self._registry.add(self)
        group = self.subscription.group
        for other in list(self._registry):
            if group and other.subscription.group == group and other.is_left_behind():
                yield from other.close()

    def is_left_behind(self) -> bool:
        """Returns whether `stop`, or a time-out of the calling task, has ended its last loop."""
        is_deserted = self.deserter is not None and self.deserter is current_task()
        return self._is_lingering or (is_deserted and self.is_idle())

    def attach(self, reader: object) -> None:
        """Ties the feed to the application's object, and begins to find where "latest" is."""
        for name, callback in self.callbacks.items():
            check_function(name, callback, self.is_async)
        if not self.callbacks:  # they must run in the application's loop
            self._owner = weakref.ref(reader, self._on_dropped)
        terms = self.subscription.terms.reader
        if terms.start.anchor == ANCHOR_LATEST and not terms.until_end:
            Process.require(self.subscription.connection.forks)
            self._registry.add(self)
            self.subscription.start_search()

    def _on_dropped(self, _: object) -> None:
        if self in self._registry and not self._is_finished and not self._is_unreachable():
            with contextlib.suppress(RuntimeError):  # the program is ending
                start_thread("close", lambda: perform(self.close_if_idle()))

    def await_start(self) -> Steps[None]:
        """Waits until a reader knows where "latest" is, so that it misses no later record."""
        deadline = time.monotonic() + self.subscription.request_timeout
        while (left := deadline - time.monotonic()) > 0:
            wait = self.subscription.changed.wait(left)
            if self.subscription.search is None:
                return
            yield wait

    # Records

    def wait_for[T](self, look: Callable[[float], T | None]) -> Work[T | None]:
        """Runs callbacks until `look` returns a value. Returns None at the end of the loop.

        Args:
            look: Called with the time, under the lock, after each change.
        """
        subscription, inbox = self.subscription, self._inbox
        Process.require(subscription.connection.forks)
        if self not in self._registry and not subscription.stopping:
            yield from self._join()
        subscription.start()
        while True:
            with self._lock, self._whole():
                now, self._wake_time = time.monotonic(), math.inf
                inbox.tick(now)
                self._finish_chunk()
                if subscription.stopping and self._is_cut_short:
                    message = "the client was closed before the reader reached the end"
                    raise TaffrailError(message, "FAILED_PRECONDITION", "CLIENT_CLOSED")
                if subscription.stopping:
                    return None
                self._raise_failure()
                has_caught_up = inbox.take_caught_up()
                if (event := inbox.next_event()) is None and not has_caught_up:
                    if (found := look(now)) is not None or subscription.over.is_set():
                        return found
                    has_caught_up = inbox.take_caught_up()  # `look` passes gaps
                    event = inbox.next_event()  # for the partitions that `look` has freed
                for partition in inbox.with_work():
                    self.wake_at(partition.resting_until)
                wait = subscription.changed.wait(min(self._wake_time - now, TURN_SECONDS))
            if event:
                yield from self._call_back(*event)
            elif has_caught_up:
                yield (call := Call(lambda _: self.on_caught_up(), None))
                if call.error is not None:
                    raise call.error
            elif not subscription.stopping:  # a signal handler may have come in between
                yield wait

    def _raise_failure(self) -> None:
        self.subscription.raise_failure()
        if self.seeks.refusal:
            raise self.seeks.refusal

    def _next[T](self, look: Callable[[float], T | None]) -> Work[T | None]:
        """Works as `wait_for`, but the loop ends only when its outputs are stored."""
        if (found := (yield from self.wait_for(look))) is None:
            yield from self.subscription.require_last_outputs()
        return found

    @contextlib.contextmanager
    def _whole(self) -> Iterator[None]:
        """Ends the consumer if Ctrl-C interrupts a change, because a record may then be missing."""
        try:
            yield
        except BaseException:
            self._fail()
            raise

    def _fail(self) -> None:
        self._is_held, self._is_finished = False, True
        self.subscription.stop()

    def wake_at(self, moment: float) -> None:
        """Called by a `look` that wants to be repeated then."""
        if self._inbox.backlog.now < moment < self._wake_time:
            self._wake_time = moment

    def _finish_chunk(self) -> None:
        self.monitor.finished += self._inbox.finish()

    def next_chunk(self) -> Work[Chunk | None]:
        """Finishes the current chunk, and waits for the next. Returns None at the end."""
        if loop := self._loop:
            loop.move_here()
        return self._next(self._take)

    def _take(self, now: float) -> Chunk | None:
        while self.subscription.is_live() and (chunk := self._inbox.take()):
            if chunk.records:
                chunk.interrupted |= self.subscription.stopping
                return chunk
            self._inbox.finish()
        self._inbox.starve()
        return None

    def give(self, chunk: Chunk, max_records: int | None) -> list[Record]:
        """Returns the first records of the current chunk. The others become the next chunk."""
        if max_records is None:
            max_records = _TRANSACTION_RECORDS if self._inbox.transactional else len(chunk.records)
        chunk.given = min(max_records, len(chunk.records))
        return list(chunk.records[: chunk.given])

    def gather(
        self, max_records: int, max_wait: float, deadline: float
    ) -> Work[list[Chunk] | None]:
        """Borrows the chunks for a list. Until it is due, the records stay in the inbox.

        Args:
            max_wait: Seconds from the first record until the list is due.
            deadline: Time at which it is due even if it is empty.
        """
        inbox, backlog, due = self._inbox, self._inbox.backlog, deadline

        def look(now: float) -> list[Chunk] | None:
            nonlocal due
            backlog.demand = max_records
            if not backlog.available():
                due = deadline
                self._take(now)  # passes gaps
            elif self.subscription.is_live():
                due = min(due, now + max_wait)
                if now >= due or backlog.fills_a_list():
                    inbox.lend(chunks := backlog.take_shares())
                    return chunks
                inbox.starve()
                inbox.prefetch()
            self.wake_at(due)
            return [] if now >= deadline else None

        return self._next(look)

    def hand_over(self, chunks: Sequence[Chunk]) -> list[Record]:
        records = list(chain.from_iterable(chunk.records for chunk in chunks))
        with self._lock:
            for chunk in chunks:
                chunk.given = len(chunk.records)
            self._inbox.hand_over(chunks)
        return records

    def poll(self, max_records: int, timeout: float) -> Work[list[Record]]:
        chunks = yield from self.gather(max_records, math.inf, time.monotonic() + timeout)
        with self._whole():
            self._polled = chunks or []
            return self.hand_over(self._polled)

    def _return_polled(self, is_done: bool) -> None:
        chunks, self._polled = self._polled, []
        if is_done:
            for chunk in chunks:
                chunk.done = chunk.given
                self.monitor.finished += chunk.done
            self._inbox.advance(chunks)
        self._inbox.take_back(chunks)

    def commit(self, record: Record | EllipsisType) -> Steps[bool]:
        subscription = self.subscription
        subscription.refuse_with_transactions("commit")
        Process.require(subscription.connection.forks)
        if record is not ... and not isinstance(record, Record):
            raise TypeError(f"commit() takes one Record, not {type(record).__name__}")
        if subscription.is_reentered():
            raise RuntimeError("commit() cannot wait in a signal handler. Call stop() there")
        if not (yield from self.seeks.settle(time.monotonic() + subscription.request_timeout)):
            raise TaffrailError("no broker has confirmed the offset of seek()", "DEADLINE_EXCEEDED")
        with self._lock:
            if self.is_concurrent and not (self._callback and self._callback.includes_caller()):
                raise ValueError(
                    "commit() would cover unfinished records. process() commits by itself"
                )
            self._raise_failure()
            has_ended = self._is_closed or subscription.over.is_set()
            if has_ended and record is ... and self._inbox.has_stored_all():
                return True
            if self._is_closed:
                raise subscription.closed()
            wanted = self._inbox.commit() if record is ... else self._inbox.commit_record(record)
        is_stored = wanted is not None and (yield from subscription.confirm(wanted))
        if self._is_lingering and not self._awaits_commit():
            yield from self._leave()
        return is_stored

    # Callbacks

    def _call_back(self, event: Event, partitions: list[Partition]) -> Work[None]:
        self._callback = activity = self.enter()
        try:
            if function := self.callbacks.get(event):
                yield (call := Call(function, [each.key for each in partitions]))
                if event == "on_assigned" and (later := find(RetryLater, call.error)):
                    seconds = 1 if later.seconds is None else later.seconds
                    self._postpone(partitions, seconds)
                elif call.error is not None:
                    raise call.error
                elif event == "on_assigned" and call.result is not None:
                    unchecked = yield from start_at(self.subscription, partitions, call.result)
                    self._postpone(unchecked, 1)
        except BaseException as error:
            if event == "on_assigned":
                self._postpone(partitions, 0)
            if not isinstance(error, GeneratorExit):  # otherwise, the wait was cancelled
                self._fail()
            raise
        finally:
            with self._lock:
                self._inbox.free(partitions)
                self.exit(activity)

    def _postpone(self, partitions: list[Partition], seconds: float) -> None:
        with self._lock:
            self._inbox.postpone(partitions, time.monotonic() + seconds)

    # The end

    def _is_unreachable(self) -> bool:
        """Returns whether the stream's thread does not run."""
        return Process.forks != self.subscription.connection.forks or sys.is_finalizing()

    def end(self, loop: Activity, *, stays_open: bool = False) -> Work[None] | None:
        """Ends a loop without waiting. Returns the work of closing, if that is due."""
        if self._is_unreachable():
            return None
        is_stopping = self.subscription.stopping
        if stays_open and (self._polled or not is_stopping):  # the next poll finishes the list
            self.suspend(loop)
            return None
        is_stopped = is_stopping and not self._is_finished
        self._is_finished |= is_stopping or not self._is_held
        # With asyncio, closing begins later. A `commit` right after `break` covers the last record.
        self.suspend(loop, keeps_chunk=self.is_async and not self._is_held)
        return None if self._is_held else self.close(is_stopped=is_stopped)

    def suspend(self, loop: Activity, keeps_chunk: bool = False) -> None:
        """Ends a loop, and lets another one begin."""
        if self._is_unreachable():
            return
        is_reentered = self.subscription.is_reentered()
        with self._lock, self._whole():
            if not is_reentered and not keeps_chunk:
                self._finish_chunk()
            if self.is_concurrent:  # a second Ctrl-C has ended the wait for the handlers
                self._fail()
            self._loop = None
            self.exit(loop)

    def stop_for_client(self) -> None:
        """Makes a reader until the end fail, unless the application has got all records."""
        subscription = self.subscription
        with self._lock:
            if subscription.terms.reader.until_end and not subscription.stopping:
                chunk = self._inbox.current
                has_rest = chunk is not None and chunk.given < len(chunk.records)
                has_rest |= any(each.buffered for each in self._inbox.partitions.values())
                has_arrived = subscription.over.is_set() and not subscription.error
                self._is_cut_short = has_rest or not has_arrived
            subscription.stop()

    def is_idle(self) -> bool:
        return not (self._loop or self._polled or self._is_held or self._is_finished)

    def close_if_idle(self) -> Work[None]:
        if self.is_idle():
            yield from self.close()

    def close_for_application(self, may_raise: bool) -> Work[None]:
        """Also raises a loss that no loop has raised. Otherwise the client's `close` does that."""
        yield from self.close()
        outputs = self.subscription.outputs
        loss = outputs.review() if self.subscription.group else None
        if may_raise and loss and not outputs.is_raised:
            outputs.is_raised = True
            raise loss

    def close(self, deadline: float = math.inf, is_stopped: bool = False) -> Work[None]:
        """Waits for running handlers, runs the last callbacks, and leaves the group.

        Args:
            is_stopped: Whether `stop` has ended a loop. The application may then still commit.
        """
        if self._is_unreachable():
            return
        self._is_finished = True
        self.subscription.stop()
        if self.subscription.is_reentered():
            return  # the loop does the rest after the signal handler
        closing = yield from self._await_activities(deadline)
        try:
            failure = yield from self._last_callbacks()
            self._is_closed |= not is_stopped or failure is not None
            self.exit(closing)  # another caller may have less time for the rest
            if self._is_closed or not self._awaits_commit():
                yield from self._leave(deadline)
            else:
                self._is_lingering = True
                start_thread("linger", self._linger)
            if failure:
                raise failure
        finally:
            if not self._is_lingering:
                self._discard()
            self.exit(closing)

    def _await_activities(self, deadline: float) -> Steps[Activity]:
        """Returns the activity of closing, for which later callers wait."""
        if deadline == math.inf:
            deadline = time.monotonic() + self.release_seconds
        self.note_closing()
        while True:
            with self._lock:
                left = deadline - time.monotonic()
                is_busy = self.subscription.group and any(
                    map(Activity.is_awaited, self._activities)
                )
                if not is_busy or left <= 0:
                    self._finish_chunk()
                    self._return_polled(is_done=False)
                    closing = self.enter()
                    break
                wait = self.subscription.changed.wait(left)
            yield wait
        if is_busy:
            self.callbacks = {}  # they must not run beside the handler
            LOG.warning(
                "%s leaves while a handler runs, so its records will be repeated",
                self.subscription.name,
            )
        return closing

    def note_closing(self) -> None:
        """Called before the caller waits for this or another consumer to close."""
        with self._lock:
            for activity in self._activities:
                activity.is_closing |= activity.includes_caller()
            self.subscription.changed.notify()

    def _last_callbacks(self) -> Work[Exception | None]:
        has_expired = self.subscription.has_expired()
        if has_expired and self.callbacks:
            self._is_closed = True  # a later commit would cover work that on_revoked has not saved
        while True:
            with self._lock:
                event = self._inbox.next_event(True, has_expired)
            if event is None:
                return None
            try:
                yield from self._call_back(*event)
            except Exception as error:
                return error

    def _awaits_commit(self) -> bool:
        with self._lock:
            partitions = self._inbox.partitions.values()
            return bool(self.subscription.group) and any(map(self._inbox.awaits_commit, partitions))

    def _linger(self) -> None:
        if not self.subscription.over.wait(self.release_seconds):
            LOG.warning(
                "%s leaves, because neither commit() nor close() has followed stop() within %g s",
                self.subscription.name,
                self.release_seconds,
            )
        run(self._leave())

    def _leave(self, deadline: float = math.inf) -> Steps[None]:
        self._is_lingering = False
        try:
            yield from self.seeks.settle(min(deadline, time.monotonic() + _SEEK_SECONDS))
            yield from self.subscription.leave(deadline)
        finally:
            self._discard()

    def _discard(self) -> None:
        self.subscription.cancel()
        self._registry.discard(self)
