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
// unknown, so each handler that runs at the time of the failure must get it from a Flush of its own.
type outputs struct {
	producer *producer
	marked   uint64 // serial of the last record before the latest finished input
	unseen   *batch // oldest that has failed
	calls    map[*handlerCall]bool

	serialHandler atomic.Pointer[string] // goroutine of a serial loop, while its handler runs
}

// A handlerCall is a running handler of a loop that may have several. It is a key in its context.
type handlerCall struct{ unseen *batch }

func (p *producer) newOutputs() *outputs {
	return &outputs{producer: p, calls: map[*handlerCall]bool{}}
}

// during calls one of several handlers. With maySkip, its input may be finished although it fails.
func (o *outputs) during(ctx context.Context, maySkip bool, handle func(context.Context) error) (err error) {
	p, call := o.producer, &handlerCall{}
	p.mu.Lock()
	o.calls[call] = true
	p.mu.Unlock()
	defer func() {
		mayFinish := maySkip || isDone(err)
		p.mu.Lock()
		defer p.mu.Unlock()
		if delete(o.calls, call); mayFinish {
			o.marked, o.unseen = p.serial, older(o.unseen, call.unseen)
		}
	}()
	return handle(context.WithValue(ctx, call, true))
}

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
	o.producer.mu.Lock()
	defer o.producer.mu.Unlock()
	o.marked = o.producer.serial
}

func (o *outputs) isUsed() bool {
	o.producer.mu.Lock()
	defer o.producer.mu.Unlock()
	return o.marked > 0
}

func older(a, b *batch) *batch {
	if a == nil || (b != nil && b.serial < a.serial) {
		return b
	}
	return a
}

func (o *outputs) onUnseen(b *batch) {
	if len(o.calls) == 0 || b.serial <= o.marked {
		o.unseen = older(o.unseen, b)
	}
	for call := range o.calls {
		call.unseen = older(call.unseen, b)
	}
}

// onFlushed returns the failure that the caller of Flush now counts as having seen, or nil.
func (o *outputs) onFlushed(ctx context.Context) *Error {
	var seen *batch
	isAlone := len(o.producer.outputs) == 1 && len(o.calls) <= 1
	for call := range o.calls {
		if call.unseen != nil && (isAlone || ctx.Value(call) != nil) {
			seen, call.unseen = call.unseen, nil
		}
	}
	if id := o.serialHandler.Load(); o.unseen != nil && !o.isLost() && (isAlone || id == nil || *id == goroutineID()) {
		seen, o.unseen = cmp.Or(seen, o.unseen), nil
	}
	if seen == nil {
		return nil
	}
	return seen.err
}

func (o *outputs) isLost() bool { return o.unseen != nil && o.unseen.serial <= o.marked }

// wait waits for the records before the latest mark, or for the end of the context. After it has
// returned an error, no further input may be finished.
func (o *outputs) wait(ctx context.Context) *Error {
	p := o.producer
	p.mu.Lock()
	defer p.mu.Unlock()
	for marked := o.marked; !o.isLost() && ctx.Err() == nil && p.hurryUpTo(marked); {
		progress := p.progress.wait()
		p.mu.Unlock()
		await(ctx, progress, time.Second)
		p.mu.Lock()
	}
	if !o.isLost() {
		return nil
	}
	loss := *o.unseen.err
	loss.Message = fmt.Sprintf("records for topic %s have failed, so the input that came before them is not committed and will be repeated: %s",
		o.unseen.place.Topic, loss.Message)
	return &loss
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
