# SPDX-License-Identifier: Apache-2.0
"""The team that runs CI jobs, and backs up its whole namespace with every kind of PVC in it.

The last release cannot back up such a namespace, so this team begins after the upgrade. Its volumes are small Block
devices whose first line is their content, and it takes backups only on request, to keep the month short.
"""
import os

from commands import NODES, eventually, expect, name_of
from team import ACCESS, ON_REQUEST, Team, make_pvc_spec, namespace_of

SCHEDULE, KEEP = "all", 2
SMALL_MIB, LARGEST_MIB = 8, 16
EXCLUDED = {"protection.decant.dev/exclude-from-backup": "true"}
STATIC = {"month": "static"}  # By this label, node_month deletes the PVs after a failure.
CAPTURED = ["data", "legacy", "shared"]
WRITTEN = [*CAPTURED, "scratch"]
# The reasons for which a snapshot leaves out the PVCs that the team always has.
LEFT_OUT = {"old": "ClaimDeleted", "scratch": "ExcludedByLabel", "share": "ExcludedByLabel", "unused": "ClaimNeverBound"}


def make_object(kind, name, spec, **metadata):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def make_disk_spec(mib=SMALL_MIB, storage_class="decant-wffc", **fields):
    return make_pvc_spec(storage_class, f"{mib}Mi", volumeMode="Block", **fields)


def make_pvc(name, spec, **metadata):
    return make_object("PersistentVolumeClaim", name, spec, **metadata)


def make_job_spec(script, pvcs=(), ephemeral=None):
    """Each PVC is the device /dev/NAME. `ephemeral` is the PVC spec of a generic ephemeral volume, /dev/work."""
    volumes = [{"name": pvc, "persistentVolumeClaim": {"claimName": pvc}} for pvc in pvcs]
    if ephemeral:
        volumes.append({"name": "work", "ephemeral": {"volumeClaimTemplate": {"spec": ephemeral}}})
    devices = [{"name": volume["name"], "devicePath": f"/dev/{volume['name']}"} for volume in volumes]
    return {"volumes": volumes, "restartPolicy": "Never", "terminationGracePeriodSeconds": 1,
            "containers": [{"name": "main", "image": os.environ["TOOLS"], "command": ["sh", "-ec", script], "volumeDevices": devices}]}


class Builds(Team):
    def __init__(self, name, seed, operations):
        super().__init__(name, seed, operations)
        self.job = None
        self.is_test_queued = False
        self.content = None
        self.backups = {}  # The content of each backup, oldest first.

    def plan_days(self):
        """Returns the work of the days after the upgrade."""
        return [self.create_pvcs, self.delete_used_pvc, self.schedule_backups, self.back_up, self.queue_test, self.back_up,
                self.run_test, self.back_up, self.check_retention, self.restore]

    def end(self):
        self.operations.delete("pv", "-l", "month=static", "--wait=false")

    # --- The PVCs ---

    def create_static_pv(self, name, spec):
        """Returns the spec of a PVC that is bound to it."""
        volume = f"{self.namespace}-{name}"
        self.operations.create(make_object("PersistentVolume", volume, {
            **spec, "capacity": {"storage": f"{SMALL_MIB}Mi"}, "persistentVolumeReclaimPolicy": "Retain",
            "claimRef": {"namespace": self.namespace, "name": name}}, labels=STATIC))
        return make_pvc_spec(spec["storageClassName"], f"{SMALL_MIB}Mi", accessModes=spec["accessModes"],
                             volumeMode=spec["volumeMode"], volumeName=volume)

    def share_volume(self, name, storage_class):
        """The administrator gives the team a static PV for a volume of the platform team. Returns the team's PVC."""
        platform = namespace_of("platform")
        self.operations.create(make_pvc(name, make_disk_spec(accessModes=["ReadWriteMany"]), namespace=platform,
                                        annotations={"volume.kubernetes.io/selected-node": NODES[0]}))

        def get_volume():
            volume = self.operations.get("pvc", name, "-n", platform)["spec"].get("volumeName")
            expect(volume, f"the PVC {name} of the platform team has no volume")
            return self.operations.get("pv", volume)["spec"]

        original = eventually(get_volume)
        spec = {key: original[key] for key in ("accessModes", "csi", "nodeAffinity", "volumeMode")}
        return make_pvc(name, self.create_static_pv(name, {**spec, "storageClassName": storage_class}))

    def create_pvcs(self):
        share = self.create_static_pv("share", {"accessModes": ["ReadOnlyMany"], "storageClassName": "", "volumeMode": "Filesystem",
                                                "hostPath": {"path": "/var/log/acknowledged"}})
        self.create(make_pvc("data", make_disk_spec(LARGEST_MIB)), make_pvc("unused", make_disk_spec()),
                    make_pvc("scratch", make_disk_spec(), labels=EXCLUDED), make_pvc("share", share, labels=EXCLUDED),
                    self.share_volume("shared", "decant-wffc"), self.share_volume("legacy", ""))

    def await_pod(self, name, phase):
        eventually(lambda: expect(self.get("pod", name)["status"]["phase"] == phase, f"the pod {name} is not {phase}"))

    def delete_used_pvc(self):
        """The PVC stays Terminating, because nobody deletes the finished pod."""
        self.create(make_pvc("old", make_disk_spec()), make_object("Pod", "forgotten", make_job_spec("true", ["old"])))
        self.await_pod("forgotten", "Succeeded")
        self.delete("pvc", "old", "--wait=false")

    def list_left_out(self):
        pods = [self.job, *["test"] * self.is_test_queued]
        return {**LEFT_OUT, **{f"{pod}-work": "EphemeralVolume" for pod in pods if pod}}

    def check_pvcs(self):
        found, expected = {name_of(pvc) for pvc in self.items("pvc")}, {*CAPTURED, *self.list_left_out()}
        expect(found == expected, f"{self.name} has the PVCs {sorted(found)} instead of {sorted(expected)}")

    def limit_quota(self):
        """Leaves room for a copy of the largest volume, and no more."""
        eventually(self.check_pvcs)
        used = sum(int(pvc["spec"]["resources"]["requests"]["storage"].removesuffix("Mi")) for pvc in self.items("pvc"))
        hard = {"requests.storage": f"{used + LARGEST_MIB}Mi"}
        self.lift_quota()
        self.operations.create(make_object("ResourceQuota", "storage", {"hard": hard}, namespace=self.namespace))
        eventually(lambda: expect(self.get("resourcequota", "storage").get("status", {}).get("used"), "the quota is not in force"))

    def lift_quota(self):
        self.operations.delete("resourcequota", "storage", "-n", self.namespace)

    # --- Jobs ---

    def write(self):
        self.content = self.make_name("version")
        self.run_pod(make_job_spec("; ".join(f"echo {self.content} | dd of=/dev/{pvc} conv=fsync" for pvc in WRITTEN), WRITTEN))

    def replace_job(self):
        """A job has an ephemeral volume, reads the share, and runs until the next one begins."""
        if self.job:
            self.delete("pod", self.job)
        self.job = self.make_name("job")
        spec = make_job_spec("exec sleep 14400", ephemeral=make_disk_spec())
        spec["volumes"].append({"name": "share", "persistentVolumeClaim": {"claimName": "share", "readOnly": True}})
        spec["containers"][0]["volumeMounts"] = [{"name": "share", "mountPath": "/share", "readOnly": True}]
        self.create(make_object("Pod", self.job, spec))

    def queue_test(self):
        """The test wants a copy of the latest backup, but has to wait for its turn."""
        self.create({"apiVersion": "populator.cdi.kubevirt.io/v1alpha1", "kind": "Import", "metadata": {"name": "latest"}, "spec": {
            "backup": {"url": self.get_bucket_url(SCHEDULE), "schedule": SCHEDULE, "volume": "data",
                       "secretRef": "bucket-login", "certConfigMap": "bucket-ca"}}})
        source = {"apiGroup": "populator.cdi.kubevirt.io", "kind": "Import", "name": "latest"}
        spec = make_job_spec("head -n 1 /dev/work", ephemeral=make_disk_spec(LARGEST_MIB, dataSourceRef=source))
        self.create(make_object("Pod", "test", {**spec, "schedulingGates": [{"name": "example.org/queue"}]}))
        self.is_test_queued = True
        eventually(self.check_pvcs)

    def run_test(self):
        """The test may get the backup that was the latest when it was queued, or the one that was stored since."""
        self.kubectl("patch", "pod", "test", "--type=merge", "-p", '{"spec": {"schedulingGates": null}}')
        self.await_pod("test", "Succeeded")
        found = self.kubectl("logs", "test").strip()
        expect(found in self.backups.values(), f"the test has read '{found}', which is in no backup")
        self.delete("pod/test", "import/latest")
        self.is_test_queued = False

    # --- Backups ---

    def schedule_backups(self):
        self.decant("schedule", f"namespace/{self.namespace}", "--name", SCHEDULE, *ON_REQUEST, "--keep", KEEP,
                    "--to", self.get_bucket_url(SCHEDULE), *ACCESS)
        # Retention would keep the bases of incremental backups too.
        self.kubectl("patch", "volumeexport", SCHEDULE, "--type=merge", "-p", '{"spec": {"fullEvery": 1}}')

    def list_backups(self):
        return {item["name"]: item for item in self.run_decant("backups", "list", f"volumeexport/{SCHEDULE}")["items"]}

    def check_states(self):
        found = {item["name"]: item["state"] for item in self.run_decant("protection")["items"]}
        expected = {**dict.fromkeys(CAPTURED, "Protected"), "scratch": "Excluded", "share": "Excluded", f"{self.job}-work": None}
        expect(all(found.get(pvc) == state for pvc, state in expected.items()), f"the PVCs of {self.name} are {found}")

    def back_up(self):
        self.replace_job()
        self.write()
        self.await_pod(self.job, "Running")
        self.limit_quota()
        name = self.decant("backup", SCHEDULE)["name"]
        self.backups[name] = self.content
        reasons = {item["name"]: item["reason"] for item in self.get("workloadsnapshot", name)["status"]["excludedVolumes"]}
        expect(self.list_left_out().items() <= reasons.items(), f"the snapshot {name} has left out {reasons}")
        self.operations.await_calm()
        stored = eventually(self.list_backups).get(name, {})
        expect(stored.get("state") == "complete" and sorted(stored["volumes"]) == CAPTURED, f"the backup {name} is {stored}")
        eventually(self.check_states)
        eventually(self.check_pvcs)

    def check_retention(self):
        """Neither the volumes of finished jobs nor the test's copy keep the oldest backup."""
        oldest, *_, latest = self.backups

        def check():
            kept = [name for name, backup in self.list_backups().items() if backup["state"] == "complete"]
            expect(len(kept) == KEEP and latest in kept and oldest not in kept, f"retention has kept {kept}")

        eventually(check)

    def identify_volumes(self):
        return {name_of(pvc): (pvc["metadata"]["uid"], pvc["spec"].get("volumeName")) for pvc in self.items("pvc")}

    def restore(self):
        """Only `data` goes back. The other captured PVCs are shared with the platform team."""
        name, content = list(self.backups.items())[-1]
        self.write()
        self.lift_quota()  # The restore keeps the replaced PV for an undo.
        before, job = self.identify_volumes(), self.get("pod", self.job)["metadata"]["uid"]
        restore = self.decant("restore", f"backup/{name}", "--stop")["name"]
        unchanged = {item["name"]: item["reason"] for item in self.get("workloadrestore", restore)["status"].get("unchanged", [])}
        expect(unchanged.get("shared") == unchanged.get("legacy") == "SharedVolume", f"{restore} has left {unchanged} unchanged")
        eventually(self.check_pvcs)
        replaced = [pvc for pvc, identity in self.identify_volumes().items() if identity != before[pvc]]
        expect(replaced == ["data"], f"{restore} has replaced {replaced}")
        pod = self.get("pod", self.job)
        expect(pod["metadata"]["uid"] == job and pod["status"]["phase"] == "Running", f"{restore} has stopped {self.job}")
        found = self.run_pod(make_job_spec("; ".join(f"head -n 1 /dev/{pvc}" for pvc in WRITTEN), WRITTEN)).split()
        expect(found == [content if pvc == "data" else self.content for pvc in WRITTEN], f"after {restore}, {WRITTEN} contain {found}")
