# SPDX-License-Identifier: Apache-2.0
"""Links the table tests of files.txt with instrumented or mutated copies of the files they test.

The commands come from the Ninja build directory $BUILD, in which the tests must be up to date.
"""
import functools
import json
import os
import pathlib
import shlex
import signal
import subprocess

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parent.parent.parent
BUILD = pathlib.Path(os.environ.get("BUILD", TOP / "build")).resolve()
PLAN = TOP / "populator/claims/plan"
WORLD = "test_plan_world"  # the exhaustive search, which is slow and is not a table
CPU_SECONDS = 120  # for the search: ten times what it takes
TABLE_CPU_SECONDS = 10


def expand(directory, pattern):
    found = sorted(directory.glob(pattern))
    if not found:
        raise SystemExit(f"files.txt: nothing matches {pattern}")
    return found


def decisions(words=()):
    """{source: its test programs}, for the sources whose path contains one of the words."""
    found = {}
    for line in (HERE / "files.txt").read_text().splitlines():
        if not line or line.startswith("#"):
            continue
        pattern, *programs = line.split()
        tests = [p.stem for name in programs for p in expand(HERE.parent, f"*/{name}.c")]
        for source in expand(TOP, pattern):
            if not words or any(w in str(source.relative_to(TOP)) for w in words):
                # The test that is named after the source is the most likely to fail.
                found[source] = sorted(tests, key=lambda t: (t == WORLD, not t.endswith(source.stem)))
    if not found:
        raise SystemExit(f"files.txt lists no file that matches {' '.join(words)}")
    return found


def run(*command):
    done = subprocess.run([str(c) for c in command], cwd=BUILD, capture_output=True, text=True)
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
def link_command(test):
    line = run("ninja", "-t", "commands", "-s", f"tests/{test}")
    words = shlex.split(next(part for part in line.split(" && ") if " -o " in part))
    return [w for w in words if "--dependency-file" not in w]


def run_test(test, directory, *objects):
    """Runs a test with these objects in place of the libraries' own. Returns None, or how it failed."""
    cc, *arguments = link_command(test)
    program = arguments[arguments.index("-o") + 1] = pathlib.Path(directory, test)
    run(cc, *objects, *arguments, "-s")
    env = {name: value for name, value in os.environ.items() if name != "PLAN_GOLDEN"}
    seconds = CPU_SECONDS if test == WORLD else TABLE_CPU_SECONDS
    limited = ["sh", "-c", f'ulimit -t {seconds}; exec "$0"', program]
    done = subprocess.run(limited, env=env, capture_output=True, text=True, errors="replace")
    if done.returncode == 0:
        return None
    if done.returncode in (-signal.SIGXCPU, -signal.SIGKILL):
        return f"no end within {seconds} s of CPU time"
    for line in (done.stdout + done.stderr).splitlines():
        if line.startswith("ERROR: ") or "[  ERROR   ]" in line:
            text = line.replace("[  ERROR   ] ---", "").replace("ERROR: ", "").strip()
            return text[:60] or "an assertion"
    return f"ended with {done.returncode}"
