# SPDX-License-Identifier: Apache-2.0
"""What all teams share: a namespace with the edit role, and the rule for commands that fail."""
import itertools
import json
import os
import random

from commands import CLUSTER, TIMEOUT, Failure, FinalFailure, User, eventually, expect, log
from interruptions import Interruptions
from jobs import describe_job
from operations import BUCKET

ACCESS = ["--secret", "bucket-login", "--ca-config-map", "bucket-ca"]
ON_REQUEST = ["--cron", "0 0 29 2 *"]
WAITING = {"backup", "snapshot", "restore", "undo", "move"}


def namespace_of(team):
    return f"{os.environ['NS']}-{team}"


def make_pod_spec(pvc, image, script, **container):
    return {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": pvc}}],
            "terminationGracePeriodSeconds": 10,
            "containers": [{"name": "main", "image": image, "command": ["sh", "-ec", script],
                            "volumeMounts": [{"name": "data", "mountPath": "/data"}], **container}]}


def make_pvc_spec(storage_class, size, **fields):
    return {"accessModes": ["ReadWriteOnce"], "storageClassName": storage_class,
            "resources": {"requests": {"storage": size}}, **fields}


def mount_ledger(spec):
    """The pod appends the rows that it acknowledges to a file in /acknowledged, for ledger.py."""
    spec["volumes"].append({"name": "acknowledged", "hostPath": {"path": "/var/log/acknowledged"}})
    spec["containers"][0]["volumeMounts"].append({"name": "acknowledged", "mountPath": "/acknowledged"})
    return spec


class Team(User):
    decryption = {}  # What an Import needs to read the team's backups.

    def __init__(self, name, seed, operations):
        super().__init__(CLUSTER / f"{namespace_of(name)}.editor/kubeconfig")
        self.name = name
        self.namespace = namespace_of(name)
        self.random = random.Random(f"{seed} {name}")
        self.operations = operations
        self.interruptions = Interruptions(name, self.kubeconfig, random.Random(f"{seed} {name} interruptions"))
        self.numbers = itertools.count(1)
        self.tested_backups = set()
        self.failed_commands = 0

    def begin(self):
        """Sets the team up before the first day."""

    def check_evening(self):
        """Checks the team's data after each day."""

    def end(self):
        """Stops what would keep the namespace from being deleted."""

    def make_name(self, prefix):
        return f"{prefix}-{next(self.numbers)}"

    def spread_over_days(self, sequences, days):
        """Shuffles sequences of consecutive days among idle days, which are None."""
        sequences = [*sequences, *[[None]] * (days - sum(map(len, sequences)))]
        return sum(self.random.sample(sequences, len(sequences)), [])

    def get_running_pod(self, app):
        pods = [pod for pod in self.items("pods", "-l", f"app={app}") if "deletionTimestamp" not in pod["metadata"]]
        expect(len(pods) == 1 and pods[0]["status"]["phase"] == "Running", f"{app} is not running")
        return pods[0]

    def check_class(self, pvcs, storage_class):
        for pvc in pvcs:
            found = self.get("pvc", pvc)["spec"]["storageClassName"]
            expect(found == storage_class, f"{pvc} has the StorageClass {found} instead of {storage_class}")

    def make_command(self, *arguments):
        return [self.operations.program, *arguments, "-o", "json"]

    def run_decant(self, *arguments):
        return json.loads(self.run(*self.make_command(*arguments)))

    def decant(self, *arguments):
        """A command may fail only on the day of an incident, and has to succeed once that is over."""
        log(self.name, " ".join(["decant", *map(str, arguments)]))
        job = describe_job(self, arguments)
        try:
            return self.attempt(job)
        except Failure as failure:
            if isinstance(failure, FinalFailure) or not self.operations.incident:
                raise
            log(self.name, f"will try again, because {failure}")
            self.failed_commands += 1
        self.operations.await_calm()
        return self.attempt(job)

    def attempt(self, job):
        """The last release waits for the outcome only with -w, and cannot join an operation after an interruption."""
        arguments = [*job.arguments, f"--timeout={TIMEOUT}s"]
        if self.operations.is_upgraded:
            return self.interruptions.run_to_end(job, self.make_command(*arguments))
        return self.run_decant(*arguments, *(["-w"] if job.command in WAITING else []))

    def run_pod(self, spec, check_pending=lambda: None):
        """Returns the output of a pod that runs to its end."""
        name = self.make_name("task")
        self.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {**spec, "restartPolicy": "Never"}})

        def has_succeeded():
            status = self.get("pod", name)["status"]
            if status["phase"] == "Pending":
                check_pending()
            expect(status["phase"] in ("Succeeded", "Failed"), f"the pod {name} has not ended: {status}")
            return status["phase"] == "Succeeded"

        try:
            succeeded = eventually(has_succeeded)
            output = self.kubectl("logs", name)
            expect(succeeded, f"the pod {name} has failed: {output[-1500:]}")
            return output
        finally:
            self.delete("pod", name)

    # --- Backups ---

    def get_bucket_url(self, schedule):
        return f"{BUCKET}/{self.name}/{schedule}"

    def list_protected(self):
        return [item for item in self.run_decant("protection")["items"] if item["state"] == "Protected"]

    def await_protected(self):
        eventually(lambda: expect(self.list_protected(), f"the schedule of {self.name} protects nothing"))

    def check_protected(self):
        """Tests each backup once."""
        for item in self.list_protected():
            if item["last_backup"] not in self.tested_backups:
                log(self.name, f"tests the backup {item['last_backup']}")
                self.restore_copy(item)
                self.tested_backups.add(item["last_backup"])

    def restore_copy(self, protected):
        """Populates a PVC from the backup, in a way that both releases support, for the subclass's check_backup()."""
        name = self.make_name("audit")
        original = self.get("pvc", protected["name"])["spec"]
        spec = {"backup": {"url": self.get_bucket_url(protected["export"]), "schedule": protected["export"],
                           "name": protected["last_backup"], "volume": protected["name"],
                           "secretRef": "bucket-login", "certConfigMap": "bucket-ca"}, **self.decryption}
        self.create(
            {"apiVersion": "populator.cdi.kubevirt.io/v1alpha1", "kind": "Import", "metadata": {"name": name}, "spec": spec},
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": make_pvc_spec(
                "decant-wffc", original["resources"]["requests"]["storage"], volumeMode=original["volumeMode"],
                dataSourceRef={"apiGroup": "populator.cdi.kubevirt.io", "kind": "Import", "name": name})})

        def check_population():
            status = self.get("population", name).get("status", {})
            if status.get("phase") == "Failed" or status.get("error", {}).get("reason") == "NoUsableBackup":
                raise FinalFailure(f"{protected['name']} is Protected, but cannot be restored: {status}")

        try:
            self.check_backup(protected, name, check_population)
        finally:
            self.delete("pvc,import", name)
