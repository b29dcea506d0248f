# SPDX-License-Identifier: Apache-2.0
"""The least that any populator asks of a cluster: floor.py KUBECONFIG NAMESPACE PREFIX N.

N claims at once with a source of their own, each with a hidden claim beside it whose volume it is given
unfilled; nothing is written but what the cluster must know, and nobody else may serve them. Prints
what many.py prints.
"""
import json
import queue
import sys
import threading
import time

import yaml

from many import GIVE_UP_S, SENDERS, connect, objects

HIDDEN = "decant-volumes"
CLAIMS = "/api/v1/namespaces/{}/persistentvolumeclaims"
IMPORTS = "/apis/populator.cdi.kubevirt.io/v1alpha1/namespaces/{}/imports"
# Spares kube-controller-manager a write, as Decant does.
PROVISIONER = {"volume.kubernetes.io/storage-provisioner": "csi.decant.dev"}


class Floor:
    def __init__(self, config, ns, n):
        self.config, self.ns, self.n = config, ns, n
        self.users, self.made, self.bound, self.work = {}, {}, {}, queue.Queue()
        self.lock, self.done, self.gone = threading.Lock(), threading.Event(), 0

    def ask(self, conn, headers, verb, path, body=None):
        kind = {"Content-Type": "application/json-patch+json"} if verb == "PATCH" else {}
        conn.request(verb, path, json.dumps(body), headers | kind)
        answer = conn.getresponse()
        text = answer.read()
        if answer.status >= 300:
            raise RuntimeError(f"{verb} {path}: {answer.status} {text[:300]!r}")
        return json.loads(text)

    def begin(self, conn, headers, name):
        source, claim = objects(self.ns, name, "http://127.0.0.1/none")
        self.made[name] = time.monotonic()
        self.ask(conn, headers, "POST", IMPORTS.format(self.ns), source)
        user = self.ask(conn, headers, "POST", CLAIMS.format(self.ns), claim)
        hidden = objects(HIDDEN, "floor-" + user["metadata"]["uid"], "")[1]
        hidden["metadata"]["annotations"] = PROVISIONER
        with self.lock:
            made = self.ask(conn, headers, "POST", CLAIMS.format(HIDDEN), hidden)
            self.users[made["metadata"]["uid"]] = user["metadata"]

    def see(self, claim):
        meta = claim["metadata"]
        if claim.get("status", {}).get("phase") != "Bound":
            return
        if meta["namespace"] == HIDDEN:
            with self.lock:
                user = self.users.pop(meta["uid"], None)
            if user:
                self.work.put((self.give, claim, user))
        elif meta["namespace"] == self.ns and meta["name"] not in self.bound:
            self.bound[meta["name"]] = time.monotonic()
            self.work.put((self.drop, "floor-" + meta["uid"]))

    def give(self, conn, headers, hidden, user):
        ref = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "uid": user["uid"],
               "name": user["name"], "namespace": user["namespace"]}
        self.ask(conn, headers, "PATCH", "/api/v1/persistentvolumes/" + hidden["spec"]["volumeName"],
                 [{"op": "test", "path": "/spec/claimRef/uid", "value": hidden["metadata"]["uid"]},
                  {"op": "replace", "path": "/spec/claimRef", "value": ref}])

    def drop(self, conn, headers, name):
        self.ask(conn, headers, "DELETE", f"{CLAIMS.format(HIDDEN)}/{name}")
        with self.lock:
            self.gone += 1
            if self.gone == self.n:
                self.done.set()

    def serve(self):
        conn, headers = connect(self.config)
        while True:
            do, *what = self.work.get()
            do(conn, headers, *what)

    def watch(self):
        while not self.done.is_set():  # the server ends the watch of who is slow
            conn, headers = connect(self.config)
            path = "/api/v1/persistentvolumeclaims"
            every = self.ask(conn, headers, "GET", path)
            for claim in every["items"]:
                self.see(claim)
            version = every["metadata"]["resourceVersion"]
            conn.request("GET", f"{path}?watch=1&resourceVersion={version}", None, headers)
            for line in conn.getresponse():
                event = json.loads(line)
                if event["type"] == "ERROR":
                    break
                self.see(event["object"])


def main():
    kubeconfig, ns, prefix, n = sys.argv[1:5]
    with open(kubeconfig, encoding="utf-8") as text:
        floor = Floor(yaml.safe_load(text), ns, int(n))
    for run in [floor.watch] + [floor.serve] * SENDERS:
        threading.Thread(target=run, daemon=True).start()
    time.sleep(1)
    for i in range(floor.n):
        floor.work.put((floor.begin, f"{prefix}-{i}"))
    if not floor.done.wait(GIVE_UP_S):
        sys.exit(f"{floor.gone} of {n} claims are through after {GIVE_UP_S} s")
    took = sorted(at - floor.made[name] for name, at in floor.bound.items())
    whole = max(floor.bound.values()) - min(floor.made.values())
    print(f"{whole:.1f} {floor.n / whole:.1f} {took[floor.n // 2]:.2f} "
          f"{took[min(floor.n - 1, floor.n * 99 // 100)]:.2f}")


main()
