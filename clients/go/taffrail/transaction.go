// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	pb "taffrail.io/api/taffrail/v1"
)

// ErrAbort, returned by a [TransactionHandler], aborts its transaction without ending the consumer.
// The records are delivered again.
var ErrAbort = errors.New("taffrail: abort")

// TransactionOptions are the settings of a producer's transactions. Its zero value is valid.
type TransactionOptions struct {
	// Name lets only one instance of a program write. When a newer instance in the same group has
	// taken the name, a transaction of this one is aborted, and later ones fail with PRODUCER_FENCED.
	// [TransactionalProducer.Fence] takes it, or else the first commit. [Consumer.RunTransactions]
	// takes it before it joins, so its handler can read the state that earlier instances have left.
	Name string
	// Timeout limits the time that readers wait for a commit that was interrupted. 0 means 10 s.
	Timeout time.Duration
	// MaxRecords limits the records that [Consumer.RunTransactions] passes to one call of the
	// handler, whose output must fit into one request. 0 means 1,000.
	MaxRecords int
}

// Transaction buffers records that are committed together. Any goroutine may call Send.
type Transaction struct {
	mu      sync.Mutex
	records []*pb.TopicRecords
	size    int
	err     error // why it takes no more records
}

// Send copies a record into the transaction. After an error, the transaction cannot be committed.
func (t *Transaction) Send(topic string, record Record) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err == nil {
		t.err = t.add(topic, &record)
	}
	return t.err
}

func (t *Transaction) add(topic string, r *Record) error {
	size, err := r.size()
	if err != nil {
		return err
	}
	if t.size += size; t.size > maxMessageBytes { // no broker accepts more
		return tooLarge(map[string]string{"limit": strconv.Itoa(maxMessageBytes)})
	}
	at := r.Timestamp
	if at.IsZero() {
		at = time.Now()
	}
	record := &pb.NewRecord{Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value), TimestampMs: proto.Int64(at.UnixMilli())}
	for _, header := range r.Headers {
		record.Headers = append(record.Headers, &pb.Header{Key: header.Key, Value: bytes.Clone(header.Value)})
	}
	entry := t.entryFor(topic, r)
	entry.Records = append(entry.Records, record)
	return nil
}

// entryFor continues only the last entry, so that the records keep their order.
func (t *Transaction) entryFor(topic string, r *Record) *pb.TopicRecords {
	if len(t.records) > 0 {
		last := t.records[len(t.records)-1]
		if last.GetTopic() == topic && (last.Partition != nil) == r.Pinned && (!r.Pinned || last.GetPartition() == r.Partition) {
			return last
		}
	}
	entry := &pb.TopicRecords{Topic: topic}
	if r.Pinned {
		entry.Partition = proto.Int32(r.Partition)
	}
	t.records = append(t.records, entry)
	return entry
}

// end returns the records, or the first error of Send.
func (t *Transaction) end() ([]*pb.TopicRecords, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.err
	t.err = errors.New("taffrail: the transaction has ended")
	return t.records, err
}

func tooLarge(metadata map[string]string) *Error {
	err := newError(codes.InvalidArgument, "TRANSACTION_TOO_LARGE", "the transaction does not fit into one request: commit more often, or lower MaxRecords")
	err.Metadata = metadata
	return err
}

// TransactionalProducer writes records to several partitions: all of them, or none. Any goroutine
// may call its methods. It commits one transaction at a time.
type TransactionalProducer struct {
	turn   chan struct{} // a lock whose waiters can be cancelled
	writer transactionWriter
}

// NewTransactionalProducer returns a producer whose transactions the coordinator of a group
// decides. The group need not exist. To transform records, see [Consumer.RunTransactions].
func (c *Client) NewTransactionalProducer(group string, options TransactionOptions) *TransactionalProducer {
	return &TransactionalProducer{make(chan struct{}, 1), newTransactionWriter(c, group, options)}
}

// Fence takes the producer's name now. Earlier instances commit nothing afterwards. Call it before
// you read your state with UntilEnd, which then has all their commits.
func (p *TransactionalProducer) Fence(ctx context.Context) error {
	return p.inTurn(ctx, func() error {
		if p.writer.terms.GetName() == "" {
			return errors.New("taffrail: Fence needs a producer with a Name")
		}
		if err := p.writer.ensureOpen(ctx, ""); err != nil {
			return err
		}
		return nil
	})
}

// Transact calls fill, and commits the records that it has sent. If fill fails, Transact discards
// them and returns its error. After any error, no record is committed unless the error says
// MaybeStored. TRANSACTION_ABORTED means that another attempt may succeed.
func (p *TransactionalProducer) Transact(ctx context.Context, fill func(*Transaction) error) error {
	var tx Transaction
	err := fill(&tx)
	records, refusal := tx.end()
	if err != nil {
		return err
	}
	if refusal != nil {
		return refusal
	}
	if len(records) == 0 {
		return p.inTurn(ctx, func() error { return p.writer.takeName(ctx) })
	}
	return p.inTurn(ctx, func() error { return p.writer.commit(ctx, "", &pb.TransactRequest{Records: records}) })
}

// Close waits for a commit in progress, and closes the producer's writer at the coordinator.
func (p *TransactionalProducer) Close(ctx context.Context) error {
	return p.inTurn(ctx, func() error { return p.writer.close(ctx) })
}

func (p *TransactionalProducer) inTurn(ctx context.Context, work func() error) error {
	if ctx.Err() == nil {
		select {
		case p.turn <- struct{}{}:
			defer func() { <-p.turn }()
			return work()
		case <-ctx.Done():
		}
	}
	return fromContext(ctx, false)
}

// A TransactionHandler processes records of one partition, and sends its output to the transaction.
type TransactionHandler func(ctx context.Context, tx *Transaction, records []Record) error

// RunTransactions is like [Consumer.RunBatches], but commits each call's records and output in one
// transaction. So each record takes effect exactly once, although the handler may get it again:
// after an abort or an outage, the consumer continues at the group's positions. Any other error ends
// the run. It cannot be combined with [Retrying], [Consumer.Commit] or [Consumer.Seek].
func (c *Consumer) RunTransactions(ctx context.Context, options TransactionOptions, handle TransactionHandler) error {
	if c.retry != nil {
		return errors.New("taffrail: Retrying cannot be combined with transactions")
	}
	if options.MaxRecords < 0 {
		return errors.New("taffrail: MaxRecords must not be negative")
	}
	if err := c.start(true); err != nil {
		return err
	}
	w := newTransactionWriter(c.client, c.group, options)
	defer w.closeBriefly(context.WithoutCancel(ctx))
	if err := c.takeName(ctx, &w); err != nil {
		return err
	}
	aborts := 0
	return c.deliver(ctx, func(current *chunk) error {
		err := c.transact(ctx, &w, current, cmp.Or(options.MaxRecords, 1_000), handle)
		if err != errAborted {
			aborts = 0
			return err
		}
		c.subscription.locked((*inbox).rewind)
		aborts++
		sleep(ctx, new(Error).backoff(aborts))
		return nil
	})
}

// takeName waits through an outage, as a consumer does.
func (c *Consumer) takeName(ctx context.Context, w *transactionWriter) error {
	for failures := 1; ; failures++ {
		err := w.takeName(ctx)
		if !mayGoOn(err) {
			return err
		}
		c.client.logger.Warn("taffrail: the writer cannot take its name, and keeps trying", "error", err)
		sleep(ctx, new(Error).backoff(failures))
	}
}

// mayGoOn reports whether a member continues after a failed commit. An unknown outcome is safe,
// because the group's position shows it.
func mayGoOn(err error) bool {
	failure, ok := errors.AsType[*Error](err)
	return ok && (failure.Reason == "TRANSACTION_ABORTED" || failure.MaybeStored)
}

// errAborted makes the consumer continue at the group's positions.
var errAborted = errors.New("taffrail: aborted")

func (c *Consumer) transact(ctx context.Context, w *transactionWriter, current *chunk, maxRecords int, handle TransactionHandler) error {
	input, err := current.atMost(maxRecords).readAll()
	if err != nil {
		return err
	}
	current.given.Store(int32(len(input)))
	var tx Transaction
	outcome := handle(ctx, &tx, input)
	records, refusal := tx.end()
	switch {
	case errors.Is(outcome, ErrAbort):
		return errAborted
	case outcome != nil && !errors.Is(outcome, ErrStop):
		return outcome
	case refusal != nil:
		return refusal
	}
	request, memberID := &pb.TransactRequest{Records: records}, ""
	c.subscription.locked(func(in *inbox) {
		request.Positions, memberID = current.span(), in.terms.GetMembership().GetMemberId()
	})
	// As in Run, finished records are committed even if the context has ended.
	if err := w.commit(context.WithoutCancel(ctx), memberID, request); mayGoOn(err) {
		c.client.logger.Warn("taffrail: a commit failed, so the consumer continues at the group's position", "error", err)
		return errAborted
	} else if err != nil {
		return err
	}
	c.subscription.locked(func(in *inbox) { in.transacted(current) })
	return outcome
}
