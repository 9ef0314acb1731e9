# SPDX-License-Identifier: Apache-2.0
"""Parts of the Python adapter that producers and members share."""

import asyncio
import base64
import inspect
import json
import sys
import threading
import time

IS_ASYNC = sys.argv[1] == "asyncio"

printing = threading.Lock()


def emit(**line):
    with printing:
        print(json.dumps(line, default=lambda data: base64.b64encode(data).decode()), flush=True)


# Both styles share these coroutines. With threads, they never suspend.


async def done(result):
    return await result if inspect.isawaitable(result) else result


async def sleep(seconds):
    await done(asyncio.sleep(seconds) if IS_ASYNC else time.sleep(seconds))


def at_once(coroutine):
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value


class HandlerError(ValueError):
    pass


async def in_transaction(producer, work):
    if IS_ASYNC:
        async with producer.transaction() as transaction:
            await work(transaction)
    else:
        with producer.transaction() as transaction:
            await work(transaction)
