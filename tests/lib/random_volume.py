#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Volumes that a backup has to bring back, each the same for its seed. Needs root.

random_volume.py disk SEED FILE     write a disk into the file or device, which keeps its size
random_volume.py files SEED DIR     fill the directory, with 4 MiB of data at most
random_volume.py change SEED PATH   write a little more into either
random_volume.py describe DIR       a line for each file, with all that has to come back
random_volume.py named DIR TEXT     fail unless TEXT names just what cannot come back
"""

import bz2
import errno
import gzip
import hashlib
import io
import lzma
import os
import random
import re
import stat
import struct
import subprocess
import sys
import tarfile
import tempfile
import zipfile

KIB, MIB = 1 << 10, 1 << 20
NAMES = [
    b"disk.img", b"lost+found", b" ", b"-rf", b"a\nb", b"\xff\xfe", "größe".encode(), b"back\\slash",
    b"n" * 255, b"m" * 100, b"._fork", b"PaxHeader", b"GNUSparseFile.0", b"a=b%3D", b"...", b".wh.gone",
]  # fmt: skip
KEPT = [
    b"user.plain", b"user.a=b", b"user.a%3Db", b"user.100%", b"user.\xff \n", b"user." + b"l" * 200,
    b"security.NTACL", b"trusted.overlay.opaque",
]  # fmt: skip
NOT_KEPT = [b"trusted.gfid", b"security.other"]
OWNERS = [0, 107, 1000, 65534, 2097152, 4294967294]
TIMES = [0, 1, 10**9, 1234567890987654321, -86400 * 10**9 + 5, (1 << 33) * 10**9 + 999999999]
NET_RAW = struct.pack("<5I", 0x02000001, 1 << 13, 0, 0, 0)  # struct vfs_cap_data, linux/capability.h


# --- Bytes that look like something else ---


def image_of(data, *options):
    with tempfile.TemporaryDirectory() as folder:
        with open(f"{folder}/raw", "wb") as raw:
            raw.write(data)
        subprocess.run(["qemu-img", "convert", "-f", "raw", *options, "raw", "image"], cwd=folder, check=True)
        with open(f"{folder}/image", "rb") as image:
            return image.read()


def tar_of(data, *names):
    made = io.BytesIO()
    with tarfile.open(fileobj=made, mode="w") as tar:
        for name in names:
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))
    return made.getvalue()


def zip_of(data):
    made = io.BytesIO()
    with zipfile.ZipFile(made, "w") as archive:
        archive.writestr(zipfile.ZipInfo("disk.img"), data)
    return made.getvalue()


def zstd_of(data):
    return subprocess.run(["zstd", "-c"], input=data, capture_output=True, check=True).stdout


LOOKS = [
    lambda data: image_of(data, "-O", "qcow2"),
    zstd_of,
    lambda data: tar_of(data, "disk.img"),
    lambda data: b"<!DOCTYPE html>\n<html><body>" + b"Please log in. " * 9000,
    lambda data: gzip.compress(data, mtime=0),
    lambda data: image_of(data, "-O", "vmdk"),
    lambda data: tar_of(data, "a.img", "b.img"),
    lambda data: b"Only text.\n" * 12000,
    lzma.compress,
    bz2.compress,
    zip_of,
    lambda data: image_of(data, "-O", "vpc"),
    lambda data: b"vhdxfile" + data,
    lambda data: b"LUKS\xba\xbe\0\1" + data,
    lambda data: b"decant-chain 1\n" + data,
    lambda data: zstd_of(zstd_of(gzip.compress(data, mtime=0))),
    lambda data: bytes(446) + struct.pack("<4xB3xII", 0x83, 2048, 1 << 30) + bytes(48) + b"\x55\xaa",  # a larger partition
    lambda data: b"",
    lambda data: data,
]


def write_disk(rand, fd, size, look):
    os.pwrite(fd, LOOKS[look % len(LOOKS)](rand.randbytes(64 * KIB))[:size], 0)
    for _ in range(rand.randrange(4)):
        at = rand.randrange(size // 2, size)
        os.pwrite(fd, rand.randbytes(min(size - at, rand.choice([1, 4096, 70000]))), at)
    if size > MIB and rand.random() < 0.3:  # the footer of a fixed VHD
        os.pwrite(fd, image_of(bytes(512), "-O", "vpc", "-o", "subformat=fixed")[-512:], size - 512)


def make_disk(seed, path):
    with open(path, "r+b") as disk:
        write_disk(random.Random(seed), disk.fileno(), disk.seek(0, os.SEEK_END), seed)
        os.fsync(disk.fileno())


# --- Trees ---


def access_list(rand):
    """linux/posix_acl_xattr.h: owner, a user, group, mask, others."""
    lines = [(1, -1), (2, rand.choice([7, 1234])), (4, -1), (16, -1), (32, -1)]
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", tag, rand.randrange(8), who) for tag, who in lines)


def give_owner(rand, path):
    os.chown(path, rand.choice(OWNERS), rand.choice(OWNERS), follow_symlinks=False)
    if not os.path.islink(path):
        os.chmod(path, rand.choice([0o644, 0o600, 0, rand.randrange(0o10000)]))
    os.utime(path, ns=(0, rand.choice(TIMES)), follow_symlinks=False)


def give_attributes(rand, path):
    mode = os.lstat(path).st_mode
    wanted = {}
    if stat.S_ISREG(mode) or stat.S_ISDIR(mode):
        for name in rand.sample(KEPT, rand.randrange(5)):
            wanted[name] = rand.choice([b"", b"same", b"a\0b\n", rand.randbytes(100)])
    if stat.S_ISREG(mode) and rand.random() < 0.2:
        wanted[b"security.capability"] = NET_RAW
    if not stat.S_ISLNK(mode) and rand.random() < 0.4:
        wanted[b"system.posix_acl_access"] = access_list(rand)
    if stat.S_ISDIR(mode) and rand.random() < 0.4:
        wanted[b"system.posix_acl_default"] = access_list(rand)
    if rand.random() < 0.2:
        wanted[rand.choice(NOT_KEPT)] = b"x"
    for name, value in wanted.items():
        try:
            os.setxattr(path, name, value, follow_symlinks=False)
        except OSError as e:  # a small ext4 has 1 KiB for all of them
            if e.errno != errno.ENOSPC:
                raise


def make_file(rand, path):
    with open(path, "xb") as file:
        shape = rand.randrange(8)
        if shape == 0:  # far larger than its volume, with a hole at either end or at none
            size = rand.choice([40 * MIB, 40 * MIB + 1, 9 << 30])
            file.truncate(size)
            for at in rand.sample([0, 65536, size // 2 + 7, size - 5], rand.randrange(4)):
                os.pwrite(file.fileno(), b"data!", at)
        elif shape == 1:
            file.write(rand.choice(LOOKS[2:5])(rand.randbytes(KIB)))
        else:
            file.write(rand.randbytes(rand.choice([0, 1, 511, 512, 513, 4096, 70001])))


def make_entry(rand, path, folders, others):
    kind = rand.choice(["file"] * 5 + ["folder"] * 3 + ["symlink", "link", "fifo", "char", "block", "socket"])
    nodes = {"fifo": stat.S_IFIFO, "char": stat.S_IFCHR, "block": stat.S_IFBLK, "socket": stat.S_IFSOCK}
    if kind == "folder":
        os.mkdir(path)
        folders.append(path)
        return
    if kind == "link" and others:
        os.link(rand.choice(others), path, follow_symlinks=False)
        return
    if kind == "symlink":
        os.symlink(rand.choice([b"/etc/passwd", b"../..", b"disk.img", b"\xff", b"far/" * 250]), path)
    elif kind in nodes:  # the major number 60 is for local use, and has no driver
        os.mknod(path, nodes[kind] | 0o600, os.makedev(60, rand.choice([0, 255, 70000])))
    else:
        make_file(rand, path)
    others.append(path)


def make_tree(rand, top):
    folders, others = [top], []
    if os.path.isdir(top + b"/lost+found"):
        folders.append(top + b"/lost+found")
        os.mkfifo(top + b"/lost+found/#12")
    for _ in range(rand.choice([0, 1, 5, 30, 30, 30])):
        name = rand.choice(NAMES) if rand.random() < 0.5 else b"f%d" % rand.randrange(1000)
        path = rand.choice([top, folders[-1], rand.choice(folders)]) + b"/" + name
        if not os.path.lexists(path) and len(path) - len(top) < 3000:
            make_entry(rand, path, folders, others)
    for path in others + folders:
        give_owner(rand, path)
        if rand.random() < 0.4 and not stat.S_ISSOCK(os.lstat(path).st_mode):
            give_attributes(rand, path)


def make_image(rand, path, look):
    with open(path, "xb") as file:
        size = rand.choice([1, 1000, 1474560, 2 * MIB + 3, 3 * MIB])
        file.truncate(size)
        write_disk(rand, file.fileno(), size, look)
    give_owner(rand, path)


def make_files(seed, top):
    """By the seed's last digit: 0 to 2, disk.img alone; 3 to 6, a disk.img that is more or less than a disk."""
    rand, image, kind = random.Random(seed), top + b"/disk.img", seed % 10
    if kind <= 4:
        make_image(rand, image, seed)
        give_owner(rand, top)
    if kind == 3:
        os.setxattr(rand.choice([image, top]), b"user.plain", b"kept")
    elif kind == 4:
        with open(top + b"/notes", "xb") as file:
            file.write(b"precious")
    elif kind == 5:
        rand.choice([os.mkdir, os.mkfifo, os.mknod, lambda path: os.symlink(b"/etc/passwd", path)])(image)
    elif kind == 6:
        with open(top + b"/.decant-unpacking", "xb") as file:
            file.write(b"the name of a mark")
    if kind == 4 or kind >= 6:
        make_tree(rand, top)


def change(seed, path):
    rand = random.Random(seed)
    if os.path.isdir(path):
        path += b"/disk.img" if seed % 10 <= 2 else b"/later"
    with open(path, "r+b" if os.path.exists(path) else "xb") as file:
        file.seek(rand.randrange(max(file.seek(0, os.SEEK_END), 1)))
        file.write(b"!")
        file.flush()
        os.fsync(file.fileno())


# --- What is there ---


def walk(top):
    """Each path, relative; but an empty lost+found, which is the file system's."""
    yield b"."
    for folder, folders, files in os.walk(top):
        for name in folders + files:
            path = os.path.join(folder, name)
            if path != top + b"/lost+found" or not stat.S_ISDIR(os.lstat(path).st_mode) or os.listdir(path):
                yield path[len(top) + 1 :]


def digest(path, size):
    """Of the blocks that are not zero, wherever the holes are."""
    found, at = hashlib.sha256(), 0
    with open(path, "rb") as file:
        while at < size:
            try:
                at = os.lseek(file.fileno(), at, os.SEEK_DATA) // 4096 * 4096
            except OSError as e:
                if e.errno != errno.ENXIO:
                    raise
                break
            block = os.pread(file.fileno(), 4096, at)
            if block.strip(b"\0"):
                found.update(b"%d " % at + block)
            at += 4096
    return found.hexdigest()


def attributes(path):
    names = map(os.fsencode, os.listxattr(path, follow_symlinks=False))
    return sorted(name for name in names if name != b"security.selinux" and not name.startswith(b"trusted.SGI_"))


def describe(top):
    first, lines = {}, []
    for name in sorted(walk(top)):
        path = top + b"/" + name
        st = os.lstat(path)
        if stat.S_ISSOCK(st.st_mode):
            continue
        facts = [name, oct(st.st_mode), st.st_uid, st.st_gid, st.st_mtime_ns, st.st_rdev, first.setdefault(st.st_ino, name)]
        if stat.S_ISREG(st.st_mode):
            facts += [st.st_size, digest(path, st.st_size), "dense" if st.st_blocks * 512 > 8 * MIB else ""]
        if stat.S_ISLNK(st.st_mode):
            facts.append(os.readlink(path))
        facts.append([(a, os.getxattr(path, a, follow_symlinks=False)) for a in attributes(path) if a not in NOT_KEPT])
        lines.append(" ".join(map(str, facts)))
    return lines


def check_named(top, text):
    stats = {name: os.lstat(top + b"/" + name) for name in walk(top)}
    inodes = {st.st_ino: name for name, st in stats.items()}
    lost = [a for name in inodes.values() for a in attributes(top + b"/" + name) if a in NOT_KEPT]
    wanted = {"sockets": sum(stat.S_ISSOCK(st.st_mode) for st in stats.values()), "attributes": len(lost)}
    counted = {kind: int(count) for kind, count in re.findall(r"(?:^|; )([a-z. ]+) \((\d+)\): ", text)}
    if counted != {kind: n for kind, n in wanted.items() if n} or (lost and not any(a.decode() in text for a in lost)):
        raise AssertionError(f"left out are {wanted}, and the export says: {text}")


def main(command, *words):
    if command == "describe":
        print(*describe(os.fsencode(words[0])), sep="\n")
    elif command == "named":
        check_named(os.fsencode(words[0]), words[1])
    else:
        {"disk": make_disk, "files": make_files, "change": change}[command](int(words[0]), os.fsencode(words[1]))


if __name__ == "__main__":
    main(*sys.argv[1:])
