# SPDX-License-Identifier: Apache-2.0
"""Tests unusual calls that work with the first release, and so must keep working."""

import asyncio
import contextlib
import enum
import math
import unittest
from collections.abc import AsyncGenerator
from concurrent.futures import Future
from decimal import Decimal

from consumer_case import NODE, ConsumerCase

import taffrail
import taffrail.aio


class ReleasedTest(ConsumerCase):
    def test_none_stands_for_false_or_empty(self):
        client, topic = self.judge, self.topic
        client.create_topic(f"{topic}-2", None, replicas=None, config=None, exist_ok=None)
        client.transactional_producer(topic, name=None)
        self.assertEqual(0, next(iter(client.read(topic, until_end=None, partitions=None))).offset)
        next(iter(client.consume(topic, topic, auto_commit=None, member_id=None)))
        client.reset_group(topic, "latest", topic=None)
        self.assert_leaves_at(3)

    def test_a_name_may_be_bytes_or_a_subclass_of_str(self):
        for name in self.topic.encode(), enum.Enum("Topics", {"ONE": self.topic}, type=str).ONE:
            with taffrail.connect(NODE) as client:
                client.create_topic(name, config={"retention.ms": b"3600000"}, exist_ok="yes")
                client.send(name, memoryview(b"d"), key=name, headers=[iter((name, name))])
                client.append(name, [taffrail.NewRecord(bytearray(b"e"))])
                with client.transactional_producer(self.topic, name=name).transaction() as tx:
                    tx.send(name, "f")
                values = [record.value for record in client.read(name, until_end=True)]
                self.assertEqual([b"d", b"e", b"f"], values[-3:])
                self.assertEqual(0, next(iter(client.consume([name], name))).offset)

    def test_a_limit_may_be_any_kind_of_number(self):
        limits = {"buffer_bytes": math.inf, "batch_bytes": 0.1 * 2**20, "linger": False}
        with taffrail.connect(NODE, delivery_timeout=Decimal(100), **limits) as client:
            client.send(self.topic, "d").result(math.inf)
            for limit in math.inf, 1e6, 10**30:
                lists = client.read(self.topic, until_end=True).batches(limit)
                self.assertEqual(4, sum(map(len, lists)))
            consumer = client.consume(self.topic, self.topic, release_timeout=Decimal(60))
            consumer.run(lambda _: consumer.stop(), attempts=10**30)

    def test_a_commit_after_the_end_succeeds_if_all_is_committed(self):
        consumer = self.judge.consume(self.topic, self.topic, auto_commit=False)
        for _ in consumer:
            consumer.commit()
            break
        consumer.commit()
        self.assert_leaves_at(1)

    def test_the_group_of_a_stopped_member_can_be_deleted(self):
        consumer = self.judge.consume(self.topic, self.topic, auto_commit=False)
        for _ in consumer:
            consumer.stop()
        self.judge.delete_group(self.topic)

    def test_in_run_a_pause_renews_the_attempts_and_a_handler_may_return_a_future(self):
        def handle(record):
            offsets.append(record.offset)
            if len(offsets) < 5:
                consumer.pause(self.topic, 0)
                consumer.resume(self.topic, 0)
                raise OSError
            consumer.stop()
            return Future()

        offsets, consumer = [], self.judge.consume(self.topic, self.topic)
        consumer.run(handle, backoff=0)
        self.assertEqual([0] * 5, offsets)


class ReleasedAioTest(ConsumerCase, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client = await self.enterAsyncContext(taffrail.aio.connect(NODE))

    def consume(self, **options):
        return self.client.consume(self.topic, self.topic, **options)

    async def time_out(self, records):
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(None) as limit:
                async for record in records:
                    if record.offset == 2:
                        limit.reschedule(0)

    async def test_a_commit_right_after_break_covers_the_last_record(self):
        consumer = self.consume(auto_commit=False)
        async for record in consumer:
            if record.offset == 1:
                break
        await consumer.commit()
        await asyncio.to_thread(self.assert_leaves_at, 2)

    async def test_an_iterator_has_the_methods_of_a_generator(self):
        lists = self.consume().batches(1)
        self.assertIsInstance(lists, AsyncGenerator)
        self.assertEqual([0, 1], [(await lists.asend(None))[0].offset for _ in range(2)])
        with self.assertRaises(KeyError):
            await lists.athrow(KeyError())
        self.assert_leaves_at(1)

    async def test_after_a_time_out_a_member_leaves_at_aclose(self):
        async with contextlib.aclosing(aiter(self.consume())) as records:
            await self.time_out(records)
        self.assert_leaves_at(3)

    async def test_after_a_time_out_a_member_leaves_when_it_is_dropped(self):
        await self.time_out(self.consume())
        await asyncio.to_thread(self.assert_leaves_at, 3)

    async def test_after_a_time_out_a_member_leaves_when_it_stays_unused(self):
        consumer = self.consume(release_timeout=1)
        await self.time_out(consumer)
        await asyncio.to_thread(self.assert_leaves_at, 3)

    async def test_after_a_time_out_a_member_leaves_for_its_successor(self):
        first = self.consume(release_timeout=600)
        await self.time_out(first)
        await self.client.send(self.topic, "d")
        async with asyncio.timeout(60):
            self.assertEqual(3, (await anext(aiter(self.consume()))).offset)
        await asyncio.to_thread(self.assert_leaves_at, 3)

    async def test_the_result_of_a_handler_may_be_awaitable_as_the_rows_of_some_orms_are(self):
        async def handle(_):
            consumer.stop()
            return self.client

        consumer = self.consume()
        await consumer.run(handle)
        self.assert_leaves_at(1)
