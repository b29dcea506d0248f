// SPDX-License-Identifier: Apache-2.0
/* test_agent_export.c - a disk that an agent serves: attached for it, read by who has the token, and let go. */
#include "agent_fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "decant/cleanup.h"

enum { DATA = 900000, SIZE = 8 << 20 };
#define ID "export-1"

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* messages do not know const; these are only read */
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

/* --- As the controller does it --- */

struct export
{
    struct fill_request r;
    Decant__V1alpha1__VolumeSource source;
    Decant__V1alpha1__Lend lend;
    Decant__V1alpha1__Export export;
    char token[DC_DIGEST_TEXT];
};

static void prepare(struct export *x, int64_t generation, const char *token)
{
    struct dc_err err = {0};

    fill_request(&x->r, ID, generation, false, "");
    decant__v1alpha1__volume_source__init(&x->source);
    decant__v1alpha1__lend__init(&x->lend);
    decant__v1alpha1__export__init(&x->export);
    snprintf(x->token, sizeof x->token, "sha256:");
    assert_int_equal(dc_sha256_hex(token, strlen(token), x->token + strlen(x->token), &err), 0);
    x->source.volume = &x->r.volume;
    x->r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    x->r.source.volume = &x->source;
    x->export.version = text("1");
    x->export.token_digest = x->token;
    x->lend.export = &x->export;
    x->r.msg.volume = NULL;
    x->r.msg.lend = &x->lend;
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

/* --- As the gateway does it --- */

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

static void serves(void **state)
{
    Decant__V1alpha1__ReadExportResponse *got;
    struct agent_fixture f;
    struct export x;

    (void)state;
    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    assert_int_equal(read_at(&f, "a", "raw", 0, NULL), DC_NOT_FOUND);
    prepare(&x, 1, "secret");
    begin_fill(&f, &x.r);
    wait_phase(&f, ID, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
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

/* An empty token would open it to everybody who sends none. */
static void empty_token(void **state)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    struct export x;

    (void)state;
    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    prepare(&x, 1, "");
    begin_fill(&f, &x.r);
    wait_phase(&f, ID, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    assert_int_equal(read_at(&f, "", "raw", 0, NULL), DC_DENIED);
    stop_export(&f, 1);
    x.export.token_digest = text("");
    x.r.msg.generation = 2;
    assert_null(call_start(&f, &x.r, &err));
    assert_int_equal(err.kind, DC_BAD_INPUT);
    agent_teardown(&f);
}

/* An export that ends is told as one that is not ready until its end is recorded. */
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

/* What somebody has written is not served as what it was. */
static void written(void **state)
{
    struct agent_fixture f;
    struct export x;
    char disk[600];

    (void)state;
    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    prepare(&x, 1, "secret");
    begin_fill(&f, &x.r);
    wait_phase(&f, ID, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    struct dc_job *job = dc_table_find(f.agent->table, ID);
    snprintf(disk, sizeof disk, "%s/disk.img", job->record.origin.paths.target);
    dc_job_unref(f.agent->table, job);
    assert_int_equal(truncate(disk, SIZE / 2), 0);
    enum dc_err_kind kind = read_at_end(&f);
    assert_true(kind == DC_CHANGED || kind == DC_NOT_FOUND); /* it may have ended already */
    expect_end(&f, ID, "SourceChanged");
    assert_int_equal(f.plugin.staged, 0);
    assert_int_equal(call_release(&f, ID), DC_OK);
    agent_teardown(&f);
}

/* The agent ends with its exports, and leaves nothing attached. */
static void stopped(void **state)
{
    struct agent_fixture f;
    struct export x;

    (void)state;
    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    prepare(&x, 1, "secret");
    begin_fill(&f, &x.r);
    wait_phase(&f, ID, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    agent_stop(&f);
    assert_int_equal(f.plugin.staged, 0);
    agent_start(&f);
    begin_fill(&f, &x.r); /* the same generation goes on */
    wait_phase(&f, ID, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    stop_export(&f, 1);
    agent_teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(serves),
        cmocka_unit_test(empty_token),
        cmocka_unit_test(written),
        cmocka_unit_test(stopped),
    };

    dc_rpc_init();
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    dc_rpc_exit();
    return rc;
}
