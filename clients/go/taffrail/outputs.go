// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

// outputs makes the commits of one consumer or worker wait for the records that SendAsync has
// buffered before. Thread-safe; the producer's lock guards its fields.
//
// A failure counts as seen if a callback gets it. One that Flush returns counts only if no input was
// finished since the record was sent, because that input would be lost. The sender of a record is
// unknown, so each handler that runs at the time of the failure must get it from a Flush of its own:
// on its goroutine, or with its context. Poll has no context for its helpers, so there only a Flush
// on its own goroutine counts.
type outputs struct {
	producer *producer
	marked   atomic.Uint64 // serial of the last record before the latest finished input
	unseen   *batch        // oldest that has failed
	lost     *Error        // made once, so that callers can tell whether an error includes it
	calls    map[*handlerCall]bool

	goroutine string // of a serial loop during its turn, or of the latest Poll
}

// A handlerCall is a running handler of a loop that may have several. It is a key in its context.
type handlerCall struct {
	goroutine string
	unseen    *batch
}

// A flusher is a caller of Flush.
type flusher struct {
	ctx       context.Context
	goroutine string
}

func (f flusher) isCall(call *handlerCall) bool {
	return f.goroutine == call.goroutine || f.ctx.Value(call) != nil
}

func (f flusher) isLoop(o *outputs) bool { return f.goroutine == o.goroutine || f.ctx.Value(o) != nil }

func (p *producer) newOutputs() *outputs {
	return &outputs{producer: p, calls: map[*handlerCall]bool{}}
}

// during calls one of several handlers. With maySkip, its input may be finished although it fails.
func (o *outputs) during(ctx context.Context, maySkip bool, handle func(context.Context) error) error {
	return o.duringOn(ctx, goroutineID(), maySkip, handle)
}

// duringOn is during for a caller that knows its goroutine, which takes microseconds to find.
func (o *outputs) duringOn(ctx context.Context, goroutine string, maySkip bool, handle func(context.Context) error) (err error) {
	p, call := o.producer, &handlerCall{goroutine: goroutine}
	p.mu.Lock()
	o.calls[call] = true
	p.mu.Unlock()
	defer func() {
		mayFinish := maySkip || isDone(err)
		p.mu.Lock()
		defer p.mu.Unlock()
		if delete(o.calls, call); mayFinish {
			o.marked.Store(p.serial.Load())
			o.unseen = older(o.unseen, call.unseen)
		}
	}()
	return handle(context.WithValue(ctx, call, true))
}

// forHandler returns the context for the handler of a serial loop.
func (o *outputs) forHandler(ctx context.Context) context.Context {
	return context.WithValue(ctx, o, true)
}

// beginTurn notes that a goroutine works on inputs, until endTurn or the next turn.
func (o *outputs) beginTurn(goroutine string) {
	o.producer.mu.Lock()
	defer o.producer.mu.Unlock()
	o.goroutine = goroutine
}

func (o *outputs) endTurn() { o.beginTurn("") }

// watch notes failures until the returned function is called.
func (o *outputs) watch() (stop func()) {
	p := o.producer
	p.mu.Lock()
	defer p.mu.Unlock()
	p.outputs[o] = true
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.outputs, o)
	}
}

// mark notes that the application has finished an input.
func (o *outputs) mark() {
	if p := o.producer; p.serial.Load() != o.marked.Load() { // a loop that sends nothing takes no lock
		p.mu.Lock()
		defer p.mu.Unlock()
		o.marked.Store(p.serial.Load())
	}
}

func (o *outputs) isUsed() bool { return o.marked.Load() > 0 }

func older(a, b *batch) *batch {
	if a == nil || (b != nil && b.serial < a.serial) {
		return b
	}
	return a
}

func (o *outputs) onUnseen(b *batch) {
	if len(o.calls) == 0 || b.serial <= o.marked.Load() {
		o.unseen = older(o.unseen, b)
	}
	for call := range o.calls {
		call.unseen = older(call.unseen, b)
	}
}

// onFlushed returns the failure that the caller of Flush now counts as having seen, or nil.
func (o *outputs) onFlushed(f flusher) *Error {
	var seen *batch
	for call := range o.calls {
		if call.unseen != nil && f.isCall(call) {
			seen, call.unseen = call.unseen, nil
		}
	}
	if o.unseen != nil && !o.isLost() && (o.goroutine == "" || f.isLoop(o)) {
		seen, o.unseen = cmp.Or(seen, o.unseen), nil
	}
	if seen == nil {
		return nil
	}
	return seen.err
}

func (o *outputs) isLost() bool { return o.unseen != nil && o.unseen.serial <= o.marked.Load() }

// wait waits for the records before the latest mark, or for the end of the context. After it has
// returned an error, no further input may be finished.
func (o *outputs) wait(ctx context.Context) *Error {
	p := o.producer
	p.mu.Lock()
	defer p.mu.Unlock()
	for marked := o.marked.Load(); !o.isLost() && ctx.Err() == nil && p.hurryUpTo(marked); {
		progress := p.progress.wait()
		p.mu.Unlock()
		await(ctx, progress, time.Second)
		p.mu.Lock()
	}
	return o.lossLocked()
}

// loss is like wait, but returns at once.
func (o *outputs) loss() *Error {
	o.producer.mu.Lock()
	defer o.producer.mu.Unlock()
	return o.lossLocked()
}

func (o *outputs) lossLocked() *Error {
	if o.lost == nil && o.isLost() {
		loss := *o.unseen.err
		loss.Message = fmt.Sprintf("records for topic %s have failed, so the input that came before them is not committed and will be repeated: %s",
			o.unseen.place.Topic, loss.Message)
		o.lost = &loss
	}
	return o.lost
}

// setCommitting keeps a commit in a callback from waiting for that callback, and for those behind it.
func (p *producer) setCommitting(committing bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.committing = committing
	p.progress.notify()
}

// showUnseen tells the consumers and workers of a failed batch that no callback reports. It needs the lock.
func (p *producer) showUnseen(b *batch) {
	if b.unobserved {
		for each := range p.outputs {
			each.onUnseen(b)
		}
	}
}

// hurryUpTo ends the linger of the records up to a serial, and reports whether any are unfinished. It
// needs the lock. Only a failed batch is unfinished until its callbacks have run, because they may commit.
func (p *producer) hurryUpTo(serial uint64) (unfinished bool) {
	for b := range p.pending {
		if p.committing && b.err != nil {
			p.showUnseen(b)
		} else if b.serial != 0 && b.serial <= serial && !b.acknowledged {
			if unfinished = true; !b.awaited {
				b.awaited = true
				p.wakeFor(b)
			}
		}
	}
	for _, search := range p.lookups {
		for _, waiting := range search.parked {
			if waiting.serial != 0 && waiting.serial <= serial {
				return true
			}
		}
	}
	return unfinished
}

func finishesInput(request *pb.ConsumeRequest) bool {
	return len(request.GetCommits())+len(request.GetReleased())+len(request.GetSeek()) > 0
}
