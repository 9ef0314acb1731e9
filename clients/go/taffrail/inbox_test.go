// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"slices"
	"testing"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

var t0 = time.Unix(1, 0)

func at(offset int64) []*pb.GroupPosition {
	return []*pb.GroupPosition{{Topic: "t", Grant: 1, Position: &pb.Position{Offset: offset}}}
}

func (in *inbox) rejoin() {
	in.connect()
	in.onResponse(&pb.ConsumeResponse{Joined: &pb.Joined{}}, delivery{}, t0)
}

func assignedInbox() *inbox {
	in := newInbox(&pb.ConsumeOpen{Membership: &pb.Membership{}}, true, 0)
	in.rejoin()
	in.change(&pb.AssignmentChanges{Assigned: at(0)})
	markAnnounced(in.circle, true)
	return in
}

func TestAHeartbeatBeforeTheJoinPermitsNoProcessing(t *testing.T) {
	in := assignedInbox()
	expectEqual(t, in.live, true)
	in.disconnect()
	in.connect()
	in.onResponse(&pb.ConsumeResponse{}, delivery{}, t0)
	expectEqual(t, in.live, false)
}

func (in *inbox) deliver(from, to int64) {
	var records delivery
	for offset := from; offset < to; offset++ {
		records.entries = append(records.entries, entry{offset: offset})
	}
	in.onResponse(&pb.ConsumeResponse{Next: at(to)[0]}, records, t0)
}

func (in *inbox) expectOffsets(t *testing.T, want ...int64) {
	t.Helper()
	var got []int64
	for c := in.take(t0, 1000); c != nil; c = in.take(t0, 1000) {
		for _, record := range c.chunks[0].entries {
			got = append(got, record.offset)
			c.done.Add(1)
		}
		in.settleAll()
	}
	if !slices.Equal(got, want) {
		t.Errorf("got offsets %v, want %v", got, want)
	}
}

func TestTheRestOfAResponseThatWasReturnedBetweenTwoStreamsComesOnce(t *testing.T) {
	in := assignedInbox()
	in.deliver(0, 3)
	in.take(t0, 1000).done.Store(1)
	in.disconnect()
	in.settleAll()
	in.rejoin()
	in.deliver(1, 2)
	in.deliver(2, 3)
	in.expectOffsets(t, 1, 2)
}

func TestAReaderNeedsTheTombstonesSinceItsStartOnEveryStream(t *testing.T) {
	in := newInbox(&pb.ConsumeOpen{Reader: &pb.TopicReader{Topic: "t"}}, false, 0)
	in.rejoin()
	expectEqual(t, in.requests[0].GetOpen().GetReader().GetNeedsTombstones(), true)
	in.change(&pb.AssignmentChanges{Assigned: []*pb.GroupPosition{{Topic: "t", TombstoneHorizon: 7}}})
	in.rejoin()
	reader := in.requests[0].GetOpen().GetReader()
	expectEqual(t, reader.GetNeedsTombstones(), true)
	expectEqual(t, reader.GetPositions()[0].GetTombstoneHorizon(), int64(7))
}

func TestRecordsInFlightDuringASeekAreDropped(t *testing.T) {
	in := assignedInbox()
	in.seek(in.find(at(0)[0]), 7)
	in.deliver(8, 10)
	in.onResponse(&pb.ConsumeResponse{Sought: at(7)}, delivery{}, t0)
	in.deliver(7, 9)
	in.expectOffsets(t, 7, 8)
}

func TestAReleaseIsRepeatedUntilItIsStored(t *testing.T) {
	in := assignedInbox()
	in.deliver(0, 2)
	in.take(t0, 1000).done.Store(1)
	in.change(&pb.AssignmentChanges{Revoked: at(0)})
	in.settleAll()
	in.rejoin()
	if released := in.requests[0].Released; len(released) != 1 || released[0].Position.Offset != 1 {
		t.Errorf("released %v", released)
	}
	if in.onResponse(&pb.ConsumeResponse{Committed: at(1)}, delivery{}, t0); len(in.holdings) > 0 {
		t.Error("the partition is kept")
	}
}

func TestAfterALossTheOldHandlerCommitsNothingAndTheNewGrantWaitsForIt(t *testing.T) {
	in, again := assignedInbox(), at(0)
	in.deliver(0, 2)
	old := in.take(t0, 2)
	again[0].Grant++
	in.change(&pb.AssignmentChanges{Lost: at(0), Assigned: again})
	markAnnounced(in.circle, true)
	expectEqual(t, in.mayLend(in.circle[0], t0), false)

	in.requests = nil
	old.done.Store(2)
	in.settle(old)
	expectEqual(t, in.requests, nil)
	expectEqual(t, in.mayLend(in.circle[0], t0), true)
}

// filledInbox has a partition for each count, with so many records.
func filledInbox(recordBytes int, counts ...int) *inbox {
	in := newInbox(&pb.ConsumeOpen{}, true, 0)
	for i, count := range counts {
		in.assign(&pb.GroupPosition{Partition: int32(i)})
		in.circle[i].queue.push(&chunk{entries: make([]entry, count), arrived: t0, recordBytes: recordBytes})
	}
	markAnnounced(in.circle, true)
	in.live = true
	return in
}

func (in *inbox) stoppedAt(now time.Time) (stopped []bool) {
	in.regulate(now)
	for _, h := range in.circle {
		stopped = append(stopped, h.stopped)
	}
	return stopped
}

func TestPartitionsGetEqualSharesOfAList(t *testing.T) {
	for recordBytes, want := range map[int][]int{1: {49, 2, 49}, 1 << 20: {15, 2, 15}} {
		shares := make([]int, 3)
		for _, l := range filledInbox(recordBytes, 1000, 2, 60).takeShares(t0, 100) {
			shares[l.holding.Partition] = l.count
		}
		expectEqual(t, shares, want)
	}
}

func TestABacklogIsPausedAfterATurnUntilItRunsLow(t *testing.T) {
	in := filledInbox(1, 100, 0)
	expectEqual(t, in.stoppedAt(t0), []bool{false, false})
	for _, want := range []bool{true, false} {
		in.take(t0, 100).done.Store(40)
		in.settleAll()
		expectEqual(t, in.stoppedAt(t0.Add(turn)), []bool{want, false})
	}
}

func TestAFullBufferPausesAllUnlessOneStuckPartitionFillsIt(t *testing.T) {
	in := filledInbox(maxBufferedBytes, 1, 0)
	expectEqual(t, in.stoppedAt(t0), []bool{true, true})
	in.circle[0].retrying = 1
	expectEqual(t, in.stoppedAt(t0), []bool{true, false})
}

func TestPausedPartitionsNeverStopTheOthers(t *testing.T) {
	in := filledInbox(maxStalledBytes, 1, 0)
	in.pause(in.circle[0])
	expectEqual(t, in.stoppedAt(t0), []bool{true, false})
}

func TestADeferredSeekHoldsItsPartitionUntilTheLeaderAnswers(t *testing.T) {
	in := assignedInbox()
	in.deliver(0, 2)
	in.requests = nil
	in.deferSeek(in.circle[0], 7)
	seeks := []*deferredSeek{in.circle[0].deferred}
	expectEqual(t, in.decideSeeks(seeks, nil), nil)
	expectEqual(t, in.decideSeeks(seeks, []*pb.OffsetResult{{Position: &pb.Position{Offset: 6}}}).Reason, "OFFSET_OUT_OF_RANGE")
	in.expectOffsets(t)
	expectEqual(t, in.requests, nil)

	expectEqual(t, in.decideSeeks(seeks, []*pb.OffsetResult{{Position: &pb.Position{Offset: 7}}}), nil)
	in.onResponse(&pb.ConsumeResponse{Sought: at(7)}, delivery{}, t0)
	in.deliver(7, 8)
	in.expectOffsets(t, 7)
}

func TestTheLagIsUnknownIfAPauseMayHideNewRecords(t *testing.T) {
	in, later := assignedInbox(), t0.Add(time.Hour)
	in.deliver(0, 0)
	expectEqual(t, in.progress(in.circle[0], later).Lag, new(int64))
	in.pause(in.circle[0])
	in.regulate(t0)
	expectEqual(t, in.progress(in.circle[0], later).Lag, nil)
}

func TestAListJoinsSmallResponsesUpToItsLimits(t *testing.T) {
	for recordBytes, want := range map[int]int{1: 7, maxResponseBytes / 4: 4} {
		in := assignedInbox()
		for n := range int64(5) {
			in.deliver(2*n, 2*n+2)
			in.circle[0].queue.chunks[n].recordBytes = recordBytes
		}
		l := in.take(t0, 7)
		in.extend(l, 7)
		expectEqual(t, l.count, want)
	}
}
