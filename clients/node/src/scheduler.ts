// SPDX-License-Identifier: Apache-2.0
import type { ConsumedRecord } from "./records.js";

/** Records that may be begun beyond the oldest unfinished one. A crash repeats them. */
export const MAX_AHEAD = 10_000;

/** Records of one partition, in the order of their offsets. */
export interface Source {
  /** False while none of them may begin. */
  readonly isOpen: boolean;
  pull(): ConsumedRecord | undefined;
  /** Called once for each record, when it and all before it are finished. */
  finishOldest(): void;
}

/** Record between its source and the finished prefix of its partition. */
export class Task<S extends Source> {
  failures = 0;
  dueAt = 0;
  finished = false;
  /** Next task of the partition, and next one with the same key. */
  next?: Task<S>;
  follower?: Task<S>;

  constructor(
    readonly lane: Lane<S>,
    readonly record: ConsumedRecord,
    readonly key: string | undefined,
  ) {}
}

/** Tasks of one partition. */
export class Lane<S extends Source> {
  running = 0;
  /** Tasks from the oldest unfinished one on. */
  length = 0;
  /** Tasks that wait for another attempt, the earliest first. */
  readonly retries: Task<S>[] = [];
  /** Tasks whose key has become free, the oldest first, because it holds back the commit. */
  readonly #freed: Task<S>[] = [];
  readonly #lastOfKey = new Map<string, Task<S>>();
  #oldest?: Task<S>;
  #newest?: Task<S>;

  constructor(
    readonly source: S,
    private readonly concurrency: number,
  ) {}

  next(now: number): Task<S> | undefined {
    if (!this.source.isOpen) return undefined;
    if (this.retries[0] && this.retries[0].dueAt <= now) return this.retries.shift();
    if (this.running + this.retries.length >= this.concurrency) return undefined;
    return this.#freed.shift() ?? this.#pull();
  }

  /** Reads on to the first record whose key is free. */
  #pull(): Task<S> | undefined {
    for (let record; this.length <= MAX_AHEAD && (record = this.source.pull());) {
      const task = new Task(this, record, this.concurrency > 1 ? record.key?.toString("latin1") : undefined);
      if (this.#newest) this.#newest.next = task;
      this.#newest = task;
      this.#oldest ??= task;
      this.length++;
      if (task.key === undefined) return task;
      const before = this.#lastOfKey.get(task.key);
      this.#lastOfKey.set(task.key, task);
      if (!before) return task;
      before.follower = task;
    }
    return undefined;
  }

  finish(task: Task<S>): void {
    task.finished = true;
    if (task.follower) insert(this.#freed, task.follower, (each) => each.record.offset);
    else if (task.key !== undefined) this.#lastOfKey.delete(task.key);
    for (; this.#oldest?.finished; this.#oldest = this.#oldest.next) {
      this.length--;
      this.source.finishOldest();
    }
  }

  /** Returns the number of finished tasks that follow an unfinished one. */
  finishedAhead(): number {
    let count = 0;
    for (let task = this.#oldest; task; task = task.next) count += Number(task.finished);
    return count;
  }
}

/** Choice of the next record for a handler. Keys keep their order, and partitions take turns. No I/O. */
export class Scheduler<S extends Source> {
  running = 0;
  /** In the order of their turns. */
  readonly #lanes: Lane<S>[] = [];
  #turn = 0;

  constructor(readonly concurrency: number) {}

  add(source: S): Lane<S> {
    const lane = new Lane(source, this.concurrency);
    this.#lanes.splice(this.#turn++, 0, lane); // its turn comes last
    return lane;
  }

  /** Forgets a lane without running tasks. */
  remove(lane: Lane<S>): void {
    const index = this.#lanes.indexOf(lane);
    this.#lanes.splice(index, 1);
    if (index < this.#turn) this.#turn--;
  }

  /** Returns a task that may run now. The caller ends it with `finish` or `postpone`. */
  begin(now: number): Task<S> | undefined {
    for (let left = this.#lanes.length; left > 0 && this.running < this.concurrency; left--) {
      this.#turn %= this.#lanes.length;
      const task = this.#lanes[this.#turn++]?.next(now);
      if (!task) continue;
      this.#count(task, 1);
      return task;
    }
    return undefined;
  }

  finish(task: Task<S>): void {
    this.#count(task, -1);
    task.lane.finish(task);
  }

  postpone(task: Task<S>, dueAt: number): void {
    this.#count(task, -1);
    task.dueAt = dueAt;
    insert(task.lane.retries, task, (each) => each.dueAt);
  }

  #count({ lane }: Task<S>, change: number): void {
    this.running += change;
    lane.running += change;
  }

  get retrying(): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.retries.length, 0);
  }

  /** Returns the time at which `begin` has a retry, if nothing else changes. */
  nextDue(): number {
    if (this.running >= this.concurrency) return Infinity;
    return this.#lanes.reduce(
      (due, { source, retries: [first] }) => (first && source.isOpen ? Math.min(due, first.dueAt) : due),
      Infinity,
    );
  }
}

function insert<T>(sorted: T[], item: T, rank: (item: T) => number): void {
  sorted.splice(sorted.findLastIndex((each) => rank(each) <= rank(item)) + 1, 0, item);
}
