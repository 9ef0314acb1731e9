# SPDX-License-Identifier: Apache-2.0
"""State of a consumer: partitions, positions and records. No I/O, and no lock of its own."""

from bisect import bisect_left
from collections import defaultdict, deque
from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Literal

from taffrail._backlog import LIMIT_BYTES, MAX_BYTES, Backlog
from taffrail._partition import Chunk, Partition, Position, Reading, Span, TopicPartition
from taffrail._records import Record
from taffrail.v1 import group_service_pb2 as api

type Event = Literal["on_assigned", "on_revoked", "on_lost"]
type Commits = list[tuple[Partition, Position]]

_BALANCE_SECONDS = 0.1
_WARNING_SECONDS = 60
_FORMER_READINGS = 16  # that are remembered for each partition


class Inbox:
    """Decisions of a client of Consume, with or without a group (PROTOCOL.md).

    A loop has one `current` chunk, between `take` and `finish`. Lists and concurrent handlers
    borrow several chunks, until `take_back`.
    """

    def __init__(
        self, terms: api.ConsumeOpen, auto_commit: bool, events: Collection[Event] = ()
    ) -> None:
        self.partitions: dict[TopicPartition, Partition] = {}
        self.backlog = Backlog()
        self.current: Chunk | None = None
        self.auto_commit = auto_commit
        self.leaving = False
        self.transactional = False
        self.lost_count = 0
        self._ends: Commits = []  # that a reader must reach to have caught up
        self.warnings: deque[str] = deque()  # for the owner to log
        self._terms = terms
        self._events = events  # that have callbacks
        self._changing: dict[Partition, None] = {}  # that await a callback
        self._former: dict[TopicPartition, deque[Reading]] = defaultdict(
            lambda: deque(maxlen=_FORMER_READINGS)
        )
        self._balanced = self._next_warning = 0.0
        self._is_starved = False
        self._spans: dict[Partition, Span] = {}  # lost grants stay, so that the transaction aborts
        self.is_list_spent = False  # a transaction has covered the list that the application has
        self._send: Callable[[api.ConsumeRequest], None] = _discard

    # The stream

    def connect(self, send: Callable[[api.ConsumeRequest], None]) -> None:
        """Sends the first request of a stream, which continues after the records that are taken."""
        self.disconnect()  # the rest of a chunk may have been queued since
        self._send = send
        request = api.ConsumeRequest(open=self._terms, leave=self.leaving)
        partitions = self.partitions.values()
        if self._terms.HasField("reader"):
            request.open.reader.needs_tombstones = True
            if partitions:
                request.open.reader.ClearField("positions")
                request.open.reader.positions.extend(each.at(each.taken) for each in partitions)
                request.open.reader.ClearField("start")
                request.open.reader.report_ends = False
        else:
            request.open.membership.owned.extend(each.at(each.taken) for each in partitions)
            request.commits.extend(each.at(each.processed) for each in partitions)
            request.paused.extend(each.granted for each in partitions if each.paused)
            request.released.extend(each.at(each.processed) for each in partitions if each.released)
        send(request)

    def disconnect(self) -> None:
        """Discards the buffer, because the next stream must confirm the ownership first."""
        self._send = _discard
        for partition in self.partitions.values():
            self.backlog.drop(partition)
            partition.received = partition.consumed = partition.taken
            partition.seeks, partition.throttled = 0, False

    def on_response(
        self,
        response: api.ConsumeResponse,
        records: Sequence[Record],
        size: int = 0,
        stored_size: int = 0,
    ) -> None:
        if response.joined.member_id:
            self._terms.membership.member_id = response.joined.member_id
        if response.HasField("changes"):
            self._change(response.changes)
        for partition, position in self._find(response.committed):
            if position.is_after(partition.stored):
                partition.stored = position
                if position.offset > partition.received.offset:
                    partition.gap_end_offset = position.offset
            self._forget_if_stored(partition)
        for partition, _ in self._find(response.sought):
            partition.seeks -= 1
        for partition, end in self._find([response.next] if response.HasField("next") else []):
            partition.high_watermark = max(response.high_watermark, end.offset)
            partition.high_watermark_time = self.backlog.now
            if not partition.seeks and not partition.revoked:
                self._receive(Chunk(partition, records, partition.received, end, size, stored_size))

    def _receive(self, chunk: Chunk) -> None:
        partition, records, start, end = chunk.partition, chunk.records, chunk.start, chunk.end
        partition.received = end
        if end.offset < start.offset:  # the log ends before the position
            partition.reading.first_offset = min(partition.reading.first_offset, end.offset)
        if records and records[0].offset < start.offset:  # the start is inside a batch
            first = bisect_left(records, start.offset, key=lambda each: each.offset)
            chunk.records = records[first:]
        self.backlog.append(chunk)
        self._is_starved = False
        if self.backlog.size >= MAX_BYTES:
            self._balance(self.partitions.values())
        else:
            self.prefetch()

    def _change(self, changes: api.AssignmentChanges) -> None:
        if lost := [partition for partition, _ in self._find(changes.lost)]:
            self.lose(lost, "the member was silent or slow, the group reset, or the topic deleted")
        for partition, _ in self._find(changes.revoked):
            self._revoke(partition)
        for granted in changes.assigned:
            if not self._find([granted]):  # a reader gets its partitions again on each stream
                granted.ClearField("metadata")
                partition = Partition(granted)
                if earlier := self.partitions.get(partition.key):
                    self.lose([earlier], "it was assigned again")
                self.partitions[partition.key] = partition
                if self._events:
                    self._changing[partition] = None
                else:
                    partition.announced = True
        self._ends += self._find(changes.ends)

    def take_caught_up(self) -> bool:
        """Returns True once, when all records that existed at the start are finished."""
        while self._ends and self._ends[-1][0].taken.offset >= self._ends[-1][1].offset:
            self._ends.pop()
            if not self._ends:
                return True
        return False

    def _find(self, positions: Iterable[api.GroupPosition]) -> Commits:
        return [
            (partition, Position.of(each))
            for each in positions
            if (partition := self.partitions.get((each.topic, each.partition)))
            and partition.granted.grant == each.grant
        ]

    # Ownership

    def holds(self, partition: Partition) -> bool:
        return self.partitions.get(partition.key) is partition

    def _interrupt(self, partition: Partition) -> bool:
        """Returns whether the application is processing a record of the partition."""
        if self.current and self.current.partition is partition:
            self.current.interrupted = True
            return True
        return False

    def lose(self, partitions: Sequence[Partition], cause: str) -> None:
        self._note_given()
        for partition in partitions:
            self._interrupt(partition)
            partition.lost = True
            self._forget(partition)
            self._await_callback(partition, bool(self._events))
        if names := [str(each) for each in partitions if not each.released]:
            self.lost_count += len(names)
            self.warnings.append(
                f"lost partition {', '.join(names)}, so uncommitted records will be repeated: "
                + cause
            )

    def _revoke(self, partition: Partition) -> None:
        partition.revoked = True
        self.backlog.drop(partition)
        self._await_callback(partition, "on_revoked" in self._events)
        self._release_if_free(partition)

    def _release_if_free(self, partition: Partition) -> None:
        if not partition.revoked or partition.released or partition.lost or self.leaving:
            return
        is_used = self._interrupt(partition) or partition.busy or partition in self._spans
        if is_used or partition in self._changing:
            return
        self._warn_of_uncommitted([partition])
        partition.released, partition.announced = True, False
        partition.taken = partition.given = partition.processed
        self._send(api.ConsumeRequest(released=[partition.at(partition.processed)]))
        self._forget_if_stored(partition)

    def _warn_of_uncommitted(self, partitions: Iterable[Partition]) -> None:
        if names := ", ".join(map(str, filter(self.awaits_commit, partitions))):
            self.warnings.append(
                f"released {names} with uncommitted records, which will be repeated. "
                "To avoid that, commit in on_revoked"
            )

    def awaits_commit(self, partition: Partition) -> bool:
        by_hand = not self.auto_commit and not self.transactional
        has_uncommitted = partition.reading.end_offset > partition.processed.offset
        return by_hand and not partition.released and has_uncommitted

    def has_stored_all(self) -> bool:
        partitions = self.partitions.values()
        return all(each.reading.end_offset <= each.stored.offset for each in partitions)

    def _forget_if_stored(self, partition: Partition) -> None:
        if partition.released and not partition.processed.is_after(partition.stored):
            self._forget(partition)

    def _forget(self, partition: Partition) -> None:
        self.backlog.drop(partition)
        self._end_reading(partition)
        del self.partitions[partition.key]

    def _end_reading(self, partition: Partition) -> None:
        if partition.reading.end_offset > partition.reading.first_offset:
            self._former[partition.key].append(partition.reading)

    def leave(self) -> None:
        self.finish()
        self._warn_of_uncommitted(self.partitions.values())
        self.leaving = True
        self._send(api.ConsumeRequest(leave=True))

    # Callbacks

    def _await_callback(self, partition: Partition, has_callback: bool) -> None:
        if has_callback and partition.announced:
            self._changing[partition] = None
        else:
            self._changing.pop(partition, None)

    def next_event(
        self, is_end: bool = False, has_expired: bool = False
    ) -> tuple[Event, list[Partition]] | None:
        """Returns a callback that is due. Its partitions are busy until `free`.

        At the end, the remaining partitions are revoked, or lost if the session has expired.
        """
        if not self._events or not (self._changing or is_end):
            return None
        free = [each for each in self._changing if is_end or not each.busy]
        event: Event
        if due := [each for each in free if each.lost]:
            event = "on_lost"
        elif is_end:
            event = "on_lost" if has_expired else "on_revoked"
            due = [each for each in self.partitions.values() if each.announced]
        elif due := [each for each in free if each.revoked]:
            event = "on_revoked"
        else:
            ending = {each.key for each in self._changing if each.lost}
            rested = (each for each in free if each.resting_until <= self.backlog.now)
            event, due = "on_assigned", [each for each in rested if each.key not in ending]
        for partition in due:
            self._changing.pop(partition, None)
            partition.busy, partition.announced = True, event == "on_assigned"
        return (event, sorted(due, key=lambda each: each.key)) if due else None

    def with_work(self) -> Iterable[Partition]:
        """Returns the partitions that have buffered records or await a callback."""
        return *self.backlog.partitions(), *self._changing

    def postpone(self, partitions: Iterable[Partition], until: float) -> None:
        """Called when on_assigned has failed. The application does not know the partitions."""
        for partition in partitions:
            partition.announced, partition.resting_until = False, until
            self._changing.pop(partition, None)
            if not partition.lost and not partition.revoked:
                self._changing[partition] = None

    def free(self, partitions: Iterable[Partition]) -> None:
        for partition in partitions:
            partition.busy = False
            self._release_if_free(partition)

    # Flow control

    def tick(self, now: float) -> None:
        self.backlog.now = now
        if now - self._balanced >= _BALANCE_SECONDS:
            self._balanced = now
            self._balance(self.partitions.values())

    def starve(self) -> None:
        """Called when the application has to wait for records."""
        was_starved, self._is_starved = self._is_starved, True
        if not was_starved and self.backlog.size >= MAX_BYTES:
            self._balance(self.partitions.values())

    def _balance(self, partitions: Iterable[Partition]) -> None:
        paused: list[api.GroupPosition] = []
        resumed: list[api.GroupPosition] = []
        current = self.current and self.current.partition
        may_exceed = self._is_starved and not self._check_limit()
        for each in partitions:
            if each.paused or each.revoked or (each is current and each.throttled):
                continue
            if self.backlog.has_enough(each, may_exceed) != each.throttled:
                each.throttled = not each.throttled
                (paused if each.throttled else resumed).append(each.granted)
        if (paused or resumed) and not self.leaving:
            self._send(api.ConsumeRequest(paused=paused, resumed=resumed))

    def _check_limit(self) -> bool:
        is_reached = self.backlog.is_at_limit()
        if is_reached and self.backlog.now >= self._next_warning:
            self._next_warning = self.backlog.now + _WARNING_SECONDS
            self.warnings.append(
                f"reads no further, because {LIMIT_BYTES >> 20} MiB wait behind unfinished "
                "records. Find out why their handlers fail or take so long"
            )
        return is_reached

    def prefetch(self) -> None:
        """Makes room in the broker's window, which may be smaller than the next list."""
        if self.backlog.demand and not self.backlog.fills_a_list():
            self._consume([(each, each.received) for each in self.backlog.ready()])

    def _consume(self, positions: Commits) -> None:
        if news := [(each, to) for each, to in positions if to.is_after(each.consumed)]:
            for partition, position in news:
                partition.consumed = position
            self._send(api.ConsumeRequest(consumed=[each.at(to) for each, to in news]))

    # Loops

    def take(self) -> Chunk | None:
        partition = next(self.backlog.ready(), None)
        self.current = self.backlog.take(partition) if partition else None
        return self.current

    def _note_given(self) -> None:
        if (chunk := self.current) and not chunk.is_void():
            chunk.hand_over()

    def finish(self) -> int:
        """Takes the current chunk back, queues its rest, and returns how many records are done."""
        self.is_list_spent = False
        self._extend_span(self.current)
        self._note_given()
        if (chunk := self.current) is None:
            return 0
        partition, done = chunk.partition, chunk.done
        if not chunk.is_void():
            reached = partition.given = partition.taken = chunk.position(done)
            # A gap has no output, so it needs no transaction unless one has records before it.
            is_free = self.transactional and not chunk.records and partition not in self._spans
            if not self.auto_commit and not is_free:
                self._send(api.ConsumeRequest(consumed=[partition.at(reached)]))
            elif done or not chunk.records:
                partition.processed = reached
                self._send(api.ConsumeRequest(commits=[partition.at(reached)]))
        self.current = None  # only now, so that closing after Ctrl-C repeats the commit
        if chunk.is_wanted():
            if done < len(chunk.records):
                self.backlog.put_back(chunk.part(done, len(chunk.records)))
            self._balance([partition])
        self._release_if_free(partition)
        return done

    # Lists and concurrent handlers

    def lend(self, chunks: Sequence[Chunk]) -> None:
        """Called with chunks from the backlog. Their partitions are busy until `take_back`."""
        ends = {chunk.partition: chunk.end for chunk in chunks}
        for partition in ends:
            partition.busy = True
        self._consume(list(ends.items()))
        self._balance(ends)
        self.prefetch()

    def hand_over(self, chunks: Iterable[Chunk]) -> None:
        """Lets `commit` and transactions cover the `given` records of lent chunks."""
        for chunk in chunks:
            if not chunk.is_void():
                chunk.hand_over()
                self._extend_span(chunk)

    def advance(self, chunks: Iterable[Chunk]) -> None:
        """Commits the `done` records of lent chunks. All earlier ones must be done too."""
        ends = {each.partition: each.position(each.done) for each in chunks if not each.is_void()}
        if ends and self.auto_commit and not self.leaving:
            for partition, end in ends.items():
                partition.given = partition.processed = end
            self._send(api.ConsumeRequest(commits=[each.at(to) for each, to in ends.items()]))

    def take_back(self, chunks: Sequence[Chunk]) -> None:
        """Takes all lent chunks of their partitions, and queues the records that are not done."""
        self.is_list_spent = False
        for chunk in reversed(chunks):
            if chunk.done < len(chunk.records) and not chunk.is_void():
                chunk.partition.given = chunk.partition.taken = chunk.position(chunk.done)
            # A gap after unfinished records needs no repetition, because the next chunk passes it.
            if chunk.done < len(chunk.records) and chunk.is_wanted():
                self.backlog.put_back(chunk.part(chunk.done, len(chunk.records)))
        for chunk in chunks:
            chunk.partition.retrying = 0
        self.free(chunk.partition for chunk in chunks)

    # Controls

    def commit(self) -> Commits:
        """Commits all records that the application has got, and returns the positions."""
        self._note_given()
        return self._commit([(each, each.given) for each in self.partitions.values()])

    def commit_record(self, record: Record) -> Commits | None:
        """Commits a record and those before it. Returns None if its reading has ended."""
        self._note_given()
        key, offset = (record.topic, record.partition), record.offset
        partition = self.partitions.get(key)
        former = self._former.get(key, ())
        readings = [partition.reading, *former] if partition else former
        fitting = [each for each in readings if each.first_offset <= offset < each.end_offset]
        if not fitting and len(former) < _FORMER_READINGS:
            raise ValueError("this consumer has not yielded {}-{}@{}".format(*record[:3]))
        own = [each for each in fitting if each.topic is record.topic] or fitting  # or it is a copy
        if partition is None or partition.released or partition.reading not in own:
            return None
        position = Position(offset + 1, record.leader_epoch)
        if offset + 1 == partition.reading.end_offset and partition.given.is_after(position):
            position = partition.given  # which also passes the gap after it
        return self._commit([(partition, position)])

    def _commit(self, positions: Commits) -> Commits:
        for partition, position in positions:
            if position.is_after(partition.processed):
                partition.processed = position
        wanted = [(each, to) for each, to in positions if to.is_after(each.stored)]
        if wanted:
            self._send(api.ConsumeRequest(commits=[each.at(reached) for each, reached in wanted]))
        return wanted

    def pause(self, partition: Partition) -> None:
        partition.paused = True
        self._interrupt(partition)
        self._send(api.ConsumeRequest(paused=[partition.granted]))

    def resume(self, partition: Partition) -> None:
        if partition.paused:
            partition.paused, partition.throttled = False, True  # until its buffer runs low
            self._balance([partition])

    def defer_seek(self, partition: Partition, offset: int) -> None:
        partition.unchecked_seek = offset
        self._interrupt(partition)

    def seek(self, partition: Partition, offset: int) -> None:
        partition.unchecked_seek = None
        self._note_given()
        self._interrupt(partition)
        self.backlog.drop(partition)
        self._end_reading(partition)
        partition.reading = Reading(partition.granted.topic, offset, offset)
        partition.received = partition.consumed = Position(offset, None)
        partition.taken = partition.given = partition.processed = partition.received
        partition.failed_attempts = partition.retrying = partition.gap_end_offset = 0
        partition.resting_until = 0
        if self._send is not _discard:
            partition.seeks += 1
        self._send(api.ConsumeRequest(seek=[partition.at(partition.taken)]))
        self._balance([partition])

    # Transactions

    def use_transactions(self) -> None:
        if self.auto_commit or self.transactional:
            raise ValueError("expected a consumer with auto_commit=False that has no producer yet")
        self.transactional = True

    def _extend_span(self, chunk: Chunk | None) -> None:
        if self.transactional and chunk and chunk.given > chunk.spanned:
            first, end = chunk.records[chunk.spanned].offset, chunk.position(chunk.given)
            self._spans.setdefault(chunk.partition, Span(chunk.partition, first, end)).end = end
            chunk.spanned = chunk.given

    def spans(self) -> list[Span]:
        """Returns the records that the application has got since the last transaction."""
        self._extend_span(self.current)
        return list(self._spans.values())

    def _spend(self, spans: Iterable[Span]) -> None:
        if offsets := sum(span.end.offset - span.first_offset for span in spans):
            self.is_list_spent = offsets > 1

    def transacted(self, spans: Sequence[Span]) -> None:
        """Called after their commit. Only now are the records processed."""
        self._spend(spans)
        for span in spans:
            partition = span.partition
            self._spans.pop(partition, None)
            if not self.holds(partition):
                continue
            partition.processed, partition.from_offset = span.end, span.end.offset
            if span.end.is_after(partition.stored):
                partition.stored = span.end
            self._send(api.ConsumeRequest(commits=[partition.at(span.end)]))
            self._release_if_free(partition)

    def rewind(self) -> None:
        """Releases the transaction's partitions. They return at the group's positions.

        The others keep their records, so an input that always fails cannot starve them.
        """
        self._extend_span(self.current)
        spans, self._spans = self._spans, {}
        self._spend(spans.values())
        for partition in spans:
            if self._interrupt(partition):
                self.current = None
            if self.holds(partition):
                self._revoke(partition)


def _discard(request: api.ConsumeRequest) -> None:
    """Stands for the stream while there is none. The next one begins with the whole state."""
