// SPDX-License-Identifier: Apache-2.0
/*
 * test_agent_left.c - fills that find a valid or invalid journal of an earlier attempt. The
 * journal covers the first MiB, so the requests to the web server show whether it was trusted.
 */
#include "agent_fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "fill/journal.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"

#define IMAGE_BYTES (3u << 20)
#define THERE_BYTES (1u << 20)
#define FILE_BYTES  (7u << 20) /* RESUME_CAPACITY less 6 %, in whole MiB */
#define ETAG        RESUME_ETAG

static char *image;

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

/* Writes disk.img as an earlier attempt left it, with garbage in the unwritten part. */
static void leave_image(struct resume_fixture *w)
{
    dc_autofree char *left = malloc(IMAGE_BYTES);

    assert_non_null(left);
    memset(left, 0xa5, IMAGE_BYTES);
    memcpy(left, image, THERE_BYTES);
    write_file(w->f.plugin.kept, left, IMAGE_BYTES);
}

/* Builds the agent's identity of the target: the volume, the inode and its birth time. */
static void name_file(const char *path, char ret[256])
{
    struct statx x;

    assert_int_equal(statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &x), 0);
    snprintf(ret, 256, "fake.example vol-1 disk.img %llu %lld.%09u",
             (unsigned long long)x.stx_ino, (long long)x.stx_btime.tv_sec, x.stx_btime.tv_nsec);
}

/* A journal that is right for what leave_image() left. */
static struct journal right_journal(const struct resume_fixture *w)
{
    struct journal j = {.validator = ETAG,
                        .format = "raw",
                        .served = IMAGE_BYTES,
                        .volume = IMAGE_BYTES,
                        .durable = text("0+100000")};
    struct dc_err err = {0};

    assert_int_equal(dc_sha256_hex(w->url, strlen(w->url), j.source, &err), 0);
    name_file(w->f.plugin.kept, j.target);
    return j;
}

static void leave_journal(const struct resume_fixture *w, const struct journal *j)
{
    struct dc_err err = {0};

    assert_int_equal(journal_save(w->progress, j, &err), 0);
}

enum left {
    LEFT_RIGHT,
    LEFT_OTHER_SOURCE,
    LEFT_OTHER_VOLUME,
    LEFT_OTHER_FILE,
    LEFT_OTHER_VERSION,
    LEFT_NO_VERSION,
    LEFT_OTHER_SIZE,
    LEFT_IMPOSSIBLE,
    LEFT_DAMAGED,
    LEFT_EMPTY,
    LEFT_NO_IMAGE,
};

static void leave(struct resume_fixture *w, enum left what)
{
    leave_image(w);
    struct journal j = right_journal(w);

    switch (what) {
    case LEFT_RIGHT:
        break;
    case LEFT_OTHER_SOURCE:
        j.source[0] = j.source[0] == '0' ? '1' : '0';
        break;
    case LEFT_OTHER_VOLUME:
        j.target[strlen("fake.example vol-")] = '2';
        break;
    case LEFT_OTHER_FILE:
        j.target[strlen(j.target) - 1] ^= 1;
        break;
    case LEFT_OTHER_VERSION:
        j.validator[1] = '0';
        break;
    case LEFT_NO_VERSION:
        j.validator[0] = '\0';
        w->reply[0].etag = w->reply[1].etag = NULL;
        break;
    case LEFT_OTHER_SIZE:
        j.volume *= 2;
        break;
    case LEFT_IMPOSSIBLE:
        j.durable = text("100000+0 7+1");
        break;
    case LEFT_DAMAGED:
    case LEFT_EMPTY:
        write_file(w->progress, "decant-journal 1 x\n", what == LEFT_EMPTY ? 0 : 19);
        return;
    case LEFT_NO_IMAGE:
        assert_int_equal(unlink(w->f.plugin.kept), 0);
        break;
    }
    leave_journal(w, &j);
}

/*
 * Only a matching journal is trusted. With any other, the fill starts over and still succeeds.
 */
TEST(only_a_matching_journal_is_trusted)
{
    for (enum left what = LEFT_RIGHT; what <= LEFT_NO_IMAGE; what++) {
        struct resume_fixture w;

        resume_setup(&w, image, IMAGE_BYTES);
        resume_serve(&w);
        leave(&w, what);
        agent_start(&w.f);
        resume_begin(&w, 2, false);
        expect_end(&w.f, "fill-1", NULL);
        if (resume_asked(&w, 0) != (what == LEFT_RIGHT ? THERE_BYTES : 0))
            fail_msg("case %d: asked from byte %zu", (int)what, resume_asked(&w, 0));
        assert_true(t_same(w.f.plugin.kept, image, IMAGE_BYTES, FILE_BYTES));
        resume_teardown(&w);
    }
}

/* A block volume is identified by its driver and handle. An overlong identity is hashed. */
TEST(block_fill_resumes_only_on_the_same_volume)
{
    static const struct {
        const char *name;
        const char *left_by; /* the handle's last character */
        size_t handle_len;
        bool resumes;
    } cases[] = {
        {"the same handle", "x", 5, true},
        {"another handle", "y", 5, false},
        {"the same long handle", "x", 255, true},
        {"another long handle", "y", 255, false},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        char handle[DC_NODE_STR_MAX], name[2 * DC_NODE_STR_MAX];
        struct t_device device;
        struct dc_err err = {0};
        struct resume_fixture w;

        print_message("%s\n", cases[i].name);
        if (!t_device_open(&device, 8 << 20, 512))
            skip_without("a loop device");
        resume_setup(&w, image, IMAGE_BYTES);
        resume_serve(&w);
        leave_image(&w);
        struct journal j = right_journal(&w);
        memset(handle, 'h', sizeof handle);
        snprintf(handle + cases[i].handle_len - 1, 2, "%s", cases[i].left_by);
        snprintf(name, sizeof name, "fake.example %s", handle);
        j.volume = device.bytes;
        if ((size_t)snprintf(j.target, sizeof j.target, "%s", name) >= sizeof j.target)
            assert_int_equal(dc_sha256_hex(name, strlen(name), j.target, &err), 0);
        leave_journal(&w, &j);
        assert_int_equal(pwrite(device.fd, image, THERE_BYTES, 0), THERE_BYTES);
        assert_int_equal(fsync(device.fd), 0);

        w.f.plugin.device = device.path;
        agent_start(&w.f);
        fill_request(&w.r, "fill-1", 2, true, w.url);
        handle[cases[i].handle_len - 1] = 'x';
        w.r.volume.volume_handle = handle;
        begin_fill(&w.f, &w.r);
        expect_end(&w.f, "fill-1", NULL);
        assert_int_equal(resume_asked(&w, 0), cases[i].resumes ? THERE_BYTES : 0);
        assert_true(t_same(device.path, image, IMAGE_BYTES, device.bytes));
        resume_teardown(&w);
        t_device_close(&device);
    }
}

TEST(progress_is_kept_only_if_a_retry_can_resume)
{
    static const struct {
        const char *name;
        int status;
        const char *etag, *reason;
        bool no_driver, stays;
    } cases[] = {
        {"the source is gone", 404, ETAG, "SourceNotFound", false, false},
        {"the source has changed", 0, "\"2\"", "SourceChanged", false, false},
        {"the CSI driver is down", 0, ETAG, "Unavailable", true, true},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct resume_fixture w;

        print_message("%s\n", cases[i].name);
        resume_setup(&w, image, IMAGE_BYTES);
        w.reply[0].status = w.reply[1].status = cases[i].status;
        w.reply[0].etag = w.reply[1].etag = cases[i].etag;
        resume_serve(&w);
        leave(&w, LEFT_RIGHT);
        agent_start(&w.f);
        if (cases[i].no_driver)
            plugin_down(&w.f);
        fill_request(&w.r, "fill-1", 1, false, w.url);
        w.r.msg.validator = text(ETAG);
        begin_fill(&w.f, &w.r);
        expect_end(&w.f, "fill-1", cases[i].reason);
        assert_int_equal(there(w.progress), cases[i].stays);
        (void)unlink(w.progress);
        if (cases[i].no_driver)
            plugin_up(&w.f);
        resume_teardown(&w);
    }
}

TEST(running_fill_cannot_be_released)
{
    struct dc_err err = {0};
    struct resume_fixture w;

    resume_setup(&w, image, IMAGE_BYTES);
    for (size_t i = 0; i < DC_LEN(w.reply); i++)
        w.reply[i].stall = true;
    resume_serve(&w);
    leave(&w, LEFT_RIGHT);
    agent_start(&w.f);
    resume_begin(&w, 1, false);
    wait_phase(&w.f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    assert_int_equal(dc_err_grpc(call_release(&w.f, "fill-1")), dc_err_grpc(DC_PRECONDITION));
    assert_true(there(w.progress));
    free_status(call_cancel(&w.f, "fill-1", 1, &err));
    resume_teardown(&w);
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
