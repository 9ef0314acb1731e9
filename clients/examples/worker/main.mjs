// SPDX-License-Identifier: Apache-2.0
// Ships orders, eight at a time. The orders of one customer keep their order, because the customer is the key.
import pg from "pg";
import { connect } from "taffrail";

const concurrency = 8;
const database = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  max: concurrency,
  connectionTimeoutMillis: 5_000,
  query_timeout: 10_000,
});
database.on("error", (error) => console.warn(`an idle database connection broke: ${error.message}`));

// An order can come again after a crash, so the second insert does nothing.
async function ship(record) {
  const { id, customer } = JSON.parse(record.value);
  await database.query("INSERT INTO shipments (id, customer) VALUES ($1, $2) ON CONFLICT DO NOTHING", [
    id,
    customer,
  ]);
}

const client = await connect(undefined, { waitForBroker: false });
const consumer = client.consume("orders", { group: "shipping" });
for (const signal of ["SIGTERM", "SIGINT"]) process.once(signal, () => consumer.stop());
try {
  await consumer.process(ship, { concurrency }); // an order that fails is tried again until it succeeds
} finally {
  await client.close();
  await database.end();
}
