# SPDX-License-Identifier: Apache-2.0
"""The rounds of ./roundtrip, which gives it: ROUNDTRIP_AGENT URL BUCKET-FOLDER DEVICE LARGER-DEVICE DIRECTORY."""

import difflib
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
import random_volume  # noqa: E402

PROGRAM, URL = sys.argv[1:3]
BUCKET, FROM_DEVICE, TO_DEVICE, TOP = map(Path, sys.argv[3:])
FROM_DIR, TO_DIR = TOP / "from", TOP / "to"
FROM_BYTES, TO_BYTES = 3 << 20, 4 << 20
MANIFESTS = Path("manifests.yaml")


def run_agent(*words):
    done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, errors="replace", timeout=600, check=False)
    assert done.returncode == 0, f"{words[0]}: {done.stdout}{done.stderr}"


def store(volume, folder, **more):
    run_agent("store", volume, json.dumps({"s3": {"url": f"{URL}/{folder}"}, **more}), MANIFESTS)


def overwrite(device, data):
    with open(device, "r+b") as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())


def make_empty(folder, lost_found):
    subprocess.run(["rm", "-rf", folder], check=True)
    (folder / "lost+found" if lost_found else folder).mkdir(parents=True)


def recover(to, *name):
    """Into a volume as a driver makes it: full of garbage, or with an empty lost+found."""
    if to == TO_DEVICE:
        overwrite(to, b"\xa5" * TO_BYTES)
    else:
        make_empty(to, lost_found=True)
    run_agent("recover", MANIFESTS, to, *name)


def check_files(wanted):
    found = random_volume.describe(bytes(TO_DIR))
    assert found == wanted, "\n".join(difflib.unified_diff(wanted, found, "was", "is", n=0, lineterm=""))


def comes_back(volume):
    if volume == FROM_DEVICE:
        recover(TO_DEVICE)
        assert TO_DEVICE.read_bytes() == volume.read_bytes().ljust(TO_BYTES, b"\0"), "other bytes"
        return
    recover(TO_DIR)
    check_files(random_volume.describe(bytes(volume)))
    random_volume.check_named(bytes(volume), "".join(re.findall("^# Left out of data: (.*)", MANIFESTS.read_text())))


def go_round(seed, volume):
    """All go into a bucket; then, in turn, on to a chain, to a download, or nowhere."""
    name, packing = f"{volume.name}-{seed}", "gzip" if seed % 4 == 3 else "zstd"
    store(volume, f"{name}/first", format=packing)
    comes_back(volume)
    is_disk = "contentType: kubevirt" in MANIFESTS.read_text()
    if seed % 3 == 0:
        random_volume.change(seed, bytes(volume))
        store(volume, f"{name}/second", format=packing, changesSince="first")
        comes_back(volume)
    elif seed % 3 == 1:
        run_agent("download", volume, BUCKET / f"{name}.file", f"{URL}/{name}.file", MANIFESTS)
        comes_back(volume)
    return is_disk


def random_disk(seed):
    overwrite(FROM_DEVICE, bytes(FROM_BYTES))
    random_volume.make_disk(seed, FROM_DEVICE)
    go_round(seed, FROM_DEVICE)


def random_files(seed):
    make_empty(FROM_DIR, lost_found=seed % 7 < 3)
    random_volume.make_files(seed, bytes(FROM_DIR))
    assert go_round(seed, FROM_DIR) or seed % 10 > 2, "a disk.img alone is exported as a disk"


def other_source(edit):
    """A source that is not what was recorded is refused."""
    old, new, words = edit
    store(FROM_DEVICE, f"other-{new.split(':')[0]}")
    MANIFESTS.write_text(MANIFESTS.read_text().replace(old, new))
    said = "it is not refused"
    try:
        recover(TO_DEVICE)
    except AssertionError as refusal:
        said = str(refusal)
    assert words in said, said


def images_among_files(looks):
    """Without `exact`, as in the manifests of version 0.1.0: a tar with disks in it is still an archive of files."""
    make_empty(FROM_DIR, lost_found=False)
    for look in looks:
        (FROM_DIR / f"{look}.img").write_bytes(random_volume.LOOKS[look](bytes(range(256)) * 256)[:200000])
    store(FROM_DIR, "images" + "-".join(map(str, looks)))
    MANIFESTS.write_text(MANIFESTS.read_text().replace("  exact:\n    compression: zstd\n", ""))
    assert "exact" not in MANIFESTS.read_text()
    comes_back(FROM_DIR)


def released_backup(day):
    """Unchanged but for the address, and with the lines that the manual adds for a look-alike and a named pipe."""
    data = HERE / "backups-0.1.0"
    shutil.copytree(data / day, BUCKET / day)
    stored = re.sub(r"https://[\d.:]+/backups", URL, (data / day / "manifests.yaml").read_text())
    for digest, name in map(str.split, (data / f"{day}.sums").read_text().splitlines()):
        more = "\n  exact: {compression: zstd}" if name == "looks" else ""
        MANIFESTS.write_text(stored.replace("contentType: kubevirt", "contentType: kubevirt" + more))
        recover(TO_DEVICE, name)
        assert hashlib.sha256(TO_DEVICE.read_bytes()[:FROM_BYTES]).hexdigest() == digest, f"{name} has other bytes"
    more = "\n  deviceNodes: create" if day == "tuesday" else ""
    MANIFESTS.write_text(stored.replace("contentType: archive", "contentType: archive" + more))
    recover(TO_DIR, "files")
    check_files((data / f"{day}.files").read_text().splitlines())


def main():
    seeds, failures = [int(word) for word in os.environ.get("SEEDS", "").split()], 0
    edits = [("compression: zstd", "compression: gzip", "does not match the specified compression"), ("size: 3145728", "size: 3145727", "exact.size")]
    for test, cases in [
        (random_disk, seeds or range(len(random_volume.LOOKS))),
        (random_files, seeds or range(60)),
        (other_source, edits),
        (images_among_files, [[-1], [0], [1], [5], [16], [0, 5]]),
        (released_backup, ["monday", "tuesday"]),
    ]:
        for case in cases:
            try:
                test(case)
            except AssertionError as failure:
                print(f"{test.__name__}({case}): {failure}", flush=True)
                failures += 1
    return 1 if failures else 0


sys.exit(main())
