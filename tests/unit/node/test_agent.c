// SPDX-License-Identifier: Apache-2.0
/* test_agent.c - the whole agent, from StartFill to an unstaged volume, and what can go wrong. */
#include "agent_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "node/volume.h"

#define IMAGE_BYTES (3u << 20)

static char *image;

static void digest_of(const char *data, size_t len, char ret[DC_DIGEST_TEXT])
{
    struct dc_digest *d;
    struct dc_err err = {0};

    assert_int_equal(dc_digest_new("sha256", &d, &err), 0);
    assert_int_equal(dc_digest_add(d, data, len, &err), 0);
    assert_int_equal(dc_digest_finish(d, ret, &err), 0);
    dc_digest_free(d);
}

static struct t_server *serve(struct t_reply *reply)
{
    reply->body = image;
    reply->len = IMAGE_BYTES;
    reply->etag = "\"1\"";
    return t_server_start(reply, 1);
}

TEST(reports_its_node_version_and_every_feature)
{
    const Decant__V1alpha1__GetInfoRequest req = DECANT__V1ALPHA1__GET_INFO_REQUEST__INIT;
    const ProtobufCEnumDescriptor *known = &decant__v1alpha1__agent_feature__descriptor;
    ProtobufCMessage *msg = NULL;
    struct agent_fixture f;
    unsigned features = 0;

    agent_setup(&f);
    agent_start(&f);
    assert_int_equal(dc_rpc_call(f.client, &decant__v1alpha1__fills__descriptor, "GetInfo",
                                 &req.base, 60000, &msg, NULL, &(struct dc_err){0}),
                     0);
    const Decant__V1alpha1__AgentInfo *info = (const void *)msg;

    assert_string_equal(info->node, "node-1");
    assert_string_equal(info->version, DECANT_VERSION);
    for (size_t i = 0; i < info->n_features; i++)
        features |= 1u << info->features[i];
    assert_int_equal(features, (1u << known->n_values) - 2);
    protobuf_c_message_free_unpacked(msg, NULL);
    agent_teardown(&f);
}

TEST(filesystem_volume_is_populated)
{
    struct t_reply reply = {0};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;
    struct stat st;
    char digest[DC_DIGEST_TEXT];

    agent_setup(&f);
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    digest_of(image, IMAGE_BYTES, digest);
    r.msg.checksum = digest;
    begin_fill(&f, &r);
    Decant__V1alpha1__FillStatus *end = await_end(&f, "fill-1");
    if (end->error)
        fail_msg("%s", end->error->message);
    assert_int_equal(end->phase, DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED);
    assert_string_equal(end->digest, digest);
    assert_int_equal(end->generation, 1);
    assert_int_equal(end->image_bytes, IMAGE_BYTES);
    assert_int_equal(end->durable_bytes, IMAGE_BYTES);
    assert_in_range(end->zero_bytes, 1, IMAGE_BYTES); /* the image has holes */
    /* Detached before the end was reported. */
    assert_int_equal(f.plugin.published + f.plugin.staged, 0);
    assert_int_equal(f.plugin.unpublishes, 1);

    assert_int_equal(stat(f.plugin.kept, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0660);
    assert_int_equal(st.st_uid, geteuid() == 0 ? 107 : geteuid());
    assert_int_equal(st.st_gid, geteuid() == 0 ? 107 : getegid());
    assert_int_equal(st.st_size, 60 << 20); /* 64 MiB less 6 %, in whole MiB */
    assert_true(t_same(f.plugin.kept, image, IMAGE_BYTES, (size_t)st.st_size));
    free_status(end);
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(block_volume_is_populated)
{
    struct t_reply reply = {0};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;
    struct t_device device;

    if (!t_device_open(&device, 8 << 20, 512))
        skip_without("a loop device");
    agent_setup(&f);
    f.plugin.device = device.path;
    agent_start(&f);
    fill_request(&r, "fill-1", 1, true, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    expect_end(&f, "fill-1", NULL);
    assert_true(t_same(device.path, image, IMAGE_BYTES, device.bytes));
    agent_teardown(&f);
    t_device_close(&device);
    t_server_stop(web);
}

TEST(cancelled_fill_frees_its_volume_quickly)
{
    struct t_reply reply = {.stall = true, .stall_after = 1 << 20};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;
    struct dc_err err = {0}, fenced = {0};
    uint64_t since;

    agent_setup(&f);
    agent_start(&f);
    fill_request(&r, "fill-1", 2, false, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    assert_null(call_cancel(&f, "fill-1", 1, &fenced));
    assert_int_equal(fenced.kind, DC_FENCED);
    since = dc_clock_ns();
    Decant__V1alpha1__FillStatus *status = call_cancel(&f, "fill-1", 2, &err);
    assert_non_null(status);
    assert_true(dc_clock_ns() - since < 10 * DC_NS_PER_S);
    assert_int_equal(status->phase, DECANT__V1ALPHA1__FILL_PHASE__FAILED);
    assert_string_equal(status->error->reason, "Cancelled");
    assert_int_equal(f.plugin.published + f.plugin.staged, 0);
    free_status(status);
    status = call_cancel(&f, "fill-1", 2, &err); /* again */
    assert_non_null(status);
    free_status(status);
    status = call_cancel(&f, "never-heard-of", 1, &err);
    assert_non_null(status);
    free_status(status);
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(newer_generation_takes_over_but_another_fill_is_refused)
{
    struct t_reply stuck = {.stall = true, .stall_after = 1 << 20}, good = {0};
    struct t_server *slow = serve(&stuck), *web = serve(&good);
    struct agent_fixture f;
    struct fill_request r;
    struct dc_err exists = {0}, fenced = {0};

    agent_setup(&f);
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(slow, "/disk.raw"));
    begin_fill(&f, &r);
    begin_fill(&f, &r); /* the same again */
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    fill_request(&r, "fill-2", 1, false, t_server_url(web, "/disk.raw"));
    assert_null(call_start(&f, &r, &exists));
    assert_int_equal(exists.kind, DC_EXISTS);
    fill_request(&r, "fill-1", 2, false, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    expect_end(&f, "fill-1", NULL);
    assert_int_equal(f.plugin.stages, 2);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    assert_null(call_start(&f, &r, &fenced));
    assert_int_equal(fenced.kind, DC_FENCED);
    agent_teardown(&f);
    t_server_stop(slow);
    t_server_stop(web);
}

TEST(fill_ends_only_after_unstaging_succeeds)
{
    struct t_reply reply = {0};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;
    struct dc_job_status v = {0};

    agent_setup(&f);
    f.plugin.fail_unstage = 2;
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__RELEASING);
    struct dc_job *job = dc_table_find(f.agent->table, "fill-1");
    for (int i = 0; i < 6000 && v.err.kind == DC_OK; i++) {
        dc_job_wait(f.agent->table, job, v.version, 10);
        dc_job_get_status(f.agent->table, job, &v);
    }
    dc_job_unref(f.agent->table, job);
    /* The error that a waiting client sees. */
    assert_non_null(strstr(v.err.msg, "told not to unstage"));
    expect_end(&f, "fill-1", NULL);
    assert_int_equal(f.plugin.fail_unstage, 0);
    assert_int_equal(f.plugin.unstages, 1);
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(failed_attach_fails_the_fill)
{
    struct t_reply reply = {0};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;

    agent_setup(&f);
    f.plugin.fail_stage = 1;
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    Decant__V1alpha1__FillStatus *end = await_end(&f, "fill-1");
    assert_int_equal(end->phase, DECANT__V1ALPHA1__FILL_PHASE__FAILED);
    assert_non_null(strstr(end->error->message, "told not to stage"));
    free_status(end);
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(oversized_image_fails_permanently)
{
    struct t_reply reply = {0};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;
    struct t_device device;

    if (!t_device_open(&device, 2 << 20, 512))
        skip_without("a loop device");
    agent_setup(&f);
    f.plugin.device = device.path;
    agent_start(&f);
    fill_request(&r, "fill-1", 1, true, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    Decant__V1alpha1__FillStatus *end = await_end(&f, "fill-1");
    assert_string_equal(end->error->reason, "VolumeTooSmall");
    assert_non_null(strstr(end->error->message, "3145728 bytes"));
    assert_false(end->error->retryable);
    free_status(end);
    agent_teardown(&f);
    t_device_close(&device);
    t_server_stop(web);
}

/* A Filesystem PVC must be larger than the image, and the error says by how much. */
TEST(oversized_image_reports_the_required_pvc_size)
{
    struct t_reply reply = {.body = image, .len = IMAGE_BYTES, .more_length = (size_t)1 << 50};
    struct t_server *web = t_server_start(&reply, 1);
    struct agent_fixture f;
    struct fill_request r;
    char needed[64];

    agent_setup(&f);
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    r.volume.capacity_bytes = 0;
    begin_fill(&f, &r);
    Decant__V1alpha1__FillStatus *end = await_end(&f, "fill-1");
    assert_string_equal(end->error->reason, "VolumeTooSmall");
    uint64_t bytes =
        dc_image_get_required_pvc_size(IMAGE_BYTES + ((uint64_t)1 << 50), false, 0, 0);
    snprintf(needed, sizeof needed, "at least %llu bytes", (unsigned long long)bytes);
    assert_non_null(strstr(end->error->message, needed));
    assert_int_equal(end->durable_bytes, 0);
    free_status(end);
    agent_teardown(&f);
    t_server_stop(web);
}

/* What a driver refuses is tried again, as kubelet does, also after a restart of the agent. */
TEST(refusal_by_the_driver_is_retryable_across_restarts)
{
    struct agent_fixture f;
    struct fill_request r;

    agent_setup(&f);
    agent_start(&f);
    f.plugin.fail_stage = 1;
    fill_request(&r, "fill-1", 1, false, "http://127.0.0.1:1/never-asked");
    begin_fill(&f, &r);
    expect_end(&f, "fill-1", "Unsupported");
    for (int i = 0; i < 2; i++) {
        Decant__V1alpha1__FillStatus *status = call_list_one(&f, "fill-1");

        assert_string_equal(status->error->reason, "Unsupported");
        assert_true(status->error->retryable);
        /* A later agent does not report the refusal, so the fill is retried. */
        assert_string_equal(status->error->refused_by, i == 0 ? "fake.example" : "");
        free_status(status);
        agent_stop(&f);
        agent_start(&f);
    }
    agent_teardown(&f);
}

TEST(agent_stops_promptly_during_a_fill)
{
    struct t_reply reply = {.stall = true, .stall_after = 1 << 20};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;
    char progress[128];
    uint64_t since;

    agent_setup(&f);
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    since = dc_clock_ns();
    agent_stop(&f);
    assert_true(dc_clock_ns() - since < 10 * DC_NS_PER_S);
    assert_int_equal(f.plugin.unstages, 1);
    snprintf(progress, sizeof progress, "%s/fill-1.progress", f.state);
    (void)unlink(progress); /* it exists if the stop came late; see test_agent_resume.c */
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(volume_left_by_a_crash_is_detached_before_the_next_fill)
{
    struct t_reply reply = {0};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;
    struct dc_err err = {0};
    struct dc_csi_volume volume = {.driver = "fake.example", .volume_id = "vol-1"};
    struct dc_journal_record record = {
        .fill_id = "fill-1",
        .generation = 1,
        .claim = "ns/claim",
        .driver = "fake.example",
        .volume_id = "vol-1",
        .attach_progress = {DC_CSI_PUBLISHED, DC_CSI_STAGING_YES}};
    int lock;

    agent_setup(&f);
    volume.pv_name = "pv-1";
    assert_int_equal(dc_csi_paths(f.kubelet, &volume, "fill-1", &record.paths, &err), 0);
    assert_int_equal(dc_journal_open(f.state, &lock, &err), 0);
    close(lock);
    assert_int_equal(dc_journal_save(f.state, &record, &err), 0);
    plugin_has_staged(&f, "vol-1");
    f.plugin.fail_unstage = 1; /* the first try fails, so StartFill has to wait */
    agent_start(&f);
    expect_end(&f, "fill-1", "AgentRestarted"); /* once it is off the volume */
    assert_int_equal(f.plugin.unstages, 1);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    assert_int_equal(f.plugin.unstages, 1);
    expect_end(&f, "fill-1", NULL);
    assert_int_equal(f.plugin.unstages, 2);
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(probe_describes_or_refuses_a_source)
{
    static const char qed[] = "QED";
    struct t_reply raw = {0}, other = {.body = qed, .len = sizeof qed};
    struct t_server *web = serve(&raw), *web2 = t_server_start(&other, 1);
    const struct t_reply no_more = {.status = 410};
    struct t_server *gone = t_server_start(&no_more, 1);
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    const struct {
        const char *url;
        Decant__V1alpha1__ContentType type;
        const char *refusal;
        unsigned http_status;
    } cases[] = {
        {t_server_url(web, "/disk.raw"), DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, NULL, 0},
        {t_server_url(gone, "/x"), DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, "SourceNotFound",
         410},
        {t_server_url(web, "/disk.raw"), DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE, "Unsupported",
         0},
        {t_server_url(web2, "/x"), DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, "Unsupported", 0},
        {"http://127.0.0.1:1/", DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, "SourceUnreachable",
         0},
        {"", DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, "InvalidSource", 0},
    };
    struct agent_fixture f;

    agent_setup(&f);
    agent_start(&f);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct fill_request r;
        ProtobufCMessage *msg;
        struct dc_err err = {0};

        fill_request(&r, "x", 1, true, cases[i].url);
        req.source = &r.source;
        req.content_type = cases[i].type;
        assert_int_equal(dc_rpc_call(f.client, &decant__v1alpha1__fills__descriptor,
                                     "ProbeSource", &req.base, 15000, &msg, NULL, &err),
                         0);
        const Decant__V1alpha1__ProbeSourceResponse *p =
            (const Decant__V1alpha1__ProbeSourceResponse *)msg;
        if (cases[i].refusal) {
            assert_non_null(p->refusal);
            assert_string_equal(p->refusal->reason, cases[i].refusal);
            assert_int_equal(p->refusal->http_status, cases[i].http_status);
        } else {
            assert_null(p->refusal);
            assert_string_equal(p->format, "raw");
            assert_int_equal(p->virtual_bytes, IMAGE_BYTES);
            assert_string_equal(p->validator, "\"1\"");
        }
        protobuf_c_message_free_unpacked(msg, NULL);
    }
    agent_teardown(&f);
    t_server_stop(web);
    t_server_stop(web2);
    t_server_stop(gone);
}

TEST(invalid_requests_are_refused)
{
    struct agent_fixture f;
    struct fill_request r;

    agent_setup(&f);
    agent_start(&f);
    for (int i = 0; i < 8; i++) {
        struct dc_err err = {0};

        fill_request(&r, i == 0 ? "../x" : "fill-1", i == 1 ? 0 : 1, true,
                     i == 2 ? "" : "http://h/");
        if (i == 3)
            r.msg.volume = NULL;
        if (i == 4)
            r.volume.driver = (char *)(uintptr_t) "../driver";
        if (i == 5)
            r.volume.mode = (Decant__V1alpha1__VolumeMode)7;
        if (i == 6)
            r.msg.checksum = (char *)(uintptr_t) "sha256:12";
        if (i == 7)
            r.msg.claim = (char *)(uintptr_t) "";
        assert_null(call_start(&f, &r, &err));
        assert_int_equal(err.kind, DC_BAD_INPUT);
    }
    assert_int_equal(f.plugin.stages, 0);
    agent_teardown(&f);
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
