# SPDX-License-Identifier: Apache-2.0
"""Tests cancellation, signals and forks against the node in TAFFRAIL_TEST_NODE."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
import threading
import unittest
import uuid

import taffrail
import taffrail.aio

NODE = os.environ.get("TAFFRAIL_TEST_NODE")


@unittest.skipUnless(NODE, "TAFFRAIL_TEST_NODE names no node")
class RuntimeTest(unittest.TestCase):
    def setUp(self):
        self.client = self.enterContext(taffrail.connect(NODE))
        self.topic = f"python-{uuid.uuid4()}"
        self.client.create_topic(self.topic, 1)
        self.client.append(self.topic, [taffrail.NewRecord(value) for value in "abc"])

    def assert_left_at(self, offset):
        group = self.client.describe_group(self.topic)
        self.assertEqual([], list(group.members))
        self.assertEqual(offset, group.partitions[0].position.position.offset)

    def program(self, body):
        code = f"import os, taffrail\nwith taffrail.connect({NODE!r}) as client:\n{body}"
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        process = self.enterContext(subprocess.Popen([sys.executable, "-B", "-c", code], **pipes))
        self.addCleanup(process.kill)
        return process

    def test_break_commits_the_earlier_records_and_leaves(self):
        for record in self.client.consume(self.topic, self.topic):
            if record.value == b"b":
                break
        self.assert_left_at(1)

    def test_a_list_of_records_is_done_when_the_next_is_asked_for(self):
        consumer = self.client.consume(self.topic, self.topic)
        for records in consumer.batches():
            self.assertEqual([b"a", b"b", b"c"], [record.value for record in records])
            consumer.stop()
        self.assert_left_at(3)

    def test_records_beyond_the_length_of_a_list_come_next(self):
        lists = self.client.consume(self.topic, self.topic).batches(max_records=2)
        self.assertEqual([b"a", b"b"], [record.value for record in next(lists)])
        self.assertEqual([b"c"], [record.value for record in next(lists)])
        lists.close()
        self.assert_left_at(2)
        with self.assertRaisesRegex(ValueError, "at least 1"):
            next(self.client.read(self.topic).batches(0))

    def test_ctrl_c_ends_a_waiting_member(self):
        process = self.program(
            f"  __import__('signal').signal(2, __import__('signal').default_int_handler)\n"
            f"  c = client.consume({self.topic!r}, {self.topic!r})\n"
            f"  for r in c: r.value == b'c' and (c.commit(), print(flush=True))"
        )
        process.stdout.readline()
        process.send_signal(signal.SIGINT)
        self.assertIn("KeyboardInterrupt", process.communicate(timeout=60)[1])
        self.assert_left_at(3)

    def test_use_after_fork_fails_clearly(self):
        process = self.program(
            f"  if os.fork() == 0:\n"
            f"    try: client.send({self.topic!r}, 'v')\n"
            f"    except RuntimeError as error: print(error, flush=True)\n"
            f"    os._exit(0)\n"
            f"  os.wait()"
        )
        self.assertIn("connect in the child", process.communicate(timeout=60)[0])

    def test_a_misspelt_topic_is_logged(self):
        consumer = self.client.consume([self.topic, "misspelt"], self.topic)
        with self.assertLogs("taffrail") as logs:
            for _ in consumer:
                consumer.stop()
        self.assertIn("misspelt", logs.output[0])

    def test_invalid_records_are_refused_before_they_reach_a_batch(self):
        self.assertRaises(TypeError, self.client.send, self.topic, {"not": "bytes"})
        self.assertRaises(ValueError, self.client.send, self.topic, "v", timestamp_ms=-1)
        self.assertEqual(3, self.client.send(self.topic, "v").result().offset)

    def test_a_closed_client_says_so(self):
        self.client.close()
        for use in (
            lambda: self.client.send(self.topic, "v"),
            lambda: list(self.client.read(self.topic)),
            self.client.list_topics,
        ):
            self.assertRaisesRegex(taffrail.TaffrailError, "CLIENT_CLOSED", use)

    def test_a_cancelled_task_leaves_its_group_and_no_thread(self):
        async def cancel_in_backoff():
            failed = asyncio.Event()

            async def handle(record):
                if record.value == b"b":
                    failed.set()
                    raise ValueError

            async with taffrail.aio.connect(NODE) as client:
                consumer = client.consume(self.topic, self.topic)
                task = asyncio.create_task(consumer.process(handle, backoff=600))
                await failed.wait()
                task.cancel()
                await asyncio.wait([task])

        before = {each for each in threading.enumerate() if each.name.startswith("taffrail")}
        asyncio.run(cancel_in_backoff())
        self.assert_left_at(1)
        for thread in set(threading.enumerate()) - before - {threading.main_thread()}:
            if thread.name.startswith("taffrail"):
                thread.join(30)
                self.assertFalse(thread.is_alive(), thread.name)

    def test_connecting_can_be_cancelled(self):
        async def connect(address):
            async with asyncio.timeout(0.2):
                await taffrail.aio.connect(address, connect_timeout=3_600)

        with socket.create_server(("127.0.0.1", 0)) as silent:
            address = f"127.0.0.1:{silent.getsockname()[1]}"
            self.assertRaises(TimeoutError, asyncio.run, connect(address))
