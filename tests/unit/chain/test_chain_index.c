// SPDX-License-Identifier: Apache-2.0
/* Printing and parsing the index of a chain. */
#include <string.h>

#include "base/num.h"
#include "chain/index.h"
#include "lib/test.h"

#define SUM   "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define FIRST "decant-chain 1\n"
#define HEAD  FIRST "object 10 d.zst\n"

/* Feeds the text one byte at a time. */
static enum dc_err_kind parse(const char *text, struct dc_chain_index *ret)
{
    struct dc_chain_parser parser = {.index = ret};
    struct dc_err err = {0};

    for (const char *at = text; *at; at++)
        if (dc_chain_parse(&parser, at, 1, &err) != 0)
            return err.kind;
    (void)dc_chain_parse_end(&parser, &err);
    return err.kind;
}

/* As it is stored on the third day: of seven blocks, the third has changed on the second day, the fifth on this one. */
static const char *const lines[] = {"object 5000000070 ../mon/d.zst\n",
                                    "object 30 ../tue/d.changes\n",
                                    "object 19 d.changes\n",
                                    "2 0 9 " SUM "\n",
                                    "0 10 10 " SUM "\n",
                                    "1 10 20 " SUM "\n",
                                    "0 30 10 " SUM "\n",
                                    "2 9 10 " SUM "\n",
                                    "0 50 10 " SUM "\n",
                                    "0 60 10 " SUM "\n"};
#define SEAL \
    "end cc61284e6e7787f57c440ead43358d34bef38a4c2d0239572c4c5052e423e3f8\n" /* by sha256sum */

enum damage { NONE, MISSING, DOUBLED, SWAPPED };

static enum dc_err_kind parse_damaged(unsigned version, enum damage damage, size_t at,
                                      size_t with, struct dc_chain_index *ret)
{
    dc_autobuf struct dc_buf text = DC_BUF(4096);

    dc_buf_addf(&text, "decant-chain %u\n", version);
    for (size_t i = 0; i < DC_LEN(lines); i++) {
        size_t line = damage != SWAPPED ? i : i == at ? with : i == with ? at : i;

        if (damage != MISSING || i != at)
            dc_buf_adds(&text, lines[line]);
        if (damage == DOUBLED && i == at)
            dc_buf_adds(&text, lines[line]);
    }
    dc_buf_adds(&text, version == 1 ? "end\n" : SEAL);
    return parse(text.data, ret);
}

/* Existing backups contain these texts, so later versions must keep reading them. */
TEST(versions_1_and_2_keep_their_format)
{
    for (unsigned version = 1; version <= 2; version++) {
        DC_AUTO(dc_chain_index_done) struct dc_chain_index x = {0};
        dc_autobuf struct dc_buf text = {0};
        struct dc_err err = {0};

        assert_int_equal(parse_damaged(version, NONE, 0, 0, &x), DC_OK);
        assert_int_equal(x.n_blocks, 7);
        assert_int_equal(x.objects[0].size, 5000000070);
        assert_int_equal(x.blocks[1].sha256[31], 0xff);
        assert_int_equal(dc_chain_index_write(&x, &text, &err), 0);
        assert_string_equal(text.data + text.len - strlen(SEAL), SEAL);
    }
}

#define CONTENT "00112233445566778899aabbccddeeff"
#define HEAD_3  "decant-chain 3\nblock-size 1048576 " SUM "\nobject 10 d.zst\n"
#define SEAL_3  "end 57d24edcb379f15f2261a7630e87be2e308aa8703fab828e9135e4944d45e9ca\n"

TEST(version_3_has_a_block_size_and_content_checksums)
{
    static const char stored[] = HEAD_3 "0 0 10 " SUM " " CONTENT "\n" SEAL_3;
    DC_AUTO(dc_chain_index_done) struct dc_chain_index x = {0};
    dc_autobuf struct dc_buf text = {0};
    struct dc_err err = {0};

    assert_int_equal(parse(stored, &x), DC_OK);
    assert_int_equal(x.block_bytes, DC_MIB);
    assert_int_equal(x.content_key[31], 0xff);
    assert_int_equal(x.blocks[0].content[10], 0xaa);
    assert_int_equal(dc_chain_index_write(&x, &text, &err), 0);
    assert_string_equal(text.data, stored);
}

TEST(unused_objects_are_left_out)
{
    DC_AUTO(dc_chain_index_done) struct dc_chain_index x = {0}, again = {0};
    dc_autobuf struct dc_buf text = {0};
    struct dc_err err = {0};

    assert_int_equal(parse_damaged(2, NONE, 0, 0, &x), DC_OK);
    x.blocks[2] = (struct dc_chain_block){.off = 5000000000, .len = 7};
    assert_int_equal(dc_chain_index_write(&x, &text, &err), 0);
    assert_int_equal(parse(text.data, &again), DC_OK);
    assert_int_equal(again.n_objects, 2);
    assert_int_equal(again.blocks[0].object, 1);
    assert_int_equal(again.blocks[2].off, 5000000000);
}

static bool differs_from(const struct dc_chain_index *x, unsigned object, const char *earlier)
{
    DC_AUTO(dc_chain_index_done) struct dc_chain_index y = {0};
    struct dc_err err = {0};

    assert_int_equal(parse(earlier, &y), DC_OK);
    return dc_chain_compare_earlier(x, object, &y, &err) != 0;
}

/*
 * Checks the index as a restore does: version 1 is compared with the indexes of the two earlier
 * days.
 */
static bool is_noticed(unsigned version, enum damage damage, size_t at, size_t with)
{
#define TEN(off) "0 " #off " 10 " SUM "\n"
    static const char *const earlier[] = {
        FIRST "object 5000000070 d.zst\n" TEN(0) TEN(10) TEN(20) TEN(30) TEN(40) TEN(50)
            TEN(60) "0 70 2500000000 " SUM "\n0 2500000070 2500000000 " SUM "\nend\n",
        FIRST "object 5000000070 ../mon/d.zst\nobject 30 d.changes\n1 0 10 " SUM
              "\n" TEN(10) "1 10 20 " SUM "\nend\n"};
    DC_AUTO(dc_chain_index_done) struct dc_chain_index x = {0};

    if (parse_damaged(version, damage, at, with, &x) != DC_OK)
        return true;
    return version == 1 && (differs_from(&x, 0, earlier[0]) || differs_from(&x, 1, earlier[1]));
}

TEST(missing_doubled_or_swapped_lines_are_detected)
{
    for (unsigned version = 1; version <= 2; version++) {
        assert_false(is_noticed(version, NONE, 0, 0));
        for (size_t at = 0; at < DC_LEN(lines); at++) {
            bool shorter_disk = version == 1 && at == DC_LEN(lines) - 1; /* which it may be */
            bool unused = version == 2 && at == 2; /* no block is in the second one */

            assert_true(is_noticed(version, MISSING, at, 0) || shorter_disk);
            assert_true(is_noticed(version, DOUBLED, at, 0) || unused);
            for (size_t with = at + 1; with < DC_LEN(lines); with++)
                assert_true(is_noticed(version, SWAPPED, at, with));
        }
    }
}

TEST(malformed_index_is_refused)
{
    static const struct {
        const char *text;
        enum dc_err_kind kind;
    } rows[] = {
        {"", DC_UNSUPPORTED},
        {"decant-chain 4\n", DC_UNSUPPORTED},
        {"decant-chain 2\nobject 10 d.zst\n0 0 10 " SUM "\nend\n", DC_CORRUPT},
        {HEAD_3 "0 0 10 " SUM "\n" SEAL_3, DC_CORRUPT},
        {HEAD_3 "0 0 10 " SUM " " SUM "\n" SEAL_3, DC_CORRUPT},
        {"decant-chain 3\nobject 10 d.zst\n0 0 10 " SUM " " CONTENT "\n" SEAL_3, DC_CORRUPT},
        {HEAD "0 0 10 " SUM "\nend " SUM "\n", DC_CORRUPT},
        {HEAD "0 0 10 " SUM "\n", DC_CORRUPT},
        {HEAD "end\n", DC_CORRUPT},
        {HEAD "0 0 10 " SUM "\nend\nend\n", DC_CORRUPT},
        {HEAD "1 0 10 " SUM "\nend\n", DC_CORRUPT},
        {HEAD "0 1 10 " SUM "\nend\n", DC_CORRUPT},
        {HEAD "0 18446744073709551615 2 " SUM "\nend\n", DC_CORRUPT},
        {HEAD "0 0 0 " SUM "\nend\n", DC_CORRUPT},
        {HEAD "0 0 10 " SUM "0\nend\n", DC_CORRUPT},
        {HEAD "0 0 10 " SUM " 1\nend\n", DC_CORRUPT},
        {FIRST "object 10 ../../etc/passwd\n0 0 10 " SUM "\nend\n", DC_CORRUPT},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_chain_index_done) struct dc_chain_index x = {0};

        if (parse(rows[i].text, &x) != rows[i].kind)
            fail_msg("%s", rows[i].text);
    }
}

/* Returns how many repetitions of this line are accepted. */
static size_t count_taken(const char *line)
{
    DC_AUTO(dc_chain_index_done) struct dc_chain_index x = {0};
    struct dc_chain_parser parser = {.index = &x};
    struct dc_err err = {0};
    size_t n = 0;

    assert_int_equal(dc_chain_parse(&parser, HEAD, strlen(HEAD), &err), 0);
    while (n <= DC_CHAIN_BLOCKS_MAX && dc_chain_parse(&parser, line, strlen(line), &err) == 0)
        n++;
    return n;
}

TEST(blocks_and_objects_are_limited)
{
    assert_int_equal(count_taken("0 0 10 " SUM "\n"), DC_CHAIN_BLOCKS_MAX);
    assert_int_equal(count_taken("object 1 a\n"), DC_CHAIN_OBJECTS_MAX - 1);
    assert_in_range(count_taken("a"), 1, 1000);
}
