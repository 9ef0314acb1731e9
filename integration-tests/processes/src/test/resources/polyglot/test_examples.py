# SPDX-License-Identifier: Apache-2.0
"""Tests how the examples handle errors. A mock sends them, because a healthy broker sends none."""

import sys
import tempfile
import unittest
from concurrent import futures
from pathlib import Path

import grpc
from google.protobuf import any_pb2
from google.rpc import error_details_pb2
from google.rpc import status_pb2
from taffrail.v1 import log_service_pb2
from taffrail.v1 import log_service_pb2_grpc

from failures import TRAILER

sys.path.append("../../clients/python/examples")
import consumer
import producer


class RefusingBroker(log_service_pb2_grpc.LogServiceServicer):
    """Refuses an append for each reason, with RESOURCE_EXHAUSTED. Accepts all later ones."""

    def __init__(self, *reasons):
        self.reasons = list(reasons)

    def InitProducer(self, request, context):
        return log_service_pb2.InitProducerResponse(producer_id=1)

    def Produce(self, requests, context):
        for request in requests:
            if request.records and self.reasons:
                self.refuse(self.reasons.pop(0), context)
            if request.records:
                yield log_service_pb2.ProduceResponse(acks=[log_service_pb2.ProduceAck()])

    def refuse(self, reason, context):
        detail = any_pb2.Any()
        detail.Pack(error_details_pb2.ErrorInfo(domain="taffrail.io", reason=reason))
        code = grpc.StatusCode.RESOURCE_EXHAUSTED
        status = status_pb2.Status(code=code.value[0], message=reason, details=[detail])
        context.set_trailing_metadata([(TRAILER, status.SerializeToString())])
        context.abort(code, reason)


class ExamplesTest(unittest.TestCase):
    def producer(self, broker):
        server = grpc.server(futures.ThreadPoolExecutor())
        self.addCleanup(lambda: server.stop(0).wait())
        log_service_pb2_grpc.add_LogServiceServicer_to_server(broker, server)
        port = server.add_insecure_port("127.0.0.1:0")
        server.start()
        return producer.Producer([f"127.0.0.1:{port}"], "topic")

    def test_the_producer_sends_again_what_a_broker_has_no_room_for(self):
        broker = RefusingBroker("DISK_FULL", "QUOTA_EXCEEDED", "OVERLOADED")
        self.producer(broker).send([b"value"])
        self.assertEqual([], broker.reasons)

    def test_the_producer_fails_if_a_request_is_too_large(self):
        broker = RefusingBroker("REQUEST_TOO_LARGE")
        with self.assertRaises(grpc.RpcError):
            self.producer(broker).send([b"value"])

    def test_the_consumer_refuses_a_position_in_another_partition(self):
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "position")
            consumer.save(log_service_pb2.FetchOpen(topic="topic", partition=1), file)
            self.assertEqual(1, consumer.load(file, "topic", 1).partition)
            for topic, partition in (("topic", 0), ("other", 1)):
                with self.assertRaisesRegex(SystemExit, "partition 1 of the topic topic"):
                    consumer.load(file, topic, partition)
