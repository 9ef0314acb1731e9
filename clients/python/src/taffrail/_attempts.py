# SPDX-License-Identifier: Apache-2.0
"""Link from a sent record to the call of a handler that has sent it."""

import contextvars


class Attempt:
    """Call of a handler. Its thread or task writes it, and any thread may read it."""

    is_running = True
    has_finished_input = False  # it has returned, or has committed by hand


latest: contextvars.ContextVar[Attempt | None] = contextvars.ContextVar("attempt", default=None)


def begin() -> Attempt:
    latest.set(attempt := Attempt())
    return attempt


def running() -> Attempt | None:
    """Returns the caller's attempt. A task that outlives the handler that started it has none."""
    attempt = latest.get()
    return attempt if attempt and attempt.is_running else None
