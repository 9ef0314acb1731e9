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

    def __init__(self, fields: list[list[Any]]) -> None:
        self._fields = fields

    def __len__(self) -> int:
        return len(self._fields[0])

    def __iter__(self) -> Iterator[Record]:
        rows = zip(*self._fields, strict=True)
        return map(tuple.__new__, repeat(Record), rows)  # no Python code for each record

    @overload
    def __getitem__(self, index: int) -> Record: ...
    @overload
    def __getitem__(self, index: slice) -> "Received": ...
    def __getitem__(self, index: int | slice) -> "Record | Received":
        picked: list[Any] = [field[index] for field in self._fields]
        return Received(picked) if isinstance(index, slice) else Record._make(picked)


def decode(topic: str, partition: int, batches: Iterable[wire.RecordBatch]) -> Received:
    fields: list[list[Any]] = [[] for _ in Record._fields]
    for batch in batches:
        plain = batch.records
        if batch.compression > wire.COMPRESSION_NONE:
            plain = bytes(_DECOMPRESSORS[batch.compression](plain))
        own = columns(batch, plain)
        count = len(own[0])
        place: Columns = [topic] * count, [partition] * count
        leader: Columns = [batch.append_time_ms] * count, [batch.leader_epoch] * count
        for field, more in zip(fields, (*place, *own, *leader), strict=True):
            field.extend(more)
    return Received(fields)
