// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"slices"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

const (
	maxInFlight  = 32 // a broker remembers the offsets of so many batches
	stallTimeout = 15 * time.Second
	silentAfter  = time.Second
	unusedAfter  = time.Minute            // an open slot gets a response at least every 30 s
	avoidedFor   = 5 * time.Minute        // after a repeated stall: the path may lose large packets
	openingTime  = 500 * time.Millisecond // for a spare slot to open, and before the next attempt
)

// link is the state of the streams to one address, which follow each other.
type link struct {
	address         string // empty for the home stream
	proven          bool
	refused         bool // a slot was closed before the proof
	silent          bool
	slots           map[uint32]*slot
	unsent          []step // requests that open slots
	heard           time.Time
	unansweredSince time.Time // zero if no request is known to wait
	failures        int
	hasStalled      bool
	retryAt         time.Time
}

func (l *link) works() bool { return l.proven && !l.silent }

func (l *link) onResponse(now time.Time) {
	l.heard, l.unansweredSince, l.silent = now, time.Time{}, false
}

type slot struct {
	number      uint32
	link        *link
	writer      *writer
	created     time.Time
	maxInFlight int   // 0 until it is open
	leaderEpoch int32 // -1 until then
	atLeader    bool
}

func (s *slot) isOpen() bool { return s.maxInFlight > 0 }

// best returns the slot to which this one's writer should move, or this one.
func (s *slot) best() *slot {
	best, isOpening := s, !s.isOpen() && !s.link.silent
	for _, spare := range s.writer.slots {
		isUsable := spare.isOpen() && spare.leaderEpoch == *s.writer.leaderEpoch && !spare.link.silent
		isBetter := spare.leaderEpoch > best.leaderEpoch || (spare.atLeader && !best.atLeader)
		if isUsable && isBetter && (spare.atLeader || !isOpening) {
			best = spare
		}
	}
	return best
}

func (s *slot) drop(maybeStored bool) {
	w := s.writer
	delete(s.link.slots, s.number)
	w.slots = slices.DeleteFunc(w.slots, func(each *slot) bool { return each == s })
	if w.slot == s {
		for _, b := range w.queue[:w.sent] {
			b.maybeStored = b.maybeStored || maybeStored
		}
		w.slot, w.sent = nil, 0
	}
}

func (s *slot) onOpened(opened *pb.Opened) {
	s.link.proven, s.link.failures = true, 0
	s.maxInFlight = min(int(opened.GetMaxInFlight()), maxInFlight)
	s.leaderEpoch, s.atLeader = opened.GetLeaderEpoch(), !opened.GetForwarded()
	if w := s.writer; w.leaderEpoch == nil || s.leaderEpoch >= *w.leaderEpoch {
		w.leader, w.leaderEpoch = opened.GetLeaderAddress(), new(s.leaderEpoch)
	}
}

func (s *slot) onSpareClosed(now time.Time) {
	s.drop(false)
	s.link.refused = !s.link.proven
	if !s.isOpen() {
		s.writer.spareAt = now.Add(openingTime)
	}
}

// routes chooses the stream for each partition (PROTOCOL.md). It does no I/O, and has no lock of its own.
type routes struct {
	home     *link
	links    []*link     // the home link first
	wake     func(*link) // called with a link that may have something to send
	lastSlot uint32
}

func newRoutes(wake func(*link)) *routes {
	home := &link{proven: true, slots: map[uint32]*slot{}}
	return &routes{home: home, links: []*link{home}, wake: wake}
}

// steer chooses the slot of a writer with batches, and returns how many may be in flight there.
func (r *routes) steer(w *writer, now time.Time) int {
	if s := w.slot; s != nil && s.atLeader && !s.link.silent {
		return s.maxInFlight
	}
	if w.slot == nil {
		if w.retryAt.After(now) {
			return 0
		}
		r.use(r.slotOn(r.firstOrHome(func(l *link) bool { return l.address == w.leader && l.works() && w.failures == 0 }), w, now))
	}
	if best := w.slot.best(); best != w.slot {
		if w.sent > 0 {
			if !w.slot.link.silent || best.leaderEpoch == w.slot.leaderEpoch {
				return 0
			}
			w.slot.drop(true)
		}
		r.use(best)
	}
	if now.Before(w.spareAt) {
		return w.slot.maxInFlight
	}
	if w.slot.link.silent {
		r.slotOn(r.firstOrHome((*link).works), w, now)
	}
	if w.slot.isOpen() && !w.slot.atLeader && w.leader != "" && r.tryLeader(w, now) {
		return 1 // otherwise the whole buffer would be forwarded during the handshake
	}
	return w.slot.maxInFlight
}

func (r *routes) firstOrHome(fits func(*link) bool) *link {
	return r.links[max(0, slices.IndexFunc(r.links, fits))]
}

// tryLeader opens a spare slot at the leader, and reports whether it will probably be open soon.
func (r *routes) tryLeader(w *writer, now time.Time) bool {
	l := r.firstOrHome(func(l *link) bool { return l.address == w.leader })
	if l == r.home {
		l = &link{address: w.leader, slots: map[uint32]*slot{}}
		r.links = append(r.links, l)
	}
	if l.retryAt.After(now) {
		return false
	}
	spare := r.slotOn(l, w, now)
	return !spare.isOpen() && l.failures == 0 && now.Sub(spare.created) < openingTime
}

func (r *routes) use(s *slot) {
	s.writer.slot = s
	r.wake(s.link)
}

func (r *routes) slotOn(l *link, w *writer, now time.Time) *slot {
	for _, s := range w.slots {
		if s.link == l {
			return s
		}
	}
	if l.unansweredSince.IsZero() {
		if l.unansweredSince = now; len(l.slots) == 0 {
			l.heard = now
		}
	}
	r.lastSlot++
	s := &slot{number: r.lastSlot, link: l, writer: w, created: now, leaderEpoch: -1}
	l.slots[s.number], w.slots = s, append(w.slots, s)
	l.unsent = append(l.unsent, step{request: &pb.ProduceRequest{Slot: s.number, Open: &pb.ProduceOpen{
		Topic: w.topic.name, TopicId: w.topic.id, Partition: w.partition, LeaderEpoch: w.leaderEpoch,
	}}})
	r.wake(l)
	return s
}

func (r *routes) onStreamEnd(l *link, err *Error, now time.Time) {
	for _, s := range l.slots {
		if s.writer.slot == s { // the other streams may be about to end too
			s.writer.retryAt = now.Add(err.backoff(1))
		}
		s.drop(true)
	}
	l.unsent, l.unansweredSince = nil, time.Time{}
	hasFailed := err.Reason != "RECONNECT" || !l.proven
	if l == r.home {
		l.silent = hasFailed
		return
	}
	if hasFailed {
		l.failures++
	}
	l.retryAt = now.Add(addressBackoff(l.failures))
	if l.proven && l.silent && now.Sub(l.heard) > stallTimeout {
		if l.hasStalled {
			l.retryAt = now.Add(avoidedFor)
		}
		l.hasStalled = true
	}
	l.proven, l.refused, l.silent = false, false, false
}

// check is called regularly. It returns the links whose streams must end.
func (r *routes) check(active map[*writer]bool, now time.Time) (ending []*link) {
	for w := range active {
		for _, s := range w.slots {
			if isWaiting := !s.isOpen() || (s == w.slot && w.sent > 0); isWaiting && s.link.unansweredSince.IsZero() {
				s.link.unansweredSince = now
			}
		}
	}
	isUnused := func(l *link) bool { return l != r.home && now.Sub(l.heard) > unusedAfter }
	for _, l := range r.links {
		isWaiting := !l.unansweredSince.IsZero()
		l.silent = l.silent || (isWaiting && now.Sub(l.unansweredSince) > silentAfter)
		if (isWaiting && l.silent && now.Sub(l.heard) > stallTimeout) || isUnused(l) || (l.refused && !l.proven) {
			ending = append(ending, l)
		}
	}
	r.links = slices.DeleteFunc(r.links, func(l *link) bool {
		return isUnused(l) && len(l.slots) == 0 && !l.proven && !l.refused && !l.retryAt.After(now)
	})
	return ending
}
