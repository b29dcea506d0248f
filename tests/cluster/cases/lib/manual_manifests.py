#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Print the manifests in the YAML blocks of Markdown pages: manual_manifests.py PAGE...

Each object is named after its page and line, so that an error from the API server identifies the example.
An excerpt of a spec is completed to a whole object. Other blocks, such as Helm values, only have to be valid YAML.
"""
import pathlib
import re
import sys
import textwrap

import yaml

BLOCK = re.compile(r"^( *)```yaml\n(.*?)^\1```", re.M | re.S)
POPULATOR = "populator.cdi.kubevirt.io/v1alpha1"
PROTECTION = "protection.decant.dev/v1alpha1"
CDI = "cdi.kubevirt.io/v1beta1"
BACKUP = {"source": {"kind": "WorkloadSnapshot", "name": "db"}, "destination": {"s3": {"url": "s3://backups/db"}}}

# The fields that identify an excerpt, its API version and kind, and the rest of its spec. The first match applies.
EXCERPTS = [
    ({"destination"}, PROTECTION, "VolumeExport", {"source": {"kind": "PersistentVolumeClaim", "name": "disk"}}),
    ({"include", "drill", "retention"}, PROTECTION, "VolumeExport", BACKUP),
    ({"storage"}, CDI, "DataVolume", {}),
    ({"workload"}, CDI, "CDI", {}),
    ({"source", "schedule"}, PROTECTION, "WorkloadSnapshot", {"source": {"kind": "StatefulSet", "name": "db"}}),
    ({"folders"}, POPULATOR, "Import", {"contentType": "files"}),
    ({"http", "s3"}, POPULATOR, "Import", {}),
]


def complete_manifest(document, place):
    """Return the object that a YAML document describes, or None if it is neither an object nor part of a spec."""
    if "apiVersion" in document or "kind" in document:
        return None if document.get("kind") == "Kustomization" else document
    spec = document.get("spec", document)
    for fields, version, kind, rest in EXCERPTS:
        if fields & spec.keys():
            return {"apiVersion": version, "kind": kind, "metadata": {}, "spec": rest | spec}
    if "spec" in document:
        sys.exit(f"{place}: cannot tell which kind this spec belongs to; add it to EXCERPTS in {__file__}")
    return None


def read_manifests(page):
    text = page.read_text(encoding="utf-8")
    for block in BLOCK.finditer(text):
        line = text.count("\n", 0, block.start()) + 1
        try:
            documents = list(yaml.safe_load_all(textwrap.dedent(block[2])))
        except yaml.YAMLError as error:
            sys.exit(f"{page}:{line}: {error}")
        for document in documents:
            if isinstance(document, dict) and (manifest := complete_manifest(document, f"{page}:{line}")):
                manifest["metadata"].pop("namespace", None)
                manifest["metadata"]["name"] = f"{page.stem.lower()}-line-{line}"
                yield manifest


yaml.safe_dump_all([manifest for name in sys.argv[1:] for manifest in read_manifests(pathlib.Path(name))], sys.stdout)
