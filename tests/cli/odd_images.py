# SPDX-License-Identifier: Apache-2.0
"""A disk in each format and wrapper that Decant reads from a single file."""

import bz2
import gzip
import hashlib
import io
import lzma
import pathlib
import random
import subprocess
import tarfile
import tempfile
import xmlrpc.client
import zipfile

MIB = 1 << 20


def make_disk(size, version):
    """Their holes differ, so that their images have the same size and different tables."""
    disk = bytearray(random.Random(version).randbytes(size))
    disk[: MIB // 2] = bytes(510) + b"\x55\xaa" + b"a" * (MIB // 2 - 512)
    hole = max(size - 4 * MIB, MIB) + version * MIB
    disk[hole : hole + MIB] = bytes(MIB)
    return bytes(disk)


def convert(disk, *options):
    with tempfile.TemporaryDirectory() as directory:
        raw, image = pathlib.Path(directory, "disk.img"), pathlib.Path(directory, "image")
        raw.write_bytes(disk)
        subprocess.run(["qemu-img", "convert", "-O", *options, raw, image], check=True)
        return image.read_bytes()


def make_tar(files):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    return packed.getvalue()


def make_zip(name, data, method=zipfile.ZIP_STORED):
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", method) as archive:
        archive.writestr(name, data)
    return packed.getvalue()


def make_ova(disk):
    image = convert(disk, "vmdk", "-o", "subformat=streamOptimized")
    descriptor = b'<Envelope><File ovf:href="disk.vmdk" ovf:id="f"/><Disk ovf:fileRef="f"/></Envelope>'
    manifest = f"SHA256(disk.vmdk)= {hashlib.sha256(image).hexdigest()}\n".encode()
    return make_tar({"vm.ovf": descriptor, "vm.mf": manifest, "disk.vmdk": image})


def make_xva(disk):
    objects = [
        {"class": "VBD", "id": "Ref:1", "snapshot": {"VDI": "Ref:2", "type": "Disk"}},
        {"class": "VDI", "id": "Ref:2", "snapshot": {"virtual_size": str(len(disk)), "type": "user"}},
    ]
    text = xmlrpc.client.dumps(({"objects": objects},))
    for unused in ("\n", "<params><param>", "</param></params>", "<string>", "</string>"):
        text = text.replace(unused, "")
    blocks = {f"Ref:2/{at // MIB:08}": disk[at : at + MIB] for at in range(0, len(disk), MIB)}
    return make_tar({"ova.xml": text.encode(), **blocks})


def make_vmdk_tar(disk):
    descriptor = f'# Disk DescriptorFile\nversion=1\ncreateType="vmfs"\nRW {len(disk) // 512} VMFS "vm-flat.vmdk"\n'
    return make_tar({"vm.vmdk": descriptor.encode(), "vm-flat.vmdk": disk})


MAKERS = {
    "raw": bytes,
    "gz": lambda disk: gzip.compress(disk, 0, mtime=0),
    "bz2": bz2.compress,
    "xz": lambda disk: lzma.compress(disk, preset=0),
    "zst": lambda disk: subprocess.check_output(["zstd", "-c"], input=disk),
    "qcow2": lambda disk: convert(disk, "qcow2"),
    "qcow2-far-tables": lambda disk: convert(disk, "qcow2", "-o", "cluster_size=8k"),
    "qcow2-compressed": lambda disk: convert(disk, "qcow2", "-c", "-o", "compression_type=zstd"),
    "vdi": lambda disk: convert(disk, "vdi"),
    "vhd": lambda disk: convert(disk, "vpc", "-o", "force_size=on"),
    "vhd-fixed": lambda disk: convert(disk, "vpc", "-o", "force_size=on,subformat=fixed"),
    "vhdx": lambda disk: convert(disk, "vhdx", "-o", "block_size=1M"),
    "vmdk": lambda disk: convert(disk, "vmdk"),
    "vmdk-stream": lambda disk: convert(disk, "vmdk", "-o", "subformat=streamOptimized"),
    "tar": lambda disk: make_tar({"disk.img": disk}),
    "zip": lambda disk: make_zip("disk.img", disk),
    "ova": make_ova,
    "xva": make_xva,
    "qcow2-in-tar": lambda disk: make_tar({"notes": bytes(MIB), "disk.qcow2": convert(disk, "qcow2")}),
    "vhd-in-zip": lambda disk: make_zip("disk.vhd", MAKERS["vhd"](disk), zipfile.ZIP_DEFLATED),
    "extents-in-tar": make_vmdk_tar,
    "iso-in-zip": lambda disk: make_zip("disk.iso", disk),
    "extracted-tar": lambda disk: make_tar({"disk.img": disk}),
    "extracted-zip": lambda disk: make_zip("disk.img", disk),
    "file": bytes,
    "model": bytes,
}
