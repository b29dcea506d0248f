# SPDX-License-Identifier: Apache-2.0
"""Print the medians of perf/fill/published as a table: published_report.py RUNS [CHART.svg]"""

import json
import statistics
import sys
from pathlib import Path
from typing import Any

# The name of each format, and the programs of its peer besides curl and openssl.
FORMATS = {
    "qcow2": ("compressed qcow2", "qemu-img"),
    "gzip": ("raw, gzip", "igzip"),
    "zstd": ("raw, zstd", "zstd"),
    "xz": ("raw, xz in one block", "xz"),
    "bzip2": ("qcow2, bzip2", "lbzip2, qemu-img"),
    "containerdisk": ("containerDisk", "igzip, tar"),
}
WIDTH, LEFT, RIGHT, TOP, BAR, ROW = 640, 140, 170, 34, 13, 34

Runs = list[dict[str, Any]]


def get_median(runs: Runs, tool: str, figure: str = "seconds") -> float:
    """Return 0 if the tool was not measured."""
    return float(statistics.median([run[figure] for run in runs if run["tool"] == tool] or [0]))


def print_table(by_format: dict[str, Runs]) -> None:
    print("| image | peer | Decant, s | peer, s | speed | cores | decoder alone, s | baseline, s |")
    print("| --- " * 8 + "|")
    for name, runs in by_format.items():
        ours, peer = get_median(runs, "decant"), get_median(runs, "peer")
        figures = [ours, peer, peer / ours, get_median(runs, "decant", "cpu") / ours]
        figures += [get_median(runs, "decoder"), get_median(runs, "baseline")]
        cells = [*FORMATS[name], *(f"{figure:.2f}" if figure else "" for figure in figures)]
        print("|", " | ".join(cells), "|")


def draw_chart(by_format: dict[str, Runs]) -> str:
    longest = max(get_median(runs, tool) for runs in by_format.values() for tool in ("decant", "peer"))
    height = TOP + ROW * len(by_format)
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}"',
        ' font-family="sans-serif" font-size="12" fill="#24292f">',
        '<rect width="100%" height="100%" fill="#fff"/>',
        '<text x="8" y="20" font-weight="bold">Seconds to download, verify and write a disk image</text>',
    ]
    for row, (name, runs) in enumerate(by_format.items()):
        title, peer = FORMATS[name]
        y = TOP + ROW * row
        parts.append(f'<text x="{LEFT - 8}" y="{y + BAR + 4}" text-anchor="end">{title}</text>')
        for tool, label, colour in (("decant", "Decant", "#1f6feb"), ("peer", peer, "#9aa4b2")):
            seconds = get_median(runs, tool)
            width = round((WIDTH - LEFT - RIGHT) * seconds / longest)
            parts.append(f'<rect x="{LEFT}" y="{y}" width="{width}" height="{BAR - 1}" fill="{colour}"/>')
            parts.append(f'<text x="{LEFT + width + 5}" y="{y + BAR - 3}">{seconds:.1f} {label}</text>')
            y += BAR
    return "\n".join([*parts, "</svg>", ""])


def main() -> None:
    by_format: dict[str, Runs] = {}
    for run in map(json.loads, Path(sys.argv[1]).read_text().splitlines()):
        by_format.setdefault(run["format"], []).append(run)
    print_table(by_format)
    for chart in sys.argv[2:]:
        Path(chart).write_text(draw_chart(by_format))


if __name__ == "__main__":
    main()
