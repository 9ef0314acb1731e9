// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	maxBackoff    = 30 * time.Second
	maxErrorBytes = 1000
)

// Retry says what happens to a record whose handler fails.
type Retry struct {
	Attempts int           // in all; 0 means 3
	Backoff  time.Duration // before the second attempt, and doubled for each further one; 0 means 1 s
	// DeadLetter is the topic that stores the record after its last attempt. Without one, the
	// record is logged and skipped.
	DeadLetter string
}

// errInterrupted leaves a record unfinished, because its partition was paused or must move.
var errInterrupted = errors.New("taffrail: interrupted")

// checkRetry fails before the first record if the last attempt could not be handled.
func (c *Consumer) checkRetry(ctx context.Context) error {
	switch {
	case c.retry.Attempts < 0 || c.retry.Backoff < 0:
		return errors.New("taffrail: attempts and backoff must not be negative")
	case slices.Contains(c.topics, c.retry.DeadLetter):
		return fmt.Errorf("taffrail: the dead letters in %s would be consumed again", c.retry.DeadLetter)
	case c.retry.DeadLetter == "":
		return nil
	}
	_, err := c.client.producer.admit(ctx, c.retry.DeadLetter, 0, &Record{})
	if err == nil {
		c.client.producer.mu.Unlock()
	}
	return err
}

// repeat handles a record whose first attempt has failed. It returns nil if the record is done.
func (c *Consumer) repeat(ctx context.Context, current *chunk, index int, handle Handler, err error) error {
	attempts, backoff := cmp.Or(c.retry.Attempts, 3), cmp.Or(c.retry.Backoff, time.Second)
	for attempt := 1; ; attempt++ {
		if err == nil || errors.Is(err, ErrStop) || ctx.Err() != nil {
			return err
		}
		var record Record // read again, because the handler may have changed it
		if err := current.read(index, &record); err != nil {
			return err
		}
		if attempt == attempts {
			return c.giveUp(ctx, &record, attempts, err)
		}
		rest, cancel := context.WithTimeout(ctx, backoff)
		interrupted := c.subscription.until(rest, current.interrupted.Load)
		if cancel(); interrupted || ctx.Err() != nil {
			return errInterrupted
		}
		backoff = max(backoff, min(2*backoff, maxBackoff))
		err = handle(ctx, &record)
	}
}

func (c *Consumer) giveUp(ctx context.Context, r *Record, attempts int, cause error) error {
	if c.retry.DeadLetter != "" {
		letter := Record{Key: r.Key, Value: r.Value, Headers: c.deadLetterHeaders(r, attempts, cause)}
		if _, err := c.client.Send(ctx, c.retry.DeadLetter, letter); err != nil {
			return err
		}
	}
	c.client.logger.Error("taffrail: a record has failed for good, and is skipped",
		"topic", r.Topic, "partition", r.Partition, "offset", r.Offset,
		"attempts", attempts, "dead_letter", c.retry.DeadLetter, "error", cause)
	return nil
}

func (c *Consumer) deadLetterHeaders(r *Record, attempts int, cause error) []Header {
	text := cause.Error()
	origin := []Header{
		{"taffrail-origin-topic", []byte(r.Topic)},
		{"taffrail-origin-partition", strconv.AppendInt(nil, int64(r.Partition), 10)},
		{"taffrail-origin-offset", strconv.AppendInt(nil, r.Offset, 10)},
		{"taffrail-origin-timestamp", strconv.AppendInt(nil, r.Timestamp.UnixMilli(), 10)},
		{"taffrail-origin-group", []byte(c.group)},
		{"taffrail-attempts", []byte(strconv.Itoa(attempts))},
		{"taffrail-error", []byte(strings.ToValidUTF8(text[:min(len(text), maxErrorBytes)], ""))},
	}
	kept := slices.DeleteFunc(slices.Clone(r.Headers), func(old Header) bool {
		return slices.ContainsFunc(origin, func(h Header) bool { return h.Key == old.Key })
	})
	return append(kept, origin...)
}
