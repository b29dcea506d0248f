# SPDX-License-Identifier: Apache-2.0
"""Runs a command, and prints the CPU time of its threads as JSON: measure.py COMMAND...

seconds    the elapsed time
cpu        the CPU time of all its processes
busiest    that of the busiest thread
loop       that of the busiest main thread, which in Decant runs the event loop
memory     the sum of the processes' peak resident memory, in bytes

Threads are sampled, so each one's last 10 ms may be missing.
"""

import contextlib
import json
import pathlib
import re
import resource
import subprocess
import sys
import time

INTERVAL_S = 0.01
thread_seconds: dict[tuple[str, str], float] = {}
peak_bytes: dict[str, int] = {}


def sample_process(pid: str) -> None:
    """Records the threads of a process and its descendants. Any of them may just have ended."""
    process = pathlib.Path("/proc", pid)
    with contextlib.suppress(OSError):
        if peak := re.search(r"VmHWM:\s*(\d+)", (process / "status").read_text()):
            peak_bytes[pid] = int(peak[1]) * 1024
        for thread in (process / "task").iterdir():
            thread_seconds[pid, thread.name] = int((thread / "schedstat").read_text().split()[0]) / 1e9
        for child in (process / "task" / pid / "children").read_text().split():
            sample_process(child)


def main() -> int:
    started = time.monotonic()
    with subprocess.Popen(sys.argv[1:], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as command:
        while command.poll() is None:
            sample_process(str(command.pid))
            time.sleep(INTERVAL_S)
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    figures = {
        "seconds": time.monotonic() - started,
        "cpu": used.ru_utime + used.ru_stime,
        "busiest": max(thread_seconds.values()),
        "loop": max(seconds for (pid, thread), seconds in thread_seconds.items() if pid == thread),
        "memory": sum(peak_bytes.values()),
    }
    print(json.dumps(figures))
    return command.returncode


if __name__ == "__main__":
    sys.exit(main())
