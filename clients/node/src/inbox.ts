// SPDX-License-Identifier: Apache-2.0
import { clone, create, type MessageInitShape } from "@bufbuild/protobuf";
import {
  type AssignmentChanges,
  type ConsumeOpen,
  ConsumeOpenSchema,
  type ConsumeRequestSchema,
  type ConsumeResponse,
  type GroupPosition,
  GroupPositionSchema,
} from "./generated/taffrail/v1/group_service_pb.js";
import type { ConsumedRecord } from "./records.js";

type Request = MessageInitShape<typeof ConsumeRequestSchema>;

/** Offset of the next record, and the leader epoch of the one before it. */
export interface Position {
  offset: number;
  epoch?: number;
}

function positionOf({ position }: GroupPosition): Position {
  return { offset: Number(position?.offset ?? 0), epoch: position?.leaderEpoch };
}

/** Compares as the coordinator does: a later epoch counts before a higher offset. */
export function isAfter(one: Position, other: Position): boolean {
  if (one.epoch === undefined || other.epoch === undefined || one.epoch === other.epoch) {
    return one.offset > other.offset;
  }
  return one.epoch > other.epoch;
}

export function keyOf(topic: string, partition: number): string {
  return `${topic} ${partition}`;
}

/** Partition under one grant. Its positions are in the order in which a record passes them. */
export class Holding {
  readonly key: string;
  received: Position;
  taken: Position;
  processed: Position;
  stored: Position;
  /** Not confirmed yet. */
  seeks = 0;
  paused = false;
  revoked = false;
  released = false;
  /** While it is paused. */
  held: Chunk[] = [];

  constructor(readonly granted: GroupPosition) {
    this.key = keyOf(granted.topic, granted.partition);
    this.received = this.taken = this.processed = this.stored = positionOf(granted);
  }

  at({ offset, epoch }: Position): GroupPosition {
    const { topic, partition, topicId, grant } = this.granted;
    const position = { offset: BigInt(offset), leaderEpoch: epoch };
    return create(GroupPositionSchema, { topic, partition, topicId, grant, position });
  }
}

/** Records of one response. */
export class Chunk {
  /** Records that the application has got, and finished. */
  given = 0;
  done = 0;
  /** The application must return the chunk after the current record. */
  interrupted = false;
  /** A seek has replaced its positions. */
  void = false;

  constructor(
    readonly holding: Holding,
    readonly records: ConsumedRecord[],
    readonly start: Position,
    readonly end: Position,
  ) {}

  position(count: number): Position {
    if (count === this.records.length) return this.end;
    const last = this.records[count - 1];
    return last ? { offset: last.offset + 1, epoch: last.leaderEpoch } : this.start;
  }

  /** Returns the position that a transaction commits for the given records. */
  span(): GroupPosition {
    // After an unclean election, the first record can be the lower one.
    const ends = [this.holding.processed.offset, this.records[0]?.offset ?? this.end.offset];
    const [fromOffset, gapEndOffset] = [BigInt(Math.min(...ends)), BigInt(Math.max(...ends))];
    return { ...this.holding.at(this.position(this.given)), fromOffset, gapEndOffset };
  }
}

/** Decisions of a client of Consume, with or without a group (PROTOCOL.md). No I/O. */
export class Inbox {
  readonly holdings = new Map<string, Holding>();
  current?: Chunk;
  #leaving = false;
  #queue: Chunk[] = [];
  /** Undefined while there is no stream. The next one begins with the whole state. */
  #send?: (request: Request) => void;

  constructor(
    readonly terms: ConsumeOpen,
    public autoCommit: boolean,
  ) {}

  // The stream

  /** Sends the first request of a stream, which continues after the records that are taken. */
  connect(send: (request: Request) => void): void {
    this.disconnect(); // the rest of a chunk may have been queued since
    const all = [...this.holdings.values()];
    const taken = all.map((each) => each.at(each.taken));
    const open = clone(ConsumeOpenSchema, this.terms);
    const first: Request = { open, leave: this.#leaving };
    if (open.membership) {
      open.membership.owned = taken;
      first.commits = all.map((each) => each.at(each.processed));
      first.paused = all.filter((each) => each.paused).map((each) => each.granted);
      first.released = all.filter((each) => each.released).map((each) => each.at(each.processed));
    } else if (open.reader && all.length > 0) {
      [open.reader.start, open.reader.positions] = [undefined, taken];
    }
    this.#send = send;
    send(first);
  }

  /** Discards the buffer, because the next stream must confirm the ownership first. */
  disconnect(): void {
    [this.#send, this.#queue] = [undefined, []];
    this.holdings.forEach((each) => ([each.held, each.received, each.seeks] = [[], each.taken, 0]));
  }

  onResponse({ joined, changes, committed, sought, next }: ConsumeResponse, records: ConsumedRecord[]): void {
    if (joined && this.terms.membership) this.terms.membership.memberId = joined.memberId;
    if (changes) this.#change(changes);
    this.#each(committed, (holding, position) => {
      if (isAfter(position, holding.stored)) holding.stored = position;
      this.#forgetIfStored(holding);
    });
    this.#each(sought, (holding) => holding.seeks--);
    this.#each(next ? [next] : [], (holding, end) => {
      if (holding.seeks > 0 || holding.revoked) return;
      const start = holding.received;
      const isInsideBatch = records[0] && records[0].offset < start.offset;
      const wanted = isInsideBatch ? records.filter((record) => record.offset >= start.offset) : records;
      this.#queue.push(new Chunk(holding, wanted, start, (holding.received = end)));
    });
  }

  #change({ lost, revoked, assigned }: AssignmentChanges): void {
    this.#each(lost, (holding) => {
      this.#interrupt(holding);
      this.holdings.delete(holding.key);
    });
    this.#each(revoked, (holding) => {
      holding.revoked = true;
      if (!this.#interrupt(holding)) this.#release(holding);
    });
    for (const granted of assigned) {
      // A reader gets its partitions again on each stream.
      if (!this.#find(granted))
        this.holdings.set(keyOf(granted.topic, granted.partition), new Holding(granted));
    }
  }

  #find(granted: GroupPosition): Holding | undefined {
    const holding = this.holdings.get(keyOf(granted.topic, granted.partition));
    return holding?.granted.grant === granted.grant ? holding : undefined;
  }

  #each(positions: GroupPosition[], visit: (holding: Holding, position: Position) => void): void {
    for (const granted of positions) {
      const holding = this.#find(granted);
      if (holding) visit(holding, positionOf(granted));
    }
  }

  holds(holding: Holding): boolean {
    return this.holdings.get(holding.key) === holding;
  }

  /** Returns whether the application is processing a record of the partition. */
  #interrupt(holding: Holding): boolean {
    return this.current?.holding === holding && (this.current.interrupted = true);
  }

  #release(holding: Holding): void {
    [holding.released, holding.taken] = [true, holding.processed];
    this.#send?.({ released: [holding.at(holding.processed)] });
    this.#forgetIfStored(holding);
  }

  #forgetIfStored(holding: Holding): void {
    if (holding.released && !isAfter(holding.processed, holding.stored)) this.holdings.delete(holding.key);
  }

  // The application

  take(): Chunk | undefined {
    for (let chunk; (chunk = this.#queue.shift());) {
      const { holding } = chunk;
      if (!this.holds(holding) || holding.revoked) continue;
      if (!holding.paused) {
        holding.taken = chunk.end;
        return (this.current = chunk);
      }
      holding.held.push(chunk);
    }
    return undefined;
  }

  /** Takes the current chunk back. Its finished records are processed; the rest is queued. */
  finish(): void {
    const chunk = this.current;
    this.current = undefined;
    if (!chunk || !this.holds(chunk.holding)) return;
    const { holding, records, done } = chunk;
    if (!chunk.void) {
      holding.taken = chunk.position(done);
      if (done < records.length)
        this.#queue.unshift(new Chunk(holding, records.slice(done), holding.taken, chunk.end));
      if (!this.autoCommit) {
        this.#send?.({ consumed: [holding.at(holding.taken)] });
      } else if (done > 0 || records.length === 0) {
        holding.processed = holding.taken;
        this.#send?.({ commits: [holding.at(holding.taken)] });
      }
    }
    if (holding.revoked) this.#release(holding);
  }

  /** Commits all records that the application has got, and returns the positions. */
  commit(): [Holding, Position][] {
    const wanted: [Holding, Position][] = [];
    for (const holding of this.holdings.values()) {
      const chunk = this.current?.holding === holding && !this.current.void ? this.current : undefined;
      holding.processed = chunk?.position(chunk.given) ?? holding.taken;
      if (isAfter(holding.processed, holding.stored)) wanted.push([holding, holding.processed]);
    }
    if (wanted.length > 0) this.#send?.({ commits: wanted.map(([holding, to]) => holding.at(to)) });
    return wanted;
  }

  /** Notes that a transaction has committed the given records of the chunk. */
  transacted(chunk: Chunk): void {
    const { holding, given } = chunk;
    const end = chunk.position(given);
    chunk.done = given;
    if (!this.holds(holding)) return;
    holding.processed = holding.stored = end;
    this.#send?.({ commits: [holding.at(end)] });
  }

  /**
   * Releases the partition of the current chunk. It returns under a new grant, at the group's position.
   * The others keep their records, so an input that always fails cannot starve them.
   */
  rewind(): void {
    const holding = this.current?.holding;
    this.current = undefined;
    if (!holding || !this.holds(holding)) return;
    holding.revoked = true;
    this.#release(holding);
  }

  pause(holding: Holding): void {
    holding.paused = true;
    this.#interrupt(holding);
    this.#send?.({ paused: [holding.granted] });
  }

  resume(holding: Holding): void {
    [holding.paused, holding.held, this.#queue] = [false, [], [...holding.held, ...this.#queue]];
    this.#send?.({ resumed: [holding.granted] });
  }

  seek(holding: Holding, offset: number): void {
    if (this.current && this.#interrupt(holding)) this.current.void = true;
    this.#queue = this.#queue.filter((chunk) => chunk.holding !== holding);
    holding.held = [];
    holding.received = holding.taken = holding.processed = { offset };
    if (this.#send) holding.seeks++;
    this.#send?.({ seek: [holding.at(holding.taken)] });
  }

  leave(): void {
    this.finish();
    this.#leaving = true;
    this.#send?.({ leave: true });
  }
}
