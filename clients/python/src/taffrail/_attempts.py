# SPDX-License-Identifier: Apache-2.0
"""Link from a sent record to the call of a handler that has sent it."""

import contextvars


class Attempt:
    """Call of a handler. Its thread or task writes it, and any thread may read it."""

    is_running = True
    awaits_verdict = False  # it has failed, and the policy may yet skip its input
    has_finished_input = False  # it has returned or committed by hand, or its input is skipped


latest: contextvars.ContextVar[Attempt | None] = contextvars.ContextVar("attempt", default=None)


def begin() -> Attempt:
    latest.set(attempt := Attempt())
    return attempt


def judge(is_skipped: bool) -> None:
    """Notes the fate of the input of the caller's failed attempt."""
    if attempt := latest.get():
        attempt.has_finished_input |= is_skipped
        attempt.awaits_verdict = False


def running() -> Attempt | None:
    """Returns the caller's attempt. A task that outlives the handler that started it has none."""
    attempt = latest.get()
    return attempt if attempt and attempt.is_running else None
