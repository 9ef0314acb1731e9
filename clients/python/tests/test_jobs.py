# SPDX-License-Identifier: Apache-2.0
"""Tests that one record cannot stop, starve or use up other work."""

import asyncio
import contextlib
import math
import pickle
import threading
import time
from types import SimpleNamespace

from consumer_case import NODE, ConsumerCase

import taffrail
import taffrail.aio


class JobsTest(ConsumerCase):
    def setUp(self):
        super().setUp()
        self.runs, self.stop = [], threading.Event()

    def note(self, task):
        record, attempt = pickle.loads(pickle.dumps(task))
        self.runs.append((record.offset, attempt))
        if record.offset == 2:
            self.stop.set()

    def test_a_thread_learns_that_its_task_is_lost(self):
        def handle(task):
            self.runs.append(task.lost.wait(50))
            self.stop.set()
            self.note(task)

        self.judge.create_queue(self.topic, self.topic, timeout_ms=1000)
        with self.assertLogs("taffrail") as log:
            self.judge.work(self.topic, handle, stop=self.stop)
        self.assertEqual([True, (0, 1)], self.runs)
        self.assertIn("-0@0 is lost", log.output[0])
        self.assertIn("may have returned early", log.output[1])

    def test_a_lost_coroutine_is_cancelled_and_its_worker_continues(self):
        async def handle(task):
            if task.record.offset == 0:
                await asyncio.sleep(50)
            self.note(task)

        async def main():
            async with taffrail.aio.connect(NODE) as client:
                await client.work(self.topic, handle, stop=self.stop)

        self.judge.create_queue(self.topic, self.topic, timeout_ms=1000, backoff_ms=10_000)
        with self.assertLogs("taffrail"):
            asyncio.run(main())
        self.assertNotIn((0, 1), self.runs)

    def test_a_handler_that_returns_at_its_loss_runs_again(self):
        async def handle(task):
            if task.attempt > 1:
                self.runs.append(task.record.offset)
                if len(self.runs) == 3:
                    self.stop.set()
                return
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(50)

        async def main():
            async with taffrail.aio.connect(NODE) as client, asyncio.timeout(40):
                await client.work(self.topic, handle, 3, stop=self.stop)

        self.judge.create_queue(self.topic, self.topic, timeout_ms=1000, backoff_ms=200)
        with self.assertLogs("taffrail"):
            asyncio.run(main())
        self.assertCountEqual([0, 1, 2], self.runs)

    def test_a_wrong_outcome_spends_an_attempt_and_ends_no_worker(self):
        def handle(task):
            if task.attempt == 1:
                raise taffrail.RetryLater(math.nan)
            return taffrail.Reject() if task.attempt == 2 else self.note(task)

        self.judge.create_queue(self.topic, self.topic, backoff_ms=1)
        with self.assertLogs("taffrail"):
            self.judge.work(self.topic, handle, 3, stop=self.stop)
        self.assertIn((2, 3), self.runs)
        self.assertIsNone(taffrail.RetryLater(-1).seconds)

    def test_a_stop_before_the_first_response_spends_no_attempt(self):
        self.judge.create_queue(self.topic, self.topic)
        for looks in 0, 1, 1, 1, 1:
            answers = iter([False] * looks)
            stop = SimpleNamespace(is_set=lambda answers=answers: next(answers, True))
            self.judge.work(self.topic, self.note, 3, stop=stop)
        self.judge.work(self.topic, self.note, stop=self.stop)
        self.assertEqual({1}, {attempt for _, attempt in self.runs})

    def test_a_rejected_record_of_a_list_leaves_the_others_their_attempts(self):
        def handle(records):
            self.runs.append(offset := records[0].offset)
            if offset < 2:
                raise OSError() if offset else taffrail.Reject()
            consumer.stop()

        self.judge.create_topic(dead := f"{self.topic}.dead", 1)
        with self.judge.consume(self.topic, self.topic) as consumer, self.assertLogs("taffrail"):
            consumer.process_batches(handle, max_records=3, attempts=4, backoff=0, dead_letter=dead)
        self.assertEqual([0, 0, 1, 1, 1, 2], self.runs)
        self.assertEqual(
            [b"a", b"b"], [each.value for each in self.judge.read(dead, until_end=True)]
        )

    def test_a_rejection_asks_for_a_dead_letter_topic(self):
        def reject(_):
            raise taffrail.Reject()

        with self.judge.consume(self.topic, self.topic) as consumer, self.assertLogs("taffrail"):
            self.assertRaisesRegex(ValueError, "dead_letter=", consumer.process, reject)
        self.assert_leaves_at(0)

    def cut_off(self, loop):
        """Cancels a loop whose handlers then return."""

        async def main():
            async def handle(_):
                begun.set()
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.sleep(50)

            begun = asyncio.Event()
            async with taffrail.aio.connect(NODE) as client:
                task = asyncio.create_task(loop(client, handle))
                await begun.wait()
                task.cancel()
                await asyncio.wait([task])

        asyncio.run(main())

    def test_a_cancelled_consumer_commits_nothing_for_handlers_that_return(self):
        name = self.topic
        self.cut_off(lambda client, each: client.consume(name, name).process(each, concurrency=3))
        self.assert_leaves_at(0)

    def test_a_cancelled_worker_releases_the_tasks_of_handlers_that_return(self):
        self.judge.create_queue(self.topic, self.topic)
        self.cut_off(lambda client, handle: client.work(self.topic, handle))
        deadline = time.monotonic() + 30
        stop = SimpleNamespace(is_set=lambda: len(self.runs) == 3 or time.monotonic() > deadline)
        self.judge.work(self.topic, self.note, stop=stop)
        self.assertCountEqual([(0, 1), (1, 1), (2, 1)], self.runs)
