# SPDX-License-Identifier: Apache-2.0
"""Consumers and readers of one client."""

from collections.abc import Sequence
from typing import TypedDict

from taffrail._connection import Connection
from taffrail._inbox import Inbox
from taffrail._settings import Start, Topics, start_position
from taffrail._subscription import Subscription
from taffrail._waiting import Steps
from taffrail.v1 import group_service_pb2 as groups


class MemberOptions(TypedDict, total=False):
    """Options of `consume`. The README describes them. Times are in seconds."""

    start: Start
    auto_commit: bool
    member_id: str
    rejoin_timeout: float
    release_timeout: float


class Members:
    """Source of a client's subscriptions. Thread-safe."""

    def __init__(self, connection: Connection, request_timeout: float, client_id: str) -> None:
        self._connection = connection
        self._request_timeout = request_timeout
        self._client_id = client_id
        self._subscriptions: set[Subscription] = set()

    def close(self, timeout: float | None = None) -> Steps[None]:
        for subscription in list(self._subscriptions):
            subscription.stop()
        for subscription in list(self._subscriptions):
            yield from subscription.close()

    def member(self, topics: Topics, group: str, options: MemberOptions) -> Subscription:
        if unknown := options.keys() - MemberOptions.__optional_keys__:
            raise TypeError(f"consume() has no option {unknown.pop()!r}")
        membership = groups.Membership(
            group_id=group,
            topics=[topics] if isinstance(topics, str) else topics,
            start=start_position(options.get("start", "earliest")),
            member_id=options.get("member_id"),
            rejoin_timeout_ms=int(options.get("rejoin_timeout", 0) * 1000),
            release_timeout_ms=int(options.get("release_timeout", 0) * 1000),
            client_id=self._client_id,
        )
        terms = groups.ConsumeOpen(membership=membership)
        return self._subscribe(terms, options.get("auto_commit", True))

    def reader(
        self, topic: str, start: Start, until_end: bool, partitions: Sequence[int]
    ) -> Subscription:
        reader = groups.TopicReader(
            topic=topic, start=start_position(start), until_end=until_end, partitions=partitions
        )
        terms = groups.ConsumeOpen(reader=reader)
        return self._subscribe(terms, False)

    def _subscribe(self, terms: groups.ConsumeOpen, auto_commit: bool) -> Subscription:
        timeout = self._request_timeout
        return Subscription(self._connection, terms, auto_commit, timeout, self._subscriptions)


class Controls:
    """Methods of a consumer that never wait. Any thread may call them."""

    _subscription: Subscription

    def assignment(self) -> list[tuple[str, int]]:
        """Returns the topics and numbers of the partitions that this member reads."""
        return self._subscription.assignment()

    def pause(self, topic: str, partition: int) -> bool:
        """Holds back a partition's records. Returns False if this member does not have it."""
        return self._subscription.change(topic, partition, Inbox.pause)

    def resume(self, topic: str, partition: int) -> bool:
        """Ends a pause. It also ends when the partition moves or the group is reset."""
        return self._subscription.change(topic, partition, Inbox.resume)

    def seek(self, topic: str, partition: int, offset: int) -> bool:
        """Continues a partition at an offset. The group's committed position never moves back."""
        self._subscription.refuse_with_transactions("seek")
        if not 0 <= offset < 1 << 63:
            raise ValueError(f"the offset must not be negative, but is {offset}")
        return self._subscription.change(topic, partition, lambda to, each: to.seek(each, offset))

    def stop(self) -> None:
        """Ends the loop after the current record. Safe in a signal handler."""
        self._subscription.stop()
