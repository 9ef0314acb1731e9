// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"io"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "taffrail.io/api/taffrail/v1"
)

const (
	leaveTimeout     = 10 * time.Second
	maxResponseBytes = 1 << 20
)

// subscription is a Consume stream that feeds an inbox, and is opened again when it breaks.
type subscription struct {
	connection *connection
	outputs    *outputs
	gaps       *gaps // nil in a group
	logger     *slog.Logger
	health     health
	running    sync.WaitGroup

	mu        sync.Mutex
	inbox     *inbox
	changed   signal
	requested signal
	cancel    context.CancelFunc // nil before the start
	endStream context.CancelFunc
	heard     time.Time     // last response, or start of the present stream
	answered  time.Time     // last response of a stream that had joined
	silence   time.Duration // the session timeout
	hasJoined bool
	watched   bool // the application reads the statistics
	closing   bool
	ended     bool
	err       *Error
	isLost    bool // an output has failed, so nothing more is committed
}

func newSubscription(c *connection, outputs *outputs, logger *slog.Logger, terms *pb.ConsumeOpen, autoCommit bool) *subscription {
	terms.Delivery, terms.MaxMessageBytes = pb.Delivery_DELIVERY_BATCHES, maxMessageBytes
	terms.MaxResponseBytes, terms.MaxUncommittedBytes, terms.Paced = maxResponseBytes, 8<<20, true
	terms.AcceptCompression, terms.VerifiesChecksums = accepted, true
	return &subscription{
		connection: c,
		outputs:    outputs,
		gaps:       newGaps(terms.Reader),
		logger:     logger,
		health:     health{logger: logger, who: "consumer"},
		inbox:      newInbox(terms, autoCommit, rand.Uint64N(1<<52)), // random, to recognise records of other consumers
		silence:    10 * time.Second,
	}
}

func (s *subscription) start() {
	s.mu.Lock()
	defer s.unlock()
	if s.closing {
		return
	}
	ctx, cancel := context.WithCancel(s.connection.life)
	s.cancel = cancel
	s.running.Go(func() { s.keepStreaming(ctx) })
	s.running.Go(func() { s.keepTime(ctx) })
	s.running.Go(func() { s.keepMeasuring(ctx) })
}

// unlock releases the lock, and has the requests and warnings written that the inbox has queued.
func (s *subscription) unlock() {
	if len(s.inbox.requests) > 0 {
		s.requested.notify()
	}
	warnings := s.inbox.warnings
	s.inbox.warnings = nil
	s.mu.Unlock()
	for _, text := range warnings {
		s.logger.Warn("taffrail: " + text)
	}
}

// update is like locked, and also wakes the goroutines that wait for a change.
func (s *subscription) update(work func(*inbox)) {
	s.mu.Lock()
	defer s.unlock()
	work(s.inbox)
	s.changed.notify()
}

func (s *subscription) locked(work func(*inbox)) {
	s.mu.Lock()
	defer s.unlock()
	work(s.inbox)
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

// checkSilence cancels a stream without heartbeats, because the partitions may have other owners.
func (s *subscription) checkSilence() {
	if s.endStream != nil && time.Since(s.heard) >= s.silence {
		s.inbox.live = false
		s.endStream()
	}
}

// fail needs the lock. It ends the consumer's loop with an error.
func (s *subscription) fail(err *Error) {
	s.err = err
	s.health.note(err)
	s.inbox.interruptAll()
}

func (s *subscription) isExpired() bool { return s.hasJoined && time.Since(s.answered) >= s.silence }

func (s *subscription) isMember() bool { return s.hasJoined && !s.ended && !s.isExpired() }

func (s *subscription) assignment() []TopicPartition {
	if !s.isMember() {
		return nil
	}
	return namesOf(those(s.inbox.circle, func(h *holding) bool { return !h.revoked }))
}

// keepTime does what becomes due while the application is busy and the broker is silent.
func (s *subscription) keepTime(ctx context.Context) {
	for wasExpired := false; ctx.Err() == nil; sleep(ctx, turn) {
		s.locked(func(in *inbox) {
			s.checkSilence()
			in.regulate(time.Now())
			isExpired := s.isExpired()
			if isExpired && !wasExpired && !s.ended && in.terms.Membership != nil && len(in.circle) > 0 {
				in.warn("no broker has answered for %v, so the consumer may have lost partitions %v; then their uncommitted records will be repeated",
					s.silence, namesOf(in.circle))
			}
			wasExpired = isExpired
		})
	}
}

// close commits the finished records and leaves the group. It only logs a failure to do so.
func (s *subscription) close(ctx context.Context) {
	s.mu.Lock()
	s.closing = true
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
	if s.cancel != nil {
		s.cancel()
	}
	s.running.Wait()
}

func (s *subscription) keepStreaming(ctx context.Context) {
	rack := rackSearch{subscription: s}
	for failures := 0; ; {
		err := rack.run(ctx, func(ctx context.Context, channel *grpc.ClientConn) error {
			return s.consume(ctx, pb.NewGroupServiceClient(channel), func() { failures = 0 })
		})
		s.mu.Lock()
		s.endStream = nil
		if err == nil || !err.isPassing() || ctx.Err() != nil || (err.Reason == "MEMBER_EXISTS" && !s.hasJoined) {
			if s.ended = true; err == nil && !s.isLost {
				s.inbox.onLeft()
			} else if err != nil && ctx.Err() == nil {
				s.fail(err)
			}
			s.changed.notify()
			s.mu.Unlock()
			return
		}
		s.inbox.disconnect()
		s.mu.Unlock()
		if loss := s.outputs.loss(); loss != nil { // without a stream, no commit finds it
			s.onLoss(loss)
		}
		failures++
		s.health.failed(err, time.Now())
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
	for isJoined := false; ; {
		response, err := stream.Recv()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		heard()
		// Heartbeats also come from a broker that then refuses.
		if isJoined = isJoined || response.GetJoined() != nil; isJoined {
			s.health.answered()
		}
		if err := verify(response, s.inbox.terms); err != nil {
			return err
		}
		next := response.GetNext()
		records, err := decode(next.GetTopic(), next.GetPartition(), response.GetBatches())
		if err != nil {
			return status.Errorf(codes.DataLoss, "a batch of %s-%d is invalid: %v", next.GetTopic(), next.GetPartition(), err)
		}
		if err := s.report(response); err != nil {
			return err
		}
		s.mu.Lock()
		if joined := response.GetJoined(); joined != nil {
			s.hasJoined, s.silence = true, time.Duration(joined.GetSessionTimeoutMs())*time.Millisecond
		}
		if s.heard = time.Now(); isJoined {
			s.answered = s.heard
		}
		s.inbox.onResponse(response, records, s.heard)
		s.changed.notify()
		s.unlock()
	}
}

// report logs missing topics and gaps. It fails at a gap that a reader must not pass.
func (s *subscription) report(response *pb.ConsumeResponse) error {
	if s.gaps != nil {
		if err := s.gaps.check(response); err != nil {
			return err
		}
	}
	if unknown := response.GetJoined().GetUnknownTopics(); len(unknown) > 0 && !s.hasJoined {
		s.logger.Warn("taffrail: waiting for topics that do not exist", "topics", unknown)
		s.health.note(newError(codes.NotFound, "UNKNOWN_TOPIC", "topics %v do not exist", unknown))
	}
	if next := response.GetNext(); response.ExpectedOffset != nil {
		message := "taffrail: the partition no longer has the next record"
		if response.GetExpectedOffset() > next.GetPosition().GetOffset() {
			message += ", or never had it: the offset is beyond the end of the log"
		}
		s.logger.Warn(message,
			"topic", next.GetTopic(), "partition", next.GetPartition(),
			"offset", response.GetExpectedOffset(), "continuing", next.GetPosition().GetOffset())
	}
	return nil
}

// awaitOutputs waits until the requests may be sent. If an output has failed, it removes their positions.
func (s *subscription) awaitOutputs(ctx context.Context, requests []*pb.ConsumeRequest) {
	loss := s.outputs.wait(ctx)
	if loss == nil {
		return
	}
	for _, request := range requests {
		request.Commits, request.Released, request.Seek = nil, nil, nil
	}
	s.onLoss(loss)
}

// onLoss ends the loop after the failure of an output.
func (s *subscription) onLoss(loss *Error) {
	s.update(func(in *inbox) {
		if !s.isLost {
			s.isLost = true
			in.warn("the consumer stops: %s", loss.Message)
			s.fail(loss)
		}
	})
}

// write sends requests until the stream ends. The reader of the responses learns why.
func (s *subscription) write(ctx context.Context, stream pb.GroupService_ConsumeClient) {
	for ctx.Err() == nil {
		s.mu.Lock()
		requests, requested := s.inbox.requests, s.requested.wait()
		s.inbox.requests = nil
		s.mu.Unlock()
		if slices.ContainsFunc(requests, finishesInput) {
			if first := requests[0]; first.Open != nil && s.outputs.isUsed() { // the member must rejoin in time
				if stream.Send(&pb.ConsumeRequest{Open: first.Open, Paused: first.Paused}) != nil {
					return
				}
				first.Open, first.Paused = nil, nil
			}
			s.awaitOutputs(ctx, requests)
		}
		for _, request := range requests {
			if ctx.Err() != nil || stream.Send(request) != nil {
				return
			}
		}
		await(ctx, requested, time.Hour)
	}
}
