// SPDX-License-Identifier: Apache-2.0
// Tests that an input is finished only after its output is stored, against the node in TAFFRAIL_TEST_NODE.
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "taffrail";
import { node, program, relay, scene, until } from "./support.mjs";

const options = { skip: !node, timeout: 120_000 };

/** Adds a compacted topic, whose broker refuses records without a key. */
async function withOutput(t) {
  const made = await scene(t);
  const out = `${made.topic}-out`;
  await made.judge.createTopic(out, { partitions: 1, config: { "cleanup.policy": "compact" } });
  return { ...made, out };
}

/** Runs a loop whose handler ignores a failing record, and returns the loop's error. */
async function errorOf(event, out, loop) {
  const { stdout } = await program(`
    process.on("${event}", () => {});
    const client = await connect("${node}");
    const handle = () => void client.send("${out}", { value: "no key" });
    await ${loop}.catch((error) => console.log(error.message));
    await client.close().catch(() => {});`);
  return stdout;
}

test("the last commit waits for the outputs, and handled failures stop nothing", options, async (t) => {
  const { topic, out, committed } = await withOutput(t);
  const client = await connect(node, { lingerMs: 80_000, warn: () => {} });
  t.after(() => client.close());
  const consumer = client.consume(topic, { group: topic });
  for await (const { value, offset } of consumer) {
    void client.send(out, { key: value, value });
    client.send(`${out}-missing`, { value }).catch(() => {});
    if (offset === 2) consumer.stop();
  }
  assert.deepEqual([client.stats().sent, await committed()], [3, 3]);
});

for (const [event, suffix] of [
  ["unhandledRejection", ""],
  ["uncaughtException", "-missing"],
]) {
  test(`a listener for ${event} does not hide a failed output`, options, async (t) => {
    const { topic, out, committed, members } = await withOutput(t);
    const loop = `client.consume("${topic}", { group: "${topic}" }).process(handle)`;
    assert.match(await errorOf(event, out + suffix, loop), /is not committed/);
    assert.deepEqual([await committed(), await members()], [0, 0]);
  });
}

for (const [name, body] of [
  ["a record that is refused at once", `void client.send("any", { value: Symbol() });`],
  [
    "a record whose error is thrown again with another message",
    `void client.send("no-such-topic", { value: "v" }).catch((e) => { e.message += "!"; throw e; });`,
  ],
  [
    "a record whose message is thrown again",
    `void client.send("no-such-topic", { value: "v" }).catch((e) => { throw new Error(e.message); });`,
  ],
  [
    "a record whose error is thrown again as a cause",
    `void client.send("no-such-topic", { value: "v" }).catch((cause) => { throw new Error("x", { cause }); });`,
  ],
  [
    "a record that fails during close",
    `void client.send("no-such-topic", { value: "v" }); void client.close();`,
  ],
]) {
  test(`the input of ${name} is not committed`, options, async (t) => {
    const { topic, committed } = await scene(t);
    await errorOf(
      "unhandledRejection",
      "",
      `client.consume("${topic}", { group: "${topic}" }).process(() => { ${body} })`,
    );
    assert.equal(await committed(), 0);
  });
}

for (const [mode, exitCode] of [
  ["warn", 0],
  ["none", 0],
  ["warn-with-error-code", 1],
]) {
  test(`--unhandled-rejections=${mode} does not hide a failed output`, options, async (t) => {
    const { topic, out, committed } = await withOutput(t);
    const loop = `const client = await connect("${node}");
      const consumer = client.consume("${topic}", { group: "${topic}" });
      await consumer.process(() => { void client.send("${out}", { value: "no key" }); consumer.stop(); })
        .catch(console.error);
      await client.close();`;
    const { code = 0, stderr } = await program(loop, [`--unhandled-rejections=${mode}`]).catch((end) => end);
    assert.deepEqual([await committed(), code], [0, exitCode]);
    assert.match(stderr, /is not committed/);
    assert.equal(stderr.includes("UnhandledPromiseRejectionWarning"), mode !== "none");
  });
}

const send = (key) => `client.send(out, { key: ${key}, value: "v" }, { signal: stop.signal })`;
const learn = `await client.send(out, { key: "k", value: "v" })`;
const trace = `new (await import("@opentelemetry/sdk-trace-node")).NodeTracerProvider().register()`;

for (const [name, body, expected, event = "unhandledRejection"] of [
  ["withdraws its record", `${send('"k"')}; stop.abort()`, [0, 1]],
  ["has a text as its reason", `${send('"k"')}; stop.abort("enough")`, [0, 1], "uncaughtException"],
  ["is handled", `${send('"k"')}.catch(() => {}); stop.abort()`, [1, 1]],
  ["precedes the record's failure", `${learn}; ${send("null")}; stop.abort()`, [0, 1]],
  ["leaves its record to be stored", `${learn}; ${send('"k"')}; stop.abort()`, [1, 0]],
  ["precedes a traced send", `${trace}; stop.abort(); ${send('"k"')}`, [0, 0]],
]) {
  const outcome = expected[0] ? "committed" : "not committed";
  test(`the input is ${outcome} after an abort that ${name}`, options, async (t) => {
    const { topic, out, committed } = await withOutput(t);
    const { stdout } = await program(`
      process.on("${event}", () => {});
      const [client, out, stop] = [await connect("${node}"), "${out}", new AbortController()];
      const consumer = client.consume("${topic}", { group: "${topic}" });
      await consumer.process(async () => { ${body}; consumer.stop(); }).catch(() => {});
      await client.close().catch(() => {});
      console.log(client.stats().failed);`);
    assert.deepEqual([await committed(), Number(stdout)], expected);
  });
}

test("a transaction waits for the records that its handler has sent outside of it", options, async (t) => {
  const { topic, out, committed } = await withOutput(t);
  const loop = `client.consume("${topic}", { group: "${topic}" }).runTransactions(handle)`;
  assert.match(await errorOf("unhandledRejection", out, loop), /is not committed/);
  assert.equal(await committed(), 0);
});

test("a flush that throws does not hide the failures of finished inputs", options, async (t) => {
  const { topic, out, committed } = await withOutput(t);
  const loop = `(async () => {
    await client.send("${out}", { key: "k", value: "v" });
    for await (const { offset } of client.consume("${topic}", { group: "${topic}" })) {
      handle();
      if (offset === 2) await client.flush();
    }
  })()`;
  assert.notEqual(await errorOf("unhandledRejection", out, loop), "");
  assert.equal(await committed(), 0);
});

test("a task whose output has failed runs again", options, async (t) => {
  const { judge, topic, out } = await withOutput(t);
  await judge.createQueue(topic, topic);
  assert.match(await errorOf("unhandledRejection", out, `client.work("${topic}", handle)`), /have failed/);
  const stop = new AbortController();
  const handle = ({ record, attempt }) => void (record.offset === 0 && stop.abort(attempt));
  await judge.work(topic, handle, 1, { signal: stop.signal });
  assert.equal(stop.signal.reason, 2);
});

test("a flush does not hide the failure of a record that waits for its topic", options, async (t) => {
  const { topic, out, committed } = await withOutput(t);
  const loop = `client.consume("${topic}", { group: "${topic}" })
    .process(() => (handle(), client.flush().catch(() => {})), { concurrency: 3 })`;
  assert.match(await errorOf("unhandledRejection", `${out}-missing`, loop), /is not committed/);
  assert.equal(await committed(), 0);
});

test("the failed output of one task makes no dead letters of its neighbours", options, async (t) => {
  const { judge, topic, out } = await withOutput(t);
  await judge.createQueue(topic, topic, { maxAttempts: 3, backoffMs: 1 });
  const loop = `(async () => {
    for (let i = 0; i < 3; i++)
      await client.work("${topic}", ({ record }) => record.offset === 0 && handle(), 3).catch(() => {});
  })()`;
  await errorOf("unhandledRejection", out, loop);
  const letters = [];
  await until(async () => {
    for await (const { value } of judge.read(`${topic}.dead`, { untilEnd: true })) letters.push(`${value}`);
    return letters.length > 0;
  });
  assert.deepEqual(letters, ["a"]);
});

test("a forwarded record gets a warning only if its partition was changed", options, async (t) => {
  const { client, topic, log } = await scene(t, 2);
  const records = [];
  for await (const record of client.read(topic, { untilEnd: true })) records.push(record);
  await client.send(topic, { ...records[2], value: "other" });
  assert.deepEqual(log, []);
  await client.send(topic, { ...records[2], partition: 1 });
  assert.match(log[0], /changed partition/);
});

test("a failed output ends the loop while no node answers", options, async (t) => {
  const { topic, out } = await withOutput(t);
  const { stdout } = await program(`
    process.on("unhandledRejection", () => {});
    const client = await connect("${await relay(t, { fatal: "last words" })}", { deliveryTimeout: "1s" });
    const handle = () => void client.send("${out}", { key: "k", value: "last words" });
    await client.consume("${topic}", { group: "${topic}" }).process(handle).catch((error) => console.log(error.message));
    process.exit();`);
  assert.match(stdout, /is not committed/);
});
