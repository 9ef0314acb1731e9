# SPDX-License-Identifier: Apache-2.0
"""Tests orders of events that a real cluster rarely produces."""

import unittest

from taffrail._inbox import Inbox
from taffrail._records import Record
from taffrail.v1 import group_service_pb2 as api


def at(offset):
    return api.GroupPosition(topic="t", grant=1, position={"offset": offset})


class InboxCase(unittest.TestCase):
    auto_commit = True

    def setUp(self):
        self.sent = []
        self.inbox = Inbox(api.ConsumeOpen(membership={"group_id": "g"}), self.auto_commit)
        self.inbox.connect(self.sent.append)
        self.inbox.on_response(api.ConsumeResponse(changes={"assigned": [at(0)]}), [])

    def deliver(self, *offsets):
        records = [Record("t", 0, offset, None, None, (), 0, 0, 0) for offset in offsets]
        self.inbox.on_response(api.ConsumeResponse(next=at(offsets[-1] + 1)), records)

    def drain(self):
        offsets = []
        while chunk := self.inbox.take():
            offsets += [record.offset for record in chunk.records]
            chunk.given = chunk.done = len(chunk.records)
            self.inbox.finish()
        return offsets


class InboxTest(InboxCase):
    def test_the_end_revokes_nothing_after_a_session_timeout(self):
        for has_expired, expected in (False, "on_revoked"), (True, "on_lost"):
            inbox = Inbox(api.ConsumeOpen(membership={"group_id": "g"}), True, [expected])
            inbox.on_response(api.ConsumeResponse(changes={"assigned": [at(0)]}), [])
            inbox.free(inbox.next_event()[1])
            self.assertEqual(expected, inbox.next_event(True, has_expired)[0])
            self.assertIsNone(inbox.next_event(True, has_expired))

    def test_the_rest_of_a_response_that_was_returned_between_two_streams_comes_once(self):
        self.deliver(0, 1, 2)
        self.inbox.take().done = 1
        self.inbox.disconnect()
        self.inbox.finish()
        self.inbox.connect(self.sent.append)
        self.deliver(1)
        self.deliver(2)
        self.assertEqual([1, 2], self.drain())

    def test_a_reader_needs_the_tombstones_since_its_start_on_every_stream(self):
        inbox, sent = Inbox(api.ConsumeOpen(reader={"topic": "t"}), False), []
        inbox.connect(sent.append)
        start = api.GroupPosition(topic="t", tombstone_horizon=7)
        inbox.on_response(api.ConsumeResponse(changes={"assigned": [start]}), [])
        inbox.connect(sent.append)
        self.assertEqual([True, True], [each.open.reader.needs_tombstones for each in sent])
        self.assertEqual(7, sent[1].open.reader.positions[0].tombstone_horizon)

    def test_records_in_flight_during_a_seek_are_dropped(self):
        self.inbox.seek(self.inbox.partitions["t", 0], 7)
        self.deliver(8, 9)
        self.inbox.on_response(api.ConsumeResponse(sought=[at(7)]), [])
        self.deliver(7, 8)
        self.assertEqual([7, 8], self.drain())

    def test_a_release_is_repeated_until_it_is_stored(self):
        self.deliver(0, 1)
        self.inbox.take().done = 1
        self.inbox.on_response(api.ConsumeResponse(changes={"revoked": [at(0)]}), [])
        self.inbox.finish()
        self.inbox.connect(self.sent.append)
        self.assertEqual([1], [each.position.offset for each in self.sent[-1].released])
        self.inbox.on_response(api.ConsumeResponse(committed=[at(1)]), [])
        self.assertEqual({}, self.inbox.partitions)


class TransactionalInboxTest(InboxCase):
    auto_commit = False

    def setUp(self):
        super().setUp()
        self.inbox.use_transactions()

    def positions(self):
        positions = [span.to_proto() for span in self.inbox.spans()]
        return [(each.from_offset, each.gap_end_offset, each.position.offset) for each in positions]

    def sent_as(self, field):
        return [each.position.offset for sent in self.sent for each in getattr(sent, field)]

    def test_records_are_consumed_before_the_commit_and_processed_after_it(self):
        self.deliver(2, 3)
        self.deliver(5)
        self.drain()
        self.assertEqual([(0, 2, 6)], self.positions())
        self.assertEqual(([4, 6], []), (self.sent_as("consumed"), self.sent_as("commits")))
        self.inbox.transacted(self.inbox.spans())
        self.assertEqual(([], [6]), (self.positions(), self.sent_as("commits")))

    def test_a_transaction_continues_the_last_one_whatever_others_commit(self):
        self.deliver(0, 2)
        chunk = self.inbox.take()
        chunk.given = 1
        self.inbox.transacted(self.inbox.spans())
        self.inbox.on_response(api.ConsumeResponse(committed=[at(9)]), [])
        chunk.given = 2
        self.assertEqual([(1, 2, 3)], self.positions())

    def test_a_lost_grant_stays_in_the_transaction(self):
        self.deliver(0)
        self.inbox.take().given = 1
        self.inbox.on_response(api.ConsumeResponse(changes={"lost": [at(0)]}), [])
        self.inbox.finish()
        self.assertEqual([(0, 0, 1)], self.positions())

    def test_a_revoked_partition_waits_for_its_transaction(self):
        self.deliver(0, 1)
        self.drain()
        spans = self.inbox.spans()
        self.inbox.on_response(api.ConsumeResponse(changes={"revoked": [at(0)]}), [])
        self.assertEqual([], self.sent_as("released"))
        self.inbox.transacted(spans)
        self.assertEqual([2], self.sent_as("released"))

    def test_an_abort_drops_the_buffer_and_releases_at_the_last_commit(self):
        self.deliver(0, 1, 2)
        self.deliver(3)
        chunk = self.inbox.take()
        chunk.given = 1
        self.inbox.transacted(self.inbox.spans())
        chunk.given = 2
        self.inbox.rewind()
        self.assertTrue(chunk.interrupted)
        self.assertEqual(([1], [], []), (self.sent_as("released"), self.drain(), self.positions()))

    def test_an_abort_keeps_the_records_of_other_partitions(self) -> None:
        other = api.GroupPosition(topic="t", partition=1, grant=1)
        self.inbox.on_response(api.ConsumeResponse(changes={"assigned": [other]}), [])
        self.deliver(0)
        other.position.offset = 8
        record = Record("t", 1, 7, None, None, (), 0, 0, 0)
        self.inbox.on_response(api.ConsumeResponse(next=other), [record])
        self.inbox.take().given = 1
        self.inbox.rewind()
        self.assertEqual(([0], [7]), (self.sent_as("released"), self.drain()))
