// SPDX-License-Identifier: Apache-2.0
/* test_agent_export.c - a disk that an agent serves or stores. */
#include "agent_fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "lib/test.h"

enum { DATA = 900000, SIZE = 8 << 20 };
#define ID "export-1"

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

static void make_disk(struct agent_fixture *f)
{
    dc_autoclose int fd = open(f->plugin.kept, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    dc_autofree char *bytes = malloc(DATA);

    memset(bytes, 7, DATA);
    assert_int_equal(write(fd, bytes, DATA), DATA);
    assert_int_equal(ftruncate(fd, SIZE), 0);
    f->plugin.lasting = true;
}

/* --- The controller's calls --- */

#define PHASE(name) DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_##name

typedef Decant__V1alpha1__ExportStatus export_status;

struct request {
    struct fill_request fill; /* for its volume and HTTP source */
    char token[DC_DIGEST_TEXT];
    Decant__V1alpha1__StartExportRequest msg;
    Decant__V1alpha1__ServeExport serve;
    Decant__V1alpha1__PushExport push;
    Decant__V1alpha1__Destination to;
    char url[200];
};

static void set_token(struct request *r, const char *token)
{
    struct dc_err err = {0};

    snprintf(r->token, sizeof r->token, "sha256:");
    assert_int_equal(dc_sha256_hex(token, strlen(token), r->token + strlen(r->token), &err), 0);
}

static void prepare_serve(struct request *r)
{
    fill_request(&r->fill, ID, 1, false, "");
    set_token(r, "secret");
    decant__v1alpha1__start_export_request__init(&r->msg);
    decant__v1alpha1__serve_export__init(&r->serve);
    r->msg.export_id = text(ID);
    r->msg.generation = 1;
    r->msg.claim = text("ns/claim");
    r->msg.volume = &r->fill.volume;
    r->msg.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_SERVE;
    r->msg.serve = &r->serve;
    r->serve.token_digest = r->token;
}

static void prepare_push(struct request *r, struct t_server *store)
{
    prepare_serve(r);
    decant__v1alpha1__push_export__init(&r->push);
    decant__v1alpha1__destination__init(&r->to);
    snprintf(r->url, sizeof r->url, "s3+%s", t_server_url(store, "/bucket/key"));
    r->fill.http.url = r->url;
    r->to.kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET;
    r->to.bucket = &r->fill.http;
    r->push.destination = &r->to;
    r->msg.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_PUSH;
    r->msg.push = &r->push;
}

static export_status *call_export(struct agent_fixture *f, struct request *r,
                                  struct dc_err *err)
{
    ProtobufCMessage *reply = NULL;

    (void)dc_rpc_call(f->client, &decant__v1alpha1__fills__descriptor, "StartExport",
                      &r->msg.base, 60000, &reply, NULL, err);
    return (export_status *)reply;
}

/* Polls until the export is in this phase and, if it is served, has its digest. */
static export_status *await_export(struct agent_fixture *f, struct request *r,
                                   Decant__V1alpha1__ExportPhase phase)
{
    for (uint64_t until = dc_clock_ms() + 60000;; (void)poll(NULL, 0, 2)) {
        struct dc_err err = {0};
        export_status *s = call_export(f, r, &err);

        assert_string_equal(err.msg, "");
        if (s->phase == phase && (phase != PHASE(SERVING) || s->digest[0]))
            return s;
        assert_string_equal(s->error ? s->error->message : "", "");
        assert_true(dc_clock_ms() < until);
        free_export(s);
    }
}

static void expect_refusal(struct agent_fixture *f, struct request *r, enum dc_err_kind kind)
{
    struct dc_err err = {0};

    assert_null(call_export(f, r, &err));
    assert_int_equal(err.kind, kind);
}

static void stop_export(struct agent_fixture *f, int64_t generation)
{
    struct dc_err err = {0};
    Decant__V1alpha1__FillStatus *s = call_cancel(f, ID, generation, &err);

    if (!s)
        fail_msg("%s", err.msg);
    free_status(s);
    assert_int_equal(f->plugin.staged, 0);
}

/* --- The gateway's calls --- */

static enum dc_err_kind read_at(struct agent_fixture *f, const char *token, const char *format,
                                uint64_t offset, Decant__V1alpha1__ReadExportResponse **ret)
{
    Decant__V1alpha1__ReadExportRequest req = DECANT__V1ALPHA1__READ_EXPORT_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    req.fill_id = text(ID);
    req.token = text(token);
    req.format = text(format);
    req.offset = offset;
    req.length = SIZE;
    (void)dc_rpc_call(f->client, &decant__v1alpha1__exports__descriptor, "ReadExport",
                      &req.base, 10000, &reply, NULL, &err);
    if (ret)
        *ret = (Decant__V1alpha1__ReadExportResponse *)reply;
    else if (reply)
        protobuf_c_message_free_unpacked(reply, NULL);
    return err.kind;
}

/* --- Tests --- */

TEST(export_is_served_only_with_its_token)
{
    Decant__V1alpha1__ReadExportResponse *got;
    struct agent_fixture f;
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    assert_int_equal(read_at(&f, "a", "raw", 0, NULL), DC_NOT_FOUND);
    prepare_serve(&r);
    free_export(await_export(&f, &r, PHASE(SERVING)));
    assert_int_equal(read_at(&f, "secret", "raw", 0, &got), DC_OK);
    assert_true(got->ready && got->total == SIZE && got->zeros == 0 && got->data.len > 0);
    assert_true(got->data.data[0] == 7 && got->etag[0]);
    protobuf_c_message_free_unpacked(&got->base, NULL);
    assert_int_equal(read_at(&f, "secret", "raw", SIZE - 4096, &got), DC_OK);
    assert_int_equal(got->zeros, 4096);
    protobuf_c_message_free_unpacked(&got->base, NULL);

    assert_int_equal(read_at(&f, "Secret", "raw", 0, NULL), DC_DENIED);
    assert_int_equal(read_at(&f, "", "raw", 0, NULL), DC_DENIED);
    assert_int_equal(read_at(&f, "secret", "tape", 0, NULL), DC_BAD_INPUT);
    assert_int_equal(read_at(&f, "secret", "raw", SIZE + 1, NULL), DC_BAD_INPUT);
    stop_export(&f, 1);
    assert_int_equal(read_at(&f, "secret", "raw", 0, NULL), DC_NOT_FOUND);
    agent_teardown(&f);
}

/* An empty token would admit everybody who sends none. */
TEST(export_without_a_token_is_not_public)
{
    struct agent_fixture f;
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    prepare_serve(&r);
    set_token(&r, "");
    free_export(await_export(&f, &r, PHASE(SERVING)));
    assert_int_equal(read_at(&f, "", "raw", 0, NULL), DC_DENIED);
    stop_export(&f, 1);
    r.serve.token_digest = text("");
    r.msg.generation = 2;
    expect_refusal(&f, &r, DC_BAD_INPUT);
    agent_teardown(&f);
}

TEST(a_download_pauses_when_its_lease_ends)
{
    struct agent_fixture f;
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    prepare_serve(&r);
    r.serve.lease_ms = 1;
    free_export(await_export(&f, &r, PHASE(SERVING)));
    for (uint64_t until = dc_clock_ms() + 60000;
         read_at(&f, "secret", "raw", 0, NULL) != DC_UNAVAILABLE;)
        assert_true(dc_clock_ms() < until);
    r.serve.lease_ms = 3600000;
    free_export(await_export(&f, &r, PHASE(SERVING)));
    assert_int_equal(read_at(&f, "secret", "raw", 0, NULL), DC_OK);
    stop_export(&f, 1);
    agent_teardown(&f);
}

struct last_read {
    struct agent_fixture *agent;
    pthread_t thread;
    enum dc_err_kind result;
};

static void *read_last_block(void *arg)
{
    struct last_read *l = arg;

    l->result = read_at(l->agent, "secret", "raw", SIZE - 4096, NULL);
    return NULL;
}

/* Returns the export's unconfirmed read once it is later than `after`. */
static uint64_t start_last_read(struct last_read *l, struct request *r, uint64_t after)
{
    uint64_t read = 0;

    assert_int_equal(pthread_create(&l->thread, NULL, read_last_block, l), 0);
    for (uint64_t until = dc_clock_ms() + 60000; read <= after; (void)poll(NULL, 0, 2)) {
        export_status *s = await_export(l->agent, r, PHASE(SERVING));

        read = s->unconfirmed_read;
        free_export(s);
        assert_true(dc_clock_ms() < until);
    }
    return read;
}

TEST(the_end_of_a_download_needs_a_later_confirmation)
{
    struct agent_fixture f;
    struct last_read first = {.agent = &f}, second = {.agent = &f};
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    prepare_serve(&r);
    r.serve.lease_ms = 3600000;
    free_export(await_export(&f, &r, PHASE(SERVING)));
    const uint64_t read = start_last_read(&first, &r, 0);

    (void)start_last_read(&second, &r, read);
    r.serve.confirmed_read = read;
    free_export(await_export(&f, &r, PHASE(SERVING)));
    assert_int_equal(pthread_join(first.thread, NULL), 0);
    assert_int_equal(first.result, DC_OK);
    stop_export(&f, 1);
    assert_int_equal(pthread_join(second.thread, NULL), 0);
    assert_int_equal(second.result, DC_UNAVAILABLE);
    agent_teardown(&f);
}

/* An ending export is reported as not ready until its end is recorded. */
static enum dc_err_kind read_at_end(struct agent_fixture *f)
{
    enum dc_err_kind kind = DC_OK;

    for (int i = 0; kind == DC_OK && i < 1000; i++) {
        Decant__V1alpha1__ReadExportResponse *got = NULL;

        kind = read_at(f, "secret", "raw", 0, &got);
        assert_true(kind != DC_OK || !got->ready);
        if (got)
            protobuf_c_message_free_unpacked(&got->base, NULL);
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    }
    return kind;
}

TEST(modified_disk_ends_the_export)
{
    struct agent_fixture f;
    struct request r;
    char disk[600];

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    prepare_serve(&r);
    free_export(await_export(&f, &r, PHASE(SERVING)));
    struct dc_job *job = dc_table_find(f.agent->table, ID);
    snprintf(disk, sizeof disk, "%s/disk.img", job->record.source_volume.paths.target);
    dc_job_unref(f.agent->table, job);
    assert_int_equal(truncate(disk, SIZE / 2), 0);
    enum dc_err_kind kind = read_at_end(&f);
    assert_true(kind == DC_CHANGED || kind == DC_NOT_FOUND); /* it may have ended already */
    expect_end(&f, ID, "SourceChanged");
    assert_int_equal(f.plugin.staged, 0);
    assert_int_equal(call_release(&f, ID), DC_OK);
    agent_teardown(&f);
}

TEST(stopping_the_agent_detaches_its_exports)
{
    struct agent_fixture f;
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    prepare_serve(&r);
    free_export(await_export(&f, &r, PHASE(SERVING)));
    agent_stop(&f);
    assert_int_equal(f.plugin.staged, 0);
    agent_start(&f);
    free_export(await_export(&f, &r, PHASE(SERVING))); /* the same generation resumes */
    stop_export(&f, 1);
    agent_teardown(&f);
}

static void check_served(struct agent_fixture *f)
{
    struct request r;

    prepare_serve(&r);
    export_status *s = await_export(f, &r, PHASE(SERVING));
    assert_int_equal(s->size, SIZE);
    assert_false(s->tree);
    assert_string_equal(s->token_digest, r.token);
    assert_non_null(s->content->disk_file);
    assert_int_equal(read_at(f, "secret", "raw", 0, NULL), DC_OK);
    /* The controller finds orphaned exports by these fields. */
    Decant__V1alpha1__FillStatus *listed = call_list_one(f, ID);
    assert_int_equal(listed->generation, 1);
    assert_int_equal(listed->phase, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    free_status(listed);
    free_export(s);
    stop_export(f, 1);
    assert_int_equal(call_release(f, ID), DC_OK);
    expect_refusal(f, &r, DC_FENCED);
}

TEST(agent_serves_an_export)
{
    struct agent_fixture f;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    check_served(&f);
    assert_int_equal(f.plugin.stages, 1);
    agent_teardown(&f);
}

/* Without its field 2, this request would be valid, and would serve the volume to a clone. */
TEST(an_export_request_of_version_0_1_is_refused)
{
    Decant__V1alpha1__VolumeSource source = DECANT__V1ALPHA1__VOLUME_SOURCE__INIT;
    static const uint8_t lend[] = {0x12, 3, 0x0a, 1, '1'}; /* export {version: "1"} */
    struct agent_fixture f;
    struct fill_request r;
    struct dc_err err = {0};

    agent_setup(&f);
    agent_start(&f);
    fill_request(&r, ID, 1, false, "");
    source.volume = dc_steal(r.msg.volume);
    r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    r.source.volume = &source;
    r.msg.lend = decant__v1alpha1__lend__unpack(NULL, sizeof lend, lend);
    assert_null(call_start(&f, &r, &err));
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "upgrade decant-controller"));
    assert_null(call_list_one(&f, ID));
    decant__v1alpha1__lend__free_unpacked(r.msg.lend, NULL);
    agent_teardown(&f);
}

TEST(calls_of_old_controllers_are_unimplemented)
{
    static const char *const names[] = {"RemoveObjects", "RemoveBackup", "AdoptBackups"};
    Decant__V1alpha1__ListFillsRequest request = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    ProtobufCServiceDescriptor service = decant__v1alpha1__fills__descriptor;
    ProtobufCMethodDescriptor method = {.input = request.base.descriptor,
                                        .output = request.base.descriptor};
    struct agent_fixture f;

    service.n_methods = 1;
    service.methods = &method;
    service.method_indices_by_name = &(unsigned){0};
    agent_setup(&f);
    agent_start(&f);
    for (size_t i = 0; i < DC_LEN(names); i++) {
        ProtobufCMessage *reply = NULL;
        struct dc_err err = {0};

        method.name = names[i];
        assert_int_equal(
            dc_rpc_call(f.client, &service, names[i], &request.base, 10000, &reply, NULL, &err),
            -1);
        assert_int_equal(err.kind, DC_UNSUPPORTED);
    }
    agent_teardown(&f);
}

TEST(worker_serves_an_export_of_its_volume)
{
    struct agent_fixture f;
    struct request r;
    char volume[128], disk[160];

    agent_setup(&f);
    make_disk(&f);
    snprintf(volume, sizeof volume, "%s/volume", f.dir);
    snprintf(disk, sizeof disk, "%s/disk.img", volume);
    assert_int_equal(mkdir(volume, 0700), 0);
    assert_int_equal(rename(f.plugin.kept, disk), 0);
    f.local = volume;
    agent_start(&f);
    prepare_serve(&r);
    /* This worker only populates; UNIMPLEMENTED would mean an old version. */
    expect_refusal(&f, &r, DC_BAD_INPUT);
    agent_stop(&f);
    f.local_lends = true;
    agent_start(&f);
    check_served(&f);
    assert_int_equal(f.plugin.stages, 0);
    agent_teardown(&f);
}

/*
 * This server accepts every step of an upload. The cluster tests check the stored data with
 * real stores.
 */
static struct t_server *start_store(void)
{
    static const char yes[] =
        "<CompleteMultipartUploadResult><UploadId>1</UploadId></CompleteMultipartUploadResult>";
    static const struct t_reply stored = {.headers = "Connection: close\r\n",
                                          .body = yes,
                                          .len = sizeof yes - 1,
                                          .etag = "\"1\""};

    return t_server_start(&stored, 1);
}

static bool is_published(struct t_server *store)
{
    for (size_t i = 0; i < t_server_requests(store); i++)
        if (strstr(t_server_request(store, i), "POST /bucket/key?uploadId="))
            return true;
    return false;
}

static void await_end_of_reading(struct agent_fixture *f, struct request *r)
{
    for (bool has_read = false; !has_read; (void)poll(NULL, 0, 2)) {
        export_status *s = await_export(f, r, PHASE(PUSHING));

        has_read = s->awaits_confirmation;
        free_export(s);
    }
}

/* The next agent reports it too, from the log. */
TEST(a_push_reports_its_result)
{
    struct t_server *store = start_store();
    struct agent_fixture f;
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    prepare_push(&r, store);
    for (int start = 0; start < 2; start++) {
        agent_start(&f);
        export_status *s = await_export(&f, &r, PHASE(SUCCEEDED));
        assert_true(s->size == SIZE && s->read_bytes == SIZE && !s->tree);
        assert_in_range(s->stored_bytes, 1, DATA);
        assert_int_equal(strlen(s->digest), strlen(r.token));
        assert_non_null(s->content->disk_file);
        expect_end(&f, ID, NULL);
        free_export(s);
        agent_stop(&f);
    }
    assert_int_equal(f.plugin.stages, 1);
    agent_teardown(&f);
    t_server_stop(store);
}

/* The first attempt is replaced while it waits. A premature confirmation does not count. */
static void note_awaited_confirmation(void *is_awaited, ProtobufCMessage *msg)
{
    const Decant__V1alpha1__FillsUpdate *u = (const Decant__V1alpha1__FillsUpdate *)msg;

    for (size_t i = 0; i < u->n_fills; i++)
        if (u->fills[i]->awaits_confirmation)
            atomic_store((atomic_bool *)is_awaited, true);
    protobuf_c_message_free_unpacked(msg, NULL);
}

static void ignore_end(void *arg, const struct dc_err *err)
{
    (void)arg, (void)err;
}

TEST(a_watch_reports_that_a_push_awaits_confirmation)
{
    static atomic_bool is_awaited;
    const struct dc_rpc_events events = {
        .message = note_awaited_confirmation, .done = ignore_end, .arg = &is_awaited};
    Decant__V1alpha1__WatchFillsRequest all = DECANT__V1ALPHA1__WATCH_FILLS_REQUEST__INIT;
    struct t_server *store = start_store();
    struct dc_rpc_async *call;
    struct agent_fixture f;
    struct dc_err err = {0};
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    prepare_push(&r, store);
    r.push.needs_confirmation = true;
    agent_start(&f);
    assert_int_equal(dc_rpc_async_start(f.client, &decant__v1alpha1__fills__descriptor,
                                        "WatchFills", &all.base, 0, &events, &call, &err),
                     0);
    await_end_of_reading(&f, &r);
    for (unsigned i = 0; i < 10000 && !is_awaited; i++)
        (void)poll(NULL, 0, 2);
    assert_true(is_awaited);
    agent_teardown(&f);
    dc_rpc_async_free(call);
    t_server_stop(store);
}

TEST(a_push_is_published_only_after_its_confirmation)
{
    struct t_server *store = start_store();
    struct agent_fixture f;
    struct dc_err err = {0};
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    prepare_push(&r, store);
    r.push.needs_confirmation = true;
    agent_start(&f);
    await_end_of_reading(&f, &r);
    r.msg.generation = 2;
    r.push.is_confirmed = true;
    free_export(call_export(&f, &r, &err));
    r.push.is_confirmed = false;
    await_end_of_reading(&f, &r);
    assert_false(is_published(store));
    r.push.is_confirmed = true;
    free_export(await_export(&f, &r, PHASE(SUCCEEDED)));
    assert_true(is_published(store));
    agent_teardown(&f);
    t_server_stop(store);
}

/* With 1/256 of the rate, the store's three answers would take longer than await_export() waits. */
static void push_within_share(bool in_process)
{
    enum { ANSWER = 1000000, SHARE = 32768, OTHERS = 255 };
    static const char yes[] =
        "<CompleteMultipartUploadResult><UploadId>1</UploadId></CompleteMultipartUploadResult>";
    static char padded[ANSWER];
    static struct dc_bandwidth_share others[OTHERS];
    const struct t_reply stored = {
        .headers = "Connection: close\r\n", .body = padded, .len = ANSWER, .etag = "\"1\""};
    struct agent_fixture f;
    struct request r;

    memcpy(memset(padded, ' ', ANSWER), yes, strlen(yes));
    struct t_server *store = t_server_start(&stored, 1);
    agent_setup(&f);
    make_disk(&f);
    prepare_push(&r, store);
    f.bytes_per_s = SHARE * (OTHERS + 1);
    f.in_process = in_process;
    agent_start(&f);
    for (size_t i = 0; i < OTHERS; i++)
        dc_bandwidth_join(&f.agent->bandwidth, &others[i]);
    const uint64_t begin_ms = dc_clock_ms();
    free_export(await_export(&f, &r, PHASE(PUSHING)));
    for (int polls = 0; polls<100; polls += t_server_requests(store)> 0) {
        /* The first answer can arrive in one piece, for which the next one has to wait. */
        const uint64_t answers_read = DC_MAX(t_server_requests(store), (size_t)2) - 2;

        assert_true(answers_read * ANSWER / 2 <= (dc_clock_ms() - begin_ms) * SHARE / 1000);
        (void)poll(NULL, 0, 2);
    }
    for (size_t i = 0; i < OTHERS; i++)
        dc_bandwidth_leave(&f.agent->bandwidth, &others[i]);
    free_export(await_export(&f, &r, PHASE(SUCCEEDED)));
    agent_teardown(&f);
    t_server_stop(store);
}

TEST(a_push_has_a_share_of_the_bandwidth)
{
    push_within_share(false);
    push_within_share(true);
}

TEST(a_queued_push_says_so_and_attaches_nothing)
{
    const struct t_reply silence = {.hold_after = 1};
    struct t_server *store = t_server_start(&silence, 1);
    struct agent_fixture f;
    struct request r, second;

    agent_setup(&f);
    make_disk(&f);
    prepare_push(&r, store);
    prepare_push(&second, store);
    second.msg.export_id = text("second");
    agent_start(&f);
    dc_monitor_lock(&f.agent->table->monitor);
    f.agent->table->memory.bytes = 200 * DC_MIB; /* for one push */
    dc_monitor_unlock(&f.agent->table->monitor);
    export_status *s = await_export(&f, &r, PHASE(PUSHING));
    assert_null(s->queue);
    free_export(s);

    s = await_export(&f, &second, PHASE(ATTACHING));
    assert_true(s->queue && !s->queue->lacks_memory);
    assert_non_null(strstr(s->waits_for, "as many pushes as it allows"));
    assert_int_equal(f.plugin.publishes, 1);
    free_export(s);

    free_status(call_cancel(&f, "second", 1, &(struct dc_err){0}));
    stop_export(&f, 1);
    assert_int_equal(f.plugin.publishes, 1);
    agent_teardown(&f);
    t_server_stop(store);
}

TEST(a_refused_push_has_the_fields_of_its_error)
{
    const struct t_reply denied = {.status = 403, .headers = "Connection: close\r\n"};
    struct t_server *store = t_server_start(&denied, 1);
    struct agent_fixture f;
    struct request r;

    agent_setup(&f);
    make_disk(&f);
    prepare_push(&r, store);
    for (int start = 0; start < 2; start++) {
        agent_start(&f);
        export_status *s = await_export(&f, &r, PHASE(FAILED));
        assert_string_equal(s->error->reason, "AccessDenied");
        assert_string_equal(s->error->remedy, "CorrectAccess");
        assert_int_equal(s->error->http_status, 403);
        assert_false(s->error->retryable);
        expect_end(&f, ID, "AccessDenied");
        free_export(s);
        agent_stop(&f);
    }
    agent_teardown(&f);
    t_server_stop(store);
}

/* In the log of version 0.1 a push without "image" was of a tree, and an error has only its sentence. */
TEST(the_released_log_is_read)
{
    static const char log[] =
        "{\"fill\":\"" ID
        "\",\"seen\":1,\"claim\":\"ns/claim\",\"driver\":\"lent\",\"volume\":\"" ID "\"}\n"
        "{\"fill\":\"" ID "\",\"ended\":1,\"total\":10240,\"pulled\":10240,\"durable\":99}\n"
        "{\"fill\":\"gone\",\"seen\":1,\"claim\":\"ns/"
        "claim\",\"driver\":\"d\",\"volume\":\"v\"}\n"
        "{\"fill\":\"gone\",\"ended\":1,\"reason\":\"SourceNotFound\","
        "\"message\":\"http://a/b answers 410 (not found); check the url\"}\n";
    struct t_server *store = t_server_start(&(struct t_reply){.status = 500}, 1);
    struct agent_fixture f;
    struct request r;
    char path[128];

    agent_setup(&f);
    snprintf(path, sizeof path, "%s/fills.log", f.state);
    (void)mkdir(f.state, 0700);
    write_file(path, log, strlen(log));
    agent_start(&f);
    prepare_push(&r, store);
    export_status *s = await_export(&f, &r, PHASE(SUCCEEDED));
    assert_true(s->tree && s->size == 10240 && s->stored_bytes == 99);
    free_export(s);

    Decant__V1alpha1__FillStatus *released = call_list_one(&f, "gone");
    assert_int_equal(released->error->http_status, 410);
    assert_string_equal(released->error->remedy, "CorrectSource");
    free_status(released);
    r.msg.export_id = text("gone"); /* the end of a fill is not that of an export */
    expect_refusal(&f, &r, DC_EXISTS);
    agent_teardown(&f);
    t_server_stop(store);
}

TEST(invalid_requests_are_refused)
{
    Decant__V1alpha1__RegistrySource image = DECANT__V1ALPHA1__REGISTRY_SOURCE__INIT;
    Decant__V1alpha1__ChainExport chain = DECANT__V1ALPHA1__CHAIN_EXPORT__INIT;
    struct t_server *store = t_server_start(&(struct t_reply){.status = 500}, 1);
    struct agent_fixture f;
    struct request r;

    agent_setup(&f);
    agent_start(&f);
    prepare_serve(&r);
    r.msg.volume = NULL;
    expect_refusal(&f, &r, DC_BAD_INPUT);
    prepare_serve(&r);
    r.msg.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION__NOT_SET;
    expect_refusal(&f, &r, DC_BAD_INPUT);
    prepare_push(&r, store);
    r.push.destination = NULL;
    expect_refusal(&f, &r, DC_BAD_INPUT);

    prepare_push(&r, store); /* only a bucket is read back, or has a chain */
    image.image = text("docker://127.0.0.1:1/disk:1");
    r.to.kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_REGISTRY;
    r.to.registry = &image;
    r.push.read_back = true;
    expect_refusal(&f, &r, DC_BAD_INPUT);
    chain.destination = &r.to;
    r.msg.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_CHAIN;
    r.msg.chain = &chain;
    expect_refusal(&f, &r, DC_BAD_INPUT);
    assert_int_equal(f.plugin.stages, 0);
    agent_teardown(&f);
    t_server_stop(store);
}

int main(void)
{
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
