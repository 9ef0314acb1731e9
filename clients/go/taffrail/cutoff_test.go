// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"testing"

	pb "taffrail.io/api/taffrail/v1"
)

// endAndAwait is a handler that returns nil at the end of its context.
func endAndAwait(ctx context.Context, cancel func(), byItself bool) error {
	if byItself {
		cancel()
	} else {
		go cancel()
	}
	<-ctx.Done()
	return nil
}

func TestAConsumerCommitsAtTheEndOfItsContextOnlyIfTheHandlerEndedIt(t *testing.T) {
	ctx, client, topic, _ := withOutput(t)
	last := func(h Handler) func(context.Context, []Record) error {
		return func(ctx context.Context, rs []Record) error { return h(ctx, &rs[len(rs)-1]) }
	}
	for group, run := range map[string]func(context.Context, *Consumer, Handler) error{
		"serial": func(ctx context.Context, c *Consumer, h Handler) error { return c.Process(ctx, ProcessOptions{}, h) },
		"chunks": func(ctx context.Context, c *Consumer, h Handler) error { return c.RunBatches(ctx, last(h)) },
		"pool": func(ctx context.Context, c *Consumer, h Handler) error {
			return c.Process(ctx, ProcessOptions{Concurrency: 2}, h)
		},
		"lists": func(ctx context.Context, c *Consumer, h Handler) error {
			return c.ProcessBatches(ctx, BatchOptions{MaxRecords: 1}, last(h))
		},
	} {
		// The second loop ends in time only if the last record comes again.
		for _, byItself := range []bool{false, true} {
			life, cancel := context.WithCancel(ctx)
			expectError(t, run(life, client.NewConsumer([]string{topic}, topic+group), func(ctx context.Context, r *Record) error {
				if r.Offset < 2 {
					return nil
				}
				return endAndAwait(ctx, cancel, byItself)
			}), context.Canceled)
			cancel()
		}
		expectLeftAt(t, client, topic+group, 3)
	}
}

func TestAWorkerReleasesATaskThatItsContextCutsOff(t *testing.T) {
	ctx, client, topic, _ := withOutput(t)
	must(0, client.CreateQueue(ctx, topic, &pb.QueueSettings{Topic: topic}, Earliest()))
	done := map[int64]bool{}
	for _, byItself := range []bool{false, true, true, true} {
		life, cancel := context.WithCancel(ctx)
		expectError(t, client.Work(life, topic, func(ctx context.Context, task *Task) error {
			expectEqual(t, task.Attempt, 1)
			expectEqual(t, done[task.Record.Offset], false)
			done[task.Record.Offset] = byItself
			return endAndAwait(ctx, cancel, byItself)
		}, 1), context.Canceled)
		cancel()
	}
}
