// SPDX-License-Identifier: Apache-2.0
/** Ends a wait early, with the signal's reason. */
export interface Abortable {
  signal?: AbortSignal;
}

/** Files for a secured cluster. Any of them turns TLS on. They are read for each new connection. */
export interface Credentials {
  /** PEM with the CAs of the brokers. Default: those that Node trusts. */
  tlsCa?: string;
  tlsCert?: string;
  tlsKey?: string;
  tokenFile?: string;
}

export interface Settings {
  /** Default: "none". Consumers read batches of every codec. */
  compression: "none" | "gzip";
  /** Size before compression at which a batch is sent. Default: 64 KiB. */
  batchBytes: number;
  /** Time that a batch waits for more records. Default: 5. */
  lingerMs: number;
  /** Maximum size of the records that are not acknowledged yet. Default: 32 MiB. */
  bufferBytes: number;
  /** Time after which an unacknowledged record fails. Default: 120,000. */
  deliveryTimeoutMs: number;
  /** Maximum time for an administrative call or a commit, with its retries. Default: 30,000. */
  requestTimeoutMs: number;
  /** Maximum time that `connect` looks for a broker. Default: 10,000. */
  connectTimeoutMs: number;
  /** Receives warnings, such as skipped records. Default: `console.warn`. */
  warn: (message: string) => void;
}

export interface ConnectOptions extends Partial<Settings>, Credentials, Abortable {
  /** Name of a profile of the command line. With it, the variables are ignored. */
  profile?: string;
}

/** An end of the log, a time, an offset, or -n for the last n records of each partition. */
export type Start = "earliest" | "latest" | Date | number;

export interface SendOptions extends Abortable {
  /** Default: the key chooses it. */
  partition?: number;
}

export interface AppendOptions extends Abortable {
  /** Default: 0. */
  partition?: number;
  /** Offset at which the partition must end. Otherwise the append fails with OFFSET_MISMATCH. */
  expectedOffset?: number;
}

export interface ReadOptions {
  /** Default: "earliest". */
  start?: Start;
  /** If true, the loop ends after the records that exist, and does not wait for new ones. */
  untilEnd?: boolean;
  /** Default: all. */
  partitions?: number[];
  /** Ends the loop after the current record, without an error. */
  signal?: AbortSignal;
}

export interface ConsumeOptions {
  group: string;
  /** Start of the group in topics that it has never read; not an offset. Default: "earliest". */
  start?: Start;
  /** If true, finished records are committed without `commit`. Default: true. */
  autoCommit?: boolean;
  /** Name under which the member keeps its partitions if it returns within `rejoinTimeoutMs`. */
  memberId?: string;
  /** Default: 500. */
  rejoinTimeoutMs?: number;
  /** Maximum time for a record whose partition must move. Default: 60,000. */
  releaseTimeoutMs?: number;
  /** Ends the loop after the current record, without an error. */
  signal?: AbortSignal;
}

export interface RetryOptions {
  /** In all. Default: 3. */
  attempts?: number;
  /** Before the second attempt, and doubled for each further one. Default: 1,000. */
  backoffMs?: number;
  /** Topic that stores a record after its last attempt. Without one, it is logged and skipped. */
  deadLetter?: string;
}

export interface TransactionOptions {
  /**
   * Lets only one instance of a program write. When a newer instance in the same group has taken the
   * name, a transaction of this one is aborted, and later ones fail with PRODUCER_FENCED.
   */
  name?: string;
  /** Maximum time that readers wait for a commit that was interrupted. Default: 10,000. */
  timeoutMs?: number;
}

export interface TransformOptions extends TransactionOptions {
  /** For one call of the handler, whose output must fit into one request. Default: 1,000. */
  maxRecords?: number;
}

export interface TopicOptions extends Abortable {
  /** Default: that of the cluster, as for `replicas`. */
  partitions?: number;
  replicas?: number;
  config?: Record<string, string>;
  /** If true, the call also succeeds if the topic exists. */
  existOk?: boolean;
}
