# SPDX-License-Identifier: Apache-2.0
"""Prints the first values of a topic, read through gRPC. Arguments: broker, topic and count."""

import itertools
import sys

import taffrail

with taffrail.connect(sys.argv[1]) as client:
    for record in itertools.islice(client.consume(sys.argv[2], group="changes"), int(sys.argv[3])):
        print("tombstone" if record.value is None else record.value.decode())
