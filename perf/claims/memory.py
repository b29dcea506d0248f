# SPDX-License-Identifier: Apache-2.0
"""Make claims FIRST to LAST of a kind and wait until all are there: memory.py KUBECONFIG KIND FIRST LAST URL.

plain: Bound to volumes that were made before, as somebody else's driver makes them. held: Imports of
URL while no provisioner runs, so that each waits with its hidden claim made.
"""
import json
import sys
import threading
import time
import uuid

import yaml

import many

SENDERS = 8
GIVE_UP_S = 900
NAMESPACE = "memory"
DRIVER = "made.example.org"


def volume(name):
    """As csi-provisioner makes one."""
    handle = str(uuid.uuid4())
    attributes = {"storage.kubernetes.io/csiProvisionerIdentity": handle + "-" + DRIVER,
                  "clusterID": str(uuid.uuid4()), "pool": "replicated", "imageName": "csi-" + handle}
    terms = [{"matchExpressions": [{"key": "topology.kubernetes.io/zone", "operator": "In",
                                    "values": ["zone-1"]}]}]
    return {"apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": {"name": name,
                         "annotations": {"pv.kubernetes.io/provisioned-by": DRIVER,
                                         "volume.kubernetes.io/provisioner-deletion-secret-name": "",
                                         "volume.kubernetes.io/provisioner-deletion-secret-namespace": ""}},
            "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
                     "persistentVolumeReclaimPolicy": "Retain", "storageClassName": "made",
                     "claimRef": {"namespace": NAMESPACE, "name": name},
                     "csi": {"driver": DRIVER, "volumeHandle": handle, "fsType": "ext4",
                             "volumeAttributes": attributes},
                     "nodeAffinity": {"required": {"nodeSelectorTerms": terms}}}}


def plain_claim(name):
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "metadata": {"name": name, "namespace": NAMESPACE,
                         "labels": {"app.kubernetes.io/name": "shop",
                                    "app.kubernetes.io/instance": name}},
            "spec": {"storageClassName": "made", "accessModes": ["ReadWriteOnce"],
                     "volumeName": name, "resources": {"requests": {"storage": "1Gi"}}}}


def send(config, kind, url, first, last, at):
    conn, headers = many.connect(config)
    claims = f"/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims"
    imports = f"/apis/populator.cdi.kubevirt.io/v1alpha1/namespaces/{NAMESPACE}/imports"
    for i in range(first + at, last, SENDERS):
        name = f"{kind}-{i}"
        if kind == "plain":
            many.post(conn, headers, "/api/v1/persistentvolumes", volume(name))
            many.post(conn, headers, claims, plain_claim(name))
        else:
            source, claim = many.objects(NAMESPACE, name, url)
            many.post(conn, headers, imports, source)
            many.post(conn, headers, claims, claim)


def get(conn, headers, path):
    conn.request("GET", path, None, headers)
    return json.loads(conn.getresponse().read())


def ready(conn, headers, kind):
    """plain: how many are Bound; held: how many Populations say what their claims wait for."""
    if kind == "plain":
        items = get(conn, headers, f"/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims")["items"]
        return sum(c["status"].get("phase") == "Bound" for c in items)
    told = get(conn, headers, f"/apis/populator.cdi.kubevirt.io/v1alpha1/namespaces/{NAMESPACE}"
               "/populations")["items"]
    return sum(p.get("status", {}).get("phase") == "Provisioning" for p in told)


def main():
    kubeconfig, kind, first, last, url = sys.argv[1:6]
    first, last = int(first), int(last)
    with open(kubeconfig, encoding="utf-8") as text:
        config = yaml.safe_load(text)
    conn, headers = many.connect(config)
    if first == 0:
        many.post(conn, headers, "/api/v1/namespaces",
                  {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})
    senders = [threading.Thread(target=send, args=(config, kind, url, first, last, i))
               for i in range(SENDERS)]
    for t in senders:
        t.start()
    for t in senders:
        t.join()
    conn.close()  # the server has closed it meanwhile; the next request opens it again
    until = time.monotonic() + GIVE_UP_S
    while (n := ready(conn, headers, kind)) < last:
        if time.monotonic() > until:
            sys.exit(f"{last - n} of {last} claims are not ready after {GIVE_UP_S} s")
        time.sleep(2)


if __name__ == "__main__":
    main()
