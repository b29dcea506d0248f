# SPDX-License-Identifier: Apache-2.0
"""Runs commands, measures what they cost, and prints the medians as Markdown."""
import contextlib
import dataclasses
import os
import resource
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path

MIB = 1 << 20
REPO = Path(__file__).resolve().parents[2]

Command = Sequence[str | Path]


def require(is_right: bool, problem: str) -> None:
    if not is_right:
        sys.exit(f"wrong result: {problem}")


def run(*command: str | Path, text: str = "") -> str:
    """Returns the output of a command that reads `text`, and exits if it fails."""
    result = subprocess.run(command, input=text, text=True, capture_output=True, check=False)
    if result.returncode != 0:
        sys.exit(f"{shlex.join(map(str, command))} has failed:\n{result.stdout[-2000:]}{result.stderr[-2000:]}")
    return result.stdout.strip()


def wait_until(is_done: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + 300
    while not is_done():
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting for {what}")
        time.sleep(0.1)


@contextlib.contextmanager
def scratch_directory(parent: Path) -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="dc-perf-", dir=parent) as name:
        yield Path(name)


@dataclasses.dataclass(frozen=True)
class Cost:
    seconds: float = 0
    cpu_seconds: float = 0
    read_mib: float = 0
    bucket_mib: float = 0
    peak_mib: float = 0

    def __sub__(self, other: "Cost") -> "Cost":
        """A peak is not a sum, so it stays."""
        return Cost(self.seconds - other.seconds, self.cpu_seconds - other.cpu_seconds,
                    self.read_mib - other.read_mib, self.bucket_mib - other.bucket_mib, self.peak_mib)


def find_median(costs: Iterable[Cost]) -> Cost:
    return Cost(*map(statistics.median, zip(*map(dataclasses.astuple, costs), strict=True)))


def count_cpu_seconds(pid: int) -> float:
    """Includes the process's descendants, whether they are running or have ended."""
    try:
        ticks = sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
        children = [int(child) for task in Path(f"/proc/{pid}/task").iterdir()
                    for child in (task / "children").read_text().split()]
    except (FileNotFoundError, ProcessLookupError):
        return 0
    return ticks / os.sysconf("SC_CLK_TCK") + sum(map(count_cpu_seconds, children))


@dataclasses.dataclass
class Meter:
    """Measures a command, and the work that it causes outside of its own processes."""

    directory: Path
    bucket_pid: int
    # Processes whose CPU time counts as the command's.
    server_pids: Sequence[int] = ()
    # A loop device that holds the images of the others, and would count their reads again.
    outer_device: str = ""

    @property
    def output(self) -> Path:
        """The standard output of the last command."""
        return self.directory / "output"

    def read_counters(self) -> Cost:
        sectors = sum(int((device / "stat").read_text().split()[2])
                      for device in Path("/sys/block").glob("loop*") if device.name != self.outer_device)
        # The server writes each byte that it sends to a socket, and each that it receives to a file.
        written = int(Path(f"/proc/{self.bucket_pid}/io").read_text().split("wchar:")[1].split()[0])
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)
        cpu_seconds = ended.ru_utime + ended.ru_stime + sum(map(count_cpu_seconds, self.server_pids))
        return Cost(time.monotonic(), cpu_seconds, sectors * 512 / MIB, written / MIB)

    def measure(self, *command: str | Path) -> Cost:
        usage = self.directory / "usage"
        run("sync", "-f", self.directory)  # This command should not wait for the previous one's data.
        with self.output.open("wb") as output:
            before = self.read_counters()
            result = subprocess.run(["/usr/bin/time", "-o", usage, "-f", "%M", *command], text=True, check=False,
                                    stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.PIPE)
            cost = self.read_counters() - before
        require(result.returncode == 0, f"{shlex.join(map(str, command))} has failed:\n{result.stderr[-2000:]}")
        return dataclasses.replace(cost, peak_mib=int(usage.read_text()) / 1024)


def interleave(rounds: int, *contestants: Callable[[], Cost], prepare: Callable[[], object] = lambda: None) -> list[Cost]:
    """Returns the median cost of each contestant. Every other round runs them in reverse order."""
    costs: list[list[Cost]] = [[] for _ in contestants]
    for number in range(rounds):
        prepare()
        for results, contestant in list(zip(costs, contestants, strict=True))[::-1 if number % 2 else 1]:
            results.append(contestant())
    return [find_median(results) for results in costs]


def print_cells(*cells: object) -> None:
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)


def print_heading(*titles: str) -> None:
    print()
    print_cells(*titles)
    print_cells(*["---"] * len(titles))


def print_comparison_heading() -> None:
    print_heading("operation", "size", "s", "ratio", "CPU s", "MiB read", "MiB to and from the bucket", "peak MiB")


def print_comparison(operation: str, size: str, *costs: Cost) -> None:
    """`costs` are Decant's and then, if there is one, the peer's."""
    columns = zip(*map(dataclasses.astuple, costs), strict=True)
    seconds, *others = (", ".join(f"{value:.{digits}f}" for value in column)
                        for digits, column in zip((2, 2, 1, 1, 0), columns, strict=True))
    print_cells(operation, size, seconds, f"{costs[0].seconds / costs[1].seconds:.2f}" if costs[1:] else "", *others)
