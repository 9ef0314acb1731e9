// SPDX-License-Identifier: Apache-2.0
// Rule that an input is finished only after the records that were sent before are stored.
import { inspect } from "node:util";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { asFailure, TaffrailError, withCauses } from "./errors.js";
import type { ConsumeRequestSchema } from "./generated/taffrail/v1/group_service_pb.js";

type Request = MessageInitShape<typeof ConsumeRequestSchema>;

/** Records that the commits of one consumer or worker wait for. */
export interface Outputs {
  /** Resolves when the records so far are stored or have failed. Undefined if there are none. */
  settled(): Promise<void> | undefined;
  /** Returns an error if a record has failed unseen. No further input may then be finished. */
  loss(): TaffrailError | undefined;
}

/** Value of Node's option `--unhandled-rejections`. The last one counts. */
const REJECTION_MODE = [
  ...[process.env.NODE_OPTIONS, ...process.execArgv]
    .join(" ")
    .matchAll(/--unhandled[-_]rejections[= "]+([\w-]+)/g),
].at(-1)?.[1];
const NEVER_THROWS = ["warn", "warn-with-error-code", "none"].includes(REJECTION_MODE ?? "");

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
  /** Actions for the case that Node reports a rejection, by its `keyOf`. */
  readonly #expected = new Map<string, (() => void)[]>();

  /** Called in the turn in which records are rejected. */
  expect(topic: string, error: unknown): void {
    if (this.isBlind) this.#lose(topic, error);
    this.#ifUnhandled(error, () => this.#lose(topic, error));
  }

  /** Called in the turn in which a signal rejects the promise of a record. That record may still be stored. */
  expectAbort(topic: string, reason: unknown, stored: Promise<unknown>): void {
    this.#ifUnhandled(reason, () => void stored.catch((error) => this.#lose(topic, error)));
  }

  #ifUnhandled(reason: unknown, action: () => void): void {
    const actions = this.#expected.get(keyOf(reason)) ?? [];
    actions.push(action);
    this.#expected.set(keyOf(reason), actions);
    this.reported ??= this.#listen();
  }

  async #listen(): Promise<void> {
    const note = (thrown: unknown): void =>
      withCauses(thrown)
        .flatMap((reason) => this.#expected.get(keyOf(reason))?.splice(0) ?? [])
        .forEach((action) => action());
    const isFirst = process.listenerCount("unhandledRejection") === 0;
    const onRejection = (reason: unknown): void => {
      note(reason);
      if (isFirst && REJECTION_MODE === "warn-with-error-code") warnWithErrorCode(reason);
    };
    // The first listener for rejections would keep Node from ending the process.
    if (!isFirst || NEVER_THROWS) process.on("unhandledRejection", onRejection);
    process.on("uncaughtExceptionMonitor", note);
    await new Promise(setImmediate);
    process.off("unhandledRejection", onRejection).off("uncaughtExceptionMonitor", note);
    this.#expected.clear();
    this.reported = undefined;
  }

  #lose(topic: string, thrown: unknown): void {
    const error = asFailure(thrown);
    const message = `records for topic ${topic} have failed, so the input that came before them is not committed and will be repeated: ${error.details}`;
    this.latest = new TaffrailError(message, error.code, error.reason, error.metadata, error.maybeStored);
  }
}

/** Returns one key for all reasons that are no errors, because Node replaces those before it throws them. */
function keyOf(reason: unknown): string {
  // Its first message, because programs add to it and throw the error again.
  if (reason instanceof TaffrailError) return `${reason.reason}: ${reason.details}`;
  const isOwn = reason instanceof Error && (reason as { code?: unknown }).code !== "ERR_UNHANDLED_REJECTION";
  return isOwn ? reason.message : "";
}

/** Does what Node does in this mode if there is no listener. */
function warnWithErrorCode(reason: unknown): void {
  process.emitWarning(inspect(reason), "UnhandledPromiseRejectionWarning");
  process.exitCode = 1;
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
