// SPDX-License-Identifier: Apache-2.0
import { ATTEMPT_MS, type Connection } from "./connection.js";
import {
  Anchor,
  type Isolation,
  LogService,
  type OffsetResult,
} from "./generated/taffrail/v1/log_service_pb.js";
import type { Holding } from "./holding.js";

export const MAX_QUERIES = 10_000;

/** Asks once for the ends of partitions. */
export async function listEnds(
  connection: Connection,
  holdings: Holding[],
  isolation: Isolation,
  signal: AbortSignal,
): Promise<OffsetResult[]> {
  const at = { case: "anchor", value: Anchor.LATEST } as const;
  const queries = holdings.map(({ granted: { topic, partition, topicId } }) => ({
    topic,
    partition,
    topicId,
    at,
  }));
  const { results } = await connection.use(
    (channel) => channel.unary(LogService.method.listOffsets, { queries, isolation }, ATTEMPT_MS),
    signal,
  );
  return results;
}
