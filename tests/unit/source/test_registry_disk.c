// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_registry_disk.c - layers entry by entry, and which file in them is the disk. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/tar.h"
#include "lib/test.h"
#include "source/disk_search.h"

/*
 * Lists all entries as "PATH TYPE SIZE\n", feeding `step` bytes at a time. Reads the content of
 * every second entry.
 */
static enum dc_tar_event list(const struct t_tar *tar, size_t step, char *ret, size_t cap,
                              struct dc_err *err)
{
    struct dc_tar t = {0};
    size_t n = 0, entries = 0;
    enum dc_tar_event is = DC_TAR_MORE;
    bool taken = false;

    ret[0] = '\0';
    for (size_t at = 0; at < tar->len && is != DC_TAR_FAIL;) {
        size_t used = 0, len = DC_MIN(step, tar->len - at);

        if (taken && t.left > 0) { /* the content is for somebody else */
            len = DC_MIN((uint64_t)len, t.left);
            t.left -= len;
            at += len;
            continue;
        }
        taken = false;
        is = dc_tar_read(&t, tar->data + at, len, &used, err);
        at += used;
        if (is == DC_TAR_ENTRY) {
            taken = ++entries % 2 == 1;
            n += (size_t)snprintf(ret + n, cap - n, "%s %d %llu\n", t.path, (int)t.type,
                                  (unsigned long long)t.left);
        }
    }
    if (is != DC_TAR_FAIL)
        assert_true(dc_tar_is_complete(&t));
    dc_tar_done(&t);
    return is;
}

TEST(tar_entries_are_listed_from_any_fragments)
{
    static const size_t steps[] = {1, 7, 512, 4096, 1 << 20};
    struct t_tar tar = {0};
    char long_name[301], want[2048], got[2048];
    struct dc_err err = {0};

    memset(long_name, 'n', 300);
    long_name[300] = '\0';
    t_tar_add(&tar, &(struct t_tar_entry){.name = "disk/", .type = '5'});
    t_tar_add(&tar, &(struct t_tar_entry){.name = "disk/a.img", .size = 1025});
    t_tar_add(&tar, &(struct t_tar_entry){.name = "disk/b", .type = '2', .link = "a.img"});
    t_tar_pax(&tar, "path", long_name, 300);
    t_tar_add(&tar, &(struct t_tar_entry){.name = "short", .size = 512});
    t_tar_add(&tar, &(struct t_tar_entry){.name = "old", .size = 3, .v7 = true});
    t_tar_add(&tar, &(struct t_tar_entry){.name = "long", .type = 'L', .text = long_name});
    t_tar_add(&tar, &(struct t_tar_entry){.name = "cut", .text = "x"});
    t_tar_add(&tar, &(struct t_tar_entry){.name = "last", .text = "x"});
    t_tar_end(&tar);
    t_tar_bytes(&tar, "what is past the end does not matter", 36);
    (void)snprintf(want, sizeof want,
                   "disk/ %d 0\ndisk/a.img 0 1025\ndisk/b %d 0\n%s 0 512\nold 0 3\n%s 0 "
                   "1\nlast 0 1\n",
                   DC_TAR_DIRECTORY, DC_TAR_LINK, long_name, long_name);
    for (size_t i = 0; i < DC_LEN(steps); i++) {
        if (list(&tar, steps[i], got, sizeof got, &err) == DC_TAR_FAIL)
            fail_msg("%s", err.msg);
        assert_string_equal(got, want);
    }
    struct t_tar unpadded = tar;
    unpadded.len = 512 + 512 + 1025; /* all of a.img, and nothing behind it: umoci 0.4 */
    assert_int_equal(list(&unpadded, 4096, got, sizeof got, &err), DC_TAR_MORE);
    tar.data[512 + 3]++; /* the header of a.img */
    assert_int_equal(list(&tar, 4096, got, sizeof got, &err), DC_TAR_FAIL);
    assert_int_equal(err.kind, DC_CORRUPT);
    free(tar.data);
}

TEST(large_sizes_are_read_and_sparse_files_refused)
{
    struct t_tar tar = {0};
    struct dc_tar t = {0};
    struct dc_err err = {0};
    char size[] = "9000000000";
    size_t used = 0;

    t_tar_pax(&tar, "size", size, strlen(size));
    t_tar_add(&tar, &(struct t_tar_entry){.name = "a", .text = ""});
    assert_int_equal(dc_tar_read(&t, tar.data, tar.len, &used, &err), DC_TAR_ENTRY);
    assert_int_equal(t.left, 9000000000);
    dc_tar_done(&t);
    free(tar.data);

    dc_err_clear(&err);
    tar = (struct t_tar){0};
    t_tar_pax(&tar, "GNU.sparse.major", "1", 1);
    t_tar_add(&tar, &(struct t_tar_entry){.name = "a", .text = "x"});
    assert_int_equal(dc_tar_read(&t, tar.data, tar.len, &used, &err), DC_TAR_FAIL);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "--sparse"));
    dc_tar_done(&t);
    free(tar.data);
}

/*
 * Entries from the top layer down, with '|' between layers; a name that ends in '/' is a directory, in '@' a
 * link.
 */
static int search(struct dc_disk_search *s, const char *text, struct dc_err *err)
{
    char layers[128], *at = layers;
    int rc = 0;

    (void)snprintf(layers, sizeof layers, "%s", text);
    while (*at && rc == 0) {
        size_t len = strcspn(at, " |");
        char end = at[len], last = len > 0 ? at[len - 1] : ' ';
        enum dc_tar_type type = last == '/'   ? DC_TAR_DIRECTORY
                                : last == '@' ? DC_TAR_LINK
                                              : DC_TAR_FILE;
        bool disk = false;

        at[len - (last == '@')] = '\0';
        if (len > 0)
            rc = dc_disk_search_entry(s, at, type, &disk, err);
        if (end == '|')
            dc_disk_search_next_layer(s);
        at += len + (end != '\0');
    }
    return rc;
}

TEST(disk_is_found_in_the_layers_or_the_refusal_explained)
{
    static const struct {
        const char *layers, *disk, *refused;
    } rows[] = {
        {"disk/ disk/a.img", "disk/a.img", NULL},
        {"./disk/a.img", "disk/a.img", NULL},
        {"/disk//./a.img", "disk/a.img", NULL},
        {"disk/sub/ disk/sub/a", "disk/sub/a", NULL},
        {"etc/x diskette/y disk.img", "", NULL},
        {"etc/x|disk/a", "disk/a", NULL},
        {"disk/a|disk/a", "disk/a", NULL}, /* replaced: the upper one wins */
        {"disk/a disk/.wh.b|disk/b", "disk/a", NULL},
        {"disk/.wh.b|disk/b", "", NULL},
        {"disk/.wh.b|disk/b disk/c", "disk/c", NULL},
        {"disk/.wh..wh..opq disk/a|disk/b|disk/c", "disk/a", NULL},
        {"disk/a disk/.wh..wh..opq|disk/b", "disk/a", NULL}, /* the order in a layer is free */
        {".wh.disk|disk/b", "", NULL},
        {".wh..wh..opq|disk/b", "", NULL},
        {"disk/ |disk/b", "disk/b", NULL},
        {"disk@|disk/b", "", NULL}, /* a file that is no directory hides the entries below it */
        {"disk/s|disk/s/a", "disk/s", NULL},
        {"etc/.wh.disk|disk/b", "disk/b", NULL},
        {"disk/a disk/b", NULL, "disk/a and disk/b"},
        {"disk/a|disk/b", NULL, "disk/a and disk/b"},
        {"disk/a@", NULL, "link"},
        {"../disk/a", NULL, "out of the image"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_disk_search s = {0};
        struct dc_err err = {0};

        if (search(&s, rows[i].layers, &err) != (rows[i].refused ? -1 : 0))
            fail_msg("%s: %s", rows[i].layers, err.msg);
        if (rows[i].refused)
            assert_non_null(strstr(err.msg, rows[i].refused));
        else
            assert_string_equal(s.found, rows[i].disk);
        dc_disk_search_done(&s);
    }
}

TEST(disk_is_selected_by_name)
{
    static const struct {
        const char *layers, *wanted, *disk;
    } rows[] = {{"disk/a disk/b", "b", "disk/b"},
                {"disk/a disk/s/b", "s/b", "disk/s/b"},
                {"disk/.wh.b disk/a|disk/b", "b", ""},
                {"disk/a", "b", ""}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_disk_search s = {.wanted = rows[i].wanted};
        struct dc_err err = {0};

        assert_int_equal(search(&s, rows[i].layers, &err), 0);
        assert_string_equal(s.found, rows[i].disk);
        dc_disk_search_done(&s);
    }
}
