// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// listener holds the application's callbacks for changes of the assignment. Each may be nil.
type listener struct {
	assigned      func(context.Context, []TopicPartition) (map[TopicPartition]int64, error)
	revoked, lost func(context.Context, []TopicPartition) error
}

// OnAssigned is called before the first record of new partitions. For each, it may return the offset
// of the next record to read, below or above the committed one. With [RetryLater] it is called again.
// An offset beyond the end of the log ends the consumer with OFFSET_OUT_OF_RANGE.
//
// All three callbacks run on the goroutine of the consumer's loop, and never beside a handler of
// their partitions. An error ends the consumer.
func OnAssigned(call func(context.Context, []TopicPartition) (map[TopicPartition]int64, error)) ConsumerOption {
	return func(s *memberSettings) {
		s.require(call != nil, "OnAssigned needs a function")
		s.listener.assigned = call
	}
}

// OnRevoked is called before the member releases partitions, also at its end. It may commit.
func OnRevoked(call func(context.Context, []TopicPartition) error) ConsumerOption {
	return func(s *memberSettings) {
		s.require(call != nil, "OnRevoked needs a function")
		s.listener.revoked = call
	}
}

// OnLost is called for partitions that may already have another owner. They cannot be committed.
func OnLost(call func(context.Context, []TopicPartition) error) ConsumerOption {
	return func(s *memberSettings) {
		s.require(call != nil, "OnLost needs a function")
		s.listener.lost = call
	}
}

func namesOf(holdings []*holding) (names []TopicPartition) {
	for _, h := range holdings {
		names = append(names, h.TopicPartition)
	}
	slices.SortFunc(names, func(a, b TopicPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return names
}

func those(holdings []*holding, accept func(*holding) bool) (found []*holding) {
	for _, h := range holdings {
		if accept(h) {
			found = append(found, h)
		}
	}
	return found
}

// dueCallback needs the lock. It returns the callback that the caller must run without it, or nil.
func (c *Consumer) dueCallback(in *inbox, now time.Time) func(context.Context) error {
	isFree := func(h *holding) bool { return in.loans[h.TopicPartition] == nil }
	if lost := those(in.lost, isFree); lost != nil {
		in.lost = slices.DeleteFunc(in.lost, isFree)
		return func(ctx context.Context) error { return notify(ctx, c.settings.listener.lost, lost) }
	}
	if revoked := those(in.circle, func(h *holding) bool { return h.revoked && h.announced && isFree(h) }); revoked != nil {
		markAnnounced(revoked, false)
		return func(ctx context.Context) error { return c.revoke(ctx, revoked) }
	}
	isNew := func(h *holding) bool { return !h.announced && !h.revoked && isFree(h) && !h.retry.due.After(now) }
	if assigned := those(in.circle, isNew); assigned != nil {
		markAnnounced(assigned, true)
		return func(ctx context.Context) error { return c.announce(ctx, assigned) }
	}
	return nil
}

func markAnnounced(holdings []*holding, announced bool) {
	for _, h := range holdings {
		h.announced = announced
	}
}

func notify(ctx context.Context, call func(context.Context, []TopicPartition) error, holdings []*holding) error {
	if call == nil || len(holdings) == 0 {
		return nil
	}
	return call(ctx, namesOf(holdings))
}

func (c *Consumer) revoke(ctx context.Context, revoked []*holding) error {
	defer c.subscription.locked(func(in *inbox) {
		for _, h := range those(revoked, in.holds) {
			in.release(h)
		}
	})
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.settings.releaseTimeout())
	defer cancel()
	return notify(ctx, c.settings.listener.revoked, revoked)
}

func (c *Consumer) announce(ctx context.Context, assigned []*holding) error {
	if c.settings.listener.assigned == nil {
		return nil
	}
	starts, err := c.settings.listener.assigned(ctx, namesOf(assigned))
	if err == nil {
		err = c.checkStarts(starts, namesOf(assigned))
	}
	later, isLater := errors.AsType[retryLater](err)
	c.subscription.locked(func(in *inbox) {
		for _, h := range assigned {
			if err != nil {
				h.announced, h.retry.due = false, time.Now().Add(cmp.Or(later.delay, defaultBackoff))
				in.lost = slices.DeleteFunc(in.lost, func(lost *holding) bool { return lost == h })
				in.releaseIfFree(h)
			} else if offset, found := starts[h.TopicPartition]; found && offset != h.taken.offset && in.holds(h) && !h.revoked {
				if offset > h.stored.offset {
					in.warn("%s-%d starts at offset %d, above the group's %d. That is normal after a crash, but skips records if the topic was created again",
						h.Topic, h.Partition, offset, h.stored.offset)
					in.deferSeek(h, offset)
				} else {
					in.seek(h, offset)
				}
			}
		}
	})
	if err == nil {
		c.subscription.checkSeeks(ctx) // the loop finds a failure
	} else if isLater {
		return nil
	}
	return err
}

func (c *Consumer) checkStarts(starts map[TopicPartition]int64, assigned []TopicPartition) error {
	for name, offset := range starts {
		switch {
		case c.form == transacting:
			return errors.New("taffrail: OnAssigned must return no offsets with transactions, which start at the group's positions")
		case offset < 0 || !slices.Contains(assigned, name):
			return fmt.Errorf("taffrail: OnAssigned must return offsets from 0 for %v, but returned %d for %v", assigned, offset, name)
		}
	}
	return nil
}

// revokeAll runs the last callbacks of a member that ends.
func (c *Consumer) revokeAll(ctx context.Context) error {
	var lost, revoked []*holding
	s := c.subscription
	s.locked(func(in *inbox) {
		lost, revoked = in.lost, those(in.circle, func(h *holding) bool { return h.announced })
		markAnnounced(revoked, false)
		if in.lost, in.ending = nil, true; s.ended || s.isExpired() {
			lost, revoked = append(lost, revoked...), nil
			// A later commit would cover work that OnRevoked has not saved.
			c.closed = c.closed || c.settings.listener.lost != nil || c.settings.listener.revoked != nil
		}
	})
	ctx, cancel := context.WithTimeout(ctx, c.settings.releaseTimeout())
	defer cancel()
	return errors.Join(notify(ctx, c.settings.listener.lost, lost), notify(ctx, c.settings.listener.revoked, revoked))
}
