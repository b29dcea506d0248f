# SPDX-License-Identifier: Apache-2.0
"""The team that keeps files on the vendors' storage, which has no snapshots, and backs them up with --live.

Every second, its pod adds a page, which is a row for ledger.py, and overwrites the file `index` in place. Before each
backup, the team also adds, changes and deletes a photo.
"""
import dataclasses
import hashlib
import os

from commands import eventually, expect, name_of
from ledger import Ledger, Point, expect_rows, now
from media import create_photos
from team import ACCESS, ON_REQUEST, Team, make_pod_spec, mount_ledger
from vendors import VENDORS

INDEX_LINES = 1000
WRITE = """cd /data; mkdir -p pages; trap exit TERM
while :; do
    row=$(date +%s%6N)
    echo $row >draft; mv draft pages/$row
    lines=$row; for _ in 1 2 3; do lines="$lines $lines $lines $lines $lines $lines $lines $lines $lines $lines"; done
    printf '%s\\n' $lines | dd of=index bs=1M iflag=fullblock conv=notrunc status=none
    echo $row >>/acknowledged/wiki
    sleep 1
done
"""
LIST = "cd /data; sha256sum *.jpg pages/*"


def hash_text(text):
    return hashlib.sha256(text.encode()).hexdigest()


@dataclasses.dataclass
class Backup(Point):
    photos: dict  # The digest of each one.


def check_files(listing, photos, where):
    """Compares the output of LIST with the photos, and returns the rows of its pages."""
    files = {name: digest for digest, name in map(str.split, listing.splitlines())}
    pages = {name.removeprefix("pages/"): files.pop(name) for name in list(files) if name.startswith("pages/")}
    wrong = {name for name, _ in files.items() ^ photos.items()} | {row for row in pages if pages[row] != hash_text(f"{row}\n")}
    expect(not wrong, f"these files differ {where}: {sorted(wrong)}")
    return {int(row) for row in pages}


class Wiki(Team):
    workload, pvc = "deployment/wiki", "files"

    def __init__(self, name, seed, operations):
        super().__init__(name, seed, operations)
        self.ledger = Ledger(name)
        self.photos = {}
        self.backups = {}

    # --- Checks ---

    def get_pod(self):
        return self.get_running_pod("wiki")

    def execute(self, script):
        return self.kubectl("exec", name_of(self.get_pod()), "--", "sh", "-ec", script)

    def read_rows(self):
        """Waits until the pod writes again. Returns the rows that it had acknowledged, and those that it has."""
        since = now()
        eventually(lambda: expect(max(self.ledger.read_acknowledged(), default=0) > since, f"{self.workload} is not running"))
        required = self.ledger.get_required()
        return required, check_files(eventually(lambda: self.execute(LIST)), self.photos, f"in {self.workload}")

    def check_rows(self):
        expect_rows(*self.read_rows(), f"in {self.workload}")

    def check_evening(self):
        self.check_rows()

    def check_backup(self, protected, pvc, check_pending):
        name = protected["last_backup"]
        backup, where = self.backups[name], f"in the backup {name}"
        output = self.run_pod(make_pod_spec(pvc, os.environ["TOOLS"], f"{LIST}; echo ---; cat index"), check_pending)
        listing, _, index = output.partition("---\n")
        expect_rows(backup.rows, check_files(listing, backup.photos, where), where)
        row = index.partition("\n")[0]
        expect(index == f"{row}\n" * INDEX_LINES, f"the index is not one whole version {where}")
        expect(int(row) >= max(backup.rows), f"the index is outdated {where}")

    # --- A day's work ---

    def begin(self):
        directory = self.operations.work / self.name
        self.photos = create_photos(directory, 40, self.random)
        self.decant("upload", directory, "--to", self.pvc, "--storage-class", self.random.choice(sorted(VENDORS)), "--size", "64Mi")
        labels = {"app": "wiki"}
        self.create({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "wiki"}, "spec": {
            "strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": mount_ledger(make_pod_spec(self.pvc, os.environ["TOOLS"], WRITE))}}})
        self.check_rows()

    def plan_early_days(self, days):
        """The last release has no live backups."""
        return self.spread_over_days([[self.move]], days)

    def plan_days(self, days):
        sequences = [[self.back_up, self.restore], [self.back_up, self.recover], [self.move]]
        return [self.schedule_backups, *self.spread_over_days(sequences, days - 1)]

    def schedule_backups(self):
        self.decant("schedule", self.workload, *ON_REQUEST, "--live", "--to", self.get_bucket_url("wiki"), *ACCESS)
        self.back_up()

    def edit_photos(self):
        deleted, changed = self.random.sample(sorted(self.photos), 2)
        added, text = self.make_name("photo") + ".jpg", self.make_name("edit")
        eventually(lambda: self.execute(f"cd /data; rm -f {deleted}; echo {text} >{changed}; echo {text} >{added}"))
        self.photos = {**self.photos, **dict.fromkeys([changed, added], hash_text(f"{text}\n"))}
        del self.photos[deleted]

    def back_up(self):
        self.edit_photos()
        pod, rows = name_of(eventually(self.get_pod)), self.ledger.get_required()
        name = self.decant("backup", "wiki")["name"]
        self.backups[name] = Backup(name, rows, now(), self.photos)
        expect(name_of(eventually(self.get_pod)) == pod, f"the live backup {name} has stopped {pod}")
        eventually(lambda: expect([item["last_backup"] for item in self.list_protected()] == [name], f"{name} does not protect {self.pvc}"))
        self.check_protected()

    def roll_back(self, backup, bring_back):
        self.edit_photos()
        begun = now()
        bring_back()
        ended = now()
        self.photos = backup.photos
        self.ledger.roll_back(backup, begun, ended, self.read_rows()[1])

    def restore(self):
        backup = self.backups[max(self.backups)]
        self.roll_back(backup, lambda: self.decant("restore", f"backup/{backup.name}", "--stop"))

    def recover(self):
        """The workload and its PVC are deleted by mistake."""
        backup = self.backups[max(self.backups)]

        def delete_and_recover():
            self.kubectl("annotate", "pvc", self.pvc, "protection.decant.dev/moved-")
            self.delete(self.workload, f"pvc/{self.pvc}")
            self.decant("backups", "recover", "volumeexport/wiki", backup.name)

        self.roll_back(backup, delete_and_recover)

    def move(self):
        """A worker pod copies the files between two bundles."""
        current = self.get("pvc", self.pvc)["spec"]["storageClassName"]
        storage_class = next(vendor for vendor in VENDORS if vendor != current)
        accepted = ["--accept-loss", "MetadataNotPreserved"] if self.operations.is_upgraded else []
        self.decant("move", self.workload, "--storage-class", storage_class, "--stop", *accepted)
        self.check_class([self.pvc], storage_class)
