# SPDX-License-Identifier: Apache-2.0
"""Calls from the client's threads to functions that belong on the application's event loop."""

import asyncio
import contextlib
import inspect
from collections.abc import Awaitable, Callable

from taffrail._connection import ATTEMPT_SECONDS
from taffrail._errors import TaffrailError
from taffrail._waiting import Steps, run_async


async def with_callbacks(steps: Steps[None]) -> None:
    """Runs an operation, and then the callbacks that were forwarded meanwhile."""
    try:
        await run_async(steps)
    except TaffrailError:
        await asyncio.sleep(0)
        raise
    await asyncio.sleep(0)


def _running_loop() -> asyncio.AbstractEventLoop | None:
    with contextlib.suppress(RuntimeError):
        return asyncio.get_running_loop()
    return None


class Token:
    """Token function for threads. If the application's one is async, its loop runs that."""

    def __init__(self, function: Callable[[], str | Awaitable[str]]) -> None:
        self.loop = _running_loop()
        self._function = function
        self._is_async = inspect.iscoroutinefunction(function)

    def __call__(self) -> str:
        token = self._function()
        if not inspect.isawaitable(token):
            return token
        self._is_async = True
        bounded = asyncio.wait_for(token, ATTEMPT_SECONDS)
        if self.loop is None or self.loop.is_closed():
            return asyncio.run(bounded)
        return asyncio.run_coroutine_threadsafe(bounded, self.loop).result()

    def require_free_loop(self) -> None:
        if self._is_async and self.loop and _running_loop() is self.loop:
            raise RuntimeError(
                "this call would block the loop that the token function needs: "
                "use `await asyncio.to_thread(client.open_channel)`"
            )
