# SPDX-License-Identifier: Apache-2.0
"""Order between a client's readers from "latest" and the records that it sends afterwards."""

import math
from dataclasses import dataclass

POLL_SECONDS = 0.005
_HOLD_SECONDS = 5  # a reader may first back off, and then meet a silent address


@dataclass(eq=False)
class Search:
    """Reader that does not know the end of its topic yet."""

    topic: str
    since: float
    deadline: float = math.inf  # counts from the first record that could be sent


class Searches:
    """Searches in progress. Thread-safe without a lock."""

    def __init__(self, delivery_timeout: float) -> None:
        self.open: set[Search] = set()
        self._seconds = min(_HOLD_SECONDS, delivery_timeout / 2)

    def hold_back(self, topic: str, written: float, now: float) -> bool:
        """Returns whether a record must wait, because an earlier reader would miss it."""
        earlier = [
            each for each in self.open.copy() if each.topic == topic and each.since <= written
        ]
        for search in earlier:
            search.deadline = min(search.deadline, now + self._seconds)
        return any(now < search.deadline for search in earlier)
