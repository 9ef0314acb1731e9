# SPDX-License-Identifier: Apache-2.0
"""Records, their partitions, and their encoding in batches."""

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple, TypeAlias

import cramjam

from taffrail.v1 import records_pb2 as wire

Data: TypeAlias = bytes | str
Headers: TypeAlias = Mapping[str, Data] | Iterable[tuple[str, Data]]
Prepared: TypeAlias = tuple[bytes | None, bytes | None, list[wire.Header] | None, int, int]
"""Key, value, headers, time, and an upper bound of the encoded size."""

RECORD_OVERHEAD_BYTES = 26  # tags, lengths and the timestamp


class Record(NamedTuple):
    """Record that was read. `value` is None for a tombstone."""

    topic: str
    partition: int
    offset: int
    key: bytes | None
    value: bytes | None
    headers: Sequence[tuple[str, bytes]]
    timestamp_ms: int
    append_time_ms: int
    leader_epoch: int


class NewRecord(NamedTuple):
    """Record for `append`. Text is stored as UTF-8."""

    value: Data | None
    key: Data | None = None
    headers: Headers | None = None
    timestamp_ms: int | None = None


class Stored(NamedTuple):
    """Place of a stored record. `offset` is None if the broker confirmed a very late retry."""

    topic: str
    partition: int
    offset: int | None


def for_attempt(record: Record) -> Record:
    """Copies the only part that a handler can change, for later attempts and the dead letter."""
    return record._replace(headers=list(record.headers)) if record.headers else record


def to_bytes(data: Data | None) -> bytes | None:
    if isinstance(data, str):
        return data.encode()
    if data is None or type(data) is bytes:
        return data
    if isinstance(data, bytes | bytearray | memoryview):
        return bytes(data)
    raise TypeError(f"expected bytes, str or None, but found {type(data).__name__}")


def _header(pair: tuple[str, Data]) -> wire.Header:
    if isinstance(pair, str | bytes | Mapping):  # it might unpack into two letters or keys
        raise TypeError("headers must be a mapping, or pairs of a name and a value")
    name, data = pair
    return wire.Header(key=name, value=to_bytes(data))


def prepare(
    value: Data | None, key: Data | None, headers: Headers | None, time_ms: int | None
) -> Prepared:
    """Checks a record, so that adding it to a batch cannot fail halfway."""
    if type(value) is not bytes:
        value = to_bytes(value)
    if type(key) is not bytes:
        key = to_bytes(key)
    if time_ms is None:
        time_ms = time.time_ns() // 1_000_000
    elif isinstance(time_ms, bool) or not isinstance(time_ms, int) or not 0 <= time_ms < 1 << 62:
        raise ValueError(f"timestamp_ms must be milliseconds since 1970, but is {time_ms!r}")
    size = RECORD_OVERHEAD_BYTES + len(key or b"") + len(value or b"")
    if headers is None:
        return key, value, None, time_ms, size
    pairs = headers.items() if isinstance(headers, Mapping) else headers
    encoded = [_header(pair) for pair in pairs]
    return key, value, encoded, time_ms, size + sum(5 + each.ByteSize() for each in encoded)


_Coder: TypeAlias = Callable[[bytes], Any]
_CODECS: dict[str, tuple[wire.Compression, _Coder]] = {
    "gzip": (wire.COMPRESSION_GZIP, cramjam.gzip.compress),
    "snappy": (wire.COMPRESSION_SNAPPY, cramjam.snappy.compress_raw),
    "lz4": (wire.COMPRESSION_LZ4, cramjam.lz4.compress),
    "zstd": (wire.COMPRESSION_ZSTD, cramjam.zstd.compress),
}


def compress(plain: bytes, codec: str) -> tuple[wire.Compression, bytes]:
    """Returns the records unchanged if they would grow, so that a batch stays within its limit."""
    if codec in _CODECS:
        number, compressor = _CODECS[codec]
        if len(compressed := compressor(plain)) < len(plain):
            return number, bytes(compressed)
    return wire.COMPRESSION_NONE, plain
