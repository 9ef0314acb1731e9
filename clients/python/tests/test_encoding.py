# SPDX-License-Identifier: Apache-2.0
"""Compares the producer's fast hash and encoding with their obvious versions."""

import itertools
import random
import unittest

from taffrail._encoding import encode
from taffrail._hashing import murmur2, murmur2_all
from taffrail._records import prepare
from taffrail.v1 import records_pb2 as wire


class EncodingTest(unittest.TestCase):
    def test_many_keys_have_the_hashes_of_single_ones(self) -> None:
        draw = random.Random(1)
        mixed = [draw.randbytes(draw.randrange(70)) for _ in range(500)]
        equal = [[b"\xff" * n, bytes(n), draw.randbytes(n)] * 2 for n in range(20)]
        for keys in [], mixed, *equal:
            self.assertEqual(list(map(murmur2, keys)), list(murmur2_all(keys)))

    def test_records_are_encoded_as_by_the_generated_classes(self) -> None:
        data = [None, *map(bytes, (0, 1, 127, 128, 4_069, 4_096, 20_000))]
        times = 1_000, 1_000, 999, 0, 1_064, (1 << 62) - 1
        records = [prepare(*r) for r in itertools.product(data, data, (None, {"h": "v"}), times)]
        expected = wire.Records()
        for key, value, headers, time_ms, _ in records:
            delta = time_ms - 1_000
            expected.records.add(key=key, value=value, headers=headers, timestamp_delta_ms=delta)
        self.assertTrue(expected.SerializeToString() == encode(records, 1_000))
