// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { test } from "node:test";
import { fromBinary } from "@bufbuild/protobuf";
import { verify } from "../build/checksum.js";
import { decode, murmur2, prepare, RecordsWriter } from "../build/codec.js";
import { fromStatus, isPassing, storedNothing } from "../build/errors.js";
import { FetchResponseSchema } from "../build/generated/taffrail/v1/log_service_pb.js";
import { resolveProfile } from "../build/profile.js";
import { statusOf } from "./status.mjs";

const vectors = (name) => JSON.parse(readFileSync(new URL(`../../vectors/${name}`, import.meta.url), "utf8"));
const unhex = (text) => (text === null ? null : Buffer.from(text, "hex"));

test("hashes", () => {
  for (const { key, hash } of vectors("hashes.json").keys) assert.equal(murmur2(unhex(key)) >>> 0, hash);
});

test("batches are decoded and encoded again", () => {
  for (const vector of vectors("batches.json").batches) {
    const { name, header, records, entry_hex } = vector;
    const decoded = decode("t", 0, fromBinary(FetchResponseSchema, unhex(entry_hex)).batches);
    let delta = -1;
    assert.deepEqual(
      decoded.map(({ offset, key, value }) => [offset - header.base_offset, key, value]),
      records.map((each) => [(delta = each.offset_delta ?? delta + 1), unhex(each.key), unhex(each.value)]),
    );
    const writer = new RecordsWriter();
    decoded.forEach((record) =>
      writer.add(prepare(record, { once() {} }), record.timestampMs - header.base_timestamp_ms),
    );
    const expected = unhex(vector.without_null_value_hex ?? vector.records_plain_hex);
    if (!name.startsWith("compacted")) assert.deepEqual(writer.finish(false).records, expected);
  }
});

test("a changed bit is retried once", () => {
  for (const { entry_hex } of vectors("batches.json").batches) {
    verify(fromBinary(FetchResponseSchema, unhex(entry_hex)), {});
    // The checksum, each field that it covers, and the records
    for (const at of [29, 39, 41, 43, 48, 53, 62, 71, 80, 85, 94]) {
      const [changed, terms] = [unhex(entry_hex), { verifiesChecksums: true }];
      if (at === changed.length) continue;
      changed[at] ^= 4;
      for (const passes of [true, false]) {
        assert.throws(
          () => verify(fromBinary(FetchResponseSchema, changed), terms),
          (error) => error.reason === "CORRUPT_LOG" && isPassing(error) === passes,
        );
      }
    }
  }
});

test("unknown fields are skipped", () => {
  const records = decode("t", 0, [{ baseOffset: 0n, records: unhex("0a081201763a017840011001") }]);
  assert.deepEqual(
    records.map((record) => record.value.toString()),
    ["v"],
  );
});

test("errors", () => {
  for (const row of vectors("errors.json").errors) {
    const error = fromStatus(statusOf(row.reason, row.code, row.retriable));
    assert.deepEqual([error.reason, error.code], [row.reason, row.code]);
    assert.ok(isPassing(error) || !row.retriable, row.reason);
    assert.ok(!storedNothing(error) || row.outcome === "NOT_WRITTEN", row.reason);
  }
});

test("an unknown reason is judged by its code", () => {
  assert.ok(isPassing(fromStatus(statusOf("NEWER", "UNAVAILABLE"))));
  assert.ok(!isPassing(fromStatus(statusOf("NEWER", "RESOURCE_EXHAUSTED"))));
});

for (const vector of vectors("profiles.json").cases) {
  test(`profiles: ${vector.name}`, (context) => {
    const root = mkdtempSync(path.join(tmpdir(), "profiles"));
    context.after(() => rmSync(root, { recursive: true }));
    const { files, variables, profile, expected } = JSON.parse(
      JSON.stringify(vector).replaceAll("$ROOT", root),
    );
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
      writeFileSync(path.join(root, name), text);
    }
    const resolve = () => resolveProfile(undefined, profile, {}, { ...variables, HOME: `${root}/home` });
    if (!expected) return assert.throws(resolve, (error) => !(error instanceof TypeError));
    assert.deepEqual(resolve(), {
      addresses: expected.bootstrap.split(","),
      rack: expected.rack,
      files: {
        tlsCa: expected["tls-ca"],
        tlsCert: expected["tls-cert"],
        tlsKey: expected["tls-key"],
        tokenFile: expected["token-file"],
      },
    });
  });
}
