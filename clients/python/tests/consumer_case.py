# SPDX-License-Identifier: Apache-2.0
"""Base of the consumers' tests, which use the node in TAFFRAIL_TEST_NODE."""

import os
import time
import unittest
import uuid

import taffrail

NODE = os.environ.get("TAFFRAIL_TEST_NODE")


@unittest.skipUnless(NODE, "TAFFRAIL_TEST_NODE names no node")
class ConsumerCase(unittest.TestCase):
    """Each test has a topic with three records, and a group of the same name."""

    def setUp(self) -> None:
        self.judge = self.enterContext(taffrail.connect(NODE))
        self.topic = f"python-{uuid.uuid4()}"
        self.judge.create_topic(self.topic, 1)
        self.judge.append(self.topic, [taffrail.NewRecord(value) for value in "abc"])

    def assert_leaves_at(self, offset: int) -> None:
        deadline = time.monotonic() + 50  # less than the release timeout
        while (group := self.judge.describe_group(self.topic)).members:
            self.assertLess(time.monotonic(), deadline, "the member has not left")
            time.sleep(0.02)
        self.assertEqual(offset, group.partitions[0].position.position.offset)
