# SPDX-License-Identifier: Apache-2.0
"""Tests the messages about outages and dropped records."""

import math
import socket
import unittest

import grpc

from taffrail import TaffrailError
from taffrail._errors import from_call
from taffrail._outage import Drops, Outage

ERROR = TaffrailError("refused", "UNAVAILABLE")


class OutageTest(unittest.TestCase):
    def test_only_a_lasting_outage_is_logged_once_a_minute(self) -> None:
        lines, times = [], [0]
        outage = Outage("it", lambda line: lines.append((times[-1], line)), lambda: times[-1])
        for seconds in range(2), range(100, 200):
            for now in seconds:
                times.append(now)
                outage.failed(ERROR)
            outage.recovered()
        self.assertEqual([102, 162], [at for at, line in lines if "cannot reach" in line])
        self.assertEqual([199], [at for at, line in lines if "reachable again" in line])

    def test_a_silent_stream_is_not_blamed_on_the_application(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as silent:
            address = f"127.0.0.1:{silent.getsockname()[1]}"
            with grpc.insecure_channel(address) as channel:
                call = channel.unary_stream("/silent/Stream")(b"")
                call.cancel()
                error = from_call(call, address)
        self.assertIn("the broker was silent", str(error))
        self.assertNotIn("application", str(error))

    def test_the_counts_of_dropped_records_add_up(self) -> None:
        drops, lines = Drops(), []
        for now in *range(7), math.inf:
            drops.add("t", 10, ERROR)
            lines += drops.take(now)
        self.assertEqual([10, 50, 20], [int(line.split()[1]) for line in lines])
