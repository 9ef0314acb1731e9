// SPDX-License-Identifier: Apache-2.0
import type { Input } from "./inputs.js";
import type { Output, UnhandledFailures } from "./outputs.js";

type Reaction<A, R> = ((argument: A) => R | PromiseLike<R>) | null | undefined;

/** Outcome of one send, which the promises of its chain share. */
interface Source {
  topic: string;
  input: Input;
  failures: UnhandledFailures;
  isWatched?: true;
  failed?: Output;
}

/**
 * Promise of a record that was sent for an input, or one that derives from it. Node reports only whether a
 * rejection has a handler. This also notices when the handler was added, and how long it runs.
 */
export class OutputPromise<T> extends Promise<T> {
  declare private source?: Source;
  declare private asked?: true;

  /** Converts a promise that no other code has. A new one around it would slow a forwarding loop by a third. */
  static of<T>(stored: Promise<T>, source: Source): Promise<T> {
    const promise = Object.setPrototypeOf(stored, OutputPromise.prototype) as OutputPromise<T>;
    promise.source = source;
    return promise;
  }

  override then<A = T, B = never>(
    onStored?: Reaction<T, A>,
    onFailed?: Reaction<unknown, B>,
  ): Promise<A | B> {
    const { source, asked } = this;
    if (!source) return super.then(onStored, onFailed);
    this.asked = true;
    if (!source.isWatched) {
      // Not before the first handler, because Node would count this one and report no rejection.
      source.isWatched = true;
      const { topic, input } = source;
      void super.then(undefined, (error: unknown) => (source.failed = { topic, input, error }));
    }
    const isLate = !asked && source.input.state === "finished";
    if (isLate) void super.then(undefined, () => source.failed && source.failures.lose(source.failed));
    const watched =
      typeof onFailed === "function"
        ? (thrown: unknown) =>
            source.failed ? source.failures.handOver(source.failed, thrown, onFailed) : onFailed(thrown)
        : undefined;
    const derived = super.then(onStored, watched) as OutputPromise<A | B>;
    derived.source = source;
    return derived;
  }

  /** The built-in version would look like an `await`. */
  override finally(onEnd?: (() => unknown) | null): Promise<T> {
    if (typeof onEnd !== "function") return this.then();
    return this.then(
      async (value) => (await onEnd(), value),
      async (thrown) => {
        await onEnd();
        throw thrown;
      },
    );
  }
}
