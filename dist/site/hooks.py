# SPDX-License-Identifier: Apache-2.0
"""Hooks of MkDocs that let the site use the same Markdown files as GitHub and the package.

The navigation is the index, and the anchors are GitHub's. A file outside of docs/ to which the
manual links becomes a page below source/, because the repository has no fixed address.
"""

import os
import re
from collections import Counter
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
INDEX = "README.md"
OUTSIDE = "source"

_TARGET = re.compile(r"(?<=\]\()(?![a-z]+:)[^)#\s]+")
_PAGE_LINK = re.compile(r"\[([^\]]+)\]\(([^)#]+\.md)\)")
_IMAGES = (".png", ".svg")

_headings: Counter[str] = Counter()  # of the page that is being rendered


def on_config(config: MkDocsConfig) -> None:
    config.nav = [{"Contents": INDEX}]
    for section in (DOCS / INDEX).read_text("utf-8").split("\n## ")[1:]:
        title, text = section.split("\n", 1)
        pages = [{name[0].upper() + name[1:]: page} for name, page in _PAGE_LINK.findall(text)]
        config.nav.append({title: pages})
    config.mdx_configs.setdefault("toc", {}).update(slugify=_anchor, permalink=True)


def _anchor(heading: str, separator: str) -> str:
    """Returns GitHub's anchor, which gives a repeated heading the suffix -1, and not _1."""
    name = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)
    earlier = _headings[name]
    _headings[name] += 1
    return f"{name}{separator}{earlier}" if earlier else name


def on_page_markdown(markdown: str, **_: object) -> str:
    _headings.clear()
    return markdown


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Adds the files that links lead to, and those that their links lead to."""
    waiting = [DOCS / file.src_uri for file in files.documentation_pages()]
    seen = set(waiting)
    while waiting:
        path = waiting.pop()
        if path.suffix in _IMAGES:
            files.append(File.generated(config, _uri(path), abs_src_path=str(path)))
            continue
        text, targets = _page(path)
        if listed := files.get_file_from_path(_uri(path)):
            listed.content_string = text
        else:
            files.append(File.generated(config, _uri(path), content=text))
        outside = {each for each in targets if not each.is_relative_to(DOCS)}
        waiting += sorted(outside - seen)
        seen |= outside


def _page(path: Path) -> tuple[str, list[Path]]:
    """Returns the Markdown that shows a file or folder, and the paths that it links to."""
    title = f"# `{path.relative_to(ROOT)}`\n\n"
    if path.is_dir():
        names = sorted(each.name for each in path.iterdir() if each.is_file())
        return _relink(title + "".join(f"- [`{name}`]({name})\n" for name in names), path, path)
    text = path.read_text("utf-8")
    if path.suffix == ".md":
        return _relink(text, path.parent, path)
    fence = "`" * 8  # longer than any fence in the file
    unsearched = "---\nsearch:\n  exclude: true\n---\n\n"
    return f"{unsearched}{title}{fence}{path.suffix[1:]}\n{text.rstrip()}\n{fence}\n", []


def _relink(text: str, folder: Path, page: Path) -> tuple[str, list[Path]]:
    """Changes links that start at the folder, so that they lead to the site's pages."""
    targets: list[Path] = []

    def replace(link: re.Match[str]) -> str:
        target = Path(os.path.normpath(folder / link[0]))
        if not target.is_relative_to(ROOT) or not target.exists():
            return link[0]  # MkDocs reports it
        targets.append(target)
        return os.path.relpath(_uri(target), Path(_uri(page)).parent)

    return _TARGET.sub(replace, text), targets


def _uri(path: Path) -> str:
    """Returns the name under which MkDocs knows a path of the repository."""
    if path.is_relative_to(DOCS):
        return path.relative_to(DOCS).as_posix()
    suffix = "" if path.suffix in (".md", *_IMAGES) else ".md"
    return f"{OUTSIDE}/{path.relative_to(ROOT).as_posix()}{suffix}"
