# SPDX-License-Identifier: Apache-2.0
"""The S3 server and the test cluster that the benchmarks use."""
import contextlib
import json
import os
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

from measuring import MIB, REPO, run, wait_until
from volumes import mount

ACCESS_KEY, SECRET_KEY = "perf", "let-me-in"


class Bucket:
    """A bucket on loopback, with TLS, and the key that encrypts its backups."""

    def __init__(self, directory: Path, stack: contextlib.ExitStack) -> None:
        self.objects, self.ca, self.key = directory / "buckets/perf", directory / "ca.crt", directory / "backup.key"
        self.objects.mkdir(parents=True)
        run("age-keygen", "-o", self.key)
        run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=perf", "-days", "1",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", directory / "tls.key", "-out", self.ca)
        with socket.create_server(("127.0.0.1", 0)) as unused:
            self.port = unused.getsockname()[1]
        self.url = f"https://127.0.0.1:{self.port}/perf"
        server = stack.enter_context(subprocess.Popen(
            [run(REPO / "tests/cluster/build", "s3") + "/s3", "-listen", f"127.0.0.1:{self.port}", "-cert", self.ca,
             "-key", directory / "tls.key", self.objects.parent],
            env=os.environ | {"ROOT_ACCESS_KEY": ACCESS_KEY, "ROOT_SECRET_KEY": SECRET_KEY},
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        stack.callback(server.kill)
        self.pid = server.pid
        os.environ.update(AWS_ENDPOINT_URL=self.url.removesuffix("/perf"), AWS_REGION="us-east-1",
                          AWS_ACCESS_KEY_ID=ACCESS_KEY, AWS_SECRET_ACCESS_KEY=SECRET_KEY, AWS_EC2_METADATA_DISABLED="true")
        wait_until(self.is_listening, "the S3 server")

    def is_listening(self) -> bool:
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", self.port)) == 0


class Cluster:
    """A test cluster without kubelets. It is on XFS, where the reference driver takes snapshots without copying."""

    def __init__(self, directory: Path, programs: Path, bucket: Bucket, stack: contextlib.ExitStack) -> None:
        image, self.disk = directory / "cluster.img", directory / "xfs"
        run("truncate", "-s", "64G", image)
        run("mkfs.xfs", "-q", "-m", "reflink=1", image)
        self.device = stack.enter_context(mount(image, self.disk, "rw,discard"))
        self.directory = self.disk / "cluster"
        stack.callback(run, REPO / "tests/cluster/cluster", "down", "--dir", self.directory)
        run(REPO / "tests/cluster/cluster", "up", "--dir", self.directory, "--bin", programs)
        os.environ["KUBECONFIG"] = str(self.directory / "kubeconfig")
        os.environ["PATH"] = (self.directory / "programs").read_text().strip() + ":" + os.environ["PATH"]
        self.pids = [int((self.directory / f"run/{name}.pid").read_text().split()[0])
                     for name in ("decant-controller", "decant-node.node-1")]
        for role in "decant-exports", "decant-restores":
            run("kubectl", "create", "rolebinding", role, "--clusterrole", role, "--serviceaccount", "decant-system:decant-controller")
        run("kubectl", "create", "secret", "generic", "bucket",
            f"--from-literal=accessKeyId={ACCESS_KEY}", f"--from-literal=secretKey={SECRET_KEY}")
        run("kubectl", "create", "secret", "generic", "key", f"--from-file=key={bucket.key}")
        run("kubectl", "create", "configmap", "ca", f"--from-file=ca.crt={bucket.ca}")

    def enable_changed_block_tracking(self) -> None:
        """The sidecar runs until the cluster ends."""
        script = 'CLUSTER_DIR=$1; source "$0/case.sh"; source "$0/snapshot_metadata.sh"; exec {CASE_OUTPUT}>&-; start_snapshot_metadata'
        run("bash", "-c", script, REPO / "tests/cluster/cases/lib", self.directory)
        run("kubectl", "annotate", "csidriver", "csi.decant.dev", "populator.cdi.kubevirt.io/changed-block-tracking=true")

    def find_image(self, claim: str) -> Path:
        volume = run("kubectl", "get", "pvc", claim, "-o", "jsonpath={.spec.volumeName}")
        handle = run("kubectl", "get", "pv", volume, "-o", "jsonpath={.spec.csi.volumeHandle}")
        return next(self.directory.glob(f"*/csi-data/volumes/{handle}/image"))

    @contextlib.contextmanager
    def create_claim(self, name: str, size: int, mode: str) -> Iterator[Path]:
        """Yields the image of a new PVC, which no pod uses. Deletes the PVC and its schedule afterwards."""
        run("kubectl", "create", "-f", "-", text=json.dumps({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
            "spec": {"storageClassName": "decant", "volumeMode": mode, "accessModes": ["ReadWriteOnce"],
                     "resources": {"requests": {"storage": f"{size // MIB}Mi"}}}}))
        run("kubectl", "wait", f"pvc/{name}", "--for=jsonpath={.status.phase}=Bound", "--timeout=300s")
        yield self.find_image(name)
        run("kubectl", "annotate", f"pvc/{name}", "protection.decant.dev/moved-")  # A moved PVC is protected.
        run("kubectl", "delete", f"volumeexport/{name}", f"workloadsnapshot/{name}", f"pvc/{name}", "--ignore-not-found")
