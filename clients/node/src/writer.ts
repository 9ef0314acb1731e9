// SPDX-License-Identifier: Apache-2.0
import type { Connection } from "./connection.js";
import { asFailure, isPassing, TaffrailError, withOutcome } from "./errors.js";
import type { GroupPosition } from "./generated/taffrail/v1/group_service_pb.js";
import {
  type Writer as Identity,
  type TopicRecords,
  TransactionService,
} from "./generated/taffrail/v1/transaction_service_pb.js";
import type { TransactionOptions } from "./options.js";

const { openWriter, transact, closeWriter } = TransactionService.method;

/** Writer that is opened again after a failure (PROTOCOL.md). For one call at a time. */
export class Writer {
  /** Undefined until the next commit needs it. */
  #open?: Identity;
  #number = 0;
  #replaces = 0n;
  #closed = false;

  constructor(
    private readonly connection: Connection,
    private readonly groupId: string,
    private readonly options: TransactionOptions,
  ) {
    const { timeoutMs = 0 } = options;
    if (timeoutMs !== (timeoutMs | 0)) throw new RangeError(`${timeoutMs} is not a timeout`);
  }

  async commit(records: TopicRecords[], positions: GroupPosition[] = [], memberId = ""): Promise<void> {
    if (this.#closed)
      throw new TaffrailError("the producer is closed", "FAILED_PRECONDITION", "CLIENT_CLOSED");
    if (!this.#open) await this.#reopen(memberId);
    const number = this.#number++;
    try {
      await this.connection.callOften(transact, { writer: this.#open, number, records, positions });
    } catch (thrown) {
      await this.#settle(number, asFailure(thrown));
    }
  }

  async #reopen(memberId: string): Promise<void> {
    const { name, timeoutMs } = this.options;
    const request = { groupId: this.groupId, name, timeoutMs, memberId, replaces: this.#replaces };
    try {
      const { writer } = await this.connection.callOften(openWriter, request);
      [this.#open, this.#number, this.#replaces] = [writer, 0, writer?.producerId ?? 0n];
    } catch (thrown) {
      throw notCommitted(asFailure(thrown));
    }
  }

  /** Resolves if the transaction is committed despite the error. */
  async #settle(number: number, error: TaffrailError): Promise<void> {
    if (error.reason === "TRANSACTION_ABORTED") {
      this.#open = undefined;
      throw withOutcome(error, false);
    }
    if (error.reason === "UNKNOWN_PRODUCER" && !error.maybeStored) {
      this.#open = undefined; // forgotten before the first attempt
      throw notCommitted(error);
    }
    const committed = await this.#drop().catch(() => undefined);
    if (committed === undefined) throw withOutcome(error, true);
    if (committed <= number) throw notCommitted(error);
  }

  /** Closes the open writer, and resolves with the number of its committed transactions. */
  async #drop(): Promise<number> {
    const writer = this.#open;
    this.#open = undefined;
    return (await this.connection.callOften(closeWriter, { writer })).committedCount;
  }

  async close(): Promise<void> {
    this.#closed = true;
    try {
      if (this.#open) await this.#drop();
    } catch (error) {
      if (!["UNKNOWN_PRODUCER", "CLIENT_CLOSED"].includes(asFailure(error).reason)) throw error;
    }
  }
}

export function tooLarge(metadata: Readonly<Record<string, string>>): TaffrailError {
  const message = "the transaction does not fit into one request: commit more often, or lower maxRecords";
  return new TaffrailError(message, "INVALID_ARGUMENT", "TRANSACTION_TOO_LARGE", metadata);
}

/**
 * Returns the error of a transaction that is certainly not committed. A final reason stays, so that a
 * loop does not repeat the transaction forever.
 */
function notCommitted(why: TaffrailError): TaffrailError {
  if (why.reason === "REQUEST_TOO_LARGE") return tooLarge(why.metadata);
  if (!isPassing(why) && why.reason !== "UNKNOWN_PRODUCER") return withOutcome(why, false);
  const message = `the transaction is aborted: ${why.details}`;
  return new TaffrailError(message, "ABORTED", "TRANSACTION_ABORTED", { cause: why.reason });
}
