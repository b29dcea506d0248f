// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/claim_size.c - estimates file system overhead. It is at most 6 % except on small
 * volumes, where mkfs.ext4 creates a relatively large journal and, below 512 MiB, four times as
 * many inodes (mke2fs.conf(5), "small"; ext2fs_default_journal_size()).
 */
#include "base/volume/claim_size.h"

#include "base/num.h"

#define OVERHEAD_PERCENT 6u

/*
 * ext4 overhead on volumes of at least `from` MiB: `fixed` MiB (the journal, plus 1 MiB for
 * disk.img's extent tree) and a percentage. Each row is the worse case of 1 KiB blocks and the
 * 4 KiB blocks used on disks with 4 KiB sectors.
 */
static const struct ext4_size {
    unsigned from, fixed, percent;
} small_sizes[] = {{0, 2, 11}, {8, 5, 11}, {128, 17, 9}, {512, 17, 4}, {1024, 33, 4}};

#define LARGE_MIB 2048u /* From this size up, the overhead is at most 6 %. */

/*
 * mkfs.xfs requires at least 300 MiB. Below LARGE_MIB its overhead is 80 to 110 MiB, mostly for
 * the log (measured with xfsprogs 6.1, from the available space in df).
 */
#define XFS_MIN_MIB      300u
#define XFS_OVERHEAD_MIB 112u
#define XFS_INODE_BYTES  512u

/* Returns n * part / whole, rounded up, or UINT64_MAX on overflow. */
static uint64_t scale_up(uint64_t n, uint64_t part, uint64_t whole)
{
    unsigned __int128 r = ((unsigned __int128)n * part + whole - 1) / whole;

    return r > UINT64_MAX ? UINT64_MAX : (uint64_t)r;
}

static uint64_t round_up_to_mib(uint64_t n)
{
    return n > UINT64_MAX - DC_MIB ? UINT64_MAX : dc_align_up(n, DC_MIB);
}

uint64_t dc_claim_min_bytes(uint64_t disk, bool block)
{
    uint64_t bytes = round_up_to_mib(disk);

    return block ? bytes : round_up_to_mib(scale_up(bytes, 100, 100 - OVERHEAD_PERCENT));
}

static uint64_t get_disk_mib_in_ext4(const struct ext4_size *s, uint64_t mib)
{
    uint64_t left = mib * (100 - s->percent) / 100;

    return left > s->fixed ? left - s->fixed : 0;
}

/*
 * Returns the ext4 size needed for a disk. Searches from large to small, so that the disk still
 * fits if the CSI driver rounds the volume up to a size with more overhead.
 */
static uint64_t find_ext4_mib(uint64_t disk_mib)
{
    uint64_t enough = LARGE_MIB;

    for (size_t i = DC_LEN(small_sizes); i-- > 0;) {
        const struct ext4_size *s = &small_sizes[i];

        if (get_disk_mib_in_ext4(s, s->from) < disk_mib)
            return DC_MIN(enough, scale_up(disk_mib + s->fixed, 100, 100 - s->percent));
        enough = s->from;
    }
    return enough;
}

uint64_t dc_claim_needed_bytes(uint64_t disk, bool block)
{
    uint64_t least = dc_claim_min_bytes(disk, block);

    if (block || disk == 0 || least >= LARGE_MIB * DC_MIB)
        return least;
    return DC_MAX(least, find_ext4_mib(round_up_to_mib(disk) / DC_MIB) * DC_MIB);
}

uint64_t dc_claim_needed_in_xfs(uint64_t disk)
{
    uint64_t least = dc_claim_min_bytes(disk, false);

    if (disk == 0 || least >= LARGE_MIB * DC_MIB)
        return least;
    return DC_MAX(
        least, DC_MAX(XFS_MIN_MIB, round_up_to_mib(disk) / DC_MIB + XFS_OVERHEAD_MIB) * DC_MIB);
}

uint64_t dc_claim_disk_bytes(uint64_t capacity)
{
    unsigned __int128 left = (unsigned __int128)capacity * (100 - OVERHEAD_PERCENT) / 100;

    return dc_align_down((uint64_t)left, DC_MIB);
}

bool dc_claim_fit_disk(json_t *claim, int64_t disk)
{
    json_t *requests = dc_json_at(claim, "spec.resources.requests");

    if (!dc_json_text_is(claim, "kind", "PersistentVolumeClaim") || disk <= 0 ||
        (uint64_t)disk <= dc_json_quantity(requests, "storage"))
        return true;
    if (!dc_json_text_is(claim, "spec.volumeMode", "Block"))
        disk = (int64_t)dc_claim_needed_bytes((uint64_t)disk, false);
    return dc_json_put(requests, "storage", json_sprintf("%lld", (long long)disk));
}

/*
 * Allow 16 KiB per file, because mke2fs creates one inode per 16 KiB. This also covers each
 * file's partial last block and each directory's block.
 */
uint64_t dc_claim_room_for_files(uint64_t bytes, uint64_t files)
{
    uint64_t more = 0;

    if (!dc_mul(files, 16 * DC_KIB, &more) || !dc_add(bytes, more, &bytes))
        return UINT64_MAX;
    return bytes;
}

uint64_t dc_claim_needed_for_files(uint64_t bytes, uint64_t files)
{
    return dc_claim_needed_bytes(dc_claim_room_for_files(bytes, files), false);
}

/* Larger file systems get fewer inodes for their size: see mke2fs.conf(5). */
static const struct {
    uint64_t from, bytes_per_inode;
} ext4_types[] = {{16384 * DC_GIB, 64 * DC_KIB},
                  {4096 * DC_GIB, 32 * DC_KIB},
                  {512 * DC_MIB, 16 * DC_KIB},
                  {3 * DC_MIB, 4 * DC_KIB}};

uint64_t dc_claim_count_ext4_inodes(uint64_t size)
{
    size_t i = 0;

    while (i + 1 < DC_LEN(ext4_types) && size < ext4_types[i].from)
        i++;
    return size / ext4_types[i].bytes_per_inode;
}

/* Returns the size from which on every new ext4 has this many inodes. */
static uint64_t find_ext4_bytes_for_inodes(uint64_t inodes)
{
    size_t i = 0;

    while (i + 1 < DC_LEN(ext4_types) &&
           inodes <= dc_claim_count_ext4_inodes(ext4_types[i].from))
        i++;
    const uint64_t bytes = scale_up(inodes, ext4_types[i].bytes_per_inode, 1);

    return round_up_to_mib(DC_MAX(bytes, ext4_types[i].from));
}

uint64_t dc_claim_fit_files(uint64_t request, uint64_t bytes, uint64_t inodes)
{
    /* mke2fs reserves some inodes, and rounds the number in each block group down. */
    const uint64_t with_spares = scale_up(DC_MIN(inodes, UINT32_MAX) + 32, 65, 64);
    uint64_t in_xfs = UINT64_MAX, size = DC_MAX(request, dc_claim_needed_bytes(bytes, false));

    if (inodes > 0)
        size = DC_MAX(size, find_ext4_bytes_for_inodes(with_spares));
    /* A driver that uses XFS has to round a smaller request up, or refuse it. */
    if (size < XFS_MIN_MIB * DC_MIB)
        return size;
    if (!dc_add(bytes, scale_up(inodes, XFS_INODE_BYTES, 1), &in_xfs))
        return UINT64_MAX;
    return DC_MAX(size, dc_claim_needed_in_xfs(in_xfs));
}
