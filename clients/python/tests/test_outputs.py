# SPDX-License-Identifier: Apache-2.0
"""Tests that an input is finished only after its output is stored."""

import asyncio
import contextlib
import contextvars
import itertools
import operator
import queue
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from consumer_case import NODE, ConsumerCase

import taffrail
import taffrail.aio
from taffrail._outputs import after_outputs
from taffrail.v1.group_service_pb2 import ConsumeRequest


def on_another_thread(call, *arguments):
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(call, *arguments).result()


def raise_it(_, error):
    raise error


class OutputsCase(ConsumerCase):
    """The output topic is compacted, so the broker refuses records without a key."""

    def setUp(self):
        super().setUp()
        self.out = f"{self.topic}-out"
        self.judge.create_topic(self.out, 1, config={"cleanup.policy": "compact"})

    def commit_only_at_the_end(self):
        """Keeps a slow machine from committing between the three records."""
        for module in "_consumer", "_handlers":
            self.enterContext(mock.patch(f"taffrail.{module}.TURN_SECONDS", 100))

    def consume(self, **options):
        return self.client.consume(self.topic, group=self.topic, **options)


class OutputsTest(OutputsCase):
    def setUp(self):
        super().setUp()
        self.client = taffrail.connect(NODE, linger=80)
        self.addCleanup(self.close)

    def close(self):
        with contextlib.suppress(taffrail.TaffrailError):
            self.client.close()

    def forward(self, send):
        with self.consume() as consumer:
            for record in consumer:
                send(record)
                if record.offset == 2:
                    consumer.stop()

    def forward_fails(self, send):
        self.assertRaisesRegex(taffrail.TaffrailError, "is not committed", self.forward, send)
        self.assert_leaves_at(0)

    def flush_fails(self):
        self.assertRaises(taffrail.TaffrailError, self.client.flush)

    def test_an_outage_does_not_hold_up_a_stopped_loop(self):
        is_over = threading.Event()
        self.addCleanup(is_over.set)

        def wait_for_the_end(_):
            is_over.wait()

        self.enterContext(mock.patch("taffrail._subscription._LEAVE_SECONDS", 0.1))
        self.enterContext(mock.patch("taffrail._outputs.Outputs.wait", wait_for_the_end))
        loop = threading.Thread(
            target=self.forward, args=(lambda _: self.client.send(self.out, "x", key="k"),)
        )
        loop.start()
        loop.join(60)
        self.assertFalse(loop.is_alive())

    def test_the_recipe_of_the_manual(self):
        page = (Path(__file__).parents[3] / "docs/reference/clients.md").read_text()
        code = page.split("## Read, change and write")[1].split("```")[1].removeprefix("python")
        for name, own in (
            ("loud-orders", self.out),
            ("orders", self.topic),
            ("upper-case", self.topic),
        ):
            code = code.replace(name, own)
        self.judge.delete_topic(self.out)
        self.judge.create_topic(self.out, 1)
        program = threading.Thread(target=exec, args=(code, {"client": self.client}))
        program.start()
        with self.judge.read(self.out) as reader:
            values = [record.value for record in itertools.islice(reader, 3)]
        self.client.close()
        program.join()
        self.assertEqual([b"A", b"B", b"C"], values)
        self.assert_leaves_at(3)

    def test_the_last_commit_waits_for_the_outputs(self):
        self.forward(lambda record: self.client.send(self.out, record.value, key=record.value))
        self.assert_leaves_at(3)
        self.assertEqual(3, self.client.stats()["sent"])

    def test_a_stopped_loop_commits_nothing_after_an_unseen_failure(self):
        self.forward_fails(lambda record: self.client.send(self.out, record.value))
        self.assertRaises(taffrail.TaffrailError, self.client.close)

    def test_each_kind_of_loop_raises_the_failure_itself_after_stop(self):
        def handle(_):
            self.client.send(self.out, "no key")
            consumer.stop()

        loops = {
            "for": lambda: list(map(handle, consumer)),
            "batches": lambda: list(map(handle, consumer.batches())),
            "poll": lambda: (handle(consumer.poll(1, 50)), consumer.poll()),
            "process": lambda: consumer.process(handle),
            "concurrent": lambda: consumer.process(handle, concurrency=2),
            "process_batches": lambda: consumer.process_batches(handle, max_wait=0),
        }
        for name, loop in loops.items():
            with self.subTest(name), self.consume() as consumer:
                self.assertRaisesRegex(taffrail.TaffrailError, "is not committed", loop)
        self.assert_leaves_at(0)

    def test_a_loop_raises_the_failure_if_another_thread_closes_it(self):
        consumer = self.consume()
        closer = threading.Thread(target=consumer.close)
        with self.assertRaisesRegex(taffrail.TaffrailError, "is not committed"):
            for _ in consumer:
                self.client.send(self.out, "no key")
                consumer.stop()
                closer.start()
        closer.join()
        self.assert_leaves_at(0)

    def break_after_a_failure(self, consumer):
        self.commit_only_at_the_end()
        for record in consumer:
            if record.offset:
                on_another_thread(self.flush_fails)
                break
            self.client.send(self.out, "no key")

    def test_after_break_the_end_of_with_raises_the_failure(self):
        refusal = self.assertRaisesRegex(taffrail.TaffrailError, "is not committed")
        with refusal, self.consume() as consumer:
            self.break_after_a_failure(consumer)
        self.assert_leaves_at(0)

    def test_after_break_without_with_the_client_raises_the_failure(self):
        self.break_after_a_failure(self.consume())
        self.assertRaisesRegex(taffrail.TaffrailError, "is not committed", self.client.close)
        self.assert_leaves_at(0)

    def test_a_result_after_the_end_of_its_input_commits_nothing(self):
        def send(record):
            if not record.offset:
                kept.append(sender(self.client.send, self.out, "no key"))
            elif kept:
                self.assertRaises(taffrail.TaffrailError, kept.pop().result)

        def process():
            with self.consume() as consumer:
                consumer.process(lambda each: (send(each), each.offset == 2 and consumer.stop()))

        kept = []
        for sender in operator.call, on_another_thread:  # noqa: B007
            self.forward_fails(send)
            self.assertRaisesRegex(taffrail.TaffrailError, "is not committed", process)
            self.assert_leaves_at(0)

    def test_results_cover_all_inputs_before_a_commit_by_hand(self):
        with self.consume(auto_commit=False) as consumer:
            kept = [self.client.send(self.out, "no key") for _ in itertools.islice(consumer, 3)]
            for delivery in kept:
                self.assertRaises(taffrail.TaffrailError, delivery.result)
            self.assertTrue(consumer.commit())

    def test_a_record_outside_of_any_input_may_be_awaited_later(self):
        def send(record):
            if record.offset == 0:
                request.append(web.submit(self.client.send, self.out, "of a request").result())
            elif record.offset == 1:
                self.assertIsNotNone(web.submit(request[0].result).exception())

        self.commit_only_at_the_end()
        web, request = self.enterContext(ThreadPoolExecutor(1)), []
        self.forward(send)
        self.assert_leaves_at(3)

    def test_a_record_from_before_the_loop_may_be_awaited_in_it(self):
        self.commit_only_at_the_end()
        with self.consume() as consumer:
            early = self.client.send(self.out, "no key")
            for record in consumer:
                if record.offset == 1:
                    self.assertRaises(taffrail.TaffrailError, early.result)
                    consumer.stop()
        self.assert_leaves_at(2)

    def test_an_unseen_failure_ends_the_loop_but_not_the_next_one(self):
        with self.assertRaisesRegex(taffrail.TaffrailError, f"{self.out} have failed"):
            for record in self.consume():
                self.client.send(self.out, record.value)
        self.assert_leaves_at(0)
        self.forward(lambda record: None)
        self.assert_leaves_at(3)

    def test_an_unseen_failure_ends_concurrent_handlers(self):
        async def main():
            client = await taffrail.aio.connect(NODE)

            async def handle(record):
                await client.send(self.out, record.value)

            with self.assertRaisesRegex(taffrail.TaffrailError, "is not committed"):
                await client.consume(self.topic, group=self.topic).process(handle, concurrency=2)
            with contextlib.suppress(taffrail.TaffrailError):
                await client.close()

        asyncio.run(main())
        self.assert_leaves_at(0)

    def test_a_member_rejoins_before_it_waits_for_its_outputs(self):
        waits, requests = [], queue.SimpleQueue()
        outputs = SimpleNamespace(is_used=lambda: True, wait=lambda: waits.append(1))
        requests.put(ConsumeRequest(open={"paced": True}, commits=[{"topic": "t"}]))
        sent = after_outputs(requests, outputs, self.fail)
        self.assertEqual((ConsumeRequest(open={"paced": True}), []), (next(sent), waits))
        self.assertEqual((ConsumeRequest(commits=[{"topic": "t"}]), [1]), (next(sent), waits))

    def test_a_commit_by_hand_raises(self):
        with self.consume(auto_commit=False) as consumer:
            consumer.poll(max_records=3, timeout=50)
            self.client.send(self.out, "no key")
            self.assertRaisesRegex(taffrail.TaffrailError, "is not committed", consumer.commit)
        self.assert_leaves_at(0)

    def test_failures_that_the_program_has_seen_stop_nothing(self):
        def send(record):
            callback = (lambda *_: None) if record.offset == 2 else None
            delivery = self.client.send(self.out, "no key", on_delivery=callback)
            if record.offset < 2:
                see = delivery.result if record.offset else self.client.flush
                self.assertRaises(taffrail.TaffrailError, see)

        self.forward(send)
        self.assert_leaves_at(3)

    def test_a_result_shows_only_the_failure_of_its_own_record(self):
        with self.consume(auto_commit=False) as consumer:
            consumer.poll(max_records=3, timeout=50)
            self.client.send(self.out, "unseen")
            self.assertRaises(taffrail.TaffrailError, self.client.send(self.out, "seen").result)
            self.assertRaisesRegex(taffrail.TaffrailError, "is not committed", consumer.commit)
        self.assert_leaves_at(0)

    def test_the_outputs_of_a_failed_attempt_stop_nothing(self):
        keys = iter([None])

        def handle(record):
            key = next(keys, "key")
            for delivery in [self.client.send(self.out, bytes(40_000), key=key) for _ in range(2)]:
                delivery.result()
            if record.offset == 2:
                consumer.stop()

        with self.consume() as consumer:
            consumer.process(handle, backoff=0)
        self.assert_leaves_at(3)

    def test_a_skipped_input_depends_on_its_outputs(self):
        def handle(_):
            self.client.send(self.out, "no key")
            raise taffrail.Reject()

        with (
            self.assertRaisesRegex(taffrail.TaffrailError, "is not committed"),
            self.consume() as consumer,
        ):
            consumer.process(handle, on_failure="skip")
        self.assert_leaves_at(0)

    def test_each_handler_gets_a_shared_failure_from_its_flush(self):
        sent, turn, raised = threading.Barrier(3), threading.Lock(), []

        def handle(record):
            self.client.send(self.out, "no key")
            sent.wait(50)
            with turn:
                try:
                    self.client.flush()
                except taffrail.TaffrailError:
                    raised.append(record.offset)
            consumer.stop()

        with self.consume() as consumer:
            consumer.process(handle, concurrency=3)
        self.assertCountEqual([0, 1, 2], raised)
        self.assert_leaves_at(3)

    def test_the_callback_of_a_failed_record_may_commit(self):
        stored = []
        with self.consume(auto_commit=False) as consumer:
            consumer.poll(max_records=3, timeout=50)
            self.client.send(
                self.out, "no key", on_delivery=lambda *_: stored.append(consumer.commit())
            )
            self.client.flush()
        self.assertEqual([True], stored)

    def test_a_failing_flush_commits_no_earlier_input(self):
        with self.assertRaises(taffrail.TaffrailError):
            for record in self.consume():
                self.client.send(self.out, "no key")
                if record.offset == 2:
                    self.client.flush()
        self.assert_leaves_at(0)

    def test_a_failing_flush_of_a_handler_commits_no_earlier_input(self):
        def handle(record):
            on_another_thread(self.client.send, self.out, "no key")
            if record.offset == 2:
                self.client.flush()

        with self.assertRaises(taffrail.TaffrailError):
            self.consume().process(handle, on_failure="stop", attempts=1)
        self.assert_leaves_at(0)

    def test_a_flush_covers_all_inputs_before_a_commit_by_hand(self):
        with self.consume(auto_commit=False) as consumer:
            for record in consumer:
                self.client.send(self.out, "no key")
                if record.offset == 2:
                    self.flush_fails()
                    consumer.commit()
                    break
        self.assert_leaves_at(3)

    def test_the_flush_of_another_thread_shows_a_loop_nothing(self):
        with self.consume(auto_commit=False) as consumer:
            consumer.poll(max_records=3, timeout=50)
            self.client.send(self.out, "no key")
            on_another_thread(self.flush_fails)
            self.assertRaisesRegex(taffrail.TaffrailError, "is not committed", consumer.commit)
        self.assert_leaves_at(0)

    def test_a_loop_gets_its_failure_also_after_the_flush_of_another_thread(self):
        def send(_):
            self.client.send(self.out, "no key")
            on_another_thread(self.flush_fails)
            self.flush_fails()
            self.client.flush()

        self.forward(send)
        self.assert_leaves_at(3)
        self.client.close()

    def test_a_loop_may_flush_for_its_helper_thread(self):
        def send(_):
            on_another_thread(self.client.send, self.out, "no key")
            self.flush_fails()

        self.forward(send)
        self.assert_leaves_at(3)

    def test_a_shared_thread_that_flushes_for_one_handler_shows_another_one_nothing(self):
        pool, step = self.enterContext(ThreadPoolExecutor(1)), threading.Barrier(3, timeout=50)

        def handle(record):
            if record.offset == 0:
                pool.submit(self.client.send, self.out, "no key").result()
            step.wait()
            if record.offset == 1:
                pool.submit(self.flush_fails).result()
            step.wait()
            consumer.stop()

        with self.consume() as consumer, contextlib.suppress(taffrail.TaffrailError):
            consumer.process(handle, concurrency=3)
        self.assert_leaves_at(0)

    def test_the_flush_of_another_thread_shows_a_handler_nothing_of_its_helpers(self):
        def handle(_):
            on_another_thread(self.client.send, self.out, "no key")
            on_another_thread(self.flush_fails)
            consumer.stop()

        self.topic += "-single"
        self.judge.create_topic(self.topic, 1)
        self.judge.append(self.topic, [taffrail.NewRecord("a")])
        with self.consume() as consumer:
            self.assertRaises(taffrail.TaffrailError, consumer.process, handle, concurrency=2)
        self.assert_leaves_at(0)

    def test_the_flush_of_a_handler_shows_another_one_nothing_of_its_helpers(self):
        step = threading.Barrier(3, timeout=50)

        def handle(record):
            if record.offset == 0:
                on_another_thread(self.client.send, self.out, "no key")
            step.wait()
            if record.offset == 1:
                self.flush_fails()
            step.wait()
            consumer.stop()

        with self.consume() as consumer:
            self.assertRaises(taffrail.TaffrailError, consumer.process, handle, concurrency=3)
        self.assert_leaves_at(0)

    def work_with_a_helper(self, flush):
        stop, flushed = threading.Event(), []

        def handle(_):
            stop.set()
            on_another_thread(self.client.send, self.out, "no key")
            flush()
            flushed.append(True)

        self.judge.create_queue(self.topic, self.topic)
        self.client.work(self.topic, handle, stop=stop)
        self.assertTrue(flushed)

    def test_the_flush_of_another_thread_shows_a_worker_nothing_of_its_helpers(self):
        with self.assertRaisesRegex(taffrail.TaffrailError, "is not committed"):
            self.work_with_a_helper(lambda: on_another_thread(self.flush_fails))

    def test_the_only_handler_in_progress_may_flush_for_its_helpers(self):
        self.work_with_a_helper(self.flush_fails)

    def test_the_only_handler_gets_that_failure_also_after_the_flush_of_another_thread(self):
        self.work_with_a_helper(lambda: (on_another_thread(self.flush_fails), self.flush_fails()))

    def test_a_result_reports_only_the_records_of_its_own_sender(self):
        for send, is_reported in (on_another_thread, False), (operator.call, True):
            with self.subTest(is_reported=is_reported):
                send(self.client.send, self.out, "first")
                self.assertRaises(taffrail.TaffrailError, self.client.send(self.out, "last").result)
                on_another_thread(self.client.flush if is_reported else self.flush_fails)

    def test_a_callback_that_raises_has_not_seen_the_failure(self):
        with self.assertLogs("taffrail"):
            self.forward_fails(lambda _: self.client.send(self.out, "no key", on_delivery=raise_it))
        self.flush_fails()

    def test_a_transaction_waits_for_plain_sends(self):
        with self.consume(auto_commit=False) as consumer:
            producer, records = self.client.transactional_producer(consumer), iter(consumer)
            with producer.transaction():
                self.client.send(self.out, next(records).value, key="key")
            sent = self.client.stats()["sent"]
            refusal = self.assertRaisesRegex(taffrail.TaffrailError, "is not committed")
            with refusal, producer.transaction():
                self.client.send(self.out, next(records).value)
            self.assertRaisesRegex(taffrail.TaffrailError, "is not committed", next, records)
        self.assertEqual(1, sent)
        self.assert_leaves_at(1)

    def test_a_task_whose_output_has_failed_runs_again(self):
        self.judge.create_queue(self.topic, self.topic)
        with self.assertRaisesRegex(taffrail.TaffrailError, f"{self.out} have failed"):
            self.client.work(self.topic, lambda task: self.client.send(self.out, "no key"))

        attempts, stop = {}, threading.Event()

        def handle(task):
            attempts[task.record.offset] = task.attempt
            if len(attempts) == 3:
                stop.set()

        self.judge.work(self.topic, handle, stop=stop)
        self.assertEqual(2, attempts[0])


class AioOutputsTest(OutputsCase, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client = await taffrail.aio.connect(NODE, linger=80)

    async def asyncTearDown(self):
        with contextlib.suppress(taffrail.TaffrailError):
            await self.client.close()

    async def forward(self, send):
        with contextlib.suppress(taffrail.TaffrailError):
            async with self.consume() as consumer:
                async for record in consumer:
                    await send(record)
                    if record.offset == 2:
                        consumer.stop()

    async def flush_fails(self):
        with self.assertRaises(taffrail.TaffrailError):
            await self.client.flush()

    async def test_a_failing_flush_commits_no_earlier_input(self):
        async def send(record):
            await self.client.send(self.out, "no key")
            if record.offset == 2:
                await self.client.flush()

        await self.forward(send)
        self.assert_leaves_at(0)

    async def test_a_stopped_loop_raises_the_failure_itself(self):
        async with self.consume() as consumer:
            with self.assertRaisesRegex(taffrail.TaffrailError, "is not committed"):
                async for _ in consumer:
                    await self.client.send(self.out, "no key")
                    consumer.stop()
        self.assert_leaves_at(0)

    async def test_after_a_cancellation_the_client_raises_the_failure(self):
        async def handle(record):
            if record.offset:
                await asyncio.create_task(self.flush_fails(), context=outside)
                task.cancel()
                await asyncio.Event().wait()
            await self.client.send(self.out, "no key")

        self.commit_only_at_the_end()
        outside = contextvars.copy_context()
        await asyncio.wait([task := asyncio.create_task(self.consume().process(handle))])
        with self.assertRaisesRegex(taffrail.TaffrailError, "is not committed"):
            await self.client.close()
        self.assertTrue(task.cancelled())
        self.assert_leaves_at(0)

    async def test_results_that_are_gathered_later_commit_nothing(self):
        async def send(record):
            kept.append(await asyncio.create_task(self.client.send(self.out, "no key")))
            if record.offset == 2:
                await asyncio.gather(*(each.result() for each in kept), return_exceptions=True)

        kept = []
        await self.forward(send)
        self.assert_leaves_at(0)

    async def test_the_flush_of_another_task_shows_a_loop_nothing(self):
        async def send(_):
            await self.client.send(self.out, "no key")
            await asyncio.create_task(self.flush_fails(), context=outside)

        outside = contextvars.copy_context()
        await self.forward(send)
        self.assert_leaves_at(0)

    async def test_a_loop_may_send_and_flush_in_tasks_of_its_own(self):
        async def send(_):
            await asyncio.create_task(self.client.send(self.out, "no key"))
            await asyncio.create_task(self.flush_fails())

        await self.forward(send)
        self.assert_leaves_at(3)

    async def test_a_task_that_lives_on_after_its_flush_shows_a_loop_nothing(self):
        async def flush_and_stay(flushed):
            await self.flush_fails()
            flushed.set()
            await asyncio.Event().wait()

        async def send(_):
            await self.client.send(self.out, "no key")
            flushers.append(asyncio.create_task(flush_and_stay(flushed := asyncio.Event())))
            await flushed.wait()

        flushers = []
        await self.forward(send)
        self.assert_leaves_at(0)

    async def test_a_flush_counts_in_a_task_only_if_the_loop_gets_its_error(self):
        async def ignore(_):
            await self.client.send(self.out, "no key")
            flushers.append(asyncio.create_task(self.client.flush()))
            await asyncio.wait(flushers)

        async def take(_):
            await self.client.send(self.out, "no key")
            with self.assertRaises(taffrail.TaffrailError):
                await asyncio.wait_for(self.client.flush(), 50)

        flushers = []
        await self.forward(ignore)
        self.assert_leaves_at(0)
        self.assertTrue(all(each.exception() for each in flushers))
        with contextlib.suppress(taffrail.TaffrailError):
            await self.client.flush()
        await self.forward(take)
        self.assert_leaves_at(3)

    async def test_a_task_of_the_loop_gets_a_failure_only_once(self):
        async def flush_twice():
            await self.flush_fails()
            await self.client.flush()

        async def send(_):
            await self.client.send(self.out, "no key")
            await asyncio.create_task(flush_twice())

        await self.forward(send)
        self.assert_leaves_at(3)

    async def test_only_its_own_flush_shows_a_worker_the_failure_of_a_helper(self):
        async def work(flush_context):
            async def handle(_):
                stop.set()
                await asyncio.create_task(self.client.send(self.out, "no key"), context=outside)
                await asyncio.create_task(self.flush_fails(), context=flush_context)

            stop = threading.Event()
            await self.client.work(self.topic, handle, stop=stop)

        outside = contextvars.copy_context()
        self.judge.create_queue(self.topic, self.topic)
        await work(flush_context=None)
        with self.assertRaisesRegex(taffrail.TaffrailError, "is not committed"):
            await work(flush_context=outside)

    async def test_a_result_does_not_report_the_records_of_another_task(self):
        async def send_and_ask():
            with self.assertRaises(taffrail.TaffrailError):
                await (await self.client.send(self.out, "last")).result()

        await asyncio.create_task(self.client.send(self.out, "first"))
        await asyncio.create_task(send_and_ask())
        await self.flush_fails()

    async def test_a_callback_has_seen_the_failure_unless_it_raises(self):
        def sending(callback):
            return lambda _: self.client.send(self.out, "no key", on_delivery=callback)

        with self.assertLogs("taffrail"):
            await self.forward(sending(raise_it))
        self.assert_leaves_at(0)
        await self.flush_fails()
        await self.forward(sending(lambda *_: None))
        self.assert_leaves_at(3)
        await self.client.flush()
