// SPDX-License-Identifier: Apache-2.0
import type { Chunk } from "./holding.js";
import type { Inbox } from "./inbox.js";

const WORK_MS = 5_000; // of one list, because a stop or a revocation waits for it
const FIRST_RECORDS = 8;

/**
 * Source of lists of one partition's records, which joins small responses. The broker fits responses to the
 * pace of the commits, so an application with a fixed cost for each list would stay at one record. No I/O.
 */
export class Gatherer {
  #limit = FIRST_RECORDS;
  #last?: { chunk: Chunk; since: number };

  constructor(
    private readonly inbox: Inbox,
    readonly maxRecords = 1_000,
  ) {}

  /** Lends the next chunk. The former one must be returned. */
  take(now: number): Chunk | undefined {
    const last = this.#last;
    const fitting = last
      ? Math.ceil((last.chunk.given * WORK_MS) / Math.max(1, now - last.since))
      : this.#limit;
    this.#limit = Math.min(2 * this.#limit, fitting, this.maxRecords);
    const ready = this.inbox.ready();
    this.inbox.demand(ready.filter(({ flow }) => flow.records < this.#limit));
    ready[0]?.join(this.#limit);
    const chunk = this.inbox.take();
    this.#last = chunk && { chunk, since: now };
    return chunk;
  }
}
