// SPDX-License-Identifier: Apache-2.0
import { ATTEMPT_MS, type Connection } from "./connection.js";
import { fromStatus } from "./errors.js";
import { Anchor, Isolation, LogService, type OffsetResult } from "./generated/taffrail/v1/log_service_pb.js";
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

/** Asks once which of the partitions' topics are deleted, or have been created again. */
export async function deletedTopics(
  connection: Connection,
  holdings: Holding[],
  signal: AbortSignal,
): Promise<string[]> {
  const byTopic = new Map(holdings.map((each) => [each.granted.topic, each]));
  const results = await listEnds(connection, [...byTopic.values()], Isolation.READ_UNCOMMITTED, signal);
  return [...byTopic.keys()].filter((_, index) => {
    const error = results[index]?.error;
    return error && fromStatus(error).reason === "UNKNOWN_TOPIC";
  });
}
