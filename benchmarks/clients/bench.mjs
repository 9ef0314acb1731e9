// SPDX-License-Identifier: Apache-2.0
// Measures a Node client. ClientSpeed.java describes the arguments and the output.
import { randomBytes } from "node:crypto";

const [library, mode, address, topic] = process.argv.slice(2);
const [size, count] = process.argv.slice(6).map(Number);
const keys = Array.from({ length: 10_000 }, (_, number) => `customer-${number}`);
const value = randomBytes(size);
const warm = count / 5;
let seen = 0;

function mark() {
  const { user, system } = process.cpuUsage();
  console.log(performance.now() / 1e3, (user + system) / 1e6, process.memoryUsage.rss());
}

/** Passes 1,000 records at a time to `send`, with up to four such calls in progress. */
async function produce(send) {
  const pending = [];
  for (let first = 0; first < count; first += 1_000) {
    pending.push(
      send(Array.from({ length: 1_000 }, (_, index) => ({ key: keys[(first + index) % 10_000], value }))),
    );
    if (pending.length === 4) await pending.shift();
    if (first + 1_000 === warm || first + 1_000 === count) await Promise.all(pending.splice(0)).then(mark);
  }
}

/** Returns whether all records have come. */
function consumed(record) {
  seen += record.value.length / size;
  if (seen === warm || seen === count) mark();
  return seen === count;
}

async function forward(client, output) {
  for await (const record of client.consume(topic, { group: topic })) {
    void client.send(output, { key: record.key, value: record.value });
    if (consumed(record)) break;
    await client.ready();
  }
}

async function withTaffrail() {
  const client = await (await import("taffrail")).connect(address);
  if (mode === "produce")
    await produce((records) => Promise.all(records.map((record) => client.send(topic, record))));
  else if (mode === "forward") await forward(client, process.argv[8]);
  else for await (const record of client.consume(topic, { group: topic })) if (consumed(record)) break;
  await client.close();
}

async function withKafkaJs() {
  const { Kafka, Partitioners, logLevel } = (await import("kafkajs")).default;
  const kafka = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING });
  if (mode === "produce") {
    const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    await produce((messages) => producer.send({ topic, messages }));
    return producer.disconnect();
  }
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 500 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise((end) =>
    consumer.run({ eachBatch: ({ batch }) => batch.messages.some(consumed) && end() }),
  );
  await consumer.disconnect();
}

await (library === "taffrail" ? withTaffrail() : withKafkaJs());
