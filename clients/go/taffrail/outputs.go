// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"fmt"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

// outputs makes the commits of one consumer or worker wait for the records that SendAsync has
// buffered before. Thread-safe; the producer's lock guards its fields.
//
// A failure counts as seen if a callback gets it. One that Flush returns counts only if no input was
// finished since the record was sent, because that input would be lost.
type outputs struct {
	producer *producer
	marked   uint64 // serial of the last record before the latest finished input
	unseen   *batch // oldest that has failed
}

func (p *producer) newOutputs() *outputs { return &outputs{producer: p} }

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

func (o *outputs) onUnseen(b *batch) {
	if o.unseen == nil || b.serial < o.unseen.serial {
		o.unseen = b
	}
}

func (o *outputs) onFlushed() {
	if !o.isLost() {
		o.unseen = nil
	}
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
