// SPDX-License-Identifier: Apache-2.0
import type { Holding } from "./holding.js";

/** Consumer and grant under which records were delivered. A seek begins a new one. */
export interface Origin {
  owner: object;
  holding: Holding;
}

/** Base that makes a subclass add its fields to an existing object. */
class Existing {
  constructor(target: object) {
    return target;
  }
}

/** Private field on a record, which stays a plain object. A WeakMap would cost more than the decoding. */
export class Stamp extends Existing {
  readonly #origin: Origin;

  private constructor(record: object, origin: Origin) {
    super(record);
    this.#origin = origin;
  }

  static put(record: object, origin: Origin): void {
    new Stamp(record, origin);
  }

  static read(record: object): Origin | undefined {
    return #origin in record ? record.#origin : undefined;
  }
}
