# SPDX-License-Identifier: Apache-2.0
"""Warnings about input that is probably a mistake, but with which released programs run."""

import re
from collections.abc import Mapping

from taffrail._outage import LOG

_MAX_SUBJECTS = 1_000
_RACK = "TAFFRAIL_CLIENT_RACK"
_CREDENTIALS = [
    f"TAFFRAIL_CLIENT_{each}" for each in ("TLS_CA", "TLS_CERT", "TLS_KEY", "TOKEN_FILE")
]
VARIABLES = [
    "TAFFRAIL_BOOTSTRAP",
    "TAFFRAIL_PROFILE",
    "TAFFRAIL_CLIENT_CONFIG",
    _RACK,
    *_CREDENTIALS,
]
_SIMILAR = re.compile("TAFFRAIL_(CLIENT|BOOT|PROF)(?!.*_(PORT|SERVICE))")  # not those of Kubernetes

_warned: set[tuple[str, str]] = set()


def warn(name: str, message: str, *values: object) -> None:
    """Logs a mistake once in a process, because a program may repeat it with each record."""
    if (name, message) not in _warned and len(_warned) < _MAX_SUBJECTS:
        _warned.add((name, message))
        LOG.warning("%s " + message, name, *values)


def of_zero(name: str, value: object) -> None:
    if value == 0:
        warn(name, "is 0, which stands for the default. Leave it out, or pass a value above 0")


def of_misspelt_variables(environment: Mapping[str, str]) -> None:
    for name in environment:
        if _SIMILAR.match(name) and name not in VARIABLES:
            warn(name, "is ignored: clients read only %s", ", ".join(VARIABLES))


def of_unread_variables(environment: Mapping[str, str], has_files: bool, has_rack: bool) -> None:
    """Names the variables that a call with an address or a profile neither reads nor replaces."""
    for name in ([] if has_files else _CREDENTIALS) + ([] if has_rack else [_RACK]):
        if environment.get(name, "").strip():
            warn(name, "is ignored, because connect() has an address or a profile")
