# SPDX-License-Identifier: Apache-2.0
"""Prints the records of a topic. When it is started again, it continues where it stopped:

python consumer.py HOST:PORT[,HOST:PORT...] TOPIC POSITION_FILE
"""

import itertools
import logging
import os
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

import grpc
from google.protobuf import json_format
from taffrail.v1 import log_service_pb2 as api
from taffrail.v1.log_service_pb2_grpc import LogServiceStub

# Without pings, a client may wait for hours for a broker whose machine has failed.
KEEPALIVE = [("grpc.keepalive_time_ms", 20_000), ("grpc.keepalive_timeout_ms", 10_000)]
# After these errors a retry is useless, for example because the topic no longer exists.
FINAL = (
    grpc.StatusCode.INVALID_ARGUMENT,
    grpc.StatusCode.NOT_FOUND,
    grpc.StatusCode.OUT_OF_RANGE,
    grpc.StatusCode.ABORTED,
    grpc.StatusCode.DATA_LOSS,
    grpc.StatusCode.UNIMPLEMENTED,
)


def load(file: Path, topic: str, partition: int) -> api.FetchOpen:
    """Returns the request that continues at the saved position, or else at the first record."""
    if file.exists():
        saved = json_format.Parse(file.read_text(), api.FetchOpen())
        if (saved.topic, saved.partition) != (topic, partition):
            sys.exit(f"{file} is for partition {saved.partition} of the topic {saved.topic}")
        return saved
    start = api.StartPosition(anchor=api.ANCHOR_EARLIEST)
    return api.FetchOpen(
        topic=topic, partition=partition, start=start, delivery=api.DELIVERY_RECORDS
    )


def save(opening: api.FetchOpen, file: Path) -> None:
    """Replaces the whole file at once, so that a crash cannot leave half of it."""
    new = file.with_name(file.name + ".new")
    with new.open("w") as output:
        output.write(json_format.MessageToJson(opening))
        output.flush()
        os.fsync(output.fileno())
    new.replace(file)


def consume(
    brokers: Sequence[str],
    topic: str,
    file: Path,
    process: Callable[[Iterable[api.ConsumedRecord]], None],
    partition: int = 0,
) -> None:
    """Processes records as they arrive. Does not return.

    If this program dies between process() and save(), the next start processes the same records
    again. Where that matters, store the position together with the results, in one transaction.
    """
    opening = load(file, topic, partition)
    for broker in itertools.cycle(brokers):  # each forwards the records of the partition's leader
        try:
            with grpc.insecure_channel(broker, KEEPALIVE) as channel:
                request = api.FetchRequest(open=opening)
                for answer in LogServiceStub(channel).Fetch(iter([request])):
                    if answer.HasField("opened"):
                        opening.topic_id = answer.opened.topic_id  # not a new topic with this name
                        opening.leader_epoch = answer.opened.leader_epoch  # not an older leader
                    if answer.records:
                        process(answer.records)
                        opening.start.position.CopyFrom(answer.next)
                        save(opening, file)
        except grpc.RpcError as error:
            if error.code() in FINAL:
                raise
            logging.warning("%s; reading on at the next broker", error.details())
            time.sleep(0.2)


def print_values(records: Iterable[api.ConsumedRecord]) -> None:
    for record in records:
        sys.stdout.buffer.write(record.value + b"\n")
    sys.stdout.flush()


if __name__ == "__main__":
    consume(sys.argv[1].split(","), sys.argv[2], Path(sys.argv[3]), print_values)
