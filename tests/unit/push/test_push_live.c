// SPDX-License-Identifier: Apache-2.0
/*
 * A live backup stores one version of each file, whenever it changes. The tests change the tree
 * from within the reader's own calls, and let GNU tar extract the blocks of the index.
 */
#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "age/age.h"
#include "archive/live_frames.h"
#include "base/time/clock.h"
#include "chain/index.h"
#include "chain/losses.h"
#include "export/compression.h"
#include "export/live_stream.h"
#include "export/volume_call.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "push/push.h"

#define CHANGING "files that moved or kept changing"

/* A large file takes READS reads in each of the two passes. */
enum { SMALL = 3000, READS = 8, LARGE = READS * DC_LIVE_FRAME_MAX };
static char directory[FIXTURE_DIR], data[2 * LARGE];

/* --- Changing the tree at a chosen moment --- */

enum moment { NEVER, AFTER_LISTING, AFTER_HEADER, AFTER_READ };

static struct sabotage {
    enum moment moment;
    unsigned skipped, times; /* It happens so many times, after skipping some occasions. */
    void (*change)(void);
    size_t size; /* Of the file "m". */
    char *mapped;
} sabotage;

/* Each file is discarded once, and no path asks for a block boundary. */
static bool discards_every_file;

/* How readdir(3) misbehaves. */
static struct listing_fault {
    bool repeats_name, removes_directory;
    unsigned stale_listings;
    struct dirent *repeated;
} listing;

static void reach(enum moment moment)
{
    if (sabotage.moment != moment || sabotage.times == 0)
        return;
    if (sabotage.skipped > 0) {
        sabotage.skipped--;
        return;
    }
    sabotage.times--;
    sabotage.change();
}

size_t __real_dc_file_read_at(int fd, void *to, size_t len, uint64_t at);
size_t __wrap_dc_file_read_at(int fd, void *to, size_t len, uint64_t at);
size_t __wrap_dc_file_read_at(int fd, void *to, size_t len, uint64_t at)
{
    const size_t done = __real_dc_file_read_at(fd, to, len, at);
    struct stat read, named;

    if (done == len && fstat(fd, &read) == 0 && lstat("tree/m", &named) == 0 &&
        read.st_ino == named.st_ino)
        reach(AFTER_READ);
    return done;
}

int __real_live_file_revalidate(int dir, const char *name, struct dc_err *err);
int __wrap_live_file_revalidate(int dir, const char *name, struct dc_err *err);
int __wrap_live_file_revalidate(int dir, const char *name, struct dc_err *err)
{
    if (strcmp(name, "m") == 0)
        reach(AFTER_LISTING);
    return __real_live_file_revalidate(dir, name, err);
}

uint64_t __real_member_hash_path(const char *path);
uint64_t __wrap_member_hash_path(const char *path);
uint64_t __wrap_member_hash_path(const char *path)
{
    if (strcmp(path, "./m") == 0)
        reach(AFTER_HEADER);
    if (!discards_every_file)
        return __real_member_hash_path(path);
    dc_autofree char *file = dc_asprintf("tree/%s", path);
    struct stat st;

    if (stat(file, &st) == 0 && !(st.st_mode & S_IXUSR) && chmod(file, 0700) != 0)
        abort();
    return UINT64_MAX;
}

struct dirent *__real_readdir(DIR *dir);
struct dirent *__wrap_readdir(DIR *dir);
struct dirent *__wrap_readdir(DIR *dir)
{
    struct dirent *d = listing.repeated;

    listing.repeated = NULL;
    if (d)
        return d;
    d = __real_readdir(dir);
    if (d && listing.repeats_name)
        listing.repeated = d;
    struct stat listed, named;

    /* The listing of "n" fails after its last name. */
    if (d || listing.stale_listings == 0 || fstat(dirfd(dir), &listed) != 0 ||
        lstat("tree/n", &named) != 0 || listed.st_ino != named.st_ino) {
        errno = 0;
        return d;
    }
    listing.stale_listings--;
    if (listing.removes_directory && (unlink("tree/n/file") | rmdir("tree/n")) != 0)
        abort();
    errno = ESTALE;
    return NULL;
}

/* Skips the pauses between attempts. */
int __real_poll(struct pollfd *fds, nfds_t n, int ms);
int __wrap_poll(struct pollfd *fds, nfds_t n, int ms);
int __wrap_poll(struct pollfd *fds, nfds_t n, int ms)
{
    return __real_poll(fds, n, n > 0 ? ms : 0);
}

/* The changes run on the reader's thread, where cmocka's assertions cannot be used. */
static void require(bool succeeded)
{
    if (!succeeded)
        abort();
}

static void write_to(const char *path, int flags, const char *bytes, size_t len)
{
    dc_autoclose int fd = open(path, O_WRONLY | O_CREAT | flags, 0644);

    require(write(fd, bytes, len) == (ssize_t)len);
}

static void overwrite(void)
{
    write_to("tree/m", 0, data + 1 + sabotage.times, sabotage.size);
}

static void grow(void)
{
    write_to("tree/m", O_APPEND, data, 70000);
}

static void shrink(void)
{
    require(truncate("tree/m", 100) == 0);
}

/* The pages are already dirty, so this changes no timestamp. */
static void write_through_mapping(void)
{
    sabotage.mapped[0]++;
    sabotage.mapped[sabotage.size - 1]++;
}

static void change_mode(void)
{
    require(chmod("tree/m", 0600) == 0);
}

static void remove_file(void)
{
    require(unlink("tree/m") == 0);
}

static void rename_over(void)
{
    write_to("new", 0, data + 9, sabotage.size + 777);
    require(rename("new", "tree/m") == 0);
}

static void become_directory(void)
{
    require(unlink("tree/m") == 0 && mkdir("tree/m", 0755) == 0);
    write_to("tree/m/inner", 0, data, 10);
}

static void become_symlink(void)
{
    require(unlink("tree/m") == 0 && symlink("a", "tree/m") == 0);
}

/* --- Backing up --- */

struct channel {
    struct dc_volume_channel base;
    struct dc_live_stream *stream;
    const struct dc_buf *frames; /* If set, these are sent instead. */
    uint64_t size;               /* If not 0, it replaces the estimate. */
};

static int describe_volume(const struct channel *c, void *to, struct dc_err *err)
{
    struct dc_live_estimate e = {0};

    while (e.entries == 0)
        if (dc_live_stream_get_estimate(c->stream, dc_clock_ns() + DC_NS_PER_S, &e, err) != 0)
            return -1;
    *(struct dc_volume_info *)to = (struct dc_volume_info){
        .size = c->size ? c->size : e.bytes, .is_tree = true, .live_entries = e.entries};
    return 0;
}

static int run_call(struct dc_volume_channel *base, const struct dc_volume_call *call, void *to,
                    struct dc_volume_reply *ret, struct dc_err *err)
{
    const struct channel *c = dc_container_of(base, struct channel, base);

    *ret = (struct dc_volume_reply){0};
    if (call->operation == DC_VOLUME_DESCRIBE)
        return describe_volume(c, to, err);
    require(call->operation == DC_VOLUME_READ_LIVE);
    if (!c->frames)
        return dc_live_stream_read(c->stream, call->off, to, call->cap,
                                   dc_clock_ns() + DC_NS_PER_S, &ret->len, err);
    if (call->off == c->frames->len)
        return dc_fail(err, DC_DEVICE, 0, "the frames were accepted");
    ret->len = 1;
    memcpy(to, c->frames->data + call->off, 1);
    return 0;
}

static bool never_stops(void *arg)
{
    (void)arg;
    return false;
}

/* Without a channel, this is an ordinary backup. */
static int try_push(struct channel *c, const char *day, const char *base,
                    struct dc_push_result *ret, struct dc_err *err)
{
    dc_autofree char *url = dc_asprintf("%s/%s/v.decant-chain", directory, day);
    struct dc_push_spec spec = {.path = "tree",
                                .remote = c ? &c->base : NULL,
                                .format = DC_EXPORT_GZIP,
                                .content = DC_PUSH_ANY,
                                .to = {.kind = DC_SOURCE_FILE, .url = url},
                                .changes_since = base,
                                .memory_bytes = c && c->size ? DC_MIB : 0,
                                .read_back = DC_READ_BACK_ALL,
                                .stopped = never_stops};

    assert_int_equal(dc_loop_new(&spec.loop, err), 0);
    if (c) {
        c->base.call = run_call;
        assert_int_equal(dc_live_stream_start("tree", &c->stream, err), 0);
    }
    const int rc = dc_push_to_bucket(&spec, ret, err);
    if (c)
        dc_live_stream_stop_at(&c->stream);
    dc_loop_free(spec.loop);
    return rc;
}

/* Extracts the backup into "out". Returns the bytes of its own object that are not used. */
static uint64_t extract(const char *day)
{
    dc_autofree char *path = dc_asprintf("%s/v.decant-chain", day);
    DC_AUTO(dc_chain_index_done) struct dc_chain_index index = {0};
    struct dc_chain_parser parser = {.index = &index};
    struct dc_err err = {0};
    size_t len;
    dc_autofree char *text = t_read_file(path, &len);

    assert_int_equal(dc_chain_parse(&parser, text, len, &err), 0);
    assert_int_equal(dc_chain_parse_end(&parser, &err), 0);
    uint64_t unused = index.objects[index.n_objects - 1].size;
    assert_int_equal(t_run("rm -rf out all.tgz") | mkdir("out", 0755), 0);
    for (const struct dc_chain_block *b = index.blocks; b < index.blocks + index.n_blocks;
         b++) {
        dc_autofree char *name = dc_asprintf("%s/%s", day, index.objects[b->object].reference);
        dc_autofree char *object = t_read_file(name, &len);

        write_to("all.tgz", O_APPEND, object + b->off, b->len);
        unused -= b->object == index.n_objects - 1 ? b->len : 0;
    }
    assert_int_equal(t_run("tar -C out -xpzf all.tgz"), 0);
    return unused;
}

static struct dc_push_result push_through(struct channel *c, const char *day, const char *base)
{
    struct dc_push_result result;
    struct dc_err err = {0};

    if (try_push(c, day, base, &result, &err) != 0)
        fail_msg("%s", err.msg);
    (void)extract(day);
    return result;
}

static struct dc_push_result push_live(const char *day, const char *base)
{
    return push_through(&(struct channel){0}, day, base);
}

static bool is_tree_restored(void)
{
    return t_run("diff -r --no-dereference tree out") == 0;
}

static void make_tree(size_t size)
{
    assert_int_equal(t_run("rm -rf tree 1 2 3") | mkdir("tree", 0755), 0);
    t_write_file("tree/a", data + 100, SMALL);
    t_write_file("tree/m", data, size);
    t_write_file("tree/z", data + 200, SMALL);
    sabotage = (struct sabotage){.size = size};
}

/* --- Files that change --- */

static void map_file(void)
{
    dc_autoclose int fd = open("tree/m", O_RDWR);

    sabotage.mapped = mmap(NULL, sabotage.size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    assert_true(sabotage.mapped != MAP_FAILED);
    write_through_mapping();
}

/* The file is as it was before the change, or as it is now. */
static void check_change(size_t size, void (*change)(void), enum moment moment,
                         unsigned skipped)
{
    struct stat before, now, restored;

    make_tree(size);
    map_file();
    assert_int_equal(t_run("rm -rf before") | t_run("cp -a tree before"), 0);
    sabotage = (struct sabotage){moment, skipped, 1, change, size, sabotage.mapped};
    const struct dc_push_result result = push_live("1", NULL);

    assert_int_equal(munmap(sabotage.mapped, size), 0);
    assert_int_equal(sabotage.times, 0);
    assert_string_equal(result.content.left_out, "");
    if (!is_tree_restored()) {
        assert_int_not_equal(moment, AFTER_LISTING);
        assert_int_equal(t_run("diff -r --no-dereference before out"), 0);
    }
    assert_int_equal(t_run("gzip -df all.tgz") | stat("all.tar", &now), 0);
    assert_int_equal(result.record.size, now.st_size);
    assert_int_equal(result.progress.disk_size, now.st_size);
    if (change == change_mode) {
        assert_int_equal(stat("before/m", &before) | stat("out/m", &restored), 0);
        assert_int_not_equal(restored.st_mode, before.st_mode);
    }
}

TEST(one_version_is_stored_whenever_a_file_changes)
{
    void (*const changes[])(void) = {
        overwrite,   grow,        shrink,           write_through_mapping, change_mode,
        remove_file, rename_over, become_directory, become_symlink};
    const unsigned large_reads[] = {0, READS - 1, READS, READS + READS / 2, 2 * READS};

    for (size_t i = 0; i < DC_LEN(changes); i++) {
        check_change(SMALL, changes[i], AFTER_LISTING, 0);
        check_change(SMALL, changes[i], AFTER_HEADER, 0);
        check_change(SMALL, changes[i], AFTER_READ, 0);
        check_change(SMALL, changes[i], AFTER_READ, 1);
        for (size_t k = 0; k < DC_LEN(large_reads); k++)
            check_change(LARGE, changes[i], AFTER_READ, large_reads[k]);
    }
}

TEST(blocks_of_a_discarded_version_leave_the_index)
{
    char digest[DC_SHA256_HEX];
    size_t len;

    make_tree(LARGE);
    sabotage = (struct sabotage){AFTER_READ, 2 * READS - 1, 1, overwrite, LARGE, NULL};
    const struct dc_push_result result = push_live("1", NULL);
    dc_autofree char *index = t_read_file("1/v.decant-chain", &len);

    assert_true(is_tree_restored());
    assert_true(extract("1") > LARGE / 2);
    /* The object's checksum would not be that of the blocks which a restore reads. */
    assert_int_equal(dc_sha256_hex(index, len, digest, &(struct dc_err){0}), 0);
    assert_string_equal(result.digest + strlen("sha256:"), digest);
    assert_true(push_live("2", "1").progress.sent < 3 * SMALL + 4096);
    assert_true(is_tree_restored());
}

TEST(a_file_that_keeps_changing_is_named_and_degrades_the_backup)
{
    void (*const changes[])(void) = {overwrite, grow, write_through_mapping};

    for (size_t i = 0; i < 2 * DC_LEN(changes); i++) {
        make_tree(i % 2 ? SMALL : LARGE);
        map_file();
        sabotage = (struct sabotage){
            AFTER_READ, 0, UINT16_MAX, changes[i / 2], sabotage.size, sabotage.mapped};
        const struct dc_push_result result = push_live("1", NULL);

        assert_int_equal(munmap(sabotage.mapped, sabotage.size), 0);
        assert_string_equal(result.content.left_out, CHANGING " (1): m");
        assert_int_equal(
            dc_losses_judge(&(struct dc_copy_facts){.left_out = result.content.left_out,
                                                    .accepted = DC_LOSS_LIVE_FILES}),
            DC_LOSS_FILES_OMITTED);
        assert_int_equal(result.record.entries, 3);
        assert_int_equal(unlink("tree/m"), 0);
        assert_true(is_tree_restored());
    }
}

TEST(a_discard_keeps_the_earlier_files_of_a_full_block)
{
    /* With one of these paddings, an entry of 2 KiB ends exactly where the first block does. */
    for (size_t padding = 512; padding <= 2048; padding += 512) {
        make_tree(SMALL);
        t_write_file("tree/a", data, padding);
        for (unsigned i = 0; i < DC_PACKING_PIECE / 1024; i++) {
            dc_autofree char *path = dc_asprintf("tree/f%u", i);

            t_write_file(path, data + i, 512);
        }
        discards_every_file = true;
        (void)push_live("1", NULL);
        discards_every_file = false;
        assert_true(is_tree_restored());
    }
}

static int leased_file;

static void release_lease(void)
{
    require(fcntl(leased_file, F_SETLEASE, F_UNLCK) == 0);
}

TEST(a_leased_file_is_retried_and_then_named)
{
    assert_true(signal(SIGIO, SIG_IGN) != SIG_ERR);
    for (unsigned releases = 0; releases < 2; releases++) {
        make_tree(SMALL);
        leased_file = open("tree/m", O_RDWR);
        assert_int_equal(fcntl(leased_file, F_SETLEASE, F_WRLCK), 0);
        sabotage = (struct sabotage){AFTER_LISTING, 2, releases, release_lease, 0, NULL};
        const struct dc_push_result result = push_live("1", NULL);

        assert_int_equal(close(leased_file), 0);
        assert_string_equal(result.content.left_out, releases ? "" : CHANGING " (1): m");
        assert_true(releases || unlink("tree/m") == 0);
        assert_true(is_tree_restored());
    }
}

static void make_tree_with_directories(void)
{
    make_tree(SMALL);
    assert_int_equal(mkdir("tree/n", 0755) | mkdir("tree/o", 0755), 0);
    t_write_file("tree/n/file", data, 10);
    t_write_file("tree/o/file", data, 20);
    listing = (struct listing_fault){0};
}

TEST(a_name_that_is_listed_twice_is_stored_once)
{
    make_tree_with_directories();
    listing.repeats_name = true;
    assert_int_equal(push_live("1", NULL).record.entries, 8);
    listing.repeats_name = false;
    assert_true(is_tree_restored());
}

static void fail_one_listing(void)
{
    listing.stale_listings = 1;
}

static void fail_all_listings(void)
{
    listing.stale_listings = UINT16_MAX;
}

/* The faults begin after the estimate, which lists the directories too. */
static struct dc_push_result push_with_stale_listing(void (*fail)(void), bool removes_directory)
{
    make_tree_with_directories();
    listing.removes_directory = removes_directory;
    sabotage = (struct sabotage){AFTER_LISTING, 0, 1, fail, 0, NULL};
    const struct dc_push_result result = push_live("1", NULL);

    listing = (struct listing_fault){0};
    return result;
}

TEST(a_stale_directory_is_listed_again_or_named)
{
    struct dc_push_result result = push_with_stale_listing(fail_one_listing, false);

    assert_string_equal(result.content.left_out, "");
    assert_true(is_tree_restored());

    result = push_with_stale_listing(fail_all_listings, false);
    assert_string_equal(result.content.left_out, CHANGING " (1): n");
    assert_int_equal(unlink("tree/n/file"), 0);
    assert_true(is_tree_restored());

    result = push_with_stale_listing(fail_one_listing, true);
    assert_string_equal(result.content.left_out, "");
    assert_int_equal(rmdir("out/n"), 0);
    assert_true(is_tree_restored());
}

/* These run when the root and "b" have been listed, and before "n" and "o" are. */
static void move_directory_back(void)
{
    require(rename("tree/o", "tree/b/album") == 0);
}

static void move_file_back(void)
{
    require(rename("tree/n/file", "tree/b/file") == 0);
}

static void rename_in_place(void)
{
    require(rename("tree/z", "tree/y") == 0);
}

static void move_into_new_directory(void)
{
    require(mkdir("tree/new", 0755) == 0 && rename("tree/z", "tree/new/z") == 0);
}

static void move_ahead(void)
{
    require(rename("tree/a", "tree/o/a") == 0 && rename("tree/z", "tree/o/z") == 0);
}

static void finish_temporary_file(void)
{
    write_to("tree/z", O_APPEND, data, 5);
    rename_in_place();
}

/* On ext4, the new file gets the inode number of the deleted one. */
static void delete_and_create(void)
{
    require(unlink("tree/z") == 0);
    write_to("tree/b/new", 0, data, 5);
}

TEST(a_file_that_a_move_hides_from_the_walk_is_named)
{
    static const struct {
        void (*change)(void);
        const char *left_out;
    } rows[] = {{move_directory_back, CHANGING " (1): b/album"},
                {move_file_back, CHANGING " (1): b/file"},
                {rename_in_place, CHANGING " (1): y"},
                {move_into_new_directory, CHANGING " (1): new/z"},
                {move_ahead, ""},
                {finish_temporary_file, ""},
                {delete_and_create, ""}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        make_tree_with_directories();
        assert_int_equal(mkdir("tree/b", 0755), 0);
        assert_int_equal(utimensat(AT_FDCWD, "tree/z", (struct timespec[2]){0}, 0), 0);
        sabotage = (struct sabotage){AFTER_LISTING, 0, 1, rows[i].change, 0, NULL};
        const struct dc_push_result result = push_live("1", NULL);

        assert_string_equal(result.content.left_out, rows[i].left_out);
    }
}

static void change_between_links(void)
{
    write_to("tree/a", O_APPEND, data, 5);
}

TEST(a_hard_link_refers_only_to_the_same_version)
{
    struct stat a, z;

    for (unsigned changes = 0; changes < 2; changes++) {
        make_tree(SMALL);
        assert_int_equal(unlink("tree/z") | link("tree/a", "tree/z"), 0);
        sabotage = (struct sabotage){AFTER_LISTING, 0, changes, change_between_links, 0, NULL};
        (void)push_live("1", NULL);
        assert_int_equal(stat("out/a", &a) | stat("out/z", &z), 0);
        assert_int_equal(a.st_ino == z.st_ino, !changes);
        assert_int_equal(a.st_size, SMALL);
        assert_int_equal(t_run("cmp tree/z out/z"), 0);
    }
}

static void remove_volume(void)
{
    require((unlink("tree/a") | unlink("tree/m") | unlink("tree/z") | rmdir("tree")) == 0);
}

TEST(a_volume_that_disappears_is_not_an_empty_one)
{
    struct dc_push_result result;
    struct dc_err err = {0};

    make_tree(SMALL);
    sabotage = (struct sabotage){AFTER_LISTING, 0, 1, remove_volume, 0, NULL};
    assert_int_equal(try_push(&(struct channel){0}, "1", NULL, &result, &err), -1);
    assert_non_null(strstr(err.msg, "directory was deleted"));
    assert_int_not_equal(access("1/v.decant-chain", F_OK), 0);
}

/* --- Files that stay --- */

TEST(live_and_ordinary_backups_continue_each_other)
{
    make_tree(LARGE);
    assert_int_equal(t_run("mkdir tree/d tree/d/e") | t_run("truncate -s 9M tree/d/sparse"), 0);
    write_to("tree/d/sparse", O_APPEND, data + 5, 5000);
    const struct dc_push_result ordinary = push_through(NULL, "1", NULL);
    const struct dc_push_result live = push_live("2", "1");

    assert_true(is_tree_restored());
    assert_true(live.unchanged >= LARGE && live.progress.sent < LARGE / 16);
    assert_memory_equal(&live.record.size, &ordinary.record.size, sizeof live.record.size);
    assert_int_equal(live.record.space, ordinary.record.space);
    assert_true(push_through(NULL, "3", "2").progress.sent < LARGE / 16);
}

TEST(a_huge_volume_gets_large_blocks_and_parts_in_files)
{
    make_tree(2 * LARGE);
    sabotage = (struct sabotage){AFTER_READ, 3 * READS, 1, change_mode, 0, NULL};
    (void)push_through(&(struct channel){.size = 2048 * DC_GIB}, "1", NULL);
    assert_true(is_tree_restored());
    assert_true(push_through(&(struct channel){.size = 2048 * DC_GIB}, "2", "1").unchanged >=
                2 * LARGE);
    assert_true(is_tree_restored());
}

TEST(a_vm_disk_is_refused)
{
    struct dc_push_result result;
    struct dc_err err = {0};

    make_tree(SMALL);
    assert_int_equal(rename("tree/m", "tree/disk.img"), 0);
    (void)push_live("1", NULL);
    assert_int_equal(unlink("tree/a") | unlink("tree/z"), 0);
    assert_int_equal(try_push(&(struct channel){0}, "2", NULL, &result, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
}

/* --- Invalid frames --- */

static void add_frame(struct dc_buf *to, uint32_t type, const void *payload, uint32_t len)
{
    const struct dc_live_frame frame = {htole32(type), htole32(len)};

    assert_true(dc_buf_add(to, &frame, sizeof frame) && dc_buf_add(to, payload, len));
}

static void add_frame_by_letter(struct dc_buf *to, char letter)
{
    const struct dc_live_entry entry = {htole64(letter == 'h' ? 1024 : 512),
                                        htole64(letter == 'u' ? 513 : 512), 0};

    if (strchr("Bhu", letter))
        add_frame(to, DC_LIVE_BEGIN, &entry, sizeof entry);
    else if (letter == 'D' || letter == 'l')
        add_frame(to, DC_LIVE_DATA, data, letter == 'D' ? 512 : DC_LIVE_FRAME_MAX + 1);
    else
        add_frame(to, (uint32_t)(letter - '0'), "", 0);
}

TEST(invalid_frames_are_refused)
{
    /* Begin, Data, a header beyond the entry, an unaligned size, a long frame, or a type. */
    static const char *const rows[] = {"D",  "3",  "4",   "5",  "9",   "1",   "h",   "u",
                                       "Bl", "BB", "BDD", "B3", "BD3", "BD5", "BD45"};
    struct dc_push_result result;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autobuf struct dc_buf frames = DC_BUF(DC_MIB);
        struct dc_err err = {0};

        make_tree(SMALL);
        for (const char *letter = rows[i]; *letter; letter++)
            add_frame_by_letter(&frames, *letter);
        assert_int_equal(
            try_push(&(struct channel){.frames = &frames}, "1", NULL, &result, &err), -1);
        if (err.kind != DC_CORRUPT)
            fail_msg("%s: %s", rows[i], err.msg);
    }
}

static int enter_directory(void **state)
{
    (void)state;
    fixture_dir(directory);
    return chdir(directory) | dc_age_random(data, sizeof data, &(struct dc_err){0});
}

static int remove_directory(void **state)
{
    (void)state;
    fixture_remove(directory);
    return 0;
}

int main(void)
{
    return t_run_tests(enter_directory, remove_directory);
}
