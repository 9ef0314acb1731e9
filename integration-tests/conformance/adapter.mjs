// SPDX-License-Identifier: Apache-2.0
// Adapter of the Node package; see README.md.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, TaffrailError } from "taffrail";

const clients = new Map();
const members = new Map();
const writers = new Map();

const emit = (line) => console.log(JSON.stringify(line));
const data = (text) => (typeof text === "string" ? Buffer.from(text, "base64") : null);
const encoded = (bytes) => bytes?.toString("base64") ?? null;

const toRecord = ({ text, value, key, headers, timestampMs }) => ({
  value: text ?? data(value),
  key: data(key),
  headers: headers?.map(([name, bytes]) => [name, data(bytes)]),
  timestampMs,
});

const reported = ({ partition, offset, key, value, headers, timestampMs }) => ({
  partition,
  offset,
  key: encoded(key),
  value: encoded(value),
  headers: headers.map(([name, bytes]) => [name, encoded(bytes)]),
  timestampMs,
});

function failure(error) {
  const { maybeStored, metadata, message } = error;
  return {
    error: {
      reason: error instanceof TaffrailError ? error.reason : "HANDLER",
      maybeStored,
      metadata,
      message,
    },
  };
}

const operations = {
  async connect(_, { client, bootstrap, options }) {
    clients.set(client, await connect(bootstrap, options));
  },
  close: (client) => client.close(),
  async send(client, { topic, records, pauseMs, wait = true }) {
    const results = [];
    for (const record of records) {
      results.push(client.send(topic, toRecord(record), { partition: record.partition }).catch(failure));
      if (pauseMs) await sleep(pauseMs);
      if (!wait) await client.ready();
    }
    return wait ? { results: await Promise.all(results) } : {};
  },
  append: (client, { topic, records, expectedOffset }) =>
    client.append(topic, records.map(toRecord), { expectedOffset }),
  transact(client, { writer, group, name, topic, records, abort, fence }) {
    if (!writers.has(writer)) writers.set(writer, client.transactionalProducer(group, { name }));
    if (fence) return writers.get(writer).fence();
    return writers.get(writer).transaction((tx) => {
      for (const record of records)
        tx.send(record.topic ?? topic, toRecord(record), { partition: record.partition });
      if (abort) tx.abort();
    });
  },
  async read(client, { topic, start }) {
    const records = [];
    for await (const record of client.read(topic, { start, untilEnd: true })) records.push(reported(record));
    return { records };
  },
  async consume(
    client,
    { member, topic, group, manual, rejoinTimeoutMs, retry, handlerMs, holdAll, output, name },
  ) {
    const consumer = client.consume(topic, { group, autoCommit: !manual, rejoinTimeoutMs });
    const released = new Promise((release) => members.set(member, { consumer, release }));
    let hasFailed = false;
    async function handle(record) {
      const report = (event) => emit({ event, member, record: reported(record) });
      const value = String(record.value);
      if (value === "poison" || (value === "flaky" && !hasFailed)) {
        hasFailed = true;
        report("failed");
        throw new Error("cannot handle this");
      }
      if (value === "hold" || holdAll) {
        report("held");
        await released;
      } else if (value === "commit") {
        await consumer.commit();
      }
      if (handlerMs) await sleep(handlerMs);
      report("done");
    }
    async function transform(tx, records) {
      for (const record of records) {
        tx.send(output, { key: record.key, value: record.value });
        try {
          await handle(record);
        } catch {
          return tx.abort();
        }
      }
    }
    if (output) await consumer.runTransactions(transform, { name });
    else if (retry) await consumer.run(handle, retry);
    else for await (const record of consumer) await handle(record);
  },
  stop: (_, { member }) => members.get(member).consumer.stop(),
  commit: (_, { member }) => members.get(member).consumer.commit(),
  release: (_, { member }) => members.get(member).release(),
  pause: (_, { member, topic, partition }) => assert(members.get(member).consumer.pause(topic, partition)),
  resume: (_, { member, topic, partition }) => assert(members.get(member).consumer.resume(topic, partition)),
  seek: (_, { member, topic, partition, offset }) =>
    assert(members.get(member).consumer.seek(topic, partition, offset)),
  resources: () => ({
    open: process.getActiveResourcesInfo().filter((kind) => /TCP|Timeout|Immediate/.test(kind)),
  }),
  async createAndDescribe(client, { topic }) {
    await client.createTopic(topic, { partitions: 2, config: { "retention.ms": "3600000" } });
    await client.createTopic(topic, { existOk: true });
    await client.addPartitions(topic, 3);
    const { partitions } = await client.describeTopic(topic);
    return { partitions: partitions.length, topics: (await client.listTopics()).map((each) => each.topic) };
  },
  async resetAndDescribe(client, { topic, group }) {
    await client.resetGroup(group, "latest", { topic });
    const offsets = (await client.describeGroup(group)).partitions.map((each) =>
      Number(each.position.position.offset),
    );
    return { offsets, groups: (await client.listGroups()).map((each) => each.groupId) };
  },
  async deleteBoth(client, { topic, group }) {
    await client.deleteGroup(group);
    await client.deleteTopic(topic);
  },
};

async function reply(command) {
  try {
    emit({ id: command.id, ...(await operations[command.op](clients.get(command.client), command)) });
  } catch (error) {
    emit({ id: command.id, ...failure(error) });
  }
}

for await (const line of createInterface({ input: process.stdin })) void reply(JSON.parse(line));
process.exit();
