# SPDX-License-Identifier: Apache-2.0
"""The table of a chart's values, from values.yaml, in the chart's README.md: values.py CHART [--write]

Each value has a comment: behind it, or in the lines right above it. Without --write the page is only
compared, and schema and values.yaml are: each has what the other has.
"""
import json
import pathlib
import re
import sys

import yaml

BEGIN, END = "<!-- values: made by tests/package/lib/values.py -->\n", "<!-- end of values -->\n"
LINE = re.compile(r"^( *)(\w+):(?: +(.*?))?(?: +# (.*))?$")


def rows(text: str) -> list[tuple[str, str, str]]:
    """Path, default as YAML, description of each value; groups are not values."""
    found: list[tuple[str, str, str]] = []
    above: list[str] = []
    path: list[str] = []
    for line in text.splitlines():
        if line.lstrip().startswith("# "):
            above.append(line.strip()[2:])
            continue
        entry = LINE.match(line)
        if entry:
            indent, name, default, behind = entry.groups()
            path = path[: len(indent) // 2] + [name]
            found.append((".".join(path), default or "", behind or " ".join(above)))
        elif line.startswith("  - ") and found:  # a list in lines of its own
            name, default, said = found[-1]
            found[-1] = (name, f"[{line[4:]}]" if not default else default[:-1] + f", {line[4:]}]", said)
        above = []
    return [row for row in found if row[1]]


def table(text: str) -> str:
    """A value that several components have, with the same default and description, gets one row."""
    merged: dict[tuple[str, str, str], list[str]] = {}
    for name, default, said in rows(text):
        merged.setdefault((name.partition(".")[2] or name, default, said), []).append(f"`{name}`")
    lines = ["| value | default | |", "| --- | --- | --- |"]
    lines += [f"| {', '.join(names)} | `{default}` | {said} |" for (_, default, said), names in merged.items()]
    return "\n".join(lines) + "\n"


def paths(values: dict, at: str = "") -> set[str]:
    """Of all values that are no groups: {} and [] are values."""
    found: set[str] = set()
    for key, value in values.items():
        found |= paths(value, f"{at}{key}.") if isinstance(value, dict) and value else {at + key}
    return found


def known(schema: dict, at: str = "") -> set[str]:
    found: set[str] = set()
    for key, value in schema.get("properties", {}).items():
        found |= known(value, f"{at}{key}.") if value.get("properties") else {at + key}
    return found


def main() -> None:
    chart = pathlib.Path(sys.argv[1])
    text = (chart / "values.yaml").read_text(encoding="utf-8")
    page = chart / "README.md"
    head, rest = page.read_text(encoding="utf-8").split(BEGIN)
    old, tail = rest.split(END)
    if "--write" in sys.argv:
        page.write_text(head + BEGIN + table(text) + END + tail, encoding="utf-8")
        old = table(text)
    values = paths(yaml.safe_load(text))
    schema = known(json.loads((chart / "values.schema.json").read_text(encoding="utf-8")))
    # Helm itself hands these to the charts of the kinds.
    schema -= {"crds.global", "catalogue.global", "cdi.global", "protection.global", "vmexport.global"}
    # These must have no default: see Chart.yaml.
    schema = {name.split(".")[0] if name in ("catalogue.enabled", "protection.enabled") else name for name in schema}
    bad = [f"{name} has no description" for name, _, said in rows(text) if not said]
    bad += [f"{name} is not read from values.yaml" for name in sorted(values ^ {row[0] for row in rows(text)})]
    bad += [f"{name}: values.yaml or values.schema.json does not have it" for name in sorted(values ^ schema)]
    if old != table(text):
        bad.append(f"{page} is not what values.yaml says: run tests/package/lib/values.py {chart} --write")
    if bad:
        sys.exit("\n".join(bad))


main()
