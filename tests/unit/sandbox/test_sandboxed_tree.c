// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/test_sandboxed_tree.c - reading a volume's files in a sandboxed process, and what the
 * sandbox forbids. This program also runs as the child.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include "archive/member_list.h"
#include "archive/plain_files.h"
#include "archive/spool.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "export/disk.h"
#include "export/tree_stream.h"
#include "lib/dir_fixture.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "sandbox/sandbox.h"
#include "unit/sandbox/tree_faults.h"

#define FILE_BYTES (3 * DC_MIB + 5)
#define PATH_BYTES (FIXTURE_DIR + 32)

static char dir[FIXTURE_DIR], volume[PATH_BYTES];
static struct dc_sandbox_options options;
static struct dc_tree_opener confined;
static unsigned missing; /* sandbox features that this machine lacks */
static bool hurries;
static int spawn_fails;
static _Atomic pid_t child;
static _Atomic unsigned spills; /* Files that were created in the options' directory. */

__typeof__(posix_spawn) __real_posix_spawn, __wrap_posix_spawn;
__typeof__(poll) __real_poll, __wrap_poll;

int __wrap_posix_spawn(pid_t *ret, const char *path, const posix_spawn_file_actions_t *files,
                       const posix_spawnattr_t *attr, char *const args[], char *const env[])
{
    const int rc =
        spawn_fails ? spawn_fails : __real_posix_spawn(ret, path, files, attr, args, env);

    child = rc == 0 ? *ret : 0;
    return rc;
}

int __wrap_poll(struct pollfd *fds, nfds_t n, int timeout_ms)
{
    return __real_poll(fds, n, hurries ? 1 : timeout_ms);
}

__typeof__(spool_in_spill_dir) __real_spool_in_spill_dir, __wrap_spool_in_spill_dir;
__typeof__(dc_file_create_spill) __real_dc_file_create_spill, __wrap_dc_file_create_spill;

/* Every list spills. If that fails, there is no room to keep it in memory. */
struct spool __wrap_spool_in_spill_dir(const char *spill_dir)
{
    struct spool s = __real_spool_in_spill_dir(spill_dir);

    s.buffer_bytes = 1;
    s.tail.max = sizeof(struct member);
    return s;
}

int __wrap_dc_file_create_spill(const char *spill_dir, const void *owner)
{
    spills += spill_dir == options.spill_dir;
    return __real_dc_file_create_spill(spill_dir, owner);
}

static _Atomic unsigned plain_files;

__typeof__(plain_files_find) __real_plain_files_find, __wrap_plain_files_find;

/* The fixture's files count as old enough for a batch. */
void __wrap_plain_files_find(struct tree *t, int64_t now_s, struct dc_file_batch *batch)
{
    __real_plain_files_find(t, now_s + PLAIN_FILE_MIN_AGE_S + 2, batch);
    for (size_t i = 0; i < DC_LEN(batch->keys); i++)
        plain_files += batch->keys[i] != 0;
}

/* --- The fixture --- */

static const char *path_of(const char *name)
{
    static char path[PATH_BYTES];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return path;
}

static void put_file(const char *name, size_t len, uint64_t off)
{
    dc_autoclose int fd = open(path_of(name), O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    dc_autofree char *bytes = malloc(len);

    for (size_t i = 0; i < len; i++)
        bytes[i] = (char)(i * 2654435761u >> 13);
    assert_int_equal(dc_file_write_at(fd, bytes, len, off), len);
    assert_int_equal(fsetxattr(fd, "user.a", "b", 1, 0), 0);
}

/* Returns false if this user lacks the privileges. */
static bool add_what_root_can(void)
{
    return setxattr(path_of("volume/file"), "trusted.other", "x", 1, 0) == 0 &&
           setxattr(path_of("volume/sub"), "trusted.overlay.opaque", "y", 1, 0) == 0 &&
           mknod(path_of("volume/null"), S_IFCHR | 0666, makedev(1, 3)) == 0 &&
           chown(path_of("volume/sub"), 7, 8) == 0;
}

static int set_up(void **state)
{
    char other[PATH_BYTES];

    (void)state;
    fixture_dir(dir);
    memcpy(volume, path_of("volume"), sizeof volume);
    memcpy(other, path_of("other"), sizeof other);
    assert_true(mkdir(volume, 0777) == 0 && mkdir(path_of("volume/sub"), 0700) == 0);
    put_file("other", 1, 0);
    put_file("volume/file", FILE_BYTES, 0);
    put_file("volume/sub/\xff sparse", 100, 5 * DC_MIB);
    assert_true(symlink(other, path_of("volume/out")) == 0 &&
                symlink("..", path_of("volume/up")) == 0);
    assert_int_equal(mkfifo(path_of("volume/fifo"), 0600), 0);
    assert_int_equal(mknod(path_of("volume/socket"), S_IFSOCK | 0600, 0), 0);
    options.mode = DC_SANDBOXING_AUTO;
    options.spill_dir = dir;
    child = 0;
    return setenv(TREE_OUTSIDE, other, 1);
}

static int tear_down(void **state)
{
    (void)state;
    hurries = false;
    spawn_fails = 0;
    (void)unsetenv(TREE_FAULT);
    (void)unsetenv(TREE_NO_SECCOMP);
    fixture_remove(dir);
    return waitpid(-1, NULL, WNOHANG) < 0 && errno == ECHILD ? 0 : -1;
}

static bool is_never_stopped(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static const struct dc_export_cancel_hook watch = {.stopped = is_never_stopped};

static struct dc_export_disk open_volume(const struct dc_tree_opener *opener)
{
    struct dc_export_disk d = {0};
    struct dc_err err = {0};

    if (dc_export_disk_open(volume, opener, &watch, &d, &err) != 0)
        fail_msg("%s", err.msg);
    return d;
}

static void assert_error(const struct dc_err *err, enum dc_err_kind kind, const char *text)
{
    if (err->kind != kind || !strstr(err->msg, text))
        fail_msg("%s \"%s\", expected %s \"%s\"", dc_err_name(err->kind), err->msg,
                 dc_err_name(kind), text);
}

/* --- What works --- */

static void assert_same_tar(const struct dc_export_disk *own,
                            const struct dc_export_disk *other)
{
    dc_autofree char *a = malloc(own->size), *b = malloc(own->size);
    struct dc_err err = {0};

    assert_int_equal(own->size, other->size);
    assert_string_equal(own->content.left_out, other->content.left_out);
    assert_int_equal(dc_export_disk_read(own, 0, a, own->size, &err), 0);
    assert_int_equal(dc_export_disk_read(other, 7, b + 7, own->size - 7, &err), 0);
    assert_int_equal(dc_export_disk_read(other, 0, b, 7, &err), 0);
    assert_int_equal(memcmp(a, b, own->size), 0);
}

static void assert_same_file(struct dc_tree_reader *own, struct dc_tree_reader *other,
                             const char *path)
{
    char a[4096] = "", b[4096] = "";
    struct dc_tree_file f = {0}, g = {0};
    struct dc_err one = {0}, two = {0};

    assert_int_equal(own->ops->read_file(own, path, 3, a, sizeof a, &f, &one),
                     other->ops->read_file(other, path, 3, b, sizeof b, &g, &two));
    assert_error(&two, one.kind, one.msg);
    assert_true(f.size == g.size && f.len == g.len && f.is_page == g.is_page);
    assert_string_equal(f.version, g.version);
    assert_memory_equal(a, b, sizeof a);
}

struct listing_reports {
    uint64_t first, last;
};

static void record_listed_files(void *arg, uint64_t files)
{
    struct listing_reports *r = arg;

    assert_true(files >= r->last);
    r->first = r->first ? r->first : files;
    r->last = files;
}

TEST_WITH(a_listing_reports_its_progress, set_up, tear_down)
{
    const struct dc_tree_opener *const openers[] = {NULL, &confined};

    for (size_t i = 0; i < DC_LEN(openers); i++) {
        struct listing_reports reports = {0};
        const struct dc_export_cancel_hook counting = {
            .stopped = is_never_stopped, .on_listed = record_listed_files, .arg = &reports};
        struct dc_export_disk d;

        assert_int_equal(
            dc_export_disk_open(volume, openers[i], &counting, &d, &(struct dc_err){0}), 0);
        assert_int_equal(reports.first, 1);
        assert_int_equal(reports.last, 7);
        dc_export_disk_close(&d);
    }
}

/*
 * Backup chains and resumed downloads must continue when the agent's sandbox setting changes.
 */
TEST_WITH(sandboxed_reader_gives_the_same_bytes, set_up, tear_down)
{
    static const char *const paths[] = {"", "file", "sub", "out", "up/other", "none"};
    const bool is_root = add_what_root_can();
    struct dc_export_disk own = open_volume(NULL), other = open_volume(&confined);
    struct dc_tree_cuts a, b;
    struct dc_err err = {0};

    assert_int_not_equal(child, 0);
    assert_non_null(
        strstr(other.content.left_out, is_root ? "trusted.other of file" : "sockets (1)"));
    assert_same_tar(&own, &other);
    for (size_t i = 0; i < DC_LEN(paths); i++)
        assert_same_file(own.tree, other.tree, paths[i]);
    assert_int_equal(own.tree->ops->cut(own.tree, 64, &a, &err), 0);
    assert_int_equal(other.tree->ops->cut(other.tree, 64, &b, &err), 0);
    assert_true(a.blocks > 1 && a.blocks == b.blocks && a.block_pieces == b.block_pieces);
    assert_memory_equal(a.starts, b.starts, (a.blocks + 1) * sizeof *a.starts);
    dc_tree_cuts_done(&a);
    dc_tree_cuts_done(&b);
    dc_export_disk_close(&own);
    dc_export_disk_close(&other);
}

/* Up to `most` bytes. */
static int pack_volume(const struct dc_tree_opener *opener, size_t most, struct dc_buf *ret,
                       struct dc_err *err)
{
    struct dc_tree_stream *s = NULL;
    char bytes[65536];
    ssize_t n;

    assert_int_equal(dc_tree_stream_start(volume, opener, &s, err), 0);
    while (ret->len < most && (n = read(dc_tree_stream_fd(s), bytes, sizeof bytes)) > 0)
        assert_true(dc_buf_add(ret, bytes, (size_t)n));
    return dc_tree_stream_end(s, err);
}

TEST_WITH(sandboxed_packer_gives_the_same_bytes, set_up, tear_down)
{
    dc_autobuf struct dc_buf own = DC_BUF(DC_GIB), other = DC_BUF(DC_GIB),
                             part = DC_BUF(DC_GIB);
    struct dc_err err = {0};

    (void)add_what_root_can();
    assert_int_equal(pack_volume(NULL, SIZE_MAX, &own, &err), 0);
    plain_files = 0;
    assert_int_equal(pack_volume(&confined, SIZE_MAX, &other, &err), 0);
    assert_true(plain_files >= 3); /* The two links and the FIFO. */
    assert_true(child != 0 && own.len > FILE_BYTES && own.len == other.len);
    assert_int_equal(memcmp(own.data, other.data, own.len), 0);
    assert_int_equal(pack_volume(&confined, 1, &part, &err), 0);
}

TEST_WITH(long_lists_go_to_the_spill_directory, set_up, tear_down)
{
    dc_autoclose int top = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_export_disk d;
    struct dc_err err = {0};

    assert_true(linkat(top, "file", top, "file2", 0) == 0 &&
                linkat(top, "fifo", top, "fifo2", 0) == 0);
    for (int is_sandboxed = 0; is_sandboxed < 2; is_sandboxed++) {
        dc_autobuf struct dc_buf bytes = DC_BUF(DC_GIB);

        options.mode = is_sandboxed ? DC_SANDBOXING_AUTO : DC_SANDBOXING_OFF;
        spills = 0;
        d = open_volume(&confined);
        dc_export_disk_close(&d);
        assert_int_equal(spills, 4); /* Members, names, inodes and sparse maps. */
        assert_int_equal(pack_volume(&confined, SIZE_MAX, &bytes, &err), 0);
        assert_int_equal(spills, 4 + 2); /* Inodes and their paths. */
    }
    options.spill_dir = "/nonexistent";
    assert_int_equal(dc_export_disk_open(volume, &confined, &watch, &d, &err), -1);
    assert_true(err.kind == DC_EXHAUSTED && err.sys == ENOENT);
}

TEST_WITH(disk_needs_no_child_once_it_is_found, set_up, tear_down)
{
    struct dc_export_disk found;
    struct dc_err err = {0};

    put_file("volume/sub/disk.img", 512, 0);
    memcpy(volume, path_of("volume/sub"), sizeof volume);
    assert_int_equal(dc_export_disk_open_image(volume, &confined, NULL, &found, &err), 0);
    assert_int_equal(found.size, 512);
    dc_export_disk_close(&found);
    assert_string_equal(
        found.content.left_out,
        "files beside disk.img (1): \\xff sparse; attributes (1): all of disk.img");
    assert_int_equal(unlink(path_of("volume/sub/\xff sparse")), 0);
    assert_int_equal(removexattr(path_of("volume/sub/disk.img"), "user.a"), 0);
    child = 0;
    struct dc_export_disk d = open_volume(&confined);
    assert_true(!d.tree && d.size == 512 && child != 0 && kill(child, 0) < 0);
    dc_export_disk_close(&d);
}

/* --- What is stopped --- */

/* If the child is at fault, the reader has failed permanently. */
static void assert_fault(const char *name, enum dc_err_kind kind, const char *text)
{
    struct dc_err err = {0}, later = {0};
    struct dc_tree_cuts cuts;
    struct dc_tree_file f;
    char bytes[512];

    assert_int_equal(setenv(TREE_FAULT, name, 1), 0);
    struct dc_export_disk d = open_volume(&confined);
    hurries = strcmp(name, "hang") == 0;
    assert_true(dc_export_disk_read(&d, 0, bytes, sizeof bytes, &err) != 0 ||
                d.tree->ops->read_file(d.tree, "file", 0, bytes, sizeof bytes, &f, &err) != 0 ||
                d.tree->ops->cut(d.tree, 64, &cuts, &err) != 0);
    hurries = false;
    assert_error(&err, kind, text);
    assert_int_equal(dc_export_disk_check_unchanged(&d, &later), kind == DC_INTERNAL ? -1 : 0);
    assert_true(kind != DC_INTERNAL || (strcmp(later.msg, err.msg) == 0 && kill(child, 0) < 0));
    dc_export_disk_close(&d);
}

TEST_WITH(reads_nothing_else_and_writes_nothing, set_up, tear_down)
{
    assert_fault("write", DC_DENIED, TREE_STOPPED);
    assert_fault("more", DC_DENIED, TREE_STOPPED);
    if (missing & 1u << DC_SANDBOX_LANDLOCK)
        skip_as_not_applicable("the kernel has no Landlock");
    assert_fault("leave", DC_DENIED, TREE_STOPPED);
    assert_int_equal(setenv(TREE_NO_SECCOMP, "1", 1), 0);
    assert_fault("leave", DC_DENIED, TREE_STOPPED);
    assert_fault("write", DC_DENIED, TREE_STOPPED);
}

TEST_WITH(has_no_devices_and_no_secrets_of_the_storage, set_up, tear_down)
{
    if (!add_what_root_can())
        skip_without("root");
    assert_fault("privileges", DC_DENIED, TREE_STOPPED);
}

TEST_WITH(invalid_responses_end_the_child, set_up, tear_down)
{
    static const char *const wrong[] = {"spill", "output", "cancel", "long",   "version",
                                        "large", "short",  "pieces", "endless"};

    for (size_t i = 0; i < DC_LEN(wrong); i++)
        assert_fault(wrong[i], DC_INTERNAL, "an invalid message");
}

TEST_WITH(crash_and_hang_end_the_reader, set_up, tear_down)
{
    dc_autobuf struct dc_buf bytes = DC_BUF(DC_GIB);
    struct dc_err err = {0};

    assert_fault("crash", DC_INTERNAL, "crashed (Aborted)");
    assert_int_equal(pack_volume(&confined, SIZE_MAX, &bytes, &err), -1);
    assert_error(&err, DC_INTERNAL, "crashed (Aborted)");
    assert_fault("hang", DC_INTERNAL, "did not respond");
    dc_err_clear(&err);
    assert_int_equal(pack_volume(&confined, 0, &bytes, &err),
                     0); /* its owner does not wait for it */
}

TEST_WITH(kill_between_calls_is_noticed, set_up, tear_down)
{
    struct dc_export_disk d = open_volume(&confined);
    struct dc_err err = {0};
    char byte;

    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(dc_export_disk_read(&d, 0, &byte, 1, &err), -1);
    assert_error(&err, DC_INTERNAL, "was killed");
    dc_export_disk_close(&d);
}

TEST_WITH(missing_parts_are_refused_if_all_are_required, set_up, tear_down)
{
    struct dc_export_disk d;
    struct dc_err err = {0};

    spawn_fails = ENOENT;
    d = open_volume(&confined);
    dc_export_disk_close(&d);
    options.mode = DC_SANDBOXING_REQUIRED;
    assert_int_equal(dc_export_disk_open(volume, &confined, &watch, &d, &err), -1);
    assert_error(&err, DC_INTERNAL, "process");
    spawn_fails = 0;
    dc_err_clear(&err);
    assert_int_equal(setenv(TREE_NO_SECCOMP, "1", 1), 0);
    assert_int_equal(dc_export_disk_open(volume, &confined, &watch, &d, &err), -1);
    assert_error(&err, DC_INTERNAL, "seccomp");
}

int main(int argc, char **argv)
{
    struct dc_err err = {0};

    dc_sandboxed_main(argc, argv, NULL);
    confined = dc_sandbox_get_tree_opener(&options);
    if (dc_sandbox_check(&options, &missing, &err) != 0) {
        (void)fprintf(stderr, "no child: %s\n", err.msg);
        return 1;
    }
    return t_run_tests(NULL, NULL);
}
