// SPDX-License-Identifier: Apache-2.0
// Checks for the calls that have always accepted more than their types say (docs/reference/compatibility.md).
// Programs share one object between calls, and pass values from JSON or the environment.
import * as check from "./checks.js";
import type { Log } from "./log.js";
import type { Abortable } from "./options.js";

/** Also accepts values that the call reads as absent. */
export function orEmpty(strict: check.Check): check.Check {
  return (name, value) => {
    if (value !== null && value !== "") strict(name, value);
  };
}

/** Also accepts the number as text. */
export function orDigits(strict: check.Check): check.Check {
  return (name, value) =>
    strict(name, typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value);
}

export const index = orEmpty(orDigits(check.index));
export const text = orEmpty(check.name);
export const signal = orEmpty(check.signal);

/** Refuses "false" and "0", which would count as true. */
export const flag = orEmpty((name, value) => {
  if (value !== 0 && value !== 1 && value !== "1" && value !== "true") check.flag(name, value);
});

export const setting: check.Check = (name, value) => {
  if (!["number", "bigint", "boolean"].includes(typeof value)) check.text(name, value);
};

export const file: check.Check = (name, value) => {
  if (value && !(value instanceof URL)) check.data(name, value);
};

/** Warns once of an unknown property. Throws if it only spells an absent one differently. */
export function ignore(log: Log, owner: string, given: object, key: string, known: string[]): void {
  if (key === "deliverAt" || key === "deliverAfter")
    throw new TypeError(`${owner} has no option ${key}: put it in the record`);
  const plain = key.replace(/(?<=.)[-_]/g, "").toLowerCase();
  const meant = known.find((each) => each.toLowerCase() === plain && !(each in given));
  if (meant) throw new TypeError(`${owner} has no ${key}: write ${meant}`);
  log.once(`${owner} ignores ${JSON.stringify(key)}, because it has only ${known.join(", ")}`);
}

/** Like `check.options`, but an unknown option only causes a warning. */
export function options<T extends object>(
  log: Log,
  call: string,
  given: T | undefined,
  known: Record<keyof NoInfer<T>, check.Check>,
): void {
  if ((given as unknown) === 0) log.once(`${call} ignores the 0 in place of its options: pass an object`);
  if (given) check.options(given, known, (key) => ignore(log, call, given, key, Object.keys(known)));
}

/** Returns the signal of a call that has no other option. As a listener of events, the call gets any argument. */
export function onlySignal(log: Log, call: string, given: Abortable | undefined): AbortSignal | undefined {
  if (check.isObject(given)) options(log, call, given, { signal });
  else if (given)
    log.once(`${call} ignores its argument: for a time limit, pass { signal: AbortSignal.timeout(ms) }`);
  return given?.signal || undefined;
}
