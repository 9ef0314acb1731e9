// SPDX-License-Identifier: Apache-2.0
// Guards around one call of a handler.
import { types } from "node:util";
import type { ConsumedRecord } from "./records.js";

export const NOT_AWAITED = "the handler returned an array of promises: wrap it in Promise.all";

export function hasPromises(result: unknown): boolean {
  return Array.isArray(result) && result.some(types.isPromise);
}

/** Returns a function that undoes a handler's assignments to a record. It does not restore bytes. */
export function saved(record: ConsumedRecord): () => void {
  const fields = { ...record };
  if (fields.headers.length > 0) fields.headers = fields.headers.map(([name, data]) => [name, data]);
  // Reflect.set does not throw if the handler has frozen the record.
  return () => Object.entries(fields).forEach(([name, value]) => Reflect.set(record, name, value));
}
