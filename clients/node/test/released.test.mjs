// SPDX-License-Identifier: Apache-2.0
// Tests programs that work with the released package, against the node in TAFFRAIL_TEST_NODE.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { node, program, scene } from "./support.mjs";

describe("released programs", { skip: !node, concurrency: 4 }, () => {
  test("one object with values from JSON or the environment serves several calls", async (t) => {
    const { client, topic } = await scene(t);
    const copy = `${topic}.copy`;
    const options = {
      group: topic,
      partitions: "2",
      config: { "retention.ms": 3_600_000 },
      existOk: 1,
      attempts: "1",
      signal: null,
    };
    await client.createTopic(copy, options);
    const consumer = client.consume(topic, options);
    await consumer.run(async (record) => {
      consumer.stop();
      assert.ok(consumer.pause(topic, "0"));
      await client.send(copy, record, record);
      await client.append(copy, [{ id: 1, value: "v" }], options);
    }, options);
    const { partitions } = await client.describeTopic(copy, options);
    assert.deepEqual(
      partitions.map((each) => each.offsets.highWatermark),
      [2n, 0n],
    );
  });

  test("a handler that pauses and throws keeps its record", async (t) => {
    const { topic, consume } = await scene(t);
    const [consumer, seen] = [consume(), []];
    const handle = ({ offset }) => {
      if (seen.push(offset) === 5 || offset > 0) return consumer.stop();
      consumer.pause(topic, 0);
      setImmediate(() => consumer.resume(topic, 0));
      throw new Error("busy");
    };
    await consumer.run(handle, { backoffMs: 1 });
    assert.deepEqual(seen, [0, 0, 0, 0, 0]);
  });

  test("a handler that stops its consumer still has its last attempt", async (t) => {
    const { consume, committed } = await scene(t);
    const consumer = consume();
    await consumer.run(() => assert.fail(consumer.stop()), { attempts: 1 });
    assert.equal(await committed(), 1);
  });

  test("a last call with nothing left to do succeeds", async (t) => {
    const { client, topic, consume } = await scene(t);
    const consumer = consume({ autoCommit: false });
    for await (const record of consumer) {
      await consumer.commit(undefined);
      if (record.offset === 1) break;
    }
    let ended;
    await client.transactionalProducer(topic).transaction((tx) => (ended = tx));
    await client.close();
    await Promise.all([consumer.commit(), client.flush(), client.ready(), ended.abort()]);
  });

  test("a member that commits by hand may ask for several records at once", async (t) => {
    const records = (await scene(t)).consume({ autoCommit: false })[Symbol.asyncIterator]();
    const results = await Promise.all([records.next(), records.next(), records.next()]);
    assert.deepEqual(
      results.map((each) => each.value.offset),
      [0, 1, 2],
    );
    await records.return();
  });

  test("close ends an iterator that was dropped", async (t) => {
    const { client, consume, members } = await scene(t);
    const first = (consumer) => consumer[Symbol.asyncIterator]().next();
    await first(consume());
    await client.close({ signal: AbortSignal.timeout(60_000) });
    assert.equal(await members(), 0);
  });

  test("a stopped member without a commit frees its id and its group", async (t) => {
    const { client, topic, consume } = await scene(t);
    for (let round = 0; round < 3; round++) {
      const consumer = consume({ autoCommit: false, memberId: "only" });
      await consumer.run(() => consumer.stop());
    }
    await client.deleteGroup(topic);
  });

  test("a stopped member without a commit lets the program end", async (t) => {
    const { topic, members } = await scene(t);
    await program(`
      const options = { group: "${topic}", autoCommit: false, releaseTimeoutMs: 600_000 };
      const consumer = (await connect("${node}")).consume("${topic}", options);
      for await (const record of consumer) consumer.stop();`);
    assert.equal(await members(), 0);
  });

  test("flush handles the failure of a first send", () =>
    program(`
      const client = await connect("${node}");
      client.send("node-missing", { value: "v" });
      await client.flush().catch(() => {});`));
});
