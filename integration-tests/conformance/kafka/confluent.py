# SPDX-License-Identifier: Apache-2.0
"""Uses the gateway with confluent-kafka. The argument is its address."""

import sys
import time

from confluent_kafka import Consumer, KafkaException, Producer, ShareConsumer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

COMMON = {"bootstrap.servers": sys.argv[1]}
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
HEADERS = [("empty", b""), ("none", None)]
COUNT = 2_000


def produce(topic: str) -> None:
    failures = []
    settings = {**COMMON, "on_delivery": lambda failure, _message: failures.append(failure)}
    for codec in CODECS:
        failures.clear()
        producer = Producer({**settings, "enable.idempotence": True, "compression.type": codec})
        for number in range(COUNT):
            value = f"{codec} {number}"
            producer.produce(topic, value, value, headers=HEADERS)
        assert producer.flush(60) == 0 and failures == [None] * COUNT, set(failures)


def consume(topic: str, strategy: str) -> None:
    """Reads with two members, of which the second joins later."""
    settings = {
        **COMMON,
        "group.id": f"{topic}-{strategy}",
        "auto.offset.reset": "earliest",
        "partition.assignment.strategy": strategy,
        "heartbeat.interval.ms": 200,
        "check.crcs": True,
    }
    members, values = [], []
    end = time.monotonic() + 120
    while len(values) < COUNT * len(CODECS) or [len(m.assignment()) for m in members] != [2, 2]:
        assert time.monotonic() < end, len(values)
        if not members or (values and len(members) == 1):
            members.append(Consumer(settings))
            members[-1].subscribe([topic])
        for member in members:
            for message in member.consume(100, 0.05):
                assert message.error() is None, message.error()
                assert message.key() == message.value() and message.headers() == HEADERS
                values.append(message.value())
    for member in members:
        member.close()
    assert len(set(values)) == COUNT * len(CODECS)
    reader = Consumer(settings)
    committed = reader.committed([TopicPartition(topic, number) for number in range(4)], 30)
    assert sum(each.offset for each in committed) == COUNT * len(CODECS), committed
    reader.close()


def member_fails_for_good(member: ShareConsumer, request: str) -> None:
    member.subscribe(["confluent"])
    try:
        message = member.poll(30)
        assert message, f"{request} has neither worked nor failed"
        error = message.error()
    except KafkaException as refusal:
        error = refusal.args[0]
    assert f"{request} fatal error" in str(error), error


admin = AdminClient(COMMON)
admin.create_topics([NewTopic("confluent", 4)])["confluent"].result()
produce("confluent")
consume("confluent", "range")
consume("confluent", "cooperative-sticky")
newer = {**COMMON, "group.id": "newer"}
member_fails_for_good(ShareConsumer(newer), "ShareGroupHeartbeat")
admin.delete_topics(["confluent"])["confluent"].result()
