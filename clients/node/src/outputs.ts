// SPDX-License-Identifier: Apache-2.0
// Rule that an input is finished only after the records that were sent before are stored.
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { asFailure, TaffrailError, withCauses } from "./errors.js";
import type { ConsumeRequestSchema } from "./generated/taffrail/v1/group_service_pb.js";
import type { Input, Inputs } from "./inputs.js";

type Request = MessageInitShape<typeof ConsumeRequestSchema>;

/** Records that the commits of one consumer or worker wait for. */
export interface Outputs {
  readonly inputs: Inputs;
  /** Resolves when the records so far are stored or have failed. Undefined if there are none. */
  settled(): Promise<void> | undefined;
  /** Returns an error if a record has failed unseen. No further input may then be finished. */
  loss(): TaffrailError | undefined;
}

/** Record that was sent for an input, and has failed. */
export interface Output {
  topic: string;
  input: Input;
  error: unknown;
}

/** Time in which a function that has awaited a failure is expected to throw it again, if it does. */
const RETHROW_MS = 3_000;

/** Value of Node's option `--unhandled-rejections`. The last one counts. */
const REJECTION_MODE = [
  ...[process.env.NODE_OPTIONS, ...process.execArgv]
    .join(" ")
    .matchAll(/--unhandled[-_]rejections[= "]+([\w-]+)/g),
].at(-1)?.[1];
const NEVER_THROWS = ["warn", "warn-with-error-code", "none"].includes(REJECTION_MODE ?? "");

/**
 * Finder of failed records that the application has not dealt with. If a rejection has no handler, Node by
 * default ends the process. But many programs only log such errors, and would go on to commit.
 */
export class UnhandledFailures {
  latest?: TaffrailError;
  /** True once `close` handles rejections itself, so that Node reports none. */
  isBlind = false;
  /** Actions for the case that Node reports a rejection, by its `keyOf`. */
  readonly #expected = new Map<string, Set<() => void>>();
  /** Code of the application that has got a failure, and may still throw it again. */
  readonly #handlers = new Set<{ input: Input; ended: Promise<void> }>();
  /** Resolves when Node has reported the rejections of this turn. */
  #turn?: Promise<void>;
  #stopListening?: () => void;

  constructor(
    /** Time for which a handler of a rejection may hold up the commits. */
    private readonly patienceMs: number,
  ) {}

  isUndecided(): boolean {
    return this.#turn !== undefined || this.#handlers.size > 0;
  }

  /** Resolves when it is known whether the failures so far were seen. Undefined if that is known already. */
  decided(): Promise<void> | undefined {
    return this.isUndecided() ? this.#decided() : undefined;
  }

  async #decided(): Promise<void> {
    await this.#turn;
    const inputs = new Set(
      [...this.#handlers].map(({ input }) => input).filter(({ state }) => state !== "open"),
    );
    // A handler that throws may start the next one of its chain.
    for (let left; (left = [...this.#handlers].filter(({ input }) => inputs.has(input))).length > 0;)
      await Promise.all(left.map(({ ended }) => ended));
  }

  /** Called in the turn in which records are rejected. */
  expect(topic: string, error: unknown): void {
    if (this.isBlind) this.lose({ topic, error });
    this.#ifUnhandled(error, () => this.lose({ topic, error }));
  }

  /** Called in the turn in which a signal rejects the promise of a record. That record may still be stored. */
  expectAbort(topic: string, reason: unknown, stored: Promise<unknown>): void {
    this.#ifUnhandled(reason, () => void stored.catch((error: unknown) => this.lose({ topic, error })));
  }

  /** Calls a handler of an output's rejection. The commit of the input waits until that has ended. */
  handOver<R>(
    output: Output,
    thrown: unknown,
    handler: (thrown: unknown) => R | PromiseLike<R>,
  ): R | PromiseLike<R> {
    if (isBuiltIn(handler)) {
      this.#noteAwait(output, thrown);
      return handler(thrown);
    }
    const result = (async () => handler(thrown))();
    let watch: NodeJS.Timeout;
    const ended = new Promise<void>((resolve) => {
      const giveUp = (): unknown => output.input.state !== "open" && resolve(this.lose(output));
      watch = setInterval(giveUp, Math.min(this.patienceMs, 2 ** 31 - 1)).unref();
      result.then(
        () => resolve(),
        (again: unknown) => {
          this.#ifUnhandled(again, () => this.lose(output));
          resolve(this.#endOfTurn());
        },
      );
    });
    this.#hold(
      output.input,
      ended.finally(() => clearInterval(watch)),
    );
    return result;
  }

  /** Notes that a failure goes to an `await` or to `Promise.all`, behind which this package cannot look. */
  #noteAwait(output: Output, thrown: unknown): void {
    const { state, isCertain } = output.input;
    // The handler of the input has returned, so it has not waited for this function.
    if (state !== "open" && isCertain) return this.lose(output);
    const time = sleep(RETHROW_MS, undefined, { ref: state !== "open" });
    this.#ifUnhandled(thrown, () => this.lose(output), time);
    if (state !== "open") this.#hold(output.input, time);
  }

  #hold(input: Input, until: Promise<void>): void {
    const handler = { input, ended: until.then((): void => void this.#handlers.delete(handler)) };
    this.#handlers.add(handler);
  }

  #endOfTurn(): Promise<void> {
    return (this.#turn ??= new Promise((resolve) => setImmediate(() => resolve((this.#turn = undefined)))));
  }

  #ifUnhandled(reason: unknown, action: () => void, until = this.#endOfTurn()): void {
    const key = keyOf(reason);
    const actions = this.#expected.get(key) ?? new Set();
    this.#expected.set(key, actions.add(action));
    this.#stopListening ??= this.#listen();
    void until.then(() => {
      if (actions.delete(action) && actions.size === 0) this.#expected.delete(key);
      if (this.#expected.size > 0) return;
      this.#stopListening?.();
      this.#stopListening = undefined;
    });
  }

  #listen(): () => void {
    const note = (thrown: unknown): void => {
      for (const key of withCauses(thrown).map(keyOf)) {
        const actions = this.#expected.get(key);
        this.#expected.delete(key);
        actions?.forEach((action) => action());
        actions?.clear();
      }
    };
    const isFirst = process.listenerCount("unhandledRejection") === 0;
    const onRejection = (reason: unknown): void => {
      note(reason);
      if (isFirst && REJECTION_MODE === "warn-with-error-code") warnWithErrorCode(reason);
    };
    // The first listener for rejections would keep Node from ending the process.
    if (!isFirst || NEVER_THROWS) process.on("unhandledRejection", onRejection);
    process.on("uncaughtExceptionMonitor", note);
    return () => process.off("unhandledRejection", onRejection).off("uncaughtExceptionMonitor", note);
  }

  lose({ topic, error: thrown }: Omit<Output, "input">): void {
    const error = asFailure(thrown);
    const message = `records for topic ${topic} have failed, so the input that came before them is not committed and will be repeated: ${error.details}`;
    this.latest = new TaffrailError(message, error.code, error.reason, error.metadata, error.maybeStored);
  }
}

/** Returns whether a function is one that the runtime makes to reject another promise. Those have no name. */
function isBuiltIn(handler: (thrown: unknown) => unknown): boolean {
  return handler.name === "" && Function.prototype.toString.call(handler).includes("[native code]");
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
