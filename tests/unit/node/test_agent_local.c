// SPDX-License-Identifier: Apache-2.0
/* test_agent_local.c - a worker whose volume is already attached, with disks and archives. */
#include "local_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"

#define IMAGE_BYTES (1u << 20)
#define FILE_BYTES  (7u << 20) /* less 6 %, in whole MiB */

static char *image;

static struct fill_request *blank(struct fill_request *r)
{
    static Decant__V1alpha1__BlankSource none = DECANT__V1ALPHA1__BLANK_SOURCE__INIT;

    r->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_BLANK;
    r->source.blank = &none;
    return r;
}

/* --- The worker's one fill --- */

TEST(worker_populates_its_directory)
{
    struct local l;

    up(&l, image, IMAGE_BYTES);
    agent_start(&l.f);
    assert_false(dc_agent_over(l.f.agent));
    refused(&l, ask(&l, "fill-1", 1, true), DC_BAD_INPUT, "is a directory");
    begin_fill(&l.f, ask(&l, "fill-1", 1, false));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(l.file, image, IMAGE_BYTES, FILE_BYTES));
    refused(&l, ask(&l, "fill-2", 1, false), DC_EXISTS,
            "only runs fill fill-1 (PVC ns/claim); start another worker");
    begin_fill(&l.f, ask(&l, "fill-1", 2, false)); /* another try of the same */
    expect_end(&l.f, "fill-1", NULL);
    assert_false(dc_agent_over(l.f.agent));
    assert_int_equal(call_release(&l.f, "fill-1"), DC_OK);
    assert_true(dc_agent_over(l.f.agent));
    agent_stop(&l.f);
    agent_start(&l.f); /* a worker that is started again has nothing to do */
    assert_true(dc_agent_over(l.f.agent));
    down(&l);
}

TEST(worker_populates_its_block_device)
{
    struct t_device d;
    struct local l;

    if (!t_device_open(&d, CAPACITY, 512))
        skip_without("a loop device");
    up(&l, image, IMAGE_BYTES);
    l.f.local = d.path;
    agent_start(&l.f);
    refused(&l, ask(&l, "fill-1", 1, false), DC_BAD_INPUT, "is a block device");
    refused(&l, archive(ask(&l, "fill-1", 1, true)), DC_BAD_INPUT, "volumeMode Filesystem");
    begin_fill(&l.f, ask(&l, "fill-1", 1, true));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(d.path, image, IMAGE_BYTES, d.bytes));
    down(&l);
    t_device_close(&d);
}

TEST(worker_does_not_start_without_a_volume)
{
    static const char *const wrong[] = {"/nowhere", "/dev/null"};
    struct local l;

    up(&l, image, IMAGE_BYTES);
    for (size_t i = 0; i < DC_LEN(wrong); i++) {
        const struct dc_agent_config config = {.node_name = "n",
                                               .endpoint = l.f.endpoint,
                                               .state_dir = l.f.state,
                                               .local_volume = wrong[i]};
        struct dc_agent *agent = NULL;
        struct dc_err err = {0};

        assert_int_equal(dc_agent_start(&config, &agent, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(err.msg, wrong[i]));
    }
    agent_start(&l.f);
    down(&l);
}

TEST(volume_in_use_is_busy)
{
    struct dc_err err = {0};
    struct t_device d;
    struct local l;

    up(&l, image, IMAGE_BYTES);
    int held = open(l.volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(flock(held, LOCK_EX), 0); /* as another fill does */
    agent_start(&l.f);
    begin_fill(&l.f, ask(&l, "fill-1", 1, false));
    expect_end(&l.f, "fill-1", "Busy");
    assert_false(there(l.file));
    close(held);
    down(&l);

    if (!t_device_open(&d, CAPACITY, 512))
        return;
    up(&l, image, IMAGE_BYTES);
    l.f.local = d.path;
    held = open(d.path, O_RDWR | O_EXCL | O_CLOEXEC);
    assert_true(held >= 0);
    agent_start(&l.f);
    begin_fill(&l.f, ask(&l, "fill-1", 1, true));
    expect_end(&l.f, "fill-1", "Busy");
    close(held);
    free_status(call_cancel(&l.f, "fill-1", 1, &err));
    down(&l);
    t_device_close(&d);
}

/* --- A copy --- */

/* Turns the request into a clone of a CSI volume. */
static struct fill_request *copy(struct fill_request *r, bool block)
{
    static Decant__V1alpha1__Volume from;
    static Decant__V1alpha1__VolumeSource source;
    static char driver[] = "foreign.example";

    decant__v1alpha1__volume__init(&from);
    decant__v1alpha1__volume_source__init(&source);
    from.driver = driver;
    from.mode = block ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
                      : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    source.volume = &from;
    r->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    r->source.volume = &source;
    return r;
}

TEST(worker_copies_its_source_volume)
{
    char source[96], disk[160];
    struct t_device d;
    struct local l;

    up(&l, image, IMAGE_BYTES);
    agent_start(&l.f);
    refused(&l, copy(ask(&l, "fill-1", 1, false), false), DC_UNSUPPORTED,
            "given no volume to copy");
    agent_stop(&l.f);
    snprintf(source, sizeof source, "%s/source", l.f.dir);
    snprintf(disk, sizeof disk, "%s/disk.img", source);
    assert_int_equal(mkdir(source, 0755), 0);
    write_file(disk, image, IMAGE_BYTES);
    l.f.local_source = source;
    agent_start(&l.f);
    refused(&l, ask(&l, "fill-1", 1, false), DC_UNSUPPORTED, "no other source");
    refused(&l, copy(ask(&l, "fill-1", 1, false), true), DC_BAD_INPUT, "is a directory");
    begin_fill(&l.f, copy(ask(&l, "fill-1", 1, false), false));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(l.file, image, IMAGE_BYTES, IMAGE_BYTES));
    down(&l);

    if (!t_device_open(&d, CAPACITY, 512))
        skip_without("a loop device");
    up(&l, image, IMAGE_BYTES);
    write_file(d.path, image, IMAGE_BYTES);
    l.f.local_source = d.path;
    agent_start(&l.f);
    begin_fill(&l.f, copy(ask(&l, "fill-1", 1, false), true));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(l.file, image, IMAGE_BYTES, IMAGE_BYTES));
    down(&l);
    t_device_close(&d);
}

static void fill_with_sum(struct local *l, struct fill_request *r, char ret[48])
{
    r->msg.sums_content = true;
    r->msg.device_nodes = r->msg.content_type == DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE;
    agent_start(&l->f);
    begin_fill(&l->f, r);
    expect_end(&l->f, "fill-1", NULL);
    agent_stop(&l->f);
    agent_start(&l->f); /* the checksum survives an agent restart */
    Decant__V1alpha1__FillStatus *status = call_list_one(&l->f, "fill-1");
    assert_true(status->content_sum[0]);
    snprintf(ret, 48, "%s", status->content_sum);
    free_status(status);
}

/* device NULL: between directories. */
static void copy_with_sum(const char *source, const char *device, char *sum, const char *reason)
{
    struct local l;

    up(&l, "", 0);
    l.f.local = device ? device : l.volume;
    l.f.local_source = source;
    agent_start(&l.f);
    copy(ask(&l, "fill-1", 1, device), device)->msg.content_sum = sum;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", reason);
    down(&l);
}

static void damage_byte(const char *path, off_t at)
{
    dc_autoclose int fd = open(path, O_RDWR | O_CLOEXEC);
    char byte;

    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte ^= 1;
    assert_true(pwrite(fd, &byte, 1, at) == 1 && fsync(fd) == 0);
}

TEST(copies_of_files_are_compared)
{
    struct t_tar tar = some_tar();
    char sum[48], path[160];
    struct local l;

    up(&l, image, IMAGE_BYTES - 512);
    fill_with_sum(&l, ask(&l, "fill-1", 1, false), sum);
    snprintf(path, sizeof path, "%s/lost+found", l.volume);
    assert_int_equal(mkdir(path, 0700), 0);
    copy_with_sum(l.volume, NULL, sum, NULL);
    damage_byte(l.file, FILE_BYTES - 1);
    copy_with_sum(l.volume, NULL, sum, "SourceCorrupt");
    down(&l);

    up(&l, tar.data, tar.len);
    fill_with_sum(&l, archive(ask(&l, "fill-1", 1, false)), sum);
    copy_with_sum(l.volume, NULL, sum, NULL);
    write_file(l.file, "", 0);
    copy_with_sum(l.volume, NULL, sum, "SourceCorrupt");
    down(&l);
    free(tar.data);
}

/* The copy is larger, and has other sectors. */
TEST(copies_of_devices_are_compared)
{
    struct t_device from, to;
    char sum[48];
    struct local l;

    if (!t_device_open(&from, CAPACITY, 512) || !t_device_open(&to, 2 * CAPACITY, 4096))
        skip_without("a loop device");
    up(&l, image, IMAGE_BYTES - 512);
    l.f.local = from.path;
    fill_with_sum(&l, ask(&l, "fill-1", 1, true), sum);
    down(&l);
    copy_with_sum(from.path, to.path, sum, NULL);
    damage_byte(from.path, 3);
    copy_with_sum(from.path, to.path, sum, "SourceCorrupt");
    t_device_close(&from);
    t_device_close(&to);
}

/* --- Who may use disk.img --- */

static void prepare_disk_to_copy(const char *source, uid_t owner, mode_t mode)
{
    char disk[160];

    snprintf(disk, sizeof disk, "%s/disk.img", source);
    assert_int_equal(mkdir(source, 0755), 0);
    write_file(disk, image, 4096);
    assert_int_equal(chown(disk, owner, owner) | chmod(disk, mode), 0);
}

TEST(disk_is_as_open_as_its_volume)
{
    static const struct {
        const char *name;
        enum { IMPORTED, COPIED, RESTORED } origin;
        uid_t owner;
        mode_t original, volume, expected;
    } rows[] = {
        {"a volume that everyone can write", IMPORTED, 107, 0, 0777, 0666},
        {"a volume with the sticky bit", IMPORTED, 107, 0, 01777, 0664},
        {"a volume that others can only read", IMPORTED, 107, 0, 0775, 0660},
        {"a volume that others cannot read", IMPORTED, 107, 0, 0773, 0660},
        {"a copy on a volume that everyone can write", COPIED, 107, 0660, 0777, 0666},
        {"a copy on a volume that only its owner can write", COPIED, 107, 0660, 0755, 0660},
        {"a copy of a private file", COPIED, 107, 0600, 0777, 0600},
        {"a copy of another user's file", COPIED, 1000, 0660, 0777, 0660},
        {"a restore keeps the recorded mode", RESTORED, 107, 0660, 0777, 0660},
    };
    Decant__V1alpha1__FileStat recorded = DECANT__V1ALPHA1__FILE_STAT__INIT;
    Decant__V1alpha1__DiskFile file = DECANT__V1ALPHA1__DISK_FILE__INIT;
    Decant__V1alpha1__Exact exact = DECANT__V1ALPHA1__EXACT__INIT;
    char source[96];
    struct stat st;
    struct local l;

    if (geteuid() != 0)
        skip_without("root");
    file.file = file.directory = &recorded;
    exact.disk_file = &file;
    exact.size = IMAGE_BYTES;
    exact.compression = (char[]){"none"};
    exact.format = (char[]){"raw"};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        print_message("%s\n", rows[i].name);
        up(&l, image, IMAGE_BYTES);
        assert_int_equal(chmod(l.volume, rows[i].volume), 0);
        ask(&l, "fill-1", 1, false);
        if (rows[i].origin == COPIED) {
            snprintf(source, sizeof source, "%s/source", l.f.dir);
            prepare_disk_to_copy(source, rows[i].owner, rows[i].original);
            l.f.local_source = source;
            copy(&l.r, false);
        } else if (rows[i].origin == RESTORED) {
            recorded.uid = recorded.gid = rows[i].owner;
            recorded.mode = rows[i].original;
            l.r.source.exact = &exact;
            l.r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_DISK;
        }
        agent_start(&l.f);
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", NULL);
        assert_int_equal(stat(l.file, &st), 0);
        assert_int_equal(st.st_mode & 07777, rows[i].expected);
        assert_int_equal(st.st_uid, rows[i].owner);
        down(&l);
    }
}

/* --- Blank --- */

TEST(blank_disk_replaces_earlier_data)
{
    static const char nothing[1];
    struct stat st;
    struct t_device d;
    struct local l;

    for (int taken = 0; taken < 2; taken++) {
        up(&l, image, IMAGE_BYTES);
        agent_start(&l.f);
        begin_fill(&l.f, ask(&l, "fill-1", 1, false)); /* an earlier try leaves data */
        expect_end(&l.f, "fill-1", NULL);
        blank(ask(&l, "fill-1", 2, false))->msg.preallocate = taken;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", NULL);
        assert_true(t_same(l.file, nothing, 0, FILE_BYTES));
        assert_int_equal(stat(l.file, &st), 0);
        assert_int_equal(st.st_mode & 07777, 0660);
        assert_int_equal(st.st_uid, geteuid() == 0 ? 107 : geteuid());
        assert_int_equal(st.st_blocks * 512 >= FILE_BYTES, taken);
        down(&l);
    }
    if (!t_device_open(&d, CAPACITY, 512))
        return;
    up(&l, image, IMAGE_BYTES);
    l.f.local = d.path;
    agent_start(&l.f);
    begin_fill(&l.f, blank(ask(&l, "fill-1", 1, true)));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(d.path, nothing, 0, d.bytes));
    down(&l);
    t_device_close(&d);
}

/* The requested size is an upper limit in whole MiB, which a larger image overrides. */
TEST(disk_has_the_size_that_is_wanted)
{
    static const struct {
        uint64_t wanted;
        size_t image, file; /* no image: blank */
    } rows[] = {
        {3 * DC_MIB + 4096, 0, 3 * DC_MIB},
        {2 * DC_MIB, IMAGE_BYTES, 2 * DC_MIB},
        {DC_MIB, IMAGE_BYTES + 512, 2 * DC_MIB},
        {DC_GIB, IMAGE_BYTES, FILE_BYTES},
        {1, IMAGE_BYTES, FILE_BYTES},
    };
    dc_autofree char *disk = t_image_new(2 * IMAGE_BYTES, false);
    struct local l;
    struct stat st;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        up(&l, disk, rows[i].image);
        agent_start(&l.f);
        ask(&l, "fill-1", 1, false)->volume.disk_bytes = rows[i].wanted;
        begin_fill(&l.f, rows[i].image ? &l.r : blank(&l.r));
        expect_end(&l.f, "fill-1", NULL);
        assert_int_equal(stat(l.file, &st), 0);
        assert_int_equal(st.st_size, rows[i].file);
        assert_true(t_same(l.file, disk, rows[i].image, rows[i].file));
        down(&l);
    }
}

/* A tree is copied with its holes, which are filled afterwards; not those behind a link. */
TEST(preallocation_fills_holes_without_following_links)
{
    char source[96], disk[160];
    struct stat st, original;
    struct local l;

    for (int linked = 0; linked < 2; linked++) {
        up(&l, image, IMAGE_BYTES);
        snprintf(source, sizeof source, "%s/source", l.f.dir);
        snprintf(disk, sizeof disk, "%s/%s", source, linked ? "other" : "disk.img");
        assert_int_equal(mkdir(source, 0755), 0);
        write_file(disk, image, IMAGE_BYTES);
        assert_int_equal(truncate(disk, FILE_BYTES), 0);
        assert_int_equal(stat(disk, &original), 0);
        snprintf(disk, sizeof disk, "%s/disk.img", source);
        assert_true(!linked || symlink("other", disk) == 0);
        l.f.local_source = source;
        agent_start(&l.f);
        copy(ask(&l, "fill-1", 1, false), false)->msg.preallocate = true;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", NULL);
        assert_true(t_same(l.file, image, IMAGE_BYTES, FILE_BYTES));
        assert_int_equal(stat(l.file, &st), 0);
        assert_int_equal(st.st_blocks * 512 >= FILE_BYTES, !linked);
        assert_int_equal(st.st_mtim.tv_sec, original.st_mtim.tv_sec);
        down(&l);
    }
}

static _Atomic bool storage_lies;

static void read_back(const void *body, size_t len, Decant__V1alpha1__ContentType type)
{
    Decant__V1alpha1__Exact exact = DECANT__V1ALPHA1__EXACT__INIT;
    static char none[] = "none", raw[] = "raw";
    struct local l;

    exact.compression = none;
    exact.format = raw;
    exact.verify = true;
    up(&l, body, len);
    l.f.in_process = true; /* where pread() is wrapped */
    agent_start(&l.f);
    for (int64_t generation = 1; generation <= 2; generation++) {
        ask(&l, "fill-1", generation, false)->source.exact = &exact;
        l.r.msg.content_type = type;
        l.r.msg.device_nodes = type == DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_ARCHIVE;
        storage_lies = generation == 2;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", storage_lies ? dc_err_reason(DC_DEVICE) : NULL);
    }
    storage_lies = false;
    assert_int_equal(call_release(&l.f, "fill-1"), DC_OK);
    down(&l);
}

TEST(volumes_are_read_back)
{
    struct t_tar tar = some_tar();

    read_back(image, IMAGE_BYTES, DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_DISK);
    read_back(tar.data, tar.len, DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_ARCHIVE);
    free(tar.data);
}

TEST(blank_is_nothing_else)
{
    static char sum[] =
        "sha256:0000000000000000000000000000000000000000000000000000000000000000";
    struct local l;

    up(&l, image, IMAGE_BYTES);
    agent_start(&l.f);
    refused(&l, archive(blank(ask(&l, "fill-1", 1, false))), DC_BAD_INPUT, "nothing to unpack");
    blank(ask(&l, "fill-1", 1, false))->msg.checksum = sum;
    refused(&l, &l.r, DC_BAD_INPUT, "has no data to verify");
    ask(&l, "fill-1", 1, false)->msg.content_type = (Decant__V1alpha1__ContentType)9;
    refused(&l, &l.r, DC_UNSUPPORTED, "contentType 9");
    ask(&l, "fill-1", 1, false)->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET;
    refused(&l, &l.r, DC_BAD_INPUT, "blank, upload, volume, or remote");
    down(&l);
}

/* --- Archives --- */

TEST(archive_is_unpacked_only_into_an_empty_volume)
{
    static char wrong_sum[] =
        "sha256:0000000000000000000000000000000000000000000000000000000000000000";
    struct t_tar tar = some_tar();
    struct stat st;
    struct local l;
    char path[200], left[200];

    up(&l, tar.data, tar.len);
    snprintf(path, sizeof path, "%s/etc/motd", l.volume);
    snprintf(left, sizeof left, "%s/left", l.volume);
    agent_start(&l.f);
    archive(ask(&l, "fill-1", 1, false))->msg.checksum = wrong_sum;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", "SourceCorrupt");
    archive(ask(&l, "fill-1", 2, false))->msg.preallocate = true; /* is for disks */
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", NULL);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_size, 5);
    assert_int_equal(st.st_uid, geteuid() == 0 ? 1234 : geteuid());
    assert_int_equal(st.st_gid, geteuid() == 0 ? 5678 : getegid());
    assert_int_equal(st.st_mode & 07777, 0640);
    assert_false(holds(&l, ".decant*"));

    l.r.msg.generation = 3; /* the success has not reached the controller */
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", NULL);
    assert_true(there(path));
    write_file(left, "x", 1); /* written by someone whose volume is the same directory */
    l.r.msg.generation = 4;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", "VolumeNotEmpty");
    assert_true(there(left));
    assert_false(there(path) || holds(&l, ".decant*"));
    down(&l);
    free(tar.data);
}

/* The volume is a directory in a large file system, as on a share without quotas. */
TEST(device_nodes_are_created_only_on_request)
{
    struct t_tar tar = {0};
    struct local l;

    t_tar_add(&tar, &(struct t_tar_entry){.name = "null", .type = '3', .major = 1, .minor = 3});
    t_tar_end(&tar);
    up(&l, tar.data, tar.len);
    agent_start(&l.f);
    begin_fill(&l.f, archive(ask(&l, "fill-1", 1, false)));
    expect_end(&l.f, "fill-1", "Unsupported");
    if (geteuid() == 0) {
        archive(ask(&l, "fill-1", 2, false))->msg.device_nodes = true;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", NULL);
        assert_true(holds(&l, "null"));
    }
    down(&l);
    free(tar.data);
}

TEST(archive_is_counted_against_the_volume)
{
    static const struct {
        unsigned bytes, folders;
        const char *reason;
    } cases[] = {{CAPACITY - (1 << 20), 10, NULL},
                 {CAPACITY + (1 << 20), 0, "VolumeTooSmall"},
                 {CAPACITY - (1 << 20), 3000, "VolumeTooSmall"}};

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct t_tar tar = {0};
        struct local l;
        char name[16];

        t_tar_add(&tar, &(struct t_tar_entry){.name = "file", .size = cases[i].bytes});
        for (unsigned n = 0; n < cases[i].folders; n++) {
            snprintf(name, sizeof name, "%u/", n);
            t_tar_add(&tar, &(struct t_tar_entry){.name = name, .type = '5', .mode = 0755});
        }
        t_tar_end(&tar);
        up(&l, tar.data, tar.len);
        agent_start(&l.f);
        begin_fill(&l.f, archive(ask(&l, "fill-1", 1, false)));
        expect_end(&l.f, "fill-1", cases[i].reason);
        assert_int_equal(holds(&l, "file"), !cases[i].reason);
        down(&l);
        free(tar.data);
    }
}

ssize_t __real_pread(int fd, void *to, size_t len, off_t off);
ssize_t __wrap_pread(int fd, void *to, size_t len, off_t off);
ssize_t __wrap_pread(int fd, void *to, size_t len, off_t off)
{
    const ssize_t n = __real_pread(fd, to, len, off);

    if (storage_lies && n > 0)
        *(char *)to ^= 1;
    return n;
}

TEST(source_that_is_no_archive_leaves_nothing_behind)
{
    struct local l;

    up(&l, image, IMAGE_BYTES);
    agent_start(&l.f);
    begin_fill(&l.f, archive(ask(&l, "fill-1", 1, false)));
    expect_end(&l.f, "fill-1", "InvalidSource");
    assert_false(holds(&l, ".decant*")); /* no try follows */
    down(&l);
}

TEST(probe_checks_the_source_against_the_content_type)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    struct t_tar tar = some_tar();
    static const struct {
        const char *name;
        bool tar, as_archive, blank;
        const char *format, *refusal;
    } cases[] = {
        {"a tar file as an archive", true, true, false, "tar", NULL},
        {"a tar file as a disk", true, false, false, "tar", "Unsupported"},
        {"a raw image as an archive", false, true, false, "raw", "Unsupported"},
        {"a raw image as a disk", false, false, false, "raw", NULL},
        {"a blank disk", false, false, true, "blank", NULL},
        {"a blank archive", false, true, true, "", "InvalidSource"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        ProtobufCMessage *msg = NULL;
        struct dc_err err = {0};
        struct local l;

        print_message("%s\n", cases[i].name);
        up(&l, cases[i].tar ? tar.data : image, cases[i].tar ? tar.len : IMAGE_BYTES);
        agent_start(&l.f);
        ask(&l, "x", 1, false);
        if (cases[i].blank)
            blank(&l.r);
        req.source = &l.r.source;
        req.content_type = cases[i].as_archive ? DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE
                                               : DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT;
        assert_int_equal(dc_rpc_call(l.f.client, &decant__v1alpha1__fills__descriptor,
                                     "ProbeSource", &req.base, 15000, &msg, NULL, &err),
                         0);
        const Decant__V1alpha1__ProbeSourceResponse *p =
            (const Decant__V1alpha1__ProbeSourceResponse *)msg;
        assert_string_equal(p->format, cases[i].format);
        if (cases[i].refusal)
            assert_string_equal(p->refusal->reason, cases[i].refusal);
        else
            assert_null(p->refusal);
        if (cases[i].as_archive)
            assert_int_equal(p->virtual_bytes, 0);
        protobuf_c_message_free_unpacked(msg, NULL);
        down(&l);
    }
    free(tar.data);
}

/* --- Addresses --- */

TEST(addresses_of_the_node_are_refused_by_default)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    ProtobufCMessage *msg = NULL;
    struct dc_err err = {0};
    struct local l;

    up(&l, image, IMAGE_BYTES);
    l.f.no_loopback = true;
    agent_start(&l.f);
    begin_fill(&l.f, ask(&l, "fill-1", 1, false));
    expect_end(&l.f, "fill-1", "AccessDenied");
    req.source = &l.r.source;
    assert_int_equal(dc_rpc_call(l.f.client, &decant__v1alpha1__fills__descriptor,
                                 "ProbeSource", &req.base, 15000, &msg, NULL, &err),
                     0);
    const Decant__V1alpha1__ProbeSourceResponse *p =
        (const Decant__V1alpha1__ProbeSourceResponse *)msg;
    assert_string_equal(p->refusal->reason, "AccessDenied");
    assert_non_null(strstr(p->refusal->message, "127.0.0.0/8"));
    protobuf_c_message_free_unpacked(msg, NULL);
    assert_int_equal(t_server_connections(l.web), 0);
    down(&l);
}

/* The proxy may also resolve names that the node cannot. */
TEST(proxy_may_be_at_a_denied_address)
{
    struct local l;

    up(&l, image, IMAGE_BYTES);
    setenv("http_proxy", t_server_url(l.web, ""), 1);
    snprintf(l.url, sizeof l.url, "http://name.invalid/x");
    l.f.no_loopback = true;
    agent_start(&l.f);
    begin_fill(&l.f, ask(&l, "fill-1", 1, false));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(l.file, image, IMAGE_BYTES, FILE_BYTES));
    unsetenv("http_proxy");
    down(&l);
}

static int setup(void **state)
{
    (void)state;
    image = t_image_new(IMAGE_BYTES, true);
    dc_rpc_init();
    return image ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    free(image);
    return 0;
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
