# SPDX-License-Identifier: Apache-2.0
"""The benchmarks. Each prints its rows, and exits if a result is wrong."""
import contextlib
import dataclasses
import functools
import itertools
import os
import random
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

import volumes
from measuring import MIB, Command, Cost, Meter, interleave, print_cells, print_comparison, print_heading, require, run, scratch_directory
from servers import Bucket, Cluster
from tools import ClusterDecant, Decant, Restic, Tool
from volumes import Tree

FILE_ROWS = "full", "changes", "list", "extract", "verify"
CHAIN_LENGTH = 7
EMPTY_BYTES = 64 * MIB


@dataclasses.dataclass
class Bench:
    rows: Sequence[str]
    rounds: int
    bucket: Bucket
    meter: Meter
    cluster: Cluster | None = None

    @property
    def peer_meter(self) -> Meter:
        return dataclasses.replace(self.meter, server_pids=())

    @contextlib.contextmanager
    def create_volume(self, name: str, model: Path, is_disk: bool = False) -> Iterator[tuple[Decant, Restic]]:
        """Yields both tools for one copy of the image `model`."""
        with contextlib.ExitStack() as stack:
            if self.cluster:
                image = stack.enter_context(self.cluster.create_claim(name, model.stat().st_size, "Block" if is_disk else "Filesystem"))
            else:
                image = stack.enter_context(scratch_directory(self.meter.directory)) / "image"
            volumes.copy_image(model, image)
            decant = (ClusterDecant if self.cluster else Decant)(name, image, is_disk, self.bucket, self.meter)
            restic = Restic(f"restic-{name}", image, is_disk, self.bucket, self.peer_meter)
            yield decant, restic
            decant.forget_backups()
            restic.forget_backups()

    @contextlib.contextmanager
    def create_empty_volume(self, name: str) -> Iterator[Decant]:
        model = self.meter.directory / "empty.img"
        volumes.format_image(model, EMPTY_BYTES)
        with self.create_volume(name, model) as (decant, _):
            yield decant


# --- Backups of files ---

def back_up_in_full(tool: Tool) -> Cost:
    tool.forget_backups()
    return tool.back_up()


def list_files(tree: Tree, tool: Tool) -> Cost:
    cost = tool.meter.measure(*tool.get_list_command())
    listed = {word.removeprefix("./").removeprefix("/") for word in tool.meter.output.read_text().split()}
    require(listed.issuperset(tree.paths), f"the listing of {tool.name} lacks files")
    return cost


def extract_file(path: str, tool: Tool) -> Cost:
    cost = tool.meter.measure(*tool.get_extract_command(path))
    with tool.open_volume() as root:
        require(tool.meter.output.read_bytes() == (root / path).read_bytes(), f"{path} from {tool.name} differs")
    return cost


def verify(reads_all: bool, tool: Tool) -> Cost:
    return tool.meter.measure(*tool.get_verify_command(reads_all))


def require_damage_is_found(decant: Decant) -> None:
    path = max((decant.bucket.objects / decant.name / decant.backups[-1]).glob("*.changes*"), key=os.path.getsize)
    was = path.stat()
    with path.open("r+b") as file:
        middle = was.st_size // 2
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, middle)[0] ^ 1]), middle)
    os.utime(path, ns=(was.st_atime_ns, was.st_mtime_ns))
    for reads_all in False, True:
        status = subprocess.run(decant.get_verify_command(reads_all), capture_output=True, check=False).returncode
        require(status == 4, f"verify exits with {status} after a bit was flipped")


def measure_files(bench: Bench, tree: Tree) -> None:
    """The rows share one chain, and whatever they need of it is stored even if its own row is not selected."""
    chance = random.Random(1)

    with bench.create_volume(f"files-{len(tree.paths)}", tree.image) as (decant, restic):
        def compare(row: str, title: str, step: Callable[[Tool], Cost], rounds: int,
                    prepare: Callable[[], object] = lambda: None) -> None:
            costs = interleave(rounds, lambda: step(decant), lambda: step(restic), prepare=prepare)
            if row in bench.rows:
                print_comparison(title, f"{len(tree.paths):,} files", *costs)

        def count_rounds(row: str) -> int:
            return bench.rounds if row in bench.rows else 0

        compare("full", "full backup", back_up_in_full, count_rounds("full") or 1)
        if nights := CHAIN_LENGTH - 1 if "verify" in bench.rows else count_rounds("changes"):
            compare("changes", "backup with 1 % changed", lambda tool: tool.back_up(), nights,
                    lambda: volumes.change_files(decant.image, bench.meter.directory / "volume", tree.paths, chance))
        for row, title, step in (
                ("list", "list of files", functools.partial(list_files, tree)),
                ("extract", "one file", functools.partial(extract_file, chance.choice(tree.paths))),
                ("verify", "verifying the latest backup", functools.partial(verify, False)),
                ("verify", f"verifying all {CHAIN_LENGTH} backups", functools.partial(verify, True))):
            if row in bench.rows:
                compare(row, title, step, bench.rounds)
        with scratch_directory(bench.meter.directory) as restored, decant.open_volume() as root:
            decant.restore(restored)
            volumes.require_same_files(root, restored)
        if "verify" in bench.rows:
            require_damage_is_found(decant)


def measure_empty_backup(bench: Bench) -> None:
    with bench.create_empty_volume("empty") as decant:
        decant.back_up()
        print_comparison("backup, fixed cost", "no files", *interleave(bench.rounds, decant.back_up))


# --- Backups of a disk ---

def measure_disk(bench: Bench, tree: Tree) -> None:
    """The disk is the image of the tree."""
    chance, mib = random.Random(1), tree.image.stat().st_size // MIB

    with bench.create_volume(f"disk-{len(tree.paths)}", tree.image, is_disk=True) as (decant, restic):
        decant.back_up()
        restic.back_up()
        ours, theirs = interleave(bench.rounds, decant.back_up, restic.back_up, prepare=lambda: volumes.change_blocks(decant.image, chance))
        reported = f", {decant.describe_reads()}" if isinstance(decant, ClusterDecant) else ""
        print_comparison(f"disk with 0.1 % changed: {ours.read_mib / mib:.1%} read{reported}", f"{mib:,} MiB", ours, theirs)
        with scratch_directory(bench.meter.directory) as directory:
            decant.restore(directory / "disk")
            run("cmp", decant.image, directory / "disk")


# --- Moves ---

def measure_move(bench: Bench, cluster: Cluster, tree: Tree) -> None:
    source, target, growth = bench.meter.directory / "source", bench.meter.directory / "target", itertools.count(1)
    size = tree.image.stat().st_size

    def move(claim: str, model_size: int) -> Cost:
        before = cluster.find_image(claim)
        cost = bench.meter.measure("decant", "move", f"pvc/{claim}", "--size", f"{model_size // MIB + next(growth)}Mi", "--watch")
        require(cluster.find_image(claim) != before, f"PVC {claim} has kept its volume")
        run("kubectl", "delete", "workloadsnapshots,workloadrestores", "--all")  # Releases the old volume.
        return cost

    def move_with_rsync(claim: str) -> Cost:
        image = cluster.disk / "rsync.img"
        volumes.format_image(image, size)
        script = 'rsync -aHAX "$0/" "$1" && sync -f "$1" && rsync -aHAX --checksum --dry-run --itemize-changes "$0/" "$1"'
        with volumes.mount(cluster.find_image(claim), source), volumes.mount(image, target, "rw"):
            cost = bench.peer_meter.measure("sh", "-c", script, source, target)
        require(not bench.meter.output.read_text(), "rsync's copy differs")
        image.unlink()
        return cost

    with (bench.create_volume(f"move-{len(tree.paths)}", tree.image) as (full, _),
          bench.create_empty_volume(f"move-none-{len(tree.paths)}") as empty):
        ours, fixed, theirs = interleave(bench.rounds, lambda: move(full.name, size), lambda: move(empty.name, EMPTY_BYTES),
                                         lambda: move_with_rsync(full.name))
        # Each move copies the previous one's result, so this checks all of them.
        with volumes.mount(tree.image, source), volumes.mount(cluster.find_image(full.name), target):
            volumes.require_same_files(source, target)
    print_comparison("move, fixed cost", "no files", fixed)
    print_comparison("move, beyond its fixed cost", f"{len(tree.paths):,} files", ours - fixed, theirs)


# --- Many backups at one URL ---

def link_hourly_backups(model: Path, directory: Path, count: int) -> list[str]:
    """Repeats the backup `model` as if it had been pushed every hour. Returns the names, newest first."""
    names = [time.strftime("db-%Y%m%d-%H%M%S", time.gmtime(time.time() - 3600 * hours)) for hours in range(1, count + 1)]
    for name in names:
        (directory / name).mkdir(parents=True)
        for path in model.iterdir():
            (directory / name / path.name).hardlink_to(path)
    return names


def measure_history(bench: Bench, count: int) -> dict[str, Cost]:
    def measure(expected: Sequence[str], *command: str | Path) -> Cost:
        cost = bench.meter.measure("decant", "backups", *command)
        require(set(bench.meter.output.read_text().replace(":", " ").split()).issuperset(expected),
                f"the output of {command[0]} lacks backups")
        return cost

    def repeat(step: Callable[[], Cost]) -> Cost:
        return interleave(bench.rounds, step)[0]

    with bench.create_empty_volume(f"history-{count}") as decant, scratch_directory(bench.bucket.objects) as model:
        run("decant", "push", *decant.access, Path(__file__).parent, f"s3://perf/{model.name}/model/data.decant-chain")
        directory = bench.bucket.objects / decant.name
        names = link_hourly_backups(model / "model", directory, count)
        if bench.cluster:
            return {"first backup of a new schedule": decant.back_up(), "next backup": repeat(decant.back_up),
                    "list": repeat(lambda: measure(decant.backups, "list", *decant.location))}
        # The bucket's own directory, so that the server's listings do not take most of the time.
        at: Command = [directory, "--key", bench.bucket.key]
        return {"list": repeat(lambda: measure(names, "list", *at)),
                "prune --dry-run": repeat(lambda: measure(names[7:], "prune", *at, "--keep-last", "7", "--dry-run")),
                "verify a named backup": repeat(lambda: measure(names[:1], "verify", *at, names[0])),
                "verify the latest backup": repeat(lambda: measure([], "verify", *at))}


def measure_histories(bench: Bench, counts: Sequence[int]) -> None:
    costs = [measure_history(bench, count) for count in counts]
    print_heading("operation", *(f"{count:,} backups: CPU s, s" for count in counts), "ratio of CPU times")
    for operation, first in costs[0].items():
        print_cells(operation, *(f"{each[operation].cpu_seconds:.2f}, {each[operation].seconds:.2f}" for each in costs),
                    f"{costs[-1][operation].cpu_seconds / first.cpu_seconds:.1f}")
