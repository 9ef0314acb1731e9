// SPDX-License-Identifier: Apache-2.0

// Adapter of the Go package; see README.md.
package main

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"

	"taffrail.io/api/taffrail"
)

type object = map[string]any

type newRecord struct {
	Key, Value  []byte
	Text        *string
	Topic       string
	Headers     [][2]string
	Partition   *int32
	TimestampMs *int64
}

type millis int64

func (m millis) duration() time.Duration { return time.Duration(m) * time.Millisecond }

type command struct {
	ID                                  int
	Op, Client, Topic, Group, Member    string
	Bootstrap, Writer, Name, Output     string
	Records                             []newRecord
	Wait                                *bool
	Manual, HoldAll, Abort, Fence       bool
	Partition                           int32
	Start, Offset, ExpectedOffset       int64
	PauseMs, HandlerMs, RejoinTimeoutMs millis
	Options                             struct {
		taffrail.Credentials
		Compression                         string
		BatchBytes, BufferBytes             int
		DeliveryTimeoutMs, ConnectTimeoutMs millis
		RequestTimeoutMs                    millis
	}
	Retry *struct {
		Attempts   int
		BackoffMs  millis
		DeadLetter string
	}
}

type member struct {
	*taffrail.Consumer
	life     context.Context
	stop     context.CancelFunc
	released chan struct{}
}

var (
	background                = context.Background()
	clients, members, writers sync.Map
	printing                  sync.Mutex
)

func main() {
	for commands := json.NewDecoder(os.Stdin); commands.More(); {
		var c command
		if err := commands.Decode(&c); err != nil {
			panic(err)
		}
		found, _ := clients.Load(c.Client)
		client, _ := found.(*taffrail.Client)
		if c.Op == "consume" { // here, so that the next command finds the member
			members.Store(c.Member, newMember(client, c))
		}
		go func() {
			reply, err := carryOut(client, c)
			if err != nil {
				reply = failure(err)
			}
			reply["id"] = c.ID
			emit(reply)
		}()
	}
}

func emit(line object) {
	printing.Lock()
	defer printing.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		panic(err)
	}
}

func failure(err error) object {
	if e, ok := errors.AsType[*taffrail.Error](err); ok {
		return object{"error": object{"reason": e.Reason, "maybeStored": e.MaybeStored, "metadata": e.Metadata, "message": e.Message}}
	}
	return object{"error": object{"reason": "HANDLER", "message": err.Error()}}
}

func carryOut(client *taffrail.Client, c command) (object, error) {
	switch c.Op {
	case "connect":
		return object{}, connect(c)
	case "close":
		return object{}, client.Close(background)
	case "send":
		return send(client, c), nil
	case "append":
		stored, err := client.AppendAt(background, c.Topic, 0, c.ExpectedOffset, toRecords(c)...)
		return object{"offset": stored.Offset}, err
	case "transact":
		return object{}, transact(client, c)
	case "read":
		return read(client, c)
	case "resources":
		return object{"open": goroutines()}, nil
	case "createAndDescribe":
		return createAndDescribe(client, c.Topic)
	case "resetAndDescribe":
		return resetAndDescribe(client, c.Topic)
	case "deleteBoth":
		return object{}, errors.Join(client.DeleteGroup(background, c.Topic), client.DeleteTopic(background, c.Topic))
	}
	found, _ := members.Load(c.Member)
	return object{}, found.(*member).carryOut(c)
}

func connect(c command) error {
	given := c.Options
	options := []taffrail.Option{taffrail.WithCredentials(given.Credentials)}
	add := func(isGiven bool, option taffrail.Option) {
		if isGiven {
			options = append(options, option)
		}
	}
	codec, isCodec := map[string]taffrail.Compression{"gzip": taffrail.Gzip, "snappy": taffrail.Snappy, "zstd": taffrail.Zstd}[given.Compression]
	add(isCodec, taffrail.WithCompression(codec))
	add(given.BatchBytes > 0, taffrail.WithBatchBytes(given.BatchBytes))
	add(given.BufferBytes > 0, taffrail.WithBufferBytes(given.BufferBytes))
	add(given.DeliveryTimeoutMs > 0, taffrail.WithDeliveryTimeout(given.DeliveryTimeoutMs.duration()))
	add(given.ConnectTimeoutMs > 0, taffrail.WithConnectTimeout(given.ConnectTimeoutMs.duration()))
	add(given.RequestTimeoutMs > 0, taffrail.WithRequestTimeout(given.RequestTimeoutMs.duration()))
	client, err := taffrail.Connect(background, c.Bootstrap, options...)
	clients.Store(c.Client, client)
	return err
}

func toRecords(c command) (records []taffrail.Record) {
	for _, given := range c.Records {
		record := taffrail.Record{Key: given.Key, Value: given.Value}
		if given.Text != nil {
			record.Value = []byte(*given.Text)
		}
		if given.Partition != nil {
			record.Partition, record.Pinned = *given.Partition, true
		}
		if given.TimestampMs != nil {
			record.Timestamp = time.UnixMilli(*given.TimestampMs)
		}
		for _, header := range given.Headers {
			value, _ := base64.StdEncoding.DecodeString(header[1])
			record.Headers = append(record.Headers, taffrail.Header{Key: header[0], Value: value})
		}
		records = append(records, record)
	}
	return records
}

func reported(r *taffrail.Record) object {
	headers := [][]string{}
	for _, header := range r.Headers {
		headers = append(headers, []string{header.Key, base64.StdEncoding.EncodeToString(header.Value)})
	}
	return object{"partition": r.Partition, "offset": r.Offset, "key": r.Key, "value": r.Value, "headers": headers, "timestampMs": r.Timestamp.UnixMilli()}
}

func send(client *taffrail.Client, c command) object {
	var sending sync.WaitGroup
	results := make([]object, len(c.Records))
	for i, record := range toRecords(c) {
		var done func(taffrail.Stored, error)
		if c.Wait == nil {
			sending.Add(1)
			done = func(stored taffrail.Stored, err error) {
				defer sending.Done()
				if results[i] = (object{"partition": stored.Partition, "offset": stored.Offset}); err != nil {
					results[i] = failure(err)
				}
			}
		}
		if err := client.SendAsync(background, c.Topic, record, done); err != nil {
			if results[i] = failure(err); done != nil {
				sending.Done()
			}
		}
		time.Sleep(c.PauseMs.duration())
	}
	sending.Wait()
	return object{"results": results}
}

func transact(client *taffrail.Client, c command) error {
	producer, _ := writers.LoadOrStore(c.Writer, client.NewTransactionalProducer(c.Group, taffrail.TransactionOptions{Name: c.Name}))
	if c.Fence {
		return producer.(*taffrail.TransactionalProducer).Fence(background)
	}
	err := producer.(*taffrail.TransactionalProducer).Transact(background, func(tx *taffrail.Transaction) error {
		for i, record := range toRecords(c) {
			if err := tx.Send(cmp.Or(c.Records[i].Topic, c.Topic), record); err != nil {
				return err
			}
		}
		if c.Abort {
			return taffrail.ErrAbort
		}
		return nil
	})
	if errors.Is(err, taffrail.ErrAbort) {
		return nil
	}
	return err
}

func read(client *taffrail.Client, c command) (object, error) {
	options := taffrail.ReadOptions{UntilEnd: true, Start: taffrail.AtOffset(c.Start)}
	if c.Start < 0 {
		options.Start = taffrail.LastRecords(-c.Start)
	}
	records := []object{}
	err := client.Read(background, c.Topic, options, func(_ context.Context, r *taffrail.Record) error {
		records = append(records, reported(r))
		return nil
	})
	return object{"records": records}, err
}

func newMember(client *taffrail.Client, c command) *member {
	options := []taffrail.ConsumerOption{taffrail.StaticMember("", c.RejoinTimeoutMs.duration())}
	if c.Manual {
		options = append(options, taffrail.ManualCommit())
	}
	if r := c.Retry; r != nil {
		options = append(options, taffrail.Retrying(taffrail.Retry{Attempts: r.Attempts, Backoff: r.BackoffMs.duration(), DeadLetter: r.DeadLetter}))
	}
	life, stop := context.WithCancel(background)
	return &member{client.NewConsumer([]string{c.Topic}, c.Group, options...), life, stop, make(chan struct{})}
}

func (m *member) carryOut(c command) error {
	isOwned := true
	switch c.Op {
	case "consume":
		if err := m.run(c); !errors.Is(err, context.Canceled) {
			return err
		}
	case "stop":
		m.stop()
	case "release":
		close(m.released)
	case "commit":
		return m.Commit(background)
	case "pause":
		isOwned = m.Pause(c.Topic, c.Partition)
	case "resume":
		isOwned = m.Resume(c.Topic, c.Partition)
	case "seek":
		isOwned = m.Seek(c.Topic, c.Partition, c.Offset)
	}
	if !isOwned {
		return errors.New("the member does not have the partition")
	}
	return nil
}

func (m *member) run(c command) error {
	handle := m.handler(c)
	if c.Output == "" {
		return m.Run(m.life, handle)
	}
	return m.RunTransactions(m.life, taffrail.TransactionOptions{Name: c.Name}, func(ctx context.Context, tx *taffrail.Transaction, records []taffrail.Record) error {
		for _, r := range records {
			if err := tx.Send(c.Output, taffrail.Record{Key: r.Key, Value: r.Value}); err != nil {
				return err
			}
			if handle(ctx, &r) != nil {
				return taffrail.ErrAbort
			}
		}
		return nil
	})
}

func (m *member) handler(c command) taffrail.Handler {
	hasFailed := false
	return func(ctx context.Context, r *taffrail.Record) error {
		report := func(event string) { emit(object{"event": event, "member": c.Member, "record": reported(r)}) }
		switch value := string(r.Value); {
		case value == "poison" || (value == "flaky" && !hasFailed):
			hasFailed = true
			report("failed")
			return errors.New("cannot handle this")
		case value == "hold" || c.HoldAll:
			report("held")
			<-m.released
		case value == "commit":
			if err := m.Commit(ctx); err != nil {
				return err
			}
		}
		time.Sleep(c.HandlerMs.duration())
		report("done")
		return nil
	}
}

func createAndDescribe(client *taffrail.Client, name string) (object, error) {
	created := client.CreateTopic(background, taffrail.NewTopic{Name: name, Partitions: 2, Config: map[string]string{"retention.ms": "3600000"}})
	added := client.AddPartitions(background, name, 3)
	topic, described := client.DescribeTopic(background, name)
	topics, listed := client.ListTopics(background)
	var names []string
	for _, each := range topics {
		names = append(names, each.GetTopic())
	}
	return object{"partitions": len(topic.GetPartitions()), "topics": names}, errors.Join(created, added, described, listed)
}

func resetAndDescribe(client *taffrail.Client, name string) (object, error) {
	reset := client.ResetGroup(background, name, name, taffrail.Latest())
	group, described := client.DescribeGroup(background, name)
	groups, listed := client.ListGroups(background)
	var offsets []int64
	var names []string
	for _, each := range group.GetPartitions() {
		offsets = append(offsets, each.GetPosition().GetPosition().GetOffset())
	}
	for _, each := range groups {
		names = append(names, each.GetGroupId())
	}
	return object{"offsets": offsets, "groups": names}, errors.Join(reset, described, listed)
}

// goroutines returns the stacks of all that the adapter has not started itself.
func goroutines() []string {
	dump, open := make([]byte, 1<<20), []string{}
	for stack := range strings.SplitSeq(string(dump[:runtime.Stack(dump, true)]), "\n\n") {
		if strings.Contains(stack, "created by ") && !strings.Contains(stack, "created by main.") {
			open = append(open, stack)
		}
	}
	return open
}
