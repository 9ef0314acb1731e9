// SPDX-License-Identifier: Apache-2.0
import { MAX_BUFFER_BYTES } from "./flow.js";
import type { Chunk, Holding } from "./holding.js";
import type { Inbox } from "./inbox.js";
import type { Member } from "./member.js";
import type { ConsumedRecord } from "./records.js";

/** Divides a total equally, and passes on what the small ones do not need. The first ones get a remainder. */
export function fairShares(available: number[], total: number): number[] {
  const parts = available.map((limit) => ({ limit, share: 0 }));
  for (let open = parts; total > 0 && (open = open.filter((each) => each.share < each.limit)).length > 0;) {
    const equal = Math.max(1, Math.floor(total / open.length));
    for (const part of open) {
      const more = Math.min(equal, part.limit - part.share, total);
      part.share += more;
      total -= more;
    }
  }
  return parts.map((part) => part.share);
}

/** Returns the records that the application has got, and not finished. */
export function recordsOf(chunks: Chunk[]): ConsumedRecord[] {
  const records: ConsumedRecord[] = [];
  for (const chunk of chunks)
    for (let at = chunk.done; at < chunk.given; at++) records.push(chunk.records[at] as ConsumedRecord);
  return records;
}

interface Limits {
  maxRecords: number;
  /** From the call, and from the first record. */
  timeoutMs?: number;
  maxWaitMs?: number;
  signal?: AbortSignal;
}

/**
 * Returns the former list, and waits for the next. Resolves with none at the end. The records stay in the inbox
 * until the list is complete, so a wait that ends early loses none.
 */
export async function nextList(
  member: Member,
  { maxRecords, timeoutMs = Infinity, maxWaitMs = Infinity, signal }: Limits,
): Promise<Chunk[] | undefined> {
  const { subscription } = member;
  const { inbox } = subscription;
  const timeout = performance.now() + timeoutMs;
  inbox.finish();
  for (let handOver = Infinity; ;) {
    const seen = subscription.changes;
    if (!(await member.proceed())) return undefined;
    signal?.throwIfAborted();
    const ready = subscription.hasSession() ? inbox.ready() : [];
    const count = ready.reduce((sum, { flow }) => sum + flow.records, 0);
    const bytes = ready.reduce((sum, { flow }) => sum + flow.bytes, 0);
    const now = performance.now();
    handOver = count === 0 ? Infinity : Math.min(handOver, now + maxWaitMs);
    const due = Math.min(timeout, handOver);
    if (count >= maxRecords || bytes >= MAX_BUFFER_BYTES || now >= due)
      return lendShares(inbox, ready, maxRecords);
    inbox.demand(ready);
    await subscription.changedSince(seen, due);
  }
}

function lendShares(inbox: Inbox, ready: Holding[], maxRecords: number): Chunk[] {
  const shares = fairShares(
    ready.map(({ flow }) => flow.records),
    maxRecords,
  );
  return ready.flatMap((holding, index) => {
    for (
      let chunk, left = shares[index] ?? 0;
      left > 0 && (chunk = inbox.lend(holding));
      left -= chunk.given
    ) {
      chunk.given = Math.min(left, chunk.records.length);
    }
    return holding.lent;
  });
}
