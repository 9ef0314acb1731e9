// SPDX-License-Identifier: Apache-2.0
// Producer and member with KafkaJS, as KafkaRestartIT describes them.
import { createInterface } from "node:readline";
import kafkajs from "kafkajs";

const [brokers, topic] = process.argv.slice(2);
const kafka = new kafkajs.Kafka({ brokers: brokers.split(",") });

const member = kafka.consumer({ groupId: topic });
await member.subscribe({ topic, fromBeginning: true });
await member.run({
  eachMessage: async ({ partition, message }) => {
    console.log(`read ${partition} ${message.offset} ${message.key} ${message.value}`);
  },
});

const producer = kafka.producer();
await producer.connect();
for await (const line of createInterface({ input: process.stdin })) {
  const [key, value] = line.split(" ");
  try {
    await producer.send({ topic, messages: [{ key, value }] });
    console.log(`sent ${value}`);
  } catch (error) {
    console.log(`failed ${value} ${error}`);
  }
}
