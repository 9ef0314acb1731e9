// SPDX-License-Identifier: Apache-2.0
// The header with the time before which no work queue delivers a record.
import { types } from "node:util";
import { isUsualTime } from "./doubts.js";
import type { Log } from "./log.js";

const NAME = Buffer.from("taffrail-deliver-at");

type Header = readonly [Uint8Array, Uint8Array];

/** Adds the header. It replaces that of a record which is sent again. */
export function withDueTime(headers: Header[], due: Date): Header[] {
  if (!types.isDate(due) || !isUsualTime(due.getTime()))
    throw new TypeError(
      `deliverAt must be a Date such as new Date(Date.now() + 60_000), but is ${String(due)}`,
    );
  return [...headers.filter(([name]) => !NAME.equals(name)), [NAME, Buffer.from(String(due.getTime()))]];
}

/** Warns if a header was meant to delay a task, but would not. */
export function checkDueTime([name, data]: Header, log: Log): void {
  if (name.length !== NAME.length) return;
  const spelt = Buffer.from(name).toString();
  if (spelt.toLowerCase().replaceAll("_", "-") !== NAME.toString()) return;
  const text = Buffer.from(data).toString();
  if (!NAME.equals(name)) log.once(`headers has ${spelt}, which delays no task: use deliverAt`);
  else if (text !== "0" && !(/^\d+$/.test(text) && isUsualTime(Number(text))))
    log.once(`headers has ${spelt}, but not in milliseconds since 1970: use deliverAt`);
}
