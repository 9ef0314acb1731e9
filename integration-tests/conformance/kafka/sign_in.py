# SPDX-License-Identifier: Apache-2.0
"""Signs in by each mechanism of confluent-kafka and kafka-python, and writes to the topic invoices.

The argument is an address. The working directory has the files of docs/install/users.md.
"""

import sys
from pathlib import Path

from confluent_kafka import Producer
from kafka import KafkaConsumer, KafkaProducer

ADDRESS = sys.argv[1]
USER, PASSWORD = Path("billing.token").read_text().strip().split(":")


def with_confluent(mechanism: str) -> None:
    settings = {"bootstrap.servers": ADDRESS, "ssl.ca.location": "secrets/ca.pem"}
    if mechanism == "certificate":
        settings["security.protocol"] = "SSL"
        settings["ssl.certificate.location"] = "secrets/alice.pem"
        settings["ssl.key.location"] = "secrets/alice.key"
    else:
        settings["security.protocol"] = "SASL_SSL"
        settings["sasl.mechanism"] = mechanism
        settings["sasl.username"] = USER
        settings["sasl.password"] = PASSWORD
    producer = Producer(settings)
    producer.produce("invoices", f"confluent-kafka {mechanism}")
    assert producer.flush(60) == 0


def with_kafka_python(mechanism: str) -> None:
    settings = {"bootstrap_servers": ADDRESS, "ssl_cafile": "secrets/ca.pem"}
    if mechanism == "certificate":
        settings["security_protocol"] = "SSL"
        settings["ssl_certfile"] = "secrets/alice.pem"
        settings["ssl_keyfile"] = "secrets/alice.key"
    else:
        settings["security_protocol"] = "SASL_SSL"
        settings["sasl_mechanism"] = mechanism
        settings["sasl_plain_username"] = USER
        settings["sasl_plain_password"] = PASSWORD
    producer = KafkaProducer(acks="all", **settings)
    producer.send("invoices", f"kafka-python {mechanism}".encode()).get(60)
    producer.close()
    if mechanism == "SCRAM-SHA-512":
        member = KafkaConsumer("orders", group_id=USER, auto_offset_reset="earliest", **settings)
        assert next(member).value == b"hello"
        member.close()


for each in ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "certificate"]:
    with_confluent(each)
    with_kafka_python(each)
