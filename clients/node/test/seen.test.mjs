// SPDX-License-Identifier: Apache-2.0
// Tests which failures of outputs count as seen, and that the others reach the program however its loop ends.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { node, program, scene } from "./support.mjs";

const LOSS = /^UNKNOWN_TOPIC: records for topic \S+ have failed, .*\n$/;

/** Runs a program that only logs unhandled rejections. Its `fail` sends a record that fails after some I/O. */
async function run(t, body, settings = "{}") {
  const { judge, topic, committed } = await scene(t);
  if (body.includes("client.work")) await judge.createQueue(topic, topic);
  const { stdout } = await program(`
    import { setTimeout as io } from "node:timers/promises";
    process.on("unhandledRejection", console.error);
    const [client, topic, kept] = [await connect("${node}", ${settings}), "${topic}", []];
    const consumer = client.consume(topic, { group: topic, autoCommit: ${!body.includes("commit()")} });
    const fail = () => client.send("${topic}-missing", { value: "v" });
    const rethrow = async (error) => { await io(50); throw error; };
    const ignore = () => {};
    try { ${body}; } catch (error) { console.log(error.message); }
    await client.close();`);
  return { stdout, committed };
}

const looping = (body) => `for await (const record of consumer) { ${body}; consumer.stop(); }`;
const handling = (body) => `await consumer.process(async () => { ${body}; consumer.stop(); })`;
const working = (body) => `const stop = new AbortController();
  await client.work(topic, () => { ${body}; stop.abort(); }, 1, { signal: stop.signal })`;
const inBackground = (onError) => `(async () => { await fail(); })().catch(${onError})`;
/** Keeps the result of the first record, and looks at it during the second. */
const LATE = `if (record.offset === 0) kept.push(fail().then(ignore));
  else { consumer.stop(); await Promise.allSettled(kept); }`;

describe("the outputs of an input", { skip: !node, concurrency: 4 }, () => {
  for (const [name, body, settings] of [
    ["stop ends a loop", looping("fail()")],
    [
      "stop ends a loop over batches",
      "for await (const _ of consumer.batches()) { fail(); consumer.stop(); }",
    ],
    ["break ends a loop", "for await (const { offset } of consumer) if (offset === 0) fail(); else break"],
    ["stop ends process", handling("fail()")],
    [
      "stop ends processBatches",
      "await consumer.processBatches(() => { fail(); consumer.stop(); }, { maxRecords: 1 })",
    ],
    [
      "close ends process",
      "await consumer.process(() => { fail(); setImmediate(() => client.close().catch(ignore)); })",
    ],
    [
      "close follows a poll",
      "await consumer.poll({ maxRecords: 1, timeoutMs: 60_000 }); fail(); consumer.stop(); await consumer.poll(); await consumer.close()",
    ],
    [
      "close interrupts a poll",
      "await consumer.poll({ maxRecords: 1, timeoutMs: 60_000 }); fail(); await Promise.all([consumer.poll(), consumer.close()])",
    ],
    ["a loop looks at a result too late", `for await (const record of consumer) { ${LATE} }`],
    ["a handler looks at a result too late", `await consumer.process(async (record) => { ${LATE} })`],
    [
      "a program looks at a result after its commit",
      looping("const sent = fail(); await Promise.all([consumer.commit(), Promise.allSettled([sent])])"),
    ],
    [
      "a second loop has records while the first looks too late",
      `const other = client.consume(topic, { group: topic + "-other" });
      try {
        for await (const record of consumer) {
          if (record.offset === 0) await other.poll({ maxRecords: 1, timeoutMs: 60_000 });
          ${LATE}
        }
      } finally { await other.close().catch(ignore); }`,
    ],
    ["the record that a catch sends fails too", handling("fail().catch(() => void fail())")],
    ["catch throws again after I/O", looping("fail().catch(rethrow)")],
    [
      "the second catch throws another error",
      handling(`fail().catch(rethrow).catch(() => rethrow(new Error("x")))`),
    ],
    ["finally does I/O", handling("fail().finally(() => io(50))")],
    ["catch never ends", handling("fail().catch(() => new Promise(ignore))"), "{ requestTimeoutMs: 5_000 }"],
    ["a function beside a loop throws again after I/O", looping(inBackground("rethrow"))],
    ["a function outlives its handler", handling(inBackground("rethrow"))],
  ]) {
    test(`cause an error and no commit if ${name}`, async (t) => {
      const { stdout, committed } = await run(t, body, settings);
      assert.match(stdout, LOSS);
      assert.equal(await committed(), 0);
    });
  }

  test("cause an error if a worker stops while catch does I/O", async (t) =>
    assert.match((await run(t, working("fail().catch(rethrow)"))).stdout, LOSS));

  for (const [name, body] of [
    [
      "the last catch of a chain deals with it",
      handling("fail().catch(rethrow).finally(ignore).catch(() => io(50))"),
    ],
    ["a handler awaits it later", handling("const sent = fail(); await null; await sent.catch(ignore)")],
    ["a loop awaits it", looping("try { await fail(); } catch {}")],
    ["a function that a loop starts returns it", looping("(async () => fail())().catch(ignore)")],
    [
      "a result is looked at again later",
      looping("kept.push(fail()); kept[0].catch(ignore)") + "; await Promise.allSettled(kept)",
    ],
    [
      "a program looks before its commit",
      looping("kept.push(fail())") + "; await Promise.allSettled(kept); await consumer.commit()",
    ],
    [
      "unrelated code awaits its own record beside a handler",
      `let wake; const request = new Promise((resolve) => (wake = resolve)).then(async () => { await fail(); }).catch(ignore);
      ${handling("wake(); await null; await null")}; await request`,
    ],
  ]) {
    test(`may fail if ${name}`, async (t) => {
      const { stdout, committed } = await run(t, body);
      assert.deepEqual([stdout, await committed()], ["", 1]);
    });
  }

  test("do not replace the error of a loop's body", async (t) => {
    const body = `for await (const { offset } of consumer) if (offset === 0) fail(); else throw new Error("own")`;
    const { stdout, committed } = await run(t, body);
    assert.deepEqual([stdout, await committed()], ["own\n", 0]);
  });
});
