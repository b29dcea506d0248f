// SPDX-License-Identifier: Apache-2.0
/* copy: percent, rate and time left, as a bar and as JSON. */
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "copy/progress.h"
#include "lib/test.h"

/* Returns the rate of a steady copy whose source has half the size of the image. */
static struct copy_rate steady(uint64_t bytes_per_s)
{
    struct copy_rate r = {0};

    for (uint64_t s = 0; s < 40; s++) {
        struct dc_fill_progress p = {.written = s * bytes_per_s / 2,
                                     .pulled = s * bytes_per_s / 4};

        copy_rate_add(&r, s * DC_NS_PER_S / 2, &p);
    }
    return r;
}

TEST(percentage_uses_the_known_size)
{
    struct dc_fill_progress p = {.image = 1000};

    assert_int_equal(copy_percent(&p, false), 0);
    p.written = 555;
    assert_int_equal(copy_percent(&p, false), 55);
    p.written = 1024; /* padded to blocks, and not flushed yet */
    assert_int_equal(copy_percent(&p, false), 99);
    assert_int_equal(copy_percent(&p, true), 100);
    p.image = 0;
    assert_int_equal(copy_percent(&p, false), -1);
    p.total = 200; /* a compressed source does not reveal the image size */
    p.pulled = 50;
    assert_int_equal(copy_percent(&p, false), 25);
    p.state = DC_FILL_VERIFYING;
    assert_int_equal(copy_percent(&p, false), -1);
    p.image = 1000;
    p.verified = 310;
    assert_int_equal(copy_percent(&p, false), 31);
}

/* Neither resumed bytes nor the read-back count towards the write rate. */
TEST(rate_counts_only_this_runs_writes)
{
    struct dc_fill_progress p = {.state = DC_FILL_WRITING};
    struct copy_rate r = {0};
    double rate = 0;

    copy_rate_add(&r, 0, &p);
    p.resumed = 900 * DC_MIB;
    p.written = p.resumed + DC_MIB;
    copy_rate_add(&r, DC_NS_PER_S, &p);
    assert_true(copy_rate_get(&r, &rate));
    assert_true(rate == (double)DC_MIB);
    p.state = DC_FILL_VERIFYING;
    copy_rate_add(&r, 2 * DC_NS_PER_S, &p);
    assert_false(copy_rate_get(&r, &rate));
    p.verified = 7 * DC_MIB;
    copy_rate_add(&r, 3 * DC_NS_PER_S, &p);
    assert_true(copy_rate_get(&r, &rate));
    assert_true(rate == 7.0 * DC_MIB);
}

TEST(rate_covers_only_the_last_seconds)
{
    const struct dc_fill_progress none = {0}, still = {.written = 2000 * DC_MIB};
    struct copy_rate r = {0}, fast = steady(100 * DC_MIB);
    double rate = 0;

    assert_false(copy_rate_get(&r, &rate));
    copy_rate_add(&r, 1, &none);
    assert_false(copy_rate_get(&r, &rate));
    assert_true(copy_rate_get(&fast, &rate));
    assert_true(rate > 99.0 * DC_MIB && rate < 101.0 * DC_MIB);
    for (uint64_t s = 0; s < 20; s++) /* the copy stalls */
        copy_rate_add(&fast, (100 + s) * DC_NS_PER_S, &still);
    assert_true(copy_rate_get(&fast, &rate));
    assert_true(rate == 0);
}

TEST(remaining_time_is_estimated_and_formatted)
{
    struct dc_fill_progress p = {.image = 1000 * DC_MIB, .written = 400 * DC_MIB};
    struct copy_rate r = steady(100 * DC_MIB), none = {0}, slow = steady(2);
    char text[COPY_TIME_TEXT];
    uint64_t s = 0;

    assert_true(copy_eta(&p, &r, &s));
    assert_int_equal(s, 6);
    assert_false(copy_eta(&p, &none, &s));
    assert_false(copy_eta(&p, &slow, &s)); /* in ten years */
    p.image = 0;
    assert_false(copy_eta(&p, &r, &s));
    p.total = 100 * DC_MIB;
    assert_true(copy_eta(&p, &r, &s)); /* of the source, at 50 MiB/s */
    assert_int_equal(s, 2);
    assert_string_equal(copy_time_text(7, text), "0:07");
    assert_string_equal(copy_time_text(3723, text), "1:02:03");
}

TEST(progress_bar_fits_the_terminal)
{
    struct dc_fill_progress p = {.state = DC_FILL_WRITING,
                                 .image = 1000 * DC_MIB,
                                 .written = 400 * DC_MIB,
                                 .retries = 2};
    struct copy_rate r = steady(100 * DC_MIB);
    char line[COPY_LINE];

    copy_bar_text(&p, &r, false, 120, line);
    assert_non_null(strstr(line, " 40% ["));
    assert_non_null(strstr(line, "100.0 MiB/s"));
    assert_non_null(strstr(line, "2 retries"));
    assert_non_null(strstr(line, "ETA 0:06"));
    for (unsigned columns = 0; columns < 300; columns++) {
        copy_bar_text(&p, &r, false, columns, line);
        assert_true(strlen(line) < DC_MAX(columns, 21u));
    }
    p.image = 0;
    copy_bar_text(&p, &r, false, 120, line);
    assert_null(strchr(line, '%'));
    p.total = 800 * DC_MIB;
    p.pulled = 200 * DC_MIB;
    copy_bar_text(&p, &r, false, 120, line);
    assert_non_null(strstr(line, " 25% ["));
    assert_non_null(strstr(line, "400.0 MiB, 200.0 MiB of 800.0 MiB read"));
    p.image = 1000 * DC_MIB;
    p.state = DC_FILL_VERIFYING;
    p.verified = 500 * DC_MIB;
    p.retries = 1;
    copy_bar_text(&p, &r, false, 120, line);
    assert_non_null(strstr(line, "verifying 500.0 MiB of 1000.0 MiB"));
    assert_non_null(strstr(line, "1 retry"));
    p.state = DC_FILL_OPENING;
    p.pulled = 3 * DC_MIB;
    copy_bar_text(&p, &r, false, 120, line);
    assert_string_equal(line, "reading the tables of the image, 3.00 MiB");
    p.image = 0;
    copy_bar_text(&p, &r, false, 120, line);
    assert_string_equal(line, "waiting for the source, 3.00 MiB read");
    p.pulled = 0;
    copy_bar_text(&p, &r, false, 120, line);
    assert_string_equal(line, "waiting for the source");
}

/* The source delivers data although nothing has been written yet. */
TEST(a_slow_source_is_seen)
{
    struct dc_fill_progress p = {
        .state = DC_FILL_WRITING, .image = 1000 * DC_MIB, .pulled = 10 * DC_KIB};
    struct copy_rate r = {0};
    char line[COPY_LINE];

    for (uint64_t s = 1; s <= 3; s++) {
        p.pulled += DC_KIB;
        copy_rate_add(&r, s * DC_NS_PER_S, &p);
    }
    copy_bar_text(&p, &r, false, 120, line);
    assert_non_null(strstr(line, "of 1000.0 MiB, 13.0 KiB read  1.00 KiB/s"));
}

TEST(progress_is_reported_as_json)
{
    struct dc_fill_progress p = {.state = DC_FILL_VERIFYING,
                                 .image = 1000,
                                 .verified = 250,
                                 .resumed = 3,
                                 .connections = 4,
                                 .restarted = true,
                                 .format = "qcow2"};
    struct copy_rate none = {0};
    dc_autojson json_t *j = copy_progress_json(&p, &none, false);

    assert_non_null(j);
    assert_string_equal(dc_json_str(j, "state"), "verifying");
    assert_string_equal(dc_json_str(j, "format"), "qcow2");
    assert_int_equal(dc_json_int(j, "percent"), 25);
    assert_int_equal(dc_json_int(j, "verified"), 250);
    assert_int_equal(dc_json_int(j, "resumed"), 3);
    assert_int_equal(dc_json_int(j, "connections"), 4);
    assert_true(dc_json_bool(j, "restarted"));
    assert_true(json_is_null(json_object_get(j, "rate")));
    assert_true(json_is_null(json_object_get(j, "total")));
}
