# SPDX-License-Identifier: Apache-2.0
"""Tests the package against clients/vectors."""

import json
import tempfile
import unittest
from pathlib import Path

from google.rpc import code_pb2, error_details_pb2, status_pb2

from taffrail import _checksum, _errors, _hashing, _profile, _received
from taffrail.v1.group_service_pb2 import ConsumeOpen, ConsumeResponse
from taffrail.v1.log_service_pb2 import FetchResponse
from taffrail.v1.records_pb2 import RecordBatch


def vectors(name):
    return json.loads(Path(__file__).parents[2].joinpath("vectors", name).read_text())


def unhex(text):
    return None if text is None else bytes.fromhex(text)


def error_of(reason, code, retriable=False):
    status = status_pb2.Status(code=code_pb2.Code.Value(code))
    status.details.add().Pack(error_details_pb2.DebugInfo())
    if reason != code:
        status.details.add().Pack(error_details_pb2.ErrorInfo(domain="taffrail.io", reason=reason))
    if retriable:
        status.details.add().Pack(error_details_pb2.RetryInfo())
    return _errors.from_status(status)


class VectorsTest(unittest.TestCase):
    def test_hashes(self):
        for vector in vectors("hashes.json")["keys"]:
            self.assertEqual(vector["hash"], _hashing.murmur2(unhex(vector["key"])))

    def test_batches(self):
        for vector in vectors("batches.json")["batches"]:
            header, delta, expected = vector["header"], -1, []
            for each in vector["records"]:
                delta = each.get("offset_delta", delta + 1)
                headers = [(h["key"], unhex(h["value"])) for h in each["headers"]] or ()
                time_ms = header["base_timestamp_ms"] + each["timestamp_delta_ms"]
                data = (unhex(each["key"]), unhex(each["value"]), headers, time_ms)
                expected.append((header["base_offset"] + delta, *data))
            batches = FetchResponse.FromString(unhex(vector["entry_hex"])).batches
            self.assertEqual(expected, [r[2:7] for r in _received.decode("t", 0, batches)])

    def test_a_changed_bit_is_retried_once(self) -> None:
        for vector in vectors("batches.json")["batches"]:
            entry = unhex(vector["entry_hex"])
            _checksum.verify(ConsumeResponse.FromString(entry), ConsumeOpen())
            # The checksum, each field that it covers, and the records
            for at in 29, 39, 41, 43, 48, 53, 62, 71, 80, 85, *range(94, len(entry)):
                changed = entry[:at] + bytes([entry[at] ^ 4]) + entry[at + 1 :]
                terms = ConsumeOpen(verifies_checksums=True)
                for passes in True, False:
                    with self.assertRaisesRegex(_errors.TaffrailError, "CORRUPT_LOG") as raised:
                        _checksum.verify(ConsumeResponse.FromString(changed), terms)
                    self.assertEqual(passes, _errors.is_passing(raised.exception))

    def test_unknown_fields_are_skipped(self):
        batch = RecordBatch(record_count=1, records=bytes.fromhex("0a081201763a017840011001"))
        self.assertEqual([b"v"], [r.value for r in _received.decode("t", 0, [batch])])

    def test_errors(self):
        rows = vectors("errors.json")["errors"]
        for row in rows:
            error = error_of(row["reason"], row["code"], row["retriable"])
            self.assertEqual((row["reason"], row["code"]), (error.reason, error.code))
            self.assertTrue(_errors.is_passing(error) or not row["retriable"], row)
        not_written = {row["reason"] for row in rows if row["outcome"] == "NOT_WRITTEN"}
        self.assertLessEqual(_errors.NOT_STORED, not_written)

    def test_an_unknown_reason_is_judged_by_its_code(self):
        self.assertTrue(_errors.is_passing(error_of("NEWER", "UNAVAILABLE")))
        self.assertFalse(_errors.is_passing(error_of("NEWER", "RESOURCE_EXHAUSTED")))

    def test_profiles(self):
        for case in vectors("profiles.json")["cases"]:
            with self.subTest(case["name"]), tempfile.TemporaryDirectory() as root:
                self.check_profile(json.loads(json.dumps(case).replace("$ROOT", root)), root)

    def check_profile(self, case, root):
        for name, text in case["files"].items():
            Path(root, name).parent.mkdir(parents=True, exist_ok=True)
            Path(root, name).write_bytes(text.encode())
        arguments = (None, case.get("profile"), {}, case["variables"] | {"HOME": f"{root}/home"})
        if "fails" in case:
            self.assertRaises(ValueError, _profile.resolve, *arguments)
            return
        found = _profile.resolve(*arguments)
        files = {key: str(path) for key, path in found.files.items()}
        files |= {"rack": found.rack} if found.rack else {}
        self.assertEqual(case["expected"], files | {"bootstrap": ",".join(found.addresses)})
