// SPDX-License-Identifier: Apache-2.0
// The input on whose behalf the application sends a record.
import { AsyncLocalStorage } from "node:async_hooks";

/** Record, batch or task that the application has got. With commits by hand, all since the last commit. */
export interface Input {
  /** An `await` reaches a promise one microtask late. So "finishing" still accepts those that have begun. */
  state: "open" | "finishing" | "finished";
  /** False in a loop, whose sends look the same as those of unrelated code that runs while its body waits. */
  readonly isCertain: boolean;
}

/** Handler or callback in progress. */
export interface Call {
  owner: object;
  callback: unknown;
  state: "running" | "closing" | "ended";
  /** Set if the end of the call finishes an input. */
  handles?: { input: Input; of: Inputs };
}

export const currentCall = new AsyncLocalStorage<Call>();

const RESOLVED = Promise.resolve(); // cheaper than queueMicrotask

/** Finder of the input to which the running code belongs, among those of one client. */
export class Inputs {
  /** Loops that have records. */
  readonly busy: LoopInput[] = [];

  current(): Input | undefined {
    const call = currentCall.getStore();
    if (!call?.handles) return this.busy.length > 1 ? anyOf(this.busy) : this.busy[0]?.current();
    return call.handles.of === this && call.state !== "ended" ? call.handles.input : undefined;
  }
}

/** Returns an input that ends with the first of these loops' inputs, because a send may come from any of them. */
function anyOf(loops: LoopInput[]): Input {
  const inputs = loops.map((loop) => loop.current());
  return {
    isCertain: false,
    get state() {
      return inputs.find(({ state }) => state !== "open")?.state ?? "open";
    },
  };
}

/** Input of a member whose application asks for records, or commits by hand. */
export class LoopInput {
  /** Undefined until it has an output. */
  #input?: Input;

  constructor(private readonly inputs: Inputs) {}

  current(): Input {
    return (this.#input ??= { state: "open", isCertain: false });
  }

  /** Makes the following sends belong to this loop. */
  resume(): void {
    if (!this.inputs.busy.includes(this)) this.inputs.busy.push(this);
  }

  pause(): void {
    const at = this.inputs.busy.indexOf(this);
    if (at >= 0) this.inputs.busy.splice(at, 1);
  }

  finish(): void {
    const input = this.#input;
    if (!input) return;
    this.#input = undefined;
    input.state = "finishing";
    void RESOLVED.then(() => (input.state = "finished"));
  }
}
