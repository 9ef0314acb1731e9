// SPDX-License-Identifier: Apache-2.0
import { TaffrailError } from "./errors.js";
import type { ConsumeResponse, TopicReader } from "./generated/taffrail/v1/group_service_pb.js";
import { Anchor } from "./generated/taffrail/v1/log_service_pb.js";

/** Check that a reader without a group misses no record. It outlasts the reader's streams. */
export class Gaps {
  /** Partitions with a stored offset, or of which records have come. */
  readonly #begun: Set<number>;

  constructor(private readonly reader: TopicReader) {
    this.#begun = new Set(reader.positions.map((each) => each.partition));
  }

  /** Throws if the broker has left the reader's position, because the log does not have it. */
  check({ next, batches, expectedOffset }: ConsumeResponse): void {
    if (!next) return;
    if (batches.length > 0) this.#begun.add(next.partition);
    if (expectedOffset === undefined || (this.#followsLogStart() && !this.#begun.has(next.partition))) return;
    const nearest = next.position?.offset ?? 0n;
    const log = `${next.topic}-${next.partition} ${expectedOffset < nearest ? "begins" : "ends"} at ${nearest}`;
    const message = `cannot read offset ${expectedOffset}, because ${log}. Discard what you have read, and start afresh`;
    throw new TaffrailError(message, "OUT_OF_RANGE", "OFFSET_OUT_OF_RANGE");
  }

  /** Returns whether the start means only records that still exist. */
  #followsLogStart(): boolean {
    const start = this.reader.start?.at;
    if (start?.case === "anchor") return start.value === Anchor.EARLIEST;
    return start?.case === "lastRecords" ? start.value > 0 : start?.case !== "position";
  }
}
