// SPDX-License-Identifier: Apache-2.0
/* agent_fixture.c - an agent, a CSI node plugin that can be told to fail, and a client. */
#include "agent_fixture.h"

#include <errno.h>
#include <ftw.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "node/service/service.h"
#include "rpc/msg.h"

static void nap(void)
{
    nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
}

/* --- Setup and teardown --- */

static void make(const char *dir)
{
    assert_int_equal(mkdir(dir, 0700), 0);
}

static void must(int rc, const struct dc_err *err)
{
    if (rc != 0)
        fail_msg("%s", err->msg);
}

void agent_setup(struct agent_fixture *f)
{
    char path[128];

    *f = (struct agent_fixture){.dir = "/tmp/decant-agent.XXXXXX",
                                .plugin = {.are_staged.lock = PTHREAD_MUTEX_INITIALIZER,
                                           .are_published.lock = PTHREAD_MUTEX_INITIALIZER}};
    assert_non_null(mkdtemp(f->dir));
    snprintf(f->kubelet, sizeof f->kubelet, "%s/kubelet", f->dir);
    snprintf(f->state, sizeof f->state, "%s/state", f->dir);
    snprintf(f->endpoint, sizeof f->endpoint, "unix://%s/agent.sock", f->dir);
    snprintf(f->plugin.kept, sizeof f->plugin.kept, "%s/kept", f->dir);
    make(f->kubelet);
    snprintf(path, sizeof path, "%s/plugins", f->kubelet);
    make(path);
    snprintf(path, sizeof path, "%s/plugins/" AGENT_DRIVER, f->kubelet);
    make(path);
    plugin_up(f);
}

/*
 * Fills are sandboxed, as in decant-node, except under ThreadSanitizer, which sees more in one
 * process.
 */
static const char *choose_child(const struct agent_fixture *f)
{
#if defined(DECANT) && !defined(__SANITIZE_THREAD__)
    if (!f->confined_program && !f->confinement && !f->in_process)
        return DECANT;
#endif
    return f->confined_program;
}

void agent_start(struct agent_fixture *f)
{
    static const char *const allow[] = {"127.0.0.0/8", NULL};
    const struct dc_agent_config config = {.node_name = "node-1",
                                           .endpoint = f->endpoint,
                                           .kubelet_dir = f->kubelet,
                                           .state_dir = f->state,
                                           .writers = f->writers,
                                           .fills_max = f->fills_max,
                                           .bytes_per_s = f->bytes_per_s,
                                           .connections = f->connections,
                                           .local_volume = f->local,
                                           .local_source = f->local_source,
                                           .local_image = f->local_image,
                                           .local_lends = f->local_lends,
                                           .local_many = f->local_many,
                                           .allow = f->no_loopback ? NULL : allow,
                                           .http_endpoint = f->http,
                                           .confined_program = choose_child(f),
                                           .confinement_off = !choose_child(f),
                                           .stop_ms = f->stop_ms ? f->stop_ms : 20000};
    struct dc_err err = {0};

    must(f->confinement ? dc_agent_start_sandboxed(&config, *f->confinement, &f->agent, &err)
                        : dc_agent_start(&config, &f->agent, &err),
         &err);
    must(dc_rpc_client_new(f->endpoint, NULL, &f->client, &err), &err);
}

void agent_stop(struct agent_fixture *f)
{
    dc_rpc_client_free(f->client);
    assert_true(dc_agent_stop(f->agent));
    f->client = NULL;
    f->agent = NULL;
}

static int remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
    (void)st, (void)flag, (void)ftw;
    return remove(path);
}

/* A fill's content record remains until the fill is released, which few tests do. */
static void remove_records_of_content(const struct agent_fixture *f)
{
    char pattern[128];
    glob_t found = {0};

    snprintf(pattern, sizeof pattern, "%s/*.{names,filled}", f->state);
    (void)glob(pattern, GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++)
        assert_int_equal(unlink(found.gl_pathv[i]), 0);
    globfree(&found);
}

void agent_teardown(struct agent_fixture *f)
{
    char lock[128];

    agent_stop(f);
    plugin_down(f);
    assert_int_equal(f->plugin.staged, 0);
    assert_int_equal(f->plugin.published, 0);
    static const char *const own[] = {"lock", "fills.log"};
    for (size_t i = 0; i < DC_LEN(own); i++) {
        snprintf(lock, sizeof lock, "%s/%s", f->state, own[i]);
        assert_int_equal(unlink(lock), 0);
    }
    snprintf(lock, sizeof lock, "%s/spill", f->state);
    assert_int_equal(rmdir(lock), 0);
    remove_records_of_content(f);
    assert_int_equal(rmdir(f->state), 0); /* no other record is left */
    (void)nftw(f->dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

/* --- Calls --- */

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

void fill_request(struct fill_request *r, const char *fill_id, int64_t generation, bool block,
                  const char *url)
{
    decant__v1alpha1__start_fill_request__init(&r->msg);
    decant__v1alpha1__volume__init(&r->volume);
    decant__v1alpha1__source__init(&r->source);
    decant__v1alpha1__http_source__init(&r->http);
    r->http.url = text(url);
    r->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    r->source.http = &r->http;
    r->volume.driver = text(AGENT_DRIVER);
    r->volume.volume_handle = text("vol-1");
    r->volume.pv_name = text("pv-1");
    r->volume.access_mode = text("ReadWriteOnce");
    r->volume.capacity_bytes = 64 << 20;
    r->volume.mode = block ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
                           : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    r->msg.fill_id = text(fill_id);
    r->msg.generation = generation;
    r->msg.claim = text("ns/claim");
    r->msg.volume = &r->volume;
    r->msg.source = &r->source;
}

static ProtobufCMessage *call(struct agent_fixture *f, const char *method,
                              const ProtobufCMessage *req, struct dc_err *err)
{
    ProtobufCMessage *reply = NULL;

    (void)dc_rpc_call(f->client, &decant__v1alpha1__fills__descriptor, method, req, 60000,
                      &reply, NULL, err);
    return reply;
}

Decant__V1alpha1__FillStatus *call_start(struct agent_fixture *f, struct fill_request *r,
                                         struct dc_err *err)
{
    return (Decant__V1alpha1__FillStatus *)call(f, "StartFill", &r->msg.base, err);
}

Decant__V1alpha1__FillStatus *call_cancel(struct agent_fixture *f, const char *fill_id,
                                          int64_t generation, struct dc_err *err)
{
    Decant__V1alpha1__CancelFillRequest req = DECANT__V1ALPHA1__CANCEL_FILL_REQUEST__INIT;

    req.fill_id = text(fill_id);
    req.generation = generation;
    return (Decant__V1alpha1__FillStatus *)call(f, "CancelFill", &req.base, err);
}

enum dc_err_kind call_release(struct agent_fixture *f, const char *fill_id)
{
    Decant__V1alpha1__ReleaseFillRequest req = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;
    struct dc_err err = {0};
    ProtobufCMessage *reply;

    req.fill_id = text(fill_id);
    reply = call(f, "ReleaseFill", &req.base, &err);
    if (reply)
        protobuf_c_message_free_unpacked(reply, NULL);
    return err.kind;
}

Decant__V1alpha1__FillStatus *call_list_one(struct agent_fixture *f, const char *fill_id)
{
    Decant__V1alpha1__ListFillsRequest req = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    Decant__V1alpha1__FillStatus *found = NULL;
    struct dc_err err = {0};
    Decant__V1alpha1__ListFillsResponse *r =
        (Decant__V1alpha1__ListFillsResponse *)call(f, "ListFills", &req.base, &err);

    if (!r)
        fail_msg("%s", err.msg);
    for (size_t i = 0; r && i < r->n_fills; i++)
        if (strcmp(r->fills[i]->fill_id, fill_id) == 0) {
            assert_null(found); /* once */
            found = r->fills[i];
            r->fills[i] = r->fills[--r->n_fills];
            i--;
        }
    decant__v1alpha1__list_fills_response__free_unpacked(r, NULL);
    return found;
}

void free_status(Decant__V1alpha1__FillStatus *status)
{
    if (status)
        decant__v1alpha1__fill_status__free_unpacked(status, NULL);
}

Decant__V1alpha1__FillStatus *await_end(struct agent_fixture *f, const char *fill_id)
{
    const uint64_t until_ms = dc_clock_ms() + 120000;
    struct dc_job *job = dc_table_find(f->agent->table, fill_id);
    struct dc_job_status v;

    assert_non_null(job);
    for (dc_job_get_status(f->agent->table, job, &v); !dc_phase_ended(v.phase);
         dc_job_get_status(f->agent->table, job, &v)) {
        assert_true(dc_clock_ms() < until_ms);
        dc_job_wait(f->agent->table, job, v.version, 100);
    }
    dc_job_unref(f->agent->table, job);
    Decant__V1alpha1__FillStatus *status = call_list_one(f, fill_id);
    assert_non_null(status);
    return status;
}

Decant__V1alpha1__ExportStatus *get_export(struct agent_fixture *f, const char *export_id)
{
    struct dc_job *job = dc_table_find(f->agent->table, export_id);

    assert_non_null(job);
    Decant__V1alpha1__ExportStatus *status = dc_export_status_new(f->agent, job);
    dc_job_unref(f->agent->table, job);
    assert_non_null(status);
    return status;
}

void free_export(Decant__V1alpha1__ExportStatus *status)
{
    protobuf_c_message_free_unpacked(&status->base, NULL);
}

void wait_phase(struct agent_fixture *f, const char *fill_id, Decant__V1alpha1__FillPhase phase)
{
    struct dc_job *job = dc_table_find(f->agent->table, fill_id);
    struct dc_job_status v = {0};

    assert_non_null(job);
    for (int i = 0; i < 30000; i++) {
        dc_job_get_status(f->agent->table, job, &v);
        if (v.phase == phase)
            break;
        nap();
    }
    assert_int_equal(v.phase, phase);
    dc_job_unref(f->agent->table, job);
}

void begin_fill(struct agent_fixture *f, struct fill_request *r)
{
    struct dc_err err = {0};
    Decant__V1alpha1__FillStatus *status = call_start(f, r, &err);

    if (!status)
        fail_msg("%s", err.msg);
    free_status(status);
}

void expect_end(struct agent_fixture *f, const char *fill_id, const char *reason)
{
    Decant__V1alpha1__FillStatus *end = await_end(f, fill_id);

    if (reason) {
        assert_int_equal(end->phase, DECANT__V1ALPHA1__FILL_PHASE__FAILED);
        assert_string_equal(end->error->reason, reason);
    } else if (end->error) {
        fail_msg("%s: %s", end->error->reason, end->error->message);
    }
    free_status(end);
}

void write_file(const char *path, const void *bytes, size_t len)
{
    FILE *file = fopen(path, "we");

    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, len, file), len);
    assert_int_equal(fclose(file), 0);
}

bool there(const char *path)
{
    return access(path, F_OK) == 0;
}

bool soon_there(const char *path)
{
    for (int i = 0; i < 60000 && !there(path); i++)
        nap();
    return there(path);
}
