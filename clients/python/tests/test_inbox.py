# SPDX-License-Identifier: Apache-2.0
"""Tests orders of events that a real cluster rarely produces."""

import unittest

from taffrail._inbox import Inbox
from taffrail._records import Record
from taffrail.v1 import group_service_pb2 as api


def at(offset):
    return api.GroupPosition(topic="t", grant=1, position={"offset": offset})


class InboxTest(unittest.TestCase):
    def setUp(self):
        self.sent = []
        self.inbox = Inbox(api.ConsumeOpen(membership={"group_id": "g"}), True)
        self.inbox.connect(self.sent.append)
        self.inbox.on_response(api.ConsumeResponse(changes={"assigned": [at(0)]}), [])

    def deliver(self, *offsets):
        records = [Record("t", 0, offset, None, None, (), 0, 0, 0) for offset in offsets]
        self.inbox.on_response(api.ConsumeResponse(next=at(offsets[-1] + 1)), records)

    def drain(self):
        offsets = []
        while chunk := self.inbox.take():
            offsets += [record.offset for record in chunk.records]
            chunk.done = len(chunk.records)
            self.inbox.finish()
        return offsets

    def test_the_rest_of_a_response_that_was_returned_between_two_streams_comes_once(self):
        self.deliver(0, 1, 2)
        self.inbox.take().done = 1
        self.inbox.disconnect()
        self.inbox.finish()
        self.inbox.connect(self.sent.append)
        self.deliver(1)
        self.deliver(2)
        self.assertEqual([1, 2], self.drain())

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
