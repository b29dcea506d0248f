// SPDX-License-Identifier: Apache-2.0
/* tests of fill/journal.h */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "fill/journal.h"
#include "lib/test.h"

static const struct journal full = {.source = "0123",
                                    .target = "disk 7:1",
                                    .validator = "\"tag\"",
                                    .format = "raw",
                                    .served = 1ull << 40,
                                    .volume = (1ull << 40) + 512,
                                    .durable = (char *)(uintptr_t) "0+10000",
                                    .digest = "sha256",
                                    .digest_at = 65536,
                                    .digest_state = (char *)(uintptr_t) "00ff"};

static char *print(const struct journal *j)
{
    struct dc_err err = {0};
    char *text = journal_print(j, &err);

    assert_non_null(text);
    return text;
}

static void assert_same(const struct journal *a, const struct journal *b)
{
    assert_string_equal(a->source, b->source);
    assert_string_equal(a->target, b->target);
    assert_string_equal(a->validator, b->validator);
    assert_string_equal(a->format, b->format);
    assert_string_equal(a->digest, b->digest);
    assert_string_equal(a->durable, b->durable);
    assert_int_equal(a->served, b->served);
    assert_int_equal(a->volume, b->volume);
    assert_int_equal(a->digest_at, b->digest_at);
    assert_int_equal(!a->digest_state, !b->digest_state);
    if (a->digest_state)
        assert_string_equal(a->digest_state, b->digest_state);
}

TEST(journal_round_trips_through_text)
{
    struct journal some = full, back = {0};
    struct dc_err err = {0};
    char *text = print(&full);

    assert_int_equal(journal_parse(text, &back, &err), 0);
    assert_same(&full, &back);
    journal_done(&back);
    free(text);

    some.digest[0] = '\0';
    some.digest_state = NULL;
    text = print(&some);
    assert_int_equal(journal_parse(text, &back, &err), 0);
    assert_same(&some, &back);
    journal_done(&back);
    free(text);
}

TEST(any_changed_or_missing_byte_is_detected)
{
    char *text = print(&full);
    size_t len = strlen(text);

    for (size_t i = 0; i + 1 < len; i++) {
        struct journal back = {0};
        struct dc_err err = {0};
        char was = text[i];

        text[i] = (char)(was ^ 1);
        assert_int_equal(journal_parse(text, &back, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
        dc_err_clear(&err);
        text[i] = '\0';
        assert_int_equal(journal_parse(text, &back, &err), -1);
        text[i] = was;
    }
    free(text);
}

/* The checksums are right, but no fill would write these contents. */
TEST(other_contents_are_refused)
{
    static const char too_long[] =
        "{\"durable\": \"\", \"source\": \"0123456789012345678901234567890123456789"
        "0123456789012345678901234567890123456789\"}";
    const char *const bodies[] = {
        "", "{}", "[]", "{\"durable\": 7}", too_long, "{\"durable\": \"\", \"served\": -1}"};

    for (size_t i = 0; i < DC_LEN(bodies); i++) {
        struct journal back = {0};
        struct dc_err err = {0};
        char sum[DC_SHA256_HEX], text[512];

        assert_int_equal(dc_sha256_hex(bodies[i], strlen(bodies[i]), sum, &err), 0);
        snprintf(text, sizeof text, "decant-journal 1 %s\n%s\n", sum, bodies[i]);
        assert_int_equal(journal_parse(text, &back, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
    }
}

TEST(files_are_found_kept_and_removed)
{
    char dir[] = "/tmp/decant-journal-XXXXXX", path[64], other[64];
    struct journal back = {0};
    struct dc_err err = {0};
    bool found = true;

    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/j", dir);
    snprintf(other, sizeof other, "%s/none/j", dir);
    assert_int_equal(journal_load(path, &back, &found, &err), 0);
    assert_false(found);
    assert_int_equal(journal_save(path, &full, &err), 0);
    assert_int_equal(journal_load(path, &back, &found, &err), 0);
    assert_true(found);
    assert_same(&full, &back);
    journal_done(&back);
    assert_int_equal(journal_remove(path, &err), 0);
    assert_int_equal(journal_remove(path, &err), 0); /* absent is fine */
    assert_int_equal(journal_save(other, &full, &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_non_null(strstr(err.msg, other));
    dc_err_clear(&err);

    /* A file that is no journal is refused and left unchanged. */
    int fd = open(path, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(write(fd, "my notes\n", 9), 9);
    close(fd);
    assert_int_equal(journal_load(path, &back, &found, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    assert_non_null(strstr(err.msg, path));
    unlink(path);
    rmdir(dir);
}
