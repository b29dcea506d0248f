# SPDX-License-Identifier: Apache-2.0
"""Keep words that this field does not use out of the manual and of the programs' texts: words.py, in the top folder"""
import os
import pathlib
import re
import sys
from collections.abc import Iterator

BETTER = {
    r"rights|(?:the|no) right to": "permission, or RBAC",
    r"alerts? rings?|rings when": "fires",
    r"behind (?:the |its )?(?:end|URL)|one behind the other": "after, or past",
    r"anew": "again",
}
WORDS = re.compile("|".join(rf"\b({words})\b" for words in BETTER), re.I)
NOT_PROSE = re.compile(r"`[^`]*`|\]\([^)]*\)")  # names and paths are released, whatever they say
STRING = re.compile(r'"(?:\\.|[^"\\])*"')


def prose() -> Iterator[tuple[pathlib.Path, int, str]]:
    """Lines of the manual, and the strings of more than one word in C."""
    for folder, below, files in os.walk("."):
        below[:] = sorted(set(below) - {"build", ".git", "tests"})
        for path in (pathlib.Path(folder, name) for name in sorted(files) if name.endswith((".md", ".c"))):
            for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
                if path.suffix == ".md":
                    yield path, number, NOT_PROSE.sub("", line)
                else:
                    yield from ((path, number, text) for text in STRING.findall(line) if " " in text)


def main() -> int:
    found = [f'{path}:{number}: "{word[0]}": write {list(BETTER.values())[(word.lastindex or 1) - 1]}'
             for path, number, text in prose() for word in WORDS.finditer(text)]
    print("\n".join(found), end="\n" * bool(found))
    return bool(found)


sys.exit(main())
