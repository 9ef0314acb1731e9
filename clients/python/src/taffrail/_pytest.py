# SPDX-License-Identifier: Apache-2.0
"""Plugin that pytest loads by itself."""

from collections.abc import Iterator

import pytest

from taffrail.testing import Node


@pytest.fixture(scope="session")
def taffrail_node() -> Iterator[Node]:
    """Real node that all tests share. Its `bootstrap` is the address for `taffrail.connect`."""
    with Node() as node:
        yield node


@pytest.fixture
def taffrail_topic(taffrail_node: Node) -> str:
    """Name of a new topic with one partition, for this test alone."""
    return taffrail_node.new_topic()
