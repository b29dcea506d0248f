#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a kubelet does for worker and reader pods, where there is none: their container is a process here, their
volumes are the drivers' files as loop devices, and the status and the end of a pod are as kubelet
tells them. An image with "missing" in its name is not there.

kubelet.py --data DIR... --work DIR --program FILE [--hold FILE]: with the cluster of $KUBECONFIG; DIR
has the volumes of a driver; while FILE is there, no pod ends.
"""
import argparse
import base64
import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import time
from urllib.parse import urlparse

PODS = "/api/v1/pods?labelSelector=app.kubernetes.io/name+in+(decant-worker,decant-reader)"


class Api:
    def __init__(self, kubeconfig):
        text = open(kubeconfig).read()
        self.of = {k: re.search(rf"{k}: (\S+)", text)[1] for k in (
            "server", "certificate-authority", "client-certificate", "client-key")}
        self.tls = ssl.create_default_context(cafile=self.of["certificate-authority"])
        self.tls.load_cert_chain(self.of["client-certificate"], self.of["client-key"])
        self.server = urlparse(self.of["server"])
        self.connection = None

    def ask(self, verb, path, body=None, kind="application/json"):
        """A busy server may not answer in time, and what kubelet tells is told until it has come."""
        for _ in range(6):
            try:
                return self.ask_once(verb, path, body, kind)
            except (OSError, http.client.HTTPException):
                self.connection = None
                time.sleep(0.2)
        return 0, {}

    def ask_once(self, verb, path, body, kind):
        if not self.connection:
            self.connection = http.client.HTTPSConnection(
                self.server.hostname, self.server.port, context=self.tls, timeout=10)
        self.connection.request(verb, path, json.dumps(body) if body else None,
                                {"Content-Type": kind})
        answer = self.connection.getresponse()
        return answer.status, json.loads(answer.read() or b"{}")


def run(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


# The volumes of a worker, and by which option it is told where each is.
OPTIONS = {"decant-volume": "--volume", "decant-source": "--source-volume"}


class Pod:
    count = 0

    def __init__(self, api, options, pod):
        Pod.count += 1
        self.api, self.options, self.pod = api, options, pod
        self.namespace = "/api/v1/namespaces/" + pod["metadata"]["namespace"]
        self.path = f"{self.namespace}/pods/{pod['metadata']['name']}"
        # Pods of other clusters on this machine listen on the same port.
        self.address = f"127.{api.server.port >> 8}.{api.server.port & 255}.{Pod.count}"
        self.home = os.path.join(options.work, pod["metadata"]["uid"])
        self.process = None
        self.told = False
        self.devices, self.mounts, self.targets = [], [], {}
        self.restarts = 0
        self.last = {}

    def get(self, path):
        status, found = self.api.ask("GET", path)
        return found if status == 200 else None

    def backing_file(self, claim):
        found = self.get(f"{self.namespace}/persistentvolumeclaims/{claim}")
        name = found and found["status"].get("phase") == "Bound" and found["spec"]["volumeName"]
        volume = name and self.get(f"/api/v1/persistentvolumes/{name}")
        if volume and "local" in volume["spec"]:
            return volume["spec"]["local"]["path"]
        handle = volume and volume["spec"]["csi"]["volumeHandle"]
        for data in self.options.data if handle else ():
            for folder, _, files in os.walk(data):
                for name in files:
                    path = os.path.join(folder, name)
                    if handle in path and os.path.getsize(path) > 65536:
                        return path
        return None

    def attach(self, name, file, is_device):
        """As a device, or mounted: what the driver and kubelet do."""
        if os.path.isdir(file):
            return file
        device = run("losetup", "--find", "--show", file)
        self.devices.append(device)
        if is_device:
            return device
        target = f"{self.home}/{name}"
        os.makedirs(target)
        if subprocess.run(["blkid", device], capture_output=True).returncode != 0:
            run("mkfs.ext4", "-q", "-m0", device)  # No blocks for root only, as in decant-csi.
        run("mount", *(["-o", "ro"] if name == "decant-source" else []), device, target)
        self.mounts.append(target)
        if "fsGroup" in self.pod["spec"]["securityContext"]:
            os.chown(target, -1, self.pod["spec"]["securityContext"]["fsGroup"])
            os.chmod(target, 0o2775)
        return target

    def prepare(self):
        """False: what it needs is not there yet."""
        volumes = {v["name"]: v for v in self.pod["spec"]["volumes"]}
        files = {name: self.backing_file(volume["persistentVolumeClaim"]["claimName"])
                 for name, volume in volumes.items() if "persistentVolumeClaim" in volume}
        secret = self.get(self.namespace + "/secrets/" + volumes["decant-tls"]["secret"]["secretName"])
        if not all(files.values()) or not secret:
            return False
        container = self.pod["spec"]["containers"][0]
        user = self.pod["spec"]["securityContext"]["runAsUser"]
        os.makedirs(self.home + "/tls")
        for name, value in secret["data"].items():
            with open(f"{self.home}/tls/{name}", "wb") as out:
                out.write(base64.b64decode(value))
        if "decant-empty" in volumes:
            self.targets["--volumes"] = f"{self.home}/volumes"
            os.makedirs(self.targets["--volumes"])
        devices = [d["name"] for d in container.get("volumeDevices", ())]
        for name, file in files.items():
            target = self.attach(name, file, name in devices)
            if {"--lend", "--reader"} & set(container["args"]):
                self.targets["--volume"] = target
            elif name in OPTIONS:
                self.targets[OPTIONS[name]] = target
            else:
                self.share(container, name, target)
        if not self.options.same_user:
            run("chown", "-R", f"{user}:{user}", self.home + "/tls")
        return True

    def share(self, container, name, target):
        """One of several volumes: in a directory, by the name that it has in the container."""
        places = {use["name"]: use.get("devicePath") or use.get("mountPath")
                  for kind in ("volumeDevices", "volumeMounts") for use in container.get(kind, ())}
        self.targets["--volumes"] = f"{self.home}/volumes"
        os.makedirs(f"{self.home}/volumes", exist_ok=True)
        os.symlink(target, f"{self.home}/volumes/{os.path.basename(places[name])}")

    def start(self):
        container = self.pod["spec"]["containers"][0]
        user = str(self.pod["spec"]["securityContext"]["runAsUser"])
        # What a container has written goes with it.
        shutil.rmtree(self.home + "/state", ignore_errors=True)
        os.makedirs(self.home + "/state")
        become = []
        if not self.options.same_user:
            os.chown(self.home + "/state", int(user), int(user))
            become = ["setpriv", "--reuid=" + user, "--regid=" + user, "--clear-groups"]
        port = container["ports"][0]["containerPort"]
        own = {"--node-name": self.pod["spec"]["nodeName"], "--listen": f"{self.address}:{port}",
               "--state-dir": self.home + "/state", "--tls-dir": self.home + "/tls",
               "--node-address": self.address,
               **self.targets}
        args = [a.split("=")[0] + "=" + own[a.split("=")[0]] if a.split("=")[0] in own else a
                for a in container["args"]]
        self.process = subprocess.Popen(
            [*become, self.options.program, *args], stderr=open(self.options.work + "/workers.log", "a"))
        self.tell("Running", {"running": {}})

    def tell(self, phase, state, **more):
        container = self.pod["spec"]["containers"][0]
        status = {"phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}],
                  "containerStatuses": [{
                      "name": container["name"], "image": container["image"], "imageID": "",
                      "ready": "running" in state, "restartCount": self.restarts, "state": state,
                      "lastState": self.last}], **more}
        self.api.ask("PATCH", self.path + "/status", {"status": status},
                     "application/merge-patch+json")

    def look(self):
        if self.process is None:
            if "missing" in self.pod["spec"]["containers"][0]["image"]:
                if not self.told:
                    self.tell("Pending", {"waiting": {"reason": "ErrImagePull",
                                                      "message": "there is no such image"}})
                self.told = True
            elif self.prepare():
                self.start()
            return
        code = self.process.poll()
        if code is None or self.told:
            return
        ended = {"terminated": {"exitCode": code if code >= 0 else 128 - code, "reason": "Error"}}
        if code == 0:
            self.tell("Succeeded", ended)
            self.told = True
            return
        self.restarts += 1
        self.last = ended
        self.start()

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(30)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        for target in self.mounts:
            run("umount", target)
        for device in self.devices:
            run("losetup", "--detach", device)
        self.mounts, self.devices = [], []
        shutil.rmtree(self.home, ignore_errors=True)


def publish_names(path, pods):
    """What the cluster's DNS does for pods with a subdomain. The file may be bind-mounted."""
    text = "".join(f"{p.address} {p.pod['spec']['hostname']}.{p.pod['spec']['subdomain']}\n"
                   for p in pods if "subdomain" in p.pod["spec"])
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o644), "w") as hosts:
        hosts.write(text)
        hosts.truncate()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--data", required=True, nargs="+")
    for name in ("work", "program"):
        parser.add_argument("--" + name, required=True)
    parser.add_argument("--hold", default="/nonexistent")
    parser.add_argument("--skip", type=int, default=0, help="pod addresses left to another kubelet.py")
    parser.add_argument("--same-user", action="store_true", help="ignore runAsUser, which needs root")
    options = parser.parse_args()
    Pod.count += options.skip
    api, pods = Api(os.environ["KUBECONFIG"]), {}
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    os.makedirs(options.work, exist_ok=True)
    os.chmod(options.work, 0o755)
    try:
        while True:
            status, found = api.ask("GET", PODS)
            seen = found.get("items", []) if status == 200 else None
            for pod in seen or []:
                meta = pod["metadata"]
                if not pod["spec"].get("nodeName"):
                    continue
                mine = pods.setdefault(meta["uid"], Pod(api, options, pod) if meta["uid"] not in
                                       pods else None)
                if not meta.get("deletionTimestamp"):
                    if pod.get("status", {}).get("phase") not in ("Failed", "Succeeded"):
                        mine.look()
                    elif mine.process:
                        mine.stop()
                elif not os.path.exists(options.hold):
                    mine.stop()
                    api.ask("DELETE", mine.path, {
                        "kind": "DeleteOptions", "apiVersion": "v1", "gracePeriodSeconds": 0,
                        "preconditions": {"uid": meta["uid"]}})
            if seen is not None:
                there = {p["metadata"]["uid"] for p in seen}
                for uid in [u for u in pods if u not in there]:
                    pods.pop(uid).stop()
            publish_names(options.work + "/hosts", pods.values())
            time.sleep(0.1)
    finally:
        for pod in pods.values():
            pod.stop()


main()
