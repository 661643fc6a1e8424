"""Checks that what a page refers to exists: files, headings, flags, tests and reports."""

import re
import subprocess
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from page import ROOT, Mistake, line_of, prose

REPORTS = ROOT / "docs/reports.md"


def files(*patterns: str) -> list[Path]:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", *patterns, ":!*testdata/*"]
    names = subprocess.check_output(command, cwd=ROOT, text=True).split("\0")
    return sorted(ROOT / name for name in names if (ROOT / name).is_file())


def anchors(page: Path) -> set[str]:
    headings = re.findall(r"^#+ (.*)", prose(page.read_text("utf-8")), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


@cache
def test_names() -> str:
    sources = (path.read_text("utf-8") for path in files("*_test.go"))
    return "\n".join(name for source in sources for name in re.findall(r"^func (Test\w+)", source, re.M))


@cache
def flags(command: str) -> set[str]:
    """Empty if there is no such command."""
    done = subprocess.run([f"{ROOT}/bin/samsa", *command.split(), "--help"], capture_output=True, encoding="utf-8")
    return set(re.findall(r"--[\w-]+", done.stdout)) if done.returncode == 0 else set()


def broken(page: Path) -> Iterator[Mistake]:
    text = prose(page.read_text("utf-8"))
    for m in re.finditer(r"\]\((?!\w+:)([^)#]*)(?:#([^)]*))?\)", text):
        target = page.parent / m[1] if m[1] else page
        if not target.exists() or (m[2] and target.suffix == ".md" and m[2] not in anchors(target)):
            yield Mistake(line_of(text, m.start()), f"broken link {m[0][1:]}")
    for m in re.finditer(r"`(Test[\w…]+)`", text):
        if not re.search(f"^{m[1].replace('…', '.*')}$", test_names(), re.M):
            yield Mistake(line_of(text, m.start()), f"there is no test {m[1]}")
    for m in re.finditer(r"`samsa((?:\s[a-z]+){1,2})([^`]*)`", text):
        if not flags(m[1]) or not flags(m[1]).issuperset(re.findall(r"--[\w-]+", m[2])):
            yield Mistake(line_of(text, m.start()), f"unknown command or flag in {m[0]}")


def unexplained_reports() -> Iterator[str]:
    explained = set(re.findall(r"^\| ([A-Z]-\d\d) \|", REPORTS.read_text("utf-8"), re.M))
    for path in files("*.go", "*.md", "*.java", "scripts"):
        text = path.read_text("utf-8", "replace")
        for m in re.finditer(r"\b[A-Z]-\d\d\b|\b(?:Test|Fuzz|Benchmark)(?:[A-Z]\d\d)+", text):
            for letter, number in re.findall(r"([A-Z])-?(\d\d)", m[0]):
                if f"{letter}-{number}" not in explained:
                    where = f"{path.relative_to(ROOT)}:{line_of(text, m.start())}"
                    yield f"{where}: {letter}-{number} has no line in docs/reports.md"


def unlisted_pages() -> Iterator[str]:
    readme = (ROOT / "README.md").read_text("utf-8")
    for page in sorted(ROOT.glob("docs/*.md")):
        if f"](docs/{page.name}) |" not in readme:
            yield f"README.md: the table of pages lacks docs/{page.name}"
