// SPDX-License-Identifier: Apache-2.0
/* base/crypto/digest.c: known answers, and every way a checksum can be written wrongly. */
#include "base/crypto/digest.h"
#include "lib/test.h"

#include <string.h>

#include "base/num.h"

TEST(digests_match_published_test_vectors)
{
    /* FIPS 180-2 and RFC 1321: the digests of "abc". */
    static const char *const want[][2] = {
        {"md5", "md5:900150983cd24fb0d6963f7d28e17f72"},
        {"sha1", "sha1:a9993e364706816aba3e25717850c26c9cd0d89d"},
        {"sha256", "sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"},
        {"sha512", "sha512:ddaf35a193617abacc417349ae20413112e6fa4e89a97ea20a9eeee64b55d39a"
                   "2192992a274fc1a836ba3c23a3feebbd454d4423643ce80e2a9ac94fa54ca49f"},
    };

    for (size_t i = 0; i < DC_LEN(want); i++) {
        struct dc_err err = {0};
        struct dc_digest *d;
        char text[DC_DIGEST_TEXT];

        assert_int_equal(dc_digest_new(want[i][0], &d, &err), 0);
        assert_int_equal(dc_digest_add(d, "a", 1, &err), 0);
        assert_int_equal(dc_digest_add(d, "bc", 2, &err), 0);
        assert_int_equal(dc_digest_finish(d, text, &err), 0);
        assert_string_equal(text, want[i][1]);
        dc_digest_free(d);
    }
}

TEST(saved_state_resumes_the_digest)
{
    static const char *const names[] = {"md5", "sha1", "sha256", "sha512"};
    static const size_t at[] = {0, 1, 63, 64, 65, 127, 128, 129, 999, 1000};
    unsigned char bytes[1000];

    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (unsigned char)(i * 7 + i / 251);
    for (size_t i = 0; i < DC_LEN(names) * DC_LEN(at); i++) {
        const char *name = names[i % DC_LEN(names)];
        size_t cut = at[i / DC_LEN(names)];
        struct dc_err err = {0};
        struct dc_digest *whole, *half, *other;
        char want[DC_DIGEST_TEXT], got[DC_DIGEST_TEXT], copied[DC_DIGEST_TEXT];
        uint8_t saved[DC_DIGEST_STATE];

        assert_int_equal(dc_digest_new(name, &whole, &err), 0);
        assert_int_equal(dc_digest_new(name, &half, &err), 0);
        assert_int_equal(dc_digest_new(name, &other, &err), 0);
        assert_int_equal(dc_digest_add(whole, bytes, sizeof bytes, &err), 0);
        assert_int_equal(dc_digest_add(half, bytes, cut, &err), 0);
        size_t len = dc_digest_save(half, saved);
        assert_int_equal(dc_digest_load(other, saved, len, &err), 0);
        assert_int_equal(dc_digest_bytes(other), cut);
        assert_int_equal(dc_digest_add(other, bytes + cut, sizeof bytes - cut, &err), 0);
        dc_digest_copy(half, other);
        assert_int_equal(dc_digest_finish(whole, want, &err), 0);
        assert_int_equal(dc_digest_finish(other, got, &err), 0);
        assert_int_equal(dc_digest_finish(half, copied, &err), 0);
        assert_string_equal(got, want);
        assert_string_equal(copied, want);
        dc_digest_free(whole);
        dc_digest_free(half);
        dc_digest_free(other);
    }
}

/* OpenSSL would write past its buffer if it trusted these states. */
TEST(broken_states_are_refused)
{
    static const char *const names[] = {"md5", "sha1", "sha256", "sha512"};
    struct dc_err err = {0};
    uint8_t saved[DC_DIGEST_STATE + 1] = {0};
    struct dc_digest *d, *sha256;

    assert_int_equal(dc_digest_new("sha256", &sha256, &err), 0);
    for (size_t i = 0; i < DC_LEN(names); i++) {
        assert_int_equal(dc_digest_new(names[i], &d, &err), 0);
        assert_int_equal(dc_digest_add(d, "hello", 5, &err), 0);
        size_t len = dc_digest_save(d, saved);
        for (int row = 0; row < 4; row++) {
            uint8_t other[DC_DIGEST_STATE + 1];

            memcpy(other, saved, sizeof other);
            if (row == 2)
                other[8] ^= 1; /* the count of bytes */
            if (row == 3)
                other[0] ^= 1; /* the name */
            assert_int_equal(
                dc_digest_load(d, other, row == 0 ? len - 1 : len + (row == 1), &err), -1);
            assert_int_equal(err.kind, DC_CORRUPT);
            assert_non_null(strstr(err.msg, names[i]));
            dc_err_clear(&err);
        }
        assert_int_equal(dc_digest_bytes(d), 5);
        if (strcmp(names[i], "sha256") != 0) {
            assert_int_equal(dc_digest_load(sha256, saved, len, &err), -1);
            dc_err_clear(&err);
        } else {
            memset(saved + len - 4, 0xff, 4); /* how much is copied out in the end */
            assert_int_equal(dc_digest_load(sha256, saved, len, &err), -1);
            memset(saved + len - 8, 0xff, 4); /* where the next byte goes */
            dc_err_clear(&err);
            assert_int_equal(dc_digest_load(sha256, saved, len, &err), -1);
            dc_err_clear(&err);
        }
        dc_digest_free(d);
    }
    dc_digest_free(sha256);
}

TEST(sha256_hex_matches_the_test_vector)
{
    struct dc_err err = {0};
    char hex[DC_SHA256_HEX];

    assert_int_equal(dc_sha256_hex("abc", 3, hex, &err), 0);
    assert_string_equal(hex,
                        "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST(unknown_algorithm_is_named)
{
    struct dc_err err = {0};
    struct dc_digest *d;

    assert_int_equal(dc_digest_new("crc32", &d, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "crc32"));
}

TEST(checksum_text_is_normalised_or_refused)
{
    static const struct {
        const char *text, *want,
            *complaint; /* if `want` is NULL, the text is refused with this message */
    } cases[] = {
        {"md5:900150983CD24FB0D6963F7D28E17F72", "md5:900150983cd24fb0d6963f7d28e17f72", NULL},
        {"SHA1:a9993e364706816aba3e25717850c26c9cd0d89d",
         "sha1:a9993e364706816aba3e25717850c26c9cd0d89d", NULL},
#define MD5 "900150983cd24fb0d6963f7d28e17f72"
        {MD5, "md5:" MD5, NULL},
        {" \"md5:" MD5 "\"\r\n", "md5:" MD5, NULL},
        {"\xef\xbb\xbf" MD5 "\n", "md5:" MD5, NULL},
        {MD5 "  disk image.img\n", "md5:" MD5, NULL},
        {MD5 " *disk.img", "md5:" MD5, NULL},
        {"MD5 (disk.img) = " MD5, "md5:" MD5, NULL},
        {"MD5=" MD5, "md5:" MD5, NULL},
        {MD5 "  a.img\n" MD5 "  b.img\n", NULL, "several lines"},
        {MD5 "  a.img\r" MD5 "  b.img", NULL, "several lines"},
        {MD5 "\n" MD5, NULL, "several lines"},
        {MD5 "  a.img\n\n \n", "md5:" MD5, NULL},
        {"9001509", NULL, "does not specify an algorithm, and no known algorithm has 7 digits"},
        {MD5 "g", NULL, "the first is at position 33"},
        {"sha256:" MD5, NULL, "64 hexadecimal digits, not 32"},
        {"crc32:00000000", NULL, "\"crc32\" is not known"},
        {"md5:900150983cd24fb0d6963f7d28e17f7", NULL, "32 hexadecimal digits, not 31"},
        {"md5:", NULL, "32 hexadecimal digits, not 0"},
        {"md5:900150983cd24fb0d6963f7d28e17f7g", NULL, "not hexadecimal"},
        {"md5:md5:900150983cd24fb0d6963f7d28e17f", NULL, "not hexadecimal"},
        {"", NULL, "does not specify an algorithm"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {0};
        char text[DC_DIGEST_TEXT] = "untouched";
        int rc = dc_checksum_parse(cases[i].text, text, &err);

        assert_int_equal(rc, cases[i].want ? 0 : -1);
        assert_string_equal(text, cases[i].want ? cases[i].want : "untouched");
        if (!cases[i].want)
            assert_non_null(strstr(err.msg, cases[i].complaint));
    }
}

TEST(sha256_round_trips_through_base64)
{
    char hex[DC_SHA256_HEX], digest[DC_DIGEST_TEXT] = "sha256:", again[DC_DIGEST_TEXT];
    char text[DC_SHA256_BASE64];
    uint8_t bytes[DC_SHA256_BYTES];
    struct dc_err err = {0};

    assert_int_equal(dc_sha256_hex("", 0, hex, &err), 0);
    memcpy(digest + strlen(digest), hex, sizeof hex);
    dc_sha256_bytes(digest, bytes);
    dc_sha256_to_base64(bytes, text);
    assert_string_equal(text, "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=");
    assert_true(dc_sha256_from_base64(text, again));
    assert_string_equal(again, digest);
}
