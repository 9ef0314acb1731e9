// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"bytes"
	"runtime"
	"runtime/debug"
	"sync"
)

// goroutines is the set of goroutines that run handlers or callbacks. A call from one of them must not
// wait for them. A context cannot show this, because Close usually gets a new one. Thread-safe.
type goroutines struct{ ids sync.Map }

func (g *goroutines) enter() { g.ids.Store(goroutineID(), nil) }

func (g *goroutines) exit() { g.ids.Delete(goroutineID()) }

func (g *goroutines) hasCaller() bool {
	_, found := g.ids.Load(goroutineID())
	return found
}

// goroutineID reads the start of a stack trace, "goroutine 18 [running]". It takes microseconds.
func goroutineID() string {
	var start [40]byte
	return string(bytes.Fields(start[:runtime.Stack(start[:], false)])[1])
}

// creatorID reads the end of a stack trace, "created by main.run in goroutine 18". It is empty without that.
func creatorID() string {
	_, rest, _ := bytes.Cut(debug.Stack(), []byte(" in goroutine "))
	id, _, _ := bytes.Cut(rest, []byte("\n"))
	return string(id)
}
