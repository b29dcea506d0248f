// SPDX-License-Identifier: Apache-2.0
/* test_agent_local.c - one volume that is attached already, and all that can be put on it. */
#include "agent_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/tar.h"
#include "node/volume.h"

#define IMAGE_BYTES (1u << 20)
#define CAPACITY    (8u << 20)
#define FILE_BYTES  (7u << 20) /* less 6 %, in whole MiB */

static char *image; /* made once */

struct local {
    struct agent_fixture f;
    struct fill_request r;
    struct t_reply reply;
    struct t_server *web;
    char url[128], volume[96], file[160];
};

static void up(struct local *l, const void *body, size_t len)
{
    *l = (struct local){.reply = {.body = body, .len = len, .etag = "\"1\""}};
    l->web = t_server_start(&l->reply, 1);
    snprintf(l->url, sizeof l->url, "%s", t_server_url(l->web, "/x"));
    agent_setup(&l->f);
    snprintf(l->volume, sizeof l->volume, "%s/volume", l->f.dir);
    snprintf(l->file, sizeof l->file, "%s/disk.img", l->volume);
    assert_int_equal(mkdir(l->volume, 0755), 0);
    l->f.local = l->volume;
}

static void down(struct local *l)
{
    agent_teardown(&l->f);
    t_server_stop(l->web);
    assert_int_equal(l->f.plugin.stages, 0); /* no driver was asked for anything */
}

/* A request that says nothing of a driver. */
static struct fill_request *ask(struct local *l, const char *fill, int64_t generation,
                                bool block)
{
    static char none[] = "";

    fill_request(&l->r, fill, generation, block, l->url);
    l->r.volume.driver = l->r.volume.volume_handle = l->r.volume.pv_name = none;
    l->r.volume.capacity_bytes = CAPACITY;
    return &l->r;
}

static struct fill_request *blank(struct fill_request *r)
{
    static Decant__V1alpha1__BlankSource none = DECANT__V1ALPHA1__BLANK_SOURCE__INIT;

    r->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_BLANK;
    r->source.blank = &none;
    return r;
}

static struct fill_request *archive(struct fill_request *r)
{
    r->msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE;
    return r;
}

static void refused(struct local *l, struct fill_request *r, enum dc_err_kind kind,
                    const char *because)
{
    struct dc_err err = {0};

    assert_null(call_start(&l->f, r, &err));
    if (err.kind != kind || !strstr(err.msg, because))
        fail_msg("%s: %s", dc_err_name(err.kind), err.msg);
}

/* --- The worker's one fill --- */

static void directory(void **state)
{
    struct local l;

    (void)state;
    up(&l, image, IMAGE_BYTES);
    agent_start(&l.f);
    assert_false(dc_agent_over(l.f.agent));
    refused(&l, ask(&l, "fill-1", 1, true), DC_BAD_INPUT, "is a directory");
    begin_fill(&l.f, ask(&l, "fill-1", 1, false));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(l.file, image, IMAGE_BYTES, FILE_BYTES));
    refused(&l, ask(&l, "fill-2", 1, false), DC_EXISTS,
            "for fill fill-1 (claim ns/claim) alone");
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

static void device(void **state)
{
    struct t_device d;
    struct local l;

    (void)state;
    if (!t_device_open(&d, CAPACITY, 512))
        skip();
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

static void no_volume(void **state)
{
    static const char *const wrong[] = {"/nowhere", "/dev/null"};
    struct local l;

    (void)state;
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

/* Whoever else writes the volume, by whatever name: the fill does not begin. */
static void held_by_another(void **state)
{
    struct dc_err err = {0};
    struct t_device d;
    struct local l;

    (void)state;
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

/* Of a volume that a driver could attach, for all that the request says. */
static struct fill_request *copy(struct fill_request *r, Decant__V1alpha1__Volume *from,
                                 bool block)
{
    static Decant__V1alpha1__VolumeSource source;
    static char driver[] = "foreign.example";

    decant__v1alpha1__volume__init(from);
    decant__v1alpha1__volume_source__init(&source);
    from->driver = driver;
    from->mode = block ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
                       : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    source.volume = from;
    r->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    r->source.volume = &source;
    return r;
}

/* Both are there already; what one has, and nothing else, is what the other gets. */
static void copies(void **state)
{
    Decant__V1alpha1__Volume from;
    char source[96], disk[160];
    struct t_device d;
    struct local l;

    (void)state;
    up(&l, image, IMAGE_BYTES);
    agent_start(&l.f);
    refused(&l, copy(ask(&l, "fill-1", 1, false), &from, false), DC_UNSUPPORTED,
            "given no volume to copy");
    agent_stop(&l.f);
    snprintf(source, sizeof source, "%s/source", l.f.dir);
    snprintf(disk, sizeof disk, "%s/disk.img", source);
    assert_int_equal(mkdir(source, 0755), 0);
    write_file(disk, image, IMAGE_BYTES);
    l.f.local_source = source;
    agent_start(&l.f);
    refused(&l, ask(&l, "fill-1", 1, false), DC_UNSUPPORTED, "no other source");
    refused(&l, copy(ask(&l, "fill-1", 1, false), &from, true), DC_BAD_INPUT, "is a directory");
    begin_fill(&l.f, copy(ask(&l, "fill-1", 1, false), &from, false));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(l.file, image, IMAGE_BYTES, IMAGE_BYTES));
    down(&l);

    if (!t_device_open(&d, CAPACITY, 512))
        skip();
    up(&l, image, IMAGE_BYTES);
    write_file(d.path, image, IMAGE_BYTES);
    l.f.local_source = d.path;
    agent_start(&l.f);
    begin_fill(&l.f, copy(ask(&l, "fill-1", 1, false), &from, true));
    expect_end(&l.f, "fill-1", NULL);
    assert_true(t_same(l.file, image, IMAGE_BYTES, IMAGE_BYTES));
    down(&l);
    t_device_close(&d);
}

/* A tree is copied with its holes, which are filled afterwards; not those behind a link. */
static void copy_is_preallocated(void **state)
{
    Decant__V1alpha1__Volume from;
    char source[96], disk[160];
    struct stat st, original;
    struct local l;

    (void)state;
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
        copy(ask(&l, "fill-1", 1, false), &from, false)->msg.preallocate = true;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", NULL);
        assert_true(t_same(l.file, image, IMAGE_BYTES, FILE_BYTES));
        assert_int_equal(stat(l.file, &st), 0);
        assert_int_equal(st.st_blocks * 512 >= FILE_BYTES, !linked);
        assert_int_equal(st.st_mtim.tv_sec, original.st_mtim.tv_sec);
        down(&l);
    }
}

/* --- Blank --- */

static void blank_disks(void **state)
{
    static const char nothing[1];
    struct stat st;
    struct t_device d;
    struct local l;

    (void)state;
    for (int taken = 0; taken < 2; taken++) {
        up(&l, image, IMAGE_BYTES);
        write_file(l.file, image, IMAGE_BYTES); /* of an earlier try */
        agent_start(&l.f);
        blank(ask(&l, "fill-1", 1, false))->msg.preallocate = taken;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", NULL);
        assert_true(t_same(l.file, nothing, 0, FILE_BYTES));
        assert_int_equal(stat(l.file, &st), 0);
        assert_int_equal(st.st_mode & 07777, 0660);
        assert_int_equal(st.st_uid, 107);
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

/* The claim's wish is an upper limit, in whole MiB, which gives way to an image. */
static void disk_has_the_size_that_is_wanted(void **state)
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

    (void)state;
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

static void blank_is_nothing_else(void **state)
{
    static char sum[] =
        "sha256:0000000000000000000000000000000000000000000000000000000000000000";
    struct local l;

    (void)state;
    up(&l, image, IMAGE_BYTES);
    agent_start(&l.f);
    refused(&l, archive(blank(ask(&l, "fill-1", 1, false))), DC_BAD_INPUT, "nothing to unpack");
    blank(ask(&l, "fill-1", 1, false))->msg.checksum = sum;
    refused(&l, &l.r, DC_BAD_INPUT, "serves no bytes");
    ask(&l, "fill-1", 1, false)->msg.content_type = (Decant__V1alpha1__ContentType)9;
    refused(&l, &l.r, DC_UNSUPPORTED, "contentType 9");
    ask(&l, "fill-1", 1, false)->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET;
    refused(&l, &l.r, DC_BAD_INPUT, "blank, upload, volume, or remote");
    down(&l);
}

/* --- Archives --- */

static struct t_tar some_tar(void)
{
    struct t_tar t = {0};

    t_tar_add(&t, &(struct t_tar_entry){.name = "etc/", .type = '5', .mode = 0750, .uid = 7});
    t_tar_add(&t,
              &(struct t_tar_entry){
                  .name = "etc/motd", .text = "hello", .mode = 0640, .uid = 1234, .gid = 5678});
    t_tar_add(&t, &(struct t_tar_entry){.name = "initctl", .type = '6'}); /* needs no rights */
    t_tar_end(&t);
    return t;
}

static void archives(void **state)
{
    struct t_tar tar = some_tar();
    struct stat st;
    struct local l;
    char path[200], left[200];

    (void)state;
    up(&l, tar.data, tar.len);
    snprintf(path, sizeof path, "%s/etc/motd", l.volume);
    snprintf(left, sizeof left, "%s/left", l.volume);
    agent_start(&l.f);
    begin_fill(&l.f, archive(ask(&l, "fill-1", 1, false)));
    expect_end(&l.f, "fill-1", "Unsupported"); /* it has a fifo */
    archive(ask(&l, "fill-1", 2, false))->msg.device_nodes = true;
    l.r.msg.preallocate = true; /* is for disks */
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", NULL);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_size, 5);
    assert_int_equal(st.st_uid, 1234);
    assert_int_equal(st.st_gid, 5678);
    assert_int_equal(st.st_mode & 07777, 0640);
    snprintf(path, sizeof path, "%s/.decant-unpacking", l.volume);
    assert_false(there(path));

    write_file(left, "x", 1); /* a try that did not end, here or on another node */
    write_file(path, "", 0);
    archive(ask(&l, "fill-1", 3, false))->msg.device_nodes = true;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", NULL);
    assert_false(there(left));
    assert_false(there(path));
    down(&l);
    free(tar.data);
}

#define COMMIT "1111111111111111111111111111111111111111"
/* git's ID of a blob with "abc". */
#define HUB_FILE(name)                                                                    \
    "{\"type\":\"file\",\"size\":3,\"oid\":\"f2ba8f84ab5c1bce84a7b441cb1959cfc7093b7f\"," \
    "\"path\":\"" name "\"}"

/* The version that was probed is taken, and a try replaces what an earlier one has moved to its place. */
static void files_of_a_hub(void **state)
{
    static const char tree[] = "[" HUB_FILE("d/a") "," HUB_FILE("b.bin") "]";
    static char url[] = "hf://o/n", token[] = "hf_x", commit[] = COMMIT, pattern[] = "*.bin",
                *exclude[] = {pattern};
    const struct t_reply list = {.body = tree, .len = sizeof tree - 1},
                         file = {.body = "abc", .len = 3};
    const struct t_reply script[] = {list, file, list, list, file};
    struct t_server *hub = t_server_start(script, DC_LEN(script));
    Decant__V1alpha1__Files files = DECANT__V1ALPHA1__FILES__INIT;
    char endpoint[128], path[160];
    struct local l;
    struct stat st;

    (void)state;
    up(&l, "", 0);
    agent_start(&l.f);
    snprintf(endpoint, sizeof endpoint, "%s", t_server_url(hub, ""));
    files.endpoint = endpoint;
    files.exclude = exclude;
    files.n_exclude = 1;
    files.directory_mode = 0710;
    ask(&l, "fill-1", 1, false)->source.files = &files;
    refused(&l, &l.r, DC_BAD_INPUT, "with FILES, and only then");
    l.r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    l.r.msg.validator = commit;
    l.r.http.url = url;
    l.r.http.password = token;
    for (l.r.msg.generation = 1; l.r.msg.generation <= 2; l.r.msg.generation++) {
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", NULL);
        snprintf(path, sizeof path, "%s/d/a", l.volume);
        assert_true(t_same(path, "abc", 3, 3));
    }
    Decant__V1alpha1__FillStatus *status = call_list_one(&l.f, "fill-1");
    assert_true(status->total_files == 1 && status->written_files == 1 &&
                status->durable_bytes == 3);
    free_status(status);
    assert_non_null(strstr(t_server_request(hub, 1), "GET /o/n/resolve/" COMMIT "/d/a "));
    assert_non_null(strstr(t_server_request(hub, 1), "Authorization: Bearer hf_x\r\n"));
    assert_int_equal(stat(l.volume, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0710);
    snprintf(path, sizeof path, "%s/.decant-unpacking", l.volume);
    assert_false(there(path));
    down(&l);
    t_server_stop(hub);
}

/* A hub with the one file "a", and a request for it. */
struct hub_fill {
    struct t_reply script[5];
    struct t_server *hub;
    Decant__V1alpha1__Files files;
    char endpoint[128];
};

static void ask_for_hub(struct hub_fill *h, struct fill_request *r)
{
    static const char tree[] = "[" HUB_FILE("a") "]";
    static char url[] = "hf://o/n@" COMMIT;
    const struct t_reply list = {.body = tree, .len = sizeof tree - 1},
                         file = {.body = "abc", .len = 3};

    *h = (struct hub_fill){.script = {list, file, list, list, file},
                           .files = DECANT__V1ALPHA1__FILES__INIT};
    h->hub = t_server_start(h->script, DC_LEN(h->script));
    snprintf(h->endpoint, sizeof h->endpoint, "%s", t_server_url(h->hub, ""));
    h->files.endpoint = h->endpoint;
    r->source.files = &h->files;
    r->msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    r->http.url = url;
}

/* Another node begins a try, in a file system whose directories keep their times. */
static void begin_elsewhere(const char *volume)
{
    dc_autoclose int dir = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_err err = {0};
    struct stat st;

    assert_int_equal(fstat(dir, &st), 0);
    assert_int_equal(dc_volume_unpack_begin(dir, &err), 0);
    assert_int_equal(futimens(dir, (struct timespec[]){st.st_atim, st.st_mtim}), 0);
}

/* The agent stops while it cannot detach. The next one reads the files again only if they are to be others, or were touched. */
static void filled_files_outlast_the_agent(void **state)
{
    enum { SAME, OTHER_MODE, TOUCHED, MARKED, CASES };

    (void)state;
    for (int i = 0; i < CASES; i++) {
        struct agent_fixture f;
        struct fill_request r;
        struct hub_fill h;
        char path[160];

        agent_setup(&f);
        f.plugin.has_tree = f.plugin.lasting = true;
        f.plugin.fail_unstage = 1000;
        agent_start(&f);
        fill_request(&r, "fill-1", 1, false, "");
        ask_for_hub(&h, &r);
        begin_fill(&f, &r);
        assert_true(soon_there(f.plugin.kept));
        agent_stop(&f);
        snprintf(path, sizeof path, "%s/a", f.plugin.kept);
        if (i == TOUCHED)
            assert_int_equal(utimensat(AT_FDCWD, f.plugin.kept, (struct timespec[2]){0}, 0), 0);
        if (i == MARKED) {
            begin_elsewhere(f.plugin.kept);
            h.script[3] = h.script[4]; /* the mark has the volume cleared at once: one list */
        }
        h.files.file_mode = i == OTHER_MODE ? 0600 : 0;
        f.plugin.fail_unstage = 0;
        agent_start(&f);
        r.msg.generation = 2;
        begin_fill(&f, &r);
        expect_end(&f, "fill-1", NULL);
        assert_int_equal(t_server_requests(h.hub), i == SAME ? 2 : i == MARKED ? 4 : 5);
        assert_true(t_same(path, "abc", 3, 3));
        Decant__V1alpha1__FillStatus *status = call_list_one(&f, "fill-1");
        assert_true(status->written_files == 1 && status->durable_bytes == 3);
        free_status(status);
        agent_teardown(&f);
        t_server_stop(h.hub);
    }
}

static _Atomic ino_t foreign_directory;

int __real_fchmod(int fd, mode_t mode);
int __wrap_fchmod(int fd, mode_t mode);
int __wrap_fchmod(int fd, mode_t mode)
{
    struct stat st;

    if (fstat(fd, &st) != 0 || st.st_ino != foreign_directory)
        return __real_fchmod(fd, mode);
    errno = EPERM;
    return -1;
}

/* As in a worker pod that is not root. */
static void top_directory_of_another_user(void **state)
{
    struct hub_fill h;
    struct local l;
    struct stat st;

    (void)state;
    up(&l, "", 0);
    assert_int_equal(stat(l.volume, &st), 0);
    foreign_directory = st.st_ino;
    agent_start(&l.f);
    ask_for_hub(&h, ask(&l, "fill-1", 1, false));
    h.files.directory_mode = 0750;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", NULL);
    Decant__V1alpha1__FillStatus *status = call_list_one(&l.f, "fill-1");
    assert_non_null(strstr(status->content->left_out, "top directory"));
    free_status(status);
    foreign_directory = 0;
    down(&l);
    t_server_stop(h.hub);
}

/* Trying again helps only where the file system has another size than the claim, and so is shared with others. */
static void volume_runs_full(void **state)
{
    static const struct {
        const char *options;
        bool has_files, is_retried;
    } rows[] = {{"size=8m,nr_inodes=3", false, false},
                {"size=8m,nr_inodes=4", true, false},
                {"size=1m,nr_inodes=3", false, true},
                {"size=4g,nr_inodes=3", false, true},
                {"size=4g,nr_inodes=4", true, true}};
    struct t_tar tar = some_tar();

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct hub_fill h = {0};
        struct local l;

        up(&l, tar.data, tar.len);
        if (mount("none", l.volume, "tmpfs", 0, rows[i].options) != 0) {
            down(&l);
            free(tar.data);
            skip(); /* needs the right to mount */
        }
        agent_start(&l.f);
        archive(ask(&l, "fill-1", 1, false));
        if (rows[i].has_files)
            ask_for_hub(&h, &l.r);
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", dc_err_reason(DC_NO_SPACE));
        Decant__V1alpha1__FillStatus *status = call_list_one(&l.f, "fill-1");
        assert_int_equal(umount2(l.volume, MNT_DETACH), 0);
        assert_int_equal(status->error->retryable, rows[i].is_retried);
        free_status(status);
        down(&l);
        if (h.hub)
            t_server_stop(h.hub);
    }
    free(tar.data);
}

/* A folder that is complete is not read again, unless the files that are taken are others. */
static void folders_of_two_sources(void **state)
{
    static const char tree[] = "[" HUB_FILE("d/a") "]";
    static char url[] = "hf://o/n@" COMMIT,
                texts[][8] = {"one", "two", "hf_1", "hf_2", "../up"}, other[] = "folders:0";
    const struct t_reply list = {.body = tree, .len = sizeof tree - 1},
                         file = {.body = "abc", .len = 3}, no = {.status = 403};
    const struct t_reply script[] = {list, list,                       /* another version */
                                     list, list, list, file, list, no, /* the second fails */
                                     list, list, list, file, list, no, /* with other modes */
                                     list, list, list, file};
    struct t_server *hub = t_server_start(script, DC_LEN(script));
    Decant__V1alpha1__Files all = DECANT__V1ALPHA1__FILES__INIT,
                            own = DECANT__V1ALPHA1__FILES__INIT;
    Decant__V1alpha1__Folder folders[2], *both[] = {&folders[0], &folders[1]};
    Decant__V1alpha1__Source sources[2];
    Decant__V1alpha1__HttpSource https[2];
    char endpoint[128], path[160];
    struct local l;
    struct stat st;

    (void)state;
    up(&l, "", 0);
    agent_start(&l.f);
    snprintf(endpoint, sizeof endpoint, "%s", t_server_url(hub, ""));
    own.endpoint = endpoint;
    for (size_t i = 0; i < 2; i++) {
        decant__v1alpha1__folder__init(&folders[i]);
        decant__v1alpha1__source__init(&sources[i]);
        decant__v1alpha1__http_source__init(&https[i]);
        folders[i].name = texts[0];
        folders[i].source = &sources[i];
        sources[i].kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
        sources[i].http = &https[i];
        sources[i].files = &own;
        https[i].url = url;
        https[i].password = texts[2 + i];
    }
    all.folders = both;
    all.n_folders = 2;
    ask(&l, "fill-1", 1, false)->source.files = &all;
    l.r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    refused(&l, &l.r, DC_BAD_INPUT, "no source or patterns beside them");
    l.r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET;
    refused(&l, &l.r, DC_BAD_INPUT, "folders[1]: expected a name of its own");
    folders[1].name = texts[4];
    refused(&l, &l.r, DC_BAD_INPUT, "folders[1]: expected a name of its own");
    folders[1].name = texts[1];
    l.r.msg.validator = other;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", "SourceChanged");
    other[0] = '\0';
    for (l.r.msg.generation = 2; l.r.msg.generation <= 4; l.r.msg.generation++) {
        all.directory_mode = l.r.msg.generation == 2 ? 0 : 0710;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", l.r.msg.generation < 4 ? "AccessDenied" : NULL);
    }
    for (size_t i = 0; i < 2; i++) {
        snprintf(path, sizeof path, "%s/%s/d/a", l.volume, texts[i]);
        assert_true(t_same(path, "abc", 3, 3));
        snprintf(path, sizeof path, "%s/%s", l.volume, texts[i]);
        assert_true(stat(path, &st) == 0 && (st.st_mode & 07777) == 0710);
    }
    Decant__V1alpha1__FillStatus *status = call_list_one(&l.f, "fill-1");
    assert_true(status->total_files == 2 && status->written_files == 2 &&
                status->durable_bytes == 6 && status->resumed_bytes == 3);
    free_status(status);
    assert_non_null(strstr(t_server_request(hub, 11), "Bearer hf_1\r\n"));
    assert_non_null(strstr(t_server_request(hub, 17), "Bearer hf_2\r\n"));
    snprintf(path, sizeof path, "%s/.decant-folders", l.volume);
    assert_false(there(path));
    down(&l);
    t_server_stop(hub);
}

static _Atomic bool storage_lies;

ssize_t __real_pread(int fd, void *to, size_t len, off_t off);
ssize_t __wrap_pread(int fd, void *to, size_t len, off_t off);
ssize_t __wrap_pread(int fd, void *to, size_t len, off_t off)
{
    const ssize_t n = __real_pread(fd, to, len, off);

    if (storage_lies && n > 0)
        *(char *)to ^= 1;
    return n;
}

static void read_back(const void *body, size_t len, Decant__V1alpha1__ContentType type)
{
    Decant__V1alpha1__Exact exact = DECANT__V1ALPHA1__EXACT__INIT;
    static char none[] = "none", raw[] = "raw";
    struct local l;

    exact.compression = none;
    exact.format = raw;
    exact.verify = true;
    up(&l, body, len);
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

static void volumes_are_read_back(void **state)
{
    struct t_tar tar = some_tar();

    (void)state;
    read_back(image, IMAGE_BYTES, DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_DISK);
    read_back(tar.data, tar.len, DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_ARCHIVE);
    free(tar.data);
}

static void no_archive(void **state)
{
    struct local l;
    char path[200];

    (void)state;
    up(&l, image, IMAGE_BYTES);
    snprintf(path, sizeof path, "%s/.decant-unpacking", l.volume);
    agent_start(&l.f);
    begin_fill(&l.f, archive(ask(&l, "fill-1", 1, false)));
    expect_end(&l.f, "fill-1", "InvalidSource");
    assert_true(there(path)); /* the next try knows that there was one */
    down(&l);
}

static void probed(void **state)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    struct t_tar tar = some_tar();
    static const struct {
        bool tar, as_archive, blank;
        const char *format, *refusal;
    } cases[] = {
        {true, true, false, "tar", NULL},           {true, false, false, "tar", "Unsupported"},
        {false, true, false, "raw", "Unsupported"}, {false, false, false, "raw", NULL},
        {false, false, true, "blank", NULL},        {false, true, true, "", "InvalidSource"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        ProtobufCMessage *msg = NULL;
        struct dc_err err = {0};
        struct local l;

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

/* By default nothing on the node itself is fetched, nor looked at. */
static void refused_addresses(void **state)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    ProtobufCMessage *msg = NULL;
    struct dc_err err = {0};
    struct local l;

    (void)state;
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

/* A proxy may be where no source may, and knows names that the node does not. */
static void proxied(void **state)
{
    struct local l;

    (void)state;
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
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(directory),
        cmocka_unit_test(device),
        cmocka_unit_test(no_volume),
        cmocka_unit_test(held_by_another),
        cmocka_unit_test(copies),
        cmocka_unit_test(blank_disks),
        cmocka_unit_test(disk_has_the_size_that_is_wanted),
        cmocka_unit_test(copy_is_preallocated),
        cmocka_unit_test(volumes_are_read_back),
        cmocka_unit_test(blank_is_nothing_else),
        cmocka_unit_test(archives),
        cmocka_unit_test(no_archive),
        cmocka_unit_test(files_of_a_hub),
        cmocka_unit_test(filled_files_outlast_the_agent),
        cmocka_unit_test(top_directory_of_another_user),
        cmocka_unit_test(volume_runs_full),
        cmocka_unit_test(folders_of_two_sources),
        cmocka_unit_test(probed),
        cmocka_unit_test(refused_addresses),
        cmocka_unit_test(proxied),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
