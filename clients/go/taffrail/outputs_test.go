// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"strings"
	"testing"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

// withOutput adds a compacted topic, whose broker refuses records without a key.
func withOutput(t *testing.T) (ctx context.Context, client *Client, topic, out string) {
	client, topic = withTopic(t, WithLinger(80*time.Second))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	must(0, client.CreateTopic(ctx, NewTopic{Name: topic + "-out", Partitions: 1, Config: map[string]string{"cleanup.policy": "compact"}}))
	return ctx, client, topic, topic + "-out"
}

func expectLoss(t *testing.T, err error, out string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), out+" have failed") {
		t.Errorf("want the failure of the output, got %v", err)
	}
}

func stopAtLast(r *Record) error {
	if r.Offset == 2 {
		return ErrStop
	}
	return nil
}

func TestTheLastCommitWaitsForTheOutputs(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	must(0, client.Consume(ctx, topic, topic, func(ctx context.Context, r *Record) error {
		must(0, client.SendAsync(ctx, out, Record{Key: r.Value}, nil))
		return stopAtLast(r)
	}))
	expectLeftAt(t, client, topic, 3)
	expectEqual(t, client.Stats().Sent, 6)
}

func TestAnUnseenFailureEndsTheLoopWithoutACommit(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	expectLoss(t, client.Consume(ctx, topic, topic, func(ctx context.Context, _ *Record) error {
		return client.SendAsync(ctx, out, Record{}, nil)
	}), out)
	expectLeftAt(t, client, topic, 0)
}

func TestFailuresThatTheProgramHasSeenStopNothing(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	must(0, client.Consume(ctx, topic, topic, func(ctx context.Context, r *Record) error {
		if r.Offset == 0 {
			must(0, client.SendAsync(ctx, out, Record{}, nil))
			expectEqual(t, client.Flush(ctx) != nil, true)
		}
		must(0, client.SendAsync(ctx, out, Record{}, func(Stored, error) {}))
		return stopAtLast(r)
	}))
	expectLeftAt(t, client, topic, 3)
}

func TestATaskWhoseOutputHasFailedRunsAgain(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	must(0, client.CreateQueue(ctx, topic, &pb.QueueSettings{Topic: topic}, Earliest()))
	expectLoss(t, client.Work(ctx, topic, func(ctx context.Context, _ *Task) error {
		return client.SendAsync(ctx, out, Record{}, nil)
	}, 1), out)
	must(0, client.Work(ctx, topic, func(_ context.Context, task *Task) error {
		if task.Record.Offset > 0 {
			return nil
		}
		expectEqual(t, task.Attempt, 2)
		return ErrStop
	}, 1))
}

func TestTheCallbackOfAFailedRecordMayCommit(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	consumer := client.NewConsumer([]string{topic}, topic, ManualCommit())
	must(consumer.Poll(ctx, BatchOptions{MaxRecords: 3, MaxWait: time.Minute}))
	must(0, client.SendAsync(ctx, out, Record{}, func(Stored, error) { expectError(t, consumer.Commit(ctx), nil) }))
	must(0, client.Flush(ctx))
	must(0, consumer.Close(ctx))
	expectLeftAt(t, client, topic, 3)
}

func TestAFlushShowsAFailureOnlyToItsOwnHandler(t *testing.T) {
	for _, senderFlushes := range []bool{false, true} {
		ctx, client, topic, out := withOutput(t)
		sent, flushed := make(chan struct{}), make(chan struct{})
		consumer := client.NewConsumer([]string{topic}, topic)
		err := consumer.Process(ctx, ProcessOptions{Concurrency: 2}, func(ctx context.Context, r *Record) error {
			switch r.Offset {
			case 0:
				must(0, client.SendAsync(ctx, out, Record{}, nil))
				close(sent)
				if await(ctx, flushed, time.Minute); senderFlushes {
					expectEqual(t, client.Flush(ctx) != nil, true)
				}
			case 1:
				await(ctx, sent, time.Minute)
				expectEqual(t, client.Flush(ctx) != nil, true)
				close(flushed)
			}
			return stopAtLast(r)
		})
		if senderFlushes {
			expectError(t, err, nil)
			expectLeftAt(t, client, topic, 3)
		} else {
			expectLoss(t, err, out)
			expectLeftAt(t, client, topic, 0)
		}
	}
}

func TestAFailingFlushCommitsNoEarlierInput(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	err := client.Consume(ctx, topic, topic, func(ctx context.Context, r *Record) error {
		if must(0, client.SendAsync(ctx, out, Record{}, nil)); r.Offset == 2 {
			return client.Flush(ctx)
		}
		return nil
	})
	expectEqual(t, err != nil, true)
	expectLeftAt(t, client, topic, 0)
}

func TestAFlushCoversAllInputsBeforeACommitByHand(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	consumer := client.NewConsumer([]string{topic}, topic, ManualCommit())
	must(0, consumer.Run(ctx, func(ctx context.Context, r *Record) error {
		must(0, client.SendAsync(ctx, out, Record{}, nil))
		return stopAtLast(r)
	}))
	expectEqual(t, client.Flush(ctx) != nil, true)
	must(0, consumer.Commit(ctx))
	expectLeftAt(t, client, topic, 3)
}

func onAnotherGoroutine(ctx context.Context, call func(context.Context) error) error {
	result := make(chan error)
	go func() { result <- call(ctx) }()
	return <-result
}

func TestAFlushCountsOnlyOnTheGoroutineOfAHandlerOrWithItsContext(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	must(0, client.CreateTopic(ctx, NewTopic{Name: topic + "-one", Partitions: 1}))
	must(client.Append(ctx, topic+"-one", 0, Record{}))
	type handler = func(context.Context) error
	loops := map[string]func(*Consumer, handler) error{
		"Run": func(c *Consumer, h handler) error {
			return c.Run(ctx, func(ctx context.Context, _ *Record) error { return h(ctx) })
		},
		"Process": func(c *Consumer, h handler) error {
			return c.Process(ctx, ProcessOptions{Concurrency: 2}, func(ctx context.Context, _ *Record) error { return h(ctx) })
		},
		"RunBatches": func(c *Consumer, h handler) error {
			return c.RunBatches(ctx, func(ctx context.Context, _ []Record) error { return h(ctx) })
		},
		"ProcessBatches": func(c *Consumer, h handler) error {
			return c.ProcessBatches(ctx, BatchOptions{MaxRecords: 1}, func(ctx context.Context, _ []Record) error { return h(ctx) })
		},
		"RunTransactions": func(c *Consumer, h handler) error {
			return c.RunTransactions(ctx, TransactionOptions{}, func(ctx context.Context, _ *Transaction, _ []Record) error { return h(ctx) })
		},
	}
	flushes := map[string]handler{
		"goroutine": func(context.Context) error { return client.Flush(ctx) },
		"context":   func(own context.Context) error { return onAnotherGoroutine(own, client.Flush) },
		"neither":   func(context.Context) error { return onAnotherGoroutine(ctx, client.Flush) },
	}
	for form, loop := range loops {
		for shared, flush := range flushes {
			t.Run(form+"/"+shared, func(t *testing.T) {
				group := topic + form + shared
				err := loop(client.NewConsumer([]string{topic + "-one"}, group), func(ctx context.Context) error {
					must(0, client.SendAsync(ctx, out, Record{}, nil))
					expectEqual(t, flush(ctx) != nil, true)
					return ErrStop
				})
				if shared == "neither" {
					expectLoss(t, err, out)
					expectLeftAt(t, client, group, 0)
				} else {
					expectError(t, err, nil)
					expectLeftAt(t, client, group, 1)
				}
			})
		}
	}
}

func TestTheFlushOfAnotherLoopShowsPollNothing(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	consumer := client.NewConsumer([]string{topic}, topic, ManualCommit())
	must(consumer.Poll(ctx, BatchOptions{MaxRecords: 3, MaxWait: time.Minute}))
	must(0, client.SendAsync(ctx, out, Record{}, nil))
	must(0, onAnotherGoroutine(ctx, func(ctx context.Context) error {
		return client.Consume(ctx, topic, topic+"2", func(ctx context.Context, _ *Record) error {
			expectEqual(t, client.Flush(ctx) != nil, true)
			return ErrStop
		})
	}))
	expectLoss(t, consumer.Commit(ctx), out)
	must(0, consumer.Close(ctx))
	expectLeftAt(t, client, topic, 0)
}

func TestOnlyAFlushOnTheGoroutineOfPollCounts(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	consumer := client.NewConsumer([]string{topic}, topic, ManualCommit())
	for _, loopFlushes := range []bool{true, false} {
		must(consumer.Poll(ctx, BatchOptions{MaxRecords: 1, MaxWait: time.Minute}))
		must(0, client.SendAsync(ctx, out, Record{}, nil))
		expectEqual(t, onAnotherGoroutine(ctx, client.Flush) != nil, true)
		if loopFlushes {
			expectEqual(t, client.Flush(ctx) != nil, true)
			must(0, consumer.Commit(ctx))
		} else {
			expectLoss(t, consumer.Commit(ctx), out)
		}
	}
	must(0, consumer.Close(ctx))
	expectLeftAt(t, client, topic, 1)
	expectError(t, client.Close(ctx), nil)
}

func TestATransactionWaitsForPlainSends(t *testing.T) {
	ctx, client, topic, out := withOutput(t)
	consumer := client.NewConsumer([]string{topic}, topic)
	err := consumer.RunTransactions(ctx, TransactionOptions{MaxRecords: 1}, func(ctx context.Context, _ *Transaction, records []Record) error {
		if records[0].Offset == 0 {
			return client.SendAsync(ctx, out, Record{Key: []byte("key")}, nil)
		}
		expectEqual(t, client.Stats().Sent, 4)
		return client.SendAsync(ctx, out, Record{}, nil)
	})
	expectLoss(t, err, out)
	expectLeftAt(t, client, topic, 1)
}
