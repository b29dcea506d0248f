// SPDX-License-Identifier: Apache-2.0
/* test_agent_resume.c - interrupted fills that are resumed, and those that are abandoned. */
#include "agent_fixture.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/tar.h"
#include "lib/test.h"

#define IMAGE_BYTES (3u << 20)
#define FILE_BYTES  (7u << 20) /* RESUME_CAPACITY less 6 %, in whole MiB */
#define SECRET      "hush-hush"

static char *image;

static bool holds(const char *path, const char *what)
{
    static char text[1 << 16];
    FILE *file = fopen(path, "re");

    assert_non_null(file);
    size_t n = fread(text, 1, sizeof text - 1, file);
    fclose(file);
    text[n] = '\0';
    assert_true(n > 0 && n < sizeof text - 1);
    return strstr(text, what) != NULL;
}

/* The first connection hangs when two megabytes have come. */
static void stall_once(struct resume_fixture *w)
{
    w->reply[0].stall = true;
    w->reply[0].stall_after = 2 << 20;
    resume_serve(w);
}

/* --- Interrupted --- */

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

/* The agent stops as for an upgrade, and the device has a different name afterwards. */
TEST(block_fill_resumes_after_a_stop)
{
    struct t_device device;
    struct resume_fixture w;
    char *header = text("X-Token: " SECRET), other[200];

    if (!t_device_open(&device, 8 << 20, 512))
        skip_without("a loop device");
    resume_setup(&w, image, IMAGE_BYTES);
    stall_once(&w);
    w.f.plugin.device = device.path;
    agent_start(&w.f);
    fill_request(&w.r, "fill-1", 1, true, w.url);
    w.r.http.headers = &header;
    w.r.http.n_headers = 1;
    begin_fill(&w.f, &w.r);
    assert_true(soon_there(w.progress));
    assert_false(holds(w.progress, SECRET));
    assert_true(holds(w.progress, "fake.example vol-1"));
    agent_stop(&w.f);
    assert_true(there(w.progress));
    assert_false(there(w.record));

    snprintf(other, sizeof other, "%s/device", w.f.dir);
    assert_int_equal(symlink(device.path, other), 0);
    w.f.plugin.device = other;
    agent_start(&w.f);
    resume_begin(&w, 2, true);
    expect_end(&w.f, "fill-1", NULL);
    assert_in_range(resume_asked(&w, 1), 1 << 20, 2 << 20);
    assert_true(t_same(device.path, image, IMAGE_BYTES, device.bytes));
    resume_teardown(&w);
    t_device_close(&device);
}

/* After a kill, the record still exists and the volume is still attached. */
TEST(file_fill_resumes_after_a_kill)
{
    struct resume_fixture w;
    char before[200];

    resume_setup(&w, image, IMAGE_BYTES);
    stall_once(&w);
    agent_start(&w.f);
    resume_begin(&w, 1, false);
    assert_true(soon_there(w.progress));
    snprintf(before, sizeof before, "%s/record", w.f.dir);
    assert_int_equal(link(w.record, before), 0);
    agent_stop(&w.f);
    assert_int_equal(link(before, w.record), 0);
    plugin_has_staged(&w.f, "vol-1");

    agent_start(&w.f);
    /* The same generation, because the controller has not seen the end. */
    resume_begin(&w, 1, false);
    expect_end(&w.f, "fill-1", NULL);
    assert_in_range(resume_asked(&w, 1), 1 << 20, 2 << 20);
    assert_true(t_same(w.f.plugin.kept, image, IMAGE_BYTES, FILE_BYTES));
    resume_teardown(&w);
}

/* A newer try takes over from one that hangs, and what was durable is not fetched again. */
TEST(file_fill_resumes_after_a_takeover)
{
    struct resume_fixture w;

    resume_setup(&w, image, IMAGE_BYTES);
    stall_once(&w);
    agent_start(&w.f);
    resume_begin(&w, 1, false);
    assert_true(soon_there(w.progress));
    resume_begin(&w, 2, false);
    expect_end(&w.f, "fill-1", NULL);
    assert_in_range(resume_asked(&w, 1), 1 << 20, 2 << 20);
    assert_true(t_same(w.f.plugin.kept, image, IMAGE_BYTES, FILE_BYTES));
    resume_teardown(&w);
}

/* Writes a chain whose blocks are zstd frames with one uncompressed block (RFC 8878). */
static void make_chain(const struct t_tar *tar, struct dc_buf *object, struct dc_buf *text)
{
    enum { BLOCK = 64 * 1024, HEADER = 9 };
    dc_autobuf struct dc_buf lines = DC_BUF(DC_MIB);
    struct dc_err err = {0};

    for (size_t at = 0; at < tar->len; at += BLOCK) {
        const size_t len = DC_MIN(tar->len - at, (size_t)BLOCK), size = len << 3 | 1;
        const uint8_t header[HEADER] = {
            0x28, 0xb5, 0x2f, 0xfd, 0, 0x38, size & 0xff, size >> 8 & 0xff, size >> 16 & 0xff};
        const size_t off = object->len;
        char hex[DC_SHA256_HEX];

        assert_true(dc_buf_add(object, header, HEADER) &&
                    dc_buf_add(object, tar->data + at, len));
        assert_int_equal(dc_sha256_hex(object->data + off, HEADER + len, hex, &err), 0);
        assert_true(dc_buf_addf(&lines, "0 %zu %zu %s\n", off, HEADER + len, hex));
    }
    assert_true(dc_buf_addf(text, "decant-chain 1\nobject %zu files.zst\n%send\n", object->len,
                            lines.data));
}

static void restore_files(struct resume_fixture *w, int64_t generation)
{
    fill_request(&w->r, "fill-1", generation, false,
                 t_server_url(w->web, "/files.decant-chain"));
    w->r.volume.capacity_bytes = RESUME_CAPACITY;
    w->r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE;
    begin_fill(&w->f, &w->r);
}

static void remove_unpack_log(const struct resume_fixture *w)
{
    char pattern[PATH_MAX];
    glob_t found;

    snprintf(pattern, sizeof pattern, "%s/.decant-fill-*/.decant-restore-*", w->f.plugin.kept);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    assert_int_equal(unlink(found.gl_pathv[0]), 0);
    globfree(&found);
}

/* Returns the offset in the backup at which the second try has continued. */
static size_t interrupt_restore_of_files(bool loses_log)
{
    enum { FILES = 7, BYTES = 128 * 1024 - T_TAR_BLOCK };
    dc_autobuf struct dc_buf object = DC_BUF(DC_MIB);
    dc_autobuf struct dc_buf index = DC_BUF(DC_MIB);
    struct t_tar tar = {0};
    struct resume_fixture w;
    char name[16];

    for (int i = 0; i < FILES; i++) {
        snprintf(name, sizeof name, "%d", i);
        t_tar_add(&tar, &(struct t_tar_entry){.name = name, .size = BYTES});
    }
    t_tar_end(&tar);
    make_chain(&tar, &object, &index);
    free(tar.data);
    const struct t_reply of_index = {.body = index.data, .len = index.len, .etag = RESUME_ETAG};
    const struct t_reply of_object = {
        .body = object.data, .len = object.len, .etag = RESUME_ETAG};
    /* Each try reads the index and the object twice: in its probe, and in the fill. */
    struct t_reply script[] = {of_index,  of_object, of_index,
                               of_object, of_index,  of_object,
                               of_index,  of_object, loses_log ? of_index : of_object,
                               of_object};
    script[0].missing = "GET /*.decant-[fpo]*"; /* The table and the markers. */
    script[3].stall = true;
    script[3].stall_after = object.len - 10000;
    resume_setup(&w, NULL, 0);
    w.f.plugin.has_tree = true;
    w.web = t_server_start(script, DC_LEN(script));
    agent_start(&w.f);
    restore_files(&w, 1);
    assert_true(soon_there(w.progress));
    for (int i = 0; i < 60000 && holds(w.progress, "\"blockIn\":0,"); i++)
        (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    agent_stop(&w.f);
    if (loses_log)
        remove_unpack_log(&w);

    agent_start(&w.f);
    restore_files(&w, 2);
    expect_end(&w.f, "fill-1", NULL);
    const size_t continued_at = resume_asked(&w, 8);
    for (int i = 0; i < FILES; i++) {
        char path[PATH_MAX];
        struct stat st;

        snprintf(path, sizeof path, "%s/%d", w.f.plugin.kept, i);
        assert_true(stat(path, &st) == 0 && st.st_size == BYTES);
    }
    resume_teardown(&w);
    return continued_at;
}

TEST(cancelling_removes_the_progress)
{
    struct resume_fixture w;
    struct dc_err err = {0};

    resume_setup(&w, image, IMAGE_BYTES);
    stall_once(&w);
    agent_start(&w.f);
    resume_begin(&w, 1, false);
    assert_true(soon_there(w.progress));
    free_status(call_cancel(&w.f, "fill-1", 1, &err));
    assert_int_equal(err.kind, DC_OK);
    assert_false(there(w.progress));
    resume_teardown(&w);
}

/* --- Abandoned fills --- */

/* These fills belong to an earlier agent. */
TEST(progress_of_unknown_fills_can_be_removed)
{
    struct dc_err err = {0};
    char outside[200];
    struct resume_fixture w;

    resume_setup(&w, image, IMAGE_BYTES);
    snprintf(outside, sizeof outside, "%s/x.progress", w.f.dir);
    write_file(outside, "x", 1);
    agent_start(&w.f);
    write_file(w.progress, "x", 1);
    free_status(call_cancel(&w.f, "fill-1", 1, &err));
    assert_int_equal(err.kind, DC_OK);
    assert_false(there(w.progress));
    write_file(w.progress, "x", 1);
    assert_int_equal(call_release(&w.f, "fill-1"), DC_OK);
    assert_false(there(w.progress));
    assert_int_equal(call_release(&w.f, "fill-1"), DC_OK); /* again */
    assert_int_equal(call_release(&w.f, "../x"), DC_BAD_INPUT);
    assert_true(there(outside));
    resume_teardown(&w);
}

TEST(old_progress_is_removed_at_the_start)
{
    const struct timespec old[2] = {{.tv_sec = time(NULL) - 30 * 24 * 60 * 60},
                                    {.tv_sec = time(NULL) - 30 * 24 * 60 * 60}};
    struct resume_fixture w;

    resume_setup(&w, image, IMAGE_BYTES);
    write_file(w.progress, "x", 1);
    assert_int_equal(utimensat(AT_FDCWD, w.progress, old, 0), 0);
    agent_start(&w.f);
    assert_false(there(w.progress));
    resume_teardown(&w);
}

TEST(backup_of_files_after_a_stop)
{
    assert_true(interrupt_restore_of_files(false) > 0);
}

TEST(backup_of_files_without_its_log)
{
    assert_int_equal(interrupt_restore_of_files(true), 0);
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
