// SPDX-License-Identifier: Apache-2.0
import {
  create,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { prepare } from "./codec.js";
import { Connection } from "./connection.js";
import { Consumer, Reader } from "./consumer.js";
import { fromStatus, TaffrailError, withOutcome } from "./errors.js";
import {
  AdminService,
  type TopicDescription,
  type TopicSummary,
} from "./generated/taffrail/v1/admin_service_pb.js";
import {
  ConsumeOpenSchema,
  type DescribeGroupResponse,
  GroupService,
  type GroupSummary,
} from "./generated/taffrail/v1/group_service_pb.js";
import { Anchor, type StartPosition, StartPositionSchema } from "./generated/taffrail/v1/log_service_pb.js";
import type * as options from "./options.js";
import { Producer } from "./producer.js";
import { resolveProfile } from "./profile.js";
import type { NewRecord, Stored } from "./records.js";
import { Subscription } from "./subscription.js";
import { TransactionalProducer } from "./transaction.js";
import { unlessAborted } from "./waiting.js";
import { Writer } from "./writer.js";

const DEFAULTS: options.Settings = {
  compression: "none",
  batchBytes: 64 << 10,
  lingerMs: 5,
  bufferBytes: 32 << 20,
  deliveryTimeoutMs: 120_000,
  requestTimeoutMs: 30_000,
  connectTimeoutMs: 10_000,
  warn: (message) => console.warn(`taffrail: ${message}`),
};
const [admin, groups] = [AdminService.method, GroupService.method];

/**
 * Connects to a cluster through any of the addresses "host:port,host:port". Without addresses, the
 * variables and profiles of the command line name the cluster.
 */
export async function connect(bootstrap?: string, given: options.ConnectOptions = {}): Promise<Client> {
  const { profile, tlsCa, tlsCert, tlsKey, tokenFile, signal, ...rest } = given;
  const settings = checked(rest);
  const files = { tlsCa, tlsCert, tlsKey, tokenFile };
  const connection = new Connection(
    resolveProfile(bootstrap, profile, files, process.env),
    settings.requestTimeoutMs,
  );
  try {
    await connection.greet(settings.connectTimeoutMs, signal);
  } catch (error) {
    if (!(error instanceof TaffrailError) || error.reason !== "UNAVAILABLE") throw error;
    throw new TaffrailError(
      `${error.details}; check the address, and whether the cluster uses TLS`,
      error.code,
    );
  }
  return new Client(connection, settings);
}

function checked(given: Partial<options.Settings>): options.Settings {
  const defined = Object.entries(given).filter(([, value]) => value !== undefined);
  for (const [name, value] of defined) {
    const isValid =
      typeof value === typeof DEFAULTS[name as keyof options.Settings] &&
      (typeof value !== "string" || ["none", "gzip"].includes(value)) &&
      (typeof value !== "number" || value > 0 || (value === 0 && name === "lingerMs"));
    if (!isValid) throw new TypeError(`there is no option ${name} with the value ${String(value)}`);
  }
  return { ...DEFAULTS, ...Object.fromEntries(defined) };
}

function startPosition(start: options.Start = "earliest"): StartPosition {
  const at = (to: MessageInitShape<typeof StartPositionSchema>["at"]): StartPosition =>
    create(StartPositionSchema, { at: to });
  if (start instanceof Date) return at({ case: "timestampMs", value: BigInt(start.getTime()) });
  if (start === "earliest") return at({ case: "anchor", value: Anchor.EARLIEST });
  if (start === "latest") return at({ case: "anchor", value: Anchor.LATEST });
  if (!Number.isSafeInteger(start))
    throw new TypeError(`expected "earliest", "latest", a Date or a number: ${start}`);
  if (start < 0) return at({ case: "lastRecords", value: BigInt(-start) });
  return at({ case: "position", value: { offset: BigInt(start) } });
}

/** Connection to a cluster. One is enough for a process. */
export class Client implements AsyncDisposable {
  readonly #connection: Connection;
  readonly #producer: Producer;
  readonly #settings: options.Settings;
  readonly #subscriptions = new Set<Subscription>();
  readonly #writers = new Set<Writer>();

  /** @internal */
  constructor(connection: Connection, settings: options.Settings) {
    [this.#connection, this.#settings] = [connection, settings];
    this.#producer = new Producer(connection, settings);
  }

  /**
   * Stores a record once, in the order of the calls. Concurrent calls share batches. Do not change its
   * bytes before the promise settles. A signal ends the wait, but a buffered record is still sent.
   */
  send(topic: string, record: NewRecord, given?: options.SendOptions): Promise<Stored> {
    try {
      return unlessAborted(
        this.#producer.send(topic, prepare(record), given?.partition, given?.signal),
        given?.signal,
      );
    } catch (error) {
      return Promise.reject(error as Error); // an async function would cost two more promises
    }
  }

  /** Stores all records or none in one partition, and resolves with the place of the first. */
  async append(topic: string, records: NewRecord[], given: options.AppendOptions = {}): Promise<Stored> {
    const { partition = 0, expectedOffset, signal } = given;
    if (records.length === 0 || !Number.isSafeInteger(expectedOffset ?? 0) || (expectedOffset ?? 0) < 0) {
      throw new RangeError("append needs at least one record, and no negative offset");
    }
    const offset = expectedOffset === undefined ? undefined : BigInt(expectedOffset);
    return unlessAborted(
      this.#producer.append(topic, records.map(prepare), partition, offset, signal),
      signal,
    );
  }

  /** Resolves when no record waits for room in the buffer. Await it in a loop that does not await `send`. */
  ready({ signal }: options.Abortable = {}): Promise<void> {
    return unlessAborted(this.#producer.ready(), signal);
  }

  /** Waits for all records that are being sent. Rejects if one of them fails. */
  flush({ signal }: options.Abortable = {}): Promise<void> {
    return unlessAborted(this.#producer.flush(), signal);
  }

  /**
   * Returns a producer whose transactions the coordinator of a group decides. The group need not exist.
   * To transform records, see `Consumer.runTransactions`.
   */
  transactionalProducer(group: string, given: options.TransactionOptions = {}): TransactionalProducer {
    return new TransactionalProducer(new Writer(this.#connection, group, given, this.#writers));
  }

  /** Returns a member of a group, which shares the partitions with the other members. */
  consume(topics: string | string[], given: options.ConsumeOptions): Consumer {
    const membership = {
      groupId: given.group,
      topics: [topics].flat(),
      start: startPosition(given.start),
      memberId: given.memberId,
      rejoinTimeoutMs: given.rejoinTimeoutMs,
      releaseTimeoutMs: given.releaseTimeoutMs,
      clientId: "taffrail-node",
    };
    return new Consumer(
      this.#subscribe({ membership }, given.autoCommit ?? true, given.signal),
      this.#producer,
      this.#connection,
      this.#writers,
    );
  }

  /** Returns a reader without a group. */
  read(topic: string, { start, untilEnd, partitions, signal }: options.ReadOptions = {}): Reader {
    const reader = { topic, start: startPosition(start), untilEnd, partitions };
    return new Reader(this.#subscribe({ reader }, false, signal));
  }

  #subscribe(
    terms: MessageInitShape<typeof ConsumeOpenSchema>,
    autoCommit: boolean,
    signal?: AbortSignal,
  ): Subscription {
    const open = create(ConsumeOpenSchema, terms);
    return new Subscription(
      this.#connection,
      open,
      autoCommit,
      signal,
      this.#settings.warn,
      this.#subscriptions,
    );
  }

  /** Calls any unary method of the services in `taffrail/v1/*`, with retries. */
  call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    { signal }: options.Abortable = {},
  ): Promise<MessageShape<O>> {
    return this.#connection.call(method, request, signal);
  }

  async createTopic(topic: string, given: options.TopicOptions = {}): Promise<void> {
    const request = {
      topic,
      partitionCount: given.partitions,
      replicationFactor: given.replicas,
      configs: given.config,
    };
    try {
      await this.call(admin.createTopic, request, given);
    } catch (error) {
      if (!given.existOk || !(error instanceof TaffrailError) || error.reason !== "TOPIC_EXISTS") throw error;
    }
  }

  /** Raises the number of partitions. Keys map to other partitions afterwards. */
  async addPartitions(topic: string, total: number, given?: options.Abortable): Promise<void> {
    await this.call(admin.createPartitions, { topic, partitionCount: total }, given);
  }

  async deleteTopic(topic: string, given?: options.Abortable): Promise<void> {
    await this.call(admin.deleteTopic, { topic }, given);
  }

  async listTopics(given?: options.Abortable): Promise<TopicSummary[]> {
    const pages = await allPages((pageToken) => this.call(admin.listTopics, { pageToken }, given));
    return pages.flatMap((page) => page.topics);
  }

  async describeTopic(topic: string, given?: options.Abortable): Promise<TopicDescription> {
    const pages = await allPages((pageToken) =>
      this.call(admin.describeTopic, { topic, includeProgress: true, pageToken }, given),
    );
    return {
      ...(pages[0].topic as TopicDescription),
      partitions: pages.flatMap((page) => page.topic?.partitions ?? []),
    };
  }

  async listGroups(given?: options.Abortable): Promise<GroupSummary[]> {
    const pages = await allPages((pageToken) => this.call(groups.listGroups, { pageToken }, given));
    return pages.flatMap((page) => page.groups);
  }

  async describeGroup(groupId: string, given?: options.Abortable): Promise<DescribeGroupResponse> {
    const pages = await allPages((pageToken) =>
      this.call(groups.describeGroup, { groupId, pageToken }, given),
    );
    return { ...pages[0], partitions: pages.flatMap((page) => page.partitions), nextPageToken: "" };
  }

  /** Moves a group in one topic or in all of its topics, also while its members run. */
  async resetGroup(
    groupId: string,
    to: options.Start,
    given: options.Abortable & { topic?: string } = {},
  ): Promise<void> {
    const target = { case: "to", value: startPosition(to) } as const;
    const { results } = await this.call(
      groups.resetGroupOffsets,
      { groupId, topic: given.topic, target },
      given,
    );
    const error = results.find((result) => result.error)?.error;
    if (error) throw withOutcome(fromStatus(error), results.length > 1);
  }

  async deleteGroup(groupId: string, given?: options.Abortable): Promise<void> {
    await this.call(groups.deleteGroup, { groupId }, given);
  }

  /**
   * Closes all consumers and the writers of transactions, flushes, and releases all handles. After a signal,
   * the remaining records fail.
   */
  async close({ signal }: options.Abortable = {}): Promise<void> {
    this.#producer.refuseRecords();
    const leaving = Promise.all([
      ...[...this.#subscriptions].map((subscription) => subscription.close()),
      Writer.closeBriefly(this.#writers),
    ]);
    try {
      await unlessAborted(
        this.#producer.flush().finally(() => leaving),
        signal,
      );
    } finally {
      this.#connection.close();
      await Promise.all([this.#producer.stop(), leaving]);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

async function allPages<P extends { nextPageToken: string }>(
  get: (token: string) => Promise<P>,
): Promise<[P, ...P[]]> {
  const pages: [P, ...P[]] = [await get("")];
  for (let token; (token = pages.at(-1)?.nextPageToken);) pages.push(await get(token));
  return pages;
}
