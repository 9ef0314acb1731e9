// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"slices"
	"time"
)

// maxAhead limits the records from a partition's oldest unfinished one on. A crash repeats them.
const maxAhead = 10_000

// task is a record in a scheduler.
type task struct {
	chunk    *chunk
	index    int
	failures int

	number    int64
	key       string
	successor *task // next record with the same key
	due       time.Time
	finished  bool
}

// scheduler decides which records of one partition may run at the same time. It does no I/O, and has
// no lock of its own.
type scheduler struct {
	limit   int     // of the tasks that run or wait for a retry
	window  []*task // from the oldest unfinished one
	ready   []*task // not begun, and the first of their keys; oldest first
	waiting []*task // for a retry; earliest first
	running int
	last    map[string]*task // for each key with unfinished tasks
	added   int64
}

func newScheduler(limit int) *scheduler { return &scheduler{limit: limit, last: map[string]*task{}} }

func (s *scheduler) hasSlot() bool { return s.running+len(s.waiting) < s.limit }

// room returns how many tasks may be added. It is 0 while more would be of no use.
func (s *scheduler) room() int {
	if !s.hasSlot() || len(s.ready) > 0 {
		return 0
	}
	return maxAhead - len(s.window)
}

// add appends the partition's next record. Records with a nil key have no order.
func (s *scheduler) add(t *task, key []byte) {
	s.added++
	t.number, t.key, s.window = s.added, string(key), append(s.window, t)
	var before *task
	if key != nil {
		before, s.last[t.key] = s.last[t.key], t
	}
	if before == nil {
		s.ready = append(s.ready, t)
	} else {
		before.successor = t
	}
}

// begin returns a task to run, or nil. Either postpone or finish must follow.
func (s *scheduler) begin(now time.Time) *task {
	from := &s.ready
	if len(s.waiting) > 0 && !s.waiting[0].due.After(now) {
		from = &s.waiting
	} else if len(s.ready) == 0 || !s.hasSlot() {
		return nil
	}
	s.running++
	return shift(from)
}

func (s *scheduler) postpone(t *task, due time.Time) {
	s.running--
	t.due = due
	s.waiting = insertSorted(s.waiting, t, func(a, b *task) int { return a.due.Compare(b.due) })
}

// finish returns the number of records by which the committable prefix has grown.
func (s *scheduler) finish(t *task) (grown int) {
	s.running--
	if t.finished = true; t.successor != nil {
		s.ready = insertSorted(s.ready, t.successor, func(a, b *task) int { return cmp.Compare(a.number, b.number) })
	} else if s.last[t.key] == t {
		delete(s.last, t.key)
	}
	for ; len(s.window) > 0 && s.window[0].finished; grown++ {
		shift(&s.window)
	}
	return grown
}

// finishedAhead returns the number of finished records that follow an unfinished one.
func (s *scheduler) finishedAhead() (count int) {
	for _, t := range s.window {
		if t.finished {
			count++
		}
	}
	return count
}

// shift removes the first element of a queue.
func shift[T any](queue *[]*T) *T {
	first := (*queue)[0]
	(*queue)[0], *queue = nil, (*queue)[1:]
	return first
}

func insertSorted(tasks []*task, t *task, compare func(a, b *task) int) []*task {
	at, _ := slices.BinarySearchFunc(tasks, t, compare)
	return slices.Insert(tasks, at, t)
}
