# SPDX-License-Identifier: Apache-2.0
"""Data that the application's threads and the producer's threads pass to each other."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, TypeAlias

from taffrail import _errors
from taffrail._errors import TaffrailError
from taffrail._records import Prepared, Stored
from taffrail._waiting import Signal
from taffrail.v1 import records_pb2 as wire

if TYPE_CHECKING:
    from taffrail._producer import Producer

OnDelivery: TypeAlias = Callable[[Stored | None, TaffrailError | None], object]
"""Callback that gets the place of a stored record and None, or None and the failure."""
Payload: TypeAlias = tuple[wire.Compression, bytes]


@dataclass(eq=False, slots=True)
class Batch:
    """Records for one partition. It takes more of them until it is sealed."""

    topic: str
    partition: int
    created: float
    youngest: float  # time of its last record, from which the delivery timeout counts
    records: list[Prepared] = field(default_factory=list)
    count: int = 0
    size: int = 0
    listeners: list[tuple[int, OnDelivery]] = field(default_factory=list)  # with a record's index
    reported: int = 0  # records whose failure reaches the application without `flush`
    sealed: bool = False
    awaited: bool = False
    expected_offset: int | None = None
    payload: Payload | None = None
    sequence: int | None = None
    maybe_stored: bool = False
    done: bool = False
    offset: int | None = None
    error: TaffrailError | None = None
    finished: Signal = field(default_factory=Signal)

    def place(self, index: int) -> Stored:
        offset = None if self.offset is None else self.offset + index
        return Stored(self.topic, self.partition, offset)

    def failure(self) -> TaffrailError | None:
        return self.error and _errors.with_outcome(self.error, self.error.maybe_stored)

    def listen(self, index: int, extra: "Extra") -> None:
        for at, end_span in enumerate(extra.spans, index):
            self.listeners.append((at, end_span))
        if extra.on_delivery is not None:
            self.listeners.append((index, extra.on_delivery))
            self.reported += 1


class Ticket:
    """Link from a call to its batch, once it has one. No constructor, which would cost a frame."""

    __slots__ = ("_batch", "_index", "_producer")

    _batch: Batch | None
    _index: int
    _producer: "Producer"


class Gate:
    """Verdict for a call that waits: accepted, refused, or withdrawn. The first one counts."""

    __slots__ = ("decided", "verdicts")

    def __init__(self) -> None:
        self.decided = Signal()
        self.verdicts: list[TaffrailError | None] = []  # an append is atomic without a lock

    def decide(self, refusal: TaffrailError | None) -> TaffrailError | None:
        """Proposes a verdict, and returns the one that counts. None accepts the records."""
        if not self.verdicts:
            self.verdicts.append(refusal)
            self.decided.notify()
        return self.verdicts[0]


@dataclass(slots=True)
class Extra:
    """Parts of an entry that most records lack."""

    on_delivery: OnDelivery | None = None
    spans: tuple[OnDelivery, ...] = ()  # one for each record
    gate: Gate | None = None
    whole: list[Prepared] | None = None  # a batch of their own; empty to only check the topic
    expected_offset: int | None = None
    compressed: Payload | None = None  # replaces `whole` if that is too large


Entry: TypeAlias = tuple[Ticket, str, Prepared, int | None, Extra | None]
"""Call of `send` or `append`, with topic and partition. With `whole`, the size is that of all."""


def count_of(entry: Entry) -> int:
    extra = entry[4]
    return 1 if extra is None or extra.whole is None else len(extra.whole)


def size_of(entry: Entry) -> int:
    return entry[2][4]


def gate_of(entry: Entry) -> Gate | None:
    return entry[4].gate if entry[4] else None
