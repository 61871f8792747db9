"""Adapts the pages of the manual, which are written to be read in the repository, to the book that mdBook builds.

mdBook runs this as a preprocessor, in `docs`. It passes the book as JSON, and reads the changed book back.
"""

import json
import posixpath
import re
import sys
from pathlib import Path
from typing import Any

Chapter = dict[str, Any]

DECISIONS = "internals/adr/README.md"
DECISION = re.compile(r"^- \[(\d+)\]\((\S+)\) (.+)$", re.MULTILINE)
UPWARD_LINK = re.compile(r"\[([^\[\]]+)\]\((\.\./[^)#]*)[^)]*\)")


def decision_records(index: Chapter) -> list[Chapter]:
    """The records that the index of decisions lists, so that SUMMARY.md need not list them again."""
    records = []
    for position, (number, file, title) in enumerate(DECISION.findall(index["content"]), start=1):
        path = posixpath.join(posixpath.dirname(DECISIONS), file)
        records.append(
            {
                "name": f"{number} {title}",
                "content": Path(path).read_text(encoding="utf-8"),
                "number": [*index["number"], position],
                "sub_items": [],
                "path": path,
                "source_path": path,
                "parent_names": [*index["parent_names"], index["name"]],
            }
        )
    return records


def name_outside_files(chapter: Chapter) -> str:
    """The chapter's text, with paths in the repository instead of links out of `docs`, which would lead nowhere."""
    folder = posixpath.join("docs", posixpath.dirname(chapter["path"]))

    def replace(link: re.Match[str]) -> str:
        words, target = link.groups()
        path = posixpath.normpath(posixpath.join(folder, target))
        if path.startswith("docs/"):
            return link.group()

        names_the_file = words.startswith("`") and words.strip("`") in path
        return f"`{path}`" if names_the_file else f"{words} (`{path}`)"

    return UPWARD_LINK.sub(replace, chapter["content"])


def adapt(items: list[Any]) -> None:
    # The other items are separators and the titles of parts.
    chapters = [item["Chapter"] for item in items if isinstance(item, dict) and "Chapter" in item]
    for chapter in chapters:
        if chapter["path"] == DECISIONS:
            chapter["sub_items"] = [{"Chapter": record} for record in decision_records(chapter)]

        chapter["content"] = name_outside_files(chapter)
        adapt(chapter["sub_items"])


def main() -> None:
    # mdBook first asks whether its renderer is supported. The exit status 0 says yes.
    if sys.argv[1:2] == ["supports"]:
        return

    _context, book = json.load(sys.stdin.buffer)
    adapt(book["items"])
    json.dump(book, sys.stdout)


if __name__ == "__main__":
    main()
