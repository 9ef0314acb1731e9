// SPDX-License-Identifier: Apache-2.0
import type { Prepared } from "./codec.js";
import { ATTEMPT_MS, type Channel, type Connection } from "./connection.js";
import { asFailure, backoffMs, closed, TaffrailError, withOutcome } from "./errors.js";
import { AdminService } from "./generated/taffrail/v1/admin_service_pb.js";
import { LogService, Partitioner } from "./generated/taffrail/v1/log_service_pb.js";
import type { Settings } from "./options.js";
import { BATCH_HEADER_BYTES, Outbox, type Request, type Topic } from "./outbox.js";
import type { Stored } from "./records.js";
import { onAbort, Signal } from "./waiting.js";

const FRESH_MS = 1_000; // age of a topic's description up to which it may refuse a record
const REQUEST_OVERHEAD_BYTES = 400; // at most, beside its records
const now = (): number => performance.now();

/** Records that wait for the description of their topic, or for room in the buffer. */
interface Waiting {
  size: number;
  partition: number | undefined;
  since: number;
  add: (topic: Topic) => Promise<Stored>;
  settle: (outcome: Promise<Stored>) => void;
  outcome?: Promise<Stored>;
}

/** Sender of an Outbox on one Produce stream. */
export class Producer {
  readonly #outbox: Outbox;
  readonly #waiting = new Map<string, Set<Waiting>>(); // by topic, in the order of the calls
  readonly #describing = new Set<string>();
  readonly #room = new Signal();
  #stream?: { channel: Channel; send: (request: Request) => void };
  #streaming?: Promise<void>;
  #timer?: NodeJS.Timeout;
  #watch?: NodeJS.Timeout;
  #pumpQueued = false;
  #accepting = true;

  constructor(
    private readonly connection: Connection,
    private readonly settings: Settings,
  ) {
    this.#outbox = new Outbox(settings);
  }

  send(name: string, record: Prepared, partition?: number, signal?: AbortSignal): Promise<Stored> {
    return this.#submit(name, record.size, partition, signal, (topic) => {
      const batch = this.#outbox.add(topic, record, partition, now);
      const index = batch.count - 1;
      if (index === 0) this.#pumpSoon();
      return storedAt(batch.stored, index);
    });
  }

  append(
    name: string,
    records: Prepared[],
    partition: number,
    offset?: bigint,
    signal?: AbortSignal,
  ): Promise<Stored> {
    const size = records.reduce((sum, record) => sum + record.size, 0);
    return this.#submit(name, size, partition, signal, (topic) => {
      this.#pumpSoon();
      return this.#outbox.addAll(topic, records, partition, offset, now()).stored;
    });
  }

  #submit(
    name: string,
    size: number,
    partition: number | undefined,
    signal: AbortSignal | undefined,
    add: Waiting["add"],
  ): Promise<Stored> {
    signal?.throwIfAborted();
    if (!this.#accepting) throw closed();
    const topic = this.#outbox.topics.get(name);
    if (
      topic &&
      !topic.gone &&
      !this.#waiting.has(name) &&
      !refusal(topic, size, partition) &&
      this.#hasRoom(size)
    ) {
      return add(topic);
    }
    const queue = this.#waiting.get(name) ?? new Set();
    const waiting: Waiting = { size, partition, since: now(), add, settle: () => {} };
    waiting.outcome = new Promise((resolve) => {
      const forget = onAbort(signal, () => this.#reject(name, waiting, signal?.reason));
      waiting.settle = (outcome) => {
        forget();
        resolve(outcome);
      };
    });
    this.#waiting.set(name, queue.add(waiting));
    if (queue.size === 1) this.#admit(name);
    this.#keepTime();
    return waiting.outcome;
  }

  #hasRoom(size: number): boolean {
    return this.#outbox.buffered === 0 || this.#outbox.buffered + size <= this.settings.bufferBytes;
  }

  /** Moves waiting records into the buffer, as far as they can go. */
  #admit(name: string): void {
    for (const waiting of this.#waiting.get(name) ?? []) {
      const topic = this.#outbox.topics.get(name);
      const refused = topic && refusal(topic, waiting.size, waiting.partition);
      if (!topic || topic.gone || (refused && now() - topic.described > FRESH_MS))
        return this.#describe(name);
      if (refused) this.#reject(name, waiting, refused);
      else if (this.#hasRoom(waiting.size)) this.#settle(name, waiting, waiting.add(topic));
      else return;
    }
  }

  #reject(name: string, waiting: Waiting, error: unknown): void {
    this.#settle(name, waiting, Promise.reject(error as Error));
  }

  #settle(name: string, waiting: Waiting, outcome: Promise<Stored>): void {
    const queue = this.#waiting.get(name);
    if (queue?.delete(waiting) && queue.size === 0) this.#waiting.delete(name);
    waiting.settle(outcome);
    this.#room.notify();
  }

  #describe(name: string): void {
    if (this.#describing.has(name)) return;
    this.#describing.add(name);
    this.learn(name)
      .finally(() => this.#describing.delete(name))
      .then(
        () => this.#admit(name),
        (error) => this.#waiting.get(name)?.forEach((waiting) => this.#reject(name, waiting, error)),
      );
  }

  /** Asks for the description of a topic. Rejects if it does not exist. */
  async learn(name: string): Promise<void> {
    const { topic } = await this.connection.call(AdminService.method.describeTopic, {
      topic: name,
      pageSize: 1,
    });
    if (topic?.partitioner !== Partitioner.MURMUR2) {
      throw new TaffrailError(
        `topic ${name} has a partitioner that is newer than this package`,
        "UNIMPLEMENTED",
      );
    }
    const limit = Number(topic.configs.find((config) => config.name === "max.message.bytes")?.value);
    this.#outbox.learn(name, topic.topicId, topic.partitionCount, limit, now());
  }

  async ready(): Promise<void> {
    while (this.#waiting.size > 0) await this.#room.wait(1_000);
  }

  async flush(): Promise<void> {
    const batches = this.#outbox.pending();
    batches.forEach((batch) => (batch.awaited = true));
    this.#pumpSoon();
    const waiting = [...this.#waiting.values()].flatMap((queue) => [...queue]);
    const promises = [
      ...batches.map((batch) => batch.stored),
      ...waiting.flatMap((each) => each.outcome ?? []),
    ];
    const failures = (await Promise.allSettled(promises)).flatMap((outcome) =>
      outcome.status === "rejected" && outcome.reason instanceof TaffrailError ? [outcome.reason] : [],
    );
    if (failures[0])
      throw withOutcome(
        failures[0],
        failures.some((failure) => failure.maybeStored),
      );
  }

  refuseRecords(): void {
    this.#accepting = false;
  }

  /** Fails the remaining records. The connection must be closed. */
  async stop(): Promise<void> {
    this.#waiting.forEach((queue, name) => queue.forEach((waiting) => this.#reject(name, waiting, closed())));
    await this.#streaming;
    this.#outbox.onStreamEnd(closed());
    clearTimeout(this.#timer);
    clearTimeout(this.#watch);
  }

  // The stream

  #pumpSoon(): void {
    if (this.#pumpQueued) return;
    this.#pumpQueued = true;
    setImmediate(() => {
      this.#pumpQueued = false;
      this.#pump();
    });
  }

  #pump(): void {
    clearTimeout(this.#timer);
    this.#waiting.forEach((_, name) => this.#admit(name));
    if (this.#outbox.active.size === 0) return;
    this.#keepTime();
    this.#streaming ??= this.#keepStreaming().finally(() => {
      this.#streaming = undefined;
      this.#pumpSoon();
    });
    if (!this.#stream) return;
    const { requests, due } = this.#outbox.take(now());
    const limit = Number(this.#stream.channel.headers.get("taffrail-parts")[0] ?? 0);
    inParts(requests, limit).forEach(this.#stream.send);
    if (due < Infinity) this.#timer = setTimeout(() => this.#pump(), Math.max(1, due - now()));
  }

  /** Enforces the time limits, as long as there are records. */
  #keepTime(): void {
    this.#watch ??= setTimeout(() => {
      this.#watch = undefined;
      if (this.#outbox.expire(now())) this.#stream?.channel.cancel("the stream makes no progress");
      for (const [name, queue] of this.#waiting) {
        for (const waiting of queue) {
          if (now() - waiting.since <= this.settings.deliveryTimeoutMs) break;
          this.#reject(name, waiting, new TaffrailError("the buffer stayed full", "DEADLINE_EXCEEDED"));
        }
      }
      if (this.#waiting.size > 0) this.#keepTime();
      this.#pump();
    }, 250);
  }

  async #keepStreaming(): Promise<void> {
    for (let failures = 0; this.#outbox.active.size > 0;) {
      const error = await this.connection
        .use((channel) => this.#produce(channel, () => (failures = 0)))
        .then(() => new TaffrailError("the broker ended the stream", "UNAVAILABLE"), asFailure);
      this.#stream = undefined;
      this.#outbox.onStreamEnd(error);
      await this.connection.sleep(backoffMs(++failures, error));
    }
  }

  async #produce(channel: Channel, heard: () => void): Promise<void> {
    if (this.#outbox.needsEpoch) {
      const answer = await channel.unary(
        LogService.method.initProducer,
        { ...this.#outbox.identity },
        ATTEMPT_MS,
      );
      this.#outbox.identify({ producerId: answer.producerId, producerEpoch: answer.producerEpoch });
    }
    const { send, ended } = channel.stream(LogService.method.produce, (response) => {
      heard();
      this.#outbox.onResponse(response, now());
      this.#pumpSoon();
    });
    this.#stream = { channel, send };
    this.#pumpSoon();
    await ended;
  }
}

/** A function of its own, so that the promise does not keep the record. */
function storedAt(first: Promise<Stored>, index: number): Promise<Stored> {
  return first.then(({ topic, partition, offset }) => ({
    topic,
    partition,
    offset: offset === undefined ? undefined : offset + index,
  }));
}

/** Joins requests, because each message costs more than its bytes. */
function inParts(requests: Request[], limit: number): Request[] {
  const messages: Request[][] = [];
  let size = Infinity;
  for (const request of requests) {
    const more = REQUEST_OVERHEAD_BYTES + (request.batches?.[0]?.records?.length ?? 0);
    if (size + more > limit) {
      messages.push([]);
      size = 0;
    }
    messages.at(-1)?.push(request);
    size += more;
  }
  return messages.map((parts) => (parts.length > 1 ? { parts } : (parts[0] as Request)));
}

function refusal(topic: Topic, size: number, partition: number | undefined): TaffrailError | undefined {
  if (size > topic.maxBytes) {
    const limit = String(topic.maxBytes + BATCH_HEADER_BYTES);
    const message = `${size} bytes do not fit into a batch of topic ${topic.name}, which has ${limit}`;
    return new TaffrailError(message, "INVALID_ARGUMENT", "BATCH_TOO_LARGE", { limit });
  }
  if (
    partition !== undefined &&
    !(Number.isInteger(partition) && partition >= 0 && partition < topic.partitionCount)
  ) {
    return new TaffrailError(
      `topic ${topic.name} has no partition ${partition}`,
      "NOT_FOUND",
      "UNKNOWN_TOPIC",
    );
  }
  return undefined;
}
