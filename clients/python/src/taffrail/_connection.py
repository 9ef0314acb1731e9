# SPDX-License-Identifier: Apache-2.0
"""Channels to the brokers of the address list."""

import contextlib
import random
import re
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

import grpc

from taffrail import _errors
from taffrail._errors import TaffrailError
from taffrail._profile import Profile
from taffrail._waiting import Process, Steps, in_thread, result_of
from taffrail.v1.admin_service_pb2 import ListTopicsRequest
from taffrail.v1.admin_service_pb2_grpc import AdminServiceStub

T = TypeVar("T")

MAX_MESSAGE_BYTES = 256 << 20
ATTEMPT_SECONDS = 10.0
_CLUSTER_ID = "taffrail-cluster-id"
_OPTIONS = (
    ("grpc.primary_user_agent", "taffrail-python"),
    ("grpc.max_receive_message_length", MAX_MESSAGE_BYTES),
    ("grpc.enable_retries", 0),
    ("grpc.enable_http_proxy", 0),
    ("grpc.use_local_subchannel_pool", 1),  # otherwise a new channel inherits an old back-off
    ("grpc.min_reconnect_backoff_ms", 3_000),  # in gRPC's core, the time limit of a handshake
)


def backoff(failures: int, error: TaffrailError) -> float:
    """Returns the seconds to wait after so many failures in a row."""
    return max(error.retry_after or 0, random.uniform(0.5, 1) * 0.025 * 2.0 ** min(failures, 5))


class Connection:
    """Choice of the broker to talk to. Thread-safe.

    Each call and each stream has a channel of its own. So it resolves the name and reads the
    credentials again, and can leave a broker without disturbing the others.
    """

    def __init__(self, profile: Profile, request_timeout: float) -> None:
        self.headers: tuple[tuple[str, str], ...] = ()
        self.forks = Process.forks
        self._profile = profile
        self._request_timeout = request_timeout
        self._current = random.randrange(len(profile.addresses))  # spreads the clients
        self._lock = threading.Lock()
        self._channels: set[grpc.Channel] = set()
        self._closed = threading.Event()
        self._credentials()

    def greet(self, timeout: float) -> Steps[None]:
        """Waits until a broker answers, and keeps all later calls in its cluster."""

        def attempt(channel: grpc.Channel, seconds: float) -> None:
            method = AdminServiceStub(channel).ListTopics
            _, call = method.with_call(ListTopicsRequest(page_size=1), timeout=seconds)
            self.headers = tuple((k, v) for k, v in call.initial_metadata() if k == _CLUSTER_ID)

        return result_of(in_thread(lambda: self._retry(attempt, timeout, False)))

    def call(
        self,
        stub: Any,  # noqa: ANN401
        method: str,
        request: object,
        changes: bool = False,
        timeout: float | None = None,
        line: "Line | None" = None,
    ) -> Any:  # noqa: ANN401
        """Makes a unary call, and repeats it after passing failures. Blocks."""

        def attempt(channel: grpc.Channel, seconds: float) -> object:
            return getattr(stub(channel), method)(request, timeout=seconds, metadata=self.headers)

        return self._retry(attempt, timeout or self._request_timeout, changes, line)

    def _retry(
        self,
        attempt: Callable[[grpc.Channel, float], T],
        timeout: float,
        changes: bool,
        line: "Line | None" = None,
    ) -> T:
        deadline = time.monotonic() + timeout
        failures = 0
        while True:
            try:
                with (line or self).channel() as channel:
                    return attempt(channel, min(ATTEMPT_SECONDS, deadline - time.monotonic()))
            except TaffrailError as error:
                failures += _errors.is_passing(error)
                delay = backoff(failures, error)
                if not _errors.is_passing(error) or time.monotonic() + delay + 0.1 > deadline:
                    raise _errors.with_outcome(error, changes and failures > 0) from None
            self._closed.wait(delay)

    @contextlib.contextmanager
    def channel(self) -> Iterator[grpc.Channel]:
        """Lends a channel, and translates its errors. Moves on after a failure of its broker."""
        index = self._current
        try:
            channel = self.open_channel()
        except ValueError as error:  # a file may be missing while it is being renewed
            raise TaffrailError(str(error), "UNAVAILABLE") from None
        try:
            with self._lock:
                if self._closed.is_set():
                    raise _errors.closed()
                self._channels.add(channel)
            yield channel
        except (grpc.RpcError, ValueError) as failure:
            if self._closed.is_set():
                raise _errors.closed() from None
            if isinstance(failure, ValueError):
                raise
            translated = _errors.from_call(failure, self._profile.addresses[index])
            if _errors.is_passing(translated) and translated.reason != "RECONNECT":
                self._current = (index + 1) % len(self._profile.addresses)
            raise translated from None
        finally:
            with self._lock:
                self._channels.discard(channel)
            channel.close()

    def open_channel(self) -> grpc.Channel:
        target = "dns:///" + self._profile.addresses[self._current]
        if credentials := self._credentials():
            return grpc.secure_channel(target, credentials, _OPTIONS)
        return grpc.insecure_channel(target, _OPTIONS)

    def _credentials(self) -> grpc.ChannelCredentials | None:
        try:
            files = {key: path.read_bytes() for key, path in self._profile.files.items()}
        except OSError as error:
            raise ValueError(f"cannot read the credentials: {error}") from None
        if not files:
            return None
        for key, content in files.items():
            is_token = key == "token-file"
            if not re.search(rb"\A\s*[!-~]+\s*\Z" if is_token else rb"-----BEGIN ", content):
                expected = "one token" if is_token else "PEM"
                raise ValueError(f"{key} {self._profile.files[key]} must contain {expected}")
        tls = grpc.ssl_channel_credentials(*map(files.get, ("tls-ca", "tls-key", "tls-cert")))
        if "token-file" not in files:
            return tls
        token = grpc.access_token_call_credentials(files["token-file"].strip().decode())
        return grpc.composite_channel_credentials(tls, token)

    def close(self) -> None:
        """Cancels all calls and streams."""
        with self._lock:
            self._closed.set()
            channels = list(self._channels)
        for channel in channels:
            channel.close()


class Line:
    """Channel that serves calls until one fails, to save handshakes. For one thread at a time."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._loan = contextlib.ExitStack()
        self._channel: grpc.Channel | None = None

    @contextlib.contextmanager
    def channel(self) -> Iterator[grpc.Channel]:
        kept, self._channel = self._channel, None
        with self._loan as loan:  # a failure ends the loan, which translates it
            channel = kept or loan.enter_context(self._connection.channel())
            yield channel
            self._channel, self._loan = channel, loan.pop_all()

    def close(self) -> None:
        self._channel = None
        self._loan.close()
