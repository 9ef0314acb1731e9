// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

// turn is the time after which a part of a response is committed.
const turn = 250 * time.Millisecond

// A Handler processes a record. The record is done when the handler returns nil. To keep it, the
// handler copies the struct. Its key and value then keep their whole batch in memory.
type Handler func(ctx context.Context, record *Record) error

// ErrStop, returned by a handler, counts its records as done and ends the reading without an error.
var ErrStop = errors.New("taffrail: stop")

// Consumer is a member of a group. Any goroutine may call its methods, also its handler.
type Consumer struct {
	client       *Client
	subscription *subscription
	retry        *Retry
	group        string
	topics       []string
	started      atomic.Bool
	// transactional rules out Commit and Seek, which commit records without their output.
	transactional atomic.Bool
}

// NewConsumer returns a member of a group, which joins in [Consumer.Run].
func (c *Client) NewConsumer(topics []string, group string, options ...ConsumerOption) *Consumer {
	topics = slices.Clone(topics)
	s := memberSettings{membership: &pb.Membership{GroupId: group, Topics: topics, ClientId: "taffrail-go"}}
	for _, option := range options {
		option(&s)
	}
	sub := newSubscription(c.connection, c.logger, &pb.ConsumeOpen{Membership: s.membership}, !s.manual)
	return &Consumer{client: c, subscription: sub, retry: s.retry, group: group, topics: topics}
}

// Consume runs a new member of a group; see [Consumer.Run].
func (c *Client) Consume(ctx context.Context, topic, group string, handle Handler, options ...ConsumerOption) error {
	return c.NewConsumer([]string{topic}, group, options...).Run(ctx, handle)
}

// Read passes the records of a topic to the handler, without a group. It ends as [Consumer.Run] does,
// or with nil at the end that the options name.
func (c *Client) Read(ctx context.Context, topic string, options ReadOptions, handle Handler) error {
	terms := &pb.ConsumeOpen{Reader: &pb.TopicReader{
		Topic: topic, Start: options.Start.proto(), UntilEnd: options.UntilEnd, Partitions: options.Partitions,
	}}
	reader := Consumer{client: c, subscription: newSubscription(c.connection, c.logger, terms, false)}
	return reader.Run(ctx, handle)
}

// Run passes records to the handler, one at a time, and commits those that are done. It leaves the
// group and returns when the context ends or the handler fails. The next owner of a partition
// begins with the record that failed. A consumer runs once.
func (c *Consumer) Run(ctx context.Context, handle Handler) error {
	if c.retry != nil {
		if err := c.checkRetry(ctx); err != nil {
			return err
		}
	}
	return c.run(ctx, func(current *chunk) error {
		var record Record
		var turnIsOver atomic.Bool
		defer time.AfterFunc(turn, func() { turnIsOver.Store(true) }).Stop()
		for i := range current.entries {
			if err := current.read(i, &record); err != nil {
				return err
			}
			current.given.Add(1)
			err := handle(ctx, &record)
			if err != nil && c.retry != nil {
				err = c.repeat(ctx, current, i, handle, err)
			}
			if err == nil || errors.Is(err, ErrStop) {
				current.done.Add(1)
			}
			if err != nil || current.interrupted.Load() || ctx.Err() != nil || turnIsOver.Load() {
				return err
			}
		}
		return nil
	})
}

// RunBatches is like [Consumer.Run], but passes many records of one partition at a time. They are
// done together, so it cannot be combined with [Retrying].
func (c *Consumer) RunBatches(ctx context.Context, handle func(context.Context, []Record) error) error {
	if c.retry != nil {
		return errors.New("taffrail: Retrying needs a handler of single records")
	}
	return c.run(ctx, func(current *chunk) error {
		records, err := current.readAll()
		if err != nil {
			return err
		}
		current.given.Store(int32(len(records)))
		if err = handle(ctx, records); err == nil || errors.Is(err, ErrStop) {
			current.done.Store(int32(len(records)))
		}
		return err
	})
}

func (c *Consumer) run(ctx context.Context, process func(*chunk) error) error {
	if err := c.start(false); err != nil {
		return err
	}
	return c.deliver(ctx, process)
}

func (c *Consumer) start(transactional bool) error {
	if c.started.Swap(true) {
		return errors.New("taffrail: a consumer runs once; create another")
	}
	if transactional {
		c.transactional.Store(true)
		c.subscription.locked(func(in *inbox) { in.autoCommit = false })
	}
	return nil
}

func (c *Consumer) deliver(ctx context.Context, process func(*chunk) error) error {
	if err := c.client.subscribe(c.subscription); err != nil {
		return err
	}
	defer c.client.unsubscribe(context.WithoutCancel(ctx), c.subscription)
	for {
		current, err := c.subscription.next(ctx)
		if current == nil {
			return err
		}
		if err := process(current); errors.Is(err, ErrStop) {
			return nil
		} else if err != nil && err != errInterrupted {
			return err
		}
	}
}

// Commit commits all records that the handler has got, and waits until the group has stored that.
// Partitions that this member has lost are left out; their next owner repeats the records.
func (c *Consumer) Commit(ctx context.Context) error {
	if c.transactional.Load() {
		return errors.New("taffrail: only transactions commit the records of this consumer")
	}
	return c.subscription.commit(ctx)
}

// Assignment returns the partitions that this member reads, in ascending order.
func (c *Consumer) Assignment() (owned []TopicPartition) {
	c.subscription.mu.Lock()
	defer c.subscription.mu.Unlock()
	for name, h := range c.subscription.inbox.holdings {
		if !h.revoked {
			owned = append(owned, name)
		}
	}
	slices.SortFunc(owned, func(a, b TopicPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return owned
}

// Pause holds back the records of a partition. It reports false if this member does not have it.
func (c *Consumer) Pause(topic string, partition int32) bool {
	return c.subscription.change(TopicPartition{topic, partition}, (*inbox).pause)
}

// Resume ends a pause. It also ends when the partition moves or the group is reset.
func (c *Consumer) Resume(topic string, partition int32) bool {
	return c.subscription.change(TopicPartition{topic, partition}, (*inbox).resume)
}

// Seek continues a partition at an offset. The group's committed position never moves back.
// It reports false if this member does not have the partition, or runs transactions.
func (c *Consumer) Seek(topic string, partition int32, offset int64) bool {
	return !c.transactional.Load() && c.subscription.change(TopicPartition{topic, partition}, func(in *inbox, h *holding) {
		in.seek(h, max(offset, 0))
	})
}
