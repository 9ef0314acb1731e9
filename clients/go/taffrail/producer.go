// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	pb "taffrail.io/api/taffrail/v1"
)

// freshness is the age of a topic's description up to which it may refuse a record.
const freshness = time.Second

// producer sends an outbox on one Produce stream. One goroutine opens streams and reads their
// responses, one writes the requests, and one enforces the time limits and runs the callbacks.
type producer struct {
	connection *connection
	running    sync.WaitGroup

	mu         sync.Mutex
	outbox     *outbox
	work       signal
	room       signal
	finishing  signal
	finished   []*batch        // their callbacks have not run yet
	pending    map[*batch]bool // until they have
	lookups    map[string]*lookup
	unobserved *Error // first failure since the last flush that no caller has learnt of
	endStream  context.CancelFunc
	refusing   bool
}

type lookup struct {
	done chan struct{}
	err  error
}

func startProducer(c *connection, s settings) *producer {
	p := &producer{connection: c, pending: map[*batch]bool{}, lookups: map[string]*lookup{}}
	p.outbox = newOutbox(s, func(b *batch) {
		p.finished = append(p.finished, b)
		p.finishing.notify()
	})
	p.running.Go(p.keepStreaming)
	p.running.Go(p.keepTime)
	return p
}

// send buffers a record. With awaited, the caller takes the result from the batch.
func (p *producer) send(ctx context.Context, name string, r *Record, awaited bool, call func(Stored, error)) (*batch, int, error) {
	size, err := r.size()
	if err != nil {
		return nil, 0, err
	}
	t, err := p.admit(ctx, name, size, r)
	if err != nil {
		return nil, 0, err
	}
	defer p.mu.Unlock()
	b := p.outbox.add(t, r, size, time.Now())
	if call != nil {
		b.callbacks = append(b.callbacks, callback{b.count - 1, call})
	}
	if b.count == 1 || (awaited && !b.awaited) {
		p.pending[b] = true
		p.work.notify()
	}
	b.awaited = b.awaited || awaited
	b.unobserved = b.unobserved || (call == nil && !awaited)
	return b, b.count - 1, nil
}

// sendAll buffers records as a batch of their own, which is stored as a whole or not at all.
func (p *producer) sendAll(ctx context.Context, name string, partition int32, expected *int64, records []Record) (*batch, error) {
	if len(records) == 0 || (expected != nil && *expected < 0) {
		return nil, errors.New("taffrail: an append needs at least one record, and no negative offset")
	}
	total, sizes := 0, make([]int, len(records))
	for i := range records {
		size, err := records[i].size()
		if err != nil {
			return nil, err
		}
		total, sizes[i] = total+size, size
	}
	t, err := p.admit(ctx, name, total, &Record{Partition: partition, Pinned: true})
	if err != nil {
		return nil, err
	}
	defer p.mu.Unlock()
	now := time.Now()
	b := p.outbox.openBatch(p.outbox.writer(t, partition), now)
	for i := range records {
		p.outbox.append(b, &records[i], sizes[i], now)
	}
	b.sealed, b.expectedOffset, p.pending[b] = true, expected, true
	p.work.notify()
	return b, nil
}

// admit waits for the topic's description and for room. On success, it returns with the lock held.
func (p *producer) admit(ctx context.Context, name string, size int, r *Record) (*topic, error) {
	for ctx.Err() == nil {
		p.mu.Lock()
		t := p.outbox.topics[name]
		refusal := t.refusal(size, r)
		switch known := t != nil && !t.gone; {
		case p.refusing:
			p.mu.Unlock()
			return nil, errClosed()
		case known && refusal == nil:
			if buffered := p.outbox.buffered; buffered == 0 || buffered+size <= p.outbox.settings.bufferBytes {
				return t, nil
			}
			room := p.room.wait()
			p.mu.Unlock()
			await(ctx, room, time.Hour)
		case known && time.Since(t.described) < freshness:
			p.mu.Unlock()
			return nil, refusal
		default:
			search := p.lookUp(name)
			p.mu.Unlock()
			select {
			case <-search.done:
				if search.err != nil {
					return nil, search.err
				}
			case <-ctx.Done():
			}
		}
	}
	return nil, fromContext(ctx, false)
}

func (t *topic) refusal(size int, r *Record) *Error {
	switch {
	case t == nil:
	case size > t.maxBytes:
		limit := t.maxBytes + batchHeaderBytes
		err := newError(codes.InvalidArgument, "BATCH_TOO_LARGE",
			"%d bytes do not fit into a batch of topic %s, which has %d", size, t.name, limit)
		err.Metadata = map[string]string{"limit": strconv.Itoa(limit)}
		return err
	case r.Pinned && (r.Partition < 0 || r.Partition >= t.partitions):
		return newError(codes.NotFound, "UNKNOWN_TOPIC", "topic %s has no partition %d", t.name, r.Partition)
	}
	return nil
}

// lookUp describes a topic once for all callers that wait for it.
func (p *producer) lookUp(name string) *lookup {
	if p.lookups[name] == nil {
		search := &lookup{done: make(chan struct{})}
		p.lookups[name] = search
		p.running.Go(func() {
			defer close(search.done)
			request := &pb.DescribeTopicRequest{Topic: name, PageSize: 1}
			found, err := invoke(context.Background(), p.connection, false, pb.NewAdminServiceClient, pb.AdminServiceClient.DescribeTopic, request)
			p.mu.Lock()
			defer p.mu.Unlock()
			delete(p.lookups, name)
			if search.err = err; err == nil {
				search.err = p.learn(found.GetTopic())
			}
		})
	}
	return p.lookups[name]
}

func (p *producer) learn(t *pb.TopicDescription) error {
	for _, config := range t.GetConfigs() {
		if config.GetName() == "max.message.bytes" && t.GetPartitioner() == pb.Partitioner_PARTITIONER_MURMUR2 {
			limit, err := strconv.Atoi(config.GetValue())
			p.outbox.learn(t.GetTopic(), t.GetTopicId(), t.GetPartitionCount(), limit, time.Now())
			return err
		}
	}
	return newError(codes.Unimplemented, "", "topic %s has a partitioner that is newer than this package", t.GetTopic())
}

func (b *batch) wait(ctx context.Context, index int) (Stored, error) {
	select {
	case <-b.done:
		return b.result(index)
	case <-ctx.Done():
		return Stored{}, fromContext(ctx, true)
	}
}

func (p *producer) flush(ctx context.Context) error {
	p.mu.Lock()
	batches := make([]*batch, 0, len(p.pending))
	for b := range p.pending {
		b.awaited, batches = true, append(batches, b)
	}
	p.work.notify()
	p.mu.Unlock()
	for _, b := range batches {
		select {
		case <-b.done:
		case <-ctx.Done():
			return fromContext(ctx, true)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	err := p.unobserved
	if p.unobserved = nil; err != nil {
		return err
	}
	return nil
}

func (p *producer) refuseRecords() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusing = true
	p.room.notify()
}

// stop fails the remaining records. The connection must be closed.
func (p *producer) stop() {
	p.running.Wait()
	p.mu.Lock()
	p.outbox.onStreamEnd(errClosed())
	p.mu.Unlock()
	p.report()
}

func (p *producer) keepTime() {
	life := p.connection.life
	for checked := time.Now(); life.Err() == nil; {
		p.mu.Lock()
		if time.Since(checked) >= 250*time.Millisecond {
			if checked = time.Now(); p.outbox.expire(checked) && p.endStream != nil {
				p.endStream()
			}
			p.work.notify()
		}
		finishing := p.finishing.wait()
		p.mu.Unlock()
		p.report()
		await(life, finishing, 250*time.Millisecond)
	}
}

// report runs the callbacks. The records count as buffered until then, so slow callbacks slow
// their senders.
func (p *producer) report() {
	p.mu.Lock()
	batches := p.finished
	p.finished = nil
	p.mu.Unlock()
	for _, b := range batches {
		for _, each := range b.callbacks {
			each.call(b.result(each.index))
		}
		p.mu.Lock()
		if b.err != nil && b.unobserved {
			first := cmp.Or(p.unobserved, b.err)
			p.unobserved = first.withOutcome(first.MaybeStored || b.err.MaybeStored)
		}
		p.outbox.buffered -= b.size
		delete(p.pending, b)
		p.room.notify()
		p.mu.Unlock()
		close(b.done)
	}
}

func (p *producer) keepStreaming() {
	life := p.connection.life
	for failures := 0; life.Err() == nil; {
		p.mu.Lock()
		isIdle, work := len(p.outbox.active) == 0, p.work.wait()
		p.mu.Unlock()
		if isIdle {
			await(life, work, time.Hour)
			continue
		}
		err := p.connection.use(life, func(ctx context.Context, channel *grpc.ClientConn) error {
			return p.produce(ctx, pb.NewLogServiceClient(channel), func() { failures = 0 })
		})
		p.mu.Lock()
		p.endStream = nil
		p.outbox.onStreamEnd(err)
		p.mu.Unlock()
		failures++
		sleep(life, err.backoff(failures))
	}
}

// produce runs one stream. It always ends with an error.
func (p *producer) produce(ctx context.Context, stub pb.LogServiceClient, heard func()) error {
	if err := p.identify(ctx, stub); err != nil {
		return err
	}
	var writing sync.WaitGroup
	defer writing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p.mu.Lock()
	p.endStream = cancel
	p.mu.Unlock()
	stream, err := stub.Produce(ctx)
	if err != nil {
		return err
	}
	writing.Go(func() { p.write(ctx, stream) })
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		heard()
		p.mu.Lock()
		p.outbox.onResponse(response, time.Now())
		p.work.notify()
		p.mu.Unlock()
	}
}

func (p *producer) identify(ctx context.Context, stub pb.LogServiceClient) error {
	p.mu.Lock()
	needed, last := p.outbox.needsEpoch, p.outbox.identity
	p.mu.Unlock()
	if !needed {
		return nil
	}
	request := &pb.InitProducerRequest{}
	if last != (identity{}) {
		request.ProducerId, request.ProducerEpoch = &last.producerID, &last.epoch
	}
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	answer, err := stub.InitProducer(ctx, request)
	if err == nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.outbox.identify(identity{answer.GetProducerId(), answer.GetProducerEpoch()})
	}
	return err
}

// write sends requests until the stream ends. The reader of the responses learns why.
func (p *producer) write(ctx context.Context, stream pb.LogService_ProduceClient) {
	partsBytes := sync.OnceValue(func() int {
		headers, _ := stream.Header()
		limit, _ := strconv.Atoi(strings.Join(headers.Get("taffrail-parts"), ""))
		return limit
	})
	for ctx.Err() == nil {
		p.mu.Lock()
		steps, due := p.outbox.take(time.Now())
		work := p.work.wait()
		p.mu.Unlock()
		if len(steps) == 0 {
			await(ctx, work, due)
			continue
		}
		limit := 0
		if slices.ContainsFunc(steps, func(s step) bool { return s.batch != nil }) {
			limit = partsBytes() // does not wait, because a slot has been opened
		}
		var parts []*pb.ProduceRequest
		size := 0
		for _, each := range steps {
			request := each.complete(p.outbox.settings.compression)
			more := proto.Size(request) + 8
			if len(parts) > 0 && size+more > limit {
				_ = stream.Send(inOne(parts))
				parts, size = nil, 0
			}
			parts, size = append(parts, request), size+more
		}
		if stream.Send(inOne(parts)) != nil {
			return
		}
	}
}

func inOne(parts []*pb.ProduceRequest) *pb.ProduceRequest {
	if len(parts) == 1 {
		return parts[0]
	}
	return &pb.ProduceRequest{Parts: parts}
}
