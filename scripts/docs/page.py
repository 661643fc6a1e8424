"""Reads a Markdown page into the steps that it asks for."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BLOCK = r"^ *(?P<fence>```|~~~)(?P<language>[^\n]*)\n(?P<body>.*?)^ *(?P=fence)$"
PART = re.compile(
    r"^<!-- setup: (?P<setup>[^\n]+) -->$|(?:^<!-- (?P<mark>not run|file): (?P<argument>[^\n]+) -->\n)?" + BLOCK,
    re.M | re.S,
)
COMMAND = r"(\$|(\./|bin/)?samsa|go|make|kcat|curl|\S+\.sh) "


class Mistake(Exception):
    """Something that is wrong at a line of a page."""

    def __init__(self, line: int, what: str) -> None:
        super().__init__(f"{line}: {what}")


@dataclass
class Command:
    line: int
    text: str
    output: list[str] | None = None  # None: the page does not show it
    status: int = 0


@dataclass
class File:
    name: str
    text: str


@dataclass
class NotRun:
    line: int
    reason: str


def line_of(text: str, position: int) -> int:
    return text.count("\n", 0, position) + 1


def prose(text: str) -> str:
    """The page with empty lines in place of its blocks."""
    return PART.sub(lambda m: "\n" * m[0].count("\n"), text)


def steps(text: str) -> Iterator[Command | File | NotRun]:
    rest = prose(text)
    if stray := re.search(r"^[ >]*```|(?<=\n\n)(    |\t)\s*" + COMMAND, rest, re.M):
        raise Mistake(line_of(rest, stray.start()), "a block that is indented, quoted or not closed cannot be run")
    for part in PART.finditer(text):
        line = line_of(text, part.start())
        if part["setup"]:
            yield Command(line, part["setup"])
        elif part["mark"] == "not run":
            yield NotRun(line, part["argument"])
        elif part["mark"] == "file":
            yield File(part["argument"], part["body"])
        elif part["language"] in ("sh", "console"):
            yield from commands(part["body"], line + 1, part["language"] == "console")
        elif part["language"] not in ("", "text", "json", "ini") or re.search("^ *" + COMMAND, part["body"], re.M):
            raise Mistake(line, "this block is not run: make it sh or console, or mark it with 'file:' or 'not run:'")


def commands(body: str, first: int, with_output: bool) -> list[Command]:
    found: list[Command] = []
    lines = enumerate(body.splitlines(), first)
    for line, text in lines:
        if found and found[-1].text.endswith("\\"):
            found[-1].text += "\n" + text
        elif not with_output:
            found.append(Command(line, text))
        elif found and text == "$ echo $?":
            _, status = next(lines, (0, ""))
            if not status.isdigit():
                raise Mistake(line, "the next line must be the exit status")
            found[-1].status = int(status)
        elif text.startswith("$ "):
            found.append(Command(line, text[2:], []))
        elif found and found[-1].output is not None:
            found[-1].output.append(text)
        else:
            raise Mistake(line, "a console block starts with '$ '")
    return found
