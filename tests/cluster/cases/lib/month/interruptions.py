# SPDX-License-Identifier: Apache-2.0
"""Interrupts a team's commands with SIGINT or SIGKILL at seeded moments, and repeats them as a user would."""
import collections
import json
import signal
import time

from commands import TIMEOUT, Failure, Process, expect, insist, log

# Roughly how many seconds each command takes.
DURATIONS = {"backup": 15, "restore": 20, "move": 25, "undo": 12, "import": 8, "upload": 5, "clone": 5, "recover": 10, "publish": 6}
INTERRUPTED_EXIT = 6


def interrupt(process, signal_number, timeout=60):
    """Returns whether the signal has ended the process. It may have been about to exit anyway."""
    process.child.send_signal(signal_number)
    insist(process.ends_within(timeout), f"{process.title} has ignored {signal_number.name}")
    return process.child.returncode in (-signal_number, INTERRUPTED_EXIT)


def parse_result(process):
    output = process.get_output()
    insist(output, f"{process.title} has printed no result:\n{process.stderr}")
    return json.loads(output)


class Interruptions:
    def __init__(self, name, kubeconfig, random):
        self.name, self.kubeconfig, self.random = name, kubeconfig, random
        self.interrupted = collections.Counter()

    def plan_interruptions(self, job):
        """Returns a delay and a signal for when the command creates its objects, and for when it waits.

        Once a command has been interrupted twice, half of its uses are spared.
        """
        if job.command not in DURATIONS or not job.is_repeatable or job.runs > 0:
            return []
        delays = [0.01 * 40 ** self.random.random(), self.random.uniform(0.5, DURATIONS[job.command])]
        plan = [(delay, self.random.choice([signal.SIGINT, signal.SIGKILL])) for delay in delays]
        return plan if self.random.random() < 0.5 or self.interrupted[job.command] < 2 else []

    def run_once(self, job, command, delay=None, signal_number=None):
        """Returns the command's result, or None if it was interrupted after `delay` seconds."""
        job.runs += 1
        deadline = time.monotonic() + (delay or TIMEOUT + 60)
        with Process(command, self.kubeconfig) as process:
            while not process.ends_within(min(1, deadline - time.monotonic())):
                if time.monotonic() < deadline:
                    if job.runs > 1:
                        job.check_once()
                    continue
                insist(delay, f"{process.title} hangs")
                if not interrupt(process, signal_number):
                    break
                log(self.name, f"has interrupted {job.command} with {signal_number.name} after {delay:.2f} s")
                self.interrupted[job.command] += 1
                job.check_once()
                return None
            try:
                return parse_result(process)
            except Failure as failure:
                if job.runs == 1 or not job.is_refusal_to_repeat(failure):
                    raise
                log(self.name, f"is told that the {job.command} is done already")
                return {}

    def run_to_end(self, job, command):
        for interruption in self.plan_interruptions(job):
            result = self.run_once(job, command, *interruption)
            if result is not None:
                return job.confirm(result)
        return job.confirm(self.run_once(job, command))


def check_all_interrupted(teams):
    spared = DURATIONS.keys() - {command for team in teams for command in team.interruptions.interrupted}
    expect(not spared, f"these commands were never interrupted: {sorted(spared)}")
