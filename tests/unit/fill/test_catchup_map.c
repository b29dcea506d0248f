// SPDX-License-Identifier: Apache-2.0
/*
 * unit/fill/test_catchup_map.c - which data a follower has missed, and when it may be copied.
 */
#include <stdlib.h>

#include "base/num.h"
#include "fill/catchup_map.h"
#include "lib/test.h"

#define G (64 * DC_KIB)

struct scene {
    struct written_map c, own; /* the leader's map and the follower's */
    struct catchup_map m;
};

static void scene_open(struct scene *s, uint64_t bytes)
{
    struct dc_err err = {0};

    *s = (struct scene){0};
    assert_int_equal(written_open(bytes, false, &s->c, &err), 0);
    assert_int_equal(written_open(bytes, false, &s->own, &err), 0);
    assert_int_equal(s->c.granule, G);
}

static void joins(struct scene *s)
{
    struct dc_err err = {0};

    assert_int_equal(catchup_open(&s->c, &s->own, &s->m, &err), 0);
}

static void scene_close(struct scene *s)
{
    catchup_close(&s->m);
    written_close(&s->c);
    written_close(&s->own);
}

static void takes(struct scene *s, uint64_t from, uint64_t off, uint64_t len)
{
    uint64_t got_off = 0, got_len = 0;

    assert_true(catchup_take(&s->m, from, &got_off, &got_len));
    assert_int_equal(got_off, off);
    assert_int_equal(got_len, len);
}

static void takes_none(struct scene *s, uint64_t from)
{
    uint64_t off = 0, len = 0;

    assert_false(catchup_take(&s->m, from, &off, &len));
}

TEST(follower_from_the_start_has_nothing_to_copy)
{
    struct scene s;

    scene_open(&s, 10 * G);
    joins(&s);
    assert_int_equal(s.m.left, 0);
    catchup_mark_ready(&s.m, &s.c, true);
    takes_none(&s, 0);
    scene_close(&s);
}

TEST(late_follower_copies_only_complete_granules)
{
    struct scene s;

    scene_open(&s, 10 * G + 512);
    written_add(&s.c, 0, 2 * G);
    written_add(&s.c, 4 * G, G / 2);
    written_add(&s.c, 7 * G, G);
    joins(&s);
    assert_int_equal(s.m.left, 4);
    takes_none(&s, 0); /* it may still be in flight */
    catchup_mark_ready(&s.m, &s.c, false);
    assert_int_equal(s.m.ready, 3);
    takes(&s, 0, 0, 2 * G);
    takes(&s, 2 * G, 7 * G, G);
    takes_none(&s, 8 * G);
    assert_int_equal(s.m.left, 4);
    catchup_mark_copied(&s.m);
    assert_int_equal(s.m.left, 1);

    written_add(&s.c, 4 * G + G / 2, G / 2);
    takes_none(&s, 0);
    catchup_mark_ready(&s.m, &s.c, false);
    takes(&s, 0, 4 * G, G);
    catchup_mark_copied(&s.m);
    assert_int_equal(s.m.left, 0);
    scene_close(&s);
}

TEST(missed_granules_are_copied_later)
{
    struct scene s;

    scene_open(&s, 10 * G + 512);
    joins(&s);
    catchup_mark_missed(&s.m, 3 * G + 4096, G); /* parts of two granules */
    catchup_mark_missed(&s.m, 3 * G + 4096, 4096);
    written_add(&s.c, 3 * G + 4096, G);
    assert_int_equal(s.m.left, 2);
    catchup_mark_ready(&s.m, &s.c, false);
    takes_none(&s, 0);
    catchup_mark_missed(&s.m, 10 * G, 512); /* the last one is short */
    written_add(&s.c, 10 * G, 512);
    catchup_mark_ready(&s.m, &s.c, false);
    takes(&s, 0, 10 * G, G);
    /* At the end, the unwritten rest lies beyond the image. */
    catchup_mark_ready(&s.m, &s.c, true);
    takes(&s, 0, 3 * G, 2 * G);
    catchup_mark_copied(&s.m);
    assert_int_equal(s.m.left, 0);
    assert_int_equal(s.m.ready, 0);
    scene_close(&s);
}

/* The follower keeps its own earlier data, whatever the leader writes there. */
TEST(data_of_an_earlier_run_is_not_copied)
{
    struct scene s;

    scene_open(&s, 10 * G);
    written_add(&s.own, 0, 3 * G);
    written_add(&s.c, 0, G);
    written_add(&s.c, 5 * G, G);
    joins(&s);
    assert_int_equal(s.m.left, 1);
    assert_true(catchup_has(&s.m, 4096, 3 * G - 4096));
    assert_false(catchup_has(&s.m, 0, 3 * G + 1));
    assert_false(catchup_has(&s.m, 9 * G, 2 * G));
    /* One granule that the follower has, and one that it missed. */
    catchup_mark_missed(&s.m, 2 * G, 2 * G);
    assert_int_equal(s.m.left, 2);

    written_add(&s.c, 2 * G, 2 * G);
    written_add(&s.c, 6 * G, 4 * G);
    catchup_record_written(&s.m, &s.c, 9 * G + 4096,
                           &s.own); /* the image ends within a granule */
    char *text = written_format_ranges(&s.own, 10);
    assert_string_equal(text, "0+30000 60000+30000");
    free(text);
    catchup_mark_ready(&s.m, &s.c, false);
    takes(&s, 0, 3 * G, G);
    takes(&s, 4 * G, 5 * G, G);
    catchup_record_written(&s.m, &s.c, 10 * G, &s.own); /* not while it is being copied */
    assert_int_equal(s.own.complete_bytes, 7 * G);
    catchup_mark_copied(&s.m);
    catchup_record_written(&s.m, &s.c, 10 * G, &s.own);
    assert_int_equal(s.own.complete_bytes, 9 * G);
    scene_close(&s);
}
