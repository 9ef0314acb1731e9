# SPDX-License-Identifier: Apache-2.0
"""Choice of the stream for each partition (PROTOCOL.md). No I/O, and no lock of its own."""

from collections.abc import Callable, Iterable

from taffrail._connection import address_backoff, backoff
from taffrail._errors import TaffrailError
from taffrail._slots import Link, Slot, Writer
from taffrail.v1 import log_service_pb2 as log

STALL_SECONDS = 15
_SILENT_SECONDS = 1
_UNUSED_SECONDS = 60  # an open slot gets a response at least every 30 s
_AVOIDED_SECONDS = 300  # after a repeated stall: the path may lose large packets
_OPENING_SECONDS = 0.5  # for a spare slot to open, and before the next attempt
_MAX_IN_FLIGHT = 32  # a broker remembers the offsets of so many batches


class Routes:
    """Links and their slots. Calls `wake` with a link that may have something to send."""

    def __init__(self, wake: Callable[[Link], None]) -> None:
        self.home = Link(None, is_proven=True)
        self.links: dict[str | None, Link] = {None: self.home}
        self._wake = wake
        self._last_slot = 0

    def steer(self, writer: Writer, now: float) -> int:
        """Chooses the slot of a writer with batches. Returns how many may be in flight there."""
        slot = writer.slot
        if slot is None:
            if not writer.identity or writer.retry_at > now:
                return 0
            link = self.links.get(writer.leader, self.home)
            link = link if link.works() and not writer.failures else self.home
            slot = self._use(self._slot_on(link, writer, now))
        if len(writer.slots) > 1 and (better := _better_than(slot)):
            if writer.sent:
                if not (slot.link.is_silent and better.leader_epoch > slot.leader_epoch):
                    return 0
                self.drop(slot, True)
            slot = self._use(better)
        if now < writer.spare_at:
            return slot.max_in_flight
        if slot.link.is_silent:
            self._slot_on(next(filter(Link.works, self.links.values()), self.home), writer, now)
        if slot.max_in_flight and not slot.is_at_leader and self._try_leader(writer, now):
            return 1  # otherwise the whole buffer would be forwarded during the handshake
        return slot.max_in_flight

    def _try_leader(self, writer: Writer, now: float) -> bool:
        """Opens a spare slot at the leader. Returns whether it will probably be open soon."""
        if not writer.leader:
            return False
        link = self.links.get(writer.leader)
        if link is None:
            link = self.links[writer.leader] = Link(writer.leader)
        if link.retry_at > now:
            return False
        spare = self._slot_on(link, writer, now)
        return not (spare.max_in_flight or link.failures) and now - spare.created < _OPENING_SECONDS

    def _use(self, slot: Slot) -> Slot:
        slot.writer.slot = slot
        self._wake(slot.link)
        return slot

    def _slot_on(self, link: Link, writer: Writer, now: float) -> Slot:
        if link not in writer.slots:
            if link.unanswered_since is None:
                link.unanswered_since = now
                link.heard = link.heard if link.slots else now
            self._last_slot += 1
            slot = Slot(self._last_slot, link, writer, now)
            writer.slots[link] = link.slots[slot.number] = slot
            link.unsent.append(slot)
            self._wake(link)
        return writer.slots[link]

    def drop(self, slot: Slot, maybe_stored: bool) -> None:
        writer = slot.writer
        del slot.link.slots[slot.number], writer.slots[slot.link]
        if writer.slot is slot:
            for index in range(writer.sent):
                writer.queue[index].maybe_stored |= maybe_stored
            writer.slot, writer.sent = None, 0

    # Events

    def on_response(self, link: Link, now: float) -> None:
        link.heard, link.unanswered_since, link.is_silent = now, None, False

    def on_opened(self, slot: Slot, opened: log.Opened) -> None:
        slot.link.is_proven, slot.link.failures = True, 0
        slot.max_in_flight = min(opened.max_in_flight, _MAX_IN_FLIGHT)
        slot.leader_epoch, slot.is_at_leader = opened.leader_epoch, not opened.forwarded
        writer = slot.writer
        if opened.leader_epoch >= (writer.leader_epoch or 0):
            writer.leader, writer.leader_epoch = opened.leader_address, opened.leader_epoch

    def on_spare_closed(self, slot: Slot, now: float) -> None:
        self.drop(slot, False)
        slot.link.is_refused = not slot.link.is_proven
        if not slot.max_in_flight:
            slot.writer.spare_at = now + _OPENING_SECONDS

    def on_stream_end(self, link: Link, error: TaffrailError, now: float) -> None:
        for slot in list(link.slots.values()):
            if slot.writer.slot is slot:  # the other streams may be about to end too
                slot.writer.retry_at = now + backoff(1, error)
            self.drop(slot, True)
        link.unsent, link.unanswered_since = [], None
        has_failed = error.reason != "RECONNECT" or not link.is_proven
        if link is self.home:
            link.is_silent = has_failed
        else:
            link.failures += has_failed
            link.retry_at = now + address_backoff(link.failures)
            if link.is_proven and link.is_silent and now - link.heard > STALL_SECONDS:
                if link.has_stalled:
                    link.retry_at = now + _AVOIDED_SECONDS
                link.has_stalled = True
            link.is_proven = link.is_refused = link.is_silent = False

    def check(self, active: Iterable[Writer], now: float) -> set[Link]:
        """Called regularly. Returns the links whose streams must end."""
        for writer in active:
            for link, slot in writer.slots.items():
                is_waiting = not slot.max_in_flight or (slot is writer.slot and writer.sent)
                if is_waiting and link.unanswered_since is None:
                    link.unanswered_since = now
        ending = set()
        for link in list(self.links.values()):
            if link.unanswered_since is not None:
                link.is_silent |= now - link.unanswered_since > _SILENT_SECONDS
                if link.is_silent and now - link.heard > STALL_SECONDS:
                    ending.add(link)
            is_unused = link is not self.home and now - link.heard > _UNUSED_SECONDS
            if is_unused or (link.is_refused and not link.is_proven):
                ending.add(link)
            is_kept = link.slots or link.is_proven or link.is_refused or link.retry_at > now
            if is_unused and not is_kept:
                del self.links[link.address]
        return ending


def _better_than(slot: Slot) -> Slot | None:
    best, writer = slot, slot.writer
    is_opening = not slot.max_in_flight and not slot.link.is_silent
    for spare in writer.slots.values():
        is_usable = spare.leader_epoch == writer.leader_epoch and not spare.link.is_silent
        if is_usable and spare.rank() > best.rank() and (spare.is_at_leader or not is_opening):
            best = spare
    return None if best is slot else best
