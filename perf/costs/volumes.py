# SPDX-License-Identifier: Apache-2.0
"""Images of ext4 volumes with real files, and changes to them."""
import contextlib
import itertools
import os
import random
import re
import stat
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from measuring import MIB, require, run, scratch_directory, wait_until

# A few large files would otherwise make up most of the data.
FILE_BYTES_MAX = MIB
# These names are printed as they are, so that listings can be compared.
PLAIN_PATH = re.compile(r"[\w@!+,./-]+", re.ASCII)
DISK_WRITE_BYTES = 64 << 10
# A backup reads a file again if it had changed shortly before. These times are a day old, and all differ.
old_times = itertools.count(int(time.time()) - 86400)


@contextlib.contextmanager
def attach(image: Path) -> Iterator[Path]:
    """Yields a new loop device. It has no cached data, and bypasses the cache of its image."""
    device = run("losetup", "--find", "--show", "--direct-io=on", image)
    try:
        yield Path(device)
    finally:
        run("losetup", "--detach", device)


@contextlib.contextmanager
def mount(image: Path, directory: Path, options: str = "ro") -> Iterator[Path]:
    """Mounts the image with cold caches, and yields its device."""
    directory.mkdir(exist_ok=True)
    with attach(image) as device:
        run("mount", "-o", f"noatime,{options}", device, directory)
        try:
            yield device
        finally:
            # It can stay busy for a moment after its last user has ended.
            wait_until(lambda: subprocess.run(["umount", directory], capture_output=True, check=False).returncode == 0,
                       f"{directory} to be unmounted")


def format_image(image: Path, size: int) -> None:
    with image.open("wb") as file:
        file.truncate(size)
    run("mkfs.ext4", "-qF", "-b", "4096", "-i", "8192", "-E", "lazy_itable_init=0,lazy_journal_init=0", image)


def copy_image(source: Path, target: Path) -> None:
    run("cp", "--sparse=always", source, target)
    with target.open("rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def backdate(image: Path, inodes: Sequence[int]) -> None:
    """No system call can set a ctime, so this edits the unmounted image."""
    seconds = next(old_times)
    run("debugfs", "-w", "-f", "-", image, text="".join(
        f"set_inode_field <{inode}> {field} @{seconds}\n" for inode in inodes for field in ("ctime", "mtime")))


def is_small_file(status: os.stat_result) -> bool:
    return stat.S_ISREG(status.st_mode) and status.st_size <= FILE_BYTES_MAX


def sample_files(root: Path) -> Iterator[Path]:
    """Yields the files of one directory after another, in a random but repeatable order."""
    directories = sorted((Path(directory), names) for directory, _, names in os.walk(root))
    random.Random(1).shuffle(directories)
    for directory, names in directories:
        # A limit for each directory gives a small sample the same mix as a large one.
        for path in (directory / name for name in sorted(names)[:100]):
            if PLAIN_PATH.fullmatch(str(path)) and is_small_file(path.lstat()):
                yield path


class Tree:
    """A number of real files, in equal parts from each source as far as they go. Its image is built once."""

    def __init__(self, count: int, sources: Sequence[Path], directory: Path) -> None:
        self.image = directory / f"files-{count}.img"
        names = self.image.with_suffix(".txt")
        if not names.exists():
            names.write_text("\n".join(self.build_image(count, sources)))
        self.paths = names.read_text().splitlines()

    def build_image(self, count: int, sources: Sequence[Path]) -> list[str]:
        mixed = itertools.chain.from_iterable(itertools.zip_longest(*map(sample_files, sources)))
        files = sorted(itertools.islice(filter(None, mixed), count))
        if len(files) < count:
            sys.exit(f"the sources have only {len(files)} suitable files; add another with --source")
        paths = [str(file.relative_to("/")) for file in files]
        needed = sum(file.stat().st_size + 8192 for file in files)
        format_image(self.image, max(needed * 3 // 2 // MIB, 64) * MIB)
        with scratch_directory(self.image.parent) as root, mount(self.image, root, "rw"):
            run("rsync", "-pt", "--files-from=-", "/", root, text="\n".join(paths))
            inodes = [int(inode) for inode in run("find", root, "-printf", "%i\n").split()]
        backdate(self.image, inodes)
        return paths


def change_files(image: Path, root: Path, paths: Sequence[str], chance: random.Random) -> None:
    """Changes 1 % of the files. Half of them grow by a line, and the others have their first bytes overwritten."""
    inodes = []
    with mount(image, root, "rw"):
        for number, path in enumerate(chance.sample(paths, max(len(paths) // 100, 1))):
            with (root / path).open("ab" if number % 2 else "r+b") as file:
                file.write(chance.randbytes(32).hex().encode() + b"\n")
                inodes.append(os.fstat(file.fileno()).st_ino)
    backdate(image, inodes)


def change_blocks(image: Path, chance: random.Random) -> None:
    """Overwrites 0.1 % of a disk, in scattered places."""
    places = image.stat().st_size // DISK_WRITE_BYTES
    with image.open("r+b") as file:
        for place in chance.sample(range(places), max(places // 1000, 1)):
            os.pwrite(file.fileno(), chance.randbytes(DISK_WRITE_BYTES), place * DISK_WRITE_BYTES)
        os.fsync(file.fileno())


def require_same_files(original: Path, copy: Path) -> None:
    differences = run("rsync", "-aHO", "--checksum", "--delete", "--dry-run", "--itemize-changes",
                      "--exclude=/lost+found", f"{original}/", copy)
    require(not differences, f"{copy} differs from its source:\n{differences[:2000]}")
