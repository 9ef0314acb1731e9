# SPDX-License-Identifier: Apache-2.0
"""Worker of a queue, with handlers on threads or in tasks of asyncio."""

import asyncio
import collections
import contextlib
import contextvars
import functools
import time
from collections.abc import Callable, Iterator
from concurrent import futures
from typing import Protocol

from taffrail import _checks
from taffrail._calls import SLICE_SECONDS, Call, Work, check_function, perform, perform_async
from taffrail._connection import Connection
from taffrail._outage import LOG
from taffrail._outputs import Outputs
from taffrail._policy import RetryLater, WrongDelay, find
from taffrail._task_stream import TICK_SECONDS, Settler, TaskStream
from taffrail._tasks import Reject, Task, failed, task_of
from taffrail._waiting import Signal, Steps, in_thread, result_of, run, run_async, start_thread
from taffrail.v1 import queue_service_pb2 as wire

_MAX_CONCURRENCY = 1_000
_LOG_SECONDS = 5

# Worker whose `work` or handler runs the present code.
current: contextvars.ContextVar["Worker | None"] = contextvars.ContextVar("worker", default=None)


class Flag(Protocol):
    """An Event of threading or of asyncio."""

    def is_set(self) -> bool: ...


class Worker:
    """One call of `work`. It has no lock, so `stop` is safe in a signal handler."""

    def __init__(
        self,
        connection: Connection,
        outputs: Outputs,
        queue: str,
        handler: Callable[[Task], object],
        concurrency: int,
        stop: Flag | None,
        is_async: bool,
    ) -> None:
        self._queue = _checks.text("queue", queue)
        check_function("the handler", handler, is_async)
        _checks.integer("concurrency", concurrency, 1)
        if concurrency > _MAX_CONCURRENCY:
            raise ValueError(f"concurrency must be at most {_MAX_CONCURRENCY}: start more workers")
        if stop is not None and not callable(getattr(stop, "is_set", None)):
            raise TypeError(f"stop must be an Event, but is of type {type(stop).__name__}")
        connection.require_open()
        self.ended: futures.Future[None] = futures.Future()
        self.closes_client = False  # at its end, because `close` was called inside it
        self._handler, self._concurrency, self._flag = handler, concurrency, stop
        self._stream = TaskStream(connection, self._queue, concurrency)
        self._settler = Settler(connection, outputs, self._queue)
        self._waiting: collections.deque[wire.Task] = collections.deque()
        self._changed = Signal()
        self._resume = ""
        self._stopping = False
        self._error: BaseException | None = None
        self._failures, self._log_time = 0, 0.0

    def run(self) -> None:
        with self._running() as settled:
            runs = []
            try:
                if self._concurrency == 1:
                    self._serve()
                else:
                    for _ in range(self._concurrency):
                        serve = functools.partial(contextvars.copy_context().run, self._serve)
                        runs.append(in_thread(serve))
                    run(self._await(runs))
            except BaseException as error:  # such as Ctrl-C. A second one ends the waiting
                self._fail(error)
            run(self._finish(runs, settled))

    async def run_async(self) -> None:
        with self._running() as settled:
            tasks = [asyncio.create_task(self._serve_async()) for _ in range(self._concurrency)]
            try:
                await asyncio.wait(tasks)
            except asyncio.CancelledError as error:
                self._fail(error)
                for task in tasks:
                    task.cancel()
                await asyncio.wait(tasks)
            await run_async(self._finish([], settled))

    @contextlib.contextmanager
    def _running(self) -> Iterator[futures.Future[None]]:
        token = current.set(self)
        start_thread("tasks", self._read)
        start_thread("watch", self._watch)
        try:
            yield in_thread(lambda: self._settler.run(self._fail))
        finally:
            self._stream.close()
            self._settler.finish()
            current.reset(token)
            self.ended.set_result(None)
        if self._error:
            raise self._error

    def _await(self, runs: list[futures.Future[None]]) -> Steps[None]:
        for each in runs:
            yield from result_of(each)

    def _finish(
        self, runs: list[futures.Future[None]], settled: futures.Future[None]
    ) -> Steps[None]:
        yield from self._await(runs)
        self._settler.finish()
        yield from result_of(settled)

    # Handlers

    def _serve(self) -> None:
        begun: list[wire.Task] = []
        try:
            perform(self._work(begun))
        except BaseException as error:
            self._abort(begun, error)

    async def _serve_async(self) -> None:
        begun: list[wire.Task] = []
        try:
            await perform_async(self._work(begun), SLICE_SECONDS / self._concurrency)
        except BaseException as error:
            self._abort(begun, error)

    def _work(self, begun: list[wire.Task]) -> Work[None]:
        """Does one task after the other. `begun` has the one that lacks its outcome."""
        while True:
            wait = self._changed.wait()
            if self._flag and self._flag.is_set():
                self.stop()
            if self._stopping:
                return
            try:
                begun.append(self._waiting.popleft())
            except IndexError:
                yield wait
                continue
            yield (call := Call(self._handler, task_of(begun[0])))
            if wrong := find(WrongDelay, call.error):
                raise wrong
            if call.result is Reject or isinstance(call.result, Reject):
                raise TypeError("a handler has returned Reject. Raise it instead")
            task = begun.pop()
            if call.error is None:
                self._settler.add(wire.SettleRequest(done=[task.id]))
            else:
                self._settler.add(failed(task.id, call.error))
                self._log(task, call.error)

    def _abort(self, begun: list[wire.Task], error: BaseException) -> None:
        """Ends the worker. The attempt counts unless the record is surely not at fault."""
        self._fail(error)
        for task in begun:
            if isinstance(error, KeyboardInterrupt | asyncio.CancelledError | TypeError):
                self._settler.add(wire.SettleRequest(release=[task.id]))
            else:
                self._settler.add(failed(task.id, RuntimeError(f"the worker ended: {error!r}")))

    def _log(self, task: wire.Task, error: Exception) -> None:
        if find(RetryLater, error):
            return
        self._failures += 1
        if time.monotonic() >= self._log_time:
            self._log_time = time.monotonic() + _LOG_SECONDS
            place = f"{task.topic}-{task.partition}@{task.record.offset}"
            message = "queue %s: attempt %d for %s failed; failed attempts so far: %d"
            LOG.warning(message, self._queue, task.attempt, place, self._failures, exc_info=error)

    # The stream

    def _read(self) -> None:
        try:
            self._stream.run(self._receive, self._release)
        except BaseException as error:
            self._fail(error)

    def _watch(self) -> None:

        while not self.ended.done():
            if self._flag and self._flag.is_set():
                self.stop()
            self._stream.tick()
            time.sleep(TICK_SECONDS)

    def _receive(self, response: wire.WorkResponse) -> None:
        self._resume = response.resume
        if response.lost:
            self._release()
        self._waiting.extend(response.tasks)
        if self._stopping:
            self._release()
        elif response.tasks:
            self._changed.notify()

    def _release(self) -> None:
        """Returns the tasks that no handler has begun."""
        with contextlib.suppress(IndexError):
            while True:
                self._settler.add(wire.SettleRequest(release=[self._waiting.popleft().id]))

    # The end

    def _fail(self, error: BaseException) -> None:
        self._error = self._error or error
        self.stop()

    def stop(self) -> None:
        """Lets no further task begin."""
        if self._resume and not self._stopping:
            self._settler.add(wire.SettleRequest(stop=self._resume))
        self._stopping = True
        self._release()
        self._changed.notify()
