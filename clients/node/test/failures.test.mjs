// SPDX-License-Identifier: Apache-2.0
// Tests unusual failures of handlers, against the node in TAFFRAIL_TEST_NODE.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { RetryLater } from "taffrail";
import { summary } from "../build/log.js";
import { decide } from "../build/policy.js";
import { node, scene, until } from "./support.mjs";

const SKIP = { onFailure: "skip", attempts: 1, backoffMs: 1 };
const forms = {
  process: (consumer, handle, options) => consumer.process(handle, options),
  processBatches: (consumer, handle, options) =>
    consumer.processBatches(([record]) => handle(record), { ...options, maxRecords: 1 }),
};

test("a wrapped RetryLater spends no attempt", () => {
  const cause = new RetryLater(7);
  for (const thrown of [new Error("", { cause }), new AggregateError([new Error("", { cause })])])
    assert.deepEqual(decide(SKIP, thrown, 0), { action: "retry", failures: 0, delayMs: 7 });
});

test("the text of an error has its causes", () => {
  const inner = { code: "ECONNREFUSED", message: "no database", row: "secret" };
  inner.cause = new Error("fetch failed", { cause: new AggregateError([inner]) });
  assert.equal(
    summary(inner.cause),
    "Error: fetch failed; caused by AggregateError; caused by ECONNREFUSED: no database",
  );
});

describe("failures", { skip: !node, concurrency: 4 }, () => {
  for (const [name, run] of Object.entries(forms)) {
    test(`${name} commits nothing if RetryLater or promises are returned`, async (t) => {
      const { consume, committed } = await scene(t);
      for (const result of [new RetryLater(), [Promise.resolve()]])
        await assert.rejects(
          run(consume(), () => result, SKIP),
          TypeError,
        );
      assert.equal(await committed(), 0);
    });

    test(`${name} gives the stored record to each attempt and to the dead letter`, async (t) => {
      const { client, topic, consume } = await scene(t);
      const [consumer, deadLetter, seen] = [consume(), `${topic}.dead`, new Set()];
      await client.createTopic(deadLetter, { partitions: 1 });
      const handle = (record) => {
        if (record.offset > 0) return consumer.stop();
        seen.add(String(record.value));
        record.value = {};
        throw new Error();
      };
      await run(consumer, handle, { deadLetter, backoffMs: 1 });
      for await (const { value } of client.read(deadLetter, { untilEnd: true })) seen.add(`dead ${value}`);
      assert.deepEqual([...seen], ["a", "dead a"]);
    });

    test(`${name} keeps a record whose last attempt fails in a shutdown`, async (t) => {
      const { consume, committed } = await scene(t);
      const controller = new AbortController();
      const { signal } = controller;
      let left = name === "process" ? 1 : 2; // a batch's record is also tried alone
      const handle = () => (--left > 0 ? Promise.reject(new Error()) : sleep(3_600_000, null, { signal }));
      const running = run(consume({ signal }), handle, SKIP);
      await until(() => left === 0);
      controller.abort();
      await running;
      assert.equal(await committed(), 0);
    });
  }

  test("the error of a refused dead letter names the record and the topic", async (t) => {
    const { client, topic, consume } = await scene(t);
    const deadLetter = `${topic}.dead`;
    await client.createTopic(deadLetter, { partitions: 1, config: { "cleanup.policy": "compact" } });
    await assert.rejects(
      consume().process(() => assert.fail(), { deadLetter, attempts: 1 }),
      { reason: "INVALID_BATCH", message: /dead letter of .*-0@0 in .*dead/ },
    );
  });

  test("a missing record does not commit a whole poll", async (t) => {
    const consumer = (await scene(t)).consume({ autoCommit: false });
    await consumer.poll({ timeoutMs: 0 });
    await assert.rejects(consumer.commit([].at(-1)), TypeError);
  });

  test("a commit in onRevoked leaves out the record that close has not waited for", async (t) => {
    const { consume, committed } = await scene(t, 2);
    const consumer = consume({ autoCommit: false, onRevoked: () => consumer.commit() });
    const first = () => consumer[Symbol.asyncIterator]().next();
    await first();
    await consumer.close();
    assert.equal(await committed(), 0);
  });

  test("a member reports that its topic was deleted", async (t) => {
    const { judge, topic, consume, committed, log } = await scene(t);
    const consumer = consume();
    void consumer.process(() => {});
    await until(async () => consumer.stats().processed === 3 && (await committed()) === 3);
    await judge.deleteTopic(topic);
    await until(() => log.join().includes("was deleted"));
    assert.match(consumer.stats().lastError, /was deleted/);
    assert.equal(consumer.stats().lag, null);
  });
});
