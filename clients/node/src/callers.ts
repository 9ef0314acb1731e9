// SPDX-License-Identifier: Apache-2.0
const MAX_FRAMES = 50;

/**
 * Returns the functions that have called `callee` or await it, the nearest first, each as "file:line:column".
 * The body of a `for await` runs outside this package, so only the stack shows who drives a loop.
 */
export function callersOf(callee: (...parameters: never[]) => unknown): string[] {
  const saved = (["prepareStackTrace", "stackTraceLimit"] as const).map((name): [string, unknown] => [
    name,
    Reflect.get(Error, name),
  ]);
  const trace: { stack?: NodeJS.CallSite[] | string } = {};
  try {
    // Reflect.set does not throw if the host has frozen Error.
    Reflect.set(Error, "prepareStackTrace", (_: unknown, sites: unknown) => sites);
    Reflect.set(Error, "stackTraceLimit", MAX_FRAMES);
    Error.captureStackTrace(trace, callee);
    return (Array.isArray(trace.stack) ? trace.stack : [])
      .filter((site) => site.getFileName())
      .map(
        (site) => `${site.getFileName()}:${site.getEnclosingLineNumber()}:${site.getEnclosingColumnNumber()}`,
      );
  } finally {
    saved.forEach(([name, value]) => Reflect.set(Error, name, value));
  }
}

/** Returns whether a caller is one of Node's streams, which ask for records before the earlier ones are done. */
export function readsAhead(caller: string): boolean {
  return /^node:internal\/(web)?streams\//.test(caller);
}
