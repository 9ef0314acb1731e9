// SPDX-License-Identifier: Apache-2.0
// Names and states of the single jobs of a work queue.
import * as check from "./checks.js";
import { toBytes } from "./codec.js";
import { TaskState } from "./generated/taffrail/v1/queue_service_pb.js";
import type { Data } from "./records.js";

/** Result of `send`, the record of a task, a name from a list, or text such as "emails/0/42". */
export type Job = { topic: string; partition: number; offset: number | bigint | undefined } | string;

const STATES = {
  unread: TaskState.UNREAD,
  delayed: TaskState.DELAYED,
  waiting: TaskState.WAITING,
  held: TaskState.HELD,
  dying: TaskState.DYING,
  dead: TaskState.DEAD,
};

export interface ListTasksOptions {
  /** Default: all of them. */
  states?: (keyof typeof STATES)[];
  /** Default: 100. */
  limit?: number;
  signal?: AbortSignal;
}

export interface JobOptions {
  /** A job with another key counts as absent. Give it with a stored name: a restore uses offsets again. */
  key?: Data;
  signal?: AbortSignal;
}

export function statesOf(given: ListTasksOptions): TaskState[] {
  check.options(given, {
    states: check.listOf(check.oneOf(...Object.keys(STATES))),
    limit: check.count,
    signal: check.signal,
  });
  return (given.states ?? []).map((state) => STATES[state]);
}

export function nameOf(job: Job, given: JobOptions): ReturnType<typeof placeOf> & { key?: Uint8Array } {
  check.options(given, { key: check.data, signal: check.signal });
  return given.key === undefined ? placeOf(job) : { ...placeOf(job), key: toBytes(given.key, "key") };
}

function placeOf(job: Job): { topic: string; partition: number; offset: bigint } {
  const parts = typeof job === "string" ? /^([^/]+)\/(\d{1,9})\/(\d{1,18})$/.exec(job) : null;
  if (parts)
    return { topic: parts[1] as string, partition: Number(parts[2]), offset: BigInt(parts[3] as string) };
  if (typeof job === "string" || typeof job?.topic !== "string" || !isOffset(job.offset))
    throw new TypeError('the job must be the awaited result of send, or text such as "emails/0/42"');
  check.index("the job's partition", job.partition);
  return { topic: job.topic, partition: job.partition, offset: BigInt(job.offset) };
}

function isOffset(value: unknown): value is number | bigint {
  return typeof value === "number" || typeof value === "bigint";
}
