"""Tests that every relative link in the manual leads to a file, and to a heading if it names one."""

import functools
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def prose(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


@functools.cache
def anchors(page):
    headings = re.findall(r"^#+ (.*)", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page):
    """Yields the file and the anchor of each relative link."""
    for path, anchor in re.findall(r"\]\(([^:)#\s]*)#?([^)\s:]*)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
        yield (page.parent / path).resolve() if path else page, anchor


class Links(unittest.TestCase):
    pages = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]

    def test_every_link_has_a_target(self):
        broken = [
            f"{page.relative_to(ROOT)}: {target.name}#{anchor}"
            for page in self.pages
            for target, anchor in links(page)
            if not target.exists() or (anchor and anchor not in anchors(target))
        ]
        self.assertEqual(broken, [])

    def test_the_index_lists_every_page(self):
        index = ROOT / "docs/README.md"
        listed = {target for target, _ in links(index)} | {index, ROOT / "README.md"}
        self.assertEqual([page for page in self.pages if page not in listed and page.parent.name != "decisions"], [])
