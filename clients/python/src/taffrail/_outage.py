# SPDX-License-Identifier: Apache-2.0
"""Log messages about outages and dropped records, at a limited rate."""

import logging
import math
import time
from collections.abc import Callable

from taffrail._errors import TaffrailError

LOG = logging.getLogger("taffrail")
_GRACE_SECONDS = 2  # a renewal of a stream or a change of the leader takes less
_REMINDER_SECONDS = 60
_DROP_SECONDS = 5


class Outage:
    """Time without a working broker, as one part of a client sees it. For one thread."""

    def __init__(
        self,
        who: str,
        warn: Callable[[str], None] = LOG.warning,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.since: float | None = None
        self._who, self._warn, self._clock = who, warn, clock
        self._warned = -math.inf

    def failed(self, error: Exception) -> None:
        now = self._clock()
        if self.since is None:
            self.since = now
        if now - self.since >= _GRACE_SECONDS and now - self._warned >= _REMINDER_SECONDS:
            self._warned = now
            lasted = f"{now - self.since:.0f} s so far"
            self._warn(f"{self._who} cannot reach a broker ({lasted}), and keeps trying: {error}")

    def recovered(self) -> None:
        """Logs a warning too, because Python hides lower levels by default."""
        if self.since is not None and self._warned > -math.inf:
            lasted = self._clock() - self.since
            self._warn(f"a broker is reachable again for {self._who}, after {lasted:.0f} s")
        self.since, self._warned = None, -math.inf


class Drops:
    """Counts of failed records that are not logged yet. No I/O, and no lock of its own."""

    def __init__(self) -> None:
        self._counts: dict[tuple[str, str, bool], tuple[int, TaffrailError]] = {}
        self._due = -math.inf

    def add(self, topic: str, count: int, error: TaffrailError) -> None:
        key = topic, error.reason, error.maybe_stored
        self._counts[key] = self._counts.get(key, (0, error))[0] + count, error

    def take(self, now: float) -> list[str]:
        """Returns the messages that are due."""
        if not self._counts or now < self._due:
            return []
        counts, self._counts, self._due = self._counts, {}, now + _DROP_SECONDS
        return [
            f"dropped {count} records for topic {topic}, "
            f"which {'may be' if maybe_stored else 'are not'} stored: {error}"
            for (topic, _, maybe_stored), (count, error) in counts.items()
        ]
