// SPDX-License-Identifier: Apache-2.0
/* A token file that is replaced, emptied, removed. */
#include <stdlib.h>
#include <string.h>

#include <stdio.h>
#include <unistd.h>

#include "kube/token.h"
#include "lib/test.h"

static char dir[] = "/tmp/decant-token.XXXXXX";
static char path[64], other[64];

static int make_dir(void **state)
{
    (void)state;
    if (!mkdtemp(dir))
        return -1;
    (void)snprintf(path, sizeof path, "%s/token", dir);
    (void)snprintf(other, sizeof other, "%s/new", dir);
    return 0;
}

static int remove_dir(void **state)
{
    (void)state;
    (void)unlink(path);
    return rmdir(dir);
}

/* Renames a new file over the old one, as kubelet does. */
static void put(const char *text)
{
    FILE *f = fopen(other, "w");
    assert_non_null(f);
    (void)fputs(text, f);
    (void)fclose(f);
    assert_int_equal(rename(other, path), 0);
}

TEST(a_changed_token_file_is_read_again)
{
    struct dc_kube_token t;
    struct dc_err err = {0};

    dc_kube_token_init(&t, path, "fixed");
    assert_int_equal(dc_kube_token_refresh(&t, &err), -1); /* The file has never existed. */
    assert_int_equal(err.kind, DC_UNAVAILABLE);
    dc_err_clear(&err);

    put("\n");
    assert_int_equal(dc_kube_token_refresh(&t, &err), -1);
    dc_err_clear(&err);
    put("first\n");
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_string_equal(t.text, "first");
    put("other"); /* The same length and time as the first token. */
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_string_equal(t.text, "other");

    put(""); /* A half-written file keeps the old token. */
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_string_equal(t.text, "other");
    assert_int_equal(unlink(path), 0);
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_string_equal(t.text, "other");

    put("third");
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_string_equal(t.text, "third");
    dc_kube_token_done(&t);
}

TEST(an_unchanged_token_file_is_read_again_only_after_invalidation)
{
    struct dc_kube_token t;
    struct dc_err err = {0};
    const char *before;

    put("same");
    dc_kube_token_init(&t, path, NULL);
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    before = t.text;
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_ptr_equal(t.text, before); /* not read again */
    assert_int_equal(t.file.st_size, 4);
    dc_kube_token_invalidate(&t);
    assert_int_equal(t.file.st_size, 0);
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_int_equal(t.file.st_size, 4);
    dc_kube_token_done(&t);
}

TEST(a_literal_token_needs_no_file)
{
    struct dc_kube_token t;
    struct dc_err err = {0};

    dc_kube_token_init(&t, NULL, "fixed");
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_string_equal(t.text, "fixed");
    dc_kube_token_done(&t);
    dc_kube_token_init(&t, NULL, NULL);
    assert_int_equal(dc_kube_token_refresh(&t, &err), 0);
    assert_null(t.text);
    dc_kube_token_done(&t);
}

int main(void)
{
    return t_run_tests(make_dir, remove_dir);
}
