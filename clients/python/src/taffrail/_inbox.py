# SPDX-License-Identifier: Apache-2.0
"""State of a consumer: partitions, positions and records. No I/O, and no lock of its own."""

from collections import deque
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from taffrail._records import Record
from taffrail.v1 import group_service_pb2 as api
from taffrail.v1 import log_service_pb2 as log


class Position(NamedTuple):
    """Offset of the next record, and the leader epoch of the one before it."""

    offset: int
    epoch: int | None

    @classmethod
    def of(cls, granted: api.GroupPosition) -> "Position":
        at = granted.position
        return cls(at.offset, at.leader_epoch if at.HasField("leader_epoch") else None)

    def is_after(self, other: "Position") -> bool:
        """Compares as the coordinator does: a later epoch counts before a higher offset."""
        if self.epoch is None or other.epoch is None or self.epoch == other.epoch:
            return self.offset > other.offset
        return self.epoch > other.epoch


@dataclass(eq=False)
class Partition:
    """Partition under one grant. Its positions are in the order in which a record passes them."""

    granted: api.GroupPosition
    received: Position
    taken: Position
    processed: Position
    stored: Position
    from_offset: int  # end of the last transaction's records, or the assigned position
    seeks: int = 0  # not confirmed yet
    paused: bool = False
    revoked: bool = False
    released: bool = False
    held: list["Chunk"] = field(default_factory=list)  # while it is paused

    def at(self, position: Position) -> api.GroupPosition:
        granted = api.GroupPosition()
        granted.CopyFrom(self.granted)
        granted.position.CopyFrom(log.Position(offset=position.offset, leader_epoch=position.epoch))
        return granted


@dataclass(eq=False, slots=True)
class Chunk:
    """Records of one response. The application counts `done` and `given` without a lock."""

    partition: Partition
    records: Sequence[Record]
    start: Position
    end: Position
    given: int = 0  # records that the application has got
    done: int = 0  # and finished
    spanned: int = 0  # of the given records, those that a Span has
    interrupted: bool = False  # it must return the chunk after the current record
    void: bool = False  # a seek has replaced its positions

    def goes_on(self, time_left: float) -> bool:
        return self.done < len(self.records) and not self.interrupted and time_left > 0

    def position(self, count: int) -> Position:
        if count == len(self.records):
            return self.end
        if count == 0:
            return self.start
        last = self.records[count - 1]
        return Position(last.offset + 1, last.leader_epoch)


@dataclass(eq=False)
class Span:
    """Records of one grant that a transaction commits."""

    partition: Partition
    first_offset: int
    end: Position

    def to_proto(self) -> api.GroupPosition:
        position = self.partition.at(self.end)
        # After an unclean election, the first record can be the lower one.
        gap = sorted((self.partition.from_offset, self.first_offset))
        position.from_offset, position.gap_end_offset = gap
        return position


class Inbox:
    """Decisions of a client of Consume, with or without a group (PROTOCOL.md)."""

    def __init__(self, terms: api.ConsumeOpen, auto_commit: bool) -> None:
        self.partitions: dict[tuple[str, int], Partition] = {}
        self.current: Chunk | None = None
        self.leaving = False
        self.transactional = False
        self._terms = terms
        self._auto_commit = auto_commit
        self._queue: deque[Chunk] = deque()
        self._spans: dict[Partition, Span] = {}  # lost grants stay, so that the transaction aborts
        self._send: Callable[[api.ConsumeRequest], None] = _discard

    # The stream

    def connect(self, send: Callable[[api.ConsumeRequest], None]) -> None:
        """Sends the first request of a stream, which continues after the records that are taken."""
        self.disconnect()  # the rest of a chunk may have been queued since
        self._send = send
        request = api.ConsumeRequest(open=self._terms, leave=self.leaving)
        partitions = self.partitions.values()
        if self._terms.HasField("reader"):
            request.open.reader.positions.extend(each.at(each.taken) for each in partitions)
            if partitions:
                request.open.reader.ClearField("start")
        else:
            request.open.membership.owned.extend(each.at(each.taken) for each in partitions)
            request.commits.extend(each.at(each.processed) for each in partitions)
            request.paused.extend(each.granted for each in partitions if each.paused)
            request.released.extend(each.at(each.processed) for each in partitions if each.released)
        send(request)

    def disconnect(self) -> None:
        """Discards the buffer, because the next stream must confirm the ownership first."""
        self._send = _discard
        self._queue.clear()
        for partition in self.partitions.values():
            partition.held.clear()
            partition.received, partition.seeks = partition.taken, 0

    def on_response(self, response: api.ConsumeResponse, records: Sequence[Record]) -> None:
        if response.joined.member_id:
            self._terms.membership.member_id = response.joined.member_id
        if response.HasField("changes"):
            self._change(response.changes)
        for partition, position in self._find(response.committed):
            if position.is_after(partition.stored):
                partition.stored = position
            self._forget_if_stored(partition)
        for partition, _ in self._find(response.sought):
            partition.seeks -= 1
        for partition, end in self._find([response.next] if response.HasField("next") else []):
            if not partition.seeks and not partition.revoked:
                start, partition.received = partition.received, end
                if records and records[0].offset < start.offset:  # the start is inside a batch
                    records = [record for record in records if record.offset >= start.offset]
                self._queue.append(Chunk(partition, records, start, end))

    def _change(self, changes: api.AssignmentChanges) -> None:
        for partition, _ in self._find(changes.lost):
            self._interrupt(partition)
            del self.partitions[partition.granted.topic, partition.granted.partition]
        for partition, _ in self._find(changes.revoked):
            partition.revoked = True
            if not self._interrupt(partition) and partition not in self._spans:
                self._release(partition)
        for granted in changes.assigned:
            if not self._find([granted]):  # a reader gets its partitions again on each stream
                start = Position.of(granted)
                granted.ClearField("metadata")
                key = granted.topic, granted.partition
                self.partitions[key] = Partition(granted, start, start, start, start, start.offset)

    def _find(self, positions: Iterable[api.GroupPosition]) -> list[tuple[Partition, Position]]:
        return [
            (partition, Position.of(each))
            for each in positions
            if (partition := self.partitions.get((each.topic, each.partition)))
            and partition.granted.grant == each.grant
        ]

    def holds(self, partition: Partition) -> bool:
        key = partition.granted.topic, partition.granted.partition
        return self.partitions.get(key) is partition

    def _interrupt(self, partition: Partition) -> bool:
        """Returns whether the application is processing a record of the partition."""
        if self.current and self.current.partition is partition:
            self.current.interrupted = True
            return True
        return False

    def _release(self, partition: Partition) -> None:
        partition.released, partition.taken = True, partition.processed
        self._send(api.ConsumeRequest(released=[partition.at(partition.processed)]))
        self._forget_if_stored(partition)

    def _forget_if_stored(self, partition: Partition) -> None:
        if partition.released and not partition.processed.is_after(partition.stored):
            del self.partitions[partition.granted.topic, partition.granted.partition]

    # The application

    def take(self) -> Chunk | None:
        while self._queue:
            chunk = self._queue.popleft()
            partition = chunk.partition
            if not self.holds(partition) or partition.revoked:
                continue
            if partition.paused:
                partition.held.append(chunk)
                continue
            self.current, partition.taken = chunk, chunk.end
            return chunk
        return None

    def finish(self) -> None:
        """Takes the current chunk back. Its finished records are processed; the rest is queued."""
        self._extend_span()
        chunk, self.current = self.current, None
        if chunk is None or not self.holds(chunk.partition):
            return
        partition = chunk.partition
        if not chunk.void:
            reached = partition.taken = chunk.position(chunk.done)
            if chunk.done < len(chunk.records):
                rest = Chunk(partition, chunk.records[chunk.done :], reached, chunk.end)
                self._queue.appendleft(rest)
            # A gap has no output, so it needs no transaction unless one has records before it.
            is_free = self.transactional and not chunk.records and partition not in self._spans
            if not self._auto_commit and not is_free:
                self._send(api.ConsumeRequest(consumed=[partition.at(reached)]))
            elif chunk.done or not chunk.records:
                partition.processed = reached
                self._send(api.ConsumeRequest(commits=[partition.at(reached)]))
        if partition.revoked and partition not in self._spans:
            self._release(partition)

    def commit(self) -> list[tuple[Partition, Position]]:
        """Commits all records that the application has got, and returns the positions."""
        chunk = self.current
        wanted = []
        for partition in self.partitions.values():
            is_current = chunk and chunk.partition is partition and not chunk.void
            reached = chunk.position(chunk.given) if chunk and is_current else partition.taken
            partition.processed = reached
            if reached.is_after(partition.stored):
                wanted.append((partition, reached))
        if wanted:
            self._send(api.ConsumeRequest(commits=[each.at(reached) for each, reached in wanted]))
        return wanted

    def pause(self, partition: Partition) -> None:
        partition.paused = True
        self._interrupt(partition)
        self._send(api.ConsumeRequest(paused=[partition.granted]))

    def resume(self, partition: Partition) -> None:
        partition.paused = False
        self._queue.extendleft(reversed(partition.held))
        partition.held.clear()
        self._send(api.ConsumeRequest(resumed=[partition.granted]))

    def seek(self, partition: Partition, offset: int) -> None:
        if self.current and self._interrupt(partition):
            self.current.void = True
        self._queue = deque(chunk for chunk in self._queue if chunk.partition is not partition)
        partition.held.clear()
        partition.received = partition.taken = partition.processed = Position(offset, None)
        if self._send is not _discard:
            partition.seeks += 1
            self._send(api.ConsumeRequest(seek=[partition.at(partition.taken)]))

    def leave(self) -> None:
        self.finish()
        self.leaving = True
        self._send(api.ConsumeRequest(leave=True))

    # Transactions

    def use_transactions(self) -> None:
        if self._auto_commit or self.transactional:
            raise ValueError("expected a consumer with auto_commit=False that has no producer yet")
        self.transactional = True

    def _extend_span(self) -> None:
        chunk = self.current
        if self.transactional and chunk and chunk.given > chunk.spanned:
            first, end = chunk.records[chunk.spanned].offset, chunk.position(chunk.given)
            self._spans.setdefault(chunk.partition, Span(chunk.partition, first, end)).end = end
            chunk.spanned = chunk.given

    def spans(self) -> list[Span]:
        """Returns the records that the application has got since the last transaction."""
        self._extend_span()
        return list(self._spans.values())

    def transacted(self, spans: Iterable[Span]) -> None:
        """Called after their commit. Only now are the records processed."""
        for span in spans:
            partition = span.partition
            self._spans.pop(partition, None)
            if not self.holds(partition):
                continue
            partition.processed, partition.from_offset = span.end, span.end.offset
            if span.end.is_after(partition.stored):
                partition.stored = span.end
            self._send(api.ConsumeRequest(commits=[partition.at(span.end)]))
            if partition.revoked and not self._interrupt(partition):
                self._release(partition)

    def rewind(self) -> None:
        """Releases the transaction's partitions. They return at the group's positions.

        The others keep their records, so an input that always fails cannot starve them.
        """
        self._extend_span()
        spans, self._spans = self._spans, {}
        for partition in spans:
            if self._interrupt(partition):
                self.current = None
            partition.revoked = True
            if self.holds(partition) and not partition.released and not self.leaving:
                self._release(partition)


def _discard(request: api.ConsumeRequest) -> None:
    """Stands for the stream while there is none. The next one begins with the whole state."""
