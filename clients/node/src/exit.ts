// SPDX-License-Identifier: Apache-2.0
/** Client that must act if the program ends without closing it. */
export interface ExitTasks {
  /** Called when the event loop has run empty. It may begin more work. */
  beforeExit(): void;
  exit(): void;
}

const all = new Set<ExitTasks>();
const beforeExit = (): void => all.forEach((tasks) => tasks.beforeExit());
const exit = (): void => all.forEach((tasks) => tasks.exit());

/** Registers tasks, and returns how to remove them. All clients share the listeners of the process. */
export function atExit(tasks: ExitTasks): () => void {
  if (all.size === 0) process.on("beforeExit", beforeExit).on("exit", exit);
  all.add(tasks);
  return () => {
    if (all.delete(tasks) && all.size === 0) process.off("beforeExit", beforeExit).off("exit", exit);
  };
}
