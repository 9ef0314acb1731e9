# SPDX-License-Identifier: Apache-2.0
"""A real node for an application's tests. With pytest, use the fixture `taffrail_node`."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import uuid
from collections.abc import Mapping
from pathlib import Path
from typing import IO, Self

from taffrail import _checks
from taffrail._client import connect
from taffrail._durations import Duration
from taffrail._waiting import in_thread

__all__ = ["Node"]

_STOP_SECONDS = 30


class Node:
    """Node on free ports, which runs during a `with` block. Its data is deleted afterwards.

    The variable TAFFRAIL names a distribution, a clone or the program. Without it, `taffrail` must
    be on the PATH. The node also ends if the process of the tests is killed.

    Attributes:
        bootstrap: Address for `connect`.
        http: Address of the metrics and the health checks.
    """

    bootstrap: str
    http: str

    def __init__(
        self, settings: Mapping[str, str] | None = None, *, timeout: Duration = 300
    ) -> None:
        """Takes settings of the node, and the seconds for its start, in which a clone is built."""
        self._arguments = ["test-node"]
        for key, value in dict(settings or {}).items():
            value = _checks.text(f"the setting {key}", value, empty=True)
            self._arguments += ["--set", f"{key}={value}"]
        self._timeout = _checks.seconds("timeout", timeout, zero=False)
        self._running: contextlib.ExitStack | None = None

    def __enter__(self) -> Self:
        if self._running:
            raise RuntimeError("this node is running already")
        with contextlib.ExitStack() as stack:
            errors = stack.enter_context(tempfile.TemporaryFile())
            command, pipe = [_find_program(), *self._arguments], subprocess.PIPE
            process = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=errors)
            stack.callback(_stop, process)
            try:
                addresses = in_thread(lambda: _read_addresses(process.stdout)).result(self._timeout)
            except (TimeoutError, EOFError) as error:
                _stop(process)
                errors.seek(0)
                problem = str(error) or f"was not ready within {self._timeout} s"
                output = errors.read().decode(errors="replace")
                raise RuntimeError(f"{command[0]} test-node {problem}:\n{output}") from None
            self.bootstrap, self.http = addresses["bootstrap"], addresses["http"]
            self._running = stack.pop_all()
        return self

    def new_topic(self, partitions: int = 1) -> str:
        """Creates a topic that no other test has. Its name also serves for a group or a queue."""
        name = f"test-{uuid.uuid4()}"
        with connect(self.bootstrap) as client:
            client.create_topic(name, partitions)
        return name

    def __exit__(self, *failure: object) -> None:
        running, self._running = self._running, None
        if running:
            running.close()


def _find_program() -> str:
    named = os.environ.get("TAFFRAIL")
    program = Path(named, "bin", "taffrail") if named and Path(named).is_dir() else named
    if found := shutil.which(str(program or "taffrail")):
        return found
    raise FileNotFoundError(
        f"cannot find the program {program or 'taffrail'}. Set the variable TAFFRAIL to the folder "
        "of a distribution or clone, or leave it unset and add that folder's bin to the PATH"
    )


def _read_addresses(output: IO[bytes] | None) -> dict[str, str]:
    assert output
    with output:
        for line in output:
            if line.startswith(b"{"):  # the JVM or a build may print other lines first
                return dict(json.loads(line))
    raise EOFError("has ended before it was ready")


def _stop(process: subprocess.Popen[bytes]) -> None:
    assert process.stdin
    process.stdin.close()
    process.terminate()  # a child that the tests have forked may keep the pipe open
    try:
        process.wait(_STOP_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
