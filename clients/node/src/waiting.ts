// SPDX-License-Identifier: Apache-2.0
/** Source of promises that resolve at the next change. */
export class Signal {
  readonly #waiting = new Set<() => void>();

  /** Resolves at the next change, or after the time. */
  wait(atMostMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.min(atMostMs, 2 ** 31 - 1));
      this.#waiting.add(wake);
    });
  }

  notify(): void {
    this.#waiting.forEach((wake) => wake());
  }
}

// Waits share one listener for each signal, because Node warns of a leak above ten listeners.
const listeners = new WeakMap<AbortSignal, Set<() => void>>();

function callListeners(this: AbortSignal): void {
  listeners.get(this)?.forEach((listener) => listener());
}

/** Calls the listener when the signal is aborted, or at once. Returns how to remove it. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener();
  if (!signal || signal.aborted) return () => {};
  const all = listeners.get(signal) ?? new Set();
  if (all.size === 0) signal.addEventListener("abort", callListeners);
  listeners.set(signal, all.add(listener));
  return () => {
    if (all.delete(listener) && all.size === 0) signal.removeEventListener("abort", callListeners);
  };
}

/** Rejects with the signal's reason if it is aborted first. The work continues. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    work.then(resolve, reject).finally(onAbort(signal, () => reject(signal.reason as Error)));
  });
}
