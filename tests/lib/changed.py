#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Which tests of a build have changed since they passed: changed.py BUILD LABEL [PASSED ...].

Prints a line for each test with this label: "same NAME" or "changed NAME", and the key of what it is
made of. With arguments of the form NAME=KEY, it notes instead that these have passed.

The linker takes only the objects that a program uses, so a small change leaves most programs as
they are. A key covers the test's command and settings, the programs that it names, and the files
that tests read. A script can read anything, and always counts as changed.
"""

import hashlib
import json
import mmap
import os
import pathlib
import re
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
DATA = ["deploy", "proto", "tests/fuzz/corpus", "tests/lib", "tests/seed", "tests/sim", "tests/unit"]
NOT_DATA = re.compile(r"\.(c|h|cmake|pyc)$|CMakeLists\.txt$|/deploy/docs/(?!contributing/rpc)|/tests/sim/mutants/")
BUILD_ID = re.compile(rb"\x04\0\0\0\x14\0\0\0\x03\0\0\0GNU\0(.{20})", re.DOTALL)


def sum_data() -> str:
    digest = hashlib.sha256()
    for top in DATA:
        for file in sorted([TOP / top, *(TOP / top).rglob("*")]):
            if file.is_file() and not NOT_DATA.search(str(file)):
                digest.update(bytes(file) + file.read_bytes())
    return digest.hexdigest()


def read_build_id(path: str) -> str | None:
    """The linker's hash of a program. None: it is a script, or missing."""
    if not os.path.isfile(path):
        return None
    with open(path, "rb") as file:
        found = BUILD_ID.search(file.read(4096))
    return found[1].hex() if found else None


def find_programs(path: str, build: str) -> list[str]:
    """The programs of the build whose paths are compiled into this one."""
    with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as text:
        named = re.findall(re.escape(build.encode()) + rb"/[\w/.-]+(?=\0)", text)
    return sorted({name.decode() for name in named})


def make_key(test: dict[str, list[str]], build: str, data: str) -> str | None:
    command = test.get("command", [""])
    if not command[0].startswith(build) or not read_build_id(command[0]):
        return None
    programs = [read_build_id(path) for path in command + find_programs(command[0], build)]
    settings = sorted(item for item in os.environ.items() if item[0].startswith(("SIM_", "DECANT_", "EVERY_WAY")))
    return hashlib.sha256(json.dumps([command, test["properties"], programs, settings, data]).encode()).hexdigest()


def main(build: str, label: str, *passed: str) -> None:
    record = pathlib.Path(build, "Testing", "passed.json")
    keys = json.loads(record.read_text()) if record.exists() else {}
    if passed:
        keys.update(item.split("=") for item in passed)
        record.parent.mkdir(exist_ok=True)
        record.write_text(json.dumps(keys))
        return
    listed = subprocess.check_output(["ctest", "--test-dir", build, "-C", "prepared", "-L", f"^{label}$", "--show-only=json-v1"])
    data = sum_data()
    for test in json.loads(listed)["tests"]:
        key = make_key(test, build, data)
        print("same" if key and keys.get(test["name"]) == key else "changed", test["name"], key or "none")


main(*sys.argv[1:])
