#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Power cuts that drop what was not flushed.

power_cuts.py record SOCKET LOG   serve the guest's disks by NBD, and log their requests in one order
power_cuts.py cut LOG SEED        rebuild them in the current folder as each cut leaves them, and check

The power is cut before each flush, and after each success. Each disk has a cache of its own: a
flush of the journals saves nothing of the target. Of a cache, either nothing or a random half of
the requests has reached the disk.
"""

import asyncio
import collections
import os
import pathlib
import random
import struct
import subprocess
import sys
from collections.abc import Iterator
from typing import BinaryIO, NamedTuple

SIZES = {"target": 320 << 20, "journals": 16 << 20, "marks": 1 << 20}
SECTOR = 4096
CONTROLS = ("dd", "tar")
MUST_RESUME = ("raw", "qcow2", "zstd", "upload", "files", "layers", "podfiles")
WRONG_CONTENT = 3
AFTER_CUT = pathlib.Path(__file__).resolve().parent / "lib/after-cut"

# The NBD protocol, doc/proto.md of its project.
READ, WRITE, DISCONNECT, FLUSH, WRITE_ZEROES = 0, 1, 2, 3, 6
OPTION_EXPORT_NAME, OPTION_REPLY, UNSUPPORTED, SIMPLE_REPLY = 1, 0x3E889045565A9, 1 << 31 | 1, 0x67446698
FIXED_NEWSTYLE_NO_ZEROES, CAN_FLUSH_AND_ZERO = 0b11, 0b1000101
LOGGED = struct.Struct("9pHQI")


class Request(NamedTuple):
    disk: str
    command: int
    offset: int
    length: int
    data: bytes

    def apply(self, sectors: dict[int, bytes]) -> None:
        """Sectors of zeros are left out."""
        for at in range(0, self.length, SECTOR):
            sectors.pop(self.offset + at, None)
            if (sector := self.data[at:at + SECTOR]).strip(b"\0"):
                sectors[self.offset + at] = sector


async def receive(reader: asyncio.StreamReader, layout: str) -> tuple:
    return struct.unpack(layout, await reader.readexactly(struct.calcsize(layout)))


async def negotiate(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> str:
    writer.write(struct.pack("!8s8sH", b"NBDMAGIC", b"IHAVEOPT", FIXED_NEWSTYLE_NO_ZEROES))
    await receive(reader, "!I")
    while True:
        option, length = await receive(reader, "!8xII")
        value = await reader.readexactly(length)
        if option == OPTION_EXPORT_NAME:
            writer.write(struct.pack("!QH", SIZES[value.decode()], CAN_FLUSH_AND_ZERO))
            return value.decode()
        writer.write(struct.pack("!QIII", OPTION_REPLY, option, UNSUPPORTED, 0))


async def serve_disk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, log: BinaryIO) -> None:
    disk, sectors = await negotiate(reader, writer), {}
    while True:
        command, cookie, offset, length = await receive(reader, "!6xHQQI")
        if command == DISCONNECT:
            return
        answer = b""
        if command == READ:  # QEMU itself reads less than a sector
            skipped = offset % SECTOR
            whole = b"".join(sectors.get(at, bytes(SECTOR)) for at in range(offset - skipped, offset + length, SECTOR))
            answer = whole[skipped:skipped + length]
        else:
            data = await reader.readexactly(length) if command == WRITE else b""
            Request(disk, command, offset, length, data).apply(sectors)
            log.write(LOGGED.pack(disk.encode(), command, offset, length) + data)
        writer.write(struct.pack("!IIQ", SIMPLE_REPLY, 0, cookie) + answer)


async def record(socket: str, path: str) -> None:
    with open(path, "wb", buffering=0) as log:
        server = await asyncio.start_unix_server(lambda reader, writer: serve_disk(reader, writer, log), socket)
        await server.serve_forever()


def read_log(path: str) -> Iterator[Request]:
    with open(path, "rb") as log:
        while head := log.read(LOGGED.size):
            disk, command, offset, length = LOGGED.unpack(head)
            yield Request(disk.decode(), command, offset, length, log.read(length if command == WRITE else 0))


class Disk:
    def __init__(self, name: str) -> None:
        self.name = name
        self.durable: dict[int, bytes] = {}
        self.cache: list[Request] = []

    def flush(self) -> None:
        for request in self.cache:
            request.apply(self.durable)
        self.cache.clear()

    def write_image(self, luck: float) -> None:
        sectors = dict(self.durable)
        for request in self.cache:
            if random.random() < luck:
                request.apply(sectors)
        image = pathlib.Path(f"{self.name}.disk")
        image.unlink(missing_ok=True)  # the last check's loop device may still write to it
        with image.open("wb") as file:
            file.truncate(SIZES[self.name])
            for at, sector in sectors.items():
                os.pwrite(file.fileno(), sector, at)


def check_cut(disks: list[Disk], fill: str, when: str, counts: collections.Counter) -> None:
    is_control = fill.startswith(CONTROLS)
    for luck in (0, 0.5) if any(disk.cache for disk in disks) else (0,):
        for disk in disks:
            disk.write_image(luck)
        done = subprocess.run(["unshare", "--mount", AFTER_CUT, fill, when], capture_output=True, text=True, timeout=600)
        counts.update(cuts=1, resumed=int("resumed" in done.stdout), lost=int(done.returncode == WRONG_CONTENT))
        if done.returncode != 0 and not (is_control and done.returncode == WRONG_CONTENT):
            counts.update(failed=1)
            print(f"wrong: {fill}, cut {counts['cuts']}, {when} the fill: {done.stderr[-1000:]}")


def is_cut_midway(fill: str) -> bool:
    """The host has the file system behind a share, where no client could go on."""
    return fill.count("-") == 1 and not fill.startswith(CONTROLS)


def judge(fill: str, counts: collections.Counter) -> bool:
    print(f"{fill}: {counts['cuts']} cuts, {counts['resumed']} resumed, {counts['lost']} lost data", flush=True)
    if fill.startswith(CONTROLS) and not counts["lost"]:
        print(f"wrong: {fill} flushes nothing, and has to lose data")
        return False
    if is_cut_midway(fill) and fill.startswith(MUST_RESUME) and not counts["resumed"]:
        print(f"wrong: {fill} has never resumed")
        return False
    return not counts["failed"]


def cut(path: str) -> bool:
    disks = {name: Disk(name) for name in ("target", "journals")}
    fill, counts, verdicts = "", collections.Counter(), []
    for request in read_log(path):
        if request.disk == "marks":
            if request.data.startswith(b"begin "):
                fill, counts = request.data.split()[1].decode(), collections.Counter()
            elif request.data.startswith(b"end "):
                check_cut(list(disks.values()), fill, "after", counts)
                verdicts.append(judge(fill, counts))
                fill = ""
        elif request.command != FLUSH:
            disks[request.disk].cache.append(request)
        else:
            if is_cut_midway(fill):
                check_cut(list(disks.values()), fill, "during", counts)
            disks[request.disk].flush()
    return bool(verdicts) and all(verdicts)


if __name__ == "__main__":
    if sys.argv[1] == "record":
        asyncio.run(record(*sys.argv[2:]))
    else:
        random.seed(sys.argv[3])
        sys.exit(0 if cut(sys.argv[2]) else 1)
