# SPDX-License-Identifier: Apache-2.0
"""Check what Markdown files refer to: docs.py BIN-DIR, in the top folder

Relative links and their anchors, paths of the repository in backticks, and in code blocks the commands
that run a program or a script of ours: that it exists, and has these options.
In all other files, such as C sources, alerts, manifests and scripts: the pages of the manual that they mention, and
the headings, written as PAGE#anchor, as "Heading" in PAGE, or as PAGE, "Heading".
"""
import functools
import os
import pathlib
import re
import shlex
import subprocess
import sys
import unicodedata
from collections.abc import Iterator

BIN = pathlib.Path(sys.argv[1])
PROGRAMS = ("decant", "decant-controller", "decant-node", "decant-gateway", "decant-csi")
SHELLS = ("", "sh", "bash", "shell", "console")
LINK = re.compile(r"\]\(([^()\s]+(?:\([^()]*\))?)\)")
PATH = re.compile(r"(?:driver|populator|proto|include|deploy|tests|perf|\.ci)/[\w./-]+")
PLACEHOLDER = re.compile(r"(?<![A-Z])[A-Z]{2,}(?![A-Za-z]|\.md)")  # deploy/NAME
MENTION = re.compile(r"""(?:"(?P<before>\w[^"]{0,100}?)\\?"\s+in\s+)?
                         (?P<page>deploy/docs/[\w./\n-]+?\.md)\b
                         (?:\#(?P<anchor>[\w-]+)|,\s+\\?"(?P<after>\w[^"]{0,100}?)\\?")?""", re.X)
# A line break between two parts of a C string, and a line break with the comment marker that follows it.
STRING_BREAK = re.compile(r'(?<!\\)"[ \\]*\n[ \t]*"')
COMMENT_BREAK = re.compile(r"\n[ \t]*(?:#|\*|//)")


def pages() -> Iterator[pathlib.Path]:
    for folder, below, files in os.walk("."):
        below[:] = sorted(set(below) - {"build", ".git"})
        yield from (pathlib.Path(folder, name) for name in sorted(files) if name.endswith(".md"))


def parts(page: pathlib.Path) -> Iterator[tuple[int, str, bool]]:
    """Number, text and whether it is a command line, of each line outside of code in other languages."""
    fence, language, indented, blank = "", "", False, True
    for number, line in enumerate(page.read_text(encoding="utf-8").splitlines(), 1):
        mark = re.match(r" *(```+|~~~+) *(\w*)", line)
        if mark and (not fence or mark[1].startswith(fence)):
            fence, language = ("", "") if fence else (mark[1], mark[2])
            continue
        indented = not fence and line.startswith("    ") and (blank or indented)
        blank = not line.strip()
        if not fence or language in SHELLS:
            yield number, line, bool(fence) or indented


@functools.cache
def make_slug(heading: str) -> str:
    text = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", heading).lower()
    return "".join(c for c in text if c in " -_" or unicodedata.category(c)[0] in "LN").replace(" ", "-")


def anchors(page: pathlib.Path) -> set[str]:
    """Those that GitHub makes of headings."""
    found: set[str] = set()
    for _, line, code in parts(page):
        heading = re.match(r"#+ +(.*?)[ #]*$", line)
        if code or not heading:
            continue
        kept = make_slug(heading[1])
        found.add(next(name for n in range(1000) if (name := kept + f"-{n}" * (n > 0)) not in found))
    return found


def check_link(page: pathlib.Path, link: str) -> str:
    if re.match(r"\w+:", link):
        return ""  # out of the tree: the gate works offline
    file, _, anchor = link.partition("#")
    target = page.parent / file if file else page
    if not target.exists():
        return f"the link {link} leads to no file"
    if anchor and anchor not in anchors(target):
        return f"the link {link} names no heading of {os.path.normpath(target)}"
    return ""


def check_path(word: str) -> str:
    path = word.removeprefix("./").split(":")[0]
    if not PATH.fullmatch(path) or PLACEHOLDER.search(path) or os.path.exists(path):
        return ""
    return f"there is no {path}"


@functools.cache
def help_of(*command: str) -> str:
    """--help of one of our programs; "" if it does not know the command."""
    said = subprocess.run([BIN / command[0], *command[1:], "--help"], capture_output=True, text=True, check=False)
    return said.stdout if said.returncode == 0 else ""


def check_options(command: str, words: list[str], known: set[str]) -> str:
    for word in words:
        if word == "--":
            break
        name = word.split("=")[0] if word.startswith("--") else word[:2]
        if re.fullmatch(r"--[a-z][\w-]*|-[A-Za-z]", name) and name not in known:
            return f"{command} has no option {name}"
    return ""


def check_program(words: list[str]) -> str:
    command = words[:1]
    if words[0] == "decant" and len(words) > 1 and not words[1].startswith("-"):
        command = words[:2]
        is_group = help_of(*command).startswith(f"  decant {words[1]} ")
        if is_group and len(words) > 2 and not words[2].startswith("-"):
            command = words[:3]  # of two words
    text = help_of(*command)
    if not text:
        return f"there is no command {' '.join(command)}"
    known = set(re.findall(r"^  (--[\w-]+)", text, re.M)) | set(re.findall(r"\((-\w)\)", text))
    known |= {"--help", "--version"}
    if command == ["decant"]:
        known |= {"--man", "--completion"}  # for the build, which installs what they print
    return check_options(" ".join(command), words[len(command):], known)


def check_script(words: list[str]) -> str:
    path = words[0].removeprefix("./")
    if not os.access(path, os.X_OK) or os.path.isdir(path):
        return f"there is no script {path}"
    text = pathlib.Path(path).read_text(encoding="utf-8", errors="replace")
    return check_options(path, words[1:], set(re.findall(r"(?<![\w-])--?[A-Za-z][\w-]*", text)) | {"--help"})


def check_command(words: list[str]) -> str:
    """One simple command."""
    while words and (words[0] in ("$", "#", "sudo", "time", "exec") or re.match(r"\w+=", words[0])):
        words = words[1:]
    if words[:2] == ["kubectl", "decant"]:
        words = words[1:]
    if not words:
        return ""
    name = words[0].rpartition("/bin/")[2]
    wrong = check_program([name, *words[1:]]) if name in PROGRAMS else ""
    if PATH.fullmatch(words[0].removeprefix("./")) and not PLACEHOLDER.search(words[0]):
        wrong = check_script(words)
    return wrong or next(filter(None, map(check_path, words[1:])), "")


def check_commands(line: str) -> Iterator[str]:
    lexer = shlex.shlex(line, posix=True, punctuation_chars=";|&()<>")
    lexer.whitespace_split = True
    words: list[str] = []
    try:
        for word in [*lexer, ";"]:
            if word.strip(";|&()"):
                words.append(word)
            else:
                yield check_command(words)
                words = []
    except ValueError:  # a quote that another line closes
        yield check_command(line.split())


def check_page(page: pathlib.Path) -> Iterator[tuple[int, str]]:
    begun = ""
    for number, line, code in parts(page):
        if code:
            begun += line.removesuffix("\\")
            if not line.endswith("\\"):
                yield from ((number, wrong) for wrong in check_commands(begun))
                begun = ""
            continue
        yield from ((number, check_link(page, link)) for link in LINK.findall(line))
        for span in re.findall(r"`([^`]+)`", line):
            yield number, check_path(span.split()[0] if span.split() else "")
            if span.split()[:1] and span.removeprefix("kubectl ").split()[0] in PROGRAMS and " -" in span:
                yield from ((number, wrong) for wrong in check_commands(span))


def read_other_files() -> Iterator[tuple[pathlib.Path, str]]:
    """Path and text of the files that are not Markdown and may mention the manual."""
    for folder, below, files in os.walk("."):
        below[:] = sorted(set(below) - {"build", ".git", "__pycache__", "corpus"})
        for path in (pathlib.Path(folder, name) for name in sorted(files) if not name.endswith(".md")):
            data = path.read_bytes() if path.is_file() else b""
            if b"deploy/" in data and b"\0" not in data:
                yield path, data.decode(errors="replace")


def check_mention(mention: re.Match[str]) -> str:
    page = pathlib.Path(mention["page"].replace("\n", ""))
    if not page.exists():
        return check_path(str(page))
    if mention["anchor"] and mention["anchor"] not in anchors(page):
        return f"{page} has no heading #{mention['anchor']}"
    heading = " ".join((mention["before"] or mention["after"] or "").split())
    if heading and make_slug(heading) not in anchors(page):
        return f'{page} has no heading "{heading}"'
    return ""


def check_mentions(text: str) -> Iterator[tuple[int, str]]:
    text = STRING_BREAK.sub("\n", COMMENT_BREAK.sub("\n ", text))  # line numbers are preserved
    for mention in MENTION.finditer(text):
        yield text.count("\n", 0, mention.start("page")) + 1, check_mention(mention)


def main() -> int:
    found = [f"{page}:{number}: {wrong}" for page in pages() for number, wrong in check_page(page) if wrong]
    found += [f"{path}:{number}: {wrong}" for path, text in read_other_files()
              for number, wrong in check_mentions(text) if wrong]
    print("\n".join(found), end="\n" * bool(found))
    return bool(found)


sys.exit(main())
