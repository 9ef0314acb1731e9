# SPDX-License-Identifier: Apache-2.0
import itertools
import random
import unittest

from taffrail import _columns, _received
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

    def test_every_slice_of_a_response_has_its_records(self):
        dice, batches, expected = random.Random(1), [], []
        for count in [0, *dice.choices(range(5), k=15), 0]:
            sizes = dice.choices((0, 125, 126, 127, 128, 20_000), k=count)
            rows = [(bytes(size), dice.choice((0, 0, 1))) for size in sizes]
            records = [wire.Record(value=value, timestamp_delta_ms=time) for value, time in rows]
            plain = wire.Records(records=records).SerializeToString()
            batches.append(wire.RecordBatch(record_count=count, records=plain))
            expected += rows
        for first, end in itertools.combinations_with_replacement(range(len(expected) + 1), 2):
            part = _received.decode("t", 0, batches)[first:end]
            self.assertEqual(
                expected[first:end], [(each.value, each.timestamp_ms) for each in part]
            )
            self.assertEqual(list(part), [part[index] for index in range(len(part))])
