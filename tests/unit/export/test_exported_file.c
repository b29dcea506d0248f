// SPDX-License-Identifier: Apache-2.0
/*
 * test_exported_file.c - exported files of disks of many shapes, checked with qemu-img and by
 * range.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "export/digest_file.h"
#include "export/tree_file.h"
#include "lib/dir_fixture.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"

static char dir[FIXTURE_DIR];

static const char *path_of(const char *name)
{
    static char path[4][FIXTURE_DIR + 32];
    static unsigned turn;
    char *p = path[turn++ % DC_LEN(path)];

    (void)snprintf(p, sizeof path[0], "%s/%s", dir, name);
    return p;
}

static bool never(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static const struct dc_export_cancel_hook watch = {.stopped = never};

/* --- Disks --- */

struct shape {
    const char *name;
    uint64_t size;
    struct {
        uint64_t off, len;
    } data[4];
};

static const struct shape shapes[] = {
    {"nothing", 0, {{0}}},
    {"only a hole", 3 * DC_MIB, {{0}}},
    {"one sector", 512, {{0, 512}}},
    {"an odd end",
     5 * DC_MIB + 512,
     {{0, 70000}, {2 * DC_MIB + 4096, 4096}, {5 * DC_MIB, 512}}},
    {"data everywhere", 2 * DC_MIB, {{0, 2 * DC_MIB}}},
    /* A table of clusters has 512 MiB. */
    {"two tables", 640 * DC_MIB, {{65536, 1}, {600 * DC_MIB, 200000}, {640 * DC_MIB - 10, 10}}},
};

static void make_disk(const struct shape *s, const char *path)
{
    dc_autoclose int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    assert_true(fd >= 0);
    assert_int_equal(ftruncate(fd, (off_t)s->size), 0);
    for (size_t i = 0; i < DC_LEN(s->data) && s->data[i].len > 0; i++) {
        dc_autofree char *bytes = malloc(s->data[i].len);

        for (size_t k = 0; k < s->data[i].len; k++)
            bytes[k] = (char)(k * 7 + k / 251 + i + 1);
        assert_int_equal(pwrite(fd, bytes, s->data[i].len, (off_t)s->data[i].off),
                         s->data[i].len);
    }
}

/* --- Downloading --- */

/* Writes the whole file in pieces of this size, with holes for its zeros. */
static void download(const struct dc_exported_disk *e, enum dc_export_format format, size_t cap,
                     const char *path)
{
    dc_autoclose int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    uint64_t size = dc_exported_size(e, format);
    dc_autofree char *buf = malloc(cap);
    struct dc_err err = {0};
    struct dc_export_piece p;

    assert_int_equal(ftruncate(fd, (off_t)size), 0);
    for (uint64_t at = 0; at < size; at += p.zeros + p.len) {
        assert_int_equal(dc_exported_read(e, format, at, size, buf, cap, &p, &err), 0);
        assert_true(p.zeros + p.len > 0 && p.len <= cap);
        assert_int_equal(pwrite(fd, buf, p.len, (off_t)(at + p.zeros)), p.len);
    }
}

static void check_digest(struct dc_exported_disk *e, enum dc_export_format format,
                         const char *path)
{
    char digest[DC_DIGEST_TEXT], command[512], sum[DC_DIGEST_TEXT] = "sha256:";
    struct dc_err err = {0};

    if (dc_exported_digest(e, format, &watch, digest, &err) != 0)
        fail_msg("%s", err.msg);
    assert_int_equal(e->scanned, e->scan_total);
    assert_true(e->scan_total == dc_exported_size(e, format) || e->scan_total == e->disk.size);
    (void)snprintf(command, sizeof command, "sha256sum %s", path);
    FILE *out = popen(command, "re"); /* NOLINT(cert-env33-c): the test's own words */
    assert_int_equal(fread(sum + 7, 1, 64, out), 64);
    (void)pclose(out);
    assert_string_equal(digest, sum);
}

/*
 * Checks that the file decompresses to the disk, also when it is streamed before its length is
 * known.
 */
static void check_packed(struct dc_exported_disk *e, enum dc_export_format format,
                         const char *tool)
{
    const char *copy = path_of("copy"), *pieces = path_of("pieces");
    dc_autofree char *piece = malloc(DC_PACKING_MAX);
    FILE *f = fopen(pieces, "we");
    struct dc_err err = {0};
    char command[512];

    assert_false(dc_exported_ready(e, format));
    for (uint64_t i = 0; i < dc_exported_piece_count(e, format); i++) {
        size_t len;

        assert_int_equal(dc_exported_read_piece(e, format, i, piece, &len, &err), 0);
        assert_true(len <= DC_PACKING_MAX);
        assert_int_equal(fwrite(piece, 1, len, f), len);
    }
    assert_int_equal(fclose(f), 0);
    check_digest(e, format, pieces);
    assert_true(dc_exported_ready(e, format));
    download(e, format, 100003, copy);
    (void)snprintf(command, sizeof command, "cmp %s %s && %s -dc <%s | cmp - %s", pieces, copy,
                   tool, copy, path_of("disk.img"));
    if (pclose(popen(command, "re")) != 0) /* NOLINT(cert-env33-c): the test's own words */
        fail_msg("%s: another disk of %zu bytes", tool, (size_t)e->disk.size);
}

TEST(every_format_contains_the_disk)
{
    char command[512];

    for (size_t i = 0; i < DC_LEN(shapes); i++) {
        const char *disk = path_of("disk.img"), *copy = path_of("copy");
        struct dc_exported_disk e;
        struct dc_err err = {0};

        make_disk(&shapes[i], disk);
        assert_int_equal(dc_exported_open(disk, NULL, &watch, &e, &err), 0);
        assert_false(dc_exported_ready(&e, DC_EXPORT_QCOW2));
        /* Holes are compressed only once. */
        assert_true(e.packed[DC_EXPORT_GZIP].zeros_len > 0 &&
                    e.packed[DC_EXPORT_ZSTD].zeros_len > 0);
        check_digest(&e, DC_EXPORT_RAW, disk);
        assert_true(dc_exported_ready(&e, DC_EXPORT_QCOW2));
        download(&e, DC_EXPORT_RAW, 70001, copy);
        (void)snprintf(command, sizeof command, "cmp %s %s", disk, copy);
        assert_int_equal(t_run(command), 0);
        download(&e, DC_EXPORT_QCOW2, 300007, copy);
        check_digest(&e, DC_EXPORT_QCOW2, copy);
        (void)snprintf(command, sizeof command, "qemu-img check -q -f qcow2 %s", copy);
        if (t_run(command) != 0)
            fail_msg("%s: qemu-img check", shapes[i].name);
        (void)snprintf(command, sizeof command, "qemu-img compare -q -s -f raw -F qcow2 %s %s",
                       disk, copy);
        if (shapes[i].size % 512 == 0 && t_run(command) > 1)
            fail_msg("%s: qemu-img compare", shapes[i].name);
        (void)snprintf(command, sizeof command, "qemu-img compare -q -f raw -F qcow2 %s %s",
                       disk, copy);
        if (t_run(command) != 0)
            fail_msg("%s: another disk", shapes[i].name);
        if (shapes[i].size < 64 * DC_MIB) { /* a larger one has only more of the same */
            check_packed(&e, DC_EXPORT_GZIP, "gzip");
            check_packed(&e, DC_EXPORT_ZSTD, "zstd");
        }
        dc_exported_close(&e);
    }
}

TEST(any_range_matches_the_whole_file)
{
    const struct shape *s = &shapes[3];
    struct dc_exported_disk e;
    struct dc_err err = {0};
    char digest[DC_DIGEST_TEXT];
    uint64_t seed = 1;

    make_disk(s, path_of("disk.img"));
    assert_int_equal(dc_exported_open(path_of("disk.img"), NULL, &watch, &e, &err), 0);
    for (unsigned f = 0; f < DC_EXPORT_FORMATS; f++) {
        assert_int_equal(dc_exported_digest(&e, f, &watch, digest, &err), 0);
        uint64_t size = dc_exported_size(&e, f);
        dc_autofree char *whole = NULL, *part = malloc(size);
        size_t len;

        download(&e, f, 4096, path_of("copy"));
        whole = t_read_file(path_of("copy"), &len);
        assert_int_equal(len, size);
        for (int i = 0; i < 300; i++) {
            struct dc_export_piece p;

            seed = seed * 6364136223846793005ull + 1442695040888963407ull;
            uint64_t off = (seed >> 20) % (size + 1), want = 1 + (seed >> 40) % 200000;
            assert_int_equal(dc_exported_read(&e, f, off, want, part, 100000, &p, &err), 0);
            assert_true(p.zeros + p.len <= want && (p.zeros + p.len > 0 || off == size));
            assert_true(dc_all_zero(whole + off, p.zeros));
            assert_memory_equal(whole + off + p.zeros, part, p.len);
        }
        struct dc_export_piece p;
        assert_int_equal(dc_exported_read(&e, f, size + 1, 1, part, 1, &p, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        dc_err_clear(&err);
    }
    dc_exported_close(&e);
}

TEST(compressing_again_gives_the_same_bytes)
{
    static const struct dc_packing *const packings[] = {&dc_packing_gzip, &dc_packing_zstd};
    enum { TIMES = 1000, LEN = 512 };
    dc_autofree char *first = malloc(DC_PACKING_MAX), *again = malloc(DC_PACKING_MAX);
    struct dc_err err = {0};
    size_t n = 0, m;

    for (size_t p = 0; p < DC_LEN(packings); p++)
        for (int i = 0; i < TIMES; i++) {
            dc_autofree char *from = malloc(LEN);

            for (size_t k = 0; k < LEN; k++)
                from[k] = (char)(k * 7 + k / 251);
            assert_int_equal(packings[p]->pack(from, LEN, i == 0 ? first : again, &m, &err), 0);
            if (i == 0) {
                n = m;
                continue;
            }
            assert_int_equal(m, n);
            assert_memory_equal(again, first, n);
        }
}

/* --- Directories, changes and cancellation --- */

/* This also applies to a symbolic link that is named like a disk image. */
TEST(directory_is_exported_as_a_tar_without_following_links)
{
    char copy[FIXTURE_DIR + 8], command[512], digest[DC_DIGEST_TEXT];
    struct dc_exported_disk e;
    struct dc_err err = {0};
    bool is_tree;

    (void)unlink(path_of("disk.img"));
    assert_int_equal(symlink("/etc/passwd", path_of("disk.img")), 0);
    if (dc_exported_open(dir, NULL, &watch, &e, &err) != 0)
        fail_msg("%s", err.msg);
    assert_int_equal(dc_export_format_parse("tar.gz", &is_tree), DC_EXPORT_GZIP);
    assert_true(is_tree);
    assert_int_equal(dc_exported_digest(&e, DC_EXPORT_GZIP, &watch, digest, &err), 0);
    (void)snprintf(copy, sizeof copy, "%s.gz", dir); /* not in the tree */
    download(&e, DC_EXPORT_GZIP, 100003, copy);
    (void)snprintf(command, sizeof command, "tar -dzf %s -C %s", copy, dir);
    assert_int_equal(t_run(command), 0);
    assert_int_equal(unlink(copy), 0);
    assert_int_equal(unlink(path_of("disk.img")), 0);
    dc_exported_close(&e);
}

/* Each file alone; nothing outside of the tree, and no link. */
TEST(only_regular_files_inside_the_tree_are_served)
{
    static const char *const refused[] = {"link", "../copy",    "sub/../../x",  "none",  "fifo",
                                          "/etc", "lost+found", "lost+found/x", "file/x"};
    struct dc_exported_disk e;
    struct dc_tree_file f;
    struct dc_err err = {0};
    char bytes[1024] = "";

    t_write_file(path_of("file"), "hello", 5);
    assert_int_equal(mkdir(path_of("<&>"), 0700), 0);
    assert_int_equal(mkdir(path_of("lost+found"), 0700), 0);
    assert_int_equal(mkfifo(path_of("fifo"), 0600), 0);
    assert_int_equal(symlink("file", path_of("link")), 0);
    assert_int_equal(dc_exported_open(dir, NULL, &watch, &e, &err), 0);
    assert_int_equal(
        e.disk.tree->ops->read_file(e.disk.tree, "./file", 1, bytes, sizeof bytes, &f, &err),
        0);
    assert_int_equal(f.len, 4);
    assert_memory_equal(bytes, "ello", 4);
    assert_int_equal(
        e.disk.tree->ops->read_file(e.disk.tree, "", 0, bytes, sizeof bytes - 1, &f, &err), 0);
    assert_non_null(strstr(bytes, "\n<a href=\"./%3C%26%3E/\">&#60;&#38;&#62;/</a>\n"));
    assert_non_null(strstr(bytes, "\n<a href=\"./file\">file</a>\n"));
    assert_null(strstr(bytes, "link\""));
    assert_null(strstr(bytes, "lost"));
    for (size_t i = 0; i < DC_LEN(refused); i++) {
        if (e.disk.tree->ops->read_file(e.disk.tree, refused[i], 0, NULL, 0, &f, &err) == 0)
            fail_msg("%s", refused[i]);
        assert_int_equal(err.kind, DC_UNSUPPORTED);
        dc_err_clear(&err);
    }
    dc_exported_close(&e);
}

static bool is_disk(const char *volume, struct dc_volume_content *ret)
{
    struct dc_exported_disk e;
    struct dc_err err = {0};

    if (dc_exported_open(volume, NULL, &watch, &e, &err) != 0)
        fail_msg("%s", err.msg);
    bool disk = !e.disk.tree;
    *ret = e.disk.content;
    dc_exported_close(&e);
    assert_true(ret->known && ret->has_disk_file == disk);
    return disk;
}

static bool after_one(void *arg, struct dc_err *err)
{
    (void)err;
    return ++*(int *)arg > 1;
}

TEST(digest_can_be_cancelled_and_changes_are_detected)
{
    struct dc_exported_disk e;
    struct dc_err err = {0};
    char digest[DC_DIGEST_TEXT];
    int calls = 0;
    const struct dc_export_cancel_hook one = {.stopped = after_one, .arg = &calls};

    make_disk(&shapes[4], path_of("disk.img"));
    assert_int_equal(dc_exported_open(path_of("disk.img"), NULL, &watch, &e, &err), 0);
    assert_int_equal(dc_exported_digest(&e, DC_EXPORT_RAW, &one, digest, &err), -1);
    assert_int_equal(err.kind, DC_CANCELLED);
    assert_false(dc_exported_ready(&e, DC_EXPORT_QCOW2));
    dc_err_clear(&err);
    assert_int_equal(dc_export_disk_check_unchanged(&e.disk, &err), 0);
    assert_int_equal(truncate(path_of("disk.img"), DC_MIB), 0);
    assert_int_equal(dc_export_disk_check_unchanged(&e.disk, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    dc_exported_close(&e);
}

static bool count_calls(void *arg, struct dc_err *err)
{
    (void)err;
    ++*(int *)arg;
    return false;
}

/* The cancel hook is called for each MiB that is read or hashed. */
TEST(holes_cost_nothing_in_qcow2)
{
    const struct shape huge = {"huge", 64 * DC_GIB, {{0, 512}, {40 * DC_GIB, 70000}}};
    struct dc_exported_disk e;
    struct dc_err err = {0};
    char digest[DC_DIGEST_TEXT];
    int calls = 0;
    const struct dc_export_cancel_hook counter = {.stopped = count_calls, .arg = &calls};

    make_disk(&huge, path_of("disk.img"));
    assert_int_equal(dc_exported_open(path_of("disk.img"), NULL, &watch, &e, &err), 0);
    assert_int_equal(dc_exported_digest(&e, DC_EXPORT_QCOW2, &counter, digest, &err), 0);
    assert_in_range(calls, 3, 5);
    assert_int_equal(e.map.data, 3);
    dc_exported_close(&e);
}

TEST(holes_are_measured_in_runs_in_compressed_formats)
{
    const struct shape huge = {"huge", 8 * DC_GIB, {{0, 512}, {5 * DC_GIB, 70000}}};
    struct dc_exported_disk e;
    struct dc_err err = {0};
    char digest[DC_DIGEST_TEXT];

    make_disk(&huge, path_of("disk.img"));
    assert_int_equal(dc_exported_open(path_of("disk.img"), NULL, &watch, &e, &err), 0);
    for (unsigned f = DC_EXPORT_GZIP; f <= DC_EXPORT_ZSTD; f++) {
        int calls = 0;
        const struct dc_export_cancel_hook counter = {.stopped = count_calls, .arg = &calls};

        assert_int_equal(dc_exported_digest(&e, f, &counter, digest, &err), 0);
        assert_in_range(calls, 8, 12);
        assert_true(dc_exported_size(&e, f) < huge.size / 900);
    }
    dc_exported_close(&e);
}

/* A block device reports no holes either. */
TEST(written_zeros_are_not_compressed_again)
{
    const struct dc_packing unusable = {0};
    dc_autofree char *zeros = calloc(1, DC_PACKING_PIECE), *piece = malloc(DC_PACKING_MAX);
    struct dc_exported_disk e;
    struct dc_err err = {0};
    size_t len;

    t_write_file(path_of("disk.img"), zeros, DC_PACKING_PIECE);
    assert_int_equal(dc_exported_open(path_of("disk.img"), NULL, &watch, &e, &err), 0);
    e.packed[DC_EXPORT_GZIP].packing = &unusable;
    assert_int_equal(dc_exported_read_piece(&e, DC_EXPORT_GZIP, 0, piece, &len, &err), 0);
    assert_int_equal(len, e.packed[DC_EXPORT_GZIP].zeros_len);
    dc_exported_close(&e);
}

struct interruption {
    struct dc_exported_disk *exported;
    int calls_left;
    char digest[DC_DIGEST_TEXT];
};

static bool digest_qcow2(void *arg, struct dc_err *err)
{
    struct interruption *i = arg;

    return i->calls_left-- == 0 &&
           dc_exported_digest(i->exported, DC_EXPORT_QCOW2, &watch, i->digest, err) != 0;
}

TEST(raw_digest_can_pause_for_qcow2_at_any_point)
{
    char raw[DC_DIGEST_TEXT], qcow2[DC_DIGEST_TEXT], digest[DC_DIGEST_TEXT];
    struct dc_exported_disk e;
    struct dc_err err = {0};

    make_disk(&shapes[3], path_of("disk.img"));
    assert_int_equal(dc_exported_open(path_of("disk.img"), NULL, &watch, &e, &err), 0);
    assert_int_equal(dc_exported_digest(&e, DC_EXPORT_RAW, &watch, raw, &err), 0);
    assert_int_equal(dc_exported_digest(&e, DC_EXPORT_QCOW2, &watch, qcow2, &err), 0);
    dc_exported_close(&e);
    for (int calls = 0; calls < 5; calls++) {
        struct interruption i = {.exported = &e, .calls_left = calls};
        const struct dc_export_cancel_hook hook = {.stopped = digest_qcow2, .arg = &i};

        assert_int_equal(dc_exported_open(path_of("disk.img"), NULL, &watch, &e, &err), 0);
        assert_int_equal(dc_exported_digest(&e, DC_EXPORT_RAW, &hook, digest, &err), 0);
        assert_string_equal(digest, raw);
        assert_string_equal(i.digest, qcow2);
        assert_int_equal(e.scanned, e.disk.size);
        dc_exported_close(&e);
    }
}

TEST(directory_is_a_disk_only_if_nothing_is_lost)
{
    const char *volume = path_of("volume"), *image = path_of("volume/disk.img");
    struct dc_volume_content content;
    struct dc_export_disk found;
    struct dc_err err = {0};

    assert_int_equal(mkdir(volume, 0700), 0);
    dc_autoclose int fd = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(mkdirat(fd, "lost+found", 0700), 0);
    t_write_file(image, "", 0);
    assert_false(is_disk(volume, &content));
    t_write_file(image, "disk", 4);
    assert_int_equal(chmod(image, 0604), 0);
    assert_true(is_disk(volume, &content));
    assert_int_equal(content.file.mode, 0604);
    assert_int_equal(content.directory.mode & 0777, 0700);
    assert_string_equal(content.left_out, "");

    assert_int_equal(setxattr(image, "user.a", "b", 1, 0), 0);
    assert_false(is_disk(volume, &content));
    assert_int_equal(removexattr(image, "user.a"), 0);
    assert_int_equal(mkfifoat(fd, "lost+found/#12", 0600), 0);
    assert_false(is_disk(volume, &content));
    assert_int_equal(unlinkat(fd, "lost+found/#12", 0), 0);
    assert_int_equal(mknodat(fd, "\xff\n", S_IFSOCK | 0600, 0), 0);
    assert_false(is_disk(volume, &content));
    assert_string_equal(content.left_out, "sockets (1): \\xff\\x0a");

    /* The caller can still request the disk explicitly. */
    assert_int_equal(dc_export_disk_open_image(volume, NULL, NULL, &found, &err), 0);
    dc_export_disk_close(&found);
    assert_string_equal(found.content.left_out, "files beside disk.img (1): \\xff\\x0a");
}

static int begin(void **state)
{
    (void)state;
    fixture_dir(dir);
    return 0;
}

static int end(void **state)
{
    (void)state;
    fixture_remove(dir);
    return 0;
}

int main(void)
{
    t_require_program("qemu-img");
    t_require_program("zstd");
    return t_run_tests(begin, end);
}
