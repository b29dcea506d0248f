# SPDX-License-Identifier: Apache-2.0
"""The cluster's administrator, who installs and upgrades Decant, runs the bucket, and causes the incidents."""
import contextlib
import json
import os
import signal
import subprocess
import threading
import time

from commands import CLUSTER, NODES, RELEASED, REPO, TIMEOUT, User, eventually, expect, log, name_of, run
from vendors import VENDORS, Vendors

BUCKET = f"https://{os.environ['S3_ADDRESS']}/company"
SIGABRT_EXIT, SIGSEGV_EXIT = 134, 139


class Bucket:
    def __init__(self, work):
        self.directory = work / "buckets" / "company"
        self.directory.mkdir(parents=True)
        self.program = run(REPO / "tests/cluster/build", "s3").strip() + "/s3"
        self.start()

    def start(self):
        self.server = subprocess.Popen(
            [self.program, "-listen", os.environ["S3_ADDRESS"], "-cert", os.environ["IMAGES_CA"],
             "-key", os.environ["IMAGES_DIR"] + "/tls.key", self.directory.parent],
            env={"ROOT_ACCESS_KEY": "decant", "ROOT_SECRET_KEY": "let-me-in"},
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        expect(self.server.stdout.readline(), "the S3 server did not start")

    def stop(self):
        self.server.kill()
        self.server.communicate()

    @contextlib.contextmanager
    def freeze(self):
        self.server.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.server.send_signal(signal.SIGCONT)


class ContainerWatch:
    """Records how containers end. It has to be a watch, because worker pods are soon deleted."""

    def __init__(self):
        self.deaths, self.intended = set(), set()
        # Without a resource version, the request fails if the API server's cache is behind.
        self.watch = subprocess.Popen(["kubectl", "get", "--raw", "/api/v1/pods?watch=1&resourceVersion=0&timeoutSeconds=14400"],
                                      stdout=subprocess.PIPE)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.watch.stdout:
            pod = json.loads(line)["object"]
            for container in pod["status"].get("containerStatuses", []):
                for end in (container[state].get("terminated", {}) for state in ("state", "lastState")):
                    if end.get("reason") == "OOMKilled" or end.get("exitCode") in (SIGABRT_EXIT, SIGSEGV_EXIT):
                        self.deaths.add(f"{name_of(pod)}/{container['name']}: {end['reason']}, exit code {end['exitCode']}")

    def check(self):
        expect(self.reader.is_alive(), "the watch of the pods has ended")
        expect(self.deaths <= self.intended, f"containers have died: {sorted(self.deaths - self.intended)}")

    def stop(self):
        self.watch.kill()
        self.watch.wait()


class Operations(User):
    def __init__(self, work, namespaces):
        super().__init__(CLUSTER / "kubeconfig")
        self.work = work
        self.namespaces = namespaces
        self.ctr = run(REPO / "tests/cluster/build", "containerd").strip() + "/ctr"
        self.bucket = Bucket(work)
        self.containers = ContainerWatch()
        self.vendors = Vendors(work)
        self.program = RELEASED / "build/bin/decant"
        self.is_upgraded = False
        self.incident = None  # Today's incident, also before it begins and after it ends.
        self.incident_over = threading.Event()

    def close(self):
        self.bucket.stop()
        self.containers.stop()

    # --- Decant's releases ---

    def apply_chart(self, tree, *values):
        teams = [f"teams.{namespace}.serviceAccounts={{team-member}}" for namespace in self.namespaces]
        run("helm", "upgrade", "--install", "decant", tree / "deploy/helm/decant", "-n", "decant-system",
            "--create-namespace", "--wait", f"--timeout={TIMEOUT}s", "--set", ",".join(["csi.enabled=true", *values, *teams]))
        self.await_rollout()

    def await_rollout(self):
        self.kubectl("rollout", "status", "daemonset,deployment", "-n", "decant-system", f"--timeout={TIMEOUT}s")

    def install(self):
        self.apply_chart(RELEASED)
        eventually(lambda: self.get("storageclass", "local-path-decant"))
        self.vendors.install()

    def upgrade(self, _):
        """Follows deploy/docs/tasks/upgrade.md and the upgrade notes."""
        self.apply_chart(REPO, "catalogue.enabled=true")
        self.program = REPO / "build/bin/decant"

    # --- Incidents ---

    def cordon_node(self, random):
        node = random.choice(NODES)
        self.kubectl("cordon", node)
        time.sleep(random.uniform(15, 35))
        self.kubectl("uncordon", node)

    def stop_bucket(self, random):
        self.bucket.stop()
        time.sleep(random.uniform(15, 35))
        self.bucket.start()

    def freeze_bucket(self, random):
        with self.bucket.freeze():
            time.sleep(random.uniform(15, 35))

    def kill_main_container(self, pod):
        """In a vendor's pod, that is Decant's agent. The kubelet sorts the statuses by name, so the first can be a sidecar's."""
        statuses = {status["name"]: status for status in pod["status"]["containerStatuses"]}
        status = statuses.get("decant-node") or statuses[pod["spec"]["containers"][0]["name"]]
        if "running" not in status["state"]:
            return
        container = status["containerID"].rpartition("/")[2]
        task = [REPO / "tests/cluster/cluster", "on", "--dir", CLUSTER, pod["spec"]["nodeName"], self.ctr, "-n", "k8s.io", "task"]
        killing = subprocess.run([*task, "kill", "--all", "--signal", "KILL", container], capture_output=True, text=True)
        if killing.returncode != 0:  # That is harmless if the container has just ended.
            running = [row.split()[0] for row in run(*task, "list").splitlines() if "RUNNING" in row]
            expect(container not in running, f"cannot kill {name_of(pod)}: {killing.stderr}")

    def kill_pods(self, namespace, *selector):
        """Returns how many were running. They are also deleted, because backoffs would outlast the month."""
        pods = [pod for pod in self.items("pods", "-n", namespace, *selector) if pod["status"]["phase"] == "Running"]
        for pod in pods:
            self.kill_main_container(pod)
        for pod in pods:
            self.delete("pod", name_of(pod), "-n", namespace, "--wait=false")
        if pods:
            log("operations", f"killed {[name_of(pod) for pod in pods]}")
        return len(pods)

    def kill_component(self, name):
        expect(self.kill_pods("decant-system", "-l", f"app.kubernetes.io/name={name}"), f"{name} is not running")
        self.await_rollout()

    def kill_controller(self, _):
        self.kill_component("decant-controller")

    def kill_agents(self, _):
        with self.vendors.changing:
            for vendor in VENDORS:
                self.kill_pods(f"{vendor}-system", "-l", "populator.cdi.kubevirt.io/bundle-name")
            self.kill_component("decant-node")
            for vendor in VENDORS:
                self.vendors.await_rollout(vendor)

    def kill_gateway(self, _):
        self.kill_component("decant-gateway")

    def kill_driver(self, _):
        self.kill_component("decant-csi")

    def kill_workers(self, _):
        deadline = time.monotonic() + 25
        while not self.kill_pods("decant-volumes") and time.monotonic() < deadline:
            time.sleep(0.5)

    def kill_databases(self, _):
        for namespace in self.namespaces:
            self.kill_pods(namespace, "-l", "app=db")

    def plan_incidents(self):
        """Returns those of half a month. None is a calm day, on which no command may fail."""
        return [self.cordon_node, self.stop_bucket, self.freeze_bucket, self.kill_controller, self.kill_agents,
                self.kill_gateway, self.kill_driver, self.kill_workers, self.kill_databases, None]

    def await_calm(self):
        if self.incident:
            self.incident_over.wait()

    def cause_incident(self, random):
        try:
            time.sleep(random.uniform(0, 8))
            log("operations", self.incident.__name__)
            self.incident(random)
        finally:
            self.incident_over.set()

    # --- The end of the company ---

    def check_nothing_left(self):
        left = self.kubectl("get", "pv,volumesnapshotcontents", "-o", "name").split()
        left += self.kubectl("get", "pods,pvc,secrets,volumesnapshots", "-n", "decant-volumes", "-o", "name").split()
        left += self.kubectl("get", "namespace", *self.namespaces, "--ignore-not-found", "-o", "name").split()
        for pattern in ("rancher/k3s/storage", "decant-csi/volumes/volumes", "decant-csi/volumes/snapshots", "acme-csi/volumes/volumes"):
            directories = list(CLUSTER.glob(f"*/lib/{pattern}"))
            expect(directories, f"no node has {pattern}")
            left += [str(path) for directory in directories for path in directory.iterdir()]
        left += [str(path) for path in CLUSTER.glob("*/lib/hostpath-csi/*") if path.name != "state.json"]
        expect(not left, f"left behind: {left}")

    def print_state(self):
        for command in (["logs", "-n", "decant-system", "-l", "app.kubernetes.io/name=decant-controller", "--tail=150"],
                        ["get", "events", "-A", "--field-selector=type=Warning", "--sort-by=.lastTimestamp"],
                        ["get", "pv,pvc,pods,wsnap,wrest,vex", "-A", "-o", "wide"]):
            subprocess.run(["kubectl", *command])
        subprocess.run([self.program, "status", "-A"])
