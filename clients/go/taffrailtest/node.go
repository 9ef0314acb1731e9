// SPDX-License-Identifier: Apache-2.0

// Package taffrailtest starts a real Taffrail node for an application's tests.
//
// It finds the program through the variable TAFFRAIL, which names a distribution, a clone or the
// program itself, or else on the PATH. The program needs Java.
package taffrailtest

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"taffrail.io/api/taffrail"
)

const (
	startTimeout = 5 * time.Minute // a clone builds itself first
	stopTimeout  = 30 * time.Second
	maxLogBytes  = 64 << 10
)

// Node is a running node with free ports and a temporary folder. It also ends with the test process.
type Node struct {
	Bootstrap string `json:"bootstrap"` // host:port for [taffrail.Connect]
	HTTP      string `json:"http"`      // host:port of the metrics and the health checks

	stop func() error
}

// Start runs a node until the end of the test. Each setting has the form "key=value".
func Start(t testing.TB, settings ...string) *Node {
	t.Helper()
	node, err := Launch(t.Context(), settings...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := node.Close(); err != nil {
			t.Error(err)
		}
	})
	return node
}

// Connect returns a client that is closed at the end of the test.
func (n *Node) Connect(t testing.TB, options ...taffrail.Option) *taffrail.Client {
	t.Helper()
	client, err := taffrail.Connect(t.Context(), n.Bootstrap, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		if err := client.Close(ctx); err != nil {
			t.Error(err)
		}
	})
	return client
}

// NewTopic creates a topic that no other test has. Its name also serves for a group or a queue.
func (n *Node) NewTopic(t testing.TB, partitions int32) string {
	t.Helper()
	name := "test-" + rand.Text()
	if err := n.Connect(t).CreateTopic(t.Context(), taffrail.NewTopic{Name: name, Partitions: partitions}); err != nil {
		t.Fatal(err)
	}
	return name
}

// Launch runs a node until [Node.Close], so that TestMain can share it. The context limits the start.
func Launch(ctx context.Context, settings ...string) (*Node, error) {
	program, err := findProgram()
	if err != nil {
		return nil, fmt.Errorf("taffrailtest: set TAFFRAIL to the folder of a distribution, or put taffrail on the PATH: %w", err)
	}
	arguments := []string{"test-node"}
	for _, each := range settings {
		arguments = append(arguments, "--set", each)
	}
	command, log := exec.Command(program, arguments...), &tail{}
	command.Stderr, command.WaitDelay = log, stopTimeout
	stdout, stop, err := run(command)
	if err != nil {
		return nil, fmt.Errorf("taffrailtest: cannot run %s: %w", program, err)
	}
	node := &Node{stop: sync.OnceValue(func() error {
		if err := stop(); err != nil {
			return fmt.Errorf("taffrailtest: the node ended with %w:\n%s", err, log.text)
		}
		return nil
	})}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	ready := make(chan error, 1)
	go func() { ready <- json.NewDecoder(stdout).Decode(node) }()
	select {
	case err = <-ready:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		err = errors.Join(err, stop())
		return nil, fmt.Errorf("taffrailtest: the node did not start: %w\n%s", err, log.text)
	}
	return node, nil
}

// Close stops the node, and deletes its data.
func (n *Node) Close() error { return n.stop() }

// run starts a command that ends when its stdin is closed.
func run(command *exec.Cmd) (stdout io.Reader, stop func() error, err error) {
	stdin, err := command.StdinPipe()
	if err != nil {
		return nil, nil, err
	}
	if stdout, err = command.StdoutPipe(); err != nil {
		return nil, nil, err
	}
	return stdout, func() error {
		_ = stdin.Close()
		defer time.AfterFunc(stopTimeout, func() { _ = command.Process.Kill() }).Stop()
		return command.Wait()
	}, command.Start()
}

func findProgram() (string, error) {
	named := os.Getenv("TAFFRAIL")
	if info, err := os.Stat(named); err == nil && info.IsDir() {
		named = filepath.Join(named, "bin", "taffrail")
	}
	return exec.LookPath(cmp.Or(named, "taffrail"))
}

// tail keeps the end of a process's output. It is read only after the process has ended.
type tail struct{ text []byte }

func (t *tail) Write(more []byte) (int, error) {
	t.text = append(t.text, more...)
	t.text = t.text[max(0, len(t.text)-maxLogBytes):]
	return len(more), nil
}
