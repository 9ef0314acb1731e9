# SPDX-License-Identifier: Apache-2.0
"""Start of partitions at the offsets that on_assigned or `seek` names."""

from collections.abc import Mapping, Sequence

from taffrail import _checks
from taffrail._errors import TaffrailError
from taffrail._partition import Partition, TopicPartition
from taffrail._subscription import Subscription
from taffrail._waiting import Process, Steps, in_thread, result_of


def start_at(
    subscription: Subscription, assigned: Sequence[Partition], result: object
) -> Steps[list[Partition]]:
    """Seeks, and returns the partitions whose start cannot be checked at present.

    A seek commits its offset. Beyond the log's end, the group would skip the next records.
    """
    starts = _parse(assigned, result)
    if starts:
        subscription.refuse_with_transactions("seek")
    ahead = [each for each, offset in starts.items() if offset > each.stored.offset]
    ends = (yield from result_of(in_thread(lambda: subscription.find_ends(ahead)))) if ahead else []
    unchecked = []
    for partition, end in zip(ahead, ends, strict=True):
        if end is None:
            unchecked.append(partition)
            del starts[partition]
        elif starts[partition] > end:
            raise _beyond_end(partition, starts[partition], end)
    with subscription.lock:
        for partition, offset in starts.items():
            if not (partition.lost or partition.revoked or offset == partition.taken.offset):
                subscription.inbox.seek(partition, offset)
    return unchecked


def check_seek(subscription: Subscription, key: TopicPartition, offset: int) -> None:
    """Refuses an offset beyond the log's end. Blocks only if it is beyond the known end."""
    Process.require(subscription.connection.forks)
    partition = subscription.inbox.partitions.get(key)
    if partition is None or partition.revoked or subscription.over.is_set():
        return
    if offset <= max(partition.received.offset, partition.high_watermark or 0):
        return
    (end,) = subscription.find_ends([partition])
    if end is None:
        raise TaffrailError(f"cannot check whether {partition} has offset {offset}", "UNAVAILABLE")
    if offset > end:
        raise _beyond_end(partition, offset, end)


def _beyond_end(partition: Partition, offset: int, end: int) -> TaffrailError:
    message = (
        f"cannot continue at offset {offset}, because {partition} ends at {end}. "
        "Check whether that offset is from another cluster or a deleted topic"
    )
    return TaffrailError(message, "OUT_OF_RANGE", "OFFSET_OUT_OF_RANGE")


def _parse(assigned: Sequence[Partition], result: object) -> dict[Partition, int]:
    if not isinstance(result, Mapping):
        raise TypeError(f"on_assigned must return a dict or None, not {type(result).__name__}")
    by_key = {each.key: each for each in assigned}
    for key, offset in result.items():
        if key not in by_key:
            raise ValueError(f"on_assigned has returned {key!r}, but got {list(by_key)}")
        _checks.integer("offset", offset)
    return {by_key[key]: offset for key, offset in result.items()}
