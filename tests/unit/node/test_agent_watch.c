// SPDX-License-Identifier: Apache-2.0
/* test_agent_watch.c - all fills in one stream, and a thousand uploads that nobody sends. */
#include "agent_fixture.h"

#include <dirent.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/time/clock.h"
#include "lib/image.h"
#include "lib/test.h"

#define IMAGE_BYTES (1u << 20)
#define MANY        1000

static char *image;

/* The state that the stream has reported, as a controller would keep it. */
struct told {
    pthread_mutex_t lock;
    struct told_fill {
        char id[24];
        Decant__V1alpha1__FillPhase phase;
        bool upload, gone;
    } fill[MANY + 8];
    size_t n;
    unsigned messages;
    bool complete, done;
    struct dc_err err;
    struct dc_rpc_async *call;
};

static struct told_fill *find(struct told *t, const char *id)
{
    for (size_t i = 0; i < t->n; i++)
        if (strcmp(t->fill[i].id, id) == 0)
            return &t->fill[i];
    return NULL;
}

static void on_update(void *arg, ProtobufCMessage *msg)
{
    const Decant__V1alpha1__FillsUpdate *u = (const Decant__V1alpha1__FillsUpdate *)msg;
    struct told *t = arg;

    pthread_mutex_lock(&t->lock);
    t->messages++;
    for (size_t i = 0; i < u->n_fills; i++) {
        struct told_fill *f = find(t, u->fills[i]->fill_id);

        f = f ? f : &t->fill[t->n++];
        snprintf(f->id, sizeof f->id, "%s", u->fills[i]->fill_id);
        f->phase = u->fills[i]->phase;
        f->upload = u->fills[i]->upload != NULL;
        f->gone = false;
    }
    for (size_t i = 0; i < u->n_gone; i++) {
        struct told_fill *f = find(t, u->gone[i]->fill_id);

        assert_int_equal(u->gone[i]->generation, 1);
        if (f)
            f->gone = true;
    }
    assert_false(t->complete && u->complete); /* once */
    t->complete |= u->complete;
    pthread_mutex_unlock(&t->lock);
    protobuf_c_message_free_unpacked(msg, NULL);
}

static unsigned count_messages(struct told *t)
{
    pthread_mutex_lock(&t->lock);
    unsigned n = t->messages;
    pthread_mutex_unlock(&t->lock);
    return n;
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct told *t = arg;

    pthread_mutex_lock(&t->lock);
    t->err = *err;
    t->done = true;
    pthread_mutex_unlock(&t->lock);
}

static struct told *watch(struct agent_fixture *f)
{
    Decant__V1alpha1__WatchFillsRequest req = DECANT__V1ALPHA1__WATCH_FILLS_REQUEST__INIT;
    struct told *t = calloc(1, sizeof *t);
    const struct dc_rpc_events events = {.message = on_update, .done = on_done, .arg = t};
    struct dc_err err = {0};

    assert_non_null(t);
    pthread_mutex_init(&t->lock, NULL);
    assert_int_equal(dc_rpc_async_start(f->client, &decant__v1alpha1__fills__descriptor,
                                        "WatchFills", &req.base, 0, &events, &t->call, &err),
                     0);
    return t;
}

typedef bool holds_fn(struct told *t, const void *arg);

static void eventually(struct told *t, holds_fn *holds, const void *arg)
{
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
    bool ok;

    do {
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
        pthread_mutex_lock(&t->lock);
        ok = holds(t, arg);
        pthread_mutex_unlock(&t->lock);
    } while (!ok && dc_clock_ns() < until);
    assert_true(ok);
}

static bool is_complete(struct told *t, const void *arg)
{
    (void)arg;
    return t->complete;
}

static bool is_done(struct told *t, const void *arg)
{
    (void)arg;
    return t->done;
}

static bool has_succeeded(struct told *t, const void *id)
{
    const struct told_fill *f = find(t, id);

    return f && f->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED;
}

static bool is_gone(struct told *t, const void *id)
{
    const struct told_fill *f = find(t, id);

    return f && f->gone;
}

static bool all_wait(struct told *t, const void *n)
{
    size_t waiting = 0;

    for (size_t i = 0; i < t->n; i++)
        waiting += t->fill[i].upload && !t->fill[i].gone;
    return waiting == *(const size_t *)n;
}

static void end_watch(struct told *t)
{
    dc_rpc_async_cancel(t->call);
    eventually(t, is_done, NULL);
    dc_rpc_async_free(t->call);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

static void import(struct agent_fixture *f, char *name, const char *url)
{
    struct fill_request r;

    fill_request(&r, name, 1, false, url);
    r.volume.volume_handle = r.volume.pv_name = name;
    r.volume.capacity_bytes = 4 << 20;
    begin_fill(f, &r);
}

static void upload(struct agent_fixture *f, int n)
{
    Decant__V1alpha1__UploadSource source = DECANT__V1ALPHA1__UPLOAD_SOURCE__INIT;
    char fill[24], volume[24], name[32];
    struct fill_request r;

    snprintf(fill, sizeof fill, "up-%d", n);
    snprintf(volume, sizeof volume, "vol-%d", n);
    snprintf(name, sizeof name, "ns/up-%d", n);
    fill_request(&r, fill, 1, false, "");
    source.upload = name;
    r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD;
    r.source.upload = &source;
    r.volume.volume_handle = r.volume.pv_name = volume;
    begin_fill(f, &r);
}

TEST(watch_reports_existing_changed_and_released_fills)
{
    struct t_reply good = {.body = image, .len = IMAGE_BYTES};
    struct t_server *web = t_server_start(&good, 1);
    char before[] = "before", after[] = "after";
    struct agent_fixture f;
    const size_t one = 1;

    agent_setup(&f);
    agent_start(&f);
    import(&f, before, t_server_url(web, "/x"));
    expect_end(&f, before, NULL);
    struct told *t = watch(&f);
    eventually(t, is_complete, NULL);
    eventually(t, has_succeeded, before);
    import(&f, after, t_server_url(web, "/x"));
    upload(&f, 1);
    eventually(t, has_succeeded, after);
    eventually(t, all_wait, &one);
    assert_int_equal(call_release(&f, before), DC_OK);
    eventually(t, is_gone, before);
    end_watch(t);

    t = watch(&f); /* a controller that is new, or has lost the agent */
    eventually(t, is_complete, NULL);
    assert_true(has_succeeded(t, after) && !find(t, before) && all_wait(t, &one));
    agent_stop(&f);
    eventually(t, is_done, NULL);
    dc_rpc_async_free(t->call);
    free(t);
    agent_start(&f);
    agent_teardown(&f);
    t_server_stop(web);
}

static size_t threads(void)
{
    DIR *dir = opendir("/proc/self/task");
    size_t n = 0;

    assert_non_null(dir);
    while (readdir(dir))
        n++;
    closedir(dir);
    return n;
}

/* They need no stream, thread, slot or volume, and are reported and cancelled in bulk. */
TEST(thousand_waiting_uploads_hold_no_resources)
{
    struct t_reply good = {.body = image, .len = IMAGE_BYTES};
    struct t_server *web = t_server_start(&good, 1);
    const size_t many = MANY, none = 0;
    char name[24], other[] = "import";
    struct agent_fixture f;
    struct dc_err err = {0};

    agent_setup(&f);
    f.fills_max = 1;
    agent_start(&f);
    const uint64_t begun = dc_clock_ns();
    struct told *t = watch(&f);
    upload(&f, 0);
    size_t before = threads();
    for (int i = 1; i < MANY; i++)
        upload(&f, i);
    eventually(t, all_wait, &many);
    const unsigned messages = count_messages(t);
    /* The number of messages depends on the time (at most 55 per second), not on the fills. */
    assert_true(messages < 20 + (dc_clock_ns() - begun) / (15 * DC_NS_PER_MS));
    assert_true(threads() < before + MANY / 10); /* gRPC may start a few threads of its own */
    assert_int_equal(f.plugin.stages, 0);
    free_status(call_list_one(&f, "up-7")); /* all fit into one message */

    import(&f, other, t_server_url(web, "/x"));
    expect_end(&f, other, NULL);
    for (int i = 0; i < MANY; i++) {
        snprintf(name, sizeof name, "up-%d", i);
        Decant__V1alpha1__FillStatus *status = call_cancel(&f, name, 1, &err);
        assert_non_null(status);
        assert_string_equal(status->error->reason, "Cancelled");
        free_status(status);
    }
    eventually(t, all_wait, &none);
    end_watch(t);
    agent_teardown(&f);
    t_server_stop(web);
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
