// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"time"
)

// signal wakes all goroutines that wait for a change. The owner's lock guards it.
type signal struct{ next chan struct{} }

func (s *signal) wait() <-chan struct{} {
	if s.next == nil {
		s.next = make(chan struct{})
	}
	return s.next
}

func (s *signal) notify() {
	if s.next != nil {
		close(s.next)
		s.next = nil
	}
}

// await returns when the channel is closed, the time has passed, or the context has ended.
func await(ctx context.Context, changed <-chan struct{}, atMost time.Duration) {
	timer := time.NewTimer(atMost)
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	case <-ctx.Done():
	}
}

func sleep(ctx context.Context, d time.Duration) { await(ctx, nil, d) }

// awaitAll reports whether all channels were closed before the context ended.
func awaitAll(ctx context.Context, channels []chan struct{}) bool {
	for _, each := range channels {
		select {
		case <-each:
		case <-ctx.Done():
			return false
		}
	}
	return true
}
