# SPDX-License-Identifier: Apache-2.0
"""The two storage vendors of bundles.sh, each with a StorageClass of its name.

`acme` bundles the last release's agent with kustomize, and `hostpath` has no agent at first. In the days after Decant's
upgrade, each releases a bundle with the current agent. node_month writes their manifests to old/ and new/.
"""
import threading
import time

from commands import CLUSTER, NODES, REPO, TIMEOUT, User, eventually, expect, log, name_of, run, run_together

VENDORS = {"acme": "csi.acme.example", "hostpath": "hostpath.csi.k8s.io"}


class Vendors(User):
    name = "vendors"

    def __init__(self, work):
        super().__init__(CLUSTER / "kubeconfig")
        self.work = work
        self.changing = threading.Lock()  # Held while their pods are being replaced.

    def await_rollout(self, vendor):
        self.kubectl("rollout", "status", f"daemonset/{vendor}-node", "-n", f"{vendor}-system", f"--timeout={TIMEOUT}s")

    def read_agent_logs(self, vendor):
        namespace = f"{vendor}-system"
        return [self.kubectl("logs", name_of(pod), "-n", namespace, "-c", "decant-node") for pod in self.items("pods", "-n", namespace)]

    def await_agents(self, vendor):
        def check_serving():
            """A change of the pod makes the kubelet deliver the certificate before its next round."""
            self.kubectl("annotate", "pods", "--all", "-n", f"{vendor}-system", "--overwrite", f"checked={time.time()}")
            expect(all("msg=serving" in text for text in self.read_agent_logs(vendor)), f"the agents of {vendor} do not serve")

        self.await_rollout(vendor)
        eventually(check_serving)

    def apply_acme(self, release):
        self.kubectl("apply", "-f", self.work / release / "acme.yaml")
        self.await_agents("acme")

    def apply_hostpath(self, release):
        run("helm", "upgrade", "--install", "hostpath", self.work / release / "hostpath", "-n", "hostpath-system", "--create-namespace")
        self.await_rollout("hostpath")

    def install(self):
        run_together(lambda: self.apply_acme("old"), lambda: self.apply_hostpath("old"))

    def upgrade_acme(self):
        with self.changing:
            self.apply_acme("new")
        log(self.name, "acme is upgraded")

    def upgrade_hostpath(self):
        with self.changing:
            self.apply_hostpath("new")
            self.await_agents("hostpath")
        log(self.name, "hostpath is upgraded")

    def plan_days(self, days, random):
        """The upgrades are no incidents, so they excuse no failure. They come early, so that the new agents get work."""
        early = [self.upgrade_acme, self.upgrade_hostpath, None, None]
        return random.sample(early, len(early)) + [None] * (days - len(early))

    # --- Checks ---

    def check_responding(self, vendor):
        """`doctor` also reports the month's failed operations, so its exit code does not count."""
        report = run("sh", "-c", '"$0" doctor 2>&1 || true', REPO / "build/bin/decant")
        expect(f"driver {VENDORS[vendor]}: {len(NODES)} of {len(NODES)} agents" in report, f"the agents of {vendor} do not respond:\n{report}")

    def check_populated_by(self, vendor, team, pvc):
        lines = "".join(self.read_agent_logs(vendor)).splitlines()
        expect(any("fill ends: succeeded" in line and f"claim={team.namespace}/{pvc} " in line for line in lines),
               f"no agent of {vendor} has populated {pvc}")

    def check_bundles(self, team):
        """After all incidents, each vendor's own agents populate its volumes."""
        for vendor in VENDORS:
            eventually(lambda vendor=vendor: self.check_responding(vendor))
            self.check_populated_by(vendor, team, team.import_disk_into(vendor))
