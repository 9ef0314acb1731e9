# SPDX-License-Identifier: Apache-2.0
"""Waits that serve both threads and asyncio.

An operation that waits is a generator. It yields a future and the longest time to wait for it, and
checks its condition again afterwards. `run` and `run_async` drive such a generator.
"""

import asyncio
import contextlib
import os
import threading
from collections.abc import Callable, Generator
from concurrent import futures
from typing import Any, TypeAlias, TypeVar, cast

T = TypeVar("T")
Wait: TypeAlias = tuple[futures.Future[Any], float]
Steps: TypeAlias = Generator[Wait, None, T]

TICK = 1.0  # seconds after which every wait looks at its condition again


class Signal:
    """Source of futures that complete at the next change. The owner's lock guards it."""

    __slots__ = ("_next",)

    def __init__(self) -> None:
        self._next: futures.Future[None] | None = None

    def wait(self, seconds: float = TICK) -> Wait:
        waiting = self._next or futures.Future()
        self._next = waiting
        return waiting, min(seconds, TICK)

    def notify(self) -> None:
        waiting, self._next = self._next, None
        if waiting:
            waiting.set_result(None)


class Process:
    """Count of forks. Threads and gRPC's connections do not exist in a child process."""

    forks = 0

    @classmethod
    def count_fork(cls) -> None:
        cls.forks += 1

    @classmethod
    def require(cls, forks: int) -> None:
        if forks != cls.forks:
            raise RuntimeError(
                "this client was created before fork(): connect in the child instead"
            )


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=Process.count_fork)


def start_thread(name: str, task: Callable[[], None]) -> threading.Thread:
    thread = threading.Thread(target=task, name=f"taffrail-{name}", daemon=True)
    thread.start()
    return thread


def in_thread(task: Callable[[], T]) -> futures.Future[T]:
    outcome: futures.Future[T] = futures.Future()

    def complete() -> None:
        try:
            outcome.set_result(task())
        except Exception as error:
            outcome.set_exception(error)

    start_thread("call", complete)
    return outcome


def result_of(future: futures.Future[T]) -> Steps[T]:
    while not future.done():
        yield future, TICK
    return future.result()


def block(wait: Wait) -> None:
    with contextlib.suppress(futures.TimeoutError):
        wait[0].exception(max(0, wait[1]))


def run(steps: Steps[T]) -> T:
    try:
        while True:
            block(next(steps))
    except StopIteration as end:
        return cast(T, end.value)
    finally:
        steps.close()  # after Ctrl-C, the operation cleans up at once


async def run_async(steps: Steps[T]) -> T:
    try:
        while True:
            await _pass(*next(steps))
    except StopIteration as end:
        return cast(T, end.value)
    finally:
        steps.close()


async def _pass(future: futures.Future[Any], seconds: float) -> None:
    """Waits without asyncio.wrap_future, which would cancel a future that other tasks share."""
    loop = asyncio.get_running_loop()
    over = asyncio.Event()

    def wake(_: object) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(over.set)

    future.add_done_callback(wake)
    timer = loop.call_later(seconds, over.set)
    try:
        await over.wait()
    finally:
        timer.cancel()
