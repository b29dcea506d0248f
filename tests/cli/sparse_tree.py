#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Creates a directory with sparse files whose paths do not fit a ustar header: sparse_tree.py DIR.

backups-0.6.0 is a backup of this tree, so it must not change.
"""
import os
import sys

LONG = "é".encode() * 60
DEEP = b"/".join([b"directory-" * 7] * 5)
SPARSE = [
    LONG + b"-orders.db",  # These two differ only where a ustar header cuts them.
    LONG + b"-users.db",
    DEEP + "/é/notes".encode(),
    DEEP + b"/ascii",
    LONG + b"/" + LONG + b"/GNUSparseFile.0/not-a-placeholder",
    b"\xff" * 200 + b" not UTF-8. ",
    "é".encode(),
]


def write(path, offset):
    os.makedirs(os.path.dirname(path) or b".", exist_ok=True)
    with open(path, "wb") as file:
        file.seek(offset)
        file.write(path)


os.mkdir(sys.argv[1])
os.chdir(sys.argv[1])
for path in SPARSE:
    write(path, 1 << 20)
# A restore under the shortened name overwrites this file.
write(b"/".join([b"directory-" * 7] * 3) + b"/notes", 0)
os.link(SPARSE[0], LONG + b"-same-orders.db")
os.link(SPARSE[1], "ü-link".encode())
os.symlink(SPARSE[2], b"symlink")
