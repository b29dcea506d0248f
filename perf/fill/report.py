#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Medians of a measurement, as Markdown and as a plot: perf/fill/report.py RUNS.jsonl OUT-DIR

RUNS.jsonl: an object a run, with way (http, https; "" for the device alone), format, method,
seconds, cpu, memory. Writes OUT-DIR/results.md and OUT-DIR/results.svg. What is ours is the
method whose name begins with "decant"; "curl to null", "fio" and "sha256" are limits, not peers.
"""
import html
import json
import os
import statistics
import sys

ALONE = {
    "fio": "The device alone (fio writes the data; the rest is zeroed, and all flushed)",
    "sha256": "Hashing alone (openssl, on one core)",
}
LIMITS = ("curl to null", *ALONE)
ORDER = (
    "raw",
    "qcow2",
    "qcow2, compressed",
    "vmdk",
    "vmdk, compressed",
    "vdi",
    "vhd",
    "vhd, fixed",
    "vhdx",
    "gzip",
    "zstd",
    "xz",
)
MIB = 1 << 20


def read(path):
    """{(way, format, method): [run, ...]}, in the order of the file."""
    groups = {}
    with open(path) as f:
        for line in f:
            run = json.loads(line)
            groups.setdefault((run["way"], run["format"], run["method"]), []).append(run)
    return groups


def median(runs, what):
    return statistics.median(run[what] for run in runs)


def is_peer(method):
    return method not in LIMITS and not method.startswith("decant")


def best_peer(groups, way, image):
    peers = [median(runs, "seconds") for (w, i, m), runs in groups.items()
             if (w, i) == (way, image) and is_peer(m)]
    return min(peers, default=None)


def formats_of(groups, way):
    there = {i for (w, i, m) in groups if w == way and i}
    return [i for i in ORDER if i in there]


def table(groups, way):
    rows = ["| image | how | seconds | min .. max | of the best peer | CPU s | peak MiB |",
            "| --- | --- | --- | --- | --- | --- | --- |"]
    for image in formats_of(groups, way):
        best = best_peer(groups, way, image)
        for (w, i, method), runs in groups.items():
            if (w, i) != (way, image):
                continue
            seconds = [run["seconds"] for run in runs]
            middle = median(runs, "seconds")
            ratio = f"{middle / best:.2f}" if best and method not in LIMITS else ""
            name = method.replace("|", "\\|")  # a column ends at a bare one
            name = f"**{name}**" if method.startswith("decant") else name
            rows.append(f"| {image} | {name} | {middle:.2f} | "
                        f"{min(seconds):.2f} .. {max(seconds):.2f} | {ratio} | "
                        f"{median(runs, 'cpu'):.2f} | {median(runs, 'memory') / MIB:.0f} |")
    return rows


def markdown(groups, about):
    lines = [about, ""]
    for way in ("http", "https"):
        if formats_of(groups, way):
            lines += [f"Over {way}:", ""] + table(groups, way) + [""]
    for (_, _, method), runs in groups.items():
        if method in ALONE:
            seconds = [run["seconds"] for run in runs]
            lines += [f"{ALONE[method]}: "
                      f"{median(runs, 'seconds'):.2f} s "
                      f"({min(seconds):.2f} .. {max(seconds):.2f}).", ""]
    return "\n".join(lines)


COLOURS = {"ours": "#1f6feb", "peer": "#9aa4b2", "limit": "#d9dee5"}
WIDTH, LEFT, RIGHT, ROW, GAP, TOP = 860, 250, 70, 16, 16, 56


def bars_of(groups, way):
    """Headings and bars, from top to bottom: (text, None) or (method, runs)."""
    for image in formats_of(groups, way):
        yield image, None
        for (w, i, method), runs in groups.items():
            if (w, i) == (way, image):
                yield method, runs


def kind(method):
    return "ours" if method.startswith("decant") else "peer" if is_peer(method) else "limit"


def svg(groups, about):
    ways = [way for way in ("http", "https") if formats_of(groups, way)]
    longest = max(median(runs, "seconds") for runs in groups.values())
    scale = (WIDTH - LEFT - RIGHT) / longest
    body, y = [], TOP
    for way in ways:
        body.append(f'<text x="8" y="{y}" class="h">over {way}</text>')
        y += GAP // 2
        for name, runs in bars_of(groups, way):
            if runs is None:
                y += GAP
                body.append(f'<text x="8" y="{y}" class="f">{html.escape(name)}</text>')
                y += 4
                continue
            seconds = median(runs, "seconds")
            body.append(f'<text x="{LEFT - 6}" y="{y + 12}" class="m">{html.escape(name)}</text>'
                        f'<rect x="{LEFT}" y="{y + 2}" width="{max(seconds * scale, 1):.1f}" '
                        f'height="{ROW - 4}" fill="{COLOURS[kind(name)]}"/>'
                        f'<text x="{LEFT + seconds * scale + 5:.1f}" y="{y + 12}">'
                        f'{seconds:.2f} s</text>')
            y += ROW
        y += 2 * GAP
    style = ("text{font:12px sans-serif;fill:#24292f}.h{font-size:15px;font-weight:bold}"
             ".f{font-weight:bold}.m{text-anchor:end}")
    return (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{y}" '
            f'viewBox="0 0 {WIDTH} {y}"><style>{style}</style>'
            f'<rect width="100%" height="100%" fill="#fff"/>'
            f'<text x="8" y="22" class="h">Seconds until everything is on the device</text>'
            f'<text x="8" y="38">{html.escape(about)}</text>' + "\n".join(body) + "</svg>\n")


def main():
    runs, out = sys.argv[1], sys.argv[2]
    about = os.environ.get("ABOUT", "")
    groups = read(runs)
    with open(os.path.join(out, "results.md"), "w") as f:
        f.write(markdown(groups, about))
    with open(os.path.join(out, "results.svg"), "w") as f:
        f.write(svg(groups, about))


if __name__ == "__main__":
    main()
