# SPDX-License-Identifier: Apache-2.0
"""What a cluster's processes have used and asked: spent.py DIR begin | end KIND N [FIGURES...] | report.

begin: write it down. end: keep what came on top for each of N claims, beside the figures of many.py.
report: medians of what was kept, a column for each kind.
"""
import collections
import json
import os
import re
import statistics
import subprocess
import sys
import time

TICKS = os.sysconf("SC_CLK_TCK")
COUNTED = re.compile(r"^(apiserver_request_total|etcd_disk_wal_fsync_duration_seconds_count|"
                     r"etcd_requests_total)(?:\{(.*)\})? (\S+)$")
WRITES = ("POST", "PUT", "PATCH", "APPLY", "DELETE")
FIGURES = ("seconds until all are Bound", "claims a second", "p50 s", "p99 s")
LEAST = {"CPU ms for each": 0.1, "requests for each": 0.2}  # what stays below is left out

Tables = dict[str, dict[str, float]]


def cpu_of(pid: int) -> float:
    """Seconds of a process and of those of its children that have ended."""
    with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as text:
        fields = text.read().rpartition(")")[2].split()
    return sum(int(field) for field in fields[11:15]) / TICKS


def read_metrics(text: str, counted: dict[str, float]) -> None:
    for line in text.splitlines():
        found = COUNTED.match(line)
        if not found:
            continue
        label = dict(re.findall(r'(\w+)="([^"]*)"', found[2] or ""))
        name = found[1]
        if name == "apiserver_request_total":
            what = label["resource"] + ("/" + label["subresource"] if label["subresource"] else "")
            name = f"{label['verb'].lower()} {what}"
            if label["verb"] in WRITES and what != "leases":
                counted["all writes, without leases"] += float(found[3])
        elif name == "etcd_requests_total":
            name = f"etcd: {label['operation']}"
        else:
            name = "etcd: fsync of its log"
        counted[name] += float(found[3])


def look(home: str) -> Tables:
    used = {}
    for entry in sorted(os.listdir(f"{home}/run")):
        name, ending = os.path.splitext(entry)
        if ending == ".pid":
            with open(f"{home}/run/{entry}", encoding="ascii") as pid:
                used[name] = cpu_of(int(pid.read().split()[0]))
    counted: dict[str, float] = collections.defaultdict(float)
    read_metrics(subprocess.run(["kubectl", "get", "--raw", "/metrics"], check=True,
                                capture_output=True, text=True).stdout, counted)
    with open(f"{home}/run/etcd.sh", encoding="utf-8") as text:
        url = re.findall(r"advertise-client-urls=(\S+?)['\s]", text.read())[0]
    pki = f"{home}/pki"
    read_metrics(subprocess.run(
        ["curl", "-sS", "--cacert", f"{pki}/etcd-ca.crt", "--cert", f"{pki}/etcd.crt", "--key",
         f"{pki}/etcd.key", url + "/metrics"], check=True, capture_output=True, text=True).stdout,
        counted)
    used = {name: 1000 * seconds for name, seconds in used.items()}
    ours = sum(ms for name, ms in used.items() if name.startswith("decant-"))
    return {"CPU ms for each": {"all": sum(used.values()), "Decant's programs": ours} | used,
            "requests for each": counted}


def begin(home: str) -> None:
    with open(f"{home}/spent-before.json", "w", encoding="utf-8") as text:
        json.dump([look(home), time.monotonic()], text)


def end(home: str, kind: str, n: int, figures: list[float]) -> None:
    with open(f"{home}/spent-before.json", encoding="utf-8") as text:
        before, begun = json.load(text)
    tables = {"time": dict(zip(FIGURES, figures, strict=False))
              | {"seconds until all is over": time.monotonic() - begun}}
    for title, table in look(home).items():
        tables[title] = {name: (value - before[title].get(name, 0)) / n
                         for name, value in table.items()}
    with open(f"{home}/spent.jsonl", "a", encoding="utf-8") as text:
        print(json.dumps([kind, tables]), file=text)


def report(home: str) -> None:
    runs: dict[str, list[Tables]] = collections.defaultdict(list)
    with open(f"{home}/spent.jsonl", encoding="utf-8") as text:
        for kind, tables in map(json.loads, text):
            runs[kind].append(tables)
    every = [run for rounds in runs.values() for run in rounds]
    for title in every[0]:
        print(f"\n| {title} | {' | '.join(runs)} |\n{'| --- ' * (len(runs) + 1)}|")
        for name in dict.fromkeys(name for run in every for name in run[title]):
            row = [statistics.median(run[title].get(name, 0) for run in rounds)
                   for rounds in runs.values()]
            if max(row) >= LEAST.get(title, 0):
                print(f"| {name} | {' | '.join(f'{value:.1f}' for value in row)} |")


def main() -> None:
    match sys.argv[1:]:
        case [home, "begin"]:
            begin(home)
        case [home, "end", kind, n, *figures]:
            end(home, kind, int(n), [float(figure) for figure in figures])
        case [home, "report"]:
            report(home)
        case _:
            sys.exit(__doc__)


main()
