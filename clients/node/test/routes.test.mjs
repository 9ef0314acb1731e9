// SPDX-License-Identifier: Apache-2.0
// Plays the scripts of routes.json.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { prepare } from "../build/codec.js";
import { fromStatus } from "../build/errors.js";
import { Outbox } from "../build/outbox.js";
import { statusOf } from "./status.mjs";

function newPlayer() {
  const outbox = new Outbox({ deliveryTimeoutMs: 120_000, lingerMs: 5, batchBytes: 1 << 16 });
  const [slots, results] = [{}, []];
  let now = 0;
  outbox.learn("t", "id", 1, 1 << 20, now);
  outbox.identify({ producerId: 7n, producerEpoch: 0 });
  const nameOf = (link) => link.address || "home";
  const linkOf = (name) => outbox.routes.links.get(name === "home" ? "" : name);
  const respond = (name, fields) =>
    outbox.onResponse(linkOf(name), { slot: slots[name], acks: [], ...fields }, now);
  return {
    add(count) {
      for (let i = 0; i < count; i++) {
        outbox.addAll(outbox.topics.get("t"), [prepare({ value: "v" })], 0, undefined, now).stored.then(
          () => results.push("stored"),
          (error) => results.push(error.maybeStored ? "maybe" : "failed"),
        );
      }
    },
    sends(...expected) {
      const sent = [];
      outbox.take(now);
      for (const link of outbox.routes.links.values()) {
        for (const { slot, batches } of link.unsent.splice(0)) {
          slots[nameOf(link)] = slot;
          sent.push(`${nameOf(link)}:${batches?.[0].baseSequence ?? "open"}`);
        }
      }
      assert.deepEqual(sent.sort(), expected);
    },
    opened(name, leaderAddress, epoch, how) {
      const limits = { maxInFlight: 5, partitionCount: 1, maxBatchBytes: 1 << 20 };
      respond(name, {
        opened: { ...limits, leaderAddress, leaderEpoch: Number(epoch), forwarded: how === "forwarded" },
      });
    },
    ack: (name) => respond(name, { acks: [{ slot: slots[name] }] }),
    closed: (name, ...error) => respond(name, { closed: statusOf(...error) }),
    ended: (name, ...error) => outbox.onStreamEnd(linkOf(name), fromStatus(statusOf(...error)), now),
    wait: (ms, ...ending) =>
      assert.deepEqual([...outbox.expire((now += Number(ms)))].map(nameOf).sort(), ending),
    results: (...expected) => nextTurn().then(() => assert.deepEqual(results, expected)),
  };
}

const { cases } = JSON.parse(readFileSync(new URL("../../vectors/routes.json", import.meta.url), "utf8"));
for (const { name, steps } of cases) {
  test(name, async () => {
    const player = newPlayer();
    for (const [verb, ...words] of steps.map((step) => step.split(" "))) await player[verb](...words);
  });
}
