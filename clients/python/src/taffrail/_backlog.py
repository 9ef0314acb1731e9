# SPDX-License-Identifier: Apache-2.0
"""Buffered records of a consumer, and the turns of their partitions. No I/O, and no lock."""

from collections import OrderedDict
from collections.abc import Iterator

from taffrail._partition import Chunk, Partition

TURN_SECONDS = 0.25  # after which a part of a response is committed, and another partition is next
MAX_BYTES = 32 << 20  # after decompression; exceeded only while the application lacks records
LIMIT_BYTES = 128 << 20  # as stored; holds even then


class Backlog:
    """Queue of the partitions that have buffered records."""

    def __init__(self) -> None:
        self.size = 0  # bytes
        self.now = 0.0
        self.demand = 0  # length of the lists that the application asks for
        self._turns: OrderedDict[Partition, None] = OrderedDict()

    def append(self, chunk: Chunk) -> None:
        chunk.partition.buffer.append(chunk)
        self._count(chunk)

    def put_back(self, chunk: Chunk) -> None:
        """Makes a chunk the first of its partition, and the partition the last in the queue."""
        chunk.partition.buffer.appendleft(chunk)
        self._count(chunk)
        self._turns.move_to_end(chunk.partition)

    def _count(self, chunk: Chunk) -> None:
        chunk.partition.buffered += len(chunk.records)
        chunk.partition.stored_size += chunk.stored_size
        self.size += chunk.size
        self._turns[chunk.partition] = None

    def drop(self, partition: Partition) -> None:
        self.size -= sum(chunk.size for chunk in partition.buffer)
        partition.buffer.clear()
        partition.buffered = partition.stored_size = 0
        self._turns.pop(partition, None)

    def partitions(self) -> Iterator[Partition]:
        return iter(self._turns)

    def ready(self) -> Iterator[Partition]:
        """Yields the partitions whose records the application may get, the next one first."""
        for each in self._turns:
            if each.announced and not each.is_held_back() and each.resting_until <= self.now:
                yield each

    def available(self) -> int:
        return sum(each.buffered for each in self.ready())

    def fills_a_list(self) -> bool:
        if self.available() >= self.demand:
            return True
        chunks = (chunk for each in self.ready() for chunk in each.buffer)
        return self.size >= MAX_BYTES and sum(chunk.size for chunk in chunks) >= MAX_BYTES

    def begin_turn(self, partition: Partition) -> None:
        if partition.buffer and partition.buffer[0].begun is None:
            partition.buffer[0].begun = self.now

    def take(self, partition: Partition, max_records: int | None = None) -> Chunk:
        self.begin_turn(partition)
        chunk = partition.buffer.popleft()
        count = len(chunk.records)
        partition.buffered -= count
        partition.stored_size -= chunk.stored_size
        self.size -= chunk.size
        del self._turns[partition]
        if max_records is not None and max_records < count:
            self.put_back(chunk.part(max_records, count))
            chunk = chunk.part(0, max_records)
        elif partition.buffer:
            self._turns[partition] = None
        partition.taken = chunk.end
        return chunk

    def take_shares(self) -> list[Chunk]:
        """Takes the records for one list, in equal shares of the partitions that have enough."""
        chunks: list[Chunk] = []
        missing, room = self.demand, MAX_BYTES
        partitions = sorted(list(self.ready())[:missing], key=lambda each: each.buffered)
        for index, partition in enumerate(partitions):
            share = missing // (len(partitions) - index)
            while share and partition.buffer and room > 0:
                chunks.append(chunk := self.take(partition, share))
                share -= len(chunk.records)
                missing -= len(chunk.records)
                room -= chunk.size
        return chunks

    def is_at_limit(self) -> bool:
        """Leaves out paused partitions, because a program may await others before it resumes."""
        sizes = (each.stored_size for each in self._turns if not each.paused)
        return self.size >= MAX_BYTES and sum(sizes) >= LIMIT_BYTES

    def has_enough(self, partition: Partition, is_starved: bool) -> bool:
        """Returns whether the broker should pause a partition, which frees its part of the window.

        Args:
            is_starved: Whether the application lacks records, although the buffer may be full of
                those of stuck partitions.
        """
        if partition.buffer and partition.resting_until > self.now:
            return True
        if self.size >= MAX_BYTES and not is_starved:
            return True
        if partition.buffered <= self.demand:
            return False
        begun = partition.buffer[0].begun
        return partition.throttled or (begun is not None and self.now - begun >= TURN_SECONDS)
