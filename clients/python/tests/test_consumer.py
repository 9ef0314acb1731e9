# SPDX-License-Identifier: Apache-2.0
"""Tests wrong use, signals and the end of consumers with threads."""

import asyncio
import json
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from consumer_case import NODE, ConsumerCase

import taffrail


class ConsumerTest(ConsumerCase):
    def setUp(self):
        super().setUp()
        self.client = self.enterContext(taffrail.connect(NODE))

    def consume(self, **options):
        return self.client.consume(self.topic, self.topic, **options)

    def test_a_handler_that_would_not_do_its_work_commits_nothing(self):
        def generator(record):
            yield record

        def wrong_delay(_):
            raise taffrail.RetryLater("soon")

        hidden = lambda _: asyncio.sleep(0), lambda each: generator(each), wrong_delay
        terms = {"on_failure": "skip", "attempts": 1}
        with self.consume() as consumer, self.assertLogs("taffrail"):
            for handler in asyncio.sleep, generator, None, lambda: None, *hidden:
                self.assertRaises(TypeError, consumer.run, handler, **terms)
                self.assertRaises(TypeError, consumer.process, handler, concurrency=2, **terms)
                self.assertRaises(TypeError, consumer.process_batches, handler, max_wait=0, **terms)
            self.assertEqual([0, 1, 2], [each.offset for each in consumer.poll(3, 60)])
        self.assert_leaves_at(0)

    def test_wrong_arguments_are_refused_at_once(self):
        consumer = self.consume()
        for use in (
            lambda: self.consume(auto_commit="false"),
            lambda: self.consume(on_revoked=asyncio.sleep),
            lambda: self.consume(release_timeout=float("nan")),
            lambda: self.consume(start=5),
            lambda: self.consume(auto_commit=False).process(print),
            lambda: self.client.consume([], "group"),
            lambda: self.client.read(self.topic, partitions=[-1]),
            lambda: consumer.poll(timeout=-1),
            lambda: consumer.poll(1.0),
            lambda: consumer.batches(0),
            lambda: consumer.commit([]),
            lambda: consumer.pause(self.topic, "0"),
            lambda: consumer.process(print, concurrency=0),
        ):
            self.assertRaises((TypeError, ValueError), use)
        with self.assertLogs("taffrail") as logs:
            self.assertFalse(consumer.seek(self.topic, 0, 1))
        self.assertIn("on_assigned", logs.output[0])

    def test_a_second_loop_and_a_closed_consumer_raise(self):
        consumer = self.consume()
        for _ in consumer:
            self.assertRaisesRegex(RuntimeError, "another loop", list, consumer)
            break
        for use in consumer.poll, consumer.commit, lambda: list(consumer):
            self.assertRaisesRegex(taffrail.TaffrailError, "the consumer is closed", use)

    def test_in_a_block_a_record_that_a_loop_has_left_comes_again(self):
        with self.consume() as consumer:
            next(each for each in consumer if each.offset == 1)
            self.assertEqual(1, next(iter(consumer)).offset)
            stats = json.loads(json.dumps(consumer.stats()))
            self.assertEqual([True, 1, 2], [stats[k] for k in ("healthy", "processed", "lag")])
        self.assert_leaves_at(1)

    def stopped(self, **options):
        consumer = self.consume(auto_commit=False, **options)
        for _ in consumer:
            consumer.stop()
        return consumer

    def test_a_stopped_member_stays_until_its_commit(self):
        consumer = self.stopped()
        self.assertTrue(consumer.commit())
        self.assert_leaves_at(1)
        self.assertTrue(consumer.commit())

    def test_a_stopped_member_leaves_for_its_successor_or_after_the_release_timeout(self):
        with self.assertLogs("taffrail") as logs:
            first = self.stopped(release_timeout=600)
            self.stopped(release_timeout=1)
            self.assert_leaves_at(0)
        self.assertRaisesRegex(taffrail.TaffrailError, "consumer is closed", first.commit)
        self.assertIn("neither commit() nor close()", str(logs.output))

    def test_concurrent_handlers_may_close_the_client_but_not_commit(self):
        consumer, together = self.consume(release_timeout=600), threading.Barrier(3, timeout=60)

        def handle(record):
            self.assertRaises(ValueError, consumer.commit)
            together.wait()
            if record.offset:
                self.client.close()

        consumer.process(handle, concurrency=3, on_failure="stop", attempts=1)
        self.assert_leaves_at(1)

    def test_a_signal_handler_may_close_the_client(self):
        before = signal.signal(signal.SIGUSR1, lambda *_: self.client.close())
        self.addCleanup(signal.signal, signal.SIGUSR1, before)
        for record in self.consume(release_timeout=600):
            if record.offset == 1:
                signal.raise_signal(signal.SIGUSR1)
        self.assert_leaves_at(1)

    def test_an_exit_in_a_worker_reaches_the_caller(self):
        with self.assertRaises(SystemExit):
            self.consume().process(lambda each: each.offset == 1 and sys.exit(), concurrency=2)
        self.assert_leaves_at(1)

    def test_on_assigned_is_repeated_on_request_and_another_error_ends_the_consumer(self):
        errors = [KeyError(), taffrail.RetryLater(0.01)]

        def on_assigned(_):
            raise errors.pop()

        with self.consume(on_assigned=on_assigned, on_revoked=self.fail) as consumer:
            self.assertRaises(KeyError, consumer.poll, 1, 60)
            self.assert_leaves_at(0)

    def test_a_commit_in_on_revoked_leaves_out_a_failed_batch(self):
        def handle(_):
            consumer.stop()
            raise taffrail.RetryLater(600)

        consumer = self.consume(on_revoked=lambda _: consumer.commit())
        consumer.process_batches(handle, max_wait=0)
        self.assert_leaves_at(0)

    def test_a_start_beyond_the_end_is_an_error_and_commits_nothing(self):
        consumer = self.consume(on_assigned=lambda partitions: dict.fromkeys(partitions, 4))
        self.assertRaisesRegex(taffrail.TaffrailError, "OFFSET_OUT_OF_RANGE", consumer.poll, 1, 60)
        self.assert_leaves_at(0)

    def test_a_seek_may_reach_the_end_but_not_pass_it(self):
        def on_assigned(_):
            with self.assertRaisesRegex(taffrail.TaffrailError, "OFFSET_OUT_OF_RANGE"):
                consumer.seek(self.topic, 0, 4)
            self.assertTrue(consumer.seek(self.topic, 0, 3))
            self.judge.send(self.topic, "d")

        with self.consume(on_assigned=on_assigned) as consumer:
            self.assertEqual([b"d"], [each.value for each in consumer.poll(1, 60)])
        self.assert_leaves_at(3)

    def test_a_pool_that_reads_ahead_is_logged(self):
        consumer = self.consume()
        with self.assertLogs("taffrail") as logs, ThreadPoolExecutor() as pool:
            pool.map(lambda _: consumer.stop(), consumer)
        self.assertIn("reads ahead", logs.output[0])

    def test_latest_is_the_end_at_the_call(self):
        reader = self.client.read(self.topic, "latest")
        self.judge.send(self.topic, "d").result()
        self.assertEqual(b"d", next(iter(reader)).value)
