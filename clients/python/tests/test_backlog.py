# SPDX-License-Identifier: Apache-2.0
"""Tests turns, flow control and callbacks of an inbox with several partitions."""

import pickle
import tracemalloc
import unittest
from collections import Counter

from taffrail._backlog import LIMIT_BYTES, MAX_BYTES
from taffrail._inbox import Inbox
from taffrail._received import decode
from taffrail._records import Record, compress
from taffrail.v1 import group_service_pb2 as api
from taffrail.v1.records_pb2 import RecordBatch, Records


def at(number, offset=0, grant=1):
    position = {"offset": offset}
    return api.GroupPosition(topic="orders", partition=number, grant=grant, position=position)


class BacklogTest(unittest.TestCase):
    def join(self, auto_commit=True, events=()):
        self.sent = []
        self.inbox = Inbox(api.ConsumeOpen(membership={"group_id": "g"}), auto_commit, events)
        self.inbox.connect(self.sent.append)
        self.change(assigned=map(at, range(3)))

    def change(self, **changes):
        self.inbox.on_response(api.ConsumeResponse(changes=api.AssignmentChanges(**changes)), [])

    def deliver(self, number, count, size=0):
        partition = self.inbox.partitions["orders", number]
        topic, first = partition.reading.topic, partition.received.offset
        records = [Record(topic, number, first + n, None, None, (), 0, 0, 0) for n in range(count)]
        end = at(number, first + count, partition.granted.grant)
        self.inbox.on_response(api.ConsumeResponse(next=end), records, size, size)

    def turn(self, count):
        chunk = self.inbox.take()
        chunk.given = chunk.done = count
        self.inbox.tick(self.inbox.backlog.now + 1)
        self.inbox.finish()
        return chunk.records[0]

    def borrow(self, count):
        self.inbox.backlog.demand = count
        self.inbox.lend(chunks := self.inbox.backlog.take_shares())
        return chunks

    def sent_as(self, field):
        return [each.partition for sent in self.sent for each in getattr(sent, field)]

    def call_back(self):
        events = []
        while event := self.inbox.next_event():
            self.inbox.free(event[1])
            events.append(event[0])
        return events

    def test_a_partition_that_outlasts_its_turn_goes_to_the_back_and_pauses(self):
        self.join()
        self.deliver(0, 10)
        self.deliver(1, 5)
        self.assertEqual([(0, 0), (1, 0)], [self.turn(5)[1:3] for _ in range(2)])
        self.assertEqual(([0], []), (self.sent_as("paused"), self.sent_as("resumed")))
        self.assertEqual((0, 5), self.turn(5)[1:3])
        self.assertEqual([0], self.sent_as("resumed"))

    def test_a_full_buffer_pauses_all_but_a_stuck_partition_starves_no_other(self):
        self.join()
        self.deliver(0, 10, MAX_BYTES)
        self.assertEqual([0, 1, 2], self.sent_as("paused"))
        self.inbox.partitions["orders", 0].resting_until = 100
        self.inbox.starve()
        self.assertEqual([1, 2], self.sent_as("resumed"))

    def test_stuck_partitions_stop_the_others_at_the_limit_but_paused_ones_do_not(self):
        self.join()
        for number in 0, 1:
            self.deliver(number, 10, LIMIT_BYTES // 2)
            self.inbox.partitions["orders", number].resting_until = 100
        self.inbox.starve()
        self.inbox.tick(1)
        self.assertEqual(([], 1), (self.sent_as("resumed"), len(self.inbox.warnings)))
        self.inbox.pause(self.inbox.partitions["orders", 0])
        self.inbox.tick(2)
        self.assertEqual([2], self.sent_as("resumed"))

    def test_batches_that_find_no_room_stay_compressed(self):
        value = bytes(1 << 20)
        codec, data = compress(Records(records=[{"value": value}]).SerializeToString(), "zstd")
        batch = RecordBatch(compression=codec, records=data, record_count=1)
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        records = decode("orders", 0, [batch] * 20, room=3 << 20)
        self.assertLess(tracemalloc.get_traced_memory()[0], 4 << 20)
        self.assertEqual([True] * 20, [record.value == value for record in records])

    def test_a_list_has_fair_shares_and_its_unfinished_records_come_again(self):
        self.join()
        for number, count in (0, 3), (0, 100), (1, 2), (2, 100):
            self.deliver(number, count)
        chunks = self.borrow(20)
        records = [record for chunk in chunks for record in chunk.records]
        self.assertEqual({0: 9, 1: 2, 2: 9}, Counter(each.partition for each in records))
        self.inbox.take_back(chunks)
        self.assertEqual(records, [each for chunk in self.borrow(20) for each in chunk.records])
        self.assertEqual([], self.sent_as("commits"))

    def test_callbacks_wait_for_the_handlers_and_the_release_for_the_callback(self):
        self.join(events=["on_revoked"])
        self.deliver(0, 1)
        self.deliver(1, 1)
        self.assertIsNone(self.inbox.take())
        self.assertEqual(["on_assigned"], self.call_back())
        chunks = self.borrow(2)
        self.change(lost=[at(0)], revoked=[at(1)], assigned=[at(0, grant=2)])
        self.assertEqual([], self.call_back())
        self.inbox.take_back(chunks)
        self.assertEqual([], self.sent_as("released"))
        self.assertEqual(["on_lost", "on_revoked", "on_assigned"], self.call_back())
        self.assertEqual([1], self.sent_as("released"))

    def test_only_a_record_of_the_present_grant_is_committed(self):
        self.join(auto_commit=False)
        self.deliver(0, 2)
        old = self.turn(1)
        self.change(lost=[at(0)], assigned=[at(0, grant=2)])
        self.deliver(0, 2)
        new = self.turn(1)
        self.assertIsNone(self.inbox.commit_record(old))
        self.assertRaises(ValueError, self.inbox.commit_record, new._replace(offset=1))
        self.assertEqual([], self.sent_as("commits"))
        for each in new, pickle.loads(pickle.dumps(new)):
            self.assertEqual([1], [to.offset for _, to in self.inbox.commit_record(each)])
