// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"log/slog"
	"sync"
	"time"
)

const (
	outageAfter    = 2 * time.Second // a routine renewal of a stream is shorter
	outageReminder = time.Minute
	tallyInterval  = 5 * time.Second
)

// health notes the errors of a producer or consumer, and logs its outages. Thread-safe.
type health struct {
	logger *slog.Logger
	who    string

	mu            sync.Mutex
	since, warned time.Time // zero without an outage
	last          string
}

func (h *health) note(err error) {
	text := err.Error()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last = text
}

// failed is called after each attempt that did not reach the cluster.
func (h *health) failed(err *Error, now time.Time) {
	if err.Reason == "RECONNECT" || err.Reason == "CLIENT_CLOSED" {
		return
	}
	h.mu.Lock()
	if h.last = err.Error(); h.since.IsZero() {
		h.since = now
	}
	lasted := now.Sub(h.since)
	isDue := lasted >= outageAfter && now.Sub(h.warned) >= outageReminder
	if isDue {
		h.warned = now
	}
	h.mu.Unlock()
	if isDue {
		h.logger.Warn("taffrail: the "+h.who+" cannot reach the cluster, and keeps trying", "for", lasted.Round(time.Second), "error", err)
	}
}

// answered logs a recovery as a warning, so that it is visible wherever the outage was.
func (h *health) answered() {
	h.mu.Lock()
	since, warned := h.since, h.warned
	h.since, h.warned = time.Time{}, time.Time{}
	h.mu.Unlock()
	if !warned.IsZero() {
		h.logger.Warn("taffrail: the cluster is reachable again for the "+h.who, "after", time.Since(since).Round(time.Second))
	}
}

func (h *health) isFailing() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.since.IsZero()
}

func (h *health) isDown() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.warned.IsZero()
}

func (h *health) lastError() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.last
}

// tally limits a log to one line for each kind of event in an interval. The first event is logged at
// once, and the counts of all lines add up. Thread-safe.
type tally struct {
	mu    sync.Mutex
	kinds map[string]*tallied
}

type tallied struct {
	count int
	log   func(count int)
	timer *time.Timer
}

func (t *tally) add(kind string, count int, log func(count int)) {
	t.mu.Lock()
	found := t.kinds[kind]
	if found != nil {
		found.count, found.log = found.count+count, log
	} else {
		if t.kinds == nil {
			t.kinds = map[string]*tallied{}
		}
		t.kinds[kind] = &tallied{timer: time.AfterFunc(tallyInterval, func() { t.endInterval(kind) })}
	}
	t.mu.Unlock()
	if found == nil {
		log(count)
	}
}

func (t *tally) endInterval(kind string) {
	t.mu.Lock()
	found := t.kinds[kind]
	delete(t.kinds, kind)
	t.mu.Unlock()
	if found != nil && found.count > 0 {
		t.add(kind, found.count, found.log)
	}
}

// flush logs all counts that are held back.
func (t *tally) flush() {
	t.mu.Lock()
	kinds := t.kinds
	t.kinds = nil
	t.mu.Unlock()
	for _, each := range kinds {
		if each.timer.Stop(); each.count > 0 {
			each.log(each.count)
		}
	}
}
