// SPDX-License-Identifier: Apache-2.0
import type { TopicPartition } from "./records.js";

export interface ClientStats {
  /** True if the client is open, and its last contact with the cluster succeeded. */
  healthy: boolean;
  /** Most recent failure, also after a recovery. */
  lastError: string | null;
  /** Acknowledged records. */
  sent: number;
  failed: number;
  /** Records that are neither acknowledged nor failed. */
  buffered: number;
  bufferedBytes: number;
}

export interface PartitionStats extends TopicPartition {
  /** Offset after the processed records. */
  position: number;
  committed: number;
  /** null while it is unknown, as for `lag`. */
  highWatermark: number | null;
  lag: number | null;
}

export interface Counters {
  /** Most recent failure of the stream or a handler, also after a recovery. */
  lastError: string | null;
  /** Finished records, without dead letters and skipped ones. */
  processed: number;
  failedAttempts: number;
  /** Records that wait for another attempt. */
  retrying: number;
  deadLetters: number;
  skipped: number;
  lostPartitions: number;
}

export interface ConsumerStats extends Counters {
  /** True if the member has joined, gets responses from its broker, and has not ended. */
  healthy: boolean;
  /** Sum over the partitions, or null while it is unknown or the member has none. */
  lag: number | null;
  partitions: PartitionStats[];
}
