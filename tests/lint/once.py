#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Run a command on files, each once as long as it stays as it is.

usage: once.py [--together] NAME COMMAND...

Standard input has a file a line, and behind a tab the options that it is compiled with. COMMAND
gets several files at once, and many of it run side by side. What has passed is not read again
until it, its options, NAME or one of the files that it includes are others; with --together, until
any file of the input is another. That it has passed is a file in $STAMPS, named by the checksum
of all this, wherever the checkout is; one that is not used for a month is removed. Exit status 1 when COMMAND fails.
"""

import concurrent.futures
import contextlib
import functools
import hashlib
import os
import pathlib
import re
import subprocess
import sys
import time

STAMPS = pathlib.Path(os.environ["STAMPS"])
KEPT_SECONDS = 30 * 24 * 3600
AT_ONCE = 16  # files, so that a tool's own start counts little, and no processor waits for the last
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*["<]([^">]+)[">]', re.MULTILINE)


@functools.cache
def read(path: str) -> tuple[str, list[str]]:
    """The checksum of a file, and what it includes; of none, nothing."""
    try:
        data = pathlib.Path(path).read_bytes()
    except OSError:
        return "", []
    return hashlib.sha256(data).hexdigest(), INCLUDE.findall(data.decode(errors="replace"))


@functools.cache
def is_file(path: str) -> bool:
    return os.path.isfile(path)


def parts(file: str, folders: list[str]) -> list[str]:
    """The file and all that it includes from these folders, which are not the system's."""
    found, todo = {file}, [file]
    while todo:
        includer = todo.pop()
        for name in read(includer)[1]:
            paths = (os.path.normpath(os.path.join(f, name)) for f in (os.path.dirname(includer), *folders))
            path = next(filter(is_file, paths), None)
            if path and path not in found:
                found.add(path)
                todo.append(path)
    return sorted(found)


def checksum(words: list[str], files: list[str]) -> str:
    text = "\n".join([*words, *(f"{file} {read(file)[0]}" for file in files)])
    return hashlib.sha256(text.replace(os.getcwd(), ".").encode()).hexdigest()


def remove_unused() -> None:
    for stamp in STAMPS.iterdir():
        with contextlib.suppress(FileNotFoundError):  # another run does the same
            if stamp.stat().st_mtime < time.time() - KEPT_SECONDS:
                stamp.unlink()


def main() -> int:
    args = sys.argv[1:]
    together = args[0] == "--together"
    name, *command = args[together:]
    lines = [line.rstrip("\n").partition("\t") for line in sys.stdin]
    lines = [(file, flags) for file, _, flags in lines if is_file(file)]
    everything = sorted(file for file, _ in lines)
    new = []
    for file, flags in lines:
        folders = [f for f in re.findall(r"(?:-I|-isystem )(\S+)", flags) if not f.startswith("/usr/")]
        stamp = STAMPS / checksum([name, file, flags], everything if together else parts(file, folders))
        if stamp.is_file():
            stamp.touch()
        else:
            new.append((file, stamp))

    def run(some: list[tuple[str, pathlib.Path]]) -> bool:
        done = subprocess.run([*command, *(file for file, _ in some)], stdout=subprocess.PIPE, check=False)
        sys.stdout.buffer.write(done.stdout)
        if done.returncode == 0:
            for _, stamp in some:
                stamp.touch()
        return done.returncode == 0

    STAMPS.mkdir(parents=True, exist_ok=True)
    remove_unused()
    processors = len(os.sched_getaffinity(0))
    size = max(1, min(AT_ONCE, len(new) // processors))
    with concurrent.futures.ThreadPoolExecutor(processors) as pool:
        good = list(pool.map(run, (new[i : i + size] for i in range(0, len(new), size))))
    return 0 if all(good) else 1


if __name__ == "__main__":
    sys.exit(main())
