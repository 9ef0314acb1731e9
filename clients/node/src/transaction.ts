// SPDX-License-Identifier: Apache-2.0
import { create } from "@bufbuild/protobuf";
import { prepare } from "./codec.js";
import { MAX_MESSAGE_BYTES } from "./connection.js";
import { NewRecordSchema } from "./generated/taffrail/v1/log_service_pb.js";
import { type TopicRecords, TopicRecordsSchema } from "./generated/taffrail/v1/transaction_service_pb.js";
import type { NewRecord } from "./records.js";
import { tooLarge, type Writer } from "./writer.js";

/** Buffer of records that are committed together. */
export class Transaction {
  readonly #records: TopicRecords[] = [];
  #size = 0;
  #failure?: Error;
  #aborted = false;
  #ended = false;

  /** Copies a record into the transaction. If that throws, the transaction cannot be committed. */
  send(topic: string, record: NewRecord, { partition }: { partition?: number } = {}): void {
    if (this.#ended) throw new Error("the transaction has ended");
    try {
      this.#add(topic, record, partition);
    } catch (error) {
      this.#failure ??= error as Error;
      throw error;
    }
  }

  #add(topic: string, record: NewRecord, partition: number | undefined): void {
    if (partition !== undefined && partition !== (partition | 0)) {
      throw new RangeError(`${partition} is not a partition`);
    }
    const { key, value, headers, timeMs, size } = prepare(record);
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
    if (this.#ended) throw new Error("the transaction has ended");
    this.#aborted = true;
  }

  /**
   * Resolves with the records that the function has sent, or with none if it has aborted.
   * @internal
   */
  static async collect(fill: (transaction: Transaction) => unknown): Promise<TopicRecords[] | undefined> {
    const transaction = new Transaction();
    try {
      await fill(transaction);
    } finally {
      transaction.#ended = true;
    }
    if (transaction.#aborted) return undefined;
    if (transaction.#failure) throw transaction.#failure;
    return transaction.#records;
  }
}

/** Producer that writes records to several partitions: all of them, or none. */
export class TransactionalProducer implements AsyncDisposable {
  readonly #writer: Writer;
  #last: Promise<unknown> = Promise.resolve();

  /** @internal */
  constructor(writer: Writer) {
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
    const records = await Transaction.collect(fill);
    if (records?.length) await this.#inTurn(() => this.#writer.commit(records));
    else if (records) await this.#inTurn(() => this.#writer.takeName());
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
