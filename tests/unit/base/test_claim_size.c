// SPDX-License-Identifier: Apache-2.0
/* The PVC size that a disk needs, and the largest disk that fits into a PVC. */
#include "base/num.h"
#include "base/volume/claim_size.h"
#include "lib/test.h"

TEST(pvc_size_follows_the_disk_size)
{
    static const struct {
        uint64_t disk, block, least, needed;
    } rows[] = {
        {0, 0, 0, 0},
        {1, DC_MIB, 2 * DC_MIB, 4 * DC_MIB},
        {8 * DC_MIB, 8 * DC_MIB, 9 * DC_MIB, 15 * DC_MIB},
        {16 * DC_MIB, 16 * DC_MIB, 18 * DC_MIB, 24 * DC_MIB},
        {24 * DC_MIB, 24 * DC_MIB, 26 * DC_MIB, 33 * DC_MIB},
        {47 * DC_MIB, 47 * DC_MIB, 50 * DC_MIB, 59 * DC_MIB}, /* 47 / 0.94 is 50 exactly */
        {DC_GIB, DC_GIB, 1090 * DC_MIB, 1102 * DC_MIB},
        {10 * DC_GIB, 10 * DC_GIB, 10894 * DC_MIB, 10894 * DC_MIB},
        {UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX},
        {UINT64_MAX / 2, UINT64_MAX / 2 + 1, 9812097911548280832ull, 9812097911548280832ull},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        assert_int_equal(dc_claim_needed_bytes(rows[i].disk, true), rows[i].block);
        assert_int_equal(dc_claim_min_bytes(rows[i].disk, true), rows[i].block);
        assert_int_equal(dc_claim_min_bytes(rows[i].disk, false), rows[i].least);
        assert_int_equal(dc_claim_needed_bytes(rows[i].disk, false), rows[i].needed);
    }
}

/*
 * KiB that df shows as available in a new ext4, by the MiB of its volume and the KiB of its blocks (e2fsprogs 1.47,
 * Linux 6).
 */
TEST(disk_fits_into_a_new_ext4)
{
    static const struct {
        uint64_t volume_mib, with_1, with_4;
    } rows[] = {
        {5, 3616, 4660},          {8, 6411, 3384},          {16, 13732, 10896},
        {20, 17426, 14648},       {31, 27332, 24980},       {32, 25175, 25920},
        {48, 39942, 40944},       {64, 54713, 55968},       {100, 88270, 89768},
        {200, 182189, 171272},    {255, 234457, 222892},    {256, 231320, 223832},
        {511, 475843, 462876},    {512, 488392, 488392},    {1000, 972623, 972623},
        {1024, 980372, 980372},   {1100, 1056768, 1056768}, {2000, 1960673, 1960673},
        {2048, 1976145, 1976145}, {4096, 4030156, 4030156},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        uint64_t bytes = DC_MIN(rows[i].with_1, rows[i].with_4) * DC_KIB;
        uint64_t disk = 0;

        while (dc_claim_needed_bytes(disk + DC_MIB, false) <= rows[i].volume_mib * DC_MIB)
            disk += DC_MIB;
        /* disk.img also needs space for its extent tree. */
        assert_true(disk <= bytes - DC_MIB - bytes / 1024);
        assert_true(disk > 0 && disk + 3 * DC_MIB + bytes / 40 >= bytes);
    }
}

/* This also holds if the driver rounds the size up. */
TEST(requested_pvc_size_holds_the_disk)
{
    for (uint64_t disk = DC_MIB; disk < 4 * DC_GIB; disk += DC_MIB) {
        uint64_t claim = dc_claim_needed_bytes(disk, false);

        assert_true(dc_claim_disk_bytes(claim) >= disk);
        assert_true(dc_claim_disk_bytes(dc_align_up(claim, 4 * DC_MIB)) >= disk);
        assert_true(claim >= dc_claim_min_bytes(disk, false));
        assert_true(claim >= dc_claim_needed_bytes(disk - DC_MIB, false));
    }
}

/* MiB that df shows as available in a new XFS, by the MiB of its volume (xfsprogs 6.1, Linux 6). */
TEST(disk_fits_into_a_new_xfs)
{
    static const struct {
        uint64_t volume, available;
    } rows[] = {{300, 220},   {320, 238},   {400, 314},    {512, 420},
                {700, 600},   {1024, 922},  {1100, 997},   {1500, 1394},
                {2048, 1938}, {4096, 3972}, {10240, 10073}};

    assert_int_equal(dc_claim_needed_in_xfs(0), 0);
    assert_int_equal(dc_claim_needed_in_xfs(1), 300 * DC_MIB);
    assert_int_equal(dc_claim_needed_in_xfs(UINT64_MAX), UINT64_MAX);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        uint64_t disk = rows[i].volume;

        while (dc_claim_needed_in_xfs(disk * DC_MIB) > rows[i].volume * DC_MIB)
            disk--;
        assert_in_range(disk, rows[i].available * 85 / 100, rows[i].available);
    }
}

TEST(request_grows_until_the_files_fit)
{
    /* Sizes are in MiB. */
    static const struct {
        uint64_t request, data, inodes, result;
    } rows[] = {
        {64, 0, 0, 64},
        {64, 10, 16000, 64},
        {64, 10, 30000, 120},
        /* At 512 MiB, ext4 has only 32,768 inodes, and a driver may round up to that. */
        {480, 10, 32000, 480},
        {480, 10, 50000, 794},
        {480, 485, 32000, 613},
        /* XFS has more overhead than ext4, but cannot be smaller than 300 MiB. */
        {290, 240, 10, 290},
        {1024, 940, 10, 1053},
        {1024, 9400, 10, 10002},
        {1024, 10, 200000000, 6347658},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        assert_int_equal(
            dc_claim_fit_files(rows[i].request * DC_MIB, rows[i].data * DC_MIB, rows[i].inodes),
            rows[i].result * DC_MIB);
    assert_int_equal(dc_claim_fit_files(0, UINT64_MAX, UINT64_MAX), UINT64_MAX);
    assert_int_equal(dc_claim_count_ext4_inodes(480 * DC_MIB), 122880);
    assert_int_equal(dc_claim_count_ext4_inodes(512 * DC_MIB), 32768);
}
