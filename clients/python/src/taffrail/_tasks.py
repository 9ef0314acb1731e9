# SPDX-License-Identifier: Apache-2.0
"""Tasks of a work queue, and the outcomes of their handlers."""

import threading
from datetime import timedelta
from typing import NamedTuple, TypedDict

from taffrail._policy import Reject, RetryLater, find
from taffrail._records import Record
from taffrail._retries import describe
from taffrail.v1 import queue_service_pb2 as wire

_MAX_DELAY_MS = 365 * 86_400_000


class _Fields(NamedTuple):
    record: Record
    attempt: int


class Loss(threading.Event):
    """Event that notes whether the handler has learnt of it, and so may have ended early."""

    is_known = False

    def is_set(self) -> bool:
        return self.wait(0)

    def wait(self, timeout: float | None = None) -> bool:
        if is_set := super().wait(timeout):
            self.is_known = True
        return is_set


class Task(_Fields):
    """One attempt at a record. `attempt` counts from 1."""

    @property
    def lost(self) -> threading.Event:
        """Set when the task is lost, as after the queue's timeout or 10 s without a broker.

        Once the handler has found it set, the attempt fails even if the handler returns.
        """
        event: threading.Event = vars(self).setdefault("lost", threading.Event())
        return event

    def __getstate__(self) -> None:
        """Leaves out the event, so that a task can be passed to another process."""


class QueueOptions(TypedDict, total=False):
    """Settings of a queue, as in the API's QueueSettings. A time may be a timedelta or "30s"."""

    dead_topic: str
    ordered: bool
    max_attempts: int
    backoff_ms: int | str | timedelta
    max_backoff_ms: int | str | timedelta
    timeout_ms: int | str | timedelta
    delay_ms: int | str | timedelta
    max_open: int


def task_of(task: wire.Task) -> Task:
    found = task.record
    record = Record(
        task.topic,
        task.partition,
        found.offset,
        found.key if found.HasField("key") else None,
        found.value if found.HasField("value") else None,
        [(header.key, header.value) for header in found.headers],
        found.timestamp_ms,
        found.append_time_ms,
        found.leader_epoch,
    )
    return Task(record, task.attempt)


def failed(task_id: str, error: Exception) -> wire.SettleRequest:
    """Returns the outcome of a handler that has raised."""
    if find(Reject, error):
        return wire.SettleRequest(reject=[wire.TaskRejection(id=task_id, error=describe(error))])
    retry = wire.TaskRetry(id=task_id, error=describe(error))
    if later := find(RetryLater, error):
        retry.keep_attempt = True
        if later.seconds is not None:
            retry.delay_ms = int(min(later.seconds * 1000, _MAX_DELAY_MS))
    return wire.SettleRequest(retry=[retry])
