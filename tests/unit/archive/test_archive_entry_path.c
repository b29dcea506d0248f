// SPDX-License-Identifier: Apache-2.0
/* unit/archive/test_archive_entry_path.c - which names an archive may use. */
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/num.h"
#include "lib/test.h"

TEST(paths_are_normalised_or_refused)
{
    static const struct {
        const char *path, *want; /* NULL: refused */
    } rows[] = {
        {"a", "a"},
        {"a/b", "a/b"},
        {"./a", "a"},
        {"a/", "a"},
        {"a//b///c//", "a/b/c"},
        {"./././a/./b/.", "a/b"},
        {".", ""},
        {"./", ""},
        {"...", "..."},
        {"..a/b..", "..a/b.."},
        {".a", ".a"},
        {"a\nb", "a\nb"},
        {"", NULL},
        {NULL, NULL},
        {"/", NULL},
        {"/etc/passwd", NULL},
        {"//a", NULL},
        {"..", NULL},
        {"../a", NULL},
        {"a/..", NULL},
        {"a/../b", NULL},
        {"a/../../b", NULL},
        {"./../b", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char made[PATH_MAX] = "untouched";
        struct dc_err err = {0};
        int rc = entry_path_clean(rows[i].path, made, &err);

        if (rc != (rows[i].want ? 0 : -1))
            print_message("row %zu: %s\n", i, err.msg);
        assert_int_equal(rc, rows[i].want ? 0 : -1);
        assert_string_equal(made, rows[i].want ? rows[i].want : "untouched");
        assert_int_equal(err.kind, rows[i].want ? DC_OK : DC_BAD_INPUT);
    }
}

/* A component of 255 bytes fits, one of 256 does not; the same for paths of 4095 and 4096. */
TEST(name_and_path_lengths_are_limited)
{
    char path[PATH_MAX + 8], made[PATH_MAX];
    struct dc_err err = {0};

    memset(path, 'a', sizeof path);
    path[NAME_MAX] = '\0';
    assert_int_equal(entry_path_clean(path, made, &err), 0);
    assert_int_equal(strlen(made), NAME_MAX);
    path[NAME_MAX] = 'a';
    path[NAME_MAX + 1] = '\0';
    assert_int_equal(entry_path_clean(path, made, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);

    memset(path, 'a', sizeof path);
    for (size_t i = 99; i < sizeof path; i += 100)
        path[i] = '/';
    path[PATH_MAX - 1] = '\0';
    dc_err_clear(&err);
    assert_int_equal(entry_path_clean(path, made, &err), 0);
    assert_string_equal(made, path);
    path[PATH_MAX - 1] = 'a';
    path[PATH_MAX] = '\0';
    assert_int_equal(entry_path_clean(path, made, &err), -1);
}

TEST(paths_are_escaped_and_shortened_for_messages)
{
    char show[ENTRY_PATH_SHOW], name[2 * ENTRY_PATH_SHOW];

    assert_string_equal(entry_path_show("plain \xc3\xa4", show), "plain \xc3\xa4");
    assert_string_equal(entry_path_show("a\n\x1b[1m\x7f\\", show), "a\\n\\x1b[1m\\x7f\\");
    assert_string_equal(entry_path_show("\302\233\377", show), "\\u009b\\xff");
    assert_string_equal(entry_path_show("", show), ".");

    memset(name, 'a', sizeof name);
    name[sizeof name - 1] = '\0';
    entry_path_show(name, show);
    assert_true(strlen(show) < ENTRY_PATH_SHOW);
    assert_string_equal(show + strlen(show) - 4, "a...");
    memset(name, '\n', sizeof name - 1);
    entry_path_show(name, show);
    assert_true(strlen(show) < ENTRY_PATH_SHOW);
    assert_string_equal(show + strlen(show) - 5, "\\n...");
}

TEST(path_splits_into_parent_and_basename)
{
    size_t parent = 99;

    assert_string_equal(entry_path_basename("a", &parent), "a");
    assert_int_equal(parent, 0);
    assert_string_equal(entry_path_basename("a/b/c", &parent), "c");
    assert_int_equal(parent, 3);
    assert_string_equal(entry_path_basename("", &parent), "");
    assert_int_equal(parent, 0);
}
