# SPDX-License-Identifier: Apache-2.0
"""Channel for stubs, which another thread may close at any moment."""

from collections.abc import Callable

import grpc


class LentChannel:
    """View of a channel on which stubs do not register their methods.

    A registration on a closed channel ends the process with a segmentation fault (grpcio 1.85).
    Without one, the stub's calls raise a ValueError.
    """

    def __init__(self, channel: grpc.Channel) -> None:
        self.unary_unary = _unregistered(channel.unary_unary)
        self.unary_stream = _unregistered(channel.unary_stream)
        self.stream_unary = _unregistered(channel.stream_unary)
        self.stream_stream = _unregistered(channel.stream_stream)


def _unregistered(create: Callable[..., object]) -> Callable[..., object]:
    return lambda path, **terms: create(path, **terms | {"_registered_method": False})
