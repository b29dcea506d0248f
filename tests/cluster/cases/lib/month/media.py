# SPDX-License-Identifier: Apache-2.0
"""The team that imports, uploads and clones disks and files, and deletes them again."""
import dataclasses
import hashlib
import os
import pathlib
import time

from commands import expect, log, run
from team import ACCESS, Team, make_pod_spec
from vendors import VENDORS

IMAGES = pathlib.Path(os.environ["IMAGES"])
DISK_BYTES = 24 << 20
CLASSES = ["local-path", "decant-wffc", *VENDORS]
# csi-driver-host-path cannot publish a Block volume that an earlier pod of it has created.
BLOCK_CLASSES = ["decant-wffc", "acme"]


@dataclasses.dataclass
class Contents:
    is_disk: bool
    digest: str


def create_photos(directory, count, random):
    """Returns the digest of each file."""
    directory.mkdir()
    digests = {}
    for number in range(count):
        name, data = f"{number:03}.jpg", random.randbytes(random.randrange(160_000))
        (directory / name).write_bytes(data)
        digests[name] = hashlib.sha256(data).hexdigest()
    return digests


class Media(Team):
    def __init__(self, name, seed, operations):
        super().__init__(name, seed, operations)
        self.work = operations.work
        self.volumes = {}
        self.next_classes = []

    # --- Sources ---

    def create_disk(self, name):
        """Returns a qcow2 image, a third of which is empty."""
        data = self.random.randbytes(DISK_BYTES // 3) + bytes(DISK_BYTES // 3) + self.random.randbytes(DISK_BYTES // 3)
        (self.work / "raw").write_bytes(data)
        run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", self.work / "raw", IMAGES / f"{name}.qcow2")
        return IMAGES / f"{name}.qcow2", Contents(True, hashlib.sha256(data).hexdigest())

    def create_directory(self, name):
        """The digest is that of the files' list from sha256sum."""
        directory = self.work / name
        listing = "".join(f"{digest}  {file}\n" for file, digest in create_photos(directory, 200, self.random).items())
        return directory, Contents(False, hashlib.sha256(listing.encode()).hexdigest())

    # --- Checks ---

    def read_digest(self, pvc, contents, check_pending=lambda: None):
        if not contents.is_disk:
            spec = make_pod_spec(pvc, os.environ["TOOLS"], "cd /data; sha256sum *.jpg | sha256sum")
        elif self.get("pvc", pvc)["spec"]["volumeMode"] == "Filesystem":
            spec = make_pod_spec(pvc, os.environ["TOOLS"], f"head -c {DISK_BYTES} /data/disk.img | sha256sum")
        else:
            spec = make_pod_spec(pvc, os.environ["TOOLS"], f"head -c {DISK_BYTES} /dev/data | sha256sum",
                                 volumeMounts=[], volumeDevices=[{"name": "data", "devicePath": "/dev/data"}])
        return self.run_pod(spec, check_pending).split()[0]

    def check_data(self, pvc):
        expect(self.read_digest(pvc, self.volumes[pvc]) == self.volumes[pvc].digest, f"{pvc} has wrong data")

    def check_all_data(self):
        for pvc in list(self.volumes):  # The check of the bundles adds more meanwhile.
            self.check_data(pvc)

    def check_backup(self, protected, pvc, check_pending):
        contents = self.volumes[protected["name"]]
        expect(self.read_digest(pvc, contents, check_pending) == contents.digest, f"the backup {protected['last_backup']} has wrong data")

    def check_evening(self):
        self.check_protected()

    # --- A day's work ---

    def begin(self):
        directory, contents = self.create_directory("library")
        self.populate("library", contents, "upload", directory, "--storage-class", "decant-wffc", "--size", "96Mi")
        self.decant("schedule", "pvc/library", "--cron", "*/5 * * * *", "--keep", "3", "--to", self.get_bucket_url("library"), *ACCESS)
        self.decant("backup", "library")

    def plan_tasks(self):
        return [[self.import_disk, self.clone], [self.import_disk], [self.import_archive, self.delete_pvc],
                [self.upload_disk, self.clone, self.delete_pvc], [self.upload_directory], [self.abandon_import]]

    def populate(self, pvc, contents, *arguments):
        self.decant(*arguments, "--to", pvc)
        bound = self.kubectl("get", "pvc", pvc, "--ignore-not-found", "-o", "jsonpath={.status.phase}") == "Bound"
        expect(bound, f"the command has succeeded, but {pvc} is not Bound")
        self.volumes[pvc] = contents
        self.check_data(pvc)

    def choose_class(self):
        """Uses every StorageClass before it repeats one."""
        self.next_classes = self.next_classes or self.random.sample(CLASSES, len(CLASSES))
        return self.next_classes.pop()

    def choose_storage(self, is_disk):
        storage_class = self.choose_class()
        is_block = is_disk and storage_class in BLOCK_CLASSES and self.random.random() < 0.5
        return ["--storage-class", storage_class, "--volume-mode", "block" if is_block else "filesystem", "--size", "96Mi"]

    def import_disk(self):
        name = self.make_name("disk")
        image, contents = self.create_disk(name)
        self.populate(name, contents, "import", f"{os.environ['HTTP']}/slow/{image.name}", *self.choose_storage(True))

    def import_disk_into(self, storage_class):
        """Returns the name of the PVC, which is populated without a limit on the rate."""
        name = self.make_name("disk")
        image, contents = self.create_disk(name)
        self.populate(name, contents, "import", f"{os.environ['HTTP']}/{image.name}", "--storage-class", storage_class, "--size", "96Mi")
        return name

    def import_archive(self):
        name = self.make_name("photos")
        directory, contents = self.create_directory(name)
        run("tar", "-C", directory, "-czf", IMAGES / f"{name}.tar.gz", ".")
        self.populate(name, contents, "import", f"{os.environ['HTTP']}/slow/{name}.tar.gz", *self.choose_storage(False))

    def upload_disk(self):
        name = self.make_name("disk")
        image, contents = self.create_disk(name)
        self.populate(name, contents, "upload", image, *self.choose_storage(True))

    def upload_directory(self):
        name = self.make_name("photos")
        directory, contents = self.create_directory(name)
        self.populate(name, contents, "upload", directory, *self.choose_storage(False))

    def clone(self):
        source = self.random.choice(sorted(self.volumes))
        storage_class = self.choose_class()
        mode = ["--volume-mode", "filesystem"] if storage_class == "hostpath" else []
        self.populate(self.make_name("clone"), self.volumes[source], "clone", source, "--storage-class", storage_class, *mode)

    def delete_pvc(self):
        pvc = self.random.choice(sorted(self.volumes.keys() - {"library"}))
        log(self.name, f"deletes {pvc}")
        self.delete("pvc", pvc)
        del self.volumes[pvc]

    def abandon_import(self):
        name = self.make_name("abandoned")
        image, _ = self.create_disk(name)
        self.decant("import", f"{os.environ['HTTP']}/slow/{image.name}", "--to", name, "--no-wait", *self.choose_storage(True))
        time.sleep(self.random.uniform(0, 8))
        self.delete("pvc", name)
