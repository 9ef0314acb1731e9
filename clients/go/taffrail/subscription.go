// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "taffrail.io/api/taffrail/v1"
)

const leaveTimeout = 10 * time.Second

// subscription is a Consume stream that feeds an inbox, and is opened again when it breaks.
type subscription struct {
	connection *connection
	logger     *slog.Logger
	over       chan struct{} // closed when the goroutine has ended
	cancel     context.CancelFunc

	mu        sync.Mutex
	inbox     inbox
	changed   signal
	requested signal
	endStream context.CancelFunc
	heard     time.Time
	silence   time.Duration // the session timeout
	hasJoined bool
	stopping  bool
	ended     bool
	err       *Error
}

func newSubscription(c *connection, logger *slog.Logger, terms *pb.ConsumeOpen, autoCommit bool) *subscription {
	terms.Delivery, terms.MaxMessageBytes = pb.Delivery_DELIVERY_BATCHES, maxMessageBytes
	terms.MaxResponseBytes, terms.MaxUncommittedBytes, terms.Paced = 1<<20, 8<<20, true
	terms.AcceptCompression, terms.VerifiesChecksums = accepted, true
	return &subscription{
		connection: c,
		logger:     logger,
		over:       make(chan struct{}),
		inbox:      inbox{terms: terms, autoCommit: autoCommit, holdings: map[TopicPartition]*holding{}},
		silence:    10 * time.Second,
	}
}

func (s *subscription) start() {
	ctx, cancel := context.WithCancel(s.connection.life)
	s.cancel = cancel
	go s.keepStreaming(ctx)
}

// unlock releases the lock, and has the requests written that the inbox has queued.
func (s *subscription) unlock() {
	if len(s.inbox.requests) > 0 {
		s.requested.notify()
	}
	s.mu.Unlock()
}

func (s *subscription) locked(work func(*inbox)) {
	s.mu.Lock()
	defer s.unlock()
	work(&s.inbox)
}

// until waits for a condition, which it checks with the lock held.
func (s *subscription) until(ctx context.Context, condition func() bool) bool {
	for {
		s.mu.Lock()
		holds, changed := condition(), s.changed.wait()
		s.unlock()
		if holds || ctx.Err() != nil {
			return holds
		}
		await(ctx, changed, time.Second)
	}
}

// next finishes the current chunk, and waits for another. At the end, it returns none.
func (s *subscription) next(ctx context.Context) (c *chunk, err error) {
	s.until(ctx, func() bool {
		for s.inbox.finish(); s.err == nil && !s.stopping && ctx.Err() == nil; s.inbox.finish() {
			if s.isSilent() {
				return false
			}
			if c = s.inbox.take(); c == nil || len(c.entries) > 0 {
				return c != nil || s.ended
			}
		}
		if c = nil; s.stopping {
			err = errClosed()
		} else if s.err != nil {
			err = s.err
		}
		return true
	})
	if c == nil && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return c, err
}

// isSilent cancels a stream without heartbeats, because the partitions may have other owners.
func (s *subscription) isSilent() bool {
	if s.endStream == nil || time.Since(s.heard) < s.silence {
		return false
	}
	s.endStream()
	return true
}

func (s *subscription) commit(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, s.connection.timeout)
	defer cancel()
	s.mu.Lock()
	wanted := s.inbox.commit()
	s.unlock()
	settled := s.until(ctx, func() bool {
		s.isSilent()
		for h, to := range wanted {
			if s.inbox.holds(h) && to.isAfter(h.stored) {
				if s.ended {
					err = cmp.Or(s.err, errClosed())
				}
				return s.ended
			}
		}
		return true
	})
	if !settled {
		return fromContext(ctx, true)
	}
	return err
}

func (s *subscription) change(name TopicPartition, how func(*inbox, *holding)) bool {
	s.mu.Lock()
	defer s.unlock()
	h := s.inbox.holdings[name]
	if h == nil || h.revoked {
		return false
	}
	how(&s.inbox, h)
	s.changed.notify()
	return true
}

// close commits the finished records and leaves the group. It only logs a failure to do so.
func (s *subscription) close(ctx context.Context) {
	s.mu.Lock()
	s.stopping = true
	s.interrupt()
	isMember := s.hasJoined && s.inbox.terms.Membership != nil
	if isMember && !s.inbox.leaving {
		s.inbox.leave()
	}
	s.unlock()
	if isMember {
		ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
		defer cancel()
		if !s.until(ctx, func() bool { return s.ended }) {
			s.logger.Warn("taffrail: leaving the group was not confirmed, so records may be repeated")
		}
	}
	s.cancel()
	<-s.over
}

func (s *subscription) interrupt() {
	if s.inbox.current != nil {
		s.inbox.current.interrupted.Store(true)
	}
	s.changed.notify()
}

func (s *subscription) keepStreaming(ctx context.Context) {
	defer close(s.over)
	for failures := 0; ; {
		err := s.connection.use(ctx, func(ctx context.Context, channel *grpc.ClientConn) error {
			return s.consume(ctx, pb.NewGroupServiceClient(channel), func() { failures = 0 })
		})
		s.mu.Lock()
		s.endStream = nil
		if err == nil || !err.isPassing() || ctx.Err() != nil || (err.Reason == "MEMBER_EXISTS" && !s.hasJoined) {
			if s.ended, s.err = true, err; err != nil {
				s.interrupt()
			}
			s.changed.notify()
			s.mu.Unlock()
			return
		}
		s.inbox.disconnect()
		s.mu.Unlock()
		if failures++; failures == 2 {
			s.logger.Warn("taffrail: no records arrive, and the consumer keeps trying", "error", err)
		}
		sleep(ctx, err.backoff(failures))
	}
}

// consume runs one stream.
func (s *subscription) consume(ctx context.Context, stub pb.GroupServiceClient, heard func()) error {
	var writing sync.WaitGroup
	defer writing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := stub.Consume(ctx, grpc.ForceCodecV2(newConsumeCodec()))
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.inbox.connect()
	s.endStream, s.heard = cancel, time.Now()
	s.mu.Unlock()
	writing.Go(func() { s.write(ctx, stream) })
	for {
		response, err := stream.Recv()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		heard()
		if err := verify(response, s.inbox.terms); err != nil {
			return err
		}
		next := response.GetNext()
		records, err := decode(next.GetTopic(), next.GetPartition(), response.GetBatches())
		if err != nil {
			return status.Errorf(codes.DataLoss, "a batch of %s-%d is invalid: %v", next.GetTopic(), next.GetPartition(), err)
		}
		s.report(response)
		s.mu.Lock()
		if joined := response.GetJoined(); joined != nil {
			s.hasJoined, s.silence = true, time.Duration(joined.GetSessionTimeoutMs())*time.Millisecond
		}
		s.heard = time.Now()
		s.inbox.onResponse(response, records)
		s.changed.notify()
		s.unlock()
	}
}

func (s *subscription) report(response *pb.ConsumeResponse) {
	if unknown := response.GetJoined().GetUnknownTopics(); len(unknown) > 0 && !s.hasJoined {
		s.logger.Warn("taffrail: waiting for topics that do not exist", "topics", unknown)
	}
	if next := response.GetNext(); response.ExpectedOffset != nil {
		s.logger.Warn("taffrail: the partition no longer has the next record",
			"topic", next.GetTopic(), "partition", next.GetPartition(),
			"offset", response.GetExpectedOffset(), "continuing", next.GetPosition().GetOffset())
	}
}

// write sends requests until the stream ends. The reader of the responses learns why.
func (s *subscription) write(ctx context.Context, stream pb.GroupService_ConsumeClient) {
	for ctx.Err() == nil {
		s.mu.Lock()
		requests, requested := s.inbox.requests, s.requested.wait()
		s.inbox.requests = nil
		s.mu.Unlock()
		for _, request := range requests {
			if stream.Send(request) != nil {
				return
			}
		}
		await(ctx, requested, time.Hour)
	}
}
