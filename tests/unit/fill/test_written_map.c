// SPDX-License-Identifier: Apache-2.0
/* tests of fill/written_map.h */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "fill/written_map.h"
#include "lib/test.h"

#define G (64 * DC_KIB)

static struct written_map open_of(uint64_t size)
{
    struct written_map c = {0};
    struct dc_err err = {0};

    assert_int_equal(written_open(size, false, &c, &err), 0);
    return c;
}

static void assert_text(const struct written_map *c, size_t most, const char *want)
{
    char *text = written_format_ranges(c, most);

    assert_string_equal(text, want);
    free(text);
}

TEST(granules_are_there_once_all_bytes_are)
{
    struct written_map c = open_of(3 * G + 100);

    assert_int_equal(c.n, 4);
    assert_text(&c, 9, "");
    written_add(&c, 0, G - 1);
    assert_false(written_has(&c, 0, 1));
    written_add(&c, G - 1, 1);
    assert_true(written_has(&c, 0, G));
    assert_false(written_has(&c, 0, G + 1));
    assert_int_equal(c.complete_bytes, G);
    written_add(&c, 2 * G, G + 100); /* to the odd end */
    assert_int_equal(c.complete_bytes, 2 * G + 100);
    assert_true(written_has(&c, 2 * G, G + 100));
    assert_false(written_has(&c, 2 * G, G + 101)); /* behind the volume */
    assert_text(&c, 9, "0+10000 20000+10064");
    assert_text(&c, 1, "0+10000");
    written_add(&c, 0, 3 * G + 100); /* again, and the rest */
    assert_int_equal(c.complete_bytes, 3 * G + 100);
    written_add(&c, 3 * G, UINT64_MAX); /* behind the end nothing is remembered */
    written_add(&c, UINT64_MAX, 1);
    assert_text(&c, 9, "0+30064");
    written_close(&c);
}

TEST(gaps_between_written_ranges_are_found)
{
    struct written_map c = open_of(5 * G + 7);
    uint64_t off = 0, len = 0;

    assert_true(written_find_gap(&c, 0, &off, &len));
    assert_int_equal(off, 0);
    assert_int_equal(len, 5 * G + 7);
    written_add(&c, G, G);
    written_add(&c, 3 * G, 2 * G);
    assert_true(written_find_gap(&c, 0, &off, &len));
    assert_int_equal(len, G);
    assert_true(written_find_gap(&c, off + len, &off, &len));
    assert_int_equal(off, 2 * G);
    assert_int_equal(len, G);
    assert_true(written_find_gap(&c, 2 * G + 5, &off, &len));
    assert_int_equal(off, 2 * G + 5);
    assert_true(written_find_gap(&c, 3 * G, &off, &len));
    assert_int_equal(off, 5 * G);
    assert_int_equal(len, 7);
    written_add(&c, 5 * G, 7);
    assert_false(written_find_gap(&c, 3 * G, &off, &len));
    assert_false(written_find_gap(&c, 5 * G + 7, &off, &len));
    written_close(&c);
}

TEST(ranges_round_trip_through_text)
{
    static const char *const wrong[] = {"x",
                                        "0",
                                        "0+",
                                        "+1",
                                        "0+0",
                                        "10000+1 0+1",
                                        "0+10001 10000+1",
                                        "0+20001",
                                        " 0+1",
                                        "-1+2",
                                        "0+1  2+1",
                                        "0+1\n",
                                        "ffffffffffffffff+2",
                                        "10000000000000000000+1"};
    struct written_map c = open_of(2 * G), back = open_of(2 * G);

    written_add(&c, G, G);
    char *text = written_format_ranges(&c, 9);
    assert_true(written_parse_ranges(&back, text));
    assert_int_equal(back.complete_bytes, G);
    assert_true(written_has(&back, G, G));
    assert_false(written_has(&back, 0, 1));
    free(text);
    written_close(&back);
    written_close(&c);
    for (size_t i = 0; i < DC_LEN(wrong); i++) {
        struct written_map bad = open_of(2 * G);
        assert_false(written_parse_ranges(&bad, wrong[i]));
        written_close(&bad);
    }
}

TEST(granule_size_follows_the_volume_size)
{
    static const struct {
        uint64_t size, covered;
        uint32_t granule;
    } rows[] = {
        {0, 0, G},
        {1, 1, G},
        {32 * DC_GIB - G, 32 * DC_GIB - G, G},
        {100 * DC_GIB, 100 * DC_GIB, 256 * DC_KIB},
        /* The journals of all versions depend on this. */
        {WRITTEN_UNSIZED, 2048 * DC_GIB, 4 * DC_MIB},
        {10240 * DC_GIB, 10240 * DC_GIB, 32 * DC_MIB},
        {UINT64_MAX, 32768 * DC_GIB, 64 * DC_MIB},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct written_map c = open_of(rows[i].size);
        uint64_t off = 0, len = 0;

        assert_int_equal(c.size, rows[i].covered);
        assert_int_equal(c.granule, rows[i].granule);
        assert_int_equal(written_find_gap(&c, 0, &off, &len), rows[i].size > 0);
        if (rows[i].size > 0)
            assert_int_equal(len, c.size);
        written_add(&c, 0, UINT64_MAX);
        assert_int_equal(c.complete_bytes, c.size);
        written_close(&c);
    }
}

/*
 * A lookup must not scan past the requested range, because an image map does one for each
 * extent.
 */
TEST(lookup_scans_only_the_requested_range)
{
    struct written_map c = open_of(100 * DC_GIB);
    uint64_t looks = 0;

    for (uint64_t off = 0; off < c.size; off += c.granule, looks++) {
        uint64_t len = 4096;

        assert_false(written_get_status(&c, off, &len));
        assert_int_equal(len, 4096);
    }
    /* 400,000 lookups would take hours if each scanned to the end. */
    assert_int_equal(looks, c.n);
    written_add(&c, c.granule, c.granule);
    uint64_t len = 3 * c.granule;
    assert_false(written_get_status(&c, 5, &len));
    assert_int_equal(len, c.granule - 5);
    len = 3 * c.granule;
    assert_true(written_get_status(&c, c.granule, &len));
    assert_int_equal(len, c.granule);
    written_close(&c);
}

TEST(map_round_trips_through_a_bitmap)
{
    static const char *const wrong[] = {"", "f", "ff8", "ffg", "FF"};
    struct written_map c = open_of(5 * G + 7), back = open_of(5 * G + 7);

    written_add(&c, G, G);
    written_add(&c, 4 * G, G + 7);
    assert_int_equal(written_count_ranges(&c), 2);
    char *bits = written_format_bitmap(&c);
    assert_string_equal(bits, "23");
    assert_true(written_parse_bitmap(&back, bits));
    assert_text(&back, 9, "10000+10000 40000+10007");
    assert_int_equal(back.complete_bytes, c.complete_bytes);
    free(bits);
    for (size_t i = 0; i < DC_LEN(wrong); i++)
        assert_false(written_parse_bitmap(&back, wrong[i]));
    assert_false(written_parse_bitmap(&back, "04")); /* a seventh granule */
    written_close(&back);
    written_close(&c);
}
