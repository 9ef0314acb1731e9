# SPDX-License-Identifier: Apache-2.0
"""Tests the producer's answers to what a real broker does only after days."""

import unittest

from google.rpc import code_pb2, error_details_pb2

from taffrail import TaffrailError
from taffrail._outbox import Identity, Outbox
from taffrail._records import prepare
from taffrail._settings import Settings
from taffrail.v1 import log_service_pb2 as log


class OutboxTest(unittest.TestCase):
    def setUp(self):
        self.outbox = Outbox(Settings(), lambda batch: None)
        self.outbox.learn("t", "id", 1, 1 << 20, 0)
        self.outbox.identify(Identity(7, 0))

    def add(self, count):
        records = [prepare("v", None, None, 0)] * count
        return self.outbox.add_all(self.outbox.topics["t"], records, 0, None, 0)

    def open_and_send(self):
        [opening], _ = self.outbox.take(10)
        self.slot = opening.slot
        opened = log.Opened(max_in_flight=5, max_batch_bytes=1 << 20)
        self.outbox.on_response(log.ProduceResponse(slot=self.slot, opened=opened), 0)
        return [(each.identity.epoch, each.sequence) for each in self.outbox.take(10)[0]]

    def forget_producer(self):
        response = log.ProduceResponse(slot=self.slot)
        response.closed.code = code_pb2.FAILED_PRECONDITION
        info = error_details_pb2.ErrorInfo(domain="taffrail.io", reason="UNKNOWN_PRODUCER")
        response.closed.details.add().Pack(info)
        self.outbox.on_response(response, 0)
        self.assertTrue(self.outbox.expire(0), "a new stream must bring a new epoch")
        self.outbox.identify(Identity(7, 1))

    def test_sequences_wrap(self):
        self.add(3)
        self.add(1)
        self.outbox.topics["t"].writers[0].next_sequence = 2**31 - 2
        self.assertEqual([(0, 2**31 - 2), (0, 1)], self.open_and_send())

    def test_the_brokers_limit_of_batches_in_flight_holds(self):
        for _ in range(6):
            self.add(1)
        self.assertEqual(5, len(self.open_and_send()))

    def test_a_forgotten_producer_sends_again_in_a_new_epoch(self):
        self.add(2)
        self.add(1)
        self.outbox.topics["t"].writers[0].next_sequence = 40
        self.open_and_send()
        self.forget_producer()
        self.assertEqual([(1, 0), (1, 2)], self.open_and_send())

    def test_a_forgotten_producer_does_not_repeat_what_may_be_stored(self):
        doubtful = self.add(2)
        self.open_and_send()
        self.outbox.on_stream_end(TaffrailError("reset", "UNAVAILABLE"))
        self.add(1)
        self.open_and_send()
        self.forget_producer()
        self.assertTrue(doubtful.error.maybe_stored)
        self.assertEqual([(1, 0)], self.open_and_send())
