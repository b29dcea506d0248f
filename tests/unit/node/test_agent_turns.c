// SPDX-License-Identifier: Apache-2.0
/* test_agent_turns.c - more fills than may run at once. */
#include "agent_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/image.h"
#include "lib/test.h"

#define IMAGE_BYTES (1u << 20)
#define MANY        200

static char *image;

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

/* StartFill of fill-N into a volume of its own. */
static void begin(struct agent_fixture *f, int n, int64_t generation, const char *url)
{
    struct fill_request r;
    char fill[16], volume[16];

    snprintf(fill, sizeof fill, "fill-%d", n);
    snprintf(volume, sizeof volume, "vol-%d", n);
    fill_request(&r, fill, generation, false, url);
    r.volume.volume_handle = volume;
    r.volume.pv_name = volume;
    r.volume.capacity_bytes = 4 << 20;
    begin_fill(f, &r);
}

static bool waits(struct agent_fixture *f, const char *fill)
{
    Decant__V1alpha1__FillStatus *status = call_list_one(f, fill);

    assert_non_null(status);
    bool waiting = status->waiting;
    if (waiting)
        assert_int_equal(status->phase, DECANT__V1ALPHA1__FILL_PHASE__ATTACHING);
    free_status(status);
    return waiting;
}

static void soon_runs(struct agent_fixture *f, const char *fill)
{
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;

    while (waits(f, fill) && dc_clock_ns() < until)
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    assert_false(waits(f, fill));
}

static void cancel(struct agent_fixture *f, const char *fill, int64_t generation)
{
    struct dc_err err = {0};
    uint64_t since = dc_clock_ns();
    Decant__V1alpha1__FillStatus *status = call_cancel(f, fill, generation, &err);

    assert_non_null(status);
    assert_string_equal(status->error->reason, "Cancelled");
    /* The source stalls for longer than this. */
    assert_true(dc_clock_ns() - since < 10 * DC_NS_PER_S);
    free_status(status);
}

TEST(fills_beyond_the_limit_wait_in_order)
{
    struct t_reply stuck = {.body = image, .len = IMAGE_BYTES, .stall = true};
    struct t_reply good = {.body = image, .len = IMAGE_BYTES};
    struct t_server *slow = t_server_start(&stuck, 1), *web = t_server_start(&good, 1);
    char hangs[128], ends[128];
    struct agent_fixture f;

    snprintf(hangs, sizeof hangs, "%s", t_server_url(slow, "/x"));
    snprintf(ends, sizeof ends, "%s", t_server_url(web, "/x"));
    agent_setup(&f);
    f.fills_max = 1;
    agent_start(&f);
    begin(&f, 1, 1, hangs);
    begin(&f, 2, 1, ends);
    begin(&f, 3, 1, ends);
    begin(&f, 4, 1, ends);
    soon_runs(&f, "fill-1");
    assert_true(waits(&f, "fill-2") && waits(&f, "fill-3") && waits(&f, "fill-4"));
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    assert_int_equal(f.plugin.stages, 1);
    assert_int_equal(dc_err_grpc(call_release(&f, "fill-2")), dc_err_grpc(DC_PRECONDITION));

    cancel(&f, "fill-3", 1); /* while it waits */
    begin(&f, 4, 2, ends);   /* a newer try takes over one that waits */
    assert_true(waits(&f, "fill-4"));
    cancel(&f, "fill-1", 1);
    expect_end(&f, "fill-2", NULL);
    expect_end(&f, "fill-4", NULL);
    expect_end(&f, "fill-3", "Cancelled");
    assert_int_equal(f.plugin.stages, 3);
    agent_teardown(&f);
    t_server_stop(slow);
    t_server_stop(web);
}

/* All PVCs are in one namespace, as those of cached volumes are. */
TEST(stalled_fills_of_one_tenant_do_not_delay_another)
{
    struct t_reply stuck = {.body = image, .len = IMAGE_BYTES, .stall = true};
    struct t_reply good = {.body = image, .len = IMAGE_BYTES};
    struct t_server *slow = t_server_start(&stuck, 1), *web = t_server_start(&good, 1);
    struct agent_fixture f;
    struct fill_request r;

    agent_setup(&f);
    f.fills_max = 2;
    agent_start(&f);
    begin(&f, 11, 1, t_server_url(slow, "/x"));
    begin(&f, 12, 1, t_server_url(slow, "/y"));
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/x"));
    r.msg.tenant = text("other");
    begin_fill(&f, &r);
    expect_end(&f, "fill-1", NULL);
    Decant__V1alpha1__FillStatus *status = call_list_one(&f, "fill-12");
    assert_true(status->waiting);
    assert_int_equal(status->waits_for, DECANT__V1ALPHA1__FILL_WAIT__FOR_SLOT);
    free_status(status);
    cancel(&f, "fill-12", 1);
    cancel(&f, "fill-11", 1);
    agent_teardown(&f);
    t_server_stop(slow);
    t_server_stop(web);
}

/* Waiting fills end at once with the agent, and the next agent reports them all. */
TEST(waiting_fills_end_when_the_agent_stops)
{
    struct t_reply stuck = {.body = image, .len = IMAGE_BYTES, .stall = true};
    struct t_server *slow = t_server_start(&stuck, 1);
    struct dc_err err = {0};
    struct agent_fixture f;
    char url[128], name[160];

    snprintf(url, sizeof url, "%s", t_server_url(slow, "/x"));
    agent_setup(&f);
    f.fills_max = 1;
    agent_start(&f);
    for (int i = 1; i <= 3; i++)
        begin(&f, i, 5, url);
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    uint64_t since = dc_clock_ns();
    agent_stop(&f);
    assert_true(dc_clock_ns() - since < 10 * DC_NS_PER_S);
    agent_start(&f);
    for (int i = 1; i <= 3; i++) {
        snprintf(name, sizeof name, "fill-%d", i);
        Decant__V1alpha1__FillStatus *status = call_list_one(&f, name);
        assert_non_null(status);
        assert_int_equal(status->phase, DECANT__V1ALPHA1__FILL_PHASE__FAILED);
        assert_int_equal(status->generation, 5);
        assert_string_equal(status->error->reason, "AgentRestarted");
        assert_true(status->error->retryable);
        free_status(status);
    }
    assert_int_equal(call_release(&f, "fill-2"), DC_OK);
    assert_null(call_list_one(&f, "fill-2"));
    for (int i = 1; i <= 3; i++) {
        snprintf(name, sizeof name, "fill-%d", i);
        free_status(call_cancel(&f, name, 5, &err));
        assert_int_equal(err.kind, DC_OK);
    }
    agent_teardown(&f);
    t_server_stop(slow);
}

static void ignore_message(void *arg, ProtobufCMessage *msg)
{
    (void)arg;
    protobuf_c_message_free_unpacked(msg, NULL);
}

static void note_done(void *arg, const struct dc_err *err)
{
    _Atomic int *good = arg;

    if (err->kind == DC_OK)
        ++*good;
    else
        fprintf(stderr, "%s\n", err->msg);
}

/* All calls are under way before the first is answered. */
TEST(many_simultaneous_fills_all_complete)
{
    struct t_reply good = {.body = image, .len = 64 << 10};
    struct t_server *web = t_server_start(&good, 1);
    static struct dc_rpc_async *calls[MANY];
    _Atomic int answered = 0;
    const struct dc_rpc_events events = {
        .message = ignore_message, .done = note_done, .arg = (void *)&answered};
    struct agent_fixture f;
    char url[128];

    snprintf(url, sizeof url, "%s", t_server_url(web, "/x"));
    agent_setup(&f);
    f.fills_max = 16;
    agent_start(&f);
    for (int i = 0; i < MANY; i++) {
        struct fill_request r;
        struct dc_err err = {0};
        char fill[16], volume[16];

        snprintf(fill, sizeof fill, "fill-%d", i);
        snprintf(volume, sizeof volume, "vol-%d", i);
        fill_request(&r, fill, 1, false, url);
        r.volume.volume_handle = text(volume);
        r.volume.pv_name = text(volume);
        r.volume.capacity_bytes = 4 << 20;
        assert_int_equal(dc_rpc_async_start(f.client, &decant__v1alpha1__fills__descriptor,
                                            "StartFill", &r.msg.base, 60000, &events, &calls[i],
                                            &err),
                         0);
    }
    uint64_t since = dc_clock_ns();
    for (int i = 0; i < 30000 && answered < MANY; i++)
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    assert_int_equal(answered, MANY);
    for (int i = 0; i < MANY; i++) {
        char fill[16];

        snprintf(fill, sizeof fill, "fill-%d", i);
        expect_end(&f, fill, NULL);
        dc_rpc_async_free(calls[i]);
    }
    print_message("%d fills, 16 at once: %llu ms\n", MANY,
                  (unsigned long long)((dc_clock_ns() - since) / DC_NS_PER_MS));
    assert_int_equal(f.plugin.unstages, MANY);
    agent_teardown(&f);
    t_server_stop(web);
}

/* --- Uploads --- */

static void begin_upload(struct agent_fixture *f, const char *fill, char *name)
{
    Decant__V1alpha1__UploadSource upload = DECANT__V1ALPHA1__UPLOAD_SOURCE__INIT;
    struct fill_request r;

    fill_request(&r, fill, 1, false, "");
    upload.upload = name;
    r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD;
    r.source.upload = &upload;
    r.volume.volume_handle = r.volume.pv_name = name + strlen("ns/");
    r.volume.capacity_bytes = 4 << 20;
    begin_fill(f, &r);
    wait_phase(f, fill, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
}

static enum dc_err_kind put(struct agent_fixture *f, char *upload)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    req.upload = upload;
    req.sender = text("me");
    req.total = IMAGE_BYTES;
    req.data.data = (uint8_t *)image;
    req.data.len = 4096;
    req.begin = true;
    (void)dc_rpc_call(f->client, &decant__v1alpha1__uploads__descriptor, "PutUpload", &req.base,
                      60000, &reply, NULL, &err);
    if (reply)
        protobuf_c_message_free_unpacked(reply, NULL);
    return err.kind;
}

/*
 * An upload without data has no slot, no thread and no attached volume. With data, it queues
 * for a slot, and the sender is told so after a while.
 */
TEST(upload_takes_a_slot_only_when_data_arrives)
{
    char fill[2][32], name[2][32];
    struct agent_fixture f;

    agent_setup(&f);
    f.fills_max = 1;
    agent_start(&f);
    for (int round = 0; round < 25; round++) {
        for (int i = 0; i < 2; i++) {
            snprintf(fill[i], sizeof fill[i], "fill-%d-%d", round, i);
            snprintf(name[i], sizeof name[i], "ns/up-%d-%d", round, i);
            begin_upload(&f, fill[i], name[i]);
        }
        assert_int_equal(f.plugin.stages, 2 * round);
        assert_int_equal(put(&f, name[0]), DC_OK);
        if (round == 0) /* it takes seconds */
            assert_int_equal(dc_err_grpc(put(&f, name[1])), dc_err_grpc(DC_EXHAUSTED));
        cancel(&f, fill[0], 1);
        expect_end(&f, fill[0], "Cancelled");
        assert_int_equal(put(&f, name[1]), DC_OK);
        cancel(&f, fill[1], 1);
        expect_end(&f, fill[1], "Cancelled");
    }
    agent_teardown(&f);
}

static int setup(void **state)
{
    (void)state;
    image = t_image_new(IMAGE_BYTES, false);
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
