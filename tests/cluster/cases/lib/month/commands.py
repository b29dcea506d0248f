# SPDX-License-Identifier: Apache-2.0
"""Runs kubectl and decant as one user, and waits for results."""
import concurrent.futures
import json
import os
import pathlib
import subprocess
import time

REPO = pathlib.Path(os.environ["REPO"])
RELEASED = pathlib.Path(os.environ["RELEASED"])
CLUSTER = pathlib.Path(os.environ["CLUSTER_DIR"])
NODES = (CLUSTER / "nodes").read_text().split()
BEGUN = time.monotonic()
# Generous, because the month tests results and not speed.
TIMEOUT = 420


class Failure(Exception):
    """A user would see that something is wrong."""


class FinalFailure(Failure):
    """A failure that waiting cannot end."""


def expect(condition, message):
    if not condition:
        raise Failure(message)


def insist(condition, message):
    """Like expect(), for a failure that no incident excuses."""
    if not condition:
        raise FinalFailure(message)


def log(who, text):
    print(f"{time.monotonic() - BEGUN:5.0f} {who}: {text}\n", end="", flush=True)


def expect_failure(text, check):
    try:
        check()
    except Failure as failure:
        expect(text in str(failure), f"a check should have reported '{text}', but reported: {failure}")
        log("checks", f"found: {text}")
    else:
        raise Failure(f"no check has reported '{text}'")


class Process:
    """Use it in a `with` statement, which kills the process if it still runs."""

    def __init__(self, command, kubeconfig, stdin=None):
        words = [str(word) for word in command]
        self.title = " ".join([os.path.basename(words[0]), *words[1:]])
        self.stdin, self.stdout, self.stderr = stdin, "", ""
        self.child = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                      env={**os.environ, "KUBECONFIG": str(kubeconfig)})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with self.child:
            self.child.kill()

    def ends_within(self, seconds):
        stdin, self.stdin = self.stdin, None
        try:
            self.stdout, self.stderr = self.child.communicate(stdin, timeout=seconds)
        except subprocess.TimeoutExpired:
            return False
        return True

    def get_output(self):
        """Expects that the process has succeeded."""
        expect(self.child.returncode == 0, f"{self.title} exited with {self.child.returncode}:\n{self.stdout[-1500:]}{self.stderr[-3000:]}")
        return self.stdout


def run(*command, stdin=None, kubeconfig=CLUSTER / "kubeconfig"):
    """Returns the standard output."""
    with Process(command, kubeconfig, stdin) as process:
        insist(process.ends_within(TIMEOUT + 60), f"{process.title} hangs")
        return process.get_output()


def run_together(*tasks):
    with concurrent.futures.ThreadPoolExecutor(len(tasks)) as pool:
        futures = [pool.submit(task) for task in tasks]
        for future in concurrent.futures.as_completed(futures):
            if future.exception():
                log("month", f"FAILED: {future.exception()}")
    for future in futures:
        future.result()


def eventually(check, timeout=TIMEOUT):
    """Repeats the check until it raises no Failure, and returns its result."""
    deadline = time.monotonic() + timeout
    while True:
        try:
            return check()
        except Failure as failure:
            if isinstance(failure, FinalFailure) or time.monotonic() > deadline:
                raise
        time.sleep(1)


class User:
    def __init__(self, kubeconfig):
        self.kubeconfig = kubeconfig

    def run(self, *command, stdin=None):
        return run(*command, stdin=stdin, kubeconfig=self.kubeconfig)

    def kubectl(self, *arguments, stdin=None):
        return self.run(f"{os.environ['RESIDENT']}/kubectl-client", *arguments, stdin=stdin)

    def get(self, *arguments):
        return json.loads(self.kubectl("get", *arguments, "-o", "json"))

    def items(self, *arguments):
        return self.get(*arguments)["items"]

    def create(self, *objects):
        self.kubectl("create", "-f", "-", stdin=as_list(objects))

    def delete(self, *arguments):
        self.kubectl("delete", *arguments, "--ignore-not-found", f"--timeout={TIMEOUT}s")


def as_list(objects):
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects)})


def name_of(item):
    return item["metadata"]["name"]
