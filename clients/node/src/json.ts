// SPDX-License-Identifier: Apache-2.0
/** Lets `JSON.stringify` write a response and each of its parts, although they have bigints. */
export function withJson<T>(value: T): T {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
  if (
    Object.values(value)
      .map(withJson)
      .some((each) => typeof each === "bigint")
  ) {
    Object.defineProperty(value, "toJSON", { value: toJSON });
  }
  return value;
}

function toJSON(this: object): unknown {
  if (Array.isArray(this)) return this.map(exact);
  return Object.fromEntries(Object.entries(this).map(([name, value]) => [name, exact(value)]));
}

/** Returns a bigint as text, as protobuf's JSON does, unless the application has chosen a form. */
function exact(value: unknown): unknown {
  return typeof value === "bigint" && !("toJSON" in BigInt.prototype) ? String(value) : value;
}
