#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Read a metrics page as Prometheus would.

metrics_page.py [--table PAGE | --part-of-table PAGE] PROGRAM [ARGUMENT...] | - | URL

The page of `test_metrics --page` must come out as it was put in. With --table, it has what the
tables of the manual's PAGE say of the program and of all programs, and no more; with --part-of-table,
only no more.
"""
import math
import re
import subprocess
import sys
import urllib.request

try:
    from prometheus_client.parser import text_string_to_metric_families as parse
except ImportError:
    print("skipped: no python3-prometheus-client")
    sys.exit(77)


def read(args):
    if args[0] == "-":
        return sys.stdin.read()
    if args[0].startswith("http://"):
        with urllib.request.urlopen(args[0], timeout=10) as answer:
            assert answer.headers["Content-Type"] == "text/plain; version=0.0.4; charset=utf-8"
            return answer.read().decode("utf-8")
    return subprocess.run(args, check=True, stdout=subprocess.PIPE).stdout.decode("utf-8")


def check_histogram(family):
    """Each series has rising buckets up to +Inf, which is its count."""
    series = {}
    for s in family.samples:
        rest = {k: v for k, v in s.labels.items() if k != "le"}
        series.setdefault(tuple(sorted(rest.items())), []).append(s)
    for samples in series.values():
        buckets = [s for s in samples if s.name.endswith("_bucket")]
        bounds = [float(s.labels["le"]) for s in buckets]
        counts = [s.value for s in buckets]
        count = [s.value for s in samples if s.name.endswith("_count")]
        assert bounds == sorted(set(bounds)) and math.isinf(bounds[-1]), bounds
        assert counts == sorted(counts) and [counts[-1]] == count, counts


def check(page):
    """Grammar by the parser; families once, samples once, by hand."""
    assert page.endswith("\n")
    families = {}
    for family in parse(page):
        # The parser cuts the end off, as OpenMetrics does; the text format does not.
        name = family.name + ("_total" if family.type == "counter" else "")
        assert name not in families, name
        assert family.documentation and family.type in ("counter", "gauge", "histogram"), family
        keys = [(s.name, tuple(sorted(s.labels.items()))) for s in family.samples]
        assert keys and len(keys) == len(set(keys)), family.name
        if family.type == "histogram":
            check_histogram(family)
        families[name] = family
    return families


def check_hostile(families):
    got = {(s.labels["method"], s.labels["code"]): s.value
           for s in families["test_calls_total"].samples}
    assert got == {
        ('a"b\\c\nd', "\ufffd\ufffd"): 1,
        ("\\", "\\n"): 2**53 - 1,
        ('x",code="y"} 1\nevil 1\n', "{}=,# \u20ac"): 2,
    }, got
    assert families["test_level"].samples[0].value == 1234.567
    assert families["test_calls_total"].documentation == "Calls, with a \\ and a\nline feed."


def is_per_object(name):
    """The controller has these only while there is an object to report."""
    return name.startswith(("decant_backup_", "decant_namespace_", "decant_pvc_", "decant_snapshot_schedule_",
                            "decant_schedule_", "decant_workload_not_ready"))


def program_of(name):
    """decant_node of decant_node_fills; None for what all programs have."""
    if is_per_object(name) or name.startswith(("decant_snapshot_", "decant_workload_")):
        return "decant_controller_"
    found = re.match(r"decant_(controller|node|gateway)_", name)
    return found and found.group()


def check_table(families, manual, whole):
    """Names, types and labels, in any order. Without whole, the page is that of a part of the program."""
    programs = {program_of(name) for name in families}
    assert len(programs - {None}) == 1, programs
    with open(manual, encoding="utf-8") as lines:
        rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines
                if re.match(r"\| (decant|process)_", line)]
    rows = [row for row in rows if program_of(row[0]) in programs]
    rows = [row for row in rows if row[0] in families or not is_per_object(row[0])]
    told = {name: (kind, set(filter(None, labels.split(", ")))) for name, kind, labels, _ in rows}
    got = {name: (f.type, {label for s in f.samples for label in s.labels} - {"le"})
           for name, f in families.items()}
    for name in sorted(set(told) | set(got) if whole else set(got)):
        assert told.get(name) == got.get(name), (name, told.get(name), got.get(name))


def main():
    args = sys.argv[1:]
    table = args[1] if args[0] in ("--table", "--part-of-table") else None
    families = check(read(args[2:] if table else args))
    if table:
        check_table(families, table, whole=args[0] == "--table")
    if "test_calls_total" in families:
        check_hostile(families)
    print(len(families), "families")


main()
