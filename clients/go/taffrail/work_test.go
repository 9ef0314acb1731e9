// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

func TestAWorkerOutlivesALostTaskAndAPanic(t *testing.T) {
	ctx, client, topic, _ := withOutput(t)
	must(0, client.CreateQueue(ctx, topic, &pb.QueueSettings{Topic: topic, TimeoutMs: 1000, BackoffMs: 10_000}, Earliest()))
	var lost context.Context
	must(0, client.Work(ctx, topic, func(ctx context.Context, task *Task) error {
		switch task.Record.Offset {
		case 0:
			lost = ctx
			<-ctx.Done()
			return ctx.Err()
		case 1:
			panic("failed")
		}
		expectEqual(t, ctx == lost, false)
		return ErrStop
	}, 1))
	expectError(t, context.Cause(lost), ErrTaskLost)
}

func TestARejectionOrAPanicBecomesADeadLetter(t *testing.T) {
	for name, run := range map[string]func(context.Context, *Consumer, Handler) error{
		"serial": func(ctx context.Context, c *Consumer, h Handler) error { return c.Process(ctx, ProcessOptions{}, h) },
		"lists": func(ctx context.Context, c *Consumer, h Handler) error {
			return c.ProcessBatches(ctx, BatchOptions{MaxRecords: 3}, func(ctx context.Context, rs []Record) error { return h(ctx, &rs[0]) })
		},
	} {
		ctx, client, topic, _ := withOutput(t)
		calls := ""
		handle := func(_ context.Context, r *Record) error {
			switch calls += string(r.Value); r.Offset {
			case 0:
				return Reject(io.EOF)
			case 1:
				panic("failed")
			}
			return ErrStop
		}
		err := run(ctx, client.NewConsumer([]string{topic}, topic), handle)
		expectEqual(t, strings.Contains(err.Error(), "Retry.DeadLetter"), true)
		must(0, client.CreateTopic(ctx, NewTopic{Name: topic + ".dead", Partitions: 1}))
		must(0, run(ctx, client.NewConsumer([]string{topic}, topic, Retrying(Retry{DeadLetter: topic + ".dead", Backoff: time.Millisecond})), handle))
		expectEqual(t, calls, map[string]string{"serial": "aabbbc", "lists": "aaabbbc"}[name])
		expectLeftAt(t, client, topic, 3)
	}
}

func TestATaskThatIsCutOffRunsAgain(t *testing.T) {
	ctx, client, topic, _ := withOutput(t)
	must(0, client.CreateQueue(ctx, topic, &pb.QueueSettings{Topic: topic, TimeoutMs: 1000, BackoffMs: 200}, Earliest()))
	var finished context.Context
	must(0, client.Work(ctx, topic, func(ctx context.Context, task *Task) error {
		if task.Record.Offset < 2 {
			finished = ctx
		} else if task.Attempt == 1 {
			<-ctx.Done()
		} else {
			return ErrStop
		}
		return nil
	}, 1))
	expectError(t, finished.Err(), nil)
}

func TestOnlyATaskThatCanKnowOfItsLossIsCutOff(t *testing.T) {
	ctx := newTaskContext(t.Context())
	expectError(t, ctx.Err(), nil)
	ctx.cancel(ErrTaskLost)
	expectEqual(t, ctx.isCutOff(), false)
	expectError(t, context.Cause(ctx), ErrTaskLost)
	expectEqual(t, ctx.isCutOff(), true)
}

func TestAWorkerThatStopsWhileItOpensSpendsNoAttempt(t *testing.T) {
	ctx, client, topic, _ := withOutput(t)
	must(0, client.CreateQueue(ctx, topic, &pb.QueueSettings{Topic: topic}, Earliest()))
	for i := range 10 {
		brief, cancel := context.WithTimeout(ctx, time.Duration(i*i)*100*time.Microsecond)
		expectError(t, client.Work(brief, topic, func(ctx context.Context, _ *Task) error {
			<-ctx.Done()
			return ctx.Err()
		}, 3), context.DeadlineExceeded)
		cancel()
	}
	must(0, client.Work(ctx, topic, func(_ context.Context, task *Task) error {
		expectEqual(t, task.Attempt, 1)
		return ErrStop
	}, 1))
}

func TestAWorkerNamesALostTaskAtEachResponse(t *testing.T) {
	w := &worker{settler: &settler{}, places: make(workPlaces, 3)}
	for i, id := range []string{"hung", "held"} {
		w.places[i] = workPlace{task: &pb.Task{Id: id}, ctx: newTaskContext(t.Context())}
	}
	for _, response := range []*pb.WorkResponse{{Resume: "a", Lost: []string{"hung"}}, {Resume: "b"}} {
		w.accept(response)
		if report := w.settler.take(); !slices.Equal(report.GetRunning(), []string{"hung"}) || report.GetResume() != response.GetResume() {
			t.Errorf("after %v, the worker reports %v", response, report)
		}
	}
}
