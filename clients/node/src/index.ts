// SPDX-License-Identifier: Apache-2.0
export { Client, connect } from "./client.js";
export { Consumer, Reader } from "./consumer.js";
export { TaffrailError } from "./errors.js";
export { Transaction, TransactionalProducer } from "./transaction.js";
export type { ConsumedRecord, Data, NewRecord, Stored } from "./records.js";
export type * from "./options.js";
