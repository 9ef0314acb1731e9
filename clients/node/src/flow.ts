// SPDX-License-Identifier: Apache-2.0
/** Buffered bytes from which a consumer takes records only for partitions that have none. */
export const MAX_BUFFER_BYTES = 32 << 20;

/**
 * Unfinished records of a partition, and whether the broker should send more. All partitions share the
 * broker's window, and only a pause frees the part that one of them occupies. No I/O.
 */
export class Flow {
  records = 0;
  bytes = 0;
  #throttled = false;
  /** Counts of the present turn. */
  #arrived = 0;
  #finished = 0;
  #demanded = false;
  #finishedBefore = 0;

  add(records: number, bytes: number): void {
    this.records += records;
    this.bytes += bytes;
    this.#arrived += records;
  }

  remove(records: number, bytes: number): void {
    this.records -= records;
    this.bytes -= bytes;
    this.#finished += records;
    if (this.records <= this.#finishedBefore) this.#throttled = false;
  }

  /** Notes that the application needs more records before it finishes those that it has. */
  demand(): void {
    [this.#demanded, this.#throttled] = [true, false];
  }

  /** Throttles the partition if records have outlasted this turn, and will outlast the next. */
  endTurn(): void {
    this.#throttled = !this.#demanded && this.records > Math.max(this.#arrived, this.#finished);
    [this.#finishedBefore, this.#arrived, this.#finished, this.#demanded] = [this.#finished, 0, 0, false];
  }

  /** The second limit leaves room for other partitions while stuck ones fill the buffer. */
  wantsMore(allBytes: number): boolean {
    return !this.#throttled && allBytes < (this.records > 0 ? 1 : 2) * MAX_BUFFER_BYTES;
  }
}
