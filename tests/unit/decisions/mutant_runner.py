# SPDX-License-Identifier: Apache-2.0
"""Builds the mutants of one source file, and runs its tests on each.

Compiling and linking take far longer than a table test. So one program contains all the mutants:
each function gets a copy of its body for each, and a variable selects one. fork_mutants.c sets that
variable. Only a mutant outside a function, such as in a table, needs a program of its own.
"""
import functools
import pathlib
import re
import signal
import subprocess
import tempfile

import decision_lab as lab

ORIGINAL = -1
ORIGINAL_CPU_MS = 120_000


def apply(mutant, text, start=0, end=None):
    return text[start:mutant.start] + mutant.replacement + text[mutant.end:end]


def combine(text, mutants):
    """The source with all of {number: mutant}. The compiler reports errors in the file mutant-NUMBER."""
    parts, done = ["extern int selected_mutant;\n"], 0
    for _, start, end in lab.find_functions(text):
        labels = "".join(f"__label__ {label};" for label in re.findall(r"^(\w+):$", text[start:end], re.M))
        parts.append(text[done:start] + "{ switch (selected_mutant) {")
        parts += [f'\n#line 1 "mutant-{number}"\ncase {number}: {{ {labels} {apply(m, text, start, end)} }} break;'
                  for number, m in mutants.items() if start <= m.start < end]
        parts.append(f'\n#line 1 "original"\ndefault: {text[start:end]} }} }}')
        done = end
    return "".join(parts) + text[done:]


@functools.cache
def find_extra_flags(cc):
    """A mutant that overruns an array or leaves a variable uninitialised should fail each time."""
    flags = ["-fsanitize=bounds", "-fsanitize-undefined-trap-on-error"]
    can_initialise = int(lab.run(cc, "-dumpversion").split(".")[0]) >= 12
    return [*flags, "-ftrivial-auto-var-init=pattern"] if can_initialise else flags


class Workspace:
    def __init__(self, source, tests, directory):
        self.source, self.tests, self.directory = source, tests, pathlib.Path(directory)
        self.compiler = lab.compiler(source)
        self.object, self.forker = self.directory / "mutants.o", self.directory / "fork.o"
        self.limits_ms = {lab.WORLD: ORIGINAL_CPU_MS}
        lab.run(*self.compiler, lab.HERE / "fork_mutants.c", "-o", self.forker)

    def compile(self, text):
        """Returns the compiler's errors, or None."""
        copy = self.directory / self.source.name
        copy.write_text(text)
        done = subprocess.run([*self.compiler, *find_extra_flags(self.compiler[0]), copy, "-o", self.object],
                              cwd=lab.BUILD, capture_output=True, text=True)
        return done.stderr if done.returncode else None

    def run(self, program, numbers, limit_ms):
        """Returns (how it failed or None, CPU milliseconds) for each number."""
        env = {**lab.ENVIRONMENT, "CMOCKA_TEST_ABORT": "1", "MUTANTS": " ".join(map(str, numbers)),
               "MUTANT_CPU_MS": str(limit_ms), "TMPDIR": str(self.directory)}
        done = subprocess.run([program], env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace")
        parts = re.split(r"\nmutant ended: (\d+) (\d+)\n", done.stdout)
        if done.returncode or len(parts) != 3 * len(numbers) + 1:
            raise SystemExit(f"{program.name} did not run all mutants:\n{done.stdout[-2000:]}")
        return [(describe_failure(int(status), output), int(ms))
                for output, status, ms in zip(parts[:-1:3], parts[1::3], parts[2::3], strict=True)]

    def link(self, test):
        return lab.link_test(test, self.directory, self.object, self.forker)

    def check_original(self, program):
        (how, ms), = self.run(program, [ORIGINAL], ORIGINAL_CPU_MS)
        if how:
            raise SystemExit(f"{program.name} fails without a mutant of {self.source.name}: {how}")
        self.limits_ms[program.name] = 200 + 10 * ms

    def catch(self, program, mutants):
        """{mutant: (test, how)} for those of {number: mutant} on which the program fails."""
        results = self.run(program, mutants, self.limits_ms[program.name])
        return {m: (program.name, how) for m, (how, _) in zip(mutants.values(), results, strict=True) if how}


def describe_failure(status, output):
    if status == 0:
        return None
    if status == signal.SIGPROF:
        return "it does not end"
    errors = re.findall(r"ERROR: (.+)", output)
    tests = re.findall(r"\[ RUN +\] (\w+)", output)
    return errors[0][:60] if errors else tests[-1] if tests else f"wait status {status}"


def judge_together(workspace, text, mutants, checks_all_tests):
    left, verdicts = dict(enumerate(mutants)), {}
    while (errors := workspace.compile(combine(text, left))) is not None:
        invalid = set(re.findall(r"^mutant-(\d+):[\d:]+ (?:error|note: in expansion)", errors, re.M))
        if not invalid:
            raise SystemExit(f"{workspace.source} does not compile:\n{errors}")
        verdicts |= {left.pop(int(number)): ("compiler", "no program") for number in invalid}
    for test in workspace.tests:
        left = {number: m for number, m in left.items() if m not in verdicts}
        if left or checks_all_tests:
            program = workspace.link(test)
            if test != lab.WORLD:  # It is too slow to check for each file.
                workspace.check_original(program)
            verdicts |= workspace.catch(program, left)
    return verdicts


def judge_alone(workspace, text, mutant):
    if workspace.compile(apply(mutant, text)) is not None:
        return {mutant: ("compiler", "no program")}
    for test in workspace.tests:
        if verdict := workspace.catch(workspace.link(test), {0: mutant}):
            return verdict
    return {}


def judge(mutants, tests):
    """{mutant: (the test that caught it or "compiler", how)}. Survivors are missing."""
    if not mutants:
        return {}
    text = mutants[0].file.read_text()
    outside = [m for m in mutants if not m.function]
    with tempfile.TemporaryDirectory() as directory:
        workspace = Workspace(mutants[0].file, tests, directory)
        verdicts = judge_together(workspace, text, [m for m in mutants if m.function], bool(outside))
        for mutant in outside:
            verdicts |= judge_alone(workspace, text, mutant)
    return verdicts
