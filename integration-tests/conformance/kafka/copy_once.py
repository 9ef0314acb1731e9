# SPDX-License-Identifier: Apache-2.0
"""Copies the topic "in" to "out" exactly once, and aborts every tenth transaction on purpose.

The arguments are the brokers and the request timeout in milliseconds. Any other error ends it.
"""

import atexit
import itertools
import sys
import time
from collections.abc import Callable

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer

COMMON = {"bootstrap.servers": sys.argv[1], "socket.timeout.ms": int(sys.argv[2])}

# librdkafka can wait for a coordinator that has left the cluster until any connection changes.
producer = Producer({**COMMON, "transactional.id": "copy", "connections.max.idle.ms": 10_000})
consumer = Consumer(
    {
        **COMMON,
        "group.id": "copy",
        "group.protocol": "consumer",
        "group.instance.id": "only",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)


def patiently(step: Callable[[], object]) -> None:
    while True:
        try:
            step()
            return
        except KafkaException as failure:
            error = failure.args[0]
            if not error.retriable() and error.code() != KafkaError._TIMED_OUT:
                raise


def send_offsets() -> None:
    positions = consumer.position(consumer.assignment())
    began = time.monotonic()
    try:
        producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), 15)
    finally:
        if (seconds := time.monotonic() - began) > 5:
            print(f"the offsets took {seconds:.0f} s", flush=True)


def rewind() -> None:
    for position in consumer.committed(consumer.assignment()):
        if position.offset < 0:
            position.offset = OFFSET_BEGINNING
        consumer.seek(position)


def abort() -> None:
    patiently(producer.abort_transaction)
    patiently(rewind)


patiently(producer.init_transactions)
consumer.subscribe(["in"])
atexit.register(consumer.close)
for number in itertools.count():
    received = consumer.consume(100, 0.1)
    if fatal := [each.error() for each in received if each.error() and each.error().fatal()]:
        raise KafkaException(fatal[0])
    messages = [each for each in received if each.error() is None]
    if not messages:
        continue
    producer.begin_transaction()
    try:
        for message in messages:
            producer.produce("out", message.value(), message.key())
        send_offsets()
        if number % 10 == 0:
            producer.flush()
            abort()
        else:
            patiently(producer.commit_transaction)
    except KafkaException as failure:
        if not failure.args[0].txn_requires_abort():
            raise
        print(failure, flush=True)
        abort()
