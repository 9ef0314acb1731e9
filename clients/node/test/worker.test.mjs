// SPDX-License-Identifier: Apache-2.0
// Tests what a worker tells a queue that may have forgotten its lost tasks.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { create } from "@bufbuild/protobuf";
import { WorkResponseSchema } from "../build/generated/taffrail/v1/queue_service_pb.js";
import { Worker } from "../build/worker.js";

test("a worker names a lost task at each response", async () => {
  const reports = [];
  const callOften = async (_, { running, resume }) => {
    reports.push([resume, ...running]);
    return { refused: [] };
  };
  const worker = new Worker({ callOften, log: { warn() {} } }, {}, "mail", () => new Promise(() => {}), 3);
  const tasks = ["hung", "held"].map((id) => ({ id, record: {} }));
  for (const response of [{ resume: "a", tasks }, { resume: "b", lost: ["hung"] }, { resume: "c" }]) {
    worker.receive(create(WorkResponseSchema, response));
    await turn();
    await turn();
  }
  assert.deepEqual(reports, [
    ["b", "hung"],
    ["c", "hung"],
  ]);
});
