// SPDX-License-Identifier: Apache-2.0
import { WrongUse } from "./checks.js";
import type { Chunk } from "./holding.js";
import type { Member } from "./member.js";
import type { ConsumedRecord } from "./records.js";
import { TURN_MS } from "./subscription.js";

/** Loop that the application drives, usually with `for await`. */
export class Iteration {
  #isWaiting = false;
  #wasStopped = false;
  /** Chunk whose last given record the application has. */
  #chunk?: Chunk;
  #turnEnd = 0;
  #next?: () => unknown;

  constructor(private readonly member: Member) {}

  records(): AsyncGenerator<ConsumedRecord, void> {
    return this.#guarded(this.#records(), () => this.#following());
  }

  lists(): AsyncGenerator<ConsumedRecord[], void> {
    return this.#guarded(this.#lists());
  }

  /**
   * Ends a member whose application asks again while it waits, as after a race with a timer. The first
   * promise would get a record that no code reads, and the second call would commit it.
   */
  #guarded<T>(generator: AsyncGenerator<T, void>, shortcut?: () => T | undefined): AsyncGenerator<T, void> {
    const { subscription } = this.member;
    const next = generator.next.bind(generator);
    this.#next = generator.next = () => {
      const value = shortcut?.();
      if (value) return Promise.resolve({ value, done: false });
      if (!this.#isWaiting || !subscription.inbox.terms.membership) return next();
      subscription.stop();
      return Promise.reject(
        new WrongUse(
          "next() was called before the last one had resolved, which would skip a record: use poll to wait with a time limit",
        ),
      );
    };
    return generator;
  }

  async #nextChunk(): Promise<Chunk | undefined> {
    this.#isWaiting = true;
    const chunk = await this.member.next().finally(() => (this.#isWaiting = false));
    this.#wasStopped = !chunk;
    return chunk;
  }

  /** Returns the next record of the turn. It bypasses the generator, which costs several promises for each. */
  #following(): ConsumedRecord | undefined {
    const chunk = this.#chunk;
    if (
      !chunk ||
      chunk.interrupted ||
      chunk.given === chunk.records.length ||
      performance.now() > this.#turnEnd
    )
      return undefined;
    this.#finishRecord(chunk);
    return chunk.records[chunk.given++];
  }

  #finishRecord(chunk: Chunk): void {
    chunk.done++;
    this.member.subscription.counters.processed++;
  }

  /** Yields the first record of each turn. */
  async *#records(): AsyncGenerator<ConsumedRecord, void> {
    this.member.enter(this.#next);
    try {
      for (let chunk; (chunk = await this.#nextChunk()); this.#chunk = undefined) {
        [this.#chunk, this.#turnEnd] = [chunk, performance.now() + TURN_MS];
        yield chunk.records[chunk.given++] as ConsumedRecord;
        this.#finishRecord(chunk);
      }
    } finally {
      this.#chunk = undefined;
      await this.member.end(this.#wasStopped);
    }
  }

  async *#lists(): AsyncGenerator<ConsumedRecord[], void> {
    this.member.enter(this.#next);
    try {
      for (let chunk; (chunk = await this.#nextChunk()); chunk.done = chunk.given) {
        chunk.given = chunk.records.length;
        yield [...chunk.records];
        this.member.subscription.counters.processed += chunk.given;
      }
    } finally {
      await this.member.end(this.#wasStopped);
    }
  }
}
