// SPDX-License-Identifier: Apache-2.0
/* eslint @typescript-eslint/no-require-imports: off -- Jest runs CommonJS by default */
const { startNode } = require("../../build/testing.js");
const { roundTrip } = require("./application.cjs");

let node;
beforeAll(async () => (node = await startNode()), 100_000);
afterAll(() => node.stop(), 100_000);

test(
  "a record returns",
  () => expect(roundTrip(node.bootstrap)).resolves.toBe("1000 UNKNOWN_TOPIC true"),
  100_000,
);
