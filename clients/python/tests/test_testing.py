# SPDX-License-Identifier: Apache-2.0
"""Tests how the fixture finds and starts its program. The README's test runs a real node."""

import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from taffrail.testing import Node


class NodeTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, TAFFRAIL=str(self.folder)))

    def install(self, script):
        program = self.folder / "bin" / "taffrail"
        program.parent.mkdir()
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o700)

    def test_a_missing_program_names_the_variable(self):
        self.assertRaisesRegex(FileNotFoundError, "TAFFRAIL", self.enterContext, Node())

    def test_a_failed_start_shows_the_errors(self):
        self.install('echo "refused $*" >&2')
        with self.assertRaisesRegex(RuntimeError, "refused test-node --set a=b c"):
            self.enterContext(Node({"a": "b c"}))

    def test_a_start_has_a_time_limit(self):
        self.install("exec cat")
        self.assertRaisesRegex(RuntimeError, "not ready", self.enterContext, Node(timeout=0.01))

    def test_the_process_ends_with_the_block(self):
        self.install("""printf 'noise\\n{"bootstrap":"%s","http":""}\\n' $$; exec cat""")
        with Node() as node:
            os.kill(int(node.bootstrap), 0)
        self.assertRaises(ProcessLookupError, os.kill, int(node.bootstrap), 0)
