// SPDX-License-Identifier: Apache-2.0
/* eslint @typescript-eslint/no-require-imports: off -- Jest runs CommonJS by default */
const { randomUUID } = require("node:crypto");
const { connect } = require("../../build/index.js");

/** Sends a record with zstd, and returns what a consumer gets. */
exports.roundTrip = async (bootstrap) => {
  const topic = `node-${randomUUID()}`;
  const client = await connect(bootstrap, { compression: "zstd" });
  await client.createTopic(topic, { partitions: 1 });
  // In Jest, these bytes and the details of the error come from other realms.
  await client.send(topic, { key: new Uint8Array(1), value: new TextEncoder().encode("v".repeat(1_000)) });
  const { reason } = await client.describeTopic(`${topic}.missing`).catch((error) => error);
  const consumer = client.consume(topic, { group: topic, start: new Date(0) });
  let result;
  await consumer.process((record) => {
    result = `${record.value.length} ${reason} ${consumer.stats().healthy}`;
    consumer.stop();
  });
  await client.close();
  return result;
};
