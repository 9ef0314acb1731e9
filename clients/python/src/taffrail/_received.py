# SPDX-License-Identifier: Apache-2.0
"""Records of the batches that a consumer receives."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import repeat
from typing import Any, overload

import cramjam

from taffrail._columns import Columns, columns
from taffrail._records import Record
from taffrail.v1 import records_pb2 as wire

_DECOMPRESSORS: dict[wire.Compression, Callable[[bytes], Any]] = {
    wire.COMPRESSION_GZIP: cramjam.gzip.decompress,
    wire.COMPRESSION_SNAPPY: cramjam.snappy.decompress_raw,
    wire.COMPRESSION_LZ4: cramjam.lz4.decompress,
    wire.COMPRESSION_ZSTD: cramjam.zstd.decompress,
}
ACCEPTED = list(_DECOMPRESSORS)


class Received(Sequence[Record]):
    """Records of a response, as one list for each field.

    A `Record` is made when it is needed. A buffer of them would keep the garbage collector busy
    for a third of a consumer's time.
    """

    __slots__ = ("_fields", "_partition", "_rows", "_topic", "size")

    def __init__(self, topic: str, partition: int, fields: Columns, rows: range, size: int) -> None:
        self._topic, self._partition, self._fields, self._rows = topic, partition, fields, rows
        self.size = size  # approximate bytes of all rows, which a slice shares

    def __len__(self) -> int:
        return len(self._rows)

    def __iter__(self) -> Iterator[Record]:
        fields = self._fields
        if len(self._rows) < len(fields[0]):
            fields = [field[self._rows.start : self._rows.stop] for field in fields]
        rows = zip(repeat(self._topic), repeat(self._partition), *fields, strict=False)
        return map(tuple.__new__, repeat(Record), rows)  # no Python code for each record

    @overload
    def __getitem__(self, index: int) -> Record: ...
    @overload
    def __getitem__(self, index: slice) -> "Received": ...
    def __getitem__(self, index: int | slice) -> "Record | Received":
        picked = self._rows[index]
        if isinstance(picked, range):
            return Received(self._topic, self._partition, self._fields, picked, self.size)
        return Record(self._topic, self._partition, *[field[picked] for field in self._fields])


def decode(topic: str, partition: int, batches: Iterable[wire.RecordBatch]) -> Received:
    fields: list[list[Any]] = [[] for _ in Record._fields[2:]]
    size = 0
    for batch in batches:
        plain = batch.records
        if batch.compression > wire.COMPRESSION_NONE:
            plain = bytes(_DECOMPRESSORS[batch.compression](plain))
        own = columns(batch, plain)
        count = len(own[0])
        size += len(plain)
        leader: Columns = [batch.append_time_ms] * count, [batch.leader_epoch] * count
        for field, more in zip(fields, (*own, *leader), strict=True):
            field.extend(more)
    return Received(topic, partition, fields, range(len(fields[0])), size)
