// SPDX-License-Identifier: Apache-2.0

package taffrailtest

import (
	"os"
	"strings"
	"testing"
)

// The guide's example covers a node that starts.

func TestAMissingProgramSaysWhatToDo(t *testing.T) {
	t.Setenv("TAFFRAIL", t.TempDir())
	if _, err := Launch(t.Context()); err == nil || !strings.Contains(err.Error(), "set TAFFRAIL") {
		t.Errorf("got %v", err)
	}
}

func TestAFailedStartShowsTheMessageOfTheNode(t *testing.T) {
	if os.Getenv("TAFFRAIL") == "" {
		t.Skip("TAFFRAIL names no distribution")
	}
	if _, err := Launch(t.Context(), "no.such.key=1"); err == nil || !strings.Contains(err.Error(), "no.such.key") {
		t.Errorf("got %v", err)
	}
}
