// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"slices"
	"sync/atomic"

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
	topicID string
	grant   int64
	// The positions are in the order in which a record passes them.
	received, taken, processed, stored position
	seeks                              int // not confirmed yet
	paused, revoked, released          bool
	held                               []*chunk // while it is paused
}

func (h *holding) at(p position) []*pb.GroupPosition {
	at := &pb.Position{Offset: p.offset}
	if p.epoch != noEpoch {
		at.LeaderEpoch = &p.epoch
	}
	return []*pb.GroupPosition{{Topic: h.Topic, Partition: h.Partition, TopicId: h.topicID, Grant: h.grant, Position: at}}
}

// chunk holds the records of one response. The handler's goroutine counts without the lock.
type chunk struct {
	delivery
	holding     *holding
	start, end  position
	given       atomic.Int32 // records that the handler has got
	done        atomic.Int32 // and finished
	interrupted atomic.Bool  // it must return the chunk after the current record
	void        bool         // a seek has replaced its positions
}

func (c *chunk) position(count int) position {
	switch count {
	case len(c.entries):
		return c.end
	case 0:
		return c.start
	}
	last := c.entries[count-1]
	return position{last.offset + 1, last.leaderEpoch}
}

// span returns the position that a transaction commits for the records that the handler has got.
func (c *chunk) span() []*pb.GroupPosition {
	// After an unclean election, the first record can be the lower one.
	from, first := c.holding.processed.offset, c.entries[0].offset
	span := c.holding.at(c.position(int(c.given.Load())))
	span[0].FromOffset, span[0].GapEndOffset = proto.Int64(min(from, first)), max(from, first)
	return span
}

// inbox makes the decisions of a client of Consume, with or without a group (PROTOCOL.md). It does
// no I/O, and has no lock of its own.
type inbox struct {
	terms      *pb.ConsumeOpen
	autoCommit bool
	holdings   map[TopicPartition]*holding
	queue      []*chunk
	current    *chunk
	leaving    bool
	connected  bool
	requests   []*pb.ConsumeRequest // for the present stream
}

// send drops the request while there is no stream. The next one begins with the whole state.
func (in *inbox) send(request *pb.ConsumeRequest) {
	if in.connected {
		in.requests = append(in.requests, request)
	}
}

// connect queues the first request of a stream, which continues after the records that are taken.
func (in *inbox) connect() {
	in.disconnect() // the rest of a chunk may have been queued since
	first := &pb.ConsumeRequest{Open: proto.CloneOf(in.terms), Leave: in.leaving}
	for _, h := range in.holdings {
		if reader := first.Open.Reader; reader != nil {
			reader.Start, reader.Positions = nil, append(reader.Positions, h.at(h.taken)...)
			continue
		}
		first.Open.Membership.Owned = append(first.Open.Membership.Owned, h.at(h.taken)...)
		first.Commits = append(first.Commits, h.at(h.processed)...)
		if h.paused {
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
	in.connected, in.requests, in.queue = false, nil, nil
	for _, h := range in.holdings {
		h.held, h.received, h.seeks = nil, h.taken, 0
	}
}

func (in *inbox) onResponse(response *pb.ConsumeResponse, records delivery) {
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
			records = records.from(1)
		}
		end := positionOf(response.GetNext())
		in.queue = append(in.queue, &chunk{holding: h, delivery: records, start: h.received, end: end})
		h.received = end
	}
}

func (in *inbox) change(changes *pb.AssignmentChanges) {
	in.each(changes.GetLost(), func(h *holding, _ position) {
		in.interrupt(h)
		delete(in.holdings, h.TopicPartition)
	})
	in.each(changes.GetRevoked(), func(h *holding, _ position) {
		if h.revoked = true; !in.interrupt(h) {
			in.release(h)
		}
	})
	for _, granted := range changes.GetAssigned() {
		if in.find(granted) == nil { // a reader gets its partitions again on each stream
			name, start := TopicPartition{granted.GetTopic(), granted.GetPartition()}, positionOf(granted)
			in.holdings[name] = &holding{
				TopicPartition: name, topicID: granted.GetTopicId(), grant: granted.GetGrant(),
				received: start, taken: start, processed: start, stored: start,
			}
		}
	}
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

// interrupt reports whether the handler is processing a record of the partition.
func (in *inbox) interrupt(h *holding) bool {
	if in.current == nil || in.current.holding != h {
		return false
	}
	in.current.interrupted.Store(true)
	return true
}

func (in *inbox) release(h *holding) {
	h.released, h.taken = true, h.processed
	in.send(&pb.ConsumeRequest{Released: h.at(h.processed)})
	in.forgetIfStored(h)
}

func (in *inbox) forgetIfStored(h *holding) {
	if h.released && !h.processed.isAfter(h.stored) {
		delete(in.holdings, h.TopicPartition)
	}
}

func (in *inbox) take() *chunk {
	for len(in.queue) > 0 {
		c := in.queue[0]
		in.queue[0], in.queue = nil, in.queue[1:]
		switch h := c.holding; {
		case !in.holds(h) || h.revoked:
		case h.paused:
			h.held = append(h.held, c)
		default:
			in.current, h.taken = c, c.end
			return c
		}
	}
	return nil
}

// finish takes the current chunk back. Its finished records are processed; the rest is queued.
func (in *inbox) finish() {
	c := in.current
	if in.current = nil; c == nil || !in.holds(c.holding) {
		return
	}
	h, done := c.holding, int(c.done.Load())
	if !c.void {
		if h.taken = c.position(done); done < len(c.entries) {
			rest := &chunk{holding: h, delivery: c.from(done), start: h.taken, end: c.end}
			in.queue = slices.Insert(in.queue, 0, rest)
		}
		if !in.autoCommit {
			in.send(&pb.ConsumeRequest{Consumed: h.at(h.taken)})
		} else if done > 0 || len(c.entries) == 0 {
			h.processed = h.taken
			in.send(&pb.ConsumeRequest{Commits: h.at(h.taken)})
		}
	}
	if h.revoked {
		in.release(h)
	}
}

// commit commits all records that the handler has got, and returns the positions.
func (in *inbox) commit() map[*holding]position {
	wanted, request := map[*holding]position{}, &pb.ConsumeRequest{}
	for _, h := range in.holdings {
		h.processed = h.taken
		if c := in.current; c != nil && c.holding == h && !c.void {
			h.processed = c.position(int(c.given.Load()))
		}
		if h.processed.isAfter(h.stored) {
			wanted[h], request.Commits = h.processed, append(request.Commits, h.at(h.processed)...)
		}
	}
	if len(wanted) > 0 {
		in.send(request)
	}
	return wanted
}

// transacted notes that a transaction has committed the records that the handler has got.
func (in *inbox) transacted(c *chunk) {
	c.done.Store(c.given.Load())
	if h := c.holding; in.holds(h) {
		end := c.position(int(c.given.Load()))
		h.processed, h.stored = end, end
		in.send(&pb.ConsumeRequest{Commits: h.at(end)})
	}
}

// rewind releases the partition of the current chunk. It returns under a new grant, at the group's
// position. The others keep their records, so an input that always fails cannot starve them.
func (in *inbox) rewind() {
	c := in.current
	if in.current = nil; c != nil && in.holds(c.holding) {
		c.holding.revoked = true
		in.release(c.holding)
	}
}

func (in *inbox) pause(h *holding) {
	h.paused = true
	in.interrupt(h)
	in.send(&pb.ConsumeRequest{Paused: h.at(h.taken)})
}

func (in *inbox) resume(h *holding) {
	h.paused, h.held, in.queue = false, nil, append(h.held, in.queue...)
	in.send(&pb.ConsumeRequest{Resumed: h.at(h.taken)})
}

func (in *inbox) seek(h *holding, offset int64) {
	if in.interrupt(h) {
		in.current.void = true
	}
	in.queue = slices.DeleteFunc(in.queue, func(c *chunk) bool { return c.holding == h })
	to := position{offset, noEpoch}
	h.held, h.received, h.taken, h.processed = nil, to, to, to
	if in.connected {
		h.seeks++
		in.send(&pb.ConsumeRequest{Seek: h.at(to)})
	}
}

func (in *inbox) leave() {
	in.finish()
	in.leaving = true
	in.send(&pb.ConsumeRequest{Leave: true})
}
