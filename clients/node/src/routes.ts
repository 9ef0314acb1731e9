// SPDX-License-Identifier: Apache-2.0
import { addressBackoffMs, backoffMs, type TaffrailError } from "./errors.js";
import { Link, OPENING_MS, Slot, type Writer } from "./slots.js";

export const STALL_MS = 15_000;
const SILENT_MS = 1_000;
const UNUSED_MS = 60_000; // an open slot gets a response at least every 30 s
const AVOIDED_MS = 300_000; // after a repeated stall: the path may lose large packets

/** Choice of the stream for each partition (PROTOCOL.md). No I/O. */
export class Routes {
  readonly home = new Link("");
  readonly links = new Map([["", this.home]]);
  #lastSlot = 0;

  /** Chooses the slot of a writer with batches. Returns how many may be in flight there. */
  steer(writer: Writer, now: number): number {
    let { slot } = writer;
    if (slot?.isAtLeader && !slot.link.isSilent) return slot.maxInFlight;
    if (!slot) {
      if (writer.retryAt > now) return 0;
      const link = this.links.get(writer.leader);
      slot = writer.slot = this.#slotOn(link?.works && !writer.failures ? link : this.home, writer, now);
    }
    const best = bestBeside(slot);
    if (best !== slot && writer.sent) {
      if (!slot.link.isSilent || best.leaderEpoch === slot.leaderEpoch) return 0;
      slot.drop(true);
    }
    writer.slot = best;
    if (now < writer.spareAt) return best.maxInFlight;
    if (best.link.isSilent)
      this.#slotOn([...this.links.values()].find((link) => link.works) ?? this.home, writer, now);
    // Otherwise the whole buffer would be forwarded during the handshake.
    if (best.maxInFlight && !best.isAtLeader && writer.leader && this.#tryLeader(writer, now)) return 1;
    return best.maxInFlight;
  }

  /** Opens a spare slot at the leader. Returns whether it will probably be open soon. */
  #tryLeader(writer: Writer, now: number): boolean {
    let link = this.links.get(writer.leader);
    if (!link) this.links.set(writer.leader, (link = new Link(writer.leader)));
    if (link.retryAt > now) return false;
    const spare = this.#slotOn(link, writer, now);
    return !spare.maxInFlight && !link.failures && now - spare.created < OPENING_MS;
  }

  #slotOn(link: Link, writer: Writer, now: number): Slot {
    const known = writer.slots.get(link);
    if (known) return known;
    if (link.unansweredSince === undefined && link.slots.size === 0) link.heard = now;
    link.unansweredSince ??= now;
    const slot = new Slot(++this.#lastSlot, link, writer, now);
    link.slots.set(slot.number, slot);
    writer.slots.set(link, slot);
    const { topic, partition, leaderEpoch } = writer;
    link.unsent.push({
      slot: slot.number,
      open: { topic: topic.name, topicId: topic.id, partition, leaderEpoch },
    });
    return slot;
  }

  onStreamEnd(link: Link, error: TaffrailError, now: number): void {
    for (const slot of link.slots.values()) {
      // The other streams may be about to end too.
      if (slot.writer.slot === slot) slot.writer.retryAt = now + backoffMs(1, error);
      slot.drop(true);
    }
    [link.unsent, link.unansweredSince] = [[], undefined];
    const hasFailed = error.reason !== "RECONNECT" || !link.isProven;
    if (link === this.home) {
      link.isSilent = hasFailed;
      return;
    }
    link.failures += Number(hasFailed);
    link.retryAt = now + addressBackoffMs(link.failures);
    if (link.isProven && link.isSilent && now - link.heard > STALL_MS) {
      if (link.hasStalled) link.retryAt = now + AVOIDED_MS;
      link.hasStalled = true;
    }
    link.isProven = link.isRefused = link.isSilent = false;
  }

  /** Called regularly. Returns the links whose streams must end. */
  check(active: Iterable<Writer>, now: number): Set<Link> {
    for (const writer of active) {
      for (const slot of writer.slots.values())
        if (!slot.maxInFlight || (slot === writer.slot && writer.sent)) slot.link.unansweredSince ??= now;
    }
    const ending = new Set<Link>();
    for (const link of this.links.values()) {
      if (link.unansweredSince !== undefined) {
        link.isSilent ||= now - link.unansweredSince > SILENT_MS;
        if (link.isSilent && now - link.heard > STALL_MS) ending.add(link);
      }
      const isUnused = link !== this.home && now - link.heard > UNUSED_MS;
      if (isUnused || (link.isRefused && !link.isProven)) ending.add(link);
      if (isUnused && link.slots.size === 0 && !link.isProven && !link.isRefused && link.retryAt <= now)
        this.links.delete(link.address);
    }
    return ending;
  }
}

/** Returns the slot to which a slot's writer should move, or the same one. */
function bestBeside(slot: Slot): Slot {
  const isOpening = !slot.maxInFlight && !slot.link.isSilent;
  let best = slot;
  for (const spare of slot.writer.slots.values()) {
    const isUsable = spare.leaderEpoch === slot.writer.leaderEpoch && !spare.link.isSilent;
    const isBetter = spare.leaderEpoch > best.leaderEpoch || (spare.isAtLeader && !best.isAtLeader);
    if (isUsable && isBetter && (spare.isAtLeader || !isOpening)) best = spare;
  }
  return best;
}
