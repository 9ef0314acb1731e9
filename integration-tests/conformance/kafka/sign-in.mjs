// SPDX-License-Identifier: Apache-2.0
// Signs in by each mechanism of KafkaJS, and writes to the topic invoices. The argument is an address.
// The working directory has the files of docs/install/users.md.
import { readFileSync } from "node:fs";
import kafkajs from "kafkajs";

const { Kafka, Partitioners, logLevel } = kafkajs;
const read = (file) => readFileSync(file, "utf8");
const [username, password] = read("billing.token").trim().split(":");
const ca = read("secrets/ca.pem");

for (const mechanism of ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "certificate"]) {
  const identity =
    mechanism === "certificate"
      ? { ssl: { ca, cert: read("secrets/alice.pem"), key: read("secrets/alice.key") } }
      : { ssl: { ca }, sasl: { mechanism: mechanism.toLowerCase(), username, password } };
  const kafka = new Kafka({ brokers: [process.argv[2]], logLevel: logLevel.ERROR, ...identity });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: "invoices", messages: [{ value: `KafkaJS ${mechanism}` }] });
  await producer.disconnect();
}
