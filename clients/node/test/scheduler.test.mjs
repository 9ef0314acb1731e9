// SPDX-License-Identifier: Apache-2.0
// Tests the pure decisions about handlers: which record runs, which ones form a batch, and what follows a failure.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fairShares } from "../build/lists.js";
import { decide, policyOf, RetryLater } from "../build/policy.js";
import { MAX_AHEAD, Scheduler } from "../build/scheduler.js";

/** Source that is also the model: each record is new, running, waiting or done. */
class Partition {
  isOpen = true;
  committed = 0;
  #pulled = 0;

  constructor(keys) {
    this.records = keys.map((name, offset) => ({
      offset,
      name,
      key: name && Buffer.from(name),
      state: "new",
    }));
  }

  pull = () => this.records[this.#pulled++];
  finishOldest = () => this.committed++;

  allowed(concurrency, now) {
    const open = this.records.filter(({ state }) => state !== "done");
    const hasRoom = open.filter(({ state }) => state !== "new").length < concurrency;
    const isFirst = (record) =>
      record ===
      open.find((each) => concurrency === 1 || each === record || (each.name && each.name === record.name));
    const mayRun = (each) =>
      each.state === "waiting" ? each.due <= now : each.state === "new" && hasRoom && isFirst(each);
    return this.isOpen ? open.filter(mayRun) : [];
  }
}

function simulate(seed) {
  let state = seed;
  const random = (below) => (state = (state * 48_271) % 2_147_483_647) % below;
  const scheduler = new Scheduler(1 + random(5));
  const keys = () => Array.from({ length: 25 }, () => [null, "a", "b", "c", "d"][random(5)]);
  const partitions = Array.from({ length: 3 }, () => scheduler.add(new Partition(keys())).source);
  const running = [];
  for (let now = 0; partitions.some((each) => each.committed < 25); now++) {
    partitions[random(3)].isOpen = random(5) > 0;
    const allowed =
      running.length < scheduler.concurrency
        ? partitions.flatMap((each) => each.allowed(scheduler.concurrency, now))
        : [];
    const begun = scheduler.begin(now);
    assert.ok(begun ? allowed.includes(begun.record) : allowed.length === 0, `seed ${seed}`);
    if (begun) {
      begun.record.state = "running";
      running.push(begun);
    }
    if (running.length === 0 || random(2) === 0) continue;
    const [task] = running.splice(random(running.length), 1);
    Object.assign(task.record, { state: random(4) ? "done" : "waiting", due: now + random(30) });
    if (task.record.state === "done") scheduler.finish(task);
    else scheduler.postpone(task, task.record.due);
    const { committed, records } = task.lane.source;
    assert.equal(committed, records.find((each) => each.state !== "done")?.offset ?? 25, `seed ${seed}`);
    const ahead = records.slice(committed).filter((each) => each.state === "done");
    assert.equal(task.lane.finishedAhead(), ahead.length, `seed ${seed}`);
  }
}

test("the scheduler agrees with a simple model", () => {
  for (let seed = 1; seed <= 300; seed++) simulate(seed);
});

test("an unfinished record limits how far its partition goes on", () => {
  const scheduler = new Scheduler(2);
  const { source } = scheduler.add(new Partition(Array(2 * MAX_AHEAD).fill(null)));
  const oldest = scheduler.begin(0);
  for (let task; (task = scheduler.begin(0));) scheduler.finish(task);
  assert.equal(source.committed, 0);
  scheduler.finish(oldest);
  assert.equal(source.committed, 1 + MAX_AHEAD);
});

test("partitions share a batch equally, as far as they have records", () => {
  assert.deepEqual(fairShares([900, 10, 900], 501), [246, 10, 245]);
  assert.deepEqual(fairShares([5, 5, 5], 2), [1, 1, 0]);
  assert.deepEqual(fairShares([1, 0, 2], 500), [1, 0, 2]);
});

test("the back-off doubles up to its limit, and asking for later spends no attempt", () => {
  const delays = [0, 1, 2, 5, 5_000].map((earlier) => decide(policyOf({}, []), new Error(), earlier).delayMs);
  assert.deepEqual(delays, [1_000, 2_000, 4_000, 30_000, 30_000]);
  const once = policyOf({ attempts: 1, onFailure: "skip" }, []);
  assert.deepEqual(decide(once, new RetryLater(7), 0), { action: "retry", failures: 0, delayMs: 7 });
  assert.deepEqual(decide(once, undefined, 0), { action: "giveUp", failures: 1 });
});
