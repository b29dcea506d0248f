#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Find checks in shell scripts that cannot fail: checks.py SCRIPT...

A test in bash ends by `set -e`, which overlooks a command after `!`, the left side of `&&`, and everything but the
last command of a function that is a condition or is waited for.
"""

import pathlib
import re
import sys
from collections.abc import Iterator

CHECK = r"(\[\[|\(\(|(grep|cmp|diff|test|eventually|promptly|has_event|population_is|holds_image)\b)"
FUNCTION = re.compile(r"(\w+)\(\)$")
SHORT_FUNCTION = re.compile(r"(\w+\(\)) \{ (.*); \}$")
DECIDES = re.compile(r"\|\||&& (return|exit|break|continue|die)\b")
AS_CONDITION = re.compile(r"(?:\b(?:eventually(?: \d+)?|promptly|if|while|until)|!) (\w+)|^ *(\w+)\b[^|&;\n]* \|\| die", re.MULTILINE)
HERE_DOCUMENT = re.compile(r"(?<!<)<<-?'?([A-Z]+)\b")
QUOTED = re.compile(r"""'[^']*'|"(?:[^"\\]|\\.)*"|\\.|(?<!\S)#.*""")
NESTED = re.compile(r"\[\[ .*? \]\]|\$\([^()]*\)", re.DOTALL)


def statements(text: str) -> Iterator[tuple[int, str]]:
    """Each with its first line's number; whole, if it has several; without quoted text, comments and here-documents."""
    lines = enumerate(text.splitlines(), 1)
    for number, statement in lines:
        while True:
            bare = QUOTED.sub(lambda found: "" if found[0][0] == "#" else "_", statement).strip()
            more = next(lines, None) if re.search(r"""["']|(&&|\||\\)$""", bare) else None
            if not more:
                break
            statement = f"{statement.removesuffix(chr(92))} {more[1]}"
        if document := HERE_DOCUMENT.search(statement):
            next((line for _, line in lines if line.strip() == document[1]), None)
        bare = NESTED.sub(lambda found: "[[" if found[0][0] == "[" else "_", bare)
        if short := SHORT_FUNCTION.match(bare):
            yield from ((number, part) for part in (short[1], *short[2].split("; "), "}"))
        elif bare:
            yield number, bare


def faults(text: str, conditions: set[str]) -> Iterator[tuple[int, str]]:
    found = list(statements(text))
    function = ""
    for (number, statement), (_, following) in zip(found, found[1:], strict=False):
        if named := FUNCTION.match(statement):
            function = named[1]
        elif statement == "}":
            function = ""
        if named or DECIDES.search(statement) or following in ("}", ")", "return"):
            continue
        if statement.startswith("! "):
            yield number, "set -e overlooks what fails after !"
        elif re.match(rf"{CHECK}.*&& {CHECK}", statement):
            yield number, "set -e overlooks what fails before &&"
        elif function in conditions and re.match(CHECK, statement) and "&&" not in statement:
            yield number, f"{function}() is used as a condition, where only its last command counts"


def main() -> int:
    texts = {script: pathlib.Path(script).read_text() for script in sys.argv[1:]}
    used = {script: {a or b for a, b in AS_CONDITION.findall(text)} - {""} for script, text in texts.items()}
    anywhere = set().union(*used.values())
    lines = [
        f"{script}:{number}: this check cannot fail: {why}; add || die, or || return"
        for script, text in texts.items()
        for number, why in faults(text, anywhere if script.endswith(".sh") else used[script])
    ]
    print(*lines, sep="\n", end="\n" if lines else "")
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())
