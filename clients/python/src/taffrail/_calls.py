# SPDX-License-Identifier: Apache-2.0
"""Calls of the application's functions, from operations that serve both threads and asyncio.

Such an operation yields a Call besides the waits of `_waiting`, and then finds the outcome in it.
"""

import asyncio
import inspect
import time
from collections.abc import Callable, Generator
from concurrent import futures
from typing import Any, TypeAlias, TypeVar, cast

from taffrail._waiting import Steps, Wait, block, result_of, run_async

T = TypeVar("T")

SLICE_SECONDS = 0.01  # after which a task gives way to the others


class Call:
    __slots__ = ("argument", "error", "function", "result")

    def __init__(self, function: Callable[[Any], object], argument: object) -> None:
        self.function, self.argument = function, argument
        self.result: object = None
        self.error: Exception | None = None


Work: TypeAlias = Generator[Wait | Call, None, T]


def check_function(name: str, function: object, is_async: bool) -> None:
    """Refuses a function that cannot do its work when it is called with one argument."""
    if not callable(function):
        raise TypeError(f"{name} must be a function, but is {type(function).__name__}")
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError(f"{name} must not contain `yield`, because a call would not run it")
    if inspect.iscoroutinefunction(function) and not is_async:
        raise TypeError(f"{name} is `async def`, which needs a client of taffrail.aio")
    try:
        signature = inspect.signature(function, follow_wrapped=False)
    except (TypeError, ValueError):
        return  # some built-in functions have none
    try:
        signature.bind(None)
    except TypeError as error:
        raise TypeError(f"{name} must take one argument: {error}") from None


def _refuse_unfinished(result: object) -> None:
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError(
            f"a handler or callback has returned a {type(result).__name__} instead of doing its "
            "work. Finish the work before returning; `await` needs a client of taffrail.aio"
        )


def perform(work: Work[T]) -> T:
    try:
        while True:
            step = next(work)
            if not isinstance(step, Call):
                block(step)
                continue
            try:
                step.result = step.function(step.argument)
            except Exception as error:
                step.error = error
            if step.result is not None:
                _refuse_unfinished(step.result)
    except StopIteration as end:
        return cast(T, end.value)
    finally:
        work.close()


async def perform_async(work: Work[T], slice_seconds: float = SLICE_SECONDS) -> T:
    until = time.monotonic() + slice_seconds
    try:
        while True:
            step = next(work)
            if not isinstance(step, Call):
                await run_async(wait for wait in [step])
                continue
            if time.monotonic() > until:
                await asyncio.sleep(0)
                until = time.monotonic() + slice_seconds
            try:
                result = step.function(step.argument)
                step.result = await result if inspect.isawaitable(result) else result
            except Exception as error:
                step.error = error
            if step.result is not None:
                _refuse_unfinished(step.result)
    except StopIteration as end:
        return cast(T, end.value)
    finally:
        work.close()


def current_task() -> asyncio.Task[Any] | None:
    try:
        return asyncio.current_task()
    except RuntimeError:  # this thread runs no event loop
        return None


def as_steps(work: Work[None], is_async: bool) -> Steps[None]:
    """Performs the work for a caller that can only wait."""
    if not is_async or current_task() is None:
        return perform(work)
    ended: futures.Future[None] = futures.Future()
    task = asyncio.create_task(perform_async(work))
    task.add_done_callback(lambda _: ended.set_result(None))
    try:
        yield from result_of(ended)
    finally:
        task.cancel()
    task.result()
