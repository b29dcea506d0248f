// SPDX-License-Identifier: Apache-2.0
/*
 * test_push_file.c - a verified push to a directory checks a file before it replaces another,
 * and a plain one hashes it only once.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "push/push.h"

static char directory[] = "/tmp/decant-push-file-XXXXXX";

static int run_in_directory(const char *command)
{
    dc_autofree char *script = dc_asprintf("%s/script", directory);
    dc_autofree char *text = dc_asprintf("cd %s && %s", directory, command);
    dc_autofree char *line = dc_asprintf("sh %s", script);

    t_write_file(script, text, strlen(text));
    return t_run(line);
}

static bool never_stops(void *arg)
{
    (void)arg;
    return false;
}

static int change_upload(void *command, struct dc_err *err)
{
    (void)err;
    assert_int_equal(run_in_directory(command), 0);
    return 0;
}

/* Pushes "new" over a copy of "old". `command` runs once all parts are written. */
static enum dc_err_kind push(const char *command)
{
    dc_autofree char *disk = dc_asprintf("%s/new", directory);
    dc_autofree char *url = dc_asprintf("%s/latest", directory);
    dc_autofree char *arg = dc_asprintf("for upload in .decant-upload.*; do %s; done", command);
    struct dc_push_spec spec = {.path = disk,
                                .format = DC_EXPORT_RAW,
                                .to = {.kind = DC_SOURCE_FILE, .url = url},
                                .read_back = DC_READ_BACK_ALL,
                                .stopped = never_stops,
                                .check = change_upload,
                                .arg = arg};
    struct dc_push_result result;
    struct dc_err err = {0};

    assert_int_equal(run_in_directory("cp old latest"), 0);
    assert_int_equal(dc_loop_new(&spec.loop, &err), 0);
    if (dc_push_to_bucket(&spec, &result, &err) == 0)
        assert_int_equal(result.progress.checked, result.progress.sent);
    dc_loop_free(spec.loop);
    assert_int_equal(run_in_directory("! ls -A | grep upload"), 0);
    return err.kind;
}

TEST(a_damaged_upload_replaces_nothing)
{
    static const char *const damage[] = {
        "printf x | dd of=$upload conv=notrunc status=none",
        "printf x | dd of=$upload bs=1M seek=8 conv=notrunc status=none",
        "truncate -s 1M $upload", "truncate -s -1 $upload"};

    for (size_t i = 0; i < DC_LEN(damage); i++) {
        assert_int_equal(push(damage[i]), DC_CHANGED);
        assert_int_equal(run_in_directory("cmp old latest"), 0);
    }
}

TEST(an_intact_upload_replaces_the_file)
{
    assert_int_equal(push("true"), DC_OK);
    assert_int_equal(run_in_directory("cmp new latest"), 0);
    /* An interrupted push of a larger disk leaves more data, which the completion cuts off. */
    assert_int_equal(push("echo more >>$upload"), DC_OK);
    assert_int_equal(run_in_directory("cmp new latest"), 0);
}

static _Atomic uint64_t hashed_bytes;

int __real_dc_digest_add(struct dc_digest *d, const void *data, size_t len, struct dc_err *err);
int __wrap_dc_digest_add(struct dc_digest *d, const void *data, size_t len, struct dc_err *err);
int __wrap_dc_digest_add(struct dc_digest *d, const void *data, size_t len, struct dc_err *err)
{
    hashed_bytes += len;
    return __real_dc_digest_add(d, data, len, err);
}

TEST(only_the_stored_file_is_hashed_and_only_once)
{
    dc_autofree char *disk = dc_asprintf("%s/sparse", directory);
    dc_autofree char *url = dc_asprintf("%s/image", directory);
    struct dc_push_spec spec = {.path = disk,
                                .format = DC_EXPORT_QCOW2,
                                .to = {.kind = DC_SOURCE_FILE, .url = url},
                                .stopped = never_stops};
    struct dc_push_result result;
    struct dc_err err = {0};

    assert_int_equal(run_in_directory("echo data >sparse && truncate -s 1G sparse"), 0);
    assert_int_equal(dc_loop_new(&spec.loop, &err), 0);
    hashed_bytes = 0;
    assert_int_equal(dc_push_to_bucket(&spec, &result, &err), 0);
    assert_in_range(hashed_bytes, result.progress.sent, result.progress.sent + DC_KIB);
    dc_loop_free(spec.loop);
}

static int create_disks(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(directory));
    return run_in_directory("echo old >old && echo new >new && truncate -s 9M new");
}

static int remove_disks(void **state)
{
    dc_autofree char *command = dc_asprintf("rm -r %s", directory);

    (void)state;
    return t_run(command);
}

int main(void)
{
    return t_run_tests(create_disks, remove_disks);
}
