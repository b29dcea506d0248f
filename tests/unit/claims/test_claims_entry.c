// SPDX-License-Identifier: Apache-2.0
/* claims/observe/entry.c: the memory of a PVC's entry, and its strings. */
#include <stdlib.h>
#include <string.h>

#include <malloc.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "lib/test.h"
#include "observe/entry.h"

/* Thousands of PVCs may be waiting, as after a night without a provisioner. */
TEST(an_entry_for_a_waiting_pvc_stays_small)
{
    enum { MANY = 2000, MOST = 2048 };
    static struct dc_entry *all[MANY];

    size_t before = mallinfo2().uordblks;
    for (int i = 0; i < MANY; i++) {
        all[i] = calloc(1, sizeof **all);
        dc_entry_set_names(all[i], "shop", "data-db-0", "fedora-import");
        dc_text_set(&all[i]->probe.validator, "\"5d8c72a5edda8d6a-100000\"");
    }
    size_t each = (mallinfo2().uordblks - before) / MANY; /* 0 under a sanitizer */
    print_message("%zu bytes a claim\n", each);
    for (int i = 0; i < MANY; i++) {
        dc_entry_done(all[i]);
        free(all[i]);
    }
    assert_in_range(each, 0, MOST);
    /* This also holds under a sanitizer. malloc needs the rest for itself and the four texts. */
    assert_in_range(sizeof **all, 0, MOST - 152);
}

TEST(setting_a_text_never_leaves_the_old_value)
{
    char *text = NULL, many[2 * DC_TEXT_SIZE];

    dc_text_set(&text, "");
    assert_null(text);
    assert_string_equal(dc_text(text), "");
    dc_text_set(&text, "one");
    const char *kept = text;
    dc_text_set(&text, "one");
    assert_ptr_equal(text, kept);
    dc_text_set(&text, "on");
    assert_string_equal(text, "on");

    memset(many, 'x', sizeof many - 1);
    many[sizeof many - 1] = '\0';
    dc_text_set(&text, many);
    assert_int_equal(strlen(text), DC_TEXT_SIZE - 1);
    memcpy(many + DC_TEXT_SIZE - 3, "\u20ac", 3);
    dc_text_set(&text, many);
    assert_int_equal(strlen(text), DC_TEXT_SIZE - 3);
    free(text);
}

TEST(a_retry_forgets_the_result_of_the_probe)
{
    dc_autojson json_t *source = json_pack("{s{ss}}", "metadata", "uid", "s-1");
    struct dc_entry e = {0};

    dc_entry_reset_if_source_changed(&e, source, "");
    dc_text_set(&e.probe.message, "cannot connect");
    dc_entry_reset_if_source_changed(&e, source, "again");
    assert_null(e.probe.message);
    dc_entry_done(&e);
}

/* The count determines the backoff before the next attempt. */
TEST(consecutive_attempts_without_progress_are_counted)
{
    struct dc_fill_findings f = {0};

    assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", 1), 0);
    /* Another controller's attempt is retried at once. */
    assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", 2), 0);
    assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", 5), 3); /* These pods never ran. */
    dc_fill_reset_for_retry(&f, "p", 1);
    for (int64_t g = 1; g < 6; g++) {
        assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", g), g - 1);
        assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", g + 3), g + 1);
        dc_fill_reset_for_retry(&f, "p", g + 1);
    }
    f.durable_bytes = 5; /* Further than any earlier attempt. */
    assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", 6), 0);
    dc_fill_reset_for_retry(&f, "p", 7);
    assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", 7), 1);
    f.durable_bytes = 5; /* No further than the last attempt. */
    assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", 7), 1);
    dc_fill_reset_for_retry(&f, "p", 8);
    assert_int_equal(dc_fill_count_fruitless_tries(&f, "p", 8), 2);
    dc_fill_reset_for_retry(&f, "q", 1); /* Another volume. */
    assert_int_equal(dc_fill_count_fruitless_tries(&f, "q", 1), 0);
    dc_fill_forget(&f);
}
