// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_small_file.c - reads files, links and /proc up to a limit. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/system/small_file.h"
#include "base/text/buf.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

/* Returns the path, which the caller frees. */
static char *write_file(const char *dir, const char *data, size_t len)
{
    char *path = dc_asprintf("%s/file", dir);
    FILE *file = fopen(path, "we");

    assert_non_null(file);
    assert_int_equal(fwrite(data, 1, len, file), len);
    assert_int_equal(fclose(file), 0);
    return path;
}

TEST(a_file_is_read_up_to_the_limit)
{
    static char data[40000];
    char dir[FIXTURE_DIR];
    struct dc_err err = {0};
    dc_autofree char *text = NULL;
    char *refused = NULL;
    size_t len = 0;

    for (size_t i = 0; i < sizeof data; i++)
        data[i] = (char)(i % 127);
    fixture_dir(dir);
    dc_autofree char *path = write_file(dir, data, sizeof data);
    assert_int_equal(dc_small_file_read(path, sizeof data, &text, &len, &err), 0);
    assert_int_equal(len, sizeof data);
    assert_memory_equal(text, data, len);
    assert_int_equal(text[len], 0);
    assert_int_equal(dc_small_file_read(path, sizeof data - 1, &refused, &len, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_null(refused);
    fixture_remove(dir);
}

TEST(links_and_files_without_a_size_are_read)
{
    char dir[FIXTURE_DIR];
    struct dc_err err = {0};
    dc_autofree char *key = NULL, *status = NULL;

    fixture_dir(dir);
    dc_autofree char *path = write_file(dir, "key", 3), *link = dc_asprintf("%s/link", dir);
    assert_int_equal(symlink(path, link), 0);
    assert_int_equal(dc_small_file_read_text(dir, "link", 3, &key, &err), 0);
    assert_string_equal(key, "key");
    assert_int_equal(dc_small_file_read("/proc/self/status", 65536, &status, NULL, &err), 0);
    assert_non_null(strstr(status, "Pid:"));
    fixture_remove(dir);
}

static void assert_refused(const char *dir, const char *name, enum dc_err_kind kind)
{
    struct dc_err err = {0};
    char *text = NULL;

    assert_int_equal(dc_small_file_read_text(dir, name, 10, &text, &err), -1);
    assert_int_equal(err.kind, kind);
    assert_non_null(strstr(err.msg, dir));
    assert_null(text);
}

TEST(missing_files_directories_and_empty_text_are_refused)
{
    char dir[FIXTURE_DIR];
    struct dc_err err = {0};
    dc_autofree char *text = NULL;

    fixture_dir(dir);
    dc_autofree char *path = write_file(dir, "", 0);
    assert_int_equal(dc_small_file_read(path, 0, &text, NULL, &err), 0);
    assert_string_equal(text, "");
    assert_refused(dir, "file", DC_BAD_INPUT);
    assert_refused(dir, ".", DC_BAD_INPUT);
    assert_refused(dir, "missing", DC_NOT_FOUND);
    assert_refused(dir, "file/below", DC_NOT_FOUND);
    fixture_remove(dir);
}
