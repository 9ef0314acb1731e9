// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"slices"
	"testing"

	pb "taffrail.io/api/taffrail/v1"
)

func at(offset int64) []*pb.GroupPosition {
	return []*pb.GroupPosition{{Topic: "t", Grant: 1, Position: &pb.Position{Offset: offset}}}
}

func assignedInbox() *inbox {
	in := &inbox{terms: &pb.ConsumeOpen{Membership: &pb.Membership{}}, autoCommit: true, holdings: map[TopicPartition]*holding{}}
	in.connect()
	in.change(&pb.AssignmentChanges{Assigned: at(0)})
	return in
}

func (in *inbox) deliver(from, to int64) {
	var records delivery
	for offset := from; offset < to; offset++ {
		records.entries = append(records.entries, entry{offset: offset})
	}
	in.onResponse(&pb.ConsumeResponse{Next: at(to)[0]}, records)
}

func (in *inbox) expectOffsets(t *testing.T, want ...int64) {
	t.Helper()
	var got []int64
	for c := in.take(); c != nil; c = in.take() {
		for _, record := range c.entries {
			got = append(got, record.offset)
			c.done.Add(1)
		}
		in.finish()
	}
	if !slices.Equal(got, want) {
		t.Errorf("got offsets %v, want %v", got, want)
	}
}

func TestTheRestOfAResponseThatWasReturnedBetweenTwoStreamsComesOnce(t *testing.T) {
	in := assignedInbox()
	in.deliver(0, 3)
	in.take().done.Store(1)
	in.disconnect()
	in.finish()
	in.connect()
	in.deliver(1, 2)
	in.deliver(2, 3)
	in.expectOffsets(t, 1, 2)
}

func TestRecordsInFlightDuringASeekAreDropped(t *testing.T) {
	in := assignedInbox()
	in.seek(in.find(at(0)[0]), 7)
	in.deliver(8, 10)
	in.onResponse(&pb.ConsumeResponse{Sought: at(7)}, delivery{})
	in.deliver(7, 9)
	in.expectOffsets(t, 7, 8)
}

func TestAReleaseIsRepeatedUntilItIsStored(t *testing.T) {
	in := assignedInbox()
	in.deliver(0, 2)
	in.take().done.Store(1)
	in.change(&pb.AssignmentChanges{Revoked: at(0)})
	in.finish()
	in.connect()
	if released := in.requests[0].Released; len(released) != 1 || released[0].Position.Offset != 1 {
		t.Errorf("released %v", released)
	}
	if in.onResponse(&pb.ConsumeResponse{Committed: at(1)}, delivery{}); len(in.holdings) > 0 {
		t.Error("the partition is kept")
	}
}
