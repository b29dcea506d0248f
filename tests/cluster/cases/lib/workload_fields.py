# SPDX-License-Identifier: Apache-2.0
"""Holds workload_fields.txt against the schemas and the code: workload_fields.py CRD PROGRAM.

Standard input has the API server's schemas of its core group. A reference is any text whose own
name, or that of the member around it, speaks of an object.
"""

import json
import pathlib
import re
import subprocess
import sys

import yaml

TABLE = pathlib.Path(__file__).with_suffix(".txt")
SPEAKS_OF_OBJECT = re.compile("secret|configmap|account|claim|datavolume|ref$|refs$", re.IGNORECASE)
SCHEMAS = json.load(sys.stdin)["components"]["schemas"]


def resolve(schema):
    reference = schema.get("allOf", [schema])[0].get("$ref")
    return SCHEMAS[reference.rpartition("/")[2]] if reference else schema


def list_texts(schema, path=()):
    """The path of each text below it; "[]" stands for an item of a list."""
    schema = resolve(schema)
    if schema.get("type") == "string":
        yield path
    if "items" in schema:
        yield from list_texts(schema["items"], (*path, "[]"))
    for name, member in schema.get("properties", {}).items():
        yield from list_texts(member, (*path, name))


def is_reference(path):
    *_, around, own = ("", *(name for name in path if name != "[]"))
    if "volumeClaimTemplate" in path:  # it is part of the definition of a claim
        return False
    is_name = own.lower().endswith("name")
    return SPEAKS_OF_OBJECT.search(own) or (is_name and SPEAKS_OF_OBJECT.search(around))


def list_fields(spec):
    volume = resolve(spec["properties"]["volumes"]["items"])
    volumes = [("volumes", "[]", kind) for kind in volume["properties"] if kind != "name"]
    references = [path for path in list_texts(spec) if is_reference(path)]
    with_claims = {path[:3] for path in references if re.search("claimName|dataVolume", str(path))}
    return [path for path in volumes if path not in with_claims] + references


def classify(kind, path):
    """What the code makes of a workload that has nothing but this field."""
    is_volume = path[0] == "volumes" and len(path) == 3
    spec = {} if is_volume else "x"
    for name in reversed(path):
        spec = [spec] if name == "[]" else {name: spec}
    spec = spec if kind == "Pod" else {"template": {"spec": spec}}
    workload = json.dumps({"kind": kind, "metadata": {"name": "w"}, "spec": spec})
    parts = json.loads(subprocess.check_output([sys.argv[2]], input=workload, text=True))
    if parts["claims"]:
        return "claim"
    if is_volume:
        return "left-out" if parts["excluded"] else "no-data"
    return parts["references"][0]["kind"] if parts["references"] else "none"


def main():
    versions = yaml.safe_load(pathlib.Path(sys.argv[1]).read_text())["spec"]["versions"]
    machine = next(v for v in versions if v["name"] == "v1")["schema"]["openAPIV3Schema"]
    for name in ("spec", "template", "spec"):
        machine = machine["properties"][name]
    specs = {"Pod": SCHEMAS["io.k8s.api.core.v1.PodSpec"], "VirtualMachine": machine}
    found = {
        (kind, ".".join(path).replace(".[]", "[]"), classify(kind, path))
        for kind, spec in specs.items()
        for path in list_fields(spec)
    }
    lines = re.sub("#.*", "", TABLE.read_text()).splitlines()
    listed = {tuple(line.split()) for line in lines if line.strip()}

    faults = [f"{TABLE.name} lacks: {' '.join(row)}" for row in sorted(found - listed)]
    faults += [f"{TABLE.name} is wrong in: {' '.join(row)}" for row in sorted(listed - found)]
    print(f"{len(found)} fields")
    sys.exit("\n".join(faults) or None)


main()
