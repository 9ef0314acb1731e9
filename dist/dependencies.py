# SPDX-License-Identifier: Apache-2.0
"""Prints the dependencies of a built tree with their licenses.

Its argument is a folder into which pip has installed the wheel.
"""

import json
import subprocess
import sys
import textwrap
from collections.abc import Iterable, Iterator
from importlib import metadata
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def entry(name: str, version: str, terms: str) -> str:
    if not terms:
        sys.exit(f"{name} {version} states no license")
    return f"{name} {version}\n{textwrap.indent(terms.strip(), '    ')}\n"


def license_texts(files: Iterable[Path]) -> str:
    return "\n".join(file.read_text("utf-8") for file in files if file.name.startswith("LICENSE"))


def python_packages(folder: str) -> Iterator[str]:
    for package in metadata.distributions(path=[folder]):
        about = package.metadata.json
        files = (Path(file.locate()) for file in package.files or [])
        terms = about.get("license_expression") or about.get("license") or license_texts(files)
        if package.name != "taffrail":
            yield entry(package.name, package.version, str(terms))


def node_packages() -> Iterator[str]:
    lock = json.loads((ROOT / "clients/node/package-lock.json").read_text("utf-8"))
    for path, about in lock["packages"].items():
        if path and not about.get("dev"):
            name = path.rpartition("node_modules/")[2]
            yield entry(name, about["version"], about.get("license", ""))


def go_modules() -> Iterator[str]:
    """Yields the whole texts, because a module does not name its license."""
    form = "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}"
    command = ["go", "list", "-deps", "-f", form, "./..."]
    listed = subprocess.check_output(command, cwd=ROOT / "clients/go", text=True)
    for line in set(listed.splitlines()):
        name, version, folder = line.split(" ", 2)
        yield entry(name, version, license_texts(sorted(Path(folder).iterdir())))


if __name__ == "__main__":
    for title, entries in {
        "The archive": [(ROOT / "dist/target/NOTICE").read_text("utf-8")],
        "Python: what pip installs with the wheel today": python_packages(sys.argv[1]),
        "Node: the tested versions of what npm installs": node_packages(),
        "Go: the modules that the package imports": go_modules(),
    }.items():
        print(f"== {title}\n", *sorted(entries), sep="\n")
