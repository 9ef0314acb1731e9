// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"
)

// modelled is a record in the slow, obvious twin of a scheduler.
type modelled struct {
	key                      []byte
	begun, running, finished bool
	due                      time.Time
}

func mayBegin(model []*modelled, index, limit int, now time.Time) bool {
	r, open := model[index], 0
	if r.begun {
		return !r.running && !r.finished && !r.due.After(now)
	}
	for i, other := range model {
		if i < index && !other.finished && r.key != nil && reflect.DeepEqual(r.key, other.key) {
			return false
		}
		if other.begun && !other.finished {
			open++
		}
	}
	return open < limit
}

func TestTheSchedulerAgreesWithASlowTwin(t *testing.T) {
	keys := [][]byte{nil, {}, {1}, {2}, {3}}
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		s, prefix := newScheduler(1+random.IntN(5)), 0
		var model []*modelled
		var running []*task
		for now := t0; prefix < 40; now = now.Add(time.Second) {
			switch step := random.IntN(4); {
			case step == 0 && len(model) < 40:
				key := keys[random.IntN(len(keys))]
				s.add(&task{index: len(model)}, key)
				model = append(model, &modelled{key: key})
			case step == 1 && len(running) > 0:
				random.Shuffle(len(running), reflect.Swapper(running))
				ended := shift(&running)
				r := model[ended.index]
				if r.running, r.finished = false, random.IntN(3) > 0; r.finished {
					prefix += s.finish(ended)
				} else {
					r.due = now.Add(time.Duration(random.IntN(20)) * time.Second)
					s.postpone(ended, r.due)
				}
				if want := slices.IndexFunc(append(model, &modelled{}), func(r *modelled) bool { return !r.finished }); prefix != want {
					t.Fatalf("seed %d: the prefix is %d, want %d", seed, prefix, want)
				}
			default:
				begun := s.begin(now)
				for i := range model {
					if may := mayBegin(model, i, s.limit, now); (begun == nil && may) || (begun != nil && begun.index == i && !may) {
						t.Fatalf("seed %d: began %v, but the twin says %v for record %d", seed, begun, may, i)
					}
				}
				if begun != nil {
					model[begun.index].begun, model[begun.index].running, running = true, true, append(running, begun)
				}
			}
		}
		expectEqual(t, len(s.last), 0)
	}
}

func TestAnUnfinishedRecordLimitsHowFarOthersGo(t *testing.T) {
	s := newScheduler(2)
	s.add(&task{}, nil)
	oldest := s.begin(t0)
	for s.room() > 0 {
		s.add(&task{}, nil)
		expectEqual(t, s.finish(s.begin(t0)), 0)
	}
	expectEqual(t, s.finishedAhead(), maxAhead-1)
	expectEqual(t, s.finish(oldest), maxAhead)
	expectEqual(t, s.finishedAhead(), 0)
}

func TestTheBackoffDoublesAndLaterSpendsNoAttempt(t *testing.T) {
	skipping, patient := must(Retry{OnFailure: Skip}.resolve(nil)), must(Retry{}.resolve(nil))
	expectEqual(t, skipping.judge(io.EOF, 1), verdict{KeepTrying, 2 * time.Second, 2})
	expectEqual(t, skipping.judge(io.EOF, 2).action, Skip)
	expectEqual(t, skipping.judge(fmt.Errorf("busy: %w", RetryLater(time.Minute)), 2), verdict{KeepTrying, time.Minute, 2})
	expectEqual(t, skipping.judge(RetryLater(0), 0), verdict{KeepTrying, time.Second, 0})
	expectEqual(t, skipping.judge(RetryLater(-time.Minute), 2), verdict{KeepTrying, 4 * time.Second, 2})
	expectEqual(t, patient.judge(io.EOF, 1000), verdict{KeepTrying, maxBackoff, 1001})
}
