# SPDX-License-Identifier: Apache-2.0
"""Tests wrong use, credentials and time limits, with a port that refuses connections."""

import asyncio
import json
import math
import socket
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import grpc
from google.rpc import code_pb2, error_details_pb2, status_pb2
from test_vectors import vectors

import taffrail
import taffrail.aio
from taffrail.v1 import admin_service_pb2_grpc as admin
from taffrail.v1 import group_service_pb2_grpc as groups
from taffrail.v1.admin_service_pb2 import ListTopicsResponse
from taffrail.v1.group_service_pb2 import ConsumeResponse
from taffrail.v1.log_service_pb2 import FetchResponse


async def coroutine_function(*arguments: object) -> None:
    pass


def refuse(context, code: str, reason: str) -> None:
    status = status_pb2.Status(code=code_pb2.Code.Value(code))
    status.details.add().Pack(error_details_pb2.ErrorInfo(domain="taffrail.io", reason=reason))
    context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
    context.abort(grpc.StatusCode[code], "")


class TakenName(admin.AdminServiceServicer):
    """Broker that has each topic already. The first answer for the topic "lost" gets lost."""

    has_failed = False

    def ListTopics(self, request, context) -> ListTopicsResponse:
        return ListTopicsResponse()

    def CreateTopic(self, request, context) -> None:
        if request.topic == "lost" and not self.has_failed:
            self.has_failed = True
            context.abort(grpc.StatusCode.UNAVAILABLE, "no answer")
        refuse(context, "ALREADY_EXISTS", "TOPIC_EXISTS")


class CutOff(groups.GroupServiceServicer):
    """Broker that sends a heartbeat, and then cannot find the end of the topic."""

    def Consume(self, requests, context):
        yield ConsumeResponse()
        refuse(context, "UNAVAILABLE", "LEADER_UNKNOWN")


class LosesCoordinator(groups.GroupServiceServicer):
    """Broker that assigns a partition. After the cut, its streams carry only heartbeats."""

    is_cut = False

    def Consume(self, requests, context):
        if is_joined := not self.is_cut:
            yield ConsumeResponse(
                joined={"member_id": "m", "session_timeout_ms": 1000},
                changes={"assigned": [{"topic": "t", "grant": 1}]},
            )
            entry = bytes.fromhex(vectors("batches.json")["batches"][0]["entry_hex"])
            end = {"topic": "t", "grant": 1, "position": {"offset": 1 << 40}}
            yield ConsumeResponse(next=end, batches=FetchResponse.FromString(entry).batches)
        while not (is_joined and self.is_cut):
            yield ConsumeResponse()
            time.sleep(0.02)
        refuse(context, "UNAVAILABLE", "RECONNECT")


class ConnectingTest(unittest.TestCase):
    def setUp(self) -> None:
        deaf = self.enterContext(socket.socket())
        deaf.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{deaf.getsockname()[1]}"

    def connect(self, *others: str, **options) -> taffrail.Client:
        client = taffrail.connect([self.address, *others], wait_for_broker=False, **options)
        self.addCleanup(client.close, 0)
        return client

    def test_connect_asks_whether_a_server_is_running(self) -> None:
        with self.assertRaisesRegex(taffrail.TaffrailError, "is a server running"):
            taffrail.connect(self.address, connect_timeout=0.3)

    def test_wrong_options_are_refused_without_showing_a_secret(self) -> None:
        for options in (
            {"lingr": 1},
            {"linger": math.nan},
            {"delivery_timeout": "5"},
            {"buffer_bytes": 0.5},
            {"client_id": "two\nlines"},
            {"token": "secret"},
            {"token": coroutine_function},
            {"token": str, "token_file": "token"},
            {"tls_ca_pem": "secret"},
            {"tls_ca_pem": r"-----BEGIN CERTIFICATE-----\nsecret"},
            {"tls_key_pem": "-----BEGIN secret"},
            {"tls_ca": "-----BEGIN secret"},
        ):
            with self.subTest(options):
                with self.assertRaises((TypeError, ValueError)) as raised:
                    self.connect(**options)
                self.assertNotIn("secret", str(raised.exception))
        self.assertRaises(ValueError, taffrail.connect, [])
        self.assertRaises(TypeError, taffrail.connect, ("127.0.0.1", 1))

    def test_wrong_calls_are_refused_at_once(self) -> None:
        client = self.connect()
        calls = (
            lambda: client.send(None, "v"),
            lambda: client.send("", "v"),
            lambda: client.send("t", "v", key=7),
            lambda: client.send("t", "v", partition=0.0),
            lambda: client.send("t", "v", headers=("id", "42")),
            lambda: client.send("t", "v", on_delivery=coroutine_function),
            lambda: client.append("t", ["four"]),
            lambda: client.append("t", [taffrail.NewRecord("v")], expected_offset=1.0),
            lambda: client.flush(math.nan),
            lambda: client.close(-1),
            lambda: client.create_topic("t", config={"retention.ms": [5]}),
            lambda: client.reset_group("g", "latest", topic=5),
            lambda: client.transactional_producer(None),
        )
        for number, call in enumerate(calls):
            with self.subTest(number):
                self.assertRaises((TypeError, ValueError), call)

    def test_flush_keeps_records_and_close_fails_them(self) -> None:
        client, errors = self.connect(), []
        for _ in range(3):
            client.send("t", "v", on_delivery=lambda _, error: errors.append(error.reason))
        self.assertRaisesRegex(TimeoutError, "3 records", client.flush, 0)
        stats = json.loads(json.dumps(client.stats()))
        self.assertEqual((False, 3), (stats["healthy"], stats["buffered"]))
        with self.assertLogs("taffrail") as logs:
            self.assertRaisesRegex(taffrail.TaffrailError, "CLIENT_CLOSED", client.close, 0)
        self.assertIn("dropped 3 records for topic t", str(logs.output))
        client.flush()
        self.assertEqual(["CLIENT_CLOSED"] * 3, errors)

    def test_the_check_of_a_dead_letter_topic_does_not_hold_up_the_end(self) -> None:
        client = self.connect()
        consumer = client.consume("t", "g")
        consumer.stop()
        consumer.process(print, dead_letter="dead")
        client.flush(0)

    def test_no_exception_of_a_callback_holds_up_the_later_ones(self) -> None:
        client, errors = self.connect(), [asyncio.CancelledError(), KeyboardInterrupt()]

        def on_delivery(*_: object) -> None:
            raise errors.pop()

        for _ in errors:
            client.send("t", "v", on_delivery=on_delivery)
        with self.assertLogs("taffrail"):
            self.assertRaises(taffrail.TaffrailError, client.close, 0)
            client.flush(60)
        self.assertEqual([], errors)

    def test_a_token_function_that_hangs_does_not_hold_up_connect(self) -> None:
        over = threading.Event()
        self.addCleanup(over.set)
        with self.assertLogs("taffrail"), self.assertRaisesRegex(Exception, "did not return"):
            taffrail.connect(self.address, token=over.wait, connect_timeout=0.1)

    def test_an_async_token_function_runs_on_its_loop_again_after_a_failure(self) -> None:
        async def main() -> None:
            loops = asyncio.Queue()

            async def token() -> str:
                loops.put_nowait(asyncio.get_running_loop())
                raise OSError("the vault is down")

            async with taffrail.aio.connect(self.address, token=token, wait_for_broker=False):
                for _ in range(2):
                    self.assertIs(asyncio.get_running_loop(), await loops.get())

        with self.assertLogs("taffrail") as logs:
            asyncio.run(asyncio.wait_for(main(), 60))
        self.assertIn("the vault is down", logs.output[0])

    def test_heartbeats_before_a_refusal_do_not_hide_an_outage(self) -> None:
        server = grpc.server(self.enterContext(ThreadPoolExecutor(2)))
        admin.add_AdminServiceServicer_to_server(TakenName(), server)
        groups.add_GroupServiceServicer_to_server(CutOff(), server)
        self.address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        self.addCleanup(server.stop, None)
        client, deadline = self.connect(request_timeout=0.1), time.monotonic() + 30
        with self.assertLogs("taffrail") as logs, client.read("t", "latest"):
            while "the reader" not in str(logs.output) and time.monotonic() < deadline:
                time.sleep(0.05)
        self.assertRegex("\n".join(logs.output), "reader of t cannot reach .*LEADER_UNKNOWN")

    def test_heartbeats_without_a_join_do_not_keep_the_session(self) -> None:
        server, broker = grpc.server(self.enterContext(ThreadPoolExecutor(3))), LosesCoordinator()
        admin.add_AdminServiceServicer_to_server(TakenName(), server)
        groups.add_GroupServiceServicer_to_server(broker, server)
        self.address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        self.addCleanup(server.stop, None)
        self.enterContext(mock.patch("taffrail._checksum.verify"))
        lost, deadline = [], time.monotonic() + 30
        consumer = self.connect(request_timeout=1).consume(
            "t", "g", auto_commit=False, on_revoked=self.fail, on_lost=lost.extend
        )
        with self.assertLogs("taffrail"):
            for _ in consumer:
                broker.is_cut = True
                while consumer.assignment() and time.monotonic() < deadline:
                    time.sleep(0.02)
                self.assertFalse(consumer._feed.subscription.is_live())
                consumer.stop()
        self.assertEqual([("t", 0)], lost)
        self.assertRaisesRegex(Exception, "closed", consumer.commit)

    def test_a_topic_counts_as_created_only_after_an_attempt_that_was_sent(self) -> None:
        server = grpc.server(self.enterContext(ThreadPoolExecutor(1)))
        admin.add_AdminServiceServicer_to_server(TakenName(), server)
        port = server.add_insecure_port("127.0.0.1:0")
        server.start()
        self.addCleanup(server.stop, None)
        client = self.connect(f"127.0.0.1:{port}")
        client.create_topic("lost")
        client._session.connection._current = 0  # the port that refuses
        self.assertRaisesRegex(taffrail.TaffrailError, "TOPIC_EXISTS", client.create_topic, "old")

    def test_an_attempt_without_credentials_does_not_count_as_sent(self) -> None:
        connection, failures = self.connect()._session.connection, [ValueError("no such file")]
        open_channel, caller = connection.open_channel, threading.current_thread()

        def fail_once(address: str) -> grpc.Channel:
            if failures and threading.current_thread() is caller:  # the producer connects too
                raise failures.pop()
            return open_channel(address)

        self.enterContext(mock.patch.object(connection, "open_channel", fail_once))
        refused = mock.Mock(side_effect=taffrail.TaffrailError("taken", "ALREADY_EXISTS"))
        with self.assertRaisesRegex(taffrail.TaffrailError, "taken") as raised:
            connection._retry(refused, 60, changes=True)
        self.assertEqual(([], False), (failures, raised.exception.maybe_stored))
