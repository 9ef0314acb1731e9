// SPDX-License-Identifier: Apache-2.0

// Measures a Go client. ClientSpeed.java describes the arguments and the output.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"taffrail.io/api/taffrail"
)

var (
	library, mode, address, topic = os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	size, count                   = must(strconv.Atoi(os.Args[5])), must(strconv.Atoi(os.Args[6]))
	ctx                           = context.Background()
	began                         = time.Now()
	seen                          int
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func mark() {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	pages := must(strconv.Atoi(strings.Fields(string(must(os.ReadFile("/proc/self/statm"))))[1]))
	fmt.Println(time.Since(began).Seconds(), float64(usage.Utime.Nano()+usage.Stime.Nano())/1e9, pages*4096)
}

func produce(send func(key, value []byte), flush func(context.Context) error) {
	keys, value := make([][]byte, 10_000), make([]byte, size)
	must(rand.Read(value))
	for i := range keys {
		keys[i] = fmt.Appendf(nil, "customer-%d", i)
	}
	for i := 1; i <= count; i++ {
		if send(keys[i%len(keys)], value); i == count/5 || i == count {
			check(flush(ctx))
			mark()
		}
	}
}

func consumed(value []byte) {
	if seen += len(value) / size; seen == count/5 || seen == count {
		mark()
	}
}

func withTaffrail() {
	client := must(taffrail.Connect(ctx, address))
	defer client.Close(ctx)
	if mode == "produce" {
		done := func(_ taffrail.Stored, err error) { check(err) }
		produce(func(key, value []byte) {
			check(client.SendAsync(ctx, topic, taffrail.Record{Key: key, Value: value}, done))
		}, client.Flush)
		return
	}
	check(client.Consume(ctx, topic, topic, func(_ context.Context, record *taffrail.Record) error {
		if mode == "forward" {
			check(client.SendAsync(ctx, os.Args[7], taffrail.Record{Key: record.Key, Value: record.Value}, nil))
		}
		if consumed(record.Value); seen == count {
			return taffrail.ErrStop
		}
		return nil
	}))
}

func withFranz() {
	if mode == "produce" {
		client := must(kgo.NewClient(kgo.SeedBrokers(address), kgo.ProducerLinger(5*time.Millisecond),
			kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MaxBufferedRecords(1<<20), kgo.MaxBufferedBytes(32<<20)))
		defer client.Close()
		done := func(_ *kgo.Record, err error) { check(err) }
		produce(func(key, value []byte) { client.Produce(ctx, &kgo.Record{Topic: topic, Key: key, Value: value}, done) }, client.Flush)
		return
	}
	client := must(kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic)))
	defer client.Close()
	for seen < count {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) { consumed(record.Value) })
	}
}

func main() {
	map[string]func(){"taffrail": withTaffrail, "franz-go": withFranz}[library]()
}
