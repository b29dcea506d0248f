// SPDX-License-Identifier: Apache-2.0
/*
 * test_agent_next_worker.c - a worker pod is lost with all its state, and the next one resumes.
 */
#include "agent_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "fill/journal.h"
#include "fill/written_map.h"
#include "lib/image.h"
#include "lib/test.h"
#include "node/service/service.h"
#include "node/state/journal.h"

#define UPLOAD "ns/up"

enum { FIRST = 8192, HALF = 600000, SIZE = 2 * HALF, CAPACITY = 8 << 20 };

typedef Decant__V1alpha1__UploadState upload_state;

struct scene {
    struct agent_fixture f;
    char volume[96];
    char *checkpoint; /* of the last worker; "": none */
    const char *checksum;
};

static char image[SIZE], other[SIZE];

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

static void start(struct scene *s, int64_t generation)
{
    Decant__V1alpha1__UploadSource upload = DECANT__V1ALPHA1__UPLOAD_SOURCE__INIT;
    static char none[] = "";
    struct fill_request r;

    fill_request(&r, "fill-1", generation, false, "");
    r.volume.driver = r.volume.volume_handle = r.volume.pv_name = none;
    r.volume.capacity_bytes = CAPACITY;
    r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD;
    r.source.upload = &upload;
    upload.upload = text(UPLOAD);
    r.msg.checksum = text(s->checksum);
    r.msg.checkpoint = s->checkpoint;
    begin_fill(&s->f, &r);
}

static void up(struct scene *s, const char *checksum)
{
    *s = (struct scene){.checkpoint = strdup(""), .checksum = checksum};
    for (size_t i = 0; i < SIZE; i++) {
        image[i] = (char)(i * 7 + i / 1000 + 1);
        other[i] = (char)(i * 5 + i / 999 + 3);
    }
    agent_setup(&s->f);
    snprintf(s->volume, sizeof s->volume, "%s/volume", s->f.dir);
    assert_int_equal(mkdir(s->volume, 0755), 0);
    s->f.local = s->volume;
    agent_start(&s->f);
    start(s, 1);
}

static void down(struct scene *s)
{
    assert_int_equal(call_release(&s->f, "fill-1"), DC_OK);
    agent_teardown(&s->f);
    free(s->checkpoint);
}

/* NULL: *err says why not. */
static upload_state *put(struct scene *s, const char *from, size_t off, size_t len, bool begin,
                         struct dc_err *err)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;

    req.upload = text(UPLOAD);
    req.sender = text("a");
    req.begin = begin;
    req.offset = off;
    req.data = (ProtobufCBinaryData){len, (uint8_t *)(uintptr_t)from + off};
    req.total = SIZE;
    req.last = off + len == SIZE;
    (void)dc_rpc_call(s->f.client, &decant__v1alpha1__uploads__descriptor, "PutUpload",
                      &req.base, 30000, &reply, NULL, err);
    return (upload_state *)reply;
}

static void takes(struct scene *s, const char *from, size_t off, size_t len)
{
    struct dc_err err = {0};
    upload_state *state = put(s, from, off, len, false, &err);

    if (!state) {
        fail_msg("%zu: %s", off, err.msg);
        return;
    }
    assert_true(state->offset >= off + len);
    decant__v1alpha1__upload_state__free_unpacked(state, NULL);
}

static uint64_t wanted(struct scene *s)
{
    Decant__V1alpha1__FindUploadRequest req = DECANT__V1ALPHA1__FIND_UPLOAD_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    req.upload = text(UPLOAD);
    assert_int_equal(dc_rpc_call(s->f.client, &decant__v1alpha1__uploads__descriptor,
                                 "FindUpload", &req.base, 10000, &reply, NULL, &err),
                     0);
    uint64_t offset = ((upload_state *)reply)->offset;
    protobuf_c_message_free_unpacked(reply, NULL);
    return offset;
}

/* Waits for the checkpoint that the controller would receive once some data is durable. */
static void hear_checkpoint(struct scene *s)
{
    bool durable = false;

    for (int i = 0; i < 1000 && !durable; i++) {
        Decant__V1alpha1__FillStatus *status = call_list_one(&s->f, "fill-1");

        assert_non_null(status);
        durable = strstr(status->checkpoint, "\"durable\":\"0+") != NULL;
        if (durable) {
            free(s->checkpoint);
            s->checkpoint = strdup(status->checkpoint);
        }
        free_status(status);
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
    }
    assert_true(durable);
}

/* Starts a new pod, which has only the volume of the previous one. */
static void replace_worker(struct scene *s, int64_t generation)
{
    static const char *const names[] = {"fill-1" DC_PROGRESS_SUFFIX, "fill-1" DC_UPLOAD_SUFFIX,
                                        "fills.log"};
    char path[160];

    agent_stop(&s->f);
    for (size_t i = 0; i < DC_LEN(names); i++) {
        snprintf(path, sizeof path, "%s/%s", s->f.state, names[i]);
        assert_int_equal(remove(path), 0);
    }
    agent_start(&s->f);
    start(s, generation);
}

static void expect_image(struct scene *s, const char *what)
{
    char file[128];
    struct stat st;

    snprintf(file, sizeof file, "%s/disk.img", s->volume);
    expect_end(&s->f, "fill-1", NULL);
    assert_int_equal(stat(file, &st), 0);
    assert_true(t_same(file, what, SIZE, (size_t)st.st_size));
}

TEST(next_worker_resumes_the_upload)
{
    struct scene s;

    up(&s, "");
    takes(&s, image, 0, FIRST);
    takes(&s, image, FIRST, HALF - FIRST);
    hear_checkpoint(&s);
    replace_worker(&s, 2);
    wait_phase(&s.f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    while (wanted(&s) <= FIRST)
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
    uint64_t at = wanted(&s);
    assert_true(at <= HALF);
    takes(&s, image, at, SIZE - at);
    expect_image(&s, image);
    down(&s);
}

/*
 * A new upload must not start before the controller has dropped the old checkpoint, so the fill
 * ends first.
 */
static void expect_new_try(struct scene *s)
{
    struct dc_err err = {0};

    assert_null(put(s, other, 0, 0, true, &err));
    assert_int_equal(err.kind, DC_NOT_FOUND);
    expect_end(&s->f, "fill-1", "AgentRestarted");
    Decant__V1alpha1__FillStatus *status = call_list_one(&s->f, "fill-1");
    assert_true(status->starts_over);
    assert_string_equal(status->checkpoint, "");
    free_status(status);
    free(s->checkpoint);
    s->checkpoint = strdup("");
    start(s, 2);
    assert_int_equal(wanted(s), 0);
    takes(s, other, 0, FIRST);
    takes(s, other, FIRST, HALF - FIRST);
    takes(s, other, HALF, HALF);
}

TEST(new_attempt_restarts_the_upload)
{
    struct scene s;

    up(&s, "");
    takes(&s, image, 0, FIRST);
    takes(&s, image, FIRST, HALF - FIRST);
    hear_checkpoint(&s);
    expect_new_try(&s);
    expect_image(&s, other);
    down(&s);
}

TEST(upload_with_a_wrong_checksum_is_not_resumed)
{
    static const char wrong[] =
        "sha256:0000000000000000000000000000000000000000000000000000000000000000";
    struct dc_err err = {0};
    struct scene s;

    up(&s, wrong);
    takes(&s, image, 0, FIRST);
    takes(&s, image, FIRST, HALF - FIRST);
    hear_checkpoint(&s);
    upload_state *end = put(&s, image, HALF, HALF, false, &err);
    assert_non_null(end);
    assert_non_null(end->problem);
    decant__v1alpha1__upload_state__free_unpacked(end, NULL);
    s.checksum = "";
    expect_new_try(&s);
    expect_image(&s, other);
    down(&s);
}

/* Returns a journal with every second granule of the largest possible map. */
static char *largest_journal(void)
{
    struct journal j = {.format = "qcow2", .volume = 32ull << 30};
    struct dc_err err = {0};
    struct written_map c;

    assert_int_equal(written_open(j.volume, false, &c, &err), 0);
    for (size_t i = 0; i < c.n; i += 2)
        written_add(&c, (uint64_t)i * c.granule, c.granule);
    memset(j.source, 'a', sizeof j.source - 1);
    memset(j.target, '\n', sizeof j.target - 1); /* each newline is escaped as two characters */
    memset(j.validator, '"', sizeof j.validator - 1);
    j.durable = written_format_ranges(&c, 0);
    j.bits = written_format_bitmap(&c);
    char *journal = journal_print(&j, &err);
    journal_done(&j);
    written_close(&c);
    assert_non_null(journal);
    return journal;
}

TEST(large_checkpoint_is_reported_less_often)
{
    struct dc_journal_record record = {.fill_id = "f"};
    char dir[] = "/tmp/decant-next.XXXXXX", path[64];
    struct dc_agent agent = {.state_dir = dir};
    struct dc_job *job = dc_job_new(&record);
    char *journal = largest_journal();

    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/f" DC_PROGRESS_SUFFIX, dir);
    dc_checkpoint_write(dir, "f", false, journal);
    char *told = dc_checkpoint_report(&agent, job);
    assert_non_null(told);
    assert_string_equal(told, journal);
    assert_null(dc_checkpoint_report(&agent, job)); /* a moment ago */
    agent.checkpoint_ns = dc_clock_ns() - DC_CHECKPOINT_LARGE_MS * DC_NS_PER_MS;
    free(told);
    told = dc_checkpoint_report(&agent, job);
    assert_non_null(told);
    free(told);
    free(journal);
    free(job);
    assert_int_equal(remove(path), 0);
    assert_int_equal(remove(dir), 0);
}

int main(void)
{
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
