# SPDX-License-Identifier: Apache-2.0
"""Prints the records of a topic, and shares them with all other consumers of the same group:

python consumer.py HOST:PORT[,HOST:PORT...] TOPIC GROUP
"""

import signal
import sys

import taffrail

with taffrail.connect(sys.argv[1]) as client:
    consumer = client.consume(sys.argv[2], group=sys.argv[3])
    signal.signal(signal.SIGTERM, lambda *_: consumer.stop())  # finishes the current record
    for record in consumer:
        print((record.value or b"").decode(errors="replace"), flush=True)
