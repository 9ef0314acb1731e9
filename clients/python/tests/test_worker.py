# SPDX-License-Identifier: Apache-2.0
"""Tests what a worker tells a queue that may have forgotten its lost tasks."""

import unittest
from unittest import mock

from taffrail._worker import Worker
from taffrail.v1 import queue_service_pb2 as wire


class WorkerTest(unittest.TestCase):
    def test_a_worker_names_a_lost_task_at_each_response(self):
        worker = Worker(mock.Mock(), mock.Mock(), "mail", print, 3, None, False)
        for name in ("hung", "held"):
            worker._places.begin(wire.Task(id=name))
        with self.assertLogs("taffrail"):
            worker._receive(wire.WorkResponse(resume="a", lost=["hung"]))
        worker._receive(wire.WorkResponse(resume="b"))
        self.assertEqual(
            [wire.SettleRequest(running=["hung"], resume=resume) for resume in "ab"],
            list(worker._settler._waiting),
        )
