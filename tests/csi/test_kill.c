// SPDX-License-Identifier: Apache-2.0
/*
 * csi/test_kill.c - an import ends the same if the agent or the driver is killed at any step.
 *
 * Each round starts an import of a different image, and kills a process at one point. After the
 * restart, the volume must be detached completely, and the next import must write the right
 * data.
 */
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "agent_process.h"
#include "attach/paths.h"
#include "base/num.h"
#include "driver_fixture.h"
#include "fake_plugin.h"
#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/test.h"

#define DRIVER   "csi.decant.dev"
#define CAPACITY (64 * DC_MIB)
#define IMAGE    (4u << 20)
#define PAGE     4096

static const struct point {
    const char *name, *step; /* `step` is what the journal contains at that point. */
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

/* An HTTP server with a different image for each round. */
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

static void assert_volume_contains(struct driver *d, const struct fill_request *o,
                                   const char *image)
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
    if (!o->block) /* The next import requires an empty volume. */
        assert_int_equal(unlink(file), 0);
    if (fd >= 0)
        assert_int_equal(close(fd), 0);
    assert_int_equal(dc_csi_detach(node, o->volume_id, &paths, &attach_state, &err), 0);
    dc_csi_node_free(node);
}

static int is_agent_path(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return strstr(path, "/" DC_CSI_PREFIX) != NULL;
}

static void assert_nothing_attached(const struct driver *d)
{
    assert_int_equal(driver_count_loops(d), 0);
    assert_int_equal(nftw(d->kubelet, is_agent_path, 16, FTW_PHYS), 0);
}

/* Imports again, because the interrupted import may have failed, and verifies the data. */
static void import_again_and_verify(struct agent *a, const char *fill, struct driver *d,
                                    const struct fill_request *o, const char *image)
{
    assert_int_equal(agent_fill(a, fill, 2, o), 0);
    assert_true(agent_wait(a, fill));
    assert_string_equal(agent_step(a, fill), "none");
    assert_nothing_attached(d);
    assert_volume_contains(d, o, image);
}

static void kill_agent_at(struct agent *a, struct driver *d, struct fill_request *o,
                          const struct point *point, unsigned round)
{
    char fill[32];
    struct web w;

    (void)snprintf(fill, sizeof fill, "fill-%u", round);
    web_open(&w, round);
    o->url = t_server_url(w.server, "/disk.raw");
    agent_run(a, point->name, 0);
    (void)agent_fill(a, fill, 1, o); /* The agent may die before it responds. */
    agent_assert_killed(a);
    if (strcmp(agent_step(a, fill), point->step) != 0)
        fail_msg("%s: the record says %s", point->name, agent_step(a, fill));

    agent_run(a, NULL, 0);
    agent_wait_gone(a, fill);
    assert_nothing_attached(d);
    import_again_and_verify(a, fill, d, o, w.image);
    agent_end(a);
    web_close(&w);
}

static void kill_driver_at(struct agent *a, struct driver *d, struct fill_request *o,
                           const struct point *point, unsigned round)
{
    char fill[32];
    struct web w;

    (void)snprintf(fill, sizeof fill, "fill-%u", round);
    web_open(&w, round);
    o->url = t_server_url(w.server, "/disk.raw");
    agent_run(a, point->name, d->pid);
    assert_int_equal(agent_fill(a, fill, 1, o), 0);
    driver_wait_killed(d);
    driver_start(d);
    bool well = agent_wait(a, fill);
    assert_string_equal(agent_step(a, fill), "none");
    assert_nothing_attached(d);
    if (!well)
        import_again_and_verify(a, fill, d, o, w.image);
    else
        assert_volume_contains(d, o, w.image);
    agent_end(a);
    web_close(&w);
}

/* Runs an uninterrupted import, and verifies the data. */
static void import_and_verify(struct agent *a, struct driver *d, bool block, const char *fs,
                              uint64_t capacity)
{
    struct fill_request o = {.driver = DRIVER, .block = block, .fs = fs, .capacity = capacity};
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
    assert_volume_contains(d, &o, w.image);
    assert_int_equal(driver_delete(d, id), 0);
    web_close(&w);
}

TEST(imports_when_nothing_is_killed)
{
    struct driver d;

    driver_open(&d, "node-a");
    struct agent a = {.dir = d.dir, .kubelet = d.kubelet};
    agent_run(&a, NULL, 0);
    import_and_verify(&a, &d, true, NULL, CAPACITY);
    import_and_verify(&a, &d, false, "ext4", CAPACITY);
    import_and_verify(&a, &d, false, "xfs", 300 * DC_MIB);
    agent_end(&a);
    driver_close(&d);
}

typedef void kill_fn(struct agent *a, struct driver *d, struct fill_request *o,
                     const struct point *point, unsigned round);

static void kill_at_each_point(kill_fn *fn, bool block)
{
    struct fill_request o = {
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

TEST(block_import_survives_killing_the_agent)
{
    kill_at_each_point(kill_agent_at, true);
}

TEST(filesystem_import_survives_killing_the_agent)
{
    kill_at_each_point(kill_agent_at, false);
}

TEST(block_import_survives_killing_the_driver)
{
    kill_at_each_point(kill_driver_at, true);
}

TEST(filesystem_import_survives_killing_the_driver)
{
    kill_at_each_point(kill_driver_at, false);
}

/* --- The fake plugin: the agent is killed during a CSI call --- */

static void wait_call(struct fake *f, char letter)
{
    const struct timespec t = {.tv_nsec = 5 * 1000 * 1000};

    for (int i = 0; i < 60000 && !strchr(fake_calls(f), letter); i++)
        (void)nanosleep(&t, NULL);
    assert_non_null(strchr(fake_calls(f), letter));
}

static void kill_in_call(const char *script, char letter, unsigned round)
{
    struct fill_request o = {.driver = FAKE_NAME, .volume_id = "vol-1", .capacity = CAPACITY};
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

TEST(cleans_up_after_the_agent_is_killed_during_a_call)
{
    static const struct {
        const char *method;
        char letter;
    } calls[] = {{"stage", 's'}, {"publish", 'p'}, {"unpublish", 'u'}, {"unstage", 't'}};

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
    driver_require();
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
