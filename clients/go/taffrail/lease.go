// SPDX-License-Identifier: Apache-2.0

package taffrail

import "time"

const (
	leaseLength       = 10 * time.Second
	reportsAfterBreak = 2 // the queue ignores a report before the stream's first poll, which response 2 answers
)

// A workLease is what a worker knows about its lease (Q3). The worker's lock guards it.
type workLease struct {
	event      time.Time // of the last response or break
	stale      bool
	expiry     time.Time // zero unless the stream is broken
	dueReports int
}

// isStale reports whether this process was paused, so that the tasks of the present stream may be lost.
// A process that runs gets a response or breaks its stream within half of the lease.
func (l *workLease) isStale(now time.Time) bool {
	// Round selects the wall clock, because the monotonic one stops while the machine is suspended.
	l.stale = l.stale || max(now.Sub(l.event), now.Round(0).Sub(l.event)) >= leaseLength
	return l.stale
}

// renew notes a response. It returns false if that is stale: it may have waited in a buffer.
func (l *workLease) renew(now time.Time) bool {
	if l.isStale(now) {
		return false
	}
	l.event, l.expiry = now, time.Time{}
	return true
}

func (l *workLease) onBreak(now time.Time) {
	l.event, l.stale, l.dueReports = now, false, reportsAfterBreak
	if l.expiry.IsZero() {
		l.expiry = now.Add(leaseLength)
	}
}

// hasExpired reports whether no broker has answered for a whole lease since a break.
func (l *workLease) hasExpired(now time.Time) bool {
	return !l.expiry.IsZero() && !now.Before(l.expiry)
}

// takeDueReport reports whether to name all running tasks after this response, to learn which are lost.
func (l *workLease) takeDueReport() bool {
	isDue := l.dueReports > 0
	l.dueReports = max(0, l.dueReports-1)
	return isDue
}
