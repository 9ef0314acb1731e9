// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

// routeScript plays a case of routes.json.
type routeScript struct {
	*script
	slots   map[*link]uint32
	results []string
}

func TestRoutes(t *testing.T) {
	type routeCase struct {
		Name  string
		Steps []string
	}
	for _, each := range vectors[struct{ Cases []routeCase }]("routes.json", "").Cases {
		t.Run(each.Name, func(t *testing.T) {
			s := &routeScript{script: newScript(t, 0), slots: map[*link]uint32{}}
			s.onDone = s.note
			for _, step := range each.Steps {
				words := strings.Fields(step)
				s.play(words[0], words[1:])
			}
		})
	}
}

func (s *routeScript) note(b *batch) {
	result := "stored"
	if b.err != nil {
		result = map[bool]string{false: "failed", true: "maybe"}[b.err.MaybeStored]
	}
	s.results = append(s.results, result)
}

func (s *routeScript) sent() (all []string) {
	for i := 0; i < len(s.routes.links); i++ { // take may add one
		l := s.routes.links[i]
		steps, _ := s.take(l, s.now)
		for _, each := range steps {
			what := "open"
			if s.slots[l] = each.request.GetSlot(); each.batch != nil {
				what = fmt.Sprint(each.sequence)
			}
			all = append(all, cmp.Or(l.address, "home")+":"+what)
		}
	}
	return all
}

func (s *routeScript) play(verb string, words []string) {
	l := s.routes.firstOrHome(func(l *link) bool { return len(words) > 0 && l.address == words[0] })
	expect := func(got, want []string) { expectEqual(s.t, fmt.Sprint(verb, got), fmt.Sprint(verb, want)) }
	switch verb {
	case "add":
		for range must(strconv.Atoi(words[0])) {
			s.addBatch(1)
		}
	case "sends":
		expect(slices.Sorted(slices.Values(s.sent())), words)
	case "opened":
		s.onResponse(l, &pb.ProduceResponse{Slot: s.slots[l], Opened: &pb.Opened{
			MaxInFlight: 5, MaxBatchBytes: 1 << 20,
			LeaderAddress: words[1], LeaderEpoch: int32(must(strconv.Atoi(words[2]))), Forwarded: words[3] == "forwarded",
		}}, s.now)
	case "ack":
		s.onResponse(l, &pb.ProduceResponse{Acks: []*pb.ProduceAck{{Slot: s.slots[l]}}}, s.now)
	case "closed":
		s.onResponse(l, &pb.ProduceResponse{Slot: s.slots[l], Closed: statusOf(words[1], words[2], false).Proto()}, s.now)
	case "ended":
		s.onStreamEnd(l, fromStatus(statusOf(words[1], words[2], false)), s.now)
	case "wait":
		s.now = s.now.Add(must(time.ParseDuration(words[0] + "ms")))
		var ending []string
		for _, each := range s.expire(s.now) {
			ending = append(ending, cmp.Or(each.address, "home"))
		}
		expect(slices.Sorted(slices.Values(ending)), words[1:])
	case "results":
		expect(s.results, words)
	default:
		s.t.Fatal("unknown step", verb)
	}
}
