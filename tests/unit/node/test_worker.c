// SPDX-License-Identifier: Apache-2.0
/* test_worker.c - decant-node --worker as a process: one fill, over TLS, and its exit code. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/dir_fixture.h"
#include "lib/rpc_certs.h"
#include "lib/server_fixture.h"
#include "lib/test.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc.h"

static char dir[FIXTURE_DIR], ours[96], theirs[96], volume[96], state_dir[96];

struct worker {
    pid_t pid;
    struct dc_rpc_client *client;
};

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

static void spawn_for(struct worker *w, const char *path, const char *fill)
{
    char *argv[] = {text(DECANT_NODE),
                    text("--worker"),
                    text("--volume"),
                    text(path),
                    text("--listen"),
                    text("127.0.0.1:0"),
                    text("--tls-dir"),
                    theirs,
                    text("--state-dir"),
                    state_dir,
                    text("--node-name"),
                    text("n"),
                    fill ? text("--fill") : NULL,
                    text(fill),
                    NULL};
    const struct dc_rpc_tls tls = {.dir = ours, .peer_name = "decant-node"};
    struct dc_err err = {0};
    char target[32];

    int port = spawn_server(argv, &w->pid);
    w->client = NULL;
    if (port == 0)
        return;
    snprintf(target, sizeof target, "127.0.0.1:%d", port);
    assert_int_equal(dc_rpc_client_new(target, &tls, &w->client, &err), 0);
}

static void spawn(struct worker *w, const char *path)
{
    spawn_for(w, path, NULL);
}

static int exit_code(struct worker *w)
{
    int status = 0;

    dc_rpc_client_free(w->client);
    assert_int_equal(waitpid(w->pid, &status, 0), w->pid);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void call(struct worker *w, const char *method, const ProtobufCMessage *req,
                 Decant__V1alpha1__FillStatus *ret)
{
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    if (dc_rpc_call(w->client, &decant__v1alpha1__fills__descriptor, method, req, 10000, &reply,
                    NULL, &err) != 0)
        fail_msg("%s: %s", method, err.msg);
    if (ret)
        ret->phase = ((Decant__V1alpha1__FillStatus *)(void *)reply)->phase;
    protobuf_c_message_free_unpacked(reply, NULL);
}

/* A blank disk; asked for again until it has ended. */
static void fill(struct worker *w)
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__Volume v = DECANT__V1ALPHA1__VOLUME__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__BlankSource blank = DECANT__V1ALPHA1__BLANK_SOURCE__INIT;
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;

    v.mode = DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    v.capacity_bytes = 4 << 20;
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_BLANK;
    source.blank = &blank;
    req.fill_id = text("fill-1");
    req.generation = 1;
    req.claim = text("ns/claim");
    req.volume = &v;
    req.source = &source;
    for (int i = 0; i < 6000 && status.phase != DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED; i++) {
        call(w, "StartFill", &req.base, &status);
        assert_int_not_equal(status.phase, DECANT__V1ALPHA1__FILL_PHASE__FAILED);
        (void)poll(NULL, 0, 10);
    }
    assert_int_equal(status.phase, DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED);
}

static void release(struct worker *w)
{
    Decant__V1alpha1__ReleaseFillRequest req = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;

    req.fill_id = text("fill-1");
    call(w, "ReleaseFill", &req.base, NULL);
}

static int setup(void **state)
{
    struct authority *ca = authority_new("ca");
    const struct authority *const trusted[] = {ca, NULL};

    (void)state;
    fixture_dir(dir);
    snprintf(ours, sizeof ours, "%s/controller", dir);
    snprintf(theirs, sizeof theirs, "%s/node", dir);
    snprintf(volume, sizeof volume, "%s/volume", dir);
    snprintf(state_dir, sizeof state_dir, "%s/state", dir);
    if (mkdir(ours, 0700) != 0 || mkdir(theirs, 0700) != 0 || mkdir(volume, 0700) != 0)
        return -1;
    cert_write(ours, &(struct cert){"decant-controller", NULL, -60, 3600, "clientAuth"}, ca,
               trusted);
    cert_write(theirs, &(struct cert){"decant-node", "decant-node", -60, 3600, "serverAuth"},
               ca, trusted);
    authority_free(ca);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_remove(dir);
    return 0;
}

TEST_WITH(worker_exits_after_its_fill_is_released, setup, teardown)
{
    struct worker w;
    struct stat st;
    char file[128];

    spawn(&w, volume);
    assert_non_null(w.client);
    fill(&w);
    /* It keeps running until it is released. */
    assert_int_equal(waitpid(w.pid, NULL, WNOHANG), 0);
    release(&w);
    assert_int_equal(exit_code(&w), 0);
    snprintf(file, sizeof file, "%s/disk.img", volume);
    assert_int_equal(stat(file, &st), 0);
    assert_int_equal(st.st_size, 3 << 20);
    spawn(&w, volume); /* restarted by someone who has not seen it end */
    assert_int_equal(exit_code(&w), 0);
}

TEST_WITH(stop_is_an_error_only_before_success, setup, teardown)
{
    struct worker w;

    spawn(&w, volume);
    assert_non_null(w.client);
    assert_int_equal(kill(w.pid, SIGTERM), 0);
    assert_int_equal(exit_code(&w), 3);
    spawn(&w, volume);
    assert_non_null(w.client);
    fill(&w);
    assert_int_equal(kill(w.pid, SIGTERM), 0);
    assert_int_equal(exit_code(&w), 0);
    spawn(&w, volume); /* knows what has ended, and waits to be released */
    assert_non_null(w.client);
    fill(&w);
    release(&w);
    assert_int_equal(exit_code(&w), 0);
}

TEST_WITH(killed_worker_can_be_restarted, setup, teardown)
{
    struct worker w;

    spawn(&w, volume);
    assert_non_null(w.client);
    assert_int_equal(kill(w.pid, SIGKILL), 0);
    assert_int_equal(exit_code(&w), -SIGKILL);
    spawn(&w, volume); /* what it held is free */
    assert_non_null(w.client);
    fill(&w);
    release(&w);
    assert_int_equal(exit_code(&w), 0);
}

TEST_WITH(worker_refuses_other_fills, setup, teardown)
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__Volume v = DECANT__V1ALPHA1__VOLUME__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__BlankSource blank = DECANT__V1ALPHA1__BLANK_SOURCE__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};
    struct worker w;

    v.mode = DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    v.capacity_bytes = 4 << 20;
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_BLANK;
    source.blank = &blank;
    req.fill_id = text("fill-2");
    req.generation = 9;
    req.claim = text("ns/other");
    req.volume = &v;
    req.source = &source;
    spawn_for(&w, volume, "fill-1");
    assert_non_null(w.client);
    assert_int_equal(dc_rpc_call(w.client, &decant__v1alpha1__fills__descriptor, "StartFill",
                                 &req.base, 10000, &reply, NULL, &err),
                     -1);
    assert_int_equal(err.kind, DC_EXISTS);
    assert_non_null(strstr(err.msg, "only runs fill fill-1"));
    fill(&w);
    release(&w);
    assert_int_equal(exit_code(&w), 0);
}

TEST_WITH(worker_exits_without_a_volume, setup, teardown)
{
    struct worker w;

    spawn(&w, "/nowhere");
    assert_null(w.client);
    assert_int_equal(exit_code(&w), 1);
}

/* --- Setup and teardown --- */

int main(void)
{
    dc_rpc_init();
    int failed = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return failed;
}
