// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "taffrail.io/api/taffrail/v1"
)

const settledAfter = 30 * time.Second

// rackSearch moves a consumer's stream to a broker in the client's rack (PROTOCOL.md). One goroutine
// uses it at a time.
type rackSearch struct {
	subscription *subscription
	searches     int
	hasWarned    bool
}

// run runs a stream, and continues it in the rack if possible.
func (r *rackSearch) run(ctx context.Context, consume attempt) *Error {
	c := r.subscription.connection
	if c.rack == "" {
		return c.use(ctx, consume)
	}
	var found *grpc.ClientConn
	isMoving := false
	failure := c.use(ctx, func(ctx context.Context, channel *grpc.ClientConn) error {
		ctx, cancel := context.WithCancel(ctx)
		var searching sync.WaitGroup
		searching.Go(func() {
			if found = r.search(ctx, channel); found != nil {
				cancel()
			}
		})
		err := consume(ctx, channel)
		cancel()
		searching.Wait()
		if isMoving = found != nil && status.Code(err) == codes.Canceled; isMoving {
			return nil
		}
		return err
	})
	if found != nil {
		defer found.Close()
	}
	if !isMoving {
		return failure
	}
	r.subscription.locked((*inbox).disconnect)
	moved := time.Now()
	if failure = c.callOn(ctx, found, consume); time.Since(moved) > settledAfter {
		r.searches = 0
	}
	return failure
}

// search returns a channel to a broker in the rack, or nil if the stream has ended or is there already.
func (r *rackSearch) search(ctx context.Context, present *grpc.ClientConn) *grpc.ClientConn {
	s, began, topic := r.subscription, time.Now(), ""
	mayMove := func() bool {
		for name := range s.inbox.holdings {
			topic = name.Topic
			return s.answered.After(began) && !s.closing
		}
		return false
	}
	for sleep(ctx, addressBackoff(r.searches)); s.until(ctx, mayMove) && ctx.Err() == nil; sleep(ctx, addressBackoff(r.searches)) {
		r.searches++
		addresses := brokersIn(ctx, present, s.connection.rack, topic)
		if slices.Contains(addresses, addressOf(present)) {
			return nil
		}
		if found := s.connection.firstInCluster(ctx, addresses); found != nil {
			isWanted := false
			if s.locked(func(*inbox) { isWanted = mayMove() }); isWanted {
				return found
			}
			found.Close()
		} else if !r.hasWarned && ctx.Err() == nil {
			r.hasWarned = true
			s.logger.Warn("taffrail: the consumer finds no broker in rack "+s.connection.rack+" that answers", "using", addressOf(present))
		}
	}
	return nil
}

// brokersIn returns the advertised addresses of a rack in random order, or none after a failure.
func brokersIn(ctx context.Context, channel *grpc.ClientConn, rack, topic string) (addresses []string) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	watch, err := pb.NewLogServiceClient(channel).WatchTopics(ctx, &pb.WatchTopicsRequest{Topics: []string{topic}})
	if err != nil {
		return nil
	}
	first, _ := watch.Recv()
	for _, each := range first.GetBrokers() {
		if each.GetRack() == rack {
			addresses = slices.Insert(addresses, rand.N(len(addresses)+1), each.GetAddress())
		}
	}
	return addresses
}

// firstInCluster returns a channel to the first address that answers with the cluster's id, or nil.
func (c *connection) firstInCluster(ctx context.Context, addresses []string) *grpc.ClientConn {
	for _, address := range addresses {
		channel, err := c.open(ctx, address)
		if err != nil {
			continue
		}
		if id, err := clusterOf(ctx, channel, handshakeTimeout); err == nil && id != "" && id == *c.clusterID.Load() {
			return channel
		}
		channel.Close()
	}
	return nil
}
