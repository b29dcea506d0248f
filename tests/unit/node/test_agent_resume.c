// SPDX-License-Identifier: Apache-2.0
/* test_agent_resume.c - fills that are interrupted and started again, and those that never are. */
#include "agent_fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/image.h"
#include "lib/skip.h"

#define IMAGE_BYTES (3u << 20)
#define FILE_BYTES  (7u << 20) /* RESUME_CAPACITY less 6 %, in whole MiB */
#define SECRET      "hush-hush"

static char *image; /* made once: it is large */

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
    return (char *)(uintptr_t)s; /* messages do not know const; these are only read */
}

/* Stopped as for an update of the agent, and gone on with under another name of the device. */
static void block_after_a_stop(void **state)
{
    struct t_device device;
    struct resume_fixture w;
    char *header = text("X-Token: " SECRET), other[200];

    (void)state;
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

/* Killed: the record is still there, and the volume attached. */
static void file_after_a_kill(void **state)
{
    struct resume_fixture w;
    char before[200];

    (void)state;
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
    resume_begin(&w, 1, false); /* the very same: the controller has not heard of the end */
    expect_end(&w.f, "fill-1", NULL);
    assert_in_range(resume_asked(&w, 1), 1 << 20, 2 << 20);
    assert_true(t_same(w.f.plugin.kept, image, IMAGE_BYTES, FILE_BYTES));
    resume_teardown(&w);
}

/* A newer try takes over from one that hangs, and what was durable is not fetched again. */
static void file_after_a_takeover(void **state)
{
    struct resume_fixture w;

    (void)state;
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

/* Who cancels a fill, also one that an agent of before had, does not come back for it. */
static void cancelled_for_good(void **state)
{
    struct resume_fixture w;
    struct dc_err err = {0};

    (void)state;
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

/* --- Nobody comes back --- */

/* Fills that this agent does not know: of the one before it. */
static void forgotten_fills(void **state)
{
    struct dc_err err = {0};
    char outside[200];
    struct resume_fixture w;

    (void)state;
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

/* A new agent begins without what nobody has come back for. */
static void swept_at_the_start(void **state)
{
    const struct timespec old[2] = {{.tv_sec = time(NULL) - 30 * 24 * 60 * 60},
                                    {.tv_sec = time(NULL) - 30 * 24 * 60 * 60}};
    struct resume_fixture w;

    (void)state;
    resume_setup(&w, image, IMAGE_BYTES);
    write_file(w.progress, "x", 1);
    assert_int_equal(utimensat(AT_FDCWD, w.progress, old, 0), 0);
    agent_start(&w.f);
    assert_false(there(w.progress));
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
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(block_after_a_stop),    cmocka_unit_test(file_after_a_kill),
        cmocka_unit_test(file_after_a_takeover), cmocka_unit_test(cancelled_for_good),
        cmocka_unit_test(forgotten_fills),       cmocka_unit_test(swept_at_the_start),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
