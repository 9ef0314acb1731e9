# SPDX-License-Identifier: Apache-2.0
"""Options of the public functions, with their defaults."""

import os
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Literal, TypeAlias, TypedDict

from taffrail.v1 import log_service_pb2 as log

Compression: TypeAlias = Literal["none", "gzip", "snappy", "lz4", "zstd"]
Start: TypeAlias = Literal["earliest", "latest"] | datetime | int
"""An end of the log, a time, an offset, or -n for the last n records of each partition."""
Topics: TypeAlias = str | Sequence[str]


class Options(TypedDict, total=False):
    """Options of `connect`. The README describes them. Times are in seconds."""

    profile: str
    tls_ca: str | os.PathLike[str]
    tls_cert: str | os.PathLike[str]
    tls_key: str | os.PathLike[str]
    token_file: str | os.PathLike[str]
    compression: Compression
    batch_bytes: int
    linger: float
    buffer_bytes: int
    delivery_timeout: float
    request_timeout: float
    connect_timeout: float


@dataclass(frozen=True)
class Settings:
    compression: Compression = "none"
    batch_bytes: int = 64 << 10
    linger: float = 0.005
    buffer_bytes: int = 32 << 20
    delivery_timeout: float = 120
    request_timeout: float = 30
    connect_timeout: float = 10

    def __post_init__(self) -> None:
        if self.compression not in ("none", "gzip", "snappy", "lz4", "zstd"):
            raise ValueError(f"expected none, gzip, snappy, lz4 or zstd, not {self.compression!r}")
        for name, value in vars(self).items():
            if name != "compression" and (value < 0 or (value == 0 and name != "linger")):
                raise ValueError(f"{name} must be positive, but is {value}")


def start_position(start: Start) -> log.StartPosition:
    if isinstance(start, datetime):
        return log.StartPosition(timestamp_ms=int(start.timestamp() * 1000))
    if isinstance(start, int):
        if start < 0:
            return log.StartPosition(last_records=-start)
        return log.StartPosition(position=log.Position(offset=start))
    if start not in ("earliest", "latest"):
        raise ValueError(f"expected 'earliest', 'latest', a datetime or a number, not {start!r}")
    return log.StartPosition(anchor=log.ANCHOR_LATEST if start == "latest" else log.ANCHOR_EARLIEST)
