// SPDX-License-Identifier: Apache-2.0
/* test_agent_restart.c - what a new agent tells of the fills of the one before it, and refuses. */
#include "agent_fixture.h"

#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/image.h"
#include "lib/test.h"

#define IMAGE_BYTES (1u << 20)

static char *image;

struct world {
    struct agent_fixture f;
    struct t_reply good, stuck;
    struct t_server *web, *slow;
    char url[128], hangs[128];
};

static void up(struct world *w)
{
    *w = (struct world){.good = {.body = image, .len = IMAGE_BYTES, .etag = "\"1\""}};
    w->stuck = w->good;
    w->stuck.stall = true;
    w->web = t_server_start(&w->good, 1);
    w->slow = t_server_start(&w->stuck, 1);
    snprintf(w->url, sizeof w->url, "%s", t_server_url(w->web, "/x?sig=hush-hush"));
    snprintf(w->hangs, sizeof w->hangs, "%s", t_server_url(w->slow, "/x?sig=hush-hush"));
    agent_setup(&w->f);
    agent_start(&w->f);
}

static void down(struct world *w)
{
    agent_teardown(&w->f);
    t_server_stop(w->web);
    t_server_stop(w->slow);
}

static void restart(struct world *w)
{
    agent_stop(&w->f);
    agent_start(&w->f);
}

static void start(struct world *w, int64_t generation, const char *url)
{
    struct fill_request r;

    fill_request(&r, "fill-1", generation, false, url);
    begin_fill(&w->f, &r);
}

static void refused(struct world *w, int64_t generation, const char *because)
{
    struct fill_request r;
    struct dc_err err = {0};

    fill_request(&r, "fill-1", generation, false, w->url);
    assert_null(call_start(&w->f, &r, &err));
    if (err.kind != DC_FENCED || !strstr(err.msg, because))
        fail_msg("%s: %s", dc_err_name(err.kind), err.msg);
}

/* --- Reporting earlier fills --- */

/* It is reported after each of two restarts. */
TEST(interrupted_fill_is_reported_until_it_is_released)
{
    struct world w;

    up(&w);
    start(&w, 3, w.hangs);
    wait_phase(&w.f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    for (int i = 0; i < 2; i++) {
        restart(&w);
        expect_end(&w.f, "fill-1", "AgentRestarted");
        Decant__V1alpha1__FillStatus *status = call_list_one(&w.f, "fill-1");
        assert_int_equal(status->generation, 3);
        assert_true(status->error->retryable);
        assert_non_null(strstr(status->error->message, "start it again"));
        free_status(status);
    }
    assert_int_equal(call_release(&w.f, "fill-1"), DC_OK);
    assert_null(call_list_one(&w.f, "fill-1"));
    restart(&w);
    assert_null(call_list_one(&w.f, "fill-1"));
    refused(&w, 3, "released");
    down(&w);
}

TEST(interrupted_fill_resumes_in_the_same_or_a_newer_generation)
{
    for (int64_t generation = 1; generation <= 2; generation++) {
        struct world w;

        up(&w);
        start(&w, 1, w.hangs);
        wait_phase(&w.f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
        restart(&w);
        start(&w, generation, w.url);
        expect_end(&w.f, "fill-1", NULL);
        assert_true(t_same(w.f.plugin.kept, image, IMAGE_BYTES, 60 << 20));
        down(&w);
    }
}

TEST(result_of_a_fill_survives_a_restart)
{
    static char sum[] =
        "sha256:0000000000000000000000000000000000000000000000000000000000000000";
    struct fill_request r;
    struct world w;

    up(&w);
    start(&w, 1, w.url);
    expect_end(&w.f, "fill-1", NULL);
    fill_request(&r, "fill-2", 4, false, w.url);
    r.volume.volume_handle = r.volume.pv_name = (char *)(uintptr_t) "vol-2";
    r.msg.checksum = sum;
    begin_fill(&w.f, &r);
    expect_end(&w.f, "fill-2", "SourceCorrupt");
    Decant__V1alpha1__FillStatus *before = call_list_one(&w.f, "fill-2");
    restart(&w);
    Decant__V1alpha1__FillStatus *after = call_list_one(&w.f, "fill-2");
    assert_int_equal(after->generation, 4);
    assert_string_equal(after->error->reason, "SourceCorrupt");
    assert_string_equal(after->error->message, before->error->message);
    assert_false(after->error->retryable);
    assert_true(before->error->checksum_differs && after->error->checksum_differs);
    assert_string_equal(after->error->remedy, "CorrectContent");
    free_status(before);
    free_status(after);
    after = call_list_one(&w.f, "fill-1");
    assert_int_equal(after->phase, DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED);
    assert_int_equal(after->durable_bytes, IMAGE_BYTES);
    assert_int_equal(after->total_bytes, IMAGE_BYTES);
    free_status(after);
    start(&w, 1, w.url); /* succeeds without doing anything */
    assert_int_equal(w.f.plugin.stages, 2);
    down(&w);
}

/* --- Fencing --- */

TEST(older_generations_stay_fenced_after_a_restart)
{
    struct world w;

    up(&w);
    start(&w, 7, w.url);
    expect_end(&w.f, "fill-1", NULL);
    assert_int_equal(call_release(&w.f, "fill-1"), DC_OK);
    restart(&w);
    refused(&w, 6, "the latest is 7");
    refused(&w, 7, "released");
    start(&w, 8, w.url);
    expect_end(&w.f, "fill-1", NULL);
    down(&w);
}

/* The start request was delayed until after the agent's restart. */
TEST(cancellation_survives_a_restart)
{
    struct dc_err err = {0};
    struct world w;

    up(&w);
    free_status(call_cancel(&w.f, "fill-1", 2, &err)); /* before it was ever started */
    restart(&w);
    refused(&w, 2, "cancelled");
    assert_null(call_list_one(&w.f, "fill-1"));
    start(&w, 3, w.hangs);
    free_status(call_cancel(&w.f, "fill-1", 3, &err));
    assert_int_equal(err.kind, DC_OK);
    restart(&w);
    assert_null(call_list_one(&w.f, "fill-1"));
    refused(&w, 3, "cancelled");
    down(&w);
}

/* --- Nothing is done without a record --- */

TEST(calls_fail_while_the_fill_log_is_unwritable)
{
    struct dc_err err = {0};
    struct fill_request r;
    struct world w;
    char path[160];

    up(&w);
    /* Close the descriptor of fills.log, to simulate a lost disk. */
    snprintf(path, sizeof path, "%s/fills.log", w.f.state);
    int fd = -1;
    for (int i = 3; i < 1024 && fd < 0; i++) {
        char name[64], to[200];
        snprintf(name, sizeof name, "/proc/self/fd/%d", i);
        ssize_t n = readlink(name, to, sizeof to - 1);
        to[n > 0 ? n : 0] = '\0';
        fd = strcmp(to, path) == 0 ? i : -1;
    }
    assert_true(fd >= 0);
    int kept = dup(fd);
    FILE *none = fopen("/dev/full", "we");
    assert_non_null(none);
    assert_true(dup2(fileno(none), fd) >= 0);
    fill_request(&r, "fill-1", 1, false, w.url);
    assert_null(call_start(&w.f, &r, &err));
    assert_int_equal(dc_err_grpc(err.kind), dc_err_grpc(DC_EXHAUSTED));
    assert_non_null(strstr(err.msg, "fill fill-1"));
    assert_int_equal(w.f.plugin.stages, 0);
    dc_err_clear(&err);
    assert_null(call_cancel(&w.f, "fill-1", 1, &err));
    assert_int_not_equal(call_release(&w.f, "fill-1"), DC_OK);
    assert_true(dup2(kept, fd) >= 0);
    fclose(none);
    close(kept);
    dc_err_clear(&err);
    free_status(call_cancel(&w.f, "fill-1", 1, &err)); /* again, and well */
    assert_int_equal(err.kind, DC_OK);
    start(&w, 2, w.url);
    expect_end(&w.f, "fill-1", NULL);
    down(&w);
}

TEST(spill_files_are_removed_at_the_start)
{
    struct world w;
    struct stat st;
    char path[160];

    up(&w);
    snprintf(path, sizeof path, "%s/spill/x", w.f.state);
    write_file(path, "x", 1);
    restart(&w);
    assert_false(there(path));
    /* The directory is marked as the node's disk; see base/system/node_disk.h. */
    assert_int_equal(stat(dirname(path), &st), 0);
    assert_true(st.st_mode & S_ISVTX);
    down(&w);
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
