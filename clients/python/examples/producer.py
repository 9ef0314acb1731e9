# SPDX-License-Identifier: Apache-2.0
"""Appends each line of the standard input to a topic, exactly once in each run:

python producer.py HOST:PORT[,HOST:PORT...] TOPIC <FILE
"""

import itertools
import logging
import queue
import sys
import time
from collections.abc import Iterator, Sequence

import grpc
from taffrail.v1 import log_service_pb2 as api
from taffrail.v1.log_service_pb2_grpc import LogServiceStub

# Without pings, a client may wait for hours for a broker whose machine has failed.
KEEPALIVE = [("grpc.keepalive_time_ms", 20_000), ("grpc.keepalive_timeout_ms", 10_000)]
# After these errors a retry is useless. After all others, the next broker gets the request again.
FINAL = (
    grpc.StatusCode.INVALID_ARGUMENT,
    grpc.StatusCode.NOT_FOUND,
    grpc.StatusCode.FAILED_PRECONDITION,
    grpc.StatusCode.UNIMPLEMENTED,
)


class Producer:
    """Appends records to one partition. Not thread-safe. Create a new one after an exception."""

    def __init__(self, brokers: Sequence[str], topic: str, partition: int = 0) -> None:
        self._brokers = itertools.cycle(brokers)  # each forwards records to the partition's leader
        self._open = api.ProduceOpen(topic=topic, partition=partition)
        self._sequence = 0  # of the next record; the broker uses it to detect duplicates
        self._requests: queue.SimpleQueue[api.ProduceRequest | None] = queue.SimpleQueue()
        self._answers: Iterator[api.ProduceResponse] | None = None

    def send(self, values: Sequence[bytes]) -> None:
        """Appends records. Returns when all in-sync replicas have stored them."""
        records = [api.NewRecord(value=value) for value in values]
        request = api.ProduceRequest(records=records, base_sequence=self._sequence)
        while True:
            try:
                self._answers = self._answers or self._connect()
                self._requests.put(request)
                if any(answer.acks for answer in self._answers):
                    self._sequence = (self._sequence + len(records)) % 2**31
                    return
            except grpc.RpcError as error:
                if error.code() in FINAL or "REQUEST_TOO_LARGE" in str(error.trailing_metadata()):
                    raise
                logging.warning("%s; sending again", error.details())
            self._answers = None
            time.sleep(0.2)

    def _connect(self) -> Iterator[api.ProduceResponse]:
        self._requests.put(None)  # ends the previous stream
        self._channel = grpc.insecure_channel(next(self._brokers), KEEPALIVE)
        log = LogServiceStub(self._channel)
        if not self._open.producer_id:
            identity = log.InitProducer(api.InitProducerRequest(), timeout=10)
            self._open.producer_id = identity.producer_id
            self._open.producer_epoch = identity.producer_epoch
        self._requests = queue.SimpleQueue()
        self._requests.put(api.ProduceRequest(open=self._open))
        answers: Iterator[api.ProduceResponse] = log.Produce(iter(self._requests.get, None))
        return answers


if __name__ == "__main__":
    producer = Producer(sys.argv[1].split(","), topic=sys.argv[2])
    for line in sys.stdin.buffer:  # many records in one call of send() are much faster
        producer.send([line.rstrip(b"\n")])
