// SPDX-License-Identifier: Apache-2.0
/*
 * csi/test_kill.c - agent and driver killed at every point of a fill: the end is as without.
 *
 * Each round: a fill with an image of its own is begun and cut at one point; what comes up again
 * has to take the volume down to nothing; a next fill has to put the right bytes there.
 */
#include <ftw.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "agent_process.h"
#include "attach/paths.h"
#include "base/num.h"
#include "driver_fixture.h"
#include "fake_plugin.h"
#include "lib/http_server.h"
#include "lib/image.h"

#define DRIVER   "csi.decant.dev"
#define CAPACITY (64 * DC_MIB)
#define IMAGE    (4u << 20)
#define PAGE     4096

static const struct point {
    const char *name, *step; /* step: in the record then */
} points[] = {
    {"save:opened", "opened"},
    {"save:staging", "staging"},
    {"call:NodeStageVolume", "staging"},
    {"save:publishing", "publishing"},
    {"call:NodePublishVolume", "publishing"},
    {"save:published", "published"},
    {"save:unpublishing", "unpublishing"},
    {"call:NodeUnpublishVolume", "unpublishing"},
    {"save:unstaging", "unstaging"},
    {"call:NodeUnstageVolume", "unstaging"},
    {"remove", "none"},
};

/* A web server with an image that is another one each round. */
struct web {
    char *image;
    struct t_reply reply;
    struct t_server *server;
};

static void web_open(struct web *w, unsigned round)
{
    *w = (struct web){.image = t_image_new(IMAGE, true)};
    assert_non_null(w->image);
    for (size_t off = 0; off < IMAGE; off += PAGE)
        if (w->image[off])
            w->image[off] = (char)(round + 1);
    w->reply = (struct t_reply){.body = w->image, .len = IMAGE, .etag = "\"1\""};
    w->server = t_server_start(&w->reply, 1);
}

static void web_close(struct web *w)
{
    t_server_stop(w->server);
    free(w->image);
}

/* --- The reference driver --- */

static void compare(struct driver *d, const struct order *o, const char *image)
{
    const struct dc_csi_volume v = {.driver = DRIVER,
                                    .volume_id = o->volume_id,
                                    .pv_name = "pv-1",
                                    .block = o->block,
                                    .fs_type = o->fs};
    struct dc_csi_attach_state attach_state = {0};
    struct dc_csi_paths paths;
    struct dc_csi_node *node;
    struct dc_err err = {0};
    char file[600];
    struct stat st;
    int fd;

    assert_int_equal(dc_csi_node_open(d->kubelet, DRIVER, &node, &err), 0);
    assert_int_equal(dc_csi_paths(d->kubelet, &v, "look", &paths, &err), 0);
    if (dc_csi_attach(node, &v, &paths, &attach_state, &fd, &err) != 0)
        fail_msg("%s", err.msg);
    (void)snprintf(file, sizeof file, "%s%s", paths.target, o->block ? "" : "/disk.img");
    assert_int_equal(stat(file, &st), 0);
    assert_true(t_same(file, image, IMAGE, o->block ? o->capacity : (size_t)st.st_size));
    if (!o->block) /* the next fill takes only an empty volume */
        assert_int_equal(unlink(file), 0);
    if (fd >= 0)
        assert_int_equal(close(fd), 0);
    assert_int_equal(dc_csi_detach(node, o->volume_id, &paths, &attach_state, &err), 0);
    dc_csi_node_free(node);
}

static int refuse_ours(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return strstr(path, "/" DC_CSI_PREFIX) != NULL;
}

static void assert_nothing_attached(const struct driver *d)
{
    assert_int_equal(driver_loops(d), 0);
    assert_int_equal(nftw(d->kubelet, refuse_ours, 16, FTW_PHYS), 0);
}

/* Fill again until it succeeds: what was cut may have failed. */
static void fill_right(struct agent *a, const char *fill, struct driver *d,
                       const struct order *o, const char *image)
{
    assert_int_equal(agent_fill(a, fill, 2, o), 0);
    assert_true(agent_wait(a, fill));
    assert_string_equal(agent_step(a, fill), "none");
    assert_nothing_attached(d);
    compare(d, o, image);
}

static void kill_agent_at(struct agent *a, struct driver *d, struct order *o,
                          const struct point *point, unsigned round)
{
    char fill[32];
    struct web w;

    (void)snprintf(fill, sizeof fill, "fill-%u", round);
    web_open(&w, round);
    o->url = t_server_url(w.server, "/disk.raw");
    agent_run(a, point->name, 0);
    (void)agent_fill(a, fill, 1, o); /* it may be dead before it answers */
    agent_dies(a);
    if (strcmp(agent_step(a, fill), point->step) != 0)
        fail_msg("%s: the record says %s", point->name, agent_step(a, fill));

    agent_run(a, NULL, 0);
    agent_wait_gone(a, fill);
    assert_nothing_attached(d);
    fill_right(a, fill, d, o, w.image);
    agent_end(a);
    web_close(&w);
}

static void kill_driver_at(struct agent *a, struct driver *d, struct order *o,
                           const struct point *point, unsigned round)
{
    char fill[32];
    struct web w;

    (void)snprintf(fill, sizeof fill, "fill-%u", round);
    web_open(&w, round);
    o->url = t_server_url(w.server, "/disk.raw");
    agent_run(a, point->name, d->pid);
    assert_int_equal(agent_fill(a, fill, 1, o), 0);
    driver_dead(d);
    driver_start(d);
    bool well = agent_wait(a, fill);
    assert_string_equal(agent_step(a, fill), "none");
    assert_nothing_attached(d);
    if (!well)
        fill_right(a, fill, d, o, w.image);
    else
        compare(d, o, w.image);
    agent_end(a);
    web_close(&w);
}

/* Nobody is killed: stage, publish, fill, unpublish, unstage; then the bytes. */
static void fill_one(struct agent *a, struct driver *d, bool block, const char *fs,
                     uint64_t capacity)
{
    struct order o = {.driver = DRIVER, .block = block, .fs = fs, .capacity = capacity};
    char id[DRIVER_ID];
    struct web w;

    web_open(&w, (unsigned)(block ? 0 : fs[0]));
    assert_int_equal(driver_create(d, block ? "block" : fs, capacity, id), 0);
    o.volume_id = id;
    o.url = t_server_url(w.server, "/disk.raw");
    assert_int_equal(agent_fill(a, id, 1, &o), 0);
    assert_true(agent_wait(a, id));
    assert_string_equal(agent_step(a, id), "none");
    assert_nothing_attached(d);
    compare(d, &o, w.image);
    assert_int_equal(driver_delete(d, id), 0);
    web_close(&w);
}

static void test_nobody(void **state)
{
    struct driver d;

    (void)state;
    driver_open(&d, "node-a");
    struct agent a = {.dir = d.dir, .kubelet = d.kubelet};
    agent_run(&a, NULL, 0);
    fill_one(&a, &d, true, NULL, CAPACITY);
    fill_one(&a, &d, false, "ext4", CAPACITY);
    fill_one(&a, &d, false, "xfs", 300 * DC_MIB);
    agent_end(&a);
    driver_close(&d);
}

typedef void kill_fn(struct agent *a, struct driver *d, struct order *o,
                     const struct point *point, unsigned round);

static void each_point(kill_fn *fn, bool block)
{
    struct order o = {
        .driver = DRIVER, .block = block, .fs = block ? NULL : "ext4", .capacity = CAPACITY};
    char id[DRIVER_ID];
    struct driver d;

    driver_open(&d, "node-a");
    assert_int_equal(driver_create(&d, "killed", CAPACITY, id), 0);
    o.volume_id = id;
    struct agent a = {.dir = d.dir, .kubelet = d.kubelet};
    for (unsigned i = 0; i < DC_LEN(points); i++)
        fn(&a, &d, &o, &points[i], i);
    assert_int_equal(driver_delete(&d, id), 0);
    driver_close(&d);
}

static void test_agent_block(void **state)
{
    (void)state;
    each_point(kill_agent_at, true);
}

static void test_agent_mounted(void **state)
{
    (void)state;
    each_point(kill_agent_at, false);
}

static void test_driver_block(void **state)
{
    (void)state;
    each_point(kill_driver_at, true);
}

static void test_driver_mounted(void **state)
{
    (void)state;
    each_point(kill_driver_at, false);
}

/* --- Another vendor's: the agent is killed while a call of it is running --- */

static void wait_call(struct fake *f, char letter)
{
    const struct timespec t = {.tv_nsec = 5 * 1000 * 1000};

    for (int i = 0; i < 60000 && !strchr(fake_calls(f), letter); i++)
        (void)nanosleep(&t, NULL);
    assert_non_null(strchr(fake_calls(f), letter));
}

static void kill_in_call(const char *script, char letter, unsigned round)
{
    struct order o = {.driver = FAKE_NAME, .volume_id = "vol-1", .capacity = CAPACITY};
    char file[200];
    struct fake f;
    struct web w;

    fake_open(&f, script);
    web_open(&w, round);
    o.url = t_server_url(w.server, "/disk.raw");
    struct agent a = {.dir = f.dir, .kubelet = f.kubelet};
    agent_run(&a, NULL, 0);
    assert_int_equal(agent_fill(&a, "fill-1", 1, &o), 0);
    wait_call(&f, letter);
    agent_kill(&a);

    agent_run(&a, NULL, 0);
    agent_wait_gone(&a, "fill-1");
    fake_assert_clean(&f);
    assert_int_equal(agent_fill(&a, "fill-1", 2, &o), 0);
    assert_true(agent_wait(&a, "fill-1"));
    agent_end(&a);
    fake_assert_clean(&f);
    assert_null(strchr(fake_calls(&f), '!'));
    (void)snprintf(file, sizeof file, "%s/volume/disk.img", f.state);
    assert_true(t_same(file, w.image, IMAGE, IMAGE));
    web_close(&w);
    fake_close(&f);
}

static void test_agent_in_call(void **state)
{
    static const struct {
        const char *method;
        char letter;
    } calls[] = {{"stage", 's'}, {"publish", 'p'}, {"unpublish", 'u'}, {"unstage", 't'}};

    (void)state;
    for (unsigned i = 0; i < DC_LEN(calls); i++) {
        for (unsigned late = 0; late < 2; late++) {
            char script[64];
            (void)snprintf(script, sizeof script, "%s %shang\n", calls[i].method,
                           late ? "did-" : "");
            kill_in_call(script, calls[i].letter, i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nobody),         cmocka_unit_test(test_agent_block),
        cmocka_unit_test(test_agent_mounted),  cmocka_unit_test(test_driver_block),
        cmocka_unit_test(test_driver_mounted), cmocka_unit_test(test_agent_in_call),
    };

    driver_require();
    dc_rpc_init();
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    dc_rpc_exit();
    return rc;
}
