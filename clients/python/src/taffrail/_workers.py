# SPDX-License-Identifier: Apache-2.0
"""Threads and tasks for concurrent handlers."""

import asyncio
import contextvars
import queue
import threading

from taffrail._calls import SLICE_SECONDS, perform, perform_async
from taffrail._dispatcher import Dispatcher
from taffrail._waiting import start_thread


class Threads:
    """Pool that grows on demand. ThreadPoolExecutor refuses work once the main thread has ended."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._count = 0
        self._idle = threading.Semaphore(0)
        self._orders: queue.Queue[contextvars.Context | None] = queue.Queue()

    def spawn(self, dispatcher: Dispatcher) -> None:
        self._orders.put(contextvars.copy_context())
        if not self._idle.acquire(blocking=False) and self._count < self._limit:
            self._count += 1
            start_thread("handler", lambda: self._serve(dispatcher))

    def _serve(self, dispatcher: Dispatcher) -> None:
        while (context := self._orders.get()) is not None:
            try:
                context.run(perform, dispatcher.work())
            except BaseException as error:  # also sys.exit() in a handler
                dispatcher.fail(error)
            self._idle.release()

    def close(self) -> None:
        for _ in range(self._count):
            self._orders.put(None)


class Tasks:
    def __init__(self, limit: int) -> None:
        self._slice_seconds = SLICE_SECONDS / limit  # they all run before another task's next step
        self._tasks: set[asyncio.Task[None]] = set()
        self._is_cancelled = False

    def spawn(self, dispatcher: Dispatcher) -> None:
        # An eager task factory would run the handler here, under the lock.
        task = asyncio.Task(self._serve(dispatcher), name="taffrail-handler")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _serve(self, dispatcher: Dispatcher) -> None:
        try:
            await perform_async(dispatcher.work(), self._slice_seconds, lambda: self._is_cancelled)
        except BaseException as error:  # the caller raises it
            dispatcher.fail(error)

    def cancel(self) -> None:
        self._is_cancelled = True
        for task in self._tasks:
            task.cancel()
