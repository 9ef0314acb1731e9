# SPDX-License-Identifier: Apache-2.0
"""Producer and member with kafka-python, as KafkaRestartIT describes them."""

import os
import sys
import threading

import kafka

BROKERS, TOPIC = sys.argv[1:]


def say(*words: object) -> None:
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def consume() -> None:
    for record in kafka.KafkaConsumer(
        TOPIC, bootstrap_servers=BROKERS, group_id=TOPIC, auto_offset_reset="earliest"
    ):
        say("read", record.partition, record.offset, record.key.decode(), record.value.decode())


threading.Thread(target=consume, daemon=True).start()
producer = kafka.KafkaProducer(bootstrap_servers=BROKERS)
for line in sys.stdin:
    key, value = line.split()
    result = producer.send(TOPIC, value.encode(), key.encode())
    result.add_callback(say, "sent", value).add_errback(say, "failed", value)
