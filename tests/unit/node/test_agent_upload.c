// SPDX-License-Identifier: Apache-2.0
/* test_agent_upload.c - pieces of an upload that come before their turn, or before there is a volume. */
#include "agent_fixture.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/crypto/digest.h"
#include "base/time/clock.h"
#include "decant/agent.h"
#include "decant/err.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "node/tasks/tasks.h"
#include "rpc/rpc.h"
#include "rpc/rpc_client.h"
#include "sandbox/sandbox.h"

#define UPLOAD "ns/up"

#define WRONG "sha256:0000000000000000000000000000000000000000000000000000000000000000"

enum { FIRST = 8192, PIECE = 300000, SIZE = FIRST + 3 * PIECE };

typedef Decant__V1alpha1__UploadState upload_state;

static char image[SIZE];
static const enum dc_sandboxing *confinement;

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

/* LATER starts without a volume; BEGUN means that data is being sent. */
enum how { WAITS, LATER, BEGUN };

/* Returns the kind of the refusal, or DC_OK. */
static enum dc_err_kind start(struct agent_fixture *f, int64_t generation, enum how how,
                              const char *checksum)
{
    Decant__V1alpha1__UploadSource upload = DECANT__V1ALPHA1__UPLOAD_SOURCE__INIT;
    struct dc_err err = {0};
    struct fill_request r;

    fill_request(&r, "fill-1", generation, f->plugin.device != NULL, "");
    r.msg.volume->reads_as_zeros = r.msg.volume->tail_is_exempt = f->plugin.device != NULL;
    r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD;
    r.source.upload = &upload;
    upload.upload = text(UPLOAD);
    r.msg.checksum = text(checksum);
    r.msg.upload_begun = how == BEGUN;
    r.msg.attach_later = how == LATER;
    if (how == LATER)
        r.msg.volume = NULL;
    free_status(call_start(f, &r, &err));
    return err.kind;
}

static void set_up(struct agent_fixture *f)
{
    for (size_t i = 0; i < SIZE; i++)
        image[i] = (char)(i * 7 + i / 1000 + 1);
    agent_setup(f);
    f->confinement = confinement;
    agent_start(f);
}

static void begin_with(struct agent_fixture *f, const char *checksum)
{
    set_up(f);
    assert_int_equal(start(f, 1, WAITS, checksum), DC_OK);
    wait_phase(f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
}

static void begin(struct agent_fixture *f)
{
    begin_with(f, "");
}

struct put {
    struct agent_fixture *f;
    const char *sender;
    size_t from, len;
    bool last;
    upload_state *state; /* NULL: refused with err */
    struct dc_err err;
};

static void *put(void *arg)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct put *p = arg;

    req.upload = text(UPLOAD);
    req.sender = text(p->sender);
    req.offset = p->from;
    req.data = (ProtobufCBinaryData){p->len, (uint8_t *)image + p->from};
    req.total = SIZE;
    req.last = p->last;
    (void)dc_rpc_call(p->f->client, &decant__v1alpha1__uploads__descriptor, "PutUpload",
                      &req.base, 30000, &reply, NULL, &p->err);
    p->state = (upload_state *)reply;
    return NULL;
}

static void expect(struct put *p, uint64_t offset, bool ahead)
{
    if (!p->state)
        fail_msg("%zu: %s", p->from, p->err.msg);
    assert_true(p->state->offset >= offset);
    assert_int_equal(p->state->ahead, ahead);
    decant__v1alpha1__upload_state__free_unpacked(p->state, NULL);
}

static void first(struct agent_fixture *f)
{
    struct put p = {f, "a", 0, FIRST, false, NULL, {0}};

    (void)put(&p);
    expect(&p, FIRST, true);
}

/* The last of three comes first, and waits for the others. */
static void pieces_may_arrive_in_any_order(void **state)
{
    struct agent_fixture f;
    struct put p[3], end = {&f, "a", SIZE, 0, true, NULL, {0}};
    pthread_t thread[3];
    struct stat got;

    (void)state;
    begin(&f);
    first(&f);
    for (int i = 2; i >= 0; i--) {
        p[i] = (struct put){&f, "a", FIRST + (size_t)i * PIECE, PIECE, false, NULL, {0}};
        assert_int_equal(pthread_create(&thread[i], NULL, put, &p[i]), 0);
        nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    }
    for (size_t i = 0; i < 3; i++) {
        pthread_join(thread[i], NULL);
        expect(&p[i], p[i].from + PIECE, true);
    }
    (void)put(&end);
    assert_non_null(end.state);
    decant__v1alpha1__upload_state__free_unpacked(end.state, NULL);
    expect_end(&f, "fill-1", NULL);
    assert_int_equal(call_release(&f, "fill-1"), DC_OK);
    assert_int_equal(stat(f.plugin.kept, &got), 0);
    assert_true(t_same(f.plugin.kept, image, SIZE, (size_t)got.st_size));
    agent_teardown(&f);
}

static void later_piece_does_not_wait_before_the_upload_starts(void **state)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    uint64_t begun;

    (void)state;
    begin(&f);
    struct put p = {&f, "a", FIRST, PIECE, false, NULL, {0}};
    begun = dc_clock_ns();
    (void)put(&p);
    assert_true(dc_clock_ns() - begun < 5 * DC_NS_PER_S);
    expect(&p, 0, false);
    free_status(call_cancel(&f, "fill-1", 1, &err));
    agent_teardown(&f);
}

static void piece_of_a_replaced_sender_is_refused(void **state)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    pthread_t thread;

    (void)state;
    begin(&f);
    first(&f);
    struct put early = {&f, "a", FIRST + PIECE, PIECE, false, NULL, {0}};
    struct put other = {&f, "b", FIRST, PIECE, false, NULL, {0}};
    assert_int_equal(pthread_create(&thread, NULL, put, &early), 0);
    do { /* until the agent notices that the first sender is silent */
        dc_err_clear(&other.err);
        nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
        (void)put(&other);
    } while (!other.state && other.err.kind == DC_BUSY);
    expect(&other, FIRST + PIECE, true);
    pthread_join(thread, NULL);
    assert_null(early.state);
    assert_int_equal(early.err.kind, DC_BUSY);
    free_status(call_cancel(&f, "fill-1", 1, &err));
    agent_teardown(&f);
}

static void put_rest(struct agent_fixture *f, struct put *end)
{
    for (size_t at = FIRST; at < SIZE; at += PIECE) {
        struct put p = {f, "a", at, PIECE, false, NULL, {0}};

        (void)put(&p);
        expect(&p, at + PIECE, true);
    }
    *end = (struct put){f, "a", SIZE, 0, true, NULL, {0}};
    (void)put(end);
    assert_non_null(end->state);
}

static void expect_corrupt(struct put *end)
{
    assert_non_null(end->state->problem);
    assert_string_equal(end->state->problem->reason, "SourceCorrupt");
    expect(end, 0, false);
}

static void wrong_checksum_is_reported_at_once(void **state)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    struct put end;

    (void)state;
    begin_with(&f, WRONG);
    first(&f);
    uint64_t begun = dc_clock_ns();
    put_rest(&f, &end);
    assert_true(dc_clock_ns() - begun < 5 * DC_NS_PER_S);
    expect_corrupt(&end);
    free_status(call_cancel(&f, "fill-1", 1, &err));
    agent_teardown(&f);
}

/* The volume is new only for the first upload. */
static void rejected_bytes_are_erased(void **state)
{
    static const char zeros[SIZE];
    char checksum[80] = "sha256:";
    struct agent_fixture f;
    struct t_device device;
    struct dc_err err = {0};
    struct put end;

    (void)state;
    if (!t_device_open(&device, 2 << 20, 512))
        skip_without("a loop device");
    assert_int_equal(dc_sha256_hex(zeros, SIZE, checksum + strlen(checksum), &err), 0);
    set_up(&f);
    f.plugin.device = device.path;
    assert_int_equal(start(&f, 1, WAITS, checksum), DC_OK);
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    first(&f);
    put_rest(&f, &end);
    expect_corrupt(&end);

    memset(image, 0, SIZE);
    first(&f);
    put_rest(&f, &end);
    decant__v1alpha1__upload_state__free_unpacked(end.state, NULL);
    expect_end(&f, "fill-1", NULL);
    assert_int_equal(call_release(&f, "fill-1"), DC_OK);
    assert_true(t_same(device.path, zeros, SIZE, device.bytes));
    agent_teardown(&f);
    t_device_close(&device);
}

/* --- Without a volume --- */

/* Waits until the fill's status reports this use of the volume. */
static void wait_use(struct agent_fixture *f, Decant__V1alpha1__VolumeUse use)
{
    for (;;) {
        Decant__V1alpha1__FillStatus *s = call_list_one(f, "fill-1");

        assert_non_null(s);
        bool is = s->upload && s->upload->volume == use;
        free_status(s);
        if (is)
            return;
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
    }
}

static void first_bytes_wait_for_the_volume(void **state)
{
    struct agent_fixture f;
    pthread_t thread;
    struct put end;

    (void)state;
    set_up(&f);
    assert_int_equal(start(&f, 1, LATER, ""), DC_OK);
    wait_use(&f, DECANT__V1ALPHA1__VOLUME_USE__NOT_YET);
    struct put p = {&f, "a", 0, FIRST, false, NULL, {0}};
    assert_int_equal(pthread_create(&thread, NULL, put, &p), 0);
    wait_use(&f, DECANT__V1ALPHA1__VOLUME_USE__WANTED);
    assert_int_equal(f.plugin.stages, 0);
    assert_int_equal(start(&f, 1, BEGUN, ""), DC_OK); /* the same as before */
    wait_use(&f, DECANT__V1ALPHA1__VOLUME_USE__WANTED);
    assert_int_equal(start(&f, 2, BEGUN, ""), DC_OK);
    pthread_join(thread, NULL);
    expect(&p, FIRST, true);
    put_rest(&f, &end);
    decant__v1alpha1__upload_state__free_unpacked(end.state, NULL);
    expect_end(&f, "fill-1", NULL);
    assert_int_equal(call_release(&f, "fill-1"), DC_OK);
    assert_int_equal(f.plugin.stages, 1);
    agent_teardown(&f);
}

static void rejection_is_remembered_after_the_volume_is_removed(void **state)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    struct put end;

    (void)state;
    set_up(&f);
    assert_int_equal(start(&f, 1, BEGUN, WRONG), DC_OK);
    first(&f);
    put_rest(&f, &end);
    expect_corrupt(&end);
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__FAILED);
    wait_use(&f, DECANT__V1ALPHA1__VOLUME_USE__UNUSED);
    assert_int_equal(f.plugin.staged, 0);
    assert_int_equal(start(&f, 2, LATER, WRONG), DC_OK);
    wait_use(&f, DECANT__V1ALPHA1__VOLUME_USE__NOT_YET);
    Decant__V1alpha1__FillStatus *s = call_list_one(&f, "fill-1");
    assert_string_equal(s->upload->problem->reason, "SourceCorrupt");
    free_status(s);
    assert_int_equal(start(&f, 1, BEGUN, WRONG), DC_FENCED);
    free_status(call_cancel(&f, "fill-1", 2, &err));
    agent_teardown(&f);
}

static void agent_stops_while_an_upload_awaits_its_next_fill(void **state)
{
    struct agent_fixture f;
    struct put end;

    (void)state;
    set_up(&f);
    assert_int_equal(start(&f, 1, BEGUN, WRONG), DC_OK);
    first(&f);
    put_rest(&f, &end);
    expect_corrupt(&end);
    wait_use(&f, DECANT__V1ALPHA1__VOLUME_USE__UNUSED);
    agent_teardown(&f);
}

/* Half of an upload has come when the agent is stopped: the next one wants the volume at once. */
static void volume_is_wanted_again(void **state)
{
    struct agent_fixture f;
    struct dc_err err = {0};

    (void)state;
    begin(&f);
    first(&f);
    assert_true(dc_agent_stop(f.agent));
    f.agent = NULL;
    dc_rpc_client_free(f.client);
    agent_start(&f);
    assert_int_equal(start(&f, 2, LATER, ""), DC_OK);
    wait_use(&f, DECANT__V1ALPHA1__VOLUME_USE__WANTED);
    assert_int_equal(start(&f, 3, BEGUN, ""), DC_OK);
    wait_use(&f, DECANT__V1ALPHA1__VOLUME_USE__IN_USE);
    free_status(call_cancel(&f, "fill-1", 3, &err));
    agent_teardown(&f);
}

static void only_uploads_may_attach_later(void **state)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    struct fill_request r;

    (void)state;
    set_up(&f);
    fill_request(&r, "fill-1", 1, false, "http://127.0.0.1:1/");
    r.msg.volume = NULL;
    assert_null(call_start(&f, &r, &err));
    assert_int_equal(err.kind, DC_BAD_INPUT);
    r.msg.attach_later = true;
    dc_err_clear(&err);
    assert_null(call_start(&f, &r, &err));
    assert_int_equal(err.kind, DC_BAD_INPUT);
    agent_teardown(&f);
}

/* Half of the data has arrived, and more is being sent. */
static void agent_stops_during_an_upload(void **state)
{
    struct agent_fixture f;
    pthread_t thread;

    (void)state;
    begin(&f);
    first(&f);
    struct put early = {&f, "a", FIRST + PIECE, PIECE, false, NULL, {0}};
    assert_int_equal(pthread_create(&thread, NULL, put, &early), 0);
    uint64_t begun = dc_clock_ns();
    assert_true(dc_agent_stop(f.agent));
    assert_true(dc_clock_ns() - begun < 5 * DC_NS_PER_S);
    f.agent = NULL;
    pthread_join(thread, NULL);
    if (early.state)
        decant__v1alpha1__upload_state__free_unpacked(early.state, NULL);
    dc_rpc_client_free(f.client);
    agent_start(&f);
    struct dc_err err = {0};
    free_status(call_cancel(&f, "fill-1", 1, &err)); /* otherwise it would be resumed */
    agent_teardown(&f);
}

/* This program runs as the sandboxed child of these tests. */
static int confine(void **state)
{
    static const enum dc_sandboxing mode = DC_SANDBOXING_AUTO;

    (void)state;
    confinement = &mode;
    return 0;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pieces_may_arrive_in_any_order),
        cmocka_unit_test(later_piece_does_not_wait_before_the_upload_starts),
        cmocka_unit_test(piece_of_a_replaced_sender_is_refused),
        cmocka_unit_test(wrong_checksum_is_reported_at_once),
        cmocka_unit_test(agent_stops_during_an_upload),
        cmocka_unit_test(first_bytes_wait_for_the_volume),
        cmocka_unit_test(rejection_is_remembered_after_the_volume_is_removed),
        cmocka_unit_test(volume_is_wanted_again),
        cmocka_unit_test(only_uploads_may_attach_later),
        cmocka_unit_test(agent_stops_while_an_upload_awaits_its_next_fill),
        cmocka_unit_test(rejected_bytes_are_erased),
    };

    const struct CMUnitTest confined[] = {
        cmocka_unit_test(pieces_may_arrive_in_any_order),
        cmocka_unit_test(agent_stops_during_an_upload),
        cmocka_unit_test(rejection_is_remembered_after_the_volume_is_removed),
    };

    dc_sandboxed_main(argc, argv, dc_agent_tasks);
    dc_rpc_init();
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    rc += cmocka_run_group_tests(confined, confine, NULL);
    dc_rpc_exit();
    return rc;
}
