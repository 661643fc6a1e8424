"""Compares what a command printed with what its page shows."""

import difflib
import re

# What differs from run to run. For anything else a page writes "…".
MASKS = (
    (r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?Z?", "<time>"),
    (r'(?<="timestamp":)\d{13}|(?<=CreateTime: )\d{13}', "<time>"),
    (r"(?<=samsa-repair-)\d{8}T\d{6}-\d+", "<id>"),
    (r"(?<=\.)[0-9a-f]{32}(?=-delete)", "<id>"),
    (r"(?<= in )([\d.]+(µs|ms|s|m))+\b", "<duration>"),
)


def masked(lines: list[str]) -> list[str]:
    text = "\n".join(lines)
    for pattern, name in MASKS:
        text = re.sub(pattern, name, text)
    # The width of a column depends on the paths in it.
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


def difference(shown: list[str], printed: str) -> str:
    """Empty if they agree. "…" stands for any part of a line, and alone for any number of lines."""
    want, got = masked(shown), masked(printed.splitlines())
    pattern = "".join(r"(?:.*\n)*?" if line == "…" else re.escape(line).replace("…", ".*") + "\n" for line in want)
    if re.fullmatch(pattern, "".join(line + "\n" for line in got)):
        return ""
    return "\n".join(difflib.unified_diff(want, got, "the page", "printed", lineterm="", n=1))
