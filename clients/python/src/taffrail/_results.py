# SPDX-License-Identifier: Apache-2.0
"""Results of handlers and callbacks that show that their work is not done."""

import asyncio
import inspect
from concurrent import futures

from taffrail._policy import NotRaised, Reject, RetryLater


def refuse_unfinished(result: object, was_awaited: bool) -> None:
    """Raises TypeError if the result is unfinished work, or an error that was not raised."""
    if result is RetryLater or isinstance(result, RetryLater):
        raise NotRaised("a handler or callback has returned RetryLater. Raise it instead")
    if result is Reject or isinstance(result, Reject):
        raise NotRaised("a handler has returned Reject. Raise it instead")
    if inspect.iscoroutine(result):
        result.close()
    # The rows of some ORMs are awaitable, and are results all the same.
    needs_await = inspect.iscoroutine(result) if was_awaited else inspect.isawaitable(result)
    is_lazy = needs_await or inspect.isgenerator(result) or inspect.isasyncgen(result)
    if is_lazy or _is_left_over(result):
        raise TypeError(
            f"a handler or callback has returned a {type(result).__name__} instead of doing its "
            "work. Finish the work before returning; `await` needs a client of taffrail.aio"
        )


def _is_left_over(result: object) -> bool:
    """Returns whether a result, or an element of it, is work that has not succeeded yet."""
    for each in result if isinstance(result, list | tuple | set) else [result]:
        if isinstance(each, futures.Future | asyncio.Future):
            if not each.done() or each.cancelled() or each.exception():
                return True
        elif isinstance(each, map) or inspect.iscoroutine(each):
            return True
    return False
