// SPDX-License-Identifier: Apache-2.0

// Producer and member with Sarama or kafka-go, as KafkaRestartIT describes them.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
)

var brokers, topic = strings.Split(os.Args[1], ","), os.Args[2]

func main() {
	start := startKafkaGo
	if topic == "sarama" {
		start = startSarama
	}
	send := start()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		key, value, _ := strings.Cut(lines.Text(), " ")
		go func() {
			if err := send(key, value); err != nil {
				fmt.Println("failed", value, err)
			} else {
				fmt.Println("sent", value)
			}
		}()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func startKafkaGo() func(key, value string) error {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, Topic: topic, GroupID: topic})
	go func() {
		for {
			record, err := reader.FetchMessage(context.Background())
			if err == nil {
				fmt.Println("read", record.Partition, record.Offset, string(record.Key), string(record.Value))
				err = reader.CommitMessages(context.Background(), record)
			}
			if err != nil {
				log.Println(err)
			}
		}
	}()
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic}
	return func(key, value string) error {
		return writer.WriteMessages(context.Background(), kafka.Message{Key: []byte(key), Value: []byte(value)})
	}
}

type member struct{}

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		fmt.Println("read", record.Partition, record.Offset, string(record.Key), string(record.Value))
		session.MarkMessage(record, "")
	}
	return nil
}

func startSarama() func(key, value string) error {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group := must(sarama.NewConsumerGroup(brokers, topic, config))
	go func() {
		for range time.Tick(100 * time.Millisecond) {
			log.Println(group.Consume(context.Background(), []string{topic}, member{}))
		}
	}()
	producer := must(sarama.NewSyncProducer(brokers, nil))
	return func(key, value string) error {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(value)})
		return err
	}
}
