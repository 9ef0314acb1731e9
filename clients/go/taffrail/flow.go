// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

const (
	// turn is the time after which a partition's progress is committed, and the next one is served.
	turn = 250 * time.Millisecond
	// maxBufferedBytes limits the decompressed records of the partitions that make progress.
	maxBufferedBytes = 32 << 20
	// maxStalledBytes also counts the partitions that wait for a retry. It is higher, so that a few of
	// them do not stop the others. A paused partition keeps at most the broker's window, and does not
	// count, because the application may resume it only after records of another one.
	maxStalledBytes = 4 * maxBufferedBytes
)

// regulate decides which partitions the broker may deliver. All share one window there, which a
// partition with a backlog would fill. A pause frees its part.
func (in *inbox) regulate(now time.Time) {
	total, unpaused, moving := 0, 0, 0
	for _, h := range in.circle {
		bytes := in.bufferedBytes(h)
		if total += bytes; !h.paused {
			unpaused += bytes
		}
		if !h.isStalled() {
			moving += bytes
		}
	}
	isFull := moving >= maxBufferedBytes || unpaused >= maxStalledBytes
	var paused, resumed, consumed []*pb.GroupPosition
	for _, h := range in.circle {
		if h.revoked {
			continue
		}
		stop := h.paused || isFull || in.hasBacklog(h, now) || (total >= maxBufferedBytes && in.bufferedBytes(h) > 0)
		switch {
		case stop && !h.stopped:
			paused = append(paused, h.at(h.taken)...)
		case !stop && h.stopped:
			resumed = append(resumed, h.at(h.taken)...)
		}
		if h.stopped = stop; h.queue.count < in.demand && h.consumed != h.received {
			h.consumed, consumed = h.received, append(consumed, h.at(h.received)...)
		}
	}
	if len(paused)+len(resumed)+len(consumed) > 0 {
		in.send(&pb.ConsumeRequest{Paused: paused, Resumed: resumed, Consumed: consumed})
	}
}

func (h *holding) isStalled() bool {
	return h.paused || !h.announced || h.deferred != nil || h.retrying > 0
}

// hasBacklog reports whether the partition's records outlast a turn, and do not run low yet.
func (in *inbox) hasBacklog(h *holding, now time.Time) bool {
	if h.retry.due.After(now) {
		return h.hasRecords()
	}
	enough := cmp.Or(in.demand, h.lastTurn+1)
	if l := in.loans[h.TopicPartition]; l != nil && h.stopped && in.demand == 0 {
		return h.queue.count+l.count >= enough // most of the loan may come back
	}
	return h.queue.count >= enough && (h.stopped || now.Sub(h.queue.chunks[0].arrived) >= turn)
}

func (in *inbox) bufferedBytes(h *holding) int {
	if l := in.loans[h.TopicPartition]; l != nil {
		return h.queue.bytes + l.bytes
	}
	return h.queue.bytes
}
