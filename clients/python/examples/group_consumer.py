# SPDX-License-Identifier: Apache-2.0
"""Member of a group with nothing but generated stubs, as a model for languages without a package:

python group_consumer.py HOST:PORT TOPIC GROUP
"""

import queue
import random
import sys
import time
from collections.abc import Callable

import grpc

from taffrail.v1 import group_service_pb2 as api
from taffrail.v1 import log_service_pb2 as log
from taffrail.v1.group_service_pb2_grpc import GroupServiceStub

# Without pings, a client may wait for hours for a broker whose machine has failed.
KEEPALIVE = [("grpc.keepalive_time_ms", 20_000), ("grpc.keepalive_timeout_ms", 10_000)]


def consume(
    broker: str, topic: str, group: str, process: Callable[[log.ConsumedRecord], None]
) -> None:
    """Processes records as they arrive. Does not return.

    If this program dies between process() and the commit, another consumer of the group processes
    the same records again. The broker delivers about two seconds of work ahead. If one record can
    take longer than that, set max_uncommitted_records=1 in ConsumeOpen.

    To continue when a broker fails or is cut off, name all brokers: ipv4:ADDRESS:PORT,...
    """
    member = api.Membership(group_id=group, topics=[topic])
    stub = GroupServiceStub(grpc.insecure_channel(broker, KEEPALIVE))
    while True:
        requests: queue.SimpleQueue[api.ConsumeRequest | None] = queue.SimpleQueue()
        requests.put(api.ConsumeRequest(open=api.ConsumeOpen(membership=member)))
        try:
            for response in stub.Consume(iter(requests.get, None)):
                if response.HasField("joined"):
                    member.member_id = response.joined.member_id
                for record in response.records:
                    process(record)
                if response.HasField("next"):
                    requests.put(api.ConsumeRequest(commits=[response.next]))
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.UNAVAILABLE:
                raise
            time.sleep(random.uniform(0, 0.2))  # so that many consumers do not return at once
        finally:
            requests.put(None)


def print_value(record: log.ConsumedRecord) -> None:
    sys.stdout.buffer.write(record.value + b"\n")
    sys.stdout.flush()


if __name__ == "__main__":
    consume(sys.argv[1], sys.argv[2], sys.argv[3], print_value)
