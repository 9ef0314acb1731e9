# SPDX-License-Identifier: Apache-2.0
"""Encoding of the message `Records` in records.proto, faster than the generated classes do it.

0x0A size [0x0A size key] [0x12 size value] [0x1A size header]... [0x20 time]    for each record
"""

from collections.abc import Iterable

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


def encode(records: Iterable[Prepared], base_ms: int) -> bytes:
    parts: list[bytes] = []
    join, last_ms, time = b"".join, base_ms, b""
    for key, value, headers, time_ms, size in records:
        if time_ms != last_ms:
            last_ms, delta = time_ms, time_ms - base_ms
            time = _prefix(0x20, delta << 1 ^ delta >> 63) if delta else b""
        if headers or value is None or size >= _TABLE:
            body = wire.Record(key=key, value=value, headers=headers).SerializeToString() + time
            parts += _prefix(0x0A, len(body)), body
            continue
        if key is None:
            body = join((_SECOND_FIELD[len(value)], value, time))
        else:
            body = join((_FIRST_FIELD[len(key)], key, _SECOND_FIELD[len(value)], value, time))
        parts.append(_FIRST_FIELD[len(body)])
        parts.append(body)
    return join(parts)
