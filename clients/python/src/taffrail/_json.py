# SPDX-License-Identifier: Apache-2.0
"""Values that are given as objects, and stored as JSON."""

import json
from types import EllipsisType

_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def value_of(value: bytes | str | EllipsisType | None, data: object) -> bytes | str | None:
    """Returns the value of a call that has either `value` or `json`. `...` means "not given"."""
    if data is ...:
        if value is ...:
            raise TypeError("a record needs a value or json=. For a tombstone, pass the value None")
        return value
    if value is not ...:
        raise TypeError("a record has either a value or json=, but both are given")
    try:
        return _ENCODER.encode(data).encode()
    except (TypeError, ValueError) as error:
        kind = TypeError if isinstance(error, TypeError) else ValueError
        raise kind(f"json cannot be encoded: {error}") from None
