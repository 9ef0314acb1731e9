// SPDX-License-Identifier: Apache-2.0
import { create } from "@bufbuild/protobuf";
import { hasPromises } from "./attempt.js";
import { MAX_MESSAGE_BYTES } from "./channel.js";
import * as check from "./checks.js";
import { prepare } from "./codec.js";
import { asFailure, TaffrailError } from "./errors.js";
import { NewRecordSchema } from "./generated/taffrail/v1/log_service_pb.js";
import { type TopicRecords, TopicRecordsSchema } from "./generated/taffrail/v1/transaction_service_pb.js";
import { Log } from "./log.js";
import type { NewRecord } from "./records.js";
import { sampledTrace, SendSpan, type TraceHeaders } from "./tracing.js";
import { type Output, tooLarge, type Writer } from "./writer.js";

const MAX_OPEN_SPANS = 10_000;

/** Receiver of a send that has missed the commit of its transaction. Its caller may be a promise that nobody awaits. */
export type OnLate = (error: TaffrailError) => void;

/** Buffer of records that are committed together. */
export class Transaction {
  readonly #records: TopicRecords[] = [];
  readonly #spans: SendSpan[] = [];
  #log = new Log(console.warn); // `run` sets that of the client
  /** Set once the handler has returned, unless nothing is to be committed. */
  #onLate?: OnLate;
  #trace?: TraceHeaders;
  #size = 0;
  #failure?: Error;
  #aborted = false;
  #ended = false;

  /** Copies a record into the transaction. If that throws, the transaction cannot be committed. */
  send(topic: string, record: NewRecord, given: { partition?: number } = {}): void {
    if (this.#ended) throw this.#late(topic);
    try {
      check.name("the topic", topic);
      check.options(given, { partition: check.index });
      this.#add(topic, record, given.partition);
    } catch (error) {
      this.#failure ??= error as Error;
      throw error;
    }
  }

  #add(topic: string, record: NewRecord, partition: number | undefined): void {
    const prepared = prepare(record);
    const span = SendSpan.start(topic);
    span?.mark(prepared);
    if (span && this.#spans.length < MAX_OPEN_SPANS) this.#spans.push(span);
    else span?.end();
    this.#trace ??= sampledTrace(prepared);
    const { key, value, headers, timeMs, size } = prepared;
    // No broker accepts more.
    if ((this.#size += size) > MAX_MESSAGE_BYTES) throw tooLarge({ limit: String(MAX_MESSAGE_BYTES) });
    let entry = this.#records.at(-1); // only the last one, so that the records keep their order
    if (!entry || entry.topic !== topic || entry.partition !== partition) {
      this.#records.push((entry = create(TopicRecordsSchema, { topic, partition })));
    }
    entry.records.push(
      create(NewRecordSchema, {
        key: key ? Buffer.from(key) : undefined,
        value: value ? Buffer.from(value) : undefined,
        headers: headers.map(([name, data]) => ({
          key: Buffer.from(name).toString(),
          value: Buffer.from(data),
        })),
        timestampMs: BigInt(timeMs),
      }),
    );
  }

  /** Discards the transaction without an error. A consumer gets its records again. */
  abort(): void {
    if (this.#ended) this.#log.once("abort has no effect, because the function of the transaction has ended");
    this.#aborted = true;
  }

  #late(topic: string): TaffrailError {
    const outcome = this.#onLate ? ", and may be committed with its input" : "";
    const message = `the transaction has ended before a record for topic ${topic}${outcome}: await all work inside its handler`;
    const error = new TaffrailError(message, "FAILED_PRECONDITION");
    this.#onLate?.(error);
    return error;
  }

  /**
   * Commits the records that the function sends, unless it aborts. Resolves with whether they are committed.
   * @internal
   */
  static async run(
    log: Log,
    onLate: OnLate,
    fill: (transaction: Transaction) => unknown,
    commit: (output: Output) => Promise<boolean>,
  ): Promise<boolean> {
    const transaction = new Transaction();
    transaction.#log = log;
    let failure: string | undefined;
    try {
      const output = await transaction.#collect(fill, onLate);
      if (!output || !(await commit(output))) failure = "TRANSACTION_ABORTED";
      return !failure;
    } catch (error) {
      failure = asFailure(error).reason;
      if (!asFailure(error).maybeStored) transaction.#onLate = undefined;
      throw error;
    } finally {
      transaction.#spans.forEach((span) => span.end(failure));
    }
  }

  async #collect(fill: (transaction: Transaction) => unknown, onLate: OnLate): Promise<Output | undefined> {
    try {
      const result = check.hasRun(await fill(this));
      if (hasPromises(result)) await Promise.all(result as unknown[]); // they may still send
    } finally {
      this.#ended = true;
    }
    if (this.#aborted) return undefined;
    if (this.#failure) throw this.#failure;
    this.#onLate = onLate;
    return { records: this.#records, trace: this.#trace };
  }
}

/** Producer that writes records to several partitions: all of them, or none. */
export class TransactionalProducer implements AsyncDisposable {
  readonly #writer: Writer;
  readonly #onLate: OnLate;
  #last: Promise<unknown> = Promise.resolve();

  /** @internal */
  constructor(writer: Writer, onLate: OnLate) {
    this.#onLate = onLate;
    this.#writer = writer;
  }

  /**
   * Takes the producer's name now. Earlier instances commit nothing afterwards. Call it before you read
   * your state with `untilEnd`, which then has all their commits.
   */
  fence(): Promise<void> {
    return this.#inTurn(() => this.#writer.fence());
  }

  /**
   * Calls the function, and commits the records that it has sent, unless it throws or aborts.
   * Concurrent transactions commit one at a time. After any error, no record is committed unless the
   * error says `maybeStored`. TRANSACTION_ABORTED means that another attempt may succeed.
   */
  async transaction(fill: (transaction: Transaction) => unknown): Promise<void> {
    check.callback("the body of a transaction", fill);
    this.#writer.requireOpen();
    await Transaction.run(this.#writer.log, this.#onLate, fill, async (output) => {
      await this.#inTurn(() =>
        output.records.length > 0 ? this.#writer.commit(output) : this.#writer.takeName(),
      );
      return true;
    });
  }

  /** Waits for the commits in progress, and closes the producer's writer at the coordinator. */
  close(): Promise<void> {
    return this.#inTurn(() => this.#writer.close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => {});
    return done;
  }
}
