# SPDX-License-Identifier: Apache-2.0
"""Tests close() while another thread begins a call, in a process that may crash."""

import subprocess
import sys
import unittest

PROGRAM = """
import socket, taffrail
from taffrail.v1.log_service_pb2 import ReadRequest
from taffrail.v1.log_service_pb2_grpc import LogServiceStub

refusing = socket.socket()
refusing.bind(("127.0.0.1", 0))
client = taffrail.connect("127.0.0.1:%d" % refusing.getsockname()[1], wait_for_broker=False)
try:
    with client._session.connection.channel() as channel:
        client.close()
        LogServiceStub(channel).Read(ReadRequest())
except taffrail.TaffrailError as error:
    print(error)
"""


class ClosingTest(unittest.TestCase):
    def test_a_call_fails_if_the_client_closes_before_its_stub_exists(self):
        command = [sys.executable, "-B", "-c", PROGRAM]
        result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(0, result.returncode, result.stderr)
        self.assertIn("closed", result.stdout)
