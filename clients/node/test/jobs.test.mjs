// SPDX-License-Identifier: Apache-2.0
// Tests that one record cannot stop, starve or use up other work, against the node in TAFFRAIL_TEST_NODE.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Reject, RetryLater } from "taffrail";
import { node, scene } from "./support.mjs";

const options = { skip: !node, timeout: 120_000 };

/** Adds a queue, and a `work` that resolves with the value that its handler passes to `end`. */
async function withQueue(t, settings) {
  const made = await scene(t);
  await made.judge.createQueue(made.topic, made.topic, settings);
  const work = async (handle, concurrency) => {
    const stop = new AbortController();
    await made.client.work(made.topic, (task) => handle(task, (value) => stop.abort(value)), concurrency, {
      signal: stop.signal,
    });
    return stop.signal.reason;
  };
  return { ...made, work };
}

test("a handler learns that its task is lost", options, async (t) => {
  const { work, log } = await withQueue(t, { timeoutMs: 1000 });
  const reason = await work(({ signal }, end) => once(signal, "abort").then(() => end(signal.reason)));
  for (const text of [reason.message, log[0]]) assert.match(text, /-0@0 is lost/);
});

test("a handler that returns at its loss runs again", options, async (t) => {
  const { work } = await withQueue(t, { timeoutMs: 1000, backoffMs: 200 });
  assert.equal(
    await work(
      async ({ attempt, signal }, end) => (attempt > 1 ? end(attempt) : void (await once(signal, "abort"))),
      3,
    ),
    2,
  );
});

test("a wrong outcome spends an attempt, and ends no worker", options, async (t) => {
  const { work } = await withQueue(t, { backoffMs: 1 });
  const last = await work(({ attempt }, end) => {
    if (attempt === 1) throw new RetryLater(NaN);
    return attempt === 2 ? new Reject() : end(attempt);
  });
  assert.deepEqual([last, new RetryLater(-1).delayMs], [3, undefined]);
});

test("a stop before the first response leaves no task held", options, async (t) => {
  const { client, topic, work } = await withQueue(t);
  const attempts = new Set();
  const postpone = ({ attempt }) => {
    attempts.add(attempt);
    throw new RetryLater(1);
  };
  for (let ms = 0; ms < 8; ms++) await client.work(topic, postpone, 3, { signal: AbortSignal.timeout(ms) });
  attempts.add(await work(({ attempt }, end) => end(attempt)));
  assert.deepEqual([...attempts], [1]);
});

test("the event loop turns between handlers that block it", options, async (t) => {
  const { work } = await withQueue(t);
  const events = [];
  await work(async (_, end) => {
    await null;
    if (events.push("handler") > 1) return end();
    setImmediate(() => events.push("turn"));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120);
  }, 3);
  assert.deepEqual(events, ["handler", "turn", "handler"]);
});

test("a rejected record becomes a dead letter at once, or asks for such a topic", options, async (t) => {
  const { judge, topic, consume } = await scene(t);
  const offsets = [];
  const handle = ({ offset }) => {
    offsets.push(offset);
    if (offset === 0) throw new Reject("never");
    consumer.stop();
  };
  await assert.rejects(consume().process(handle), /set deadLetter/);
  await judge.createTopic(`${topic}.dead`, { partitions: 1 });
  const consumer = consume();
  await consumer.process(handle, { deadLetter: `${topic}.dead` });
  assert.deepEqual([offsets, consumer.stats().deadLetters], [[0, 0, 1], 1]);
});
