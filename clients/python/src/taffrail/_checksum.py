# SPDX-License-Identifier: Apache-2.0
"""Check of the batches that a consumer receives."""

import struct

import google_crc32c

from taffrail._errors import TaffrailError
from taffrail.v1.group_service_pb2 import ConsumeOpen, ConsumeResponse
from taffrail.v1.records_pb2 import RecordBatch

_HEADER = struct.Struct("<BB BB Bi Bi Bq Bq Bq Bi Bi 5B")


def is_damaged(batch: RecordBatch) -> bool:
    """Compares the checksum with that of the stored layout, which records.proto draws."""
    if not batch.HasField("crc32c"):  # the broker has verified it, and encoded it again
        return False
    records = batch.records
    size = len(records)
    header = _HEADER.pack(
        0x30, batch.compression & 0xFF,
        0x38, batch.flags & 0xFF,
        0x45, batch.last_offset_delta,
        0x4D, batch.record_count,
        0x51, batch.base_timestamp_ms,
        0x59, batch.max_timestamp_ms,
        0x61, batch.producer_id,
        0x6D, batch.producer_epoch,
        0x75, batch.base_sequence,
        0x7A, size & 0x7F | 0x80, size >> 7 & 0x7F | 0x80, size >> 14 & 0x7F | 0x80, size >> 21,
    )  # fmt: skip
    computed: int = google_crc32c.extend(google_crc32c.value(header), records)
    return computed != batch.crc32c


def verify(response: ConsumeResponse, terms: ConsumeOpen) -> None:
    """Raises at a damaged batch. The first error passes: on the next stream the broker verifies."""
    for batch in filter(is_damaged, response.batches):
        name, offset = f"{response.next.topic}-{response.next.partition}", batch.base_offset
        message = f"the batch at offset {offset} of {name} has a wrong checksum"
        code = "UNAVAILABLE" if terms.verifies_checksums else "DATA_LOSS"
        terms.verifies_checksums = False
        raise TaffrailError(message, code, "CORRUPT_LOG", {"offset": str(offset)})
