// SPDX-License-Identifier: Apache-2.0
import { setImmediate as nextTurn } from "node:timers/promises";
import { verify } from "./checksum.js";
import { ACCEPTED, decode } from "./codec.js";
import { type Channel, type Connection, MAX_MESSAGE_BYTES } from "./connection.js";
import { asFailure, backoffMs, closed, isPassing, TaffrailError } from "./errors.js";
import {
  type ConsumeOpen,
  type ConsumeResponse,
  GroupService,
} from "./generated/taffrail/v1/group_service_pb.js";
import { Delivery } from "./generated/taffrail/v1/log_service_pb.js";
import { type Chunk, type Holding, Inbox, isAfter, keyOf } from "./inbox.js";
import { onAbort, Signal } from "./waiting.js";

const LEAVE_MS = 10_000;

/** Consume stream that feeds an Inbox, and is opened again when it breaks. */
export class Subscription {
  readonly inbox: Inbox;
  readonly #changed = new Signal();
  readonly #cancellation = new AbortController();
  #streaming?: Promise<void>;
  #closing?: Promise<void>;
  #channel?: Channel;
  #heard = 0;
  #silenceMs = 10_000; // until the broker names its session timeout
  #hasJoined = false;
  #stopping = false;
  #ended = false;
  #error?: TaffrailError;
  #forgetSignal = (): void => {};

  constructor(
    private readonly connection: Connection,
    terms: ConsumeOpen,
    autoCommit: boolean,
    private readonly signal: AbortSignal | undefined,
    readonly warn: (message: string) => void,
    private readonly registry: Set<Subscription>,
  ) {
    [terms.delivery, terms.maxMessageBytes, terms.acceptCompression] = [
      Delivery.BATCHES,
      MAX_MESSAGE_BYTES,
      ACCEPTED,
    ];
    [terms.maxResponseBytes, terms.maxUncommittedBytes, terms.paced] = [1 << 20, 8 << 20, true];
    terms.verifiesChecksums = true;
    this.inbox = new Inbox(terms, autoCommit);
  }

  /** Finishes the current chunk, and waits for the next. Resolves with none at the end. */
  async next(): Promise<Chunk | undefined> {
    if (!this.#streaming && !this.#stopping) {
      this.registry.add(this);
      this.#forgetSignal = onAbort(this.signal, () => this.stop());
      this.#streaming = this.#keepStreaming();
    }
    for (;;) {
      this.inbox.finish();
      await nextTurn(); // a loop that awaits no I/O would otherwise hold back commits and revocations
      if (this.#stopping) return undefined;
      if (this.#error) throw this.#error;
      const chunk = this.#isSilent() ? undefined : this.inbox.take();
      if (chunk?.records.length || (!chunk && this.#ended)) return chunk;
      if (!chunk) await this.#changed.wait(1_000);
    }
  }

  /** Cancels a stream without heartbeats, because the partitions may have other owners. */
  #isSilent(): boolean {
    if (!this.#channel || performance.now() - this.#heard < this.#silenceMs) return false;
    this.#channel.cancel("the broker sends no heartbeats");
    return true;
  }

  /** Waits for a condition, and returns whether it came true in time. */
  async until(condition: () => boolean, atMostMs: number): Promise<boolean> {
    for (const deadline = performance.now() + atMostMs; !condition(); this.#isSilent()) {
      if (performance.now() >= deadline) return false;
      await this.#changed.wait(Math.min(1_000, deadline - performance.now()));
    }
    return true;
  }

  async commit(): Promise<void> {
    const wanted = this.inbox.commit();
    const isStored = (): boolean =>
      !wanted.some(([each, to]) => this.inbox.holds(each) && isAfter(to, each.stored));
    const timeoutMs = this.connection.requestTimeoutMs;
    if (!(await this.until(() => isStored() || this.#ended, timeoutMs))) {
      const message = `the commit was not confirmed within ${timeoutMs} ms`;
      throw new TaffrailError(message, "DEADLINE_EXCEEDED", undefined, {}, true);
    }
    if (!isStored()) throw this.#error ?? closed();
  }

  change(topic: string, partition: number, how: (holding: Holding) => void): boolean {
    const holding = this.inbox.holdings.get(keyOf(topic, partition));
    if (!holding || holding.revoked) return false;
    how(holding);
    this.#changed.notify();
    return true;
  }

  get isStopped(): boolean {
    return this.#stopping || this.signal?.aborted === true;
  }

  stop(): void {
    this.#stopping = true;
    this.#interrupt();
  }

  #interrupt(): void {
    if (this.inbox.current) this.inbox.current.interrupted = true;
    this.#changed.notify();
  }

  /** Commits the finished records and leaves the group. Only logs a failure to do so. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    this.stop();
    if (this.#hasJoined && this.inbox.terms.membership) {
      this.inbox.leave();
      if (!(await this.until(() => this.#ended, LEAVE_MS))) {
        this.warn("leaving the group was not confirmed, so records may be repeated");
      }
    }
    this.#cancellation.abort();
    await this.#streaming;
    this.#forgetSignal();
    this.registry.delete(this);
  }

  async #keepStreaming(): Promise<void> {
    const { signal } = this.#cancellation;
    for (let failures = 0; !signal.aborted;) {
      const error = await this.connection
        .use((channel) => this.#consume(channel, () => (failures = 0)), signal)
        .then(() => undefined, asFailure);
      this.#channel = undefined;
      if (!error || !isPassing(error) || (error.reason === "MEMBER_EXISTS" && !this.#hasJoined)) {
        if ((this.#error = error)) this.#interrupt();
        break;
      }
      this.inbox.disconnect();
      if (++failures === 2 && !signal.aborted) {
        this.warn(`no records arrive, and the consumer keeps trying: ${error.message}`);
      }
      await this.connection.sleep(backoffMs(failures, error), signal);
    }
    this.#ended = true;
    this.#changed.notify();
  }

  #consume(channel: Channel, heard: () => void): Promise<void> {
    const { send, ended } = channel.stream(GroupService.method.consume, (response) => {
      heard();
      this.#heard = performance.now();
      verify(response, this.inbox.terms);
      this.#note(response);
      const { next, batches } = response;
      this.inbox.onResponse(response, next ? decode(next.topic, next.partition, batches) : []);
      this.#changed.notify();
    });
    [this.#channel, this.#heard] = [channel, performance.now()];
    this.inbox.connect(send);
    return ended;
  }

  #note({ joined, next, expectedOffset }: ConsumeResponse): void {
    if (joined?.unknownTopics.length && !this.#hasJoined) {
      this.warn(`waiting for topics that do not exist: ${joined.unknownTopics.join(", ")}`);
    }
    if (joined) [this.#hasJoined, this.#silenceMs] = [true, joined.sessionTimeoutMs];
    if (next && expectedOffset !== undefined) {
      const name = `${next.topic}-${next.partition}`;
      this.warn(
        `${name} no longer has offset ${expectedOffset}, so reading continues at ${next.position?.offset}`,
      );
    }
  }
}
