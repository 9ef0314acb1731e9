# SPDX-License-Identifier: Apache-2.0
"""Tests of the calls about single jobs."""

import asyncio
import os
import threading
from datetime import UTC, datetime

from consumer_case import NODE, ConsumerCase

import taffrail
import taffrail.aio
from taffrail.v1 import admin_service_pb2 as admin
from taffrail.v1.admin_service_pb2_grpc import AdminServiceStub


class SingleJobsTest(ConsumerCase):
    def setUp(self):
        super().setUp()
        self.queue = self.topic
        self.judge.create_queue(self.queue, self.topic)

    def test_append_puts_no_key_into_another_partition_than_send_does(self):
        self.judge.create_topic(wide := self.topic + "-wide", 2)
        records = [taffrail.NewRecord("v", key="k")]
        with self.assertRaisesRegex(taffrail.TaffrailError, "give partition"):
            self.judge.append(wide, records)
        self.assertEqual(1, self.judge.append(wide, records, partition=1).partition)

    def test_jobs_are_changed_by_key_or_state(self):
        client, queue = self.judge, self.queue
        for number in range(230):
            client.send(self.topic, "later", key=str(number % 2), deliver_after="1h")
        client.flush()
        self.assertEqual([True] * 115, [bool(each) for each in client.cancel_tasks(queue, key="0")])
        self.assertEqual([], client.cancel_tasks(queue, key="0"))
        self.assertEqual(115, len(client.retry_tasks(queue, "delayed")))
        self.assertEqual([], client.list_tasks(queue, "delayed"))
        self.assertRaises(TypeError, client.cancel_tasks, queue)
        self.assertRaises(TypeError, client.cancel_tasks, queue, "waiting", key=None)

    def test_a_reader_starts_at_stored_offsets_and_tells_when_it_has_caught_up(self):
        client, seen = self.judge, []

        def caught_up():
            seen.append("caught up")
            client.send_and_wait(self.topic, "new")

        for record in client.read(self.topic, {0: 1}, on_caught_up=caught_up):
            seen.append(record.offset)
            if record.value == b"new":
                break
        self.assertEqual([1, 2, "caught up", 3], seen)
        with self.assertRaisesRegex(taffrail.TaffrailError, "ends at 4"):
            list(client.read(self.topic, {0: 5}))
        with self.assertRaisesRegex(taffrail.TaffrailError, "created again"):
            list(client.read(self.topic, {0: 1}, topic_id="00000000-0000-0000-0000-000000000001"))
        self.assertRaises(ValueError, client.read, self.topic, partitions=())
        request = admin.DeleteRecordsRequest(
            targets=[{"partition": {"topic": self.topic}, "before_offset": 2}]
        )
        with client.open_channel() as channel:
            AdminServiceStub(channel).DeleteRecords(request)
        with self.assertRaisesRegex(taffrail.TaffrailError, "begins at 2"):
            list(client.read(self.topic, {0: 1}))
        with self.assertRaisesRegex(taffrail.TaffrailError, "OFFSET_OUT_OF_RANGE.*begins at 2"):
            list(client.read(self.topic, 1, until_end=True))

    def test_a_job_is_named_by_the_result_of_send(self):
        client, queue, stop, seen = self.judge, self.queue, threading.Event(), []
        job = client.send(self.topic, "later", deliver_after="1h").result()
        for unread in client.list_tasks(queue, "unread", limit=3):
            self.assertTrue(client.cancel_task(queue, unread.name))
        self.assertGreater(client.describe_task(queue, job).due, datetime.now(UTC))
        self.assertIn("no dead letter", client.redrive_task(queue, job).cause)
        self.assertFalse(client.discard_task(queue, job))
        self.assertTrue(client.retry_task(queue, f"{self.topic}/0/3").changed)

        def look(task):
            seen.append((task.record.value, client.describe_task(queue, task.record).worker))
            stop.set()

        client.work(queue, look, stop=stop)
        self.assertEqual(b"later", seen[0][0])
        self.assertTrue(seen[0][1].endswith(f":{os.getpid()}"))
        ended = client.describe_task(queue, job)
        self.assertEqual(("done", None), (ended.state, ended.attempts))

    def test_a_job_of_a_transaction_is_found_by_its_key(self):
        with self.judge.transactional_producer(self.topic + "-tx").transaction() as tx:
            tx.send(self.topic, "later", key="order-17", deliver_after="1h")
        while not (found := self.judge.find_tasks(self.queue, "order-17")):
            pass  # until the commit has reached the partition
        self.assertEqual(["delayed"], [job.state for job in found])
        self.assertEqual("order-17", found[0].key_text)
        self.assertFalse(self.judge.cancel_task(self.queue, found[0].name, key="order-18"))
        self.assertTrue(self.judge.cancel_task(self.queue, found[0].name, key="order-17"))

    def test_a_queue_is_paused_and_limited(self):
        async def control():
            async with await taffrail.aio.connect(NODE) as client:
                await client.pause_queue(self.queue)
                await client.limit_queue(self.queue, 2.5)

        asyncio.run(control())
        found = self.judge.describe_queue(self.queue)
        self.assertEqual((True, 2.5), (found.paused, found.rate_per_second))
        self.judge.resume_queue(self.queue)
        self.judge.limit_queue(self.queue, None)
        found = self.judge.describe_queue(self.queue)
        self.assertEqual((False, 0), (found.paused, found.rate_per_second))
        self.assertRaisesRegex(ValueError, "per_second", self.judge.limit_queue, self.queue, 0)

    def test_a_job_may_be_due_after_the_retention(self):
        for _ in range(2):  # before and after the topic is known
            job = self.judge.send(self.topic, "late", deliver_after="60d").result()
            self.assertEqual("delayed", self.judge.describe_task(self.queue, job).state)
