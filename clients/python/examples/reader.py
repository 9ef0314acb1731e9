# SPDX-License-Identifier: Apache-2.0
"""Prints all records of a topic once, and waits for more:

python reader.py HOST:PORT[,HOST:PORT...] TOPIC
"""

import sys

import taffrail

with taffrail.connect(sys.argv[1]) as client:
    for record in client.read(sys.argv[2]):
        print((record.value or b"").decode(errors="replace"), flush=True)
