# SPDX-License-Identifier: Apache-2.0
"""Encoding of the message `Records` in records.proto, faster than the generated classes do it.

0x0A size [0x0A size key] [0x12 size value] [0x1A size header]... [0x20 time]    for each record
"""

from collections.abc import Iterable

from taffrail import _tracing
from taffrail._entries import Content, Entry
from taffrail._records import Prepared
from taffrail.v1 import records_pb2 as wire

_TABLE = 4_096  # sizes below this have ready prefixes


def _prefix(tag: int, number: int) -> bytes:
    encoded = [tag]
    while number > 0x7F:
        encoded.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*encoded, number])


_FIRST_FIELD = [_prefix(0x0A, size) for size in range(_TABLE)]
_SECOND_FIELD = [_prefix(0x12, size) for size in range(_TABLE)]


def content_of(records: list[Prepared]) -> Content:
    entries = [Entry.of("", record) for record in records]
    content = Content(entries[0].time_ms, entries[0].time_ms)
    encode(entries, content)
    return content


def encode(entries: Iterable[Entry], content: Content) -> None:
    """Moves the data of entries to a batch, so that a `Delivery` does not keep it alive."""
    parts: list[bytes] = []
    join, last_ms, time = b"".join, content.base_ms, b""
    for entry in entries:
        key, value = entry.key, entry.value
        entry.key = entry.value = None
        if entry.time_ms != last_ms:
            last_ms, delta = entry.time_ms, entry.time_ms - content.base_ms
            time = _prefix(0x20, delta << 1 ^ delta >> 63) if delta else b""
            content.max_ms = max(content.max_ms, last_ms)
        if entry.headers or value is None or entry.size >= _TABLE:
            headers, entry.headers = entry.headers, None
            body = wire.Record(key=key, value=value, headers=headers).SerializeToString() + time
            parts += _prefix(0x0A, len(body)), body
            content.trace = _tracing.choose(content.trace, headers or ())
            continue
        if key is None:
            body = join((_SECOND_FIELD[len(value)], value, time))
        else:
            body = join((_FIRST_FIELD[len(key)], key, _SECOND_FIELD[len(value)], value, time))
        parts.append(_FIRST_FIELD[len(body)])
        parts.append(body)
    content.pieces.append(join(parts))
