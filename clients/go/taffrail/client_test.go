// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	pb "taffrail.io/api/taffrail/v1"
)

// offline returns a client whose broker never answers.
func offline(t *testing.T, options ...Option) *Client {
	silent := must(net.Listen("tcp", "127.0.0.1:0"))
	client := must(Connect(t.Context(), silent.Addr().String(), append(options, WithoutWaiting())...))
	t.Cleanup(func() { _, _ = client.Close(t.Context()), silent.Close() })
	return client
}

func expectMessage(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got %v, want an error with %q", err, part)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func TestWrongUseFailsWithoutABroker(t *testing.T) {
	ctx, client := t.Context(), offline(t)
	member := func(options ...ConsumerOption) *Consumer { return client.NewConsumer([]string{"t"}, "g", options...) }
	connect := func(options ...Option) error {
		return errorOf(Connect(ctx, client.connection.addresses[0], options...))
	}
	writer := client.NewTransactionalProducer("g", TransactionOptions{})
	token := WithTokenFunc(func(context.Context) (string, error) { return "t", nil })
	for want, errs := range map[string][]error{
		"must not be nil": {
			connect(nil), member(nil).Process(ctx, ProcessOptions{}, accept), client.Consume(ctx, "t", "g", nil), member().RunBatches(ctx, nil),
			member().Process(ctx, ProcessOptions{}, nil), member().ProcessBatches(ctx, BatchOptions{}, nil),
			member().RunTransactions(ctx, TransactionOptions{}, nil), writer.Transact(ctx, nil), client.Read(ctx, "t", ReadOptions{}, nil),
		},
		"must not be negative": {
			errorOf(member().Poll(ctx, BatchOptions{MaxWait: -1})),
			client.NewTransactionalProducer("g", TransactionOptions{Timeout: -1}).Transact(ctx, sendOne),
		},
		"needs Pinned": {
			client.SendAsync(ctx, "t", Record{Partition: 1}, nil),
			client.SendAsync(ctx, "t", Record{Topic: "forwarded", Partition: 1}, nil),
			writer.Transact(ctx, func(tx *Transaction) error { return tx.Send("t", Record{Partition: 1}) }),
		},
		"needs a name":       {client.SendAsync(ctx, "\xff", Record{}, nil), client.Consume(ctx, "t", "", accept), client.Read(ctx, "", ReadOptions{}, accept)},
		"needs a function":   {connect(WithTokenFunc(nil)), member(OnLost(nil)).Process(ctx, ProcessOptions{}, accept)},
		"PEM":                {connect(WithCAPEM(nil)), connect(WithCertificatePEM(nil, nil))},
		"remove one":         {connect(token, WithCredentials(Credentials{TokenFile: "f"}))},
		"is appended to":     {errorOf(client.Append(ctx, "t", 0, Record{Partition: 1, Pinned: true}))},
		"cannot be combined": {errorOf(member(Retrying(Retry{})).Poll(ctx, BatchOptions{}))},
		"no meaning":         {member(Retrying(Retry{Attempts: 2})).Process(ctx, ProcessOptions{}, accept), client.Consume(ctx, "t", "g", accept, Retrying(Retry{Attempts: 2}))},
		"has delivered":      {errorOf(member().CommitRecord(ctx, nil)), errorOf(member().CommitRecord(ctx, &Record{}))},
	} {
		for _, err := range errs {
			expectMessage(t, err, want)
		}
	}
}

func TestConnectAsksWhetherAServerIsRunning(t *testing.T) {
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error {
		return statusOf("UNAVAILABLE", "UNAVAILABLE", false).Err()
	}))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	_, err := Connect(t.Context(), listener.Addr().String(), WithConnectTimeout(300*time.Millisecond))
	expectMessage(t, err, "is a server running?")
}

func TestRecordsForAnUndescribedTopicAreBoundedAndTheirLossIsLogged(t *testing.T) {
	var log bytes.Buffer
	client := offline(t, WithBufferBytes(25_000), WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
	record := Record{Value: make([]byte, 10_000)}
	must(0, client.SendAsync(t.Context(), "t", record, nil))
	must(0, client.SendAsync(t.Context(), "t", record, nil))
	expectError(t, client.SendAsync(soon(t), "t", record, nil), context.DeadlineExceeded)
	expectError(t, client.Close(soon(t)), context.DeadlineExceeded)
	expectEqual(t, strings.Count(log.String(), "dropped 1 records"), 2)
	stats := client.Stats()
	expectEqual(t, stats, ClientStats{Failed: 2, LastError: stats.LastError})
}

func TestRecordsForAnUndescribedTopicExpire(t *testing.T) {
	client := offline(t, WithLinger(0), WithDeliveryTimeout(time.Millisecond))
	expectEqual(t, Reason(cmp.Or(client.SendAsync(t.Context(), "t", Record{}, nil), client.Flush(t.Context()))), "DEADLINE_EXCEEDED")
}

func TestADeliveryCallbackCanNeitherBlockNorEndTheProducer(t *testing.T) {
	client, topic := withTopic(t)
	ctx, errs := t.Context(), []error{}
	must(0, client.SendAsync(ctx, topic, Record{}, func(Stored, error) { panic("failed") }))
	must(0, client.SendAsync(ctx, topic, Record{}, func(Stored, error) {
		errs = []error{client.Flush(ctx), client.Close(ctx), errorOf(client.Send(ctx, topic, Record{}))}
	}))
	must(0, client.Flush(ctx))
	expectEqual(t, errs, []error{errInCallback, errInCallback, errInCallback})
}

func TestAHangingTokenFunctionDoesNotHoldACall(t *testing.T) {
	client := offline(t, WithRequestTimeout(50*time.Millisecond), WithTokenFunc(func(context.Context) (string, error) {
		<-t.Context().Done()
		return "", nil
	}))
	expectMessage(t, errorOf(client.ListTopics(t.Context())), "token function")
}

// takenName answers the first CreateTopic with an error, and later ones with TOPIC_EXISTS.
type takenName struct {
	pb.UnimplementedAdminServiceServer
	first error
	asked atomic.Bool
}

func (*takenName) ListTopics(context.Context, *pb.ListTopicsRequest) (*pb.ListTopicsResponse, error) {
	return &pb.ListTopicsResponse{}, nil
}

func (s *takenName) CreateTopic(context.Context, *pb.CreateTopicRequest) (*pb.CreateTopicResponse, error) {
	if s.asked.Swap(true) {
		return nil, statusOf("TOPIC_EXISTS", "ALREADY_EXISTS", false).Err()
	}
	return nil, s.first
}

func TestCreateTopicDoesNotFailAtItsOwnFirstAttempt(t *testing.T) {
	for first, want := range map[string]string{"UNAVAILABLE": "", "OVERLOADED": "TOPIC_EXISTS"} {
		listener, server := must(net.Listen("tcp", "127.0.0.1:0")), grpc.NewServer()
		pb.RegisterAdminServiceServer(server, &takenName{first: statusOf(first, "UNAVAILABLE", false).Err()})
		go server.Serve(listener)
		t.Cleanup(server.Stop)
		client := must(Connect(t.Context(), listener.Addr().String()))
		expectEqual(t, Reason(client.CreateTopic(t.Context(), NewTopic{Name: "t"})), want)
		must(0, client.Close(t.Context()))
	}
}

// cutOff sends a heartbeat, and then cannot find the end of the topic.
type cutOff struct {
	pb.UnimplementedGroupServiceServer
}

func (cutOff) Consume(stream pb.GroupService_ConsumeServer) error {
	return cmp.Or(stream.Send(&pb.ConsumeResponse{}), statusOf("LEADER_UNKNOWN", "UNAVAILABLE", false).Err())
}

func TestHeartbeatsBeforeARefusalDoNotHideAnOutage(t *testing.T) {
	listener, server := must(net.Listen("tcp", "127.0.0.1:0")), grpc.NewServer()
	pb.RegisterAdminServiceServer(server, &takenName{})
	pb.RegisterGroupServiceServer(server, cutOff{})
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	cancelAtWarning := &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if strings.Contains(a.Value.String(), "cannot reach") {
			cancel()
		}
		return a
	}}
	client := must(Connect(ctx, listener.Addr().String(), WithLogger(slog.New(slog.NewTextHandler(io.Discard, cancelAtWarning)))))
	defer client.Close(t.Context())

	_ = client.Read(ctx, "t", ReadOptions{UntilEnd: true}, accept)

	expectEqual(t, ctx.Err(), context.Canceled)
}

// losesCoordinator assigns a partition. After the cut, its streams carry only heartbeats.
type losesCoordinator struct {
	pb.UnimplementedGroupServiceServer
	isCut atomic.Bool
}

func (l *losesCoordinator) Consume(stream pb.GroupService_ConsumeServer) error {
	isJoined, response := !l.isCut.Load(), &pb.ConsumeResponse{}
	if isJoined {
		response.Joined = &pb.Joined{MemberId: "m", SessionTimeoutMs: 1000}
		response.Changes = &pb.AssignmentChanges{Assigned: []*pb.GroupPosition{{Topic: "t", Grant: 1, Position: &pb.Position{}}}}
	}
	for ; stream.Send(response) == nil && !(isJoined && l.isCut.Load()); response = (&pb.ConsumeResponse{}) {
		time.Sleep(20 * time.Millisecond)
	}
	return statusOf("RECONNECT", "UNAVAILABLE", false).Err()
}

func TestHeartbeatsWithoutAJoinDoNotKeepTheSession(t *testing.T) {
	listener, server, broker := must(net.Listen("tcp", "127.0.0.1:0")), grpc.NewServer(), &losesCoordinator{}
	pb.RegisterAdminServiceServer(server, &takenName{})
	pb.RegisterGroupServiceServer(server, broker)
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	client := must(Connect(ctx, listener.Addr().String(), WithLogger(nil)))
	defer client.Close(ctx)
	defer cancel()
	consumer := client.NewConsumer([]string{"t"}, "g")
	go consumer.Process(ctx, ProcessOptions{}, accept)

	for _, owned := range []int{1, 0} {
		for len(consumer.Assignment()) != owned && ctx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		broker.isCut.Store(true)
	}

	expectError(t, ctx.Err(), nil)
}

func TestCallsThatNeedNoOpenClientWorkAfterClose(t *testing.T) {
	client := offline(t, WithLogger(nil))
	must(0, client.Close(t.Context()))
	expectError(t, client.Flush(t.Context()), nil)
	expectError(t, must(client.OpenChannel()).Close(), nil)
}

func TestFlushReportsAFailureWhoseCallbackPanicked(t *testing.T) {
	client := offline(t, WithLinger(0), WithDeliveryTimeout(time.Millisecond))
	err := client.SendAsync(t.Context(), "t", Record{}, func(_ Stored, err error) { panic(err) })
	expectEqual(t, Reason(cmp.Or(err, client.Flush(t.Context()))), "DEADLINE_EXCEEDED")
}

func TestAnAwaitedRecordLeavesNothingToFlush(t *testing.T) {
	client, topic := withTopic(t)
	ended, end := context.WithCancel(t.Context())
	end()
	for range 20 {
		must(client.Append(t.Context(), topic, 0, Record{}))
		expectError(t, client.Flush(ended), nil)
	}
}
