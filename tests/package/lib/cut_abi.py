#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""cut_abi.py RELEASED CURRENT: print CURRENT without the members that may be appended. Both are files of abidw.

What is left has to be the released interface. abidiff cannot tell that by itself, as one of the structs that grow is
in the middle of another.
"""

import sys
from xml.etree import ElementTree

# Inner ones first.
GROWING = [
    "dc_source_spec",
    "dc_fill_spec",
    "dc_fill_events",
    "dc_probe_events",
    "dc_agent_config",
    "dc_fill_progress",
    "dc_source_info",
]
SIZE, OFFSET = "size-in-bits", "layout-offset-in-bits"


def definitions(corpus, name):
    return corpus.findall(f".//class-decl[@name='{name}'][@{SIZE}]")


def names(struct):
    return [member[0].get("name") for member in struct.findall("data-member")]


def cut_members(struct, released):
    """Returns the bits that it has grown by."""
    known = names(released)
    if names(struct)[: len(known)] != known:
        sys.exit(f"struct {struct.get('name')} must begin with its released members: {', '.join(known)}")
    for member in struct.findall("data-member")[len(known) :]:
        struct.remove(member)
    grown = int(struct.get(SIZE)) - int(released.get(SIZE))
    struct.set(SIZE, released.get(SIZE))
    return grown


def move_up(struct, after, bits):
    for member in struct.findall("data-member")[names(struct).index(after) + 1 :]:
        member.set(OFFSET, str(int(member.get(OFFSET)) - bits))


def main():
    released, current = (ElementTree.parse(path).getroot() for path in sys.argv[1:])
    grown = {}
    for name in GROWING:
        for struct in definitions(current, name):
            grown[name] = cut_members(struct, definitions(released, name)[0])
            if name == "dc_fill_spec":
                move_up(struct, "source", grown["dc_source_spec"])
    print(ElementTree.tostring(current, encoding="unicode"))


main()
