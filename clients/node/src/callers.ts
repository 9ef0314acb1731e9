// SPDX-License-Identifier: Apache-2.0
const MAX_FRAMES = 50;

/** Frame of a stack trace. */
export interface Caller {
  /** The function, as "file:line:column". */
  origin: string;
  name: string | null;
  /** Place of the call, in characters from the start of the file. */
  position: number;
}

/**
 * Returns the functions that have called `callee` or await it, the nearest first.
 * The body of a `for await` runs outside this package, so only the stack shows who drives a loop.
 * Returns none if the runtime lacks these parts of V8's stack traces, as Bun and Deno do.
 */
export function callersOf(callee: (...parameters: never[]) => unknown): Caller[] {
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
      .map((site) => ({
        origin: `${site.getFileName()}:${site.getEnclosingLineNumber()}:${site.getEnclosingColumnNumber()}`,
        name: site.getFunctionName(),
        position: site.getPosition(),
      }));
  } catch {
    return [];
  } finally {
    saved.forEach(([name, value]) => Reflect.set(Error, name, value));
  }
}

/**
 * Returns whether one of Node's streams drives a loop, also through generators of the application. They ask
 * for records before the earlier ones are done.
 */
export function readsAhead(callers: Caller[]): boolean {
  // Other functions of streams are on the stack of any code that runs in one of their events.
  return callers.some(
    ({ origin, name }, depth) =>
      /^node:internal\/(web)?streams\//.test(origin) && (depth === 0 || /^(pump|next|pull)/.test(name ?? "")),
  );
}

/** Returns whether a loop is a `for await`. V8 places its call of `next` before the look-up of that function. */
export function isForAwait(lookUp: Caller | undefined, call: Caller | undefined): boolean {
  return !lookUp || !call || (call.origin === lookUp.origin && call.position < lookUp.position);
}
