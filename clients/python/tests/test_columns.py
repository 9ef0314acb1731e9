# SPDX-License-Identifier: Apache-2.0
import itertools
import unittest

from taffrail import _columns
from taffrail.v1 import records_pb2 as wire


class ColumnsTest(unittest.TestCase):
    def test_agrees_with_the_generated_classes_for_all_small_batches(self):
        kinds = [
            wire.Record(key=key, value=value, timestamp_delta_ms=delta)
            for key, value, delta in itertools.product((None, b"k"), (None, b"", b"v"), (0, -1, 2))
        ]
        for records in itertools.product(kinds, repeat=3):
            plain = wire.Records(records=records).SerializeToString()
            batch = wire.RecordBatch(base_offset=5, record_count=3, base_timestamp_ms=100)
            self.assertEqual(
                list(zip(*_columns._one_by_one(batch, plain), strict=True)),
                list(zip(*_columns.columns(batch, plain), strict=True)),
            )
