// SPDX-License-Identifier: Apache-2.0
// Ships orders, eight at a time. The orders of one customer keep their order, because the customer is the key.
import pg from "pg";
import { connect } from "taffrail";

const concurrency = 8;
const database = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  max: concurrency,
  connectionTimeoutMillis: 5_000,
  statement_timeout: 8_000, // ends a query in the database, as when a table is locked
  query_timeout: 10_000, // for a database that does not answer
});
database.on("error", (error) => console.warn(`an idle database connection broke: ${error.message}`));

// An order can come again after a crash, so the second insert does nothing.
// The database parses the JSON, because JSON.parse rounds ids above 2^53.
async function ship(record) {
  await database.query(
    `INSERT INTO shipments (id, customer)
     SELECT id, customer FROM json_to_record($1) AS given (id bigint, customer text)
     ON CONFLICT DO NOTHING`,
    [record.value.toString()],
  );
}

const client = await connect(undefined, { waitForBroker: false });
const consumer = client.consume("orders", { group: "shipping" });
for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => consumer.stop());
try {
  await consumer.process(ship, { concurrency }); // an order that fails is tried again until it succeeds
} finally {
  await client.close();
  await database.end();
}
