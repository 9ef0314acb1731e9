// SPDX-License-Identifier: Apache-2.0
// Rule that an input is finished only after the records that were sent before are stored.
import type { MessageInitShape } from "@bufbuild/protobuf";
import { asFailure, TaffrailError } from "./errors.js";
import type { ConsumeRequestSchema } from "./generated/taffrail/v1/group_service_pb.js";

type Request = MessageInitShape<typeof ConsumeRequestSchema>;

/** Records that the commits of one consumer or worker wait for. */
export interface Outputs {
  /** Resolves when the records so far are stored or have failed. Undefined if there are none. */
  settled(): Promise<void> | undefined;
  /** Returns an error if a record has failed unseen. No further input may then be finished. */
  loss(): TaffrailError | undefined;
}

/**
 * Finder of failed records whose promise has no handler. By default, Node then ends the process. But many
 * programs only log such errors, and would go on to commit.
 */
export class UnhandledFailures {
  latest?: TaffrailError;
  /** Resolves when Node has reported the rejections so far. */
  reported?: Promise<void>;
  /** True once `close` handles rejections itself, so that Node reports none. */
  isBlind = false;
  readonly #topics = new Map<string, string>(); // by the message of the error

  /** Called in the turn in which records are rejected. */
  expect(topic: string, error: unknown): void {
    if (error instanceof Error) this.#topics.set(error.message, topic);
    if (this.isBlind) this.#note(error);
    this.reported ??= this.#listen();
  }

  async #listen(): Promise<void> {
    const note = this.#note.bind(this);
    // The first listener for rejections would keep Node from ending the process.
    if (process.listenerCount("unhandledRejection") > 0) process.on("unhandledRejection", note);
    process.on("uncaughtExceptionMonitor", note);
    await new Promise(setImmediate);
    process.off("unhandledRejection", note).off("uncaughtExceptionMonitor", note);
    this.#topics.clear();
    this.reported = undefined;
  }

  #note(thrown: unknown): void {
    if (!(thrown instanceof Error) || !this.#topics.has(thrown.message)) return;
    const error = asFailure(thrown);
    const failed = `records for topic ${this.#topics.get(thrown.message)} have failed`;
    const message = `${failed}, so the input that came before them is not committed and will be repeated: ${error.details}`;
    this.latest = new TaffrailError(message, error.code, error.reason, error.metadata, error.maybeStored);
  }
}

function finishesInput({ commits, released, seek }: Request): boolean {
  return Boolean(commits?.length || released?.length || seek?.length);
}

/** Returns a `send` that keeps the order of the requests. All that are queued share one wait. */
export function afterOutputs(
  send: (request: Request) => void,
  outputs: Outputs,
  onLoss: (error: TaffrailError) => void,
): (request: Request) => void {
  const queued: Request[] = [];
  const sendAll = async (): Promise<void> => {
    for (let count; (count = queued.length) > 0; queued.splice(0, count)) {
      const finishes = queued.some(finishesInput);
      const settled = finishes ? outputs.settled() : undefined;
      const first = queued[0];
      if (settled && first?.open) {
        send({ open: first.open, paused: first.paused }); // the member must rejoin in time
        [first.open, first.paused] = [undefined, []];
      }
      if (settled) await settled;
      const loss = finishes && outputs.loss();
      if (loss) onLoss(loss);
      for (const request of queued.slice(0, count))
        send(loss ? Object.assign(request, { commits: [], released: [], seek: [] }) : request);
    }
  };
  return (request) => {
    if (queued.push(request) === 1) void sendAll();
  };
}
