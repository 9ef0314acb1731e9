// SPDX-License-Identifier: Apache-2.0
// Uses the gateway with KafkaJS. The arguments are its address, and a topic with a transaction's record and marker.
import assert from "node:assert/strict";
import kafkajs from "kafkajs";

const { CompressionTypes, Kafka, Partitioners, logLevel } = kafkajs;
const [address, marked] = process.argv.slice(2);
const kafka = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING });
const topic = "kafkajs";
const values = Array.from({ length: 2000 }, (_, number) => `value ${number}`);

const admin = kafka.admin();
await admin.connect();
await admin.createTopics({ topics: [{ topic, numPartitions: 3 }] });

const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
await producer.connect();
const messages = values.map((value) => ({ key: value, value, headers: { from: "node" } }));
await producer.send({ topic, messages: messages.slice(0, 1000) });
await producer.send({ topic, messages: messages.slice(1000), compression: CompressionTypes.GZIP });

const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
await consumer.connect();
await consumer.subscribe({ topics: [topic, marked], fromBeginning: true });
const read = [];
await new Promise((resolve, reject) => {
  const eachMessage = async ({ message }) => {
    read.push(message.value.toString());
    if (read.at(-1) === "before the marker") {
      await producer.send({ topic: marked, messages: [{ value: "after the marker" }] });
    }
    if (read.length === values.length + 2) {
      resolve();
    }
  };
  consumer.run({ eachMessage }).catch(reject);
});
assert.deepEqual(read.sort(), [...values, "before the marker", "after the marker"].sort());
assert.equal((await admin.describeGroups([topic])).groups[0].state, "Stable");
await consumer.disconnect();

const [{ partitions }] = await admin.fetchOffsets({ groupId: topic, topics: [topic] });
let committed = 0;
for (const { offset } of partitions) {
  committed += Number(offset);
}
assert.equal(committed, values.length);
await producer.disconnect();
await admin.disconnect();
