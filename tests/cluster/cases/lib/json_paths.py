# SPDX-License-Identifier: Apache-2.0
"""Names the literal JSON paths of populator/ that no schema has, since no compiler checks them.

Each line of standard input has the schemas of one API group, and each argument is a file with
more CRDs. The code does not say of which kind an object is, so a path passes if it leads
somewhere from any object of any schema.
json_paths.txt lists the paths into other documents.
"""

import json
import pathlib
import re
import sys

import yaml

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[3]
ARGUMENT = r"(?:[^(),]|\([^()]*\))+"
READERS = "at|str|int|bool|quantity|text_is|text_or_empty"
PATHS = re.compile(
    rf'dc_json_(?:{READERS})\({ARGUMENT},\s*"(\w+(?:\.\w+)+)"\s*[,)]'
    r'|"((?:spec|status|metadata)(?:\.\w+)+)"\s*[,);}]'
)


def load_schemas():
    schemas = {}
    for line in sys.stdin:
        schemas.update(json.loads(line) or {})
    for file in [*TOP.glob("deploy/*/crds/*.yaml"), *map(pathlib.Path, sys.argv[1:])]:
        for document in yaml.load_all(file.read_text(), yaml.CSafeLoader):
            if document and document.get("kind") == "CustomResourceDefinition":
                for version in document["spec"]["versions"]:
                    name = document["metadata"]["name"] + version["name"]
                    schemas[name] = version["schema"]["openAPIV3Schema"]
    return schemas


def list_objects(schema):
    if isinstance(schema, dict):
        if schema.get("type") == "object" and "properties" in schema:
            yield schema
        for part in schema.values():
            yield from list_objects(part)


def has_path(schemas, schema, names):
    if not names:
        return True
    if reference := schema.get("allOf", [schema])[0].get("$ref"):
        schema = schemas[reference.rpartition("/")[2]]
    member = schema.get("properties", {}).get(names[0], schema.get("additionalProperties"))
    return isinstance(member, dict) and has_path(schemas, member, names[1:])


def find_paths():
    places = {}
    for file in sorted((TOP / "populator").rglob("*.[ch]")):
        for found in PATHS.finditer(file.read_text()):
            places.setdefault(found[1] or found[2], file.relative_to(TOP))
    return places


def main():
    schemas, places = load_schemas(), find_paths()
    objects = list(list_objects(schemas))
    excepted = set(re.sub("#.*", "", (HERE / "json_paths.txt").read_text()).split())

    def is_known(path):
        return any(has_path(schemas, schema, path.split(".")) for schema in objects)

    assert "spec.claimRef.uid" in places and not is_known("spec.claimRef.id")
    unknown = [path for path in places if path not in excepted and not is_known(path)]
    faults = [f"{places[path]}: no schema has {path}" for path in unknown]
    faults += [f"json_paths.txt: no code has {path}" for path in excepted - places.keys()]
    print(f"{len(places)} paths, {len(excepted)} of them excepted")
    sys.exit("\n".join(faults) or None)


main()
