// SPDX-License-Identifier: Apache-2.0
import { hasRun } from "./checks.js";
import { type Call, currentCall, type Inputs } from "./inputs.js";
import { NotThrown, Reject, RetryLater } from "./policy.js";

/** Handlers and callbacks of a consumer that are in progress. `close` must not wait for its own caller. */
export class Calls {
  #running = 0;
  #closing = 0;

  /** True if there are calls, and all of them wait for `close`. */
  get areClosing(): boolean {
    return this.#closing > 0 && this.#closing === this.#running;
  }

  /** With `inputs`, the success of the call finishes an input. */
  async run<A, R>(callback: (argument: A) => R, argument: A, inputs?: Inputs): Promise<Awaited<R>> {
    const handles: Call["handles"] = inputs && { input: { state: "open", isCertain: true }, of: inputs };
    const call: Call = { owner: this, callback, state: "running", handles };
    this.#running++;
    try {
      const result = hasRun(await currentCall.run(call, callback, argument));
      if (result instanceof RetryLater || result instanceof Reject) throw new NotThrown(result);
      if (handles) handles.input.state = "finished";
      return result;
    } finally {
      this.#running--;
      if (call.state === "closing") this.#closing--;
      call.state = "ended";
    }
  }

  #current(): Call | undefined {
    const call = currentCall.getStore();
    return call?.owner === this && call.state === "running" ? call : undefined;
  }

  /** Handler or callback to which the running code belongs. */
  get caller(): unknown {
    return this.#current()?.callback;
  }

  /** Called by `close`, in the context of its caller. */
  noteClose(): void {
    const call = this.#current();
    if (!call) return;
    call.state = "closing";
    this.#closing++;
  }
}
