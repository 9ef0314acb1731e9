// SPDX-License-Identifier: Apache-2.0
import { buf as crc32c } from "crc-32/crc32c";
import { TaffrailError } from "./errors.js";
import type { ConsumeOpen, ConsumeResponse } from "./generated/taffrail/v1/group_service_pb.js";
import type { RecordBatch } from "./generated/taffrail/v1/records_pb.js";

const header = Buffer.alloc(56);

/** Returns the CRC-32C of a batch in its stored layout, which records.proto draws. */
function checksum(batch: RecordBatch): number {
  const size = batch.records.length;
  header.set([0x30, batch.compression, 0x38, batch.flags]);
  let at = header.writeInt32LE(batch.lastOffsetDelta, header.writeUInt8(0x45, 4));
  at = header.writeInt32LE(batch.recordCount, header.writeUInt8(0x4d, at));
  at = header.writeBigInt64LE(batch.baseTimestampMs, header.writeUInt8(0x51, at));
  at = header.writeBigInt64LE(batch.maxTimestampMs, header.writeUInt8(0x59, at));
  at = header.writeBigInt64LE(batch.producerId, header.writeUInt8(0x61, at));
  at = header.writeInt32LE(batch.producerEpoch, header.writeUInt8(0x6d, at));
  at = header.writeInt32LE(batch.baseSequence, header.writeUInt8(0x75, at));
  header.set([0x7a, size | 0x80, (size >> 7) | 0x80, (size >> 14) | 0x80, size >> 21], at);
  return crc32c(batch.records, crc32c(header)) >>> 0;
}

/** Throws at a damaged batch. The first error passes: on the next stream the broker verifies. */
export function verify({ next, batches }: ConsumeResponse, terms: ConsumeOpen): void {
  // A batch that the broker has verified and encoded again has no checksum.
  const damaged = batches.find((batch) => batch.crc32c !== undefined && batch.crc32c !== checksum(batch));
  if (!damaged) return;
  const offset = String(damaged.baseOffset);
  const message = `the batch at offset ${offset} of ${next?.topic}-${next?.partition} has a wrong checksum`;
  const code = terms.verifiesChecksums ? "UNAVAILABLE" : "DATA_LOSS";
  terms.verifiesChecksums = false;
  throw new TaffrailError(message, code, "CORRUPT_LOG", { offset });
}
