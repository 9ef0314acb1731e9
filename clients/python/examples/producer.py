# SPDX-License-Identifier: Apache-2.0
"""Stores each line of stdin once and in order, also while brokers fail:

python producer.py HOST:PORT[,HOST:PORT...] TOPIC <FILE
"""

import sys

import taffrail

with taffrail.connect(sys.argv[1]) as client:  # its end waits for all lines, and raises failures
    for line in sys.stdin.buffer:
        client.send(sys.argv[2], line.rstrip(b"\n"), key="stdin")  # one key, so one partition
