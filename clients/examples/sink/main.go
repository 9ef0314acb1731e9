// SPDX-License-Identifier: Apache-2.0

// Sink copies the topic "orders" into PostgreSQL, and stores each record once. It keeps its positions
// in the database, and changes them in the same transaction as the rows.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"taffrail.io/api/taffrail"
)

const (
	topic   = "orders"
	timeout = 10 * time.Second
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL")) // connects at its first use
	if err != nil {
		return err
	}
	defer pool.Close()
	client, err := taffrail.Connect(ctx, "", taffrail.WithoutWaiting())
	if err != nil {
		return err
	}

	db := database{pool}
	consumer := client.NewConsumer([]string{topic}, "sink", taffrail.OnAssigned(db.positions))
	err = consumer.ProcessBatches(ctx, taffrail.BatchOptions{MaxRecords: 500, MaxWait: time.Second}, db.store)
	if ctx.Err() != nil {
		err = nil // the next member repeats a list that the signal has interrupted
	}
	closing, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return errors.Join(err, client.Close(closing))
}

type database struct{ *pgxpool.Pool }

// positions returns the offsets at which new partitions start. Each repeats its last stored record, so
// that storePartition can compare it.
func (db database) positions(ctx context.Context, partitions []taffrail.TopicPartition) (map[taffrail.TopicPartition]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	starts := map[taffrail.TopicPartition]int64{}
	for _, each := range partitions {
		var next int64
		err := db.QueryRow(ctx, `SELECT next_offset FROM positions WHERE topic = $1 AND partition_id = $2`, topic, each.Partition).Scan(&next)
		if err != nil && !errors.Is(err, pgx.ErrNoRows) {
			log.Print("waiting for the database: ", err)
			return nil, taffrail.RetryLater(time.Second)
		}
		starts[each] = max(next-1, 0)
	}
	return starts, nil
}

// store writes a list in one transaction. After an error, the consumer passes the list again.
func (db database) store(ctx context.Context, records []taffrail.Record) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	byPartition := map[int32][]taffrail.Record{}
	for _, r := range records {
		byPartition[r.Partition] = append(byPartition[r.Partition], r)
	}
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		// A frozen member must not keep its locks.
		if _, err := tx.Exec(ctx, `SET LOCAL idle_in_transaction_session_timeout = '10s'; SET LOCAL statement_timeout = '10s'`); err != nil {
			return err
		}
		for _, partition := range slices.Sorted(maps.Keys(byPartition)) { // one order of locks avoids deadlocks
			if err := storePartition(ctx, tx, partition, byPartition[partition]); err != nil {
				return err
			}
		}
		return nil
	})
}

// storePartition locks the position, and leaves out the records below it. They were stored by another
// member, or by an earlier attempt whose COMMIT got no answer. If the table has another order at
// such an offset, the log has reused it, and the sink does not go on.
func storePartition(ctx context.Context, tx pgx.Tx, partition int32, records []taffrail.Record) error {
	var next int64
	err := tx.QueryRow(ctx, `
		INSERT INTO positions (topic, partition_id, next_offset) VALUES ($1, $2, 0)
		ON CONFLICT (topic, partition_id) DO UPDATE SET next_offset = positions.next_offset
		RETURNING next_offset`, topic, partition).Scan(&next)
	if err != nil {
		return err
	}
	var batch pgx.Batch
	for _, r := range records {
		var order struct {
			ID       int64  `json:"id"`
			Customer string `json:"customer"`
		}
		if err := json.Unmarshal(r.Value, &order); err != nil {
			return fmt.Errorf("offset %d of partition %d is no order: %w", r.Offset, partition, err)
		}
		if r.Offset < next {
			batch.Queue(`SELECT FROM orders WHERE (id, customer, partition_id, record_offset) = ($1, $2, $3, $4)`,
				order.ID, order.Customer, partition, r.Offset).Exec(func(found pgconn.CommandTag) error {
				if found.RowsAffected() == 0 {
					return fmt.Errorf("offset %d of partition %d is not the stored order; if the topic was created again or truncated, correct the table positions and restart", r.Offset, partition)
				}
				return nil
			})
			continue
		}
		batch.Queue(`INSERT INTO orders (id, customer, partition_id, record_offset) VALUES ($1, $2, $3, $4)`, order.ID, order.Customer, partition, r.Offset)
		next = r.Offset + 1
	}
	batch.Queue(`UPDATE positions SET next_offset = $3 WHERE topic = $1 AND partition_id = $2`, topic, partition, next)
	return tx.SendBatch(ctx, &batch).Close()
}
