// SPDX-License-Identifier: Apache-2.0
import * as check from "./checks.js";
import { withCauses } from "./errors.js";
import { orDigits } from "./lenient.js";
import type { RetryOptions } from "./options.js";

const MAX_BACKOFF_MS = 30_000;
export const DEFAULT_BACKOFF_MS = 1_000;

export const RETRY_OPTIONS = {
  onFailure: check.oneOf("retry", "stop", "deadLetter", "skip"),
  attempts: orDigits(check.attempts),
  backoffMs: orDigits(check.duration),
  deadLetter: check.name,
};

/** Thrown by a handler to get the same records again, without spending an attempt. It may be a `cause`. */
export class RetryLater extends Error {
  override readonly name = "RetryLater";

  constructor(
    /** Default: the back-off. */
    readonly delayMs?: number,
  ) {
    super("the handler asks to be called again later");
    if (delayMs !== undefined && !(Number.isFinite(delayMs) && delayMs >= 0)) {
      throw new check.WrongUse(`RetryLater takes milliseconds from 0, but found ${String(delayMs)}`);
    }
  }
}

export function retryLaterIn(thrown: unknown): RetryLater | undefined {
  return withCauses(thrown).find((each) => each instanceof RetryLater);
}

export type Policy = Required<Omit<RetryOptions, "deadLetter">> & Pick<RetryOptions, "deadLetter">;

/** Next step after a handler has thrown. `failures` counts the attempts that are spent by now. */
export type Verdict = { failures: number } & (
  { action: "retry"; delayMs: number } | { action: "stop" } | { action: "giveUp" }
);

/** Completes the options, and throws if they contradict each other. */
export function policyOf(given: RetryOptions, byDefault: "retry" | "skip", topics: string[]): Policy {
  const {
    deadLetter,
    onFailure = deadLetter ? "deadLetter" : byDefault,
    attempts = 3,
    backoffMs = DEFAULT_BACKOFF_MS,
  } = given;
  if (onFailure === "deadLetter" && !deadLetter)
    throw new TypeError('onFailure "deadLetter" needs a topic in deadLetter');
  if (onFailure !== "deadLetter" && deadLetter)
    throw new TypeError(`onFailure "${onFailure}" does not use deadLetter`);
  if (onFailure === "retry" && given.attempts !== undefined) {
    throw new TypeError('onFailure "retry" keeps trying: remove attempts, or choose another onFailure');
  }
  if (deadLetter && topics.includes(deadLetter))
    throw new RangeError(`the dead letters in ${deadLetter} would be consumed again`);
  return {
    onFailure,
    attempts: onFailure === "retry" ? Infinity : Number(attempts),
    backoffMs: Number(backoffMs),
    deadLetter,
  };
}

export function decide(
  { onFailure, attempts, backoffMs }: Policy,
  thrown: unknown,
  earlier: number,
): Verdict {
  const delayMs = Math.max(backoffMs, Math.min(backoffMs * 2 ** Math.min(earlier, 64), MAX_BACKOFF_MS));
  if (withCauses(thrown).some((each) => each instanceof check.WrongUse))
    return { action: "stop", failures: earlier };
  const later = retryLaterIn(thrown);
  if (later) return { action: "retry", failures: earlier, delayMs: later.delayMs ?? delayMs };
  const failures = earlier + 1;
  if (failures < attempts) return { action: "retry", failures, delayMs };
  return { action: onFailure === "stop" ? "stop" : "giveUp", failures };
}
