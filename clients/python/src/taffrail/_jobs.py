# SPDX-License-Identifier: Apache-2.0
"""Calls about the single jobs of a work queue, and about its deliveries."""

import re
from collections.abc import Callable, Iterable
from typing import Any, Literal, TypeAlias, cast, get_args

from taffrail import _checks
from taffrail._records import Record, Stored
from taffrail._waiting import Steps
from taffrail.v1 import queue_service_pb2 as wire

Job: TypeAlias = Stored | Record | wire.TaskName | str
"""Result of `send`, the record of a task, a name from a list, or text such as "emails/0/42"."""

State: TypeAlias = Literal["unread", "delayed", "waiting", "held", "dying", "dead"]

_TEXT = re.compile(r"([^/]+)/([0-9]{1,9})/([0-9]{1,18})")


def _name(job: Job) -> wire.TaskName:
    if isinstance(job, str):
        if not (parts := _TEXT.fullmatch(job)):
            raise ValueError(f'job must be text such as "emails/0/42", but is {job!r}')
        return wire.TaskName(topic=parts[1], partition=int(parts[2]), offset=int(parts[3]))
    if not isinstance(job, Stored | Record | wire.TaskName):
        raise TypeError(f"job must be send(...).result(), but is of type {type(job).__name__}")
    if job.offset is None:
        raise ValueError("job has no offset, because the broker confirmed a very late retry")
    return wire.TaskName(topic=job.topic, partition=job.partition, offset=job.offset)


class Jobs:
    """Steps of these calls, for both kinds of client."""

    def __init__(self, call: Callable[[object, bool], Steps[Any]]) -> None:
        self._call = call

    def describe(self, queue: str, job: Job) -> Steps[wire.TaskDescription]:
        request = wire.ListTasksRequest(queue=_checks.text("queue", queue), tasks=[_name(job)])
        return cast(wire.TaskDescription, (yield from self._call(request, False)).tasks[0])

    def select(
        self, queue: str, states: State | Iterable[State], limit: int
    ) -> Steps[list[wire.TaskDescription]]:
        _checks.integer("limit", limit, 1)
        request = wire.ListTasksRequest(queue=_checks.text("queue", queue))
        is_one = isinstance(states, str) or not isinstance(states, Iterable)
        for state in [states] if is_one else states:
            if state not in get_args(State):
                raise ValueError(f"states must be among {get_args(State)}, but has {state!r}")
            request.states.append(f"TASK_STATE_{str(state).upper()}")  # type: ignore[arg-type]
        found: list[wire.TaskDescription] = []
        while True:
            request.page_size = min(limit - len(found), 500)
            page = yield from self._call(request, False)
            found += page.tasks
            if not page.next_page_token or len(found) >= limit:
                return found
            request.page_token = page.next_page_token

    def change(self, queue: str, action: str, job: Job) -> Steps[wire.TaskChange]:
        request = wire.ChangeTasksRequest(
            queue=_checks.text("queue", queue), action=f"TASK_ACTION_{action}", tasks=[_name(job)]
        )
        return cast(wire.TaskChange, (yield from self._call(request, True)).results[0])

    def pause(self, queue: str, paused: bool) -> Steps[None]:
        request = wire.ControlQueueRequest(queue=_checks.text("queue", queue), paused=paused)
        yield from self._call(request, True)

    def limit(self, queue: str, per_second: float | None) -> Steps[None]:
        request = wire.ControlQueueRequest(queue=_checks.text("queue", queue), rate_per_second=0)
        if per_second is not None:
            _checks.field(request, "rate_per_second", per_second, "per_second")
            if not per_second > 0:
                raise ValueError(f"per_second must be above 0 or None, but is {per_second}")
        yield from self._call(request, True)
