// SPDX-License-Identifier: Apache-2.0
/* test_checksum_list.c - lists of checksums, as distributions publish them and as people save them. */
#include <string.h>

#include "base/crypto/checksum_list.h"
#include "base/num.h"
#include "lib/test.h"

#define MD5   "0123456789abcdef0123456789abcdef"
#define OURS  MD5 MD5
#define OTHER "ffffffffffffffffffffffffffffffff" MD5

TEST(checksum_is_found_in_each_list_format)
{
    static const char *const lists[] = {
        OTHER "  other.img\n" OURS "  my disk.img\n" OTHER "  my disk.img.gz\n",
        OTHER "  other.img\r" OURS "  my disk.img\r",
        OTHER " *other.img\r\n" OURS " *my disk.img\r\n",
        "\xef\xbb\xbf" OURS "  ./images/my disk.img\n" OTHER "  ./images/other.img",
        "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n# my disk.img: 512 bytes\n"
        "SHA256 (other.img) = " OTHER "\nSHA256 (my disk.img) = " OURS
        "\n-----BEGIN PGP SIGNATURE-----\n",
        "MD5 (my disk.img) = " MD5 "\nSHA256 (my disk.img) = " OURS "\n" MD5 "  my disk.img\n",
        OURS "  my disk.img\n" OURS "  my disk.img\n",
        "SHA256(other.img)= " OTHER "\nSHA256(my disk.img)= " OURS "\n",
        "SHA2-256(other (1).img)= " OTHER "\nSHA2-256(./my disk.img)= " OURS "\n",
        OTHER "  old/my disk.img\n" OURS "  ./my disk.img\n" OTHER "  older/my disk.img\n",
        "# BLAKE2S HASH\n" OTHER "  my disk.img\n# SHA256 HASH\n" OURS "  my disk.img\n"
        "# BLAKE2B HASH\n" OTHER OTHER "  my disk.img\n",
        /* The only one. */
        OURS,
        OURS "  disk-1.2.img\n\n",
    };

    for (size_t i = 0; i < DC_LEN(lists); i++) {
        char sum[DC_DIGEST_TEXT] = "";
        struct dc_err err = {0};

        if (dc_checksum_list_find(lists[i], strlen(lists[i]), "my disk.img", sum, &err) != 0)
            fail_msg("list %zu: %s", i, err.msg);
        assert_string_equal(sum, "sha256:" OURS);
    }
}

TEST(full_path_wins_over_the_basename)
{
    static const char list[] =
        OTHER "  d.img\n" OURS "  ./amd64/d.img\n" OTHER "  arm64/d.img\n";
    char sum[DC_DIGEST_TEXT] = "";

    assert_int_equal(
        dc_checksum_list_find(list, strlen(list), "amd64/d.img", sum, &(struct dc_err){0}), 0);
    assert_string_equal(sum, "sha256:" OURS);
}

TEST(unusable_list_is_explained)
{
    static const char *const rows[][2] = {
        {"", "none of its 0 checksums"},
        {"<html>Not here</html>\n", "none of its 0 checksums"},
        {OURS "  a.img\n" OTHER "  old-disk.img\n", "none of its 2 checksums is for disk.img"},
        {OURS "  new/disk.img\n" OTHER "  old/disk.img\n", "two different checksums"},
        {OURS "  disk.img\n" OTHER "  disk.img\n", "two different checksums"},
        {"\xff\xfe"
         "0",
         "UTF-16"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char sum[DC_DIGEST_TEXT];
        struct dc_err err = {0};

        assert_int_equal(
            dc_checksum_list_find(rows[i][0], strlen(rows[i][0]), "disk.img", sum, &err), -1);
        assert_non_null(strstr(err.msg, rows[i][1]));
    }
}
