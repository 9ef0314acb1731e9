// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	pb "taffrail.io/api/taffrail/v1"
)

const noEpoch = -1

// position is the offset of the next record, and the leader epoch of the one before it.
type position struct {
	offset int64
	epoch  int32
}

func positionOf(granted *pb.GroupPosition) position {
	if at := granted.GetPosition(); at != nil && at.LeaderEpoch != nil {
		return position{at.GetOffset(), at.GetLeaderEpoch()}
	}
	return position{granted.GetPosition().GetOffset(), noEpoch}
}

// isAfter compares as the coordinator does: a later epoch counts before a higher offset.
func (p position) isAfter(other position) bool {
	if p.epoch == noEpoch || other.epoch == noEpoch || p.epoch == other.epoch {
		return p.offset > other.offset
	}
	return p.epoch > other.epoch
}

// TopicPartition names a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// holding is a partition under one grant.
type holding struct {
	TopicPartition
	topicID          string
	grant            int64
	tombstoneHorizon int64  // of a reader, which needs no tombstone below it
	receipt          uint64 // of its records since the last seek
	// The positions are in the order in which a record passes them.
	received, taken, processed, stored position
	queue                              backlog       // received, and not taken
	seeks                              int           // not confirmed yet
	deferred                           *deferredSeek // or nil
	paused, revoked, released          bool
	announced                          bool // from OnAssigned until OnRevoked
	retry                              postponement

	stopped  bool     // paused at the broker, by the application or by regulate
	consumed position // end of the records that no longer count in the broker's window
	lastTurn int      // records that were finished in it

	retrying      int   // records that wait for another attempt
	replayEnd     int64 // committed offset at the last seek
	highWatermark int64
	measured      time.Time // zero while the high watermark is unknown
}

// postponement holds a whole partition back, because its next record or OnAssigned must be repeated.
type postponement struct {
	offset   int64
	failures int
	due      time.Time
}

func (h *holding) at(p position) []*pb.GroupPosition {
	at := &pb.Position{Offset: p.offset}
	if p.epoch != noEpoch {
		at.LeaderEpoch = &p.epoch
	}
	return []*pb.GroupPosition{{
		Topic: h.Topic, Partition: h.Partition, TopicId: h.topicID, Grant: h.grant, Position: at, TombstoneHorizon: h.tombstoneHorizon,
	}}
}

// inbox makes the decisions of a client of Consume, with or without a group (PROTOCOL.md). It does
// no I/O, and has no lock of its own.
type inbox struct {
	terms      *pb.ConsumeOpen
	autoCommit bool
	holdings   map[TopicPartition]*holding
	circle     []*holding // the same, in the order of their turns
	cursor     int
	loans      map[TopicPartition]*loan // a lost grant's loan holds back the next grant
	demand     int                      // records that a partition buffers for lists or concurrency; otherwise 0

	firstReceipt, lastReceipt uint64

	ends []*pb.GroupPosition // that a reader must reach to have caught up

	listens     bool       // OnRevoked must run before a release
	lost        []*holding // wait for OnLost
	unexplained []*holding // lost, perhaps because their topic was deleted
	losses      int64
	warnings    []string // for the log

	ending    bool // the loop is over, and only leave releases partitions
	leaving   bool
	connected bool
	live      bool                 // the present stream has joined, and is not silent
	requests  []*pb.ConsumeRequest // for the present stream
}

// newInbox takes the number after which its receipts begin.
func newInbox(terms *pb.ConsumeOpen, autoCommit bool, receipt uint64) *inbox {
	return &inbox{
		terms: terms, autoCommit: autoCommit, firstReceipt: receipt, lastReceipt: receipt,
		holdings: map[TopicPartition]*holding{}, loans: map[TopicPartition]*loan{},
	}
}

// send drops the request while there is no stream. The next one begins with the whole state.
func (in *inbox) send(request *pb.ConsumeRequest) {
	if in.connected && !in.leaving {
		in.requests = append(in.requests, request)
	}
}

// connect queues the first request of a stream, which continues after the records that are taken.
func (in *inbox) connect() {
	in.disconnect() // the rest of a chunk may have been queued since
	first := &pb.ConsumeRequest{Open: proto.CloneOf(in.terms), Leave: in.leaving}
	if reader := first.Open.Reader; reader != nil {
		reader.NeedsTombstones = true
		if len(in.holdings) > 0 {
			reader.Start, reader.Positions, reader.ReportEnds = nil, nil, false
		}
	}
	for _, h := range in.holdings {
		if reader := first.Open.Reader; reader != nil {
			reader.Positions = append(reader.Positions, h.at(h.taken)...)
			continue
		}
		first.Open.Membership.Owned = append(first.Open.Membership.Owned, h.at(h.taken)...)
		first.Commits = append(first.Commits, h.at(h.processed)...)
		if h.stopped = h.paused; h.paused {
			first.Paused = append(first.Paused, h.at(h.taken)...)
		}
		if h.released {
			first.Released = append(first.Released, h.at(h.processed)...)
		}
	}
	in.connected, in.requests = true, []*pb.ConsumeRequest{first}
}

// disconnect discards the buffer, because the next stream must confirm the ownership first.
func (in *inbox) disconnect() {
	in.connected, in.live, in.requests = false, false, nil
	for _, h := range in.holdings {
		h.queue, h.received, h.consumed, h.seeks, h.stopped = backlog{}, h.taken, h.taken, 0, false
	}
}

func (in *inbox) onResponse(response *pb.ConsumeResponse, records delivery, now time.Time) {
	in.live = in.live || response.GetJoined() != nil
	if id := response.GetJoined().GetMemberId(); id != "" {
		in.terms.Membership.MemberId = id
	}
	in.change(response.GetChanges())
	in.each(response.GetCommitted(), func(h *holding, p position) {
		if p.isAfter(h.stored) {
			h.stored = p
		}
		in.forgetIfStored(h)
	})
	in.each(response.GetSought(), func(h *holding, _ position) { h.seeks-- })
	if h := in.find(response.GetNext()); h != nil && h.seeks == 0 && !h.revoked {
		for len(records.entries) > 0 && records.entries[0].offset < h.received.offset { // the start is inside a batch
			records.entries = records.entries[1:]
		}
		records.receipt = partitionTag(records.partition)
		if in.terms.Reader == nil { // a reader cannot commit, and two readers get equal records
			records.receipt |= h.receipt
		}
		h.received = positionOf(response.GetNext())
		h.queue.push(&chunk{records, h.received, now, records.averageBytes()})
		h.highWatermark, h.measured = response.GetHighWatermark(), now
	}
	in.regulate(now)
}

func (in *inbox) change(changes *pb.AssignmentChanges) {
	in.each(changes.GetLost(), func(h *holding, _ position) { in.lose(h) })
	in.each(changes.GetRevoked(), func(h *holding, _ position) {
		if !h.revoked { // a new stream repeats it, perhaps while OnRevoked runs
			h.revoked, h.queue = true, backlog{}
			in.interrupt(h, false)
			in.releaseIfFree(h)
		}
	})
	for _, granted := range changes.GetAssigned() {
		if in.find(granted) == nil { // a reader gets its partitions again on each stream
			in.assign(granted)
		}
	}
	in.ends = append(in.ends, changes.GetEnds()...)
}

// takeCaughtUp reports true once, when all records that existed at the start are taken.
func (in *inbox) takeCaughtUp() bool {
	for len(in.ends) > 0 {
		if h := in.find(in.ends[0]); h != nil && h.taken.offset < positionOf(in.ends[0]).offset {
			return false
		}
		if in.ends = in.ends[1:]; len(in.ends) == 0 {
			return true
		}
	}
	return false
}

func (in *inbox) assign(granted *pb.GroupPosition) {
	name, start := TopicPartition{granted.GetTopic(), granted.GetPartition()}, positionOf(granted)
	if earlier := in.holdings[name]; earlier != nil && !earlier.released {
		in.lose(earlier)
	} else if earlier != nil {
		in.forget(earlier)
	}
	h := &holding{TopicPartition: name, topicID: granted.GetTopicId(), grant: granted.GetGrant(), tombstoneHorizon: granted.GetTombstoneHorizon(), stored: start}
	in.startAt(h, start)
	in.holdings[name], in.circle = h, append(in.circle, h)
}

func (in *inbox) startAt(h *holding, start position) {
	in.lastReceipt++
	h.received, h.consumed, h.taken, h.processed = start, start, start, start
	h.receipt, h.replayEnd = in.lastReceipt, h.stored.offset
	h.queue, h.retry, h.retrying, h.deferred = backlog{}, postponement{}, 0, nil
}

func (in *inbox) lose(h *holding) {
	if in.losses++; len(in.unexplained) < maxQueries {
		in.unexplained = append(in.unexplained, h)
	}
	in.warn("lost partition %s-%d; its records from offset %d will be repeated, unless the topic was deleted or the group reset",
		h.Topic, h.Partition, h.stored.offset)
	in.forget(h)
}

func (in *inbox) forget(h *holding) {
	in.interrupt(h, true)
	delete(in.holdings, h.TopicPartition)
	in.circle = slices.DeleteFunc(in.circle, func(other *holding) bool { return other == h })
	if h.queue = (backlog{}); h.announced {
		in.lost = append(in.lost, h)
	}
}

func (in *inbox) warn(format string, args ...any) {
	in.warnings = append(in.warnings, fmt.Sprintf(format, args...))
}

func (in *inbox) find(granted *pb.GroupPosition) *holding {
	h := in.holdings[TopicPartition{granted.GetTopic(), granted.GetPartition()}]
	if h == nil || h.grant != granted.GetGrant() {
		return nil
	}
	return h
}

func (in *inbox) each(positions []*pb.GroupPosition, visit func(*holding, position)) {
	for _, granted := range positions {
		if h := in.find(granted); h != nil {
			visit(h, positionOf(granted))
		}
	}
}

func (in *inbox) holds(h *holding) bool { return in.holdings[h.TopicPartition] == h }

// interrupt asks the application to return the partition's loan.
func (in *inbox) interrupt(h *holding, void bool) {
	if l := in.loans[h.TopicPartition]; l != nil {
		l.interrupted.Store(true)
		l.void = l.void || void
	}
}

func (in *inbox) interruptAll() {
	for _, l := range in.loans {
		l.interrupted.Store(true)
	}
}

// releaseIfFree releases a revoked partition, unless a handler or OnRevoked comes first.
func (in *inbox) releaseIfFree(h *holding) {
	l := in.loans[h.TopicPartition]
	isBusy := in.ending || (l != nil && l.holding == h) || (in.listens && h.announced)
	if h.revoked && !h.released && in.holds(h) && !isBusy {
		in.release(h)
	}
}

func (in *inbox) release(h *holding) {
	in.warnIfUncommitted(h)
	h.released, h.announced, h.taken = true, false, h.processed
	in.send(&pb.ConsumeRequest{Released: h.at(h.processed)})
	in.forgetIfStored(h)
}

func (in *inbox) warnIfUncommitted(h *holding) {
	if given := in.given(h); given.isAfter(h.processed) {
		in.warn("released partition %s-%d with uncommitted records; offsets %d to %d will be repeated",
			h.Topic, h.Partition, h.processed.offset, given.offset-1)
	}
}

func (in *inbox) forgetIfStored(h *holding) {
	if h.released && !h.processed.isAfter(h.stored) {
		in.forget(h)
	}
}

// postpone holds a partition back until its next record is due again.
func (in *inbox) postpone(l *loan, until postponement) {
	if !l.void {
		l.holding.retry, l.holding.retrying = until, 1
	}
}

// untilRetry returns the time until a postponed partition is due.
func (in *inbox) untilRetry(now time.Time) time.Duration {
	wait := time.Hour
	for _, h := range in.circle {
		if h.retry.due.After(now) {
			wait = min(wait, h.retry.due.Sub(now))
		}
	}
	return wait
}

// transacted notes that a transaction has committed the records that the handler has got.
func (in *inbox) transacted(l *loan) {
	if h := l.holding; in.holds(h) {
		end := l.position(l.given.Load())
		h.processed, h.stored = end, end
		in.send(&pb.ConsumeRequest{Commits: h.at(end)})
	}
}

// rewind releases the partition of a loan. It returns under a new grant, at the group's
// position. The others keep their records, so an input that always fails cannot starve them.
func (in *inbox) rewind(l *loan) {
	l.holding.revoked, l.holding.queue = true, backlog{}
	in.settle(l)
}

func (in *inbox) pause(h *holding) {
	h.paused = true
	in.interrupt(h, false)
}

func (in *inbox) resume(h *holding) { h.paused = false }

func (in *inbox) seek(h *holding, offset int64) {
	in.interrupt(h, true)
	in.startAt(h, position{offset, noEpoch})
	if in.connected {
		h.seeks++
		in.send(&pb.ConsumeRequest{Seek: h.at(h.taken)})
	}
}

// leave commits the finished records. Handlers that still run commit nothing afterwards.
func (in *inbox) leave() {
	for _, l := range in.loans {
		in.report(l)
	}
	for _, h := range in.circle {
		in.warnIfUncommitted(h)
		in.interrupt(h, true)
	}
	in.send(&pb.ConsumeRequest{Leave: true})
	in.leaving = true
}

// onLeft notes that the broker has confirmed all commits by ending the stream.
func (in *inbox) onLeft() {
	in.live = true // a reader still takes its buffered records
	for _, h := range in.circle {
		if h.processed.isAfter(h.stored) {
			h.stored = h.processed
		}
	}
}
