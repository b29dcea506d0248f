// SPDX-License-Identifier: Apache-2.0
/* test_agent_exact.c - exact copies of files, on one node and between two. */
#include "local_fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "node/clone/tree_scan.h"

static char data[300000];

/* Creates a tree with each kind of entry, and makes it the working directory. */
static void create_tree(const char *directory)
{
    memset(data, 'x', sizeof data);
    assert_int_equal(chdir(directory), 0);
    assert_int_equal(mkdir("deep", 0750), 0);
    write_file("disk.img", data, sizeof data);
    assert_int_equal(link("disk.img", "deep/hard"), 0);
    assert_int_equal(symlink("/outside", "deep/soft"), 0);
    assert_int_equal(mkfifo("deep/fifo", 0600), 0);
    write_file("sparse", "", 0);
    assert_int_equal(truncate("sparse", 64 * DC_MIB), 0);
}

static struct dc_tree_summary summarise(void)
{
    DC_AUTO(dc_tree_scan_free_at) struct dc_tree_scan *scan = NULL;
    struct dc_tree_summary summary;
    struct dc_err err = {0};

    assert_int_equal(dc_tree_scan_start(".", true, &scan, &err), 0);
    assert_true(dc_tree_scan_wait(scan, 60000));
    assert_int_equal(dc_tree_scan_get_result(scan, &summary, &err), 0);
    return summary;
}

/* `rc` is the result of the system call that made the change. */
static void expect_change(struct dc_tree_summary *last, enum dc_tree_aspect aspect, int rc)
{
    const struct dc_tree_summary current = summarise();

    assert_int_equal(rc, 0);
    assert_false(dc_sum_same(&last->sums[aspect], &current.sums[aspect]));
    *last = current;
}

TEST(summary_notices_each_change)
{
    struct local l;

    up(&l, "", 0);
    agent_start(&l.f);
    create_tree(l.volume);
    assert_int_equal(mkdir("lost+found", 0700), 0);
    struct dc_tree_summary last = summarise();
    assert_int_equal(last.entries, 7);
    data[sizeof data - 1] = 'y';
    write_file("disk.img", data, sizeof data);
    expect_change(&last, DC_TREE_CONTENTS, 0);
    expect_change(&last, DC_TREE_CONTENTS, rename("deep/soft", "soft"));
    expect_change(&last, DC_TREE_CONTENTS, mkdir(".ckpt", 0700));
    expect_change(&last, DC_TREE_MODES, chmod("deep", 01750));
    expect_change(&last, DC_TREE_TIMES,
                  utimensat(AT_FDCWD, "deep/fifo", (struct timespec[2]){0}, 0));
    expect_change(&last, DC_TREE_LINKS, link("sparse", "../outside"));
    if (geteuid() == 0 && setxattr("deep", "user.colour", "red", 3, 0) == 0) {
        expect_change(&last, DC_TREE_ATTRIBUTES, 0);
        expect_change(&last, DC_TREE_ATTRIBUTES, setxattr("deep", "user.colour", "tan", 3, 0));
        expect_change(&last, DC_TREE_ATTRIBUTES, setxattr("sparse", "user.a", data, 2000, 0));
        data[1999] = 'z';
        expect_change(&last, DC_TREE_ATTRIBUTES, setxattr("sparse", "user.a", data, 2000, 0));
        expect_change(&last, DC_TREE_OWNERS, lchown("soft", 1, 0));
        expect_change(&last, DC_TREE_OWNERS, lchown("soft", 1, 1));
    } else {
        report_skipped_without("root and extended attributes");
    }
    assert_int_equal(chdir("/"), 0);
    down(&l);
}

/* Released versions have stored such checksums on cached volumes. */
TEST(content_checksum_is_stable)
{
    char sum[DC_CONTENT_SUM_TEXT];
    struct local l;

    up(&l, "", 0);
    agent_start(&l.f);
    create_tree(l.volume);
    const struct dc_tree_summary summary = summarise();
    dc_tree_summary_write_content_sum(&summary, sum);
    assert_string_equal(sum, "4096:276616ca2d1adc297a1e9cf22dea89e5");
    assert_int_equal(chdir("/"), 0);
    down(&l);
}

/* The disk has 100 GiB. Another writer takes `gib_taken` after the first check. */
static _Atomic unsigned gib_available, gib_taken;

int __wrap_fstatvfs(int fd, struct statvfs *ret);
int __wrap_fstatvfs(int fd, struct statvfs *ret)
{
    (void)fd;
    *ret = (struct statvfs){.f_frsize = DC_GIB,
                            .f_blocks = 100,
                            .f_bfree = gib_available + 5,
                            .f_bavail = gib_available};
    gib_available -= gib_taken;
    gib_taken = 0;
    return 0;
}

struct copy_case {
    const char *name;
    unsigned gib_taken;
    uint64_t capacity;
    bool shrinks;
    bool has_sparse_disk;
    bool has_outside_link; /* No copy can have such a hard link. */
    const char *reason;
};

static void copy_tree(const struct copy_case *c, bool is_remote)
{
    Decant__V1alpha1__VolumeSource source = DECANT__V1ALPHA1__VOLUME_SOURCE__INIT;
    Decant__V1alpha1__RemoteSource remote = DECANT__V1ALPHA1__REMOTE_SOURCE__INIT;
    Decant__V1alpha1__Lend lend = DECANT__V1ALPHA1__LEND__INIT;
    struct local from, to;

    up(&from, "", 0);
    up(&to, "", 0);
    create_tree(from.volume);
    assert_true(!c->has_outside_link || link("sparse", "../outside") == 0);
    assert_true(!c->has_sparse_disk || truncate("disk.img", DC_MIB) == 0);
    assert_int_equal(chdir("/"), 0);
    from.f.local_lends = true;
    to.f.local_source = is_remote ? NULL : from.volume;
    agent_start(&from.f);
    agent_start(&to.f);

    fill_request(&from.r, "fill-1", 1, false, "");
    source.volume = &from.r.volume;
    from.r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    from.r.source.volume = &source;
    ask(&to, "fill-1", 1, false)->source = from.r.source;
    if (is_remote) {
        lend.mode = remote.mode = DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
        from.r.msg.volume = NULL;
        from.r.msg.lend = &lend;
        begin_fill(&from.f, &from.r);
        remote.endpoint = from.f.endpoint;
        to.r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_REMOTE;
        to.r.source.remote = &remote;
    }
    to.r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_COPY;
    to.r.msg.shrinks = c->shrinks;
    to.r.volume.capacity_bytes = c->capacity;
    gib_available = 50;
    gib_taken = c->gib_taken;
    begin_fill(&to.f, &to.r);
    expect_end(&to.f, "fill-1", c->reason);
    assert_true(c->reason ? !holds(&to, "*") : t_same(to.file, data, sizeof data, sizeof data));
    down(&to);
    down(&from);
}

TEST(exact_copy_checks_space_and_links)
{
    static const struct copy_case cases[] = {
        {.name = "the files fit into a smaller volume", .capacity = 400000, .shrinks = true},
        {.name = "the files do not fit into a smaller volume",
         .capacity = 200000,
         .shrinks = true,
         .reason = "VolumeTooSmall"},
        {.name = "a smaller volume lacks room for the holes of disk.img",
         .capacity = 400000,
         .shrinks = true,
         .has_sparse_disk = true,
         .reason = "VolumeTooSmall"},
        {.name = "the capacity is ignored unless the volume shrinks", .capacity = 200000},
        {.name = "just enough free space is left", .capacity = CAPACITY, .gib_taken = 42},
        {.name = "too little free space is left",
         .capacity = CAPACITY,
         .gib_taken = 43,
         .reason = "VolumeTooSmall"},
        {.name = "a hard link to a file outside the tree",
         .capacity = CAPACITY,
         .has_outside_link = true,
         .reason = "Unsupported"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        print_message("%s\n", cases[i].name);
        copy_tree(&cases[i], false);
        copy_tree(&cases[i], true);
    }
}

static int group_setup(void **state)
{
    (void)state;
    dc_rpc_init();
    return 0;
}

static int group_teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    return 0;
}

int main(void)
{
    return t_run_tests(group_setup, group_teardown);
}
