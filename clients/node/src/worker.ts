// SPDX-License-Identifier: Apache-2.0
import { hasPromises, NOT_AWAITED } from "./attempt.js";
import { Calls } from "./calls.js";
import { WrongUse } from "./checks.js";
import type { Connection } from "./connection.js";
import { withCauses } from "./errors.js";
import type { ConsumedRecord as WireRecord } from "./generated/taffrail/v1/log_service_pb.js";
import type { Task as WireTask, WorkResponse } from "./generated/taffrail/v1/queue_service_pb.js";
import { summary, withStack } from "./log.js";
import type { Outputs } from "./outputs.js";
import { retryLaterIn } from "./policy.js";
import type { ConsumedRecord } from "./records.js";
import { onAbort, Signal } from "./waiting.js";
import { type Outcome, readTasks, Settler, type TaskListener } from "./work-stream.js";

const MAX_ERROR_CHARACTERS = 512;
const MAX_DELAY_MS = 365 * 86_400_000;

/** Attempt at a record of a work queue. */
export interface Task {
  readonly record: ConsumedRecord;
  /** From 1. */
  readonly attempt: number;
}

/** Thrown by the handler of a task that can never succeed. It becomes a dead letter at once. It may be a `cause`. */
export class Reject extends Error {
  override readonly name = "Reject";
}

/** Call of `work`. */
export class Worker implements TaskListener {
  readonly #calls = new Calls();
  readonly #changed = new Signal();
  readonly #settler: Settler;
  readonly #waiting: WireTask[] = [];
  #resume = "";
  #running = 0;
  #stopping = false;
  #failure?: { thrown: unknown };

  constructor(
    private readonly connection: Connection,
    outputs: Outputs,
    private readonly queue: string,
    private readonly handler: (task: Task) => unknown,
    private readonly concurrency: number,
  ) {
    this.#settler = new Settler(connection, outputs, queue, (error) => this.#fail(error));
  }

  /** True in a handler, which cannot wait for the worker's end. */
  get isInside(): boolean {
    return this.#calls.caller !== undefined;
  }

  async run(signal?: AbortSignal): Promise<void> {
    const forget = onAbort(signal, () => this.stop());
    const stream = new AbortController();
    const terms = { queue: this.queue, maxTasks: this.concurrency };
    const reading = readTasks(this.connection, terms, this, stream.signal).catch((error: unknown) =>
      this.#fail(error),
    );
    while (!this.#stopping || this.#running > 0) await this.#changed.wait(Infinity);
    await this.#settler.finish();
    stream.abort();
    await reading;
    forget();
    if (this.#failure) throw this.#failure.thrown;
  }

  receive(response: WorkResponse): void {
    this.#resume = response.resume;
    if (response.lost.length > 0) this.broken();
    this.#waiting.push(...response.tasks);
    if (this.#stopping) this.broken();
    this.#begin();
  }

  /** Returns the tasks that no handler has begun. */
  broken(): void {
    const release = this.#waiting.splice(0).map((task) => task.id);
    if (release.length > 0) this.#settler.add({ release });
  }

  #begin(): void {
    for (let task; this.#running < this.concurrency && (task = this.#waiting.shift());) {
      this.#running++;
      void this.#attempt(task).then((outcome) => {
        this.#settler.add(outcome);
        this.#running--;
        this.#begin();
        if (this.#stopping) this.#changed.notify();
      });
    }
  }

  async #attempt(task: WireTask): Promise<Outcome> {
    const record = recordOf(task);
    const place = `${record.topic}-${record.partition}@${record.offset}`;
    try {
      const result = await this.#calls.run(this.handler, { record, attempt: task.attempt });
      if (hasPromises(result)) throw new WrongUse(NOT_AWAITED);
      if (result instanceof Reject) throw new WrongUse("the function returned Reject: throw it instead");
      return { done: [task.id] };
    } catch (thrown) {
      if (withCauses(thrown).some((each) => each instanceof WrongUse)) {
        this.#fail(thrown);
        return { release: [task.id] };
      }
      if (!retryLaterIn(thrown)) {
        this.connection.log.tally(`attempts of queue ${this.queue}`, 1, (count) => {
          const others = count > 1 ? `, the last of ${count} failed attempts` : "";
          return `queue ${this.queue}: attempt ${task.attempt} for ${place} failed${others}: ${withStack(thrown)}`;
        });
      }
      return failed(task.id, thrown);
    }
  }

  #fail(thrown: unknown): void {
    this.#failure ??= { thrown };
    this.stop();
  }

  /** Lets no further task begin. */
  stop(): void {
    if (this.#resume && !this.#stopping) this.#settler.add({ stop: this.#resume });
    this.#stopping = true;
    this.broken();
    this.#changed.notify();
  }
}

function failed(id: string, thrown: unknown): Outcome {
  // The buffer replaces half a pair of surrogates, which protobuf would refuse.
  const error = Buffer.from(summary(thrown).slice(0, MAX_ERROR_CHARACTERS)).toString();
  if (withCauses(thrown).some((each) => each instanceof Reject)) return { reject: [{ id, error }] };
  const later = retryLaterIn(thrown);
  const delayMs =
    later?.delayMs === undefined ? undefined : BigInt(Math.ceil(Math.min(later.delayMs, MAX_DELAY_MS)));
  return { retry: [{ id, error, delayMs, keepAttempt: later !== undefined }] };
}

function recordOf({ topic, partition, record }: WireTask): ConsumedRecord {
  const { offset, key, value, headers, timestampMs, appendTimeMs, leaderEpoch } = record as WireRecord;
  const buffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return {
    topic,
    partition,
    offset: Number(offset),
    key: key ? buffer(key) : null,
    value: value ? buffer(value) : null,
    headers: headers.map((header) => [header.key, buffer(header.value)]),
    timestampMs: Number(timestampMs),
    appendTimeMs: Number(appendTimeMs),
    leaderEpoch,
  };
}
