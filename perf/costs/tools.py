# SPDX-License-Identifier: Apache-2.0
"""The commands with which each tool backs up a volume's image, and reads the backups."""
import abc
import contextlib
import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

from measuring import Command, Cost, Meter, run
from servers import Bucket
from volumes import attach, mount


class Tool(abc.ABC):
    """Stores the backups of one volume under the prefix `name`. Every backup starts with cold caches."""

    def __init__(self, name: str, image: Path, is_disk: bool, bucket: Bucket, meter: Meter) -> None:
        self.name, self.image, self.is_disk, self.bucket, self.meter = name, image, is_disk, bucket, meter
        self.backups: list[str] = []

    @contextlib.contextmanager
    def open_volume(self) -> Iterator[Path]:
        root = self.meter.directory / "volume"
        with attach(self.image) if self.is_disk else mount(self.image, root, "rw") as device:
            yield device if self.is_disk else root

    def forget_backups(self) -> None:
        self.backups.clear()
        if (self.bucket.objects / self.name).exists():
            shutil.rmtree(self.bucket.objects / self.name)

    @abc.abstractmethod
    def back_up(self) -> Cost: ...

    @abc.abstractmethod
    def get_list_command(self) -> Command: ...

    @abc.abstractmethod
    def get_extract_command(self, path: str) -> Command: ...

    @abc.abstractmethod
    def get_verify_command(self, reads_all: bool) -> Command: ...


class Restic(Tool):
    @property
    def command(self) -> Command:
        return [os.environ.get("RESTIC", "restic"), "--quiet", "--repo", f"s3:{self.bucket.url}/{self.name}",
                "--cacert", self.bucket.ca, "--password-file", self.bucket.key, "--cache-dir", self.meter.directory / "cache"]

    def back_up(self) -> Cost:
        if not self.backups:
            run(*self.command, "init")
        self.backups.append("latest")
        with self.open_volume() as path:
            script = 'exec "$@" backup --stdin <"$0"' if self.is_disk else 'cd "$0" && exec "$@" backup .'
            return self.meter.measure("sh", "-c", script, path, *self.command)

    def get_list_command(self) -> Command:
        return [*self.command, "ls", "--long", "latest"]

    def get_extract_command(self, path: str) -> Command:
        return [*self.command, "dump", "latest", f"/{path}"]

    def get_verify_command(self, reads_all: bool) -> Command:
        """restic cannot limit this to one backup."""
        return [*self.command, "check", "--read-data"]


class Decant(Tool):
    """Decant without a cluster."""

    @property
    def access(self) -> Command:
        return ["--ca-file", self.bucket.ca, "--key", self.bucket.key]

    @property
    def location(self) -> Command:
        return [f"s3://perf/{self.name}", *self.access]

    @property
    def latest_index(self) -> str:
        return f"s3://perf/{self.name}/{self.backups[-1]}/{self.name}.decant-chain"

    def back_up(self) -> Cost:
        base = ["--changes-since", self.backups[-1]] if self.backups else []
        self.backups.append(f"night-{len(self.backups):02}")
        with self.open_volume() as path:
            return self.meter.measure("decant", "push", *self.access, "--source-id", self.name, *base, path, self.latest_index)

    def get_list_command(self) -> Command:
        return ["decant", "backups", "files", *self.location]

    def get_extract_command(self, path: str) -> Command:
        return ["decant", "backups", "extract", *self.location, "--file", path, "--to", "-"]

    def get_verify_command(self, reads_all: bool) -> Command:
        return ["decant", "backups", "verify", *self.location, *(["--all"] if reads_all else [])]

    def restore(self, target: Path) -> None:
        run("decant", "copy", *self.access, *([] if self.is_disk else ["--content", "archive"]), self.latest_index, target)


class ClusterDecant(Decant):
    """Decant in a cluster, where the image belongs to the PVC `name`."""

    @property
    def location(self) -> Command:
        return [f"pvc/{self.name}"]

    def forget_backups(self) -> None:
        run("kubectl", "delete", f"volumeexport/{self.name}", f"workloadsnapshot/{self.name}", "--ignore-not-found",
            "--cascade=foreground")
        super().forget_backups()

    def back_up(self) -> Cost:
        set_up = ["--to", f"{self.bucket.url}/{self.name}", "--secret", "bucket", "--ca-config-map", "ca", "--key-secret", "key"]
        cost = self.meter.measure("decant", "backup", *self.location, *([] if self.backups else set_up), "--watch", "-o", "json")
        self.backups.append(json.loads(self.meter.output.read_text())["name"])
        return cost

    def describe_reads(self) -> str:
        """Describes how much the last backup has read, according to its export."""
        reads = json.loads(run("kubectl", "get", f"volumeexport/{self.name}", "-o", "json"))["status"]["lastReads"]
        read, skipped = reads.get("readBytes", 0), reads.get("skippedBytes", 0)
        reason = reads.get("trackingError") or reads.get("fullReadReason")
        return f"{read / (read + skipped):.1%} by its status" + (f" ({reason})" if reason else "")
