// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_qcow2_header.c - valid and invalid qcow2 headers. */
#include <string.h>

#include "base/num.h"
#include "format/qcow2.h"
#include "lib/qcow2_make.h"
#include "lib/test.h"

static int check(const struct t_qcow2 *q, struct dc_qcow2_header *h, struct dc_err *err)
{
    *err = (struct dc_err){0};
    if (dc_qcow2_parse(q->file, DC_MIN(q->len, (size_t)DC_IMAGE_HEAD_BYTES), h, err) != 0)
        return -1;
    return dc_qcow2_check(h, q->len, err);
}

TEST(valid_headers_are_accepted)
{
    for (unsigned version = 2; version <= 3; version++) {
        for (unsigned bits = 9; bits <= 21; bits++) {
            struct dc_qcow2_header h;
            struct t_qcow2 q;
            struct dc_err err;

            t_qcow2_new(&q, version, bits, version == 3 && bits >= 14, 12345678);
            assert_int_equal(check(&q, &h, &err), 0);
            assert_int_equal(h.version, version);
            assert_int_equal(h.cluster_bits, bits);
            assert_int_equal(h.virtual_bytes, 12345678);
            t_qcow2_free(&q);
        }
    }
}

/* A change to one field of a valid header (64 KiB clusters, 1 GiB), and the expected error. */
static const struct refusal {
    const char *text;
    unsigned version, at, bytes; /* bytes 1, 4 or 8 */
    uint64_t value;
    enum dc_err_kind kind;
} refusals[] = {
    {"version 1", 3, 4, 4, 1, DC_UNSUPPORTED},
    {"version 4", 2, 4, 4, 4, DC_UNSUPPORTED},
    {"backing file", 2, 8, 8, 0x200, DC_UNSUPPORTED},
    {"backing file", 3, 8, 8, UINT64_MAX, DC_UNSUPPORTED},
    {"2^8 bytes", 3, 20, 4, 8, DC_CORRUPT},
    {"2^22 bytes", 3, 20, 4, 22, DC_CORRUPT},
    {"2^4294967295 bytes", 2, 20, 4, UINT32_MAX, DC_CORRUPT},
    {"size of 18446744073709551615 bytes", 3, 24, 8, UINT64_MAX, DC_CORRUPT},
    {"need 3", 3, 24, 8, (1 << 30) + 1, DC_CORRUPT},
    {"encrypted (method 1)", 2, 32, 4, 1, DC_UNSUPPORTED},
    {"encrypted (method 2)", 3, 32, 4, 2, DC_UNSUPPORTED},
    {"L1 table of 1 entries", 3, 36, 4, 1, DC_CORRUPT},
    {"34359738360 bytes", 3, 36, 4, UINT32_MAX, DC_UNSUPPORTED},
    {"multiple of the cluster size", 3, 40, 8, 0x10008, DC_CORRUPT},
    {"multiple of the cluster size", 3, 40, 8, 0, DC_CORRUPT},
    {"the file ends at", 3, 40, 8, 0x7fff0000, DC_CORRUPT},
    {"the file ends at", 3, 40, 8, 0xffffffffffff0000, DC_CORRUPT},
    {"marked corrupt", 3, 72, 8, 1 << 1, DC_CORRUPT},
    {"another file", 3, 72, 8, 1 << 2, DC_UNSUPPORTED},
    {"compression type 0", 3, 72, 8, 1 << 3, DC_CORRUPT},
    {"(bit 5)", 3, 72, 8, 1 << 5, DC_UNSUPPORTED},
    {"(bit 63)", 3, 72, 8, 1ull << 63, DC_UNSUPPORTED},
    {"a raw external data file", 3, 88, 8, 1 << 1, DC_CORRUPT},
    {"header length of 96 bytes", 3, 100, 4, 96, DC_CORRUPT},
    {"header length of 108 bytes", 3, 100, 4, 108, DC_CORRUPT},
    {"header length of 65544 bytes", 3, 100, 4, 65544, DC_CORRUPT},
};

TEST(invalid_headers_are_refused)
{
    for (size_t i = 0; i < DC_LEN(refusals); i++) {
        const struct refusal *r = &refusals[i];
        struct dc_qcow2_header h;
        struct t_qcow2 q;
        struct dc_err err;

        t_qcow2_new(&q, r->version, 16, false, 1 << 30);
        assert_int_equal(check(&q, &h, &err), 0);
        if (r->bytes == 8)
            t_qcow2_put64(&q, r->at, r->value);
        else
            t_qcow2_put32(&q, r->at, (uint32_t)r->value);
        if (check(&q, &h, &err) == 0 || err.kind != r->kind || !strstr(err.msg, r->text))
            fail_msg("refusal %zu (%s): %s", i, r->text, err.msg);
        t_qcow2_free(&q);
    }
}

TEST(irrelevant_header_fields_are_ignored)
{
    static const struct {
        unsigned at;
        uint64_t value;
    } set[] = {
        {48, UINT64_MAX},        /* refcount table                              */
        {56, UINT64_MAX},        /* its clusters, and the number of snapshots    */
        {64, 1},                 /* snapshots                                    */
        {72, 1},                 /* dirty                                        */
        {80, UINT64_MAX},        /* compatible features                          */
        {88, UINT64_MAX & ~2ull} /* all autoclear features but raw external data */
    };

    for (size_t i = 0; i < DC_LEN(set); i++) {
        struct dc_qcow2_header h;
        struct t_qcow2 q;
        struct dc_err err;

        t_qcow2_new(&q, 3, 16, false, 1 << 30);
        t_qcow2_put64(&q, set[i].at, set[i].value);
        assert_int_equal(check(&q, &h, &err), 0);
        t_qcow2_free(&q);
    }
}

TEST(errors_quote_feature_and_backing_file_names)
{
    struct dc_qcow2_header h;
    struct t_qcow2 q;
    struct dc_err err;

    t_qcow2_new(&q, 3, 16, false, 1 << 20);
    t_qcow2_put32(&q, 104, 0x6803f857); /* feature name table */
    t_qcow2_put32(&q, 108, 96);
    q.file[112] = 1; /* compatible: another bit 7 */
    q.file[113] = 7;
    memcpy(q.file + 114, "wrong", 5);
    q.file[160] = 0;
    q.file[161] = 7;
    memcpy(q.file + 162, "time travel\033[2J", 15);
    t_qcow2_put32(&q, 208, 0x44415441); /* data file */
    t_qcow2_put32(&q, 212, 5);
    memcpy(q.file + 216, "x.raw", 5);
    t_qcow2_put64(&q, 72, 1 << 7);
    assert_int_equal(check(&q, &h, &err), -1);
    assert_non_null(strstr(err.msg, "(bit 7, time travel\\x1b[2J)"));
    t_qcow2_put64(&q, 72, 1 << 2);
    assert_int_equal(check(&q, &h, &err), -1);
    assert_non_null(strstr(err.msg, "another file, x.raw;"));
    t_qcow2_put64(&q, 8, 0x300);
    t_qcow2_put32(&q, 16, 8);
    memcpy(q.file + 0x300, "base.imgXX", 10);
    t_qcow2_put64(&q, 72, 0);
    assert_int_equal(check(&q, &h, &err), -1);
    assert_non_null(strstr(err.msg, "backing file, base.img;"));
    assert_string_equal(h.backing, "base.img");
    t_qcow2_put32(&q, 16, UINT32_MAX); /* a name outside the header */
    assert_int_equal(check(&q, &h, &err), -1);
    assert_string_equal(h.backing, "");
    t_qcow2_put32(&q, 212, UINT32_MAX); /* an extension without an end */
    t_qcow2_put32(&q, 108, UINT32_MAX);
    assert_int_equal(check(&q, &h, &err), -1);
    t_qcow2_free(&q);
}

TEST(compression_type_must_match_its_feature_bit)
{
    struct dc_qcow2_header h;
    struct t_qcow2 q;
    struct dc_err err;

    t_qcow2_new(&q, 3, 16, false, 1 << 20);
    t_qcow2_put32(&q, 100, 112);
    q.file[104] = 1;
    assert_int_equal(check(&q, &h, &err), -1); /* the feature bit is missing */
    assert_int_equal(err.kind, DC_CORRUPT);
    t_qcow2_put64(&q, 72, 1 << 3);
    assert_int_equal(check(&q, &h, &err), 0);
    assert_int_equal(h.compression, DC_QCOW2_ZSTD);
    q.file[104] = 2;
    assert_int_equal(check(&q, &h, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "method 2"));
    t_qcow2_put32(&q, 100, 104); /* the field is absent, which contradicts the feature bit */
    assert_int_equal(check(&q, &h, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    t_qcow2_free(&q);

    t_qcow2_new(&q, 3, 13, false, 1 << 20);
    t_qcow2_put64(&q, 72, 1 << 4);
    assert_int_equal(check(&q, &h, &err), -1);
    assert_non_null(strstr(err.msg, "2^14"));
    t_qcow2_free(&q);
}

TEST(truncated_header_is_handled_safely)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 9, false, 1 << 20);
    for (size_t len = 0; len < 512; len++) {
        uint8_t head[512];
        struct dc_qcow2_header h;
        struct dc_err err = {0};

        memcpy(head + (512 - len), q.file, len);
        assert_int_equal(dc_qcow2_parse(head + (512 - len), len, &h, &err), len < 104 ? -1 : 0);
    }
    t_qcow2_free(&q);
}
