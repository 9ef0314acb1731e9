// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"reflect"
	"regexp"
	"testing"
	"time"
)

// withTopic connects to the node in TAFFRAIL_TEST_NODE, and creates a topic with a, b and c.
func withTopic(t *testing.T, options ...Option) (*Client, string) {
	node := os.Getenv("TAFFRAIL_TEST_NODE")
	if node == "" {
		t.Skip("TAFFRAIL_TEST_NODE names no node")
	}
	client, topic := must(Connect(t.Context(), node, options...)), "go-"+rand.Text()
	t.Cleanup(func() { _ = client.Close(context.Background()) })
	must(0, client.CreateTopic(t.Context(), NewTopic{Name: topic, Partitions: 1}))
	must(client.Append(t.Context(), topic, 0, Record{Value: []byte("a")}, Record{Value: []byte("b")}, Record{Value: []byte("c")}))
	return client, topic
}

func expectLeftAt(t *testing.T, client *Client, group string, offset int64) {
	t.Helper()
	found := must(client.DescribeGroup(t.Context(), group))
	if len(found.Members) > 0 || found.Partitions[0].Position.Position.GetOffset() != offset {
		t.Errorf("want no member and offset %d: %v", offset, found)
	}
}

func expectError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
}

func soon(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func TestConnectingEndsWithItsContext(t *testing.T) {
	silent := must(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	_, err := Connect(soon(t), silent.Addr().String(), WithConnectTimeout(time.Hour))
	expectError(t, err, context.DeadlineExceeded)
}

func TestWaitingForRoomAndForRecordsEndsWithTheContext(t *testing.T) {
	client, topic := withTopic(t, WithLinger(time.Hour), WithDeliveryTimeout(2*time.Hour), WithBufferBytes(100))
	record := Record{Value: make([]byte, 60)}
	must(0, client.SendAsync(t.Context(), topic, record, nil))

	expectError(t, client.SendAsync(soon(t), topic, record, nil), context.DeadlineExceeded)
	expectError(t, client.Read(soon(t), topic, ReadOptions{Start: Latest()}, accept), context.DeadlineExceeded)
}

func TestAFailureAfterCancellationIsNoDeadLetter(t *testing.T) {
	client, topic := withTopic(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := client.Consume(ctx, topic, topic, func(ctx context.Context, r *Record) error {
		if r.Offset == 1 {
			cancel()
		}
		return ctx.Err()
	}, Retrying(Retry{OnFailure: Skip, Attempts: 1}))
	expectError(t, err, context.Canceled)
	expectLeftAt(t, client, topic, 1)
}

func TestCloseEndsABackoff(t *testing.T) {
	client, topic := withTopic(t)
	member := must(Connect(t.Context(), os.Getenv("TAFFRAIL_TEST_NODE")))
	err := member.Consume(t.Context(), topic, topic, func(_ context.Context, r *Record) error {
		if r.Offset < 2 {
			return nil
		}
		go member.Close(t.Context())
		return errors.New("failed")
	}, Retrying(Retry{Backoff: time.Hour}))
	if _, sendErr := member.Send(t.Context(), "other", Record{}); Reason(err) != "CLIENT_CLOSED" || sendErr == nil {
		t.Errorf("consuming ended with %v, and sending with %v", err, sendErr)
	}
	expectLeftAt(t, client, topic, 2)
}

func TestAPanicCommitsOnlyTheEarlierRecords(t *testing.T) {
	client, topic := withTopic(t)
	defer func() {
		_ = recover()
		expectLeftAt(t, client, topic, 1)
	}()
	_ = client.Consume(t.Context(), topic, topic, func(_ context.Context, r *Record) error {
		if r.Offset == 1 {
			panic("failed")
		}
		return nil
	})
}

func TestErrStopCountsABatchAsDone(t *testing.T) {
	client, topic := withTopic(t)
	err := client.NewConsumer([]string{topic}, topic).RunBatches(t.Context(), func(context.Context, []Record) error { return ErrStop })
	expectError(t, err, nil)
	expectLeftAt(t, client, topic, 3)
}

func accept(context.Context, *Record) error { return nil }

func expectEqual[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestABatchThatIsTooLargeNamesItsWholeSizeAndTheSetting(t *testing.T) {
	client, topic := withTopic(t)
	_, err := client.Send(t.Context(), topic, Record{Value: make([]byte, 1_048_500)})
	if err == nil || !regexp.MustCompile(`1048(59|6\d)\d bytes.*max\.message\.bytes.*1048576`).MatchString(err.Error()) {
		t.Errorf("got %v", err)
	}
}
