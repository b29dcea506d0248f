// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_overwrite_evidence.c - which responses show that a file was modified. */
#include "base/num.h"
#include "lib/test.h"
#include "source/http/overwrite_evidence.h"

enum { OLD = 100, START = 5000, END = 6000 };
#define BEFORE(date) .modified_s = (date), .responded_s = START
#define AFTER(date)  .modified_s = (date), .responded_s = END

TEST(only_stored_files_with_a_date_are_checked)
{
    static const struct {
        const char *name;
        bool expected;
        struct http_file_status before;
    } rows[] = {
        {"a strong date", true, {BEFORE(OLD), .has_strong_date = true}},
        {"an ETag from nginx", true, {BEFORE(START), .has_nginx_etag = true}},
        {"a server that accepts ranges", true, {BEFORE(1), .accepts_ranges = true}},
        {"the file has changed before", true, {BEFORE(START), .follows_change = true}},
        {"no sign of a stored file", false, {BEFORE(START)}},
        {"no date", false, {BEFORE(0), .accepts_ranges = true}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        print_message("%s\n", rows[i].name);
        assert_int_equal(http_can_detect_overwrite(&rows[i].before), rows[i].expected);
    }
}

static const struct {
    const char *name;
    enum overwrite_evidence expected;
    struct http_file_status before, after;
} pairs[] = {
    {"the same date", OVERWRITE_RULED_OUT, {BEFORE(OLD)}, {AFTER(OLD)}},
    {"the same placeholder date", OVERWRITE_RULED_OUT, {BEFORE(1)}, {AFTER(1)}},
    {"modified at the end", OVERWRITE_SHOWN, {BEFORE(OLD)}, {AFTER(END)}},
    {"modified a minute before the start", OVERWRITE_SHOWN, {BEFORE(OLD)}, {AFTER(START - 60)}},
    {"nginx: the size changes within one second",
     OVERWRITE_SHOWN,
     {BEFORE(OLD), .bytes = 1, .has_nginx_etag = true},
     {AFTER(OLD), .bytes = 2}},
    {"nginx: the same size",
     OVERWRITE_RULED_OUT,
     {BEFORE(OLD), .bytes = 1, .has_nginx_etag = true},
     {AFTER(OLD), .bytes = 1}},
    {"another size with the same date",
     OVERWRITE_RULED_OUT,
     {BEFORE(OLD), .bytes = 1},
     {AFTER(OLD), .bytes = 2}},
    {"the file that caused a restart still grows",
     OVERWRITE_SHOWN,
     {BEFORE(START), .bytes = 1, .follows_change = true},
     {AFTER(END), .bytes = 2}},
    {"the file that caused a restart has a new date",
     OVERWRITE_NOT_SHOWN,
     {BEFORE(START), .follows_change = true},
     {AFTER(END)}},
    {"an error page without a date", OVERWRITE_UNKNOWN, {BEFORE(OLD)}, {AFTER(0)}},
    {"an error page of another type",
     OVERWRITE_UNKNOWN,
     {BEFORE(OLD)},
     {AFTER(END), .type_hash = 1}},
    {"a redirect to an error page",
     OVERWRITE_UNKNOWN,
     {BEFORE(OLD)},
     {AFTER(END), .is_redirected = true}},
    {"a mirror's copy from before the start",
     OVERWRITE_NOT_SHOWN,
     {BEFORE(OLD), .bytes = 1},
     {AFTER(START - 61), .bytes = 1}},
    {"a mirror's copy that is older", OVERWRITE_NOT_SHOWN, {BEFORE(START)}, {AFTER(START - 1)}},
    {"a mirror's copy without a size",
     OVERWRITE_NOT_SHOWN,
     {BEFORE(OLD), .bytes = 1},
     {AFTER(OLD + 1)}},
    {"a mirror's copy, where only it has a size",
     OVERWRITE_NOT_SHOWN,
     {BEFORE(OLD)},
     {AFTER(OLD + 1), .bytes = 1}},
    {"a larger version copied with its date",
     OVERWRITE_SHOWN,
     {BEFORE(OLD), .bytes = 1},
     {AFTER(OLD + 1), .bytes = 2}},
    {"a smaller version copied with its date",
     OVERWRITE_SHOWN,
     {BEFORE(OLD), .bytes = 2},
     {AFTER(OLD + 1), .bytes = 1}},
    {"each response is dated anew",
     OVERWRITE_NOT_SHOWN,
     {BEFORE(START), .bytes = 1},
     {AFTER(END - 2), .bytes = 2}},
    {"each response is dated by a clock that lags",
     OVERWRITE_NOT_SHOWN,
     {BEFORE(START - 300)},
     {AFTER(END - 298)}},
    {"modified shortly before the end", OVERWRITE_SHOWN, {BEFORE(START)}, {AFTER(END - 3)}},
    {"nginx dates no response anew",
     OVERWRITE_SHOWN,
     {BEFORE(START), .has_nginx_etag = true},
     {AFTER(END)}},
};

TEST(each_pair_of_responses_has_its_evidence)
{
    for (size_t i = 0; i < DC_LEN(pairs); i++) {
        const enum overwrite_evidence got =
            http_find_overwrite_evidence(&pairs[i].before, &pairs[i].after);

        if (got != pairs[i].expected)
            fail_msg("%s: got %d", pairs[i].name, (int)got);
    }
}

TEST(only_a_file_that_has_just_changed_needs_time)
{
    const struct http_file_status changed = {BEFORE(START - 4), .follows_change = true},
                                  settled = {BEFORE(START - 5), .follows_change = true},
                                  fresh = {BEFORE(START)};

    assert_int_equal(http_get_settling_time_s(&changed), 5);
    assert_int_equal(http_get_settling_time_s(&settled), 0);
    assert_int_equal(http_get_settling_time_s(&fresh), 0);
}
