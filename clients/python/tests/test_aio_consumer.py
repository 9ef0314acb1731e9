# SPDX-License-Identifier: Apache-2.0
"""Tests how consumers live with the event loop and with cancellation."""

import asyncio
import contextlib
import threading
import time
import unittest
from unittest import mock

from consumer_case import NODE, ConsumerCase

import taffrail.aio
from taffrail._calls import SLICE_SECONDS
from taffrail._subscription import Subscription


class AioConsumerTest(ConsumerCase, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client = await self.enterAsyncContext(taffrail.aio.connect(NODE))

    def consume(self, **options):
        return self.client.consume(self.topic, self.topic, **options)

    async def leaves_at(self, offset):
        await asyncio.to_thread(self.assert_leaves_at, offset)

    async def test_waits_that_time_out_lose_no_record(self):
        consumer = self.consume()
        with self.assertRaises(TimeoutError):
            await asyncio.wait_for(consumer.poll(4, 600), 0.2)
        records = aiter(consumer)
        self.assertEqual([0, 1, 2], [(await anext(records)).offset for _ in range(3)])
        with self.assertRaises(TimeoutError):
            await asyncio.wait_for(anext(records), 0.01)
        with self.assertRaises(TimeoutError):
            async with asyncio.timeout(0.01):
                async for _ in consumer:
                    self.fail()
        await self.client.send(self.topic, "d")
        self.assertEqual(3, (await anext(records)).offset)
        await records.aclose()
        await self.leaves_at(3)

    async def test_break_leaves_the_group(self):
        consumer = self.consume()
        async for record in consumer:
            if record.offset == 1:
                break
        with self.assertRaisesRegex(taffrail.TaffrailError, "the consumer is closed"):
            await anext(aiter(consumer))
        await self.leaves_at(1)

    async def test_a_member_leaves_with_its_cancelled_task(self):
        async def loop():
            async for record in self.consume():
                if record.offset == 2:
                    task.cancel()

        await asyncio.wait([task := asyncio.create_task(loop())])
        await self.leaves_at(3)

    async def test_a_cancellation_reaches_concurrent_handlers(self):
        async def handle(record):
            if record.offset == 2:
                task.cancel()
            if record.offset == 1:
                await asyncio.Future()

        task = asyncio.create_task(self.consume().process(handle, concurrency=3))
        await asyncio.wait([task])
        self.assertTrue(task.cancelled())
        await self.leaves_at(1)

    async def test_a_handler_may_close_the_client_through_another_task(self):
        async def handle(record):
            if record.offset == 1:
                await asyncio.gather(self.client.close())

        revoked = asyncio.Queue()
        await self.consume(release_timeout=600, on_revoked=revoked.put).process(handle)
        self.assertEqual([(self.topic, 0)], revoked.get_nowait())
        await self.leaves_at(1)

    async def test_other_tasks_run_between_plain_handlers_in_every_form(self):
        def handle(record):
            events.append(record.offset)
            asyncio.get_running_loop().call_soon(events.append, "other")
            time.sleep(2 * SLICE_SECONDS)
            if record.offset == 2:
                consumer.stop()

        async def loop():
            async for record in consumer:
                handle(record)

        async def poll():
            while records := await consumer.poll(1, 60):
                handle(*records)

        forms = (
            loop,
            poll,
            lambda: consumer.process(handle, on_failure="stop"),
            lambda: consumer.process_batches(lambda each: handle(*each), max_records=1),
        )
        for number, form in enumerate(forms):
            events, consumer = [], self.client.consume(self.topic, f"{self.topic}-{number}")
            await form()
            self.assertEqual([0, "other", 1, "other", 2], events[:5], number)

    async def test_a_reader_from_latest_holds_back_later_records_and_not_the_loop(self):
        def delayed(*arguments):
            may_open.wait(60)
            return consume(*arguments)

        async def transact():
            async with client.transactional_producer(self.topic).transaction() as transaction:
                transaction.send(self.topic, "e")

        may_open, consume = threading.Event(), Subscription._consume
        self.enterContext(mock.patch.object(Subscription, "_consume", delayed))
        self.enterContext(mock.patch("taffrail._latest._HOLD_SECONDS", 60))
        async with taffrail.aio.connect(NODE) as client, asyncio.timeout(60):
            records = aiter(client.read(self.topic, "latest"))
            asyncio.get_running_loop().call_later(0.3, may_open.set)
            await client.send(self.topic, "d")
            await transact()
            self.assertEqual({b"d", b"e"}, {(await anext(records)).value for _ in range(2)})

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
        await consumer.process(handle)
        self.assert_leaves_at(1)
