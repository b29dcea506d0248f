# SPDX-License-Identifier: Apache-2.0
# The plan and its tests, built by themselves: for plan_coverage and plan_mutants.
"""The plan's sources go into a shared library, so that the tests are linked once."""
import os
import pathlib
import shutil
import signal
import subprocess

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parent.parent.parent
PLAN = TOP / "populator/claims/plan"
TABLES = sorted(p.stem.removeprefix("test_plan_") for p in HERE.glob("test_plan_*.c"))
TABLES.remove("world")
WARNINGS = ["-std=gnu17", "-w", "-fPIC", "-D_GNU_SOURCE"]
INCLUDES = [f"-I{TOP / d}" for d in ("include", "populator/claims", "driver", "tests")]
ONLY_USED = ["-ffunction-sections", "-fvisibility=hidden"]  # the rest of base needs libraries
CPU_SECONDS = 120  # for one test: ten times what the longest takes
CC = os.environ.get("CC", "gcc")


def sources():
    return sorted(PLAN.glob("*.c"))


def run(*command):
    done = subprocess.run([str(c) for c in command], capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit(f"{' '.join(str(c) for c in command)}\n{done.stdout}{done.stderr}")


def compile_object(source, out, *flags):
    run(CC, *WARNINGS, *INCLUDES, *flags, "-c", source, "-o", out)
    return out


class Lab:
    """A directory with libplan.so and a program for each of the named tests."""

    def __init__(self, directory, tests, *flags):
        self.dir = pathlib.Path(directory)
        self.flags = flags
        base = [
            compile_object(TOP / "driver/base" / name, self.dir / f"base-{pathlib.Path(name).name}.o", "-O1", *ONLY_USED)
            for name in ("time/backoff.c", "volume/claim_size.c", "advice.c", "err.c", "num.c", "text/text.c")
        ]
        self.objects = {s.name: compile_object(s, self.dir / f"{s.stem}.o", *flags) for s in sources()}
        self.base = base
        self.library = self.link(self.objects.values(), self.dir / "libplan.so")
        shutil.copytree(HERE / "golden", self.dir / "golden")  # as it is now
        self.tests = {name: self.program(name) for name in tests}

    def link(self, objects, out):
        extra = ["--coverage"] if "--coverage" in self.flags else []
        run(CC, "-shared", "-Wl,--gc-sections", *extra, *objects, *self.base, "-o", out)
        return out

    def program(self, name):
        parts = [HERE / f"test_plan_{name}.c"]
        parts += sorted(HERE.glob("plan_*.c")) if name == "world" else [HERE / "plan_fixture.c"]
        out = self.dir / f"test_plan_{name}"
        run(CC, *WARNINGS, *INCLUDES, "-O2", f'-DPLAN_GOLDEN_DIR="{self.dir / "golden"}"', *parts,
            f"-L{self.dir}", "-lplan", "-lcmocka", "-Wl,--gc-sections", *self.base, "-o", out)
        return out

    def run_test(self, name, library_dir=None):
        """None: it passed; else how it ended, in a few words. The limit is of CPU time: other programs on the
        machine do not shorten it."""
        env = dict(os.environ, LD_LIBRARY_PATH=str(library_dir or self.dir))
        env.pop("PLAN_GOLDEN", None)
        limited = ["sh", "-c", f'ulimit -t {CPU_SECONDS}; exec "$0"', self.tests[name]]
        done = subprocess.run(limited, env=env, capture_output=True, text=True)
        if done.returncode == 0:
            return None
        if done.returncode in (-signal.SIGXCPU, -signal.SIGKILL):
            return f"no end within {CPU_SECONDS} s of CPU time"
        for line in (done.stdout + done.stderr).splitlines():
            if line.startswith("ERROR: ") or "[  ERROR   ]" in line:
                text = line.replace("[  ERROR   ] ---", "").replace("ERROR: ", "").strip()
                return text[:60] or "an assertion"
        return f"ended with {done.returncode}"
