// SPDX-License-Identifier: Apache-2.0
// Partitions of the records that this process has read lately. A mark on each record would either be lost in
// `{ ...record }`, or show in the application's comparisons and logs.
import type { ConsumedRecord } from "./records.js";

const MAX_RANGES = 10_000;

interface Range {
  topic: string;
  partition: number;
  start: number;
  end: number;
}

const byAppendTime = new Map<number, Range[]>();
let count = 0;
/** Up to this time, a range of another partition could be mistaken for a forgotten one. */
let forgottenMs = -Infinity;

export function noteOrigin(appendTimeMs: number, range: Range): void {
  if (count >= MAX_RANGES) {
    forgottenMs = Math.max(...byAppendTime.keys());
    byAppendTime.clear();
    count = 0;
  }
  if (appendTimeMs <= forgottenMs) return;
  const ranges = byAppendTime.get(appendTimeMs) ?? [];
  const before = ranges.find(
    ({ topic, partition, end }) =>
      end === range.start && partition === range.partition && topic === range.topic,
  );
  if (before) {
    before.end = range.end;
  } else {
    ranges.push(range);
    byAppendTime.set(appendTimeMs, ranges);
    count++;
  }
}

/** Returns whether a record is known to come from another partition than it names. */
export function hasChangedPartition(record: object): boolean {
  const { topic, partition, offset = -1, appendTimeMs = -1 } = record as Partial<ConsumedRecord>;
  let isKnown = false;
  for (const range of byAppendTime.get(appendTimeMs) ?? []) {
    if (range.topic !== topic || offset < range.start || offset >= range.end) continue;
    if (range.partition === partition) return false;
    isKnown = true;
  }
  return isKnown && partition !== undefined;
}
