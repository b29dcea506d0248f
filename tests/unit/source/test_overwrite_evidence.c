// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_overwrite_evidence.c - which responses show that a file was modified. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/num.h"
#include "source/http/overwrite_evidence.h"

enum { OLD = 100, START = 5000, END = 6000 };
#define BEFORE(date) .modified_s = (date), .responded_s = START
#define AFTER(date)  .modified_s = (date), .responded_s = END

static void only_stored_files_with_a_date_are_checked(void **state)
{
    static const struct {
        bool expected;
        struct http_file_status before;
    } rows[] = {
        {true, {BEFORE(OLD), .has_strong_date = true}},
        {true, {BEFORE(START), .has_nginx_etag = true}},
        {true, {BEFORE(1), .accepts_ranges = true}},
        {true, {BEFORE(START), .follows_change = true}},
        {false, {BEFORE(START)}},
        {false, {BEFORE(0), .accepts_ranges = true}},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++)
        assert_int_equal(http_can_detect_overwrite(&rows[i].before), rows[i].expected);
}

static void each_pair_of_responses_has_its_evidence(void **state)
{
    static const struct {
        enum overwrite_evidence expected;
        struct http_file_status before, after;
    } rows[] = {
        {OVERWRITE_RULED_OUT, {BEFORE(OLD)}, {AFTER(OLD)}},
        {OVERWRITE_RULED_OUT, {BEFORE(1)}, {AFTER(1)}},
        {OVERWRITE_SHOWN, {BEFORE(OLD)}, {AFTER(END)}},
        {OVERWRITE_SHOWN, {BEFORE(OLD)}, {AFTER(START - 60)}},
        /* The size changes within one second. */
        {OVERWRITE_SHOWN,
         {BEFORE(OLD), .bytes = 1, .has_nginx_etag = true},
         {AFTER(OLD), .bytes = 2}},
        {OVERWRITE_RULED_OUT,
         {BEFORE(OLD), .bytes = 1, .has_nginx_etag = true},
         {AFTER(OLD), .bytes = 1}},
        {OVERWRITE_RULED_OUT, {BEFORE(OLD), .bytes = 1}, {AFTER(OLD), .bytes = 2}},
        /* The file that caused a restart is still being written. */
        {OVERWRITE_SHOWN,
         {BEFORE(START), .bytes = 1, .follows_change = true},
         {AFTER(END), .bytes = 2}},
        {OVERWRITE_NOT_SHOWN, {BEFORE(START), .follows_change = true}, {AFTER(END)}},
        /* The page for an expired link. */
        {OVERWRITE_UNKNOWN, {BEFORE(OLD)}, {AFTER(0)}},
        {OVERWRITE_UNKNOWN, {BEFORE(OLD)}, {AFTER(END), .type_hash = 1}},
        {OVERWRITE_UNKNOWN, {BEFORE(OLD)}, {AFTER(END), .is_redirected = true}},
        /* A mirror's copy. */
        {OVERWRITE_NOT_SHOWN, {BEFORE(OLD), .bytes = 1}, {AFTER(START - 61), .bytes = 1}},
        {OVERWRITE_NOT_SHOWN, {BEFORE(START)}, {AFTER(START - 1)}},
        {OVERWRITE_NOT_SHOWN, {BEFORE(OLD), .bytes = 1}, {AFTER(OLD + 1)}},
        {OVERWRITE_NOT_SHOWN, {BEFORE(OLD)}, {AFTER(OLD + 1), .bytes = 1}},
        /* A new version that was copied with its date. */
        {OVERWRITE_SHOWN, {BEFORE(OLD), .bytes = 1}, {AFTER(OLD + 1), .bytes = 2}},
        {OVERWRITE_SHOWN, {BEFORE(OLD), .bytes = 2}, {AFTER(OLD + 1), .bytes = 1}},
        /* Each response is dated anew, perhaps by a clock that lags. */
        {OVERWRITE_NOT_SHOWN, {BEFORE(START), .bytes = 1}, {AFTER(END - 2), .bytes = 2}},
        {OVERWRITE_NOT_SHOWN, {BEFORE(START - 300)}, {AFTER(END - 298)}},
        {OVERWRITE_SHOWN, {BEFORE(START)}, {AFTER(END - 3)}},
        {OVERWRITE_SHOWN, {BEFORE(START), .has_nginx_etag = true}, {AFTER(END)}},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const enum overwrite_evidence got =
            http_find_overwrite_evidence(&rows[i].before, &rows[i].after);

        if (got != rows[i].expected)
            fail_msg("row %zu: got %d", i, (int)got);
    }
}

static void only_a_file_that_has_just_changed_needs_time(void **state)
{
    const struct http_file_status changed = {BEFORE(START - 4), .follows_change = true},
                                  settled = {BEFORE(START - 5), .follows_change = true},
                                  fresh = {BEFORE(START)};

    (void)state;
    assert_int_equal(http_get_settling_time_s(&changed), 5);
    assert_int_equal(http_get_settling_time_s(&settled), 0);
    assert_int_equal(http_get_settling_time_s(&fresh), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_stored_files_with_a_date_are_checked),
        cmocka_unit_test(each_pair_of_responses_has_its_evidence),
        cmocka_unit_test(only_a_file_that_has_just_changed_needs_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
