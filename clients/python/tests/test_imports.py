# SPDX-License-Identifier: Apache-2.0
"""Forbids import cycles between the modules of the package, also if they are only for types."""

import ast
import graphlib
import unittest
from collections.abc import Iterator, Mapping
from pathlib import Path

PACKAGE = Path(__file__).parent.parent / "src" / "taffrail"


def imported_names(source: str) -> Iterator[str]:
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (each.name for each in node.names)
        elif isinstance(node, ast.ImportFrom):
            module = ".".join(filter(None, ["taffrail" if node.level else "", node.module]))
            yield from (f"{module}.{each.name}" for each in node.names)


def find_cycle(sources: Mapping[str, str]) -> list[str]:
    """Returns the modules of one cycle, or an empty list. `v1` has the generated stubs."""
    graph: graphlib.TopologicalSorter[str] = graphlib.TopologicalSorter()
    for module, source in sources.items():
        for name in imported_names(source):
            package, inner, *_ = [*name.split("."), ""]
            if package == "taffrail" and inner != "v1":
                graph.add(module, inner if inner in sources else "__init__")
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        return list(error.args[1])
    return []


class ImportsTest(unittest.TestCase):
    def test_the_modules_have_no_cycle(self) -> None:
        sources = {file.stem: file.read_text("utf-8") for file in PACKAGE.glob("*.py")}
        self.assertIn("__init__", sources)
        self.assertEqual([], find_cycle(sources))

    def test_each_kind_of_import_counts(self) -> None:
        for back in (
            "import taffrail.a",
            "from taffrail import Client",
            "from . import a",
            "def late():\n    from .a import A",
            "if TYPE_CHECKING:\n    from taffrail.a import A",
        ):
            with self.subTest(back):
                sources = {"__init__": "from .a import A", "a": "from taffrail import b", "b": back}
                self.assertIn("b", find_cycle(sources))
