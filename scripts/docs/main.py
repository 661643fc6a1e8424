"""Checks the manual; scripts/docs.sh starts it."""

import os
import signal
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import references
from page import Command, File, Mistake, steps
from terminal import Terminal


def run(name: str, text: str) -> None:
    """Ends at the first mistake, since later commands build on earlier ones."""
    count = 0
    with tempfile.TemporaryDirectory(prefix="samsa-docs-") as folder, closing(Terminal(Path(folder).resolve())) as terminal:
        for step in steps(text):
            if isinstance(step, Command):
                terminal.run(step)
                count += 1
            elif isinstance(step, File):
                terminal.write(step.name, step.text)
            else:
                print(f"{name}:{step.line}: not run: {step.reason}", flush=True)
        terminal.stop(text.count("\n"))
    if count:
        print(f"{name}: {count} commands passed", flush=True)


def main(names: list[str]) -> int:
    pages = [Path(name) for name in names] or references.files("*.md")
    mistakes = [*references.unexplained_reports(), *references.unlisted_pages()]
    for page in pages:
        name = os.path.relpath(page)
        mistakes += [f"{name}:{mistake}" for mistake in references.broken(page)]
        try:
            run(name, page.read_text("utf-8"))
        except Mistake as mistake:
            mistakes.append(f"{name}:{mistake}")
    for text in mistakes:
        print(f"FAILED {text}", file=sys.stderr)
    print(f"docs: {len(pages)} pages, {len(mistakes)} failed")
    return 1 if mistakes else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # unwinds, so that no broker is left
    sys.exit(main(sys.argv[1:]))
