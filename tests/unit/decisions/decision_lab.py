# SPDX-License-Identifier: Apache-2.0
"""Links the table tests of files.txt with instrumented or mutated copies of the files they test.

The commands come from the Ninja build directory $BUILD, in which the tests must be up to date.
"""
import collections
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parent.parent.parent
BUILD = pathlib.Path(os.environ.get("BUILD", TOP / "build")).resolve()
PLAN = TOP / "populator/claims/plan"
WORLD = "test_plan_world"  # the exhaustive search, which is slow and is not a table
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "PLAN_GOLDEN"}

# `start` and `end` are the offsets of the body, with its braces.
Function = collections.namedtuple("Function", "name start end")


def expand(directory, pattern):
    found = sorted(directory.glob(pattern))
    if not found:
        raise SystemExit(f"files.txt: nothing matches {pattern}")
    return found


@functools.cache
def read_files():
    """{source: (its test programs, the functions to check or [] for the whole file)}"""
    found = {}
    for line in (HERE / "files.txt").read_text().replace("\n ", " ").splitlines():
        if not line or line.startswith("#"):
            continue
        pattern, *words = line.split()
        names = [word.removesuffix("()") for word in words if word.endswith("()")]
        tests = [p.stem for word in words if not word.endswith("()") for p in expand(HERE.parent, f"*/{word}.c")]
        for source in expand(TOP, pattern):
            # The test that is named after the source is the most likely to fail.
            found[source] = sorted(tests, key=lambda t: (t == WORLD, not t.endswith(source.stem))), names
    return found


def decisions(words=()):
    """{source: its test programs}, for the sources whose path contains one of the words."""
    found = {source: tests for source, (tests, _) in read_files().items()
             if not words or any(w in str(source.relative_to(TOP)) for w in words)}
    if not found:
        raise SystemExit(f"files.txt lists no file that matches {' '.join(words)}")
    return found


def find_functions(text):
    """Relies on the format of our C, in which only a function's braces have lines of their own."""
    pattern = r"(\w+)\((?:[^(){};]|\([^(){};]*\))*\)\n(\{\n.*?^\})$"
    return [Function(m[1], *m.span(2)) for m in re.finditer(pattern, text, re.S | re.M)]


@functools.cache
def checked_lines(source):
    """The numbers of the lines that files.txt selects."""
    text = source.read_text()
    _, names = read_files()[source]
    functions = {f.name: f for f in find_functions(text)}
    for name in set(names) - set(functions):
        raise SystemExit(f"files.txt: {source.relative_to(TOP)} has no function {name}")
    spans = [functions[name][1:] for name in names] or [(0, len(text))]
    return {n + 1 for start, end in spans for n in range(text.count("\n", 0, start), text.count("\n", 0, end) + 1)}


def run(*command):
    done = subprocess.run([str(c) for c in command], cwd=BUILD, env=ENVIRONMENT, capture_output=True, text=True,
                          errors="replace")
    if done.returncode != 0:
        raise SystemExit(f"{' '.join(str(c) for c in command)}\n{done.stdout}{done.stderr}")
    return done.stdout


@functools.cache
def compile_commands():
    entries = json.loads((BUILD / "compile_commands.json").read_text())
    return {pathlib.Path(e["file"]).resolve(): e["command"] for e in entries}


def compiler(source):
    """The command that compiles the source, without optimisation, input and output."""
    cc, *flags = shlex.split(compile_commands()[source])
    kept = [f for f in flags[:flags.index("-o")] if not f.startswith(("-O", "-g", "-W", "-f"))]
    return [cc, *kept, "-w", "-fPIC", "-c"]


@functools.cache
def link_commands():
    """{test program: its command}. Ninja takes long to load, so it is asked only once."""
    tests = {f"tests/{test}" for tests in decisions().values() for test in tests}
    found = {}
    for line in run("ninja", "-t", "commands", "-s", *tests).splitlines():
        words = shlex.split(next(part for part in line.split(" && ") if " -o " in part))
        found[pathlib.Path(words[words.index("-o") + 1]).name] = [w for w in words if "--dependency-file" not in w]
    return found


def link_test(test, directory, *objects):
    """Links a test with these objects in place of the libraries' own, and returns its path."""
    cc, *arguments = link_commands()[test]
    program = arguments[arguments.index("-o") + 1] = pathlib.Path(directory, test)
    run(cc, *objects, *arguments, "-s")
    return program
