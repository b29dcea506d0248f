# SPDX-License-Identifier: Apache-2.0
"""The team whose CI jobs get their dependencies from the catalogue's cache, which the last release lacks.

The PVC `warm` always contains a half-written version, except while it is being published. Each job gets an ephemeral
clone of the DataSource, lists its files, and then overwrites one, which no other job may see.
"""
import hashlib
import os
import time

from commands import eventually, expect, name_of, run_together
from team import Team, make_pod_spec, make_pvc_spec

FILES, FILE_BYTES = range(10, 30), 65536
CLASSES = ["decant-wffc", "acme"]
KEPT_SNAPSHOTS = 4
EMPTY = "no version"
BUILD = "cd /data; find . -name 'dep-*' -exec sha256sum {} +; echo built >dep-10; sync dep-10"


def list_version(version):
    """Returns the lines that BUILD prints."""
    return set() if version == EMPTY else {
        f"{hashlib.sha256(f'{version} {file}'.ljust(FILE_BYTES).encode()).hexdigest()}  ./dep-{file}" for file in FILES}


class Ci(Team):
    def __init__(self, name, seed, operations):
        super().__init__(name, seed, operations)
        self.unfinished = None  # The version that is half written.
        self.published = None
        self.previous = None  # The version before that, and its VolumeSnapshot.

    # --- Jobs ---

    def make_job_spec(self, storage_class):
        source = {"apiGroup": "populator.cdi.kubevirt.io", "kind": "Clone", "name": "deps"}
        template = {"spec": make_pvc_spec(storage_class, "32Mi", dataSourceRef=source)}
        return {**make_pod_spec(None, os.environ["TOOLS"], BUILD), "volumes": [{"name": "data", "ephemeral": {"volumeClaimTemplate": template}}]}

    def check_job(self, storage_class, *versions):
        found = set(self.run_pod(self.make_job_spec(storage_class)).splitlines())
        expect(any(found == list_version(version) for version in versions), f"a job has not seen the whole of {' or '.join(versions)}: {found}")

    def run_jobs(self):
        run_together(*(lambda name=name: self.check_job(name, self.published) for name in CLASSES))

    def cancel_job(self):
        name = self.make_name("cancelled")
        spec = self.make_job_spec(self.random.choice(CLASSES))
        self.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {**spec, "restartPolicy": "Never"}})
        time.sleep(self.random.uniform(0, 3))
        self.delete("pod", name)

    # --- Checks ---

    def check_nothing_left(self):
        """A spare or a cached volume is in Decant's namespace, where the team can only count them."""
        volumes = [pv["spec"].get("claimRef", {}) for pv in self.operations.items("pv")]
        left = {name_of(pvc) for pvc in self.items("pvc")} | {ref["name"] for ref in volumes if ref.get("namespace") == self.namespace}
        expect(left == {"warm"}, f"the jobs have left volumes behind: {sorted(left - {'warm'})}")
        [cache] = self.run_decant("cache")["items"]
        snapshots = len(self.operations.items("volumesnapshots", "-n", self.namespace))
        expect(cache["volumes"] <= len(CLASSES) and cache["spares"] <= len(CLASSES) and snapshots <= KEPT_SNAPSHOTS,
               f"old versions are left behind: {snapshots} snapshots, and {cache}")

    def check_evening(self):
        if self.published:
            eventually(self.check_nothing_left)

    # --- Versions ---

    def write_files(self, files):
        """A snapshot lacks the writes that are not flushed."""
        script = f"""cd /data; for file in {' '.join(map(str, files))}; do
            printf '%-{FILE_BYTES}s' "{self.unfinished} $file" >dep-$file; done; sync -f ."""
        eventually(lambda: self.kubectl("exec", "refresher", "--", "sh", "-ec", script))

    def begin_version(self):
        self.unfinished = self.make_name("version")
        self.write_files(FILES[::2])

    def get_published_snapshot(self):
        return self.get("datasource", "deps")["spec"]["source"].get("snapshot", {}).get("name")

    def publish(self, version, *arguments):
        """A job that runs meanwhile may see either version. One that starts afterwards has to see the new one."""
        earlier, self.published = self.published, version
        self.previous = earlier, self.get_published_snapshot()
        during, after = self.random.sample(CLASSES, 2)

        def publish_and_build():
            self.decant("publish", "deps", *arguments)
            self.begin_version()
            self.check_job(after, version)

        run_together(publish_and_build, lambda: self.check_job(during, earlier, version))

    # --- A day's work ---

    def plan_days(self, days):
        sequences = [[self.refresh], [self.refresh, self.roll_back], [self.run_jobs], [self.cancel_job]]
        return [self.create_cache, self.publish_first_version, *self.spread_over_days(sequences, days - 2)]

    def create_cache(self):
        self.decant("publish", "deps", "--spares", "1")
        self.published = EMPTY
        refresher = {**make_pod_spec("warm", os.environ["TOOLS"], "exec sleep 14400"), "terminationGracePeriodSeconds": 0}
        self.create({"apiVersion": "populator.cdi.kubevirt.io/v1alpha1", "kind": "Clone", "metadata": {"name": "deps"},
                     "spec": {"source": {"kind": "DataSource", "name": "deps"}, "ifNone": "Empty"}},
                    {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "warm"},
                     "spec": make_pvc_spec("decant-wffc", "32Mi")},
                    {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "refresher"}, "spec": refresher})
        self.begin_version()
        self.check_job(self.random.choice(CLASSES), EMPTY)

    def refresh(self):
        self.write_files(FILES[1::2])
        self.publish(self.unfinished, "pvc/warm", "--snapshot")

    def publish_first_version(self):
        """Each interrupted `publish` can take a snapshot too, and the previous version has to outlast those."""
        self.refresh()
        self.decant("schedule", "publish-deps", "--keep", KEPT_SNAPSHOTS)

    def roll_back(self):
        version, snapshot = self.previous
        self.publish(version, f"volumesnapshot/{snapshot}")
