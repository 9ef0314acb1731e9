// SPDX-License-Identifier: Apache-2.0

// Package taffrail is the client for Taffrail, a distributed log service.
//
// Its defaults are safe: a record is stored once and in order on all replicas, and a group commits
// only what was processed. Failures of brokers cause a pause, not an error.
package taffrail

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"google.golang.org/grpc"
)

// Client is the connection to a cluster. One is enough for all goroutines of a process.
type Client struct {
	connection *connection
	producer   *producer
	logger     *slog.Logger
	writers    sync.Map // the keys are the writers that are open or have a name, as *pb.Writer

	mu            sync.Mutex
	subscriptions map[*subscription]bool // nil once the client is closed
}

// Connect waits until one of the brokers "host:port,host:port" answers. If bootstrap is empty, the
// variables and profiles of the command line name the cluster. The context limits only this call.
func Connect(ctx context.Context, bootstrap string, options ...Option) (*Client, error) {
	s, err := newSettings(options)
	if err != nil {
		return nil, fmt.Errorf("taffrail: %w", err)
	}
	addresses, files, err := resolve(bootstrap, s.profile, s.credentials, os.LookupEnv)
	if err != nil {
		return nil, fmt.Errorf("taffrail: %w", err)
	}
	c, err := newConnection(addresses, files, s.requestTimeout)
	if err != nil {
		return nil, fmt.Errorf("taffrail: %w", err)
	}
	if err := c.greet(ctx, s.connectTimeout); err != nil {
		if c.close(); err.Reason == "UNAVAILABLE" {
			err.Message += "; check the address, and whether the cluster uses TLS"
		}
		return nil, err
	}
	return &Client{connection: c, producer: startProducer(c, s), logger: s.logger, subscriptions: map[*subscription]bool{}}, nil
}

// Send stores a record, and waits for the acknowledgement. Concurrent calls share batches. If the
// context ends after the record was buffered, it is still being sent, and the error says MaybeStored.
func (c *Client) Send(ctx context.Context, topic string, record Record) (Stored, error) {
	b, index, err := c.producer.send(ctx, topic, &record, true, nil)
	if err != nil {
		return Stored{}, err
	}
	return b.wait(ctx, index)
}

// SendAsync copies a record into the buffer, and blocks only while that is full. If it returns an
// error, the record is not sent and done is not called.
//
// Callbacks run on one goroutine, in the order of each partition, and must not block or call the
// client. If done is nil, [Client.Flush] or [Client.Close] reports a failure.
func (c *Client) SendAsync(ctx context.Context, topic string, record Record, done func(Stored, error)) error {
	_, _, err := c.producer.send(ctx, topic, &record, false, done)
	return err
}

// Append stores all records or none in one partition, and returns the place of the first.
func (c *Client) Append(ctx context.Context, topic string, partition int32, records ...Record) (Stored, error) {
	return c.append(ctx, topic, partition, nil, records)
}

// AppendAt is like [Client.Append], but fails with OFFSET_MISMATCH unless the partition ends at the offset.
func (c *Client) AppendAt(ctx context.Context, topic string, partition int32, offset int64, records ...Record) (Stored, error) {
	return c.append(ctx, topic, partition, &offset, records)
}

func (c *Client) append(ctx context.Context, topic string, partition int32, offset *int64, records []Record) (Stored, error) {
	b, err := c.producer.sendAll(ctx, topic, partition, offset, records)
	if err != nil {
		return Stored{}, err
	}
	return b.wait(ctx, 0)
}

// Flush waits for all buffered records and their callbacks. It returns the first failure since the
// last call of a record that has no callback.
func (c *Client) Flush(ctx context.Context) error { return c.producer.flush(ctx) }

// OpenChannel opens a channel with the present credentials, for the stubs in taffrail/v1. The caller
// closes it.
func (c *Client) OpenChannel() (*grpc.ClientConn, error) {
	return c.connection.open(c.connection.current.Load())
}

// Close ends all consumers, flushes, closes the writers of transactions, and ends all goroutines. If
// the context ends first, the remaining records fail. It returns what [Client.Flush] returns.
func (c *Client) Close(ctx context.Context) error {
	c.mu.Lock()
	subscriptions := c.subscriptions
	c.subscriptions = nil
	c.mu.Unlock()
	for each := range subscriptions {
		each.close(ctx)
	}
	c.producer.refuseRecords()
	err := c.producer.flush(ctx)
	c.closeWriters(ctx)
	c.connection.close()
	c.producer.stop()
	return err
}

func (c *Client) subscribe(s *subscription) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.subscriptions == nil {
		return errClosed()
	}
	c.subscriptions[s] = true
	s.start()
	return nil
}

func (c *Client) unsubscribe(ctx context.Context, s *subscription) {
	s.close(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.subscriptions, s)
}
