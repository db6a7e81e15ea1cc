#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check the links of the manual, and build its site with MkDocs.

    scripts/docs/manual.py PROJECT SITE

The pages link to each other and to other files of the project, as a forge shows them. So the site has the project's
layout: the README, the pages, and every file that they lead to. docs/index.md gives the menu.
"""

import logging
import os
import pathlib
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator

from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.exceptions import Abort
from pymdownx.slugs import slugify

SETTINGS = pathlib.Path(__file__).with_name("mkdocs.yml")
STYLE = SETTINGS.with_name("site.css")
INDEX = pathlib.Path("docs/index.md")
# Their messages, alerts and comments name pages by their path in the project.
WITH_MESSAGES = "Sources", "packaging", "docker", "scripts", "examples", "clients/python/src"
FENCE = re.compile(r"(?ms)^ *```.*?^ *```")
LINK = re.compile(r"\]\((?!\w+:)([^)#\s]+)(?:#[^)\s]*)?\)")
NAMED_PAGE = re.compile(r'(?:\\?"([^"\\\n]+)\\?" in )?(?<![\w/])(docs/[\w/-]+\.md)(?:#([\w-]+))?')


def anchor(heading: str) -> str:
    """As GitHub makes it, and the site."""
    return slugify(case="lower")(heading, "-")


def prose(page: pathlib.Path) -> str:
    return FENCE.sub("", page.read_text("utf-8"))


def reachable(project: pathlib.Path) -> set[pathlib.Path]:
    """The README, the pages, and the files that their links lead to. MkDocs reports those that are missing."""
    found: set[pathlib.Path] = set()
    waiting = [pathlib.Path("README.md"), *(page.relative_to(project) for page in (project / "docs").rglob("*.md"))]
    while waiting:
        path = waiting.pop()
        if path in found or path.parts[0] == ".." or not (project / path).is_file():
            continue
        found.add(path)
        if path.suffix == ".md":
            waiting += [pathlib.Path(os.path.normpath(path.parent / to)) for to in LINK.findall(prose(project / path))]
    return found


def menu(project: pathlib.Path) -> dict[str, list[str]]:
    """The pages under each heading of the index."""
    sections = {}
    for section in prose(project / INDEX).split("\n## ")[1:]:
        pages = [os.path.normpath(INDEX.parent / to) for to in LINK.findall(section) if to.endswith(".md")]
        sections[section.splitlines()[0]] = list(dict.fromkeys(pages))
    return sections


def faults_of_index(project: pathlib.Path) -> Iterator[str]:
    """The decisions have their own list."""
    listed = {INDEX.as_posix()}.union(*menu(project).values())
    for page in sorted((project / "docs").rglob("*.md")):
        name = page.relative_to(project).as_posix()
        if name not in listed and not re.match(r"docs/decisions/\d", name):
            yield f"{INDEX} does not list {name}"


def faults_of_messages(project: pathlib.Path) -> Iterator[str]:
    """They name a section as docs/PAGE#anchor, or as "Heading" in docs/PAGE."""
    for file in sorted(file for folder in WITH_MESSAGES for file in (project / folder).rglob("*") if file.is_file()):
        if "__pycache__" in file.parts:
            continue
        for heading, page, part in NAMED_PAGE.findall(file.read_text("utf-8", errors="replace")):
            section = part or anchor(heading)
            if not (project / page).is_file():
                yield f"{file.relative_to(project)} names {page}, which does not exist"
            elif section and section not in map(anchor, re.findall(r"(?m)^#+ (.*)", prose(project / page))):
                yield f"{file.relative_to(project)} names {page}#{section}, which does not exist"


def build_site(project: pathlib.Path, site: pathlib.Path) -> bool:
    """Return whether all links lead somewhere."""
    with tempfile.TemporaryDirectory() as source:
        for path in reachable(project):
            (source / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(project / path, source / path)
        shutil.copy(STYLE, source)
        sections = [{title: pages} for title, pages in menu(project).items()]
        navigation = [{"renclave": "README.md"}, {"The manual": INDEX.as_posix()}, *sections]
        try:
            build(load_config(str(SETTINGS), docs_dir=source, site_dir=str(site.resolve()), nav=navigation))
        except Abort:
            return False
    return True


def main(project: pathlib.Path, site: pathlib.Path) -> int:
    logging.basicConfig(format="FAIL %(message)s")  # MkDocs warns of each broken link
    faults = [*faults_of_index(project), *faults_of_messages(project)]
    for fault in faults:
        print(f"FAIL {fault}", file=sys.stderr)
    return 0 if build_site(project, site) and not faults else 1


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*map(pathlib.Path, sys.argv[1:])))
