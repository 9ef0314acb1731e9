// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"log/slog"
	"sync/atomic"
)

// A loopEnd knows which goroutine has ended a loop's context. A handler that ends it and returns nil
// has finished, whereas one that a signal interrupts may return nil in the middle of its work. Thread-safe.
type loopEnd struct {
	ctx     context.Context
	logger  *slog.Logger
	unwatch func() bool // for the time after the last handler
	known   chan struct{}
	by      string
}

func watchEnd(ctx context.Context, logger *slog.Logger) *loopEnd {
	e := &loopEnd{ctx: ctx, logger: logger, known: make(chan struct{})}
	e.unwatch = context.AfterFunc(ctx, func() {
		e.by = creatorID()
		close(e.known)
	})
	return e
}

// watchEnd ignores the context of a loop in which a handler's return commits nothing.
func (c *Consumer) watchEnd(ctx context.Context) *loopEnd {
	if c.group == "" || c.settings.manual {
		ctx = context.WithoutCancel(ctx)
	}
	return watchEnd(ctx, c.subscription.logger)
}

// outcome takes the result of a handler that has heeded its context, on that handler's goroutine. It
// replaces a success by the context's error if another goroutine has ended the context.
func (e *loopEnd) outcome(result error) error {
	if e.ctx.Err() == nil || !isDone(result) {
		return result
	}
	if <-e.known; e.by == goroutineID() {
		return result
	}
	e.logger.Warn("taffrail: a handler may have returned early because its context ended, so its input will be repeated; to let handlers finish, stop with Close")
	return e.ctx.Err()
}

// A handlerContext notes whether a consumer's handler can have learnt of its end. It serves one call at a time.
type handlerContext struct {
	context.Context
	end      *loopEnd
	isHeeded atomic.Bool
}

func (c *handlerContext) Done() <-chan struct{} {
	c.isHeeded.Store(true)
	return c.Context.Done()
}

func (c *handlerContext) Err() error {
	err := c.Context.Err()
	if err != nil {
		c.isHeeded.Store(true)
	}
	return err
}

// outcome ends a call, and returns the result that counts.
func (c *handlerContext) outcome(result error) error {
	if !c.isHeeded.Load() {
		return result
	}
	c.isHeeded.Store(false)
	return c.end.outcome(result)
}
