// SPDX-License-Identifier: Apache-2.0
import { prepare } from "./codec.js";
import type { Connection } from "./connection.js";
import { asFailure, backoffMs as delayMs } from "./errors.js";
import type { Chunk } from "./inbox.js";
import type { Abortable, RetryOptions, TransformOptions } from "./options.js";
import type { Producer } from "./producer.js";
import type { ConsumedRecord } from "./records.js";
import type { Subscription } from "./subscription.js";
import { Transaction } from "./transaction.js";
import { unlessAborted } from "./waiting.js";
import { Writer } from "./writer.js";

const TURN_MS = 250; // after which a part of a response is committed
const MAX_BACKOFF_MS = 30_000;
const MAX_ERROR_BYTES = 1_000;

type Handler = (record: ConsumedRecord) => unknown;
type TransactionHandler = (transaction: Transaction, records: ConsumedRecord[]) => unknown;

/** Records for one loop. Leaving the loop closes the reader. */
export class Reader implements AsyncIterable<ConsumedRecord> {
  /** @internal */
  protected readonly subscription: Subscription;

  /** @internal */
  constructor(subscription: Subscription) {
    this.subscription = subscription;
  }

  /** Yields records. Asking for the next one marks the current one as done. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ConsumedRecord, void> {
    try {
      for (let chunk; (chunk = await this.subscription.next());) {
        const until = performance.now() + TURN_MS;
        for (const record of chunk.records) {
          chunk.given++;
          yield record;
          chunk.done++;
          if (chunk.interrupted || performance.now() > until) break;
        }
      }
    } finally {
      await this.close();
    }
  }

  /** Yields lists of one partition's records. Asking for the next marks a list as done. */
  async *batches(): AsyncGenerator<ConsumedRecord[], void> {
    try {
      for (let chunk; (chunk = await this.subscription.next()); chunk.done = chunk.given) {
        chunk.given = chunk.records.length;
        yield [...chunk.records];
      }
    } finally {
      await this.close();
    }
  }

  /** Ends the loop after the current record. */
  stop(): void {
    this.subscription.stop();
  }

  /** Ends the reading. A member commits the records that are done, and leaves its group. */
  close(): Promise<void> {
    return this.subscription.close();
  }
}

/** Member of a group. It joins when the loop begins. */
export class Consumer extends Reader {
  readonly #producer: Producer;
  readonly #connection: Connection;
  readonly #writers: Set<Writer>;
  #transactional = false;

  /** @internal */
  constructor(subscription: Subscription, producer: Producer, connection: Connection, writers: Set<Writer>) {
    super(subscription);
    this.#producer = producer;
    this.#connection = connection;
    this.#writers = writers;
  }

  /**
   * Commits all records that were yielded, and waits until the group has stored that. Partitions that
   * this member has lost are left out; their next owner repeats the records.
   */
  async commit({ signal }: Abortable = {}): Promise<void> {
    this.#refuseInTransactions("commit");
    return unlessAborted(this.subscription.commit(), signal);
  }

  /** Returns the partitions that this member reads. */
  assignment(): { topic: string; partition: number }[] {
    return [...this.subscription.inbox.holdings.values()]
      .filter((holding) => !holding.revoked)
      .map(({ granted: { topic, partition } }) => ({ topic, partition }));
  }

  /** Holds back a partition's records. Returns false if this member does not have it. */
  pause(topic: string, partition: number): boolean {
    return this.subscription.change(topic, partition, (holding) => this.subscription.inbox.pause(holding));
  }

  /** Ends a pause. It also ends when the partition moves or the group is reset. */
  resume(topic: string, partition: number): boolean {
    return this.subscription.change(topic, partition, (holding) => this.subscription.inbox.resume(holding));
  }

  /** Continues a partition at an offset. The group's committed position never moves back. */
  seek(topic: string, partition: number, offset: number): boolean {
    if (!Number.isSafeInteger(offset) || offset < 0) throw new RangeError(`${offset} is not an offset`);
    this.#refuseInTransactions("seek");
    return this.subscription.change(topic, partition, (holding) =>
      this.subscription.inbox.seek(holding, offset),
    );
  }

  /**
   * Calls the handler with each record, until `stop` or the signal. If it throws or rejects, it gets
   * the record again. After the last attempt, the consumer continues with the next record.
   */
  async run(
    handler: Handler,
    { attempts = 3, backoffMs = 1_000, deadLetter }: RetryOptions = {},
  ): Promise<void> {
    try {
      if (!(attempts >= 1 && backoffMs >= 0)) {
        throw new RangeError("attempts must be at least 1, and backoffMs must not be negative");
      }
      if (deadLetter !== undefined) await this.#requireDeadLetterTopic(deadLetter);
      for (let chunk; (chunk = await this.subscription.next());) {
        const until = performance.now() + TURN_MS;
        for (const record of chunk.records) {
          chunk.given++;
          if (await this.#handle(handler, record, chunk, { attempts, backoffMs, deadLetter })) chunk.done++;
          if (chunk.interrupted || performance.now() > until) break;
        }
      }
    } finally {
      await this.close();
    }
  }

  /**
   * Calls the handler with lists of one partition's records, until `stop` or the signal. Commits each
   * call's records and output in one transaction. So each record takes effect exactly once, although
   * the handler may get it again: after an abort or an outage, the consumer continues at the group's
   * positions. Any other error ends the run, also one of the handler. A `name` is taken before the member
   * joins, so the handler can read the state that earlier instances have left.
   */
  async runTransactions(handler: TransactionHandler, options: TransformOptions = {}): Promise<void> {
    const { inbox } = this.subscription;
    [this.#transactional, inbox.autoCommit] = [true, false];
    let writer: Writer | undefined;
    try {
      const { maxRecords = 1_000 } = options;
      if (!Number.isInteger(maxRecords) || maxRecords < 1)
        throw new RangeError(`maxRecords must be a whole number from 1, but is ${maxRecords}`);
      writer = new Writer(this.#connection, inbox.terms.membership?.groupId ?? "", options, this.#writers);
      if (options.name) await this.#takeName(writer);
      for (let chunk, aborts = 0; (chunk = await this.subscription.next());) {
        chunk.given = Math.min(maxRecords, chunk.records.length);
        if (await this.#transact(handler, chunk, writer)) {
          inbox.transacted(chunk);
          aborts = 0;
        } else {
          inbox.rewind();
          await this.#connection.sleep(delayMs(++aborts));
        }
      }
    } finally {
      await this.close();
      if (writer) await Writer.closeBriefly([writer]);
    }
  }

  /** Waits through an outage, as a consumer does. */
  async #takeName(writer: Writer): Promise<void> {
    for (let failures = 1; !this.subscription.isStopped; failures++) {
      if (await this.#succeeds(writer.takeName(), "the writer cannot take its name, and keeps trying"))
        return;
      await this.#connection.sleep(delayMs(failures));
    }
  }

  /** Returns whether the transaction is known to be committed. */
  async #transact(handler: TransactionHandler, chunk: Chunk, writer: Writer): Promise<boolean> {
    const input = chunk.records.slice(0, chunk.given);
    const records = await Transaction.collect((transaction) => handler(transaction, input));
    if (!records) return false;
    const memberId = this.subscription.inbox.terms.membership?.memberId;
    const warning = "a commit failed, so the consumer continues at the group's position";
    return this.#succeeds(writer.commit(records, [chunk.span()], memberId), warning);
  }

  /** Throws only final errors. An unknown outcome is safe, because the group's position shows it. */
  async #succeeds(call: Promise<void>, warning: string): Promise<boolean> {
    try {
      await call;
      return true;
    } catch (error) {
      const { reason, maybeStored } = asFailure(error);
      if (reason !== "TRANSACTION_ABORTED" && !maybeStored) throw error;
      this.subscription.warn(`${warning}: ${String(error)}`);
      return false;
    }
  }

  #refuseInTransactions(method: string): void {
    if (this.#transactional) throw new Error(`${method} would commit records without their transaction`);
  }

  async #requireDeadLetterTopic(name: string): Promise<void> {
    if (this.subscription.inbox.terms.membership?.topics.includes(name)) {
      throw new RangeError(`the dead letters in ${name} would be consumed again`);
    }
    await this.#producer.learn(name);
  }

  /** Returns whether the record is done. If not, its partition was paused or must move. */
  async #handle(
    handler: Handler,
    record: ConsumedRecord,
    chunk: Chunk,
    { attempts, backoffMs, deadLetter }: RetryOptions & { attempts: number; backoffMs: number },
  ): Promise<boolean> {
    for (let attempt = 1; ; attempt++) {
      try {
        await handler(record);
        return true;
      } catch (error) {
        if (attempt >= attempts) {
          await this.#giveUp(record, attempt, String(error), deadLetter);
          return true;
        }
      }
      if (await this.subscription.until(() => chunk.interrupted, backoffMs)) return false;
      backoffMs = Math.max(backoffMs, Math.min(2 * backoffMs, MAX_BACKOFF_MS));
    }
  }

  async #giveUp(record: ConsumedRecord, attempts: number, error: string, deadLetter?: string): Promise<void> {
    if (deadLetter !== undefined) {
      const { read } = new TextEncoder().encodeInto(error, new Uint8Array(MAX_ERROR_BYTES));
      const origin = {
        "taffrail-origin-topic": record.topic,
        "taffrail-origin-partition": String(record.partition),
        "taffrail-origin-offset": String(record.offset),
        "taffrail-origin-timestamp": String(record.timestampMs),
        "taffrail-origin-group": this.subscription.inbox.terms.membership?.groupId ?? "",
        "taffrail-attempts": String(attempts),
        "taffrail-error": error.slice(0, read),
      };
      const headers = [
        ...record.headers.filter(([name]) => !Object.hasOwn(origin, name)),
        ...Object.entries(origin),
      ];
      await this.#producer.send(deadLetter, prepare({ key: record.key, value: record.value, headers }));
    }
    const name = `${record.topic}-${record.partition}@${record.offset}`;
    const outcome = deadLetter === undefined ? "is skipped" : `is now in ${deadLetter}`;
    this.subscription.warn(`${name} failed ${attempts} times, and ${outcome}: ${JSON.stringify(error)}`);
  }
}
