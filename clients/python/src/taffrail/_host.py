# SPDX-License-Identifier: Apache-2.0
"""Ties to the process that runs a client: gevent, and the end of the program."""

import atexit
import functools
import sys
import time
import weakref

from taffrail._producer import Producer
from taffrail._sender import Sender
from taffrail._waiting import Process, run

EXIT_SECONDS = 10.0
_GEVENT_THREADS = 1_000  # at most. Each open stream occupies one, and the default is 10
_senders: set[weakref.ref[Sender]] = set()  # a sender's threads keep it alive
_with_gevent: set[int] = set()  # this process and its ancestors, by their counts of forks


def cooperate_with_gevent() -> None:
    """Moves gRPC's waits out of gevent's loop, where they would block all greenlets."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey and monkey.is_module_patched("threading"):
        inherited = [each for each in _live_senders() if each.connection.is_inherited()]
        if any(each.connection.forks in _with_gevent and not each.has_ended for each in inherited):
            raise RuntimeError(
                "with gevent, gRPC cannot fork while a client is open: "
                "close the parent's client before fork(), or connect only in the children"
            )
        if Process.forks not in _with_gevent:
            from grpc.experimental import gevent

            _with_gevent.add(Process.forks)
            gevent.init_gevent()
            pool = sys.modules["gevent"].get_hub().threadpool
            pool.maxsize = max(pool.maxsize, _GEVENT_THREADS)


def _live_senders() -> list[Sender]:
    return [sender for reference in _senders.copy() if (sender := reference())]


def flush_at_exit(sender: Sender) -> None:
    _senders.add(weakref.ref(sender, _senders.discard))
    multiprocessing = sys.modules.get("multiprocessing")
    if multiprocessing and multiprocessing.parent_process():
        _watch_child(Process.forks)


@functools.cache
def _watch_child(forks: int) -> None:
    """Runs once in a child of multiprocessing, which ends without `atexit`."""
    from multiprocessing.util import Finalize

    Finalize(None, _flush_all, exitpriority=0)


@atexit.register
def _flush_all() -> None:
    """Leaves a client open unless its time is up, because later exit handlers may still send."""
    deadline = time.monotonic() + EXIT_SECONDS
    for sender in _live_senders():
        if not sender.connection.is_inherited():
            producer, is_settled = Producer(sender), False
            sender.is_exiting = True
            try:
                is_settled = run(producer.settle(deadline))
                sender.warns_of_next = True
                run(producer.settle(0))  # a further turn hands over the last warnings
            finally:
                if not is_settled:
                    run(producer.stop())
                producer.log_drops()
