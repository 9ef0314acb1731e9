# SPDX-License-Identifier: Apache-2.0
"""Client for asyncio. It has the names of `taffrail.Client`, which describes them."""

import contextlib
from collections.abc import AsyncIterator, Generator, Mapping, Sequence
from typing import Self, Unpack

import grpc

from taffrail._aio_consumer import Consumer, Reader
from taffrail._members import MemberOptions
from taffrail._outbox import Batch
from taffrail._producer import Producer
from taffrail._records import Data, Headers, NewRecord, Stored, prepare
from taffrail._session import Session
from taffrail._settings import Options, Start, Topics
from taffrail._transactions import Transaction, Writer
from taffrail._waiting import run_async
from taffrail.v1.admin_service_pb2 import TopicDescription, TopicSummary
from taffrail.v1.group_service_pb2 import DescribeGroupResponse, GroupSummary

__all__ = [
    "Client",
    "Consumer",
    "Delivery",
    "Reader",
    "Transaction",
    "TransactionalProducer",
    "connect",
]


def connect(bootstrap: str | None = None, **options: Unpack[Options]) -> "Client":
    """Returns a client that connects in `async with`, or when it is awaited."""
    return Client(Session(bootstrap, options))


class Delivery:
    """Record that is being sent."""

    __slots__ = ("_batch", "_index", "_producer")

    def __init__(self, producer: Producer, batch: Batch, index: int) -> None:
        self._producer, self._batch, self._index = producer, batch, index

    async def result(self, timeout: float | None = None) -> Stored:
        return await run_async(self._producer.result(self._batch, self._index, timeout))


class TransactionalProducer:
    """Source of transactions. With a consumer, use it only in the task of that one's loop."""

    def __init__(self, writer: Writer) -> None:
        self._writer = writer

    async def fence(self) -> None:
        await run_async(self._writer.fence())

    @contextlib.asynccontextmanager
    async def transaction(self) -> AsyncIterator[Transaction]:
        transaction = Transaction()
        try:
            yield transaction
        except BaseException:
            self._writer.abort(transaction)
            raise
        await run_async(self._writer.commit(transaction))

    async def close(self) -> None:
        await run_async(self._writer.close())


class Client:
    """Connection to a cluster, for all tasks. Use it in `async with`."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._producer = session.producer

    def __await__(self) -> Generator[object, None, Self]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> Self:
        await run_async(self._session.open())
        return self

    async def __aexit__(self, *failure: object) -> None:
        await self.close()

    async def send(
        self,
        topic: str,
        value: Data | None,
        *,
        key: Data | None = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> Delivery:
        producer = self._producer
        record = prepare(value, key, headers, timestamp_ms)
        added = producer.offer(topic, record, partition)
        if added is None:
            added = await run_async(producer.send(topic, record, partition))
        return Delivery(producer, *added)

    async def append(
        self,
        topic: str,
        records: Sequence[NewRecord],
        *,
        partition: int = 0,
        expected_offset: int | None = None,
    ) -> Stored:
        return await run_async(self._producer.append(topic, records, partition, expected_offset))

    async def flush(self) -> None:
        await run_async(self._producer.flush())

    def consume(self, topics: Topics, group: str, **options: Unpack[MemberOptions]) -> Consumer:
        return Consumer(self._session.members.member(topics, group, options), self._producer)

    def transactional_producer(
        self, group: str | Consumer, *, name: str = "", timeout: float = 10
    ) -> TransactionalProducer:
        return TransactionalProducer(self._session.writer(group, name, timeout))

    def read(
        self,
        topic: str,
        start: Start = "earliest",
        *,
        until_end: bool = False,
        partitions: Sequence[int] = (),
    ) -> Reader:
        return Reader(self._session.members.reader(topic, start, until_end, partitions))

    async def create_topic(
        self,
        topic: str,
        partitions: int = 0,
        *,
        replicas: int = 0,
        config: Mapping[str, str] | None = None,
        exist_ok: bool = False,
    ) -> None:
        await run_async(
            self._session.create_topic(topic, partitions, replicas, config or {}, exist_ok)
        )

    async def add_partitions(self, topic: str, total: int) -> None:
        await run_async(self._session.add_partitions(topic, total))

    async def delete_topic(self, topic: str) -> None:
        await run_async(self._session.delete_topic(topic))

    async def list_topics(self) -> list[TopicSummary]:
        return await run_async(self._session.list_topics())

    async def describe_topic(self, topic: str) -> TopicDescription:
        return await run_async(self._session.describe_topic(topic))

    async def list_groups(self) -> list[GroupSummary]:
        return await run_async(self._session.list_groups())

    async def describe_group(self, group: str) -> DescribeGroupResponse:
        return await run_async(self._session.describe_group(group))

    async def reset_group(self, group: str, to: Start, *, topic: str = "") -> None:
        await run_async(self._session.reset_group(group, to, topic))

    async def delete_group(self, group: str) -> None:
        await run_async(self._session.delete_group(group))

    def open_channel(self) -> grpc.Channel:
        return self._session.connection.open_channel()

    async def close(self) -> None:
        await run_async(self._session.close())
