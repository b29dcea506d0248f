// SPDX-License-Identifier: Apache-2.0
/* test_agent_lend.c - one agent reads a volume from another: authorisation and data. */
#include "agent_fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/rpc_certs.h"
#include "lib/test.h"

enum { DATA = 900000, HOLE_END = 8 << 20, SIZE = HOLE_END + 300000 };

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

/* --- The source: a file system with a sparse disk.img --- */

static char image[SIZE];

static void make_disk(struct agent_fixture *f)
{
    dc_autoclose int fd = open(f->plugin.kept, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    for (size_t i = 0; i < SIZE; i++)
        image[i] = i < DATA || i >= HOLE_END ? (char)(i * 7 + i / 1000 + 1) : 0;
    assert_true(fd >= 0);
    assert_int_equal(write(fd, image, DATA), DATA);
    assert_int_equal(pwrite(fd, image + HOLE_END, SIZE - HOLE_END, HOLE_END), SIZE - HOLE_END);
    f->plugin.lasting = true;
}

struct lending {
    struct fill_request r;
    Decant__V1alpha1__VolumeSource source;
    Decant__V1alpha1__Lend lend;
};

static void lend(struct agent_fixture *f, struct lending *l, int64_t generation)
{
    fill_request(&l->r, "fill-1", generation, false, "");
    decant__v1alpha1__volume_source__init(&l->source);
    decant__v1alpha1__lend__init(&l->lend);
    l->source.volume = &l->r.volume;
    l->r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    l->r.source.volume = &l->source;
    l->lend.mode = DECANT__V1ALPHA1__VOLUME_MODE__BLOCK;
    l->r.msg.volume = NULL;
    l->r.msg.lend = &l->lend;
    begin_fill(f, &l->r);
}

static void end_lending(struct agent_fixture *f, int64_t generation)
{
    struct dc_err err = {0};
    Decant__V1alpha1__FillStatus *s = call_cancel(f, "fill-1", generation, &err);

    if (!s)
        fail_msg("%s", err.msg);
    free_status(s);
    assert_int_equal(f->plugin.staged, 0);
}

typedef Decant__V1alpha1__ReadVolumeResponse answer;

static answer *read_at(struct dc_rpc_client *c, const char *fill, int64_t generation,
                       uint64_t offset, struct dc_err *err)
{
    Decant__V1alpha1__ReadVolumeRequest req = DECANT__V1ALPHA1__READ_VOLUME_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;

    req.fill_id = text(fill);
    req.generation = generation;
    req.offset = offset;
    (void)dc_rpc_call(c, &decant__v1alpha1__volumes__descriptor, "ReadVolume", &req.base, 10000,
                      &reply, NULL, err);
    return (answer *)reply;
}

static void refused(struct agent_fixture *f, const char *fill, int64_t generation,
                    uint64_t offset, enum dc_err_kind kind)
{
    struct dc_err err = {0};

    assert_null(read_at(f->client, fill, generation, offset, &err));
    if (err.kind != kind)
        fail_msg("%s %d at %d: %s", fill, (int)generation, (int)offset, err.msg);
}

/* --- End to end --- */

static void fill_from(struct agent_fixture *to, struct agent_fixture *from, int64_t generation,
                      const char *reason)
{
    Decant__V1alpha1__RemoteSource remote = DECANT__V1ALPHA1__REMOTE_SOURCE__INIT;
    struct fill_request r;

    fill_request(&r, "fill-1", generation, false, "");
    r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_REMOTE;
    r.source.remote = &remote;
    remote.endpoint = from->endpoint;
    remote.mode = DECANT__V1ALPHA1__VOLUME_MODE__BLOCK;
    begin_fill(to, &r);
    expect_end(to, "fill-1", reason);
}

TEST(volume_is_copied_between_agents)
{
    struct agent_fixture from, to;
    struct lending l;
    struct stat got;

    agent_setup(&from);
    agent_setup(&to);
    make_disk(&from);
    agent_start(&from);
    agent_start(&to);
    lend(&from, &l, 1);
    fill_from(&to, &from, 1, NULL);
    wait_phase(&from, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    end_lending(&from, 1);
    assert_int_equal(stat(to.plugin.kept, &got), 0);
    assert_true(got.st_blocks * 512 < HOLE_END);
    assert_true(t_same(to.plugin.kept, image, SIZE, (size_t)got.st_size));
    agent_teardown(&from);
    agent_teardown(&to);
}

/* Relays one connection, at 10 kB/s for the first 12 s. */
struct slow_link {
    int listener;
    struct sockaddr_un to;
};

static void *run_slow_link(void *arg)
{
    const struct slow_link *link = arg;
    dc_autoclose int client = accept4(link->listener, NULL, NULL, SOCK_CLOEXEC);
    dc_autoclose int server = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct pollfd ends[] = {{client, POLLIN, 0}, {server, POLLIN, 0}};
    const uint64_t fast_ms = dc_clock_ms() + 12000;
    char bytes[1000];

    if (connect(server, (const struct sockaddr *)&link->to, sizeof link->to) != 0)
        return NULL;
    while (poll(ends, 2, -1) > 0) {
        const size_t from = ends[0].revents ? 0 : 1;
        const ssize_t n = read(ends[from].fd, bytes, sizeof bytes);

        if (n <= 0 || send(ends[1 - from].fd, bytes, (size_t)n, MSG_NOSIGNAL) != n)
            break;
        if (dc_clock_ms() < fast_ms)
            nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
    }
    return NULL;
}

/* It does so only if it was started for that, and then populates nothing. */
TEST(worker_serves_its_volume_as_a_clone_source)
{
    struct agent_fixture from, to;
    char dir[96], disk[112];
    struct dc_err err = {0};
    struct fill_request r;
    struct lending l;
    struct stat got;

    agent_setup(&from);
    agent_setup(&to);
    make_disk(&from);
    snprintf(dir, sizeof dir, "%s/source", from.dir);
    snprintf(disk, sizeof disk, "%s/disk.img", dir);
    assert_int_equal(mkdir(dir, 0755), 0);
    assert_int_equal(rename(from.plugin.kept, disk), 0);
    from.local = dir;
    from.local_lends = true;
    agent_start(&from);
    agent_start(&to);
    fill_request(&r, "fill-1", 1, false, "http://127.0.0.1:1/x");
    assert_null(call_start(&from, &r, &err));
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    lend(&from, &l, 1);
    fill_from(&to, &from, 1, NULL);
    end_lending(&from, 1);
    assert_int_equal(stat(to.plugin.kept, &got), 0);
    assert_true(t_same(to.plugin.kept, image, SIZE, (size_t)got.st_size));
    agent_teardown(&from);
    agent_teardown(&to);
}

TEST(unknown_source_is_reported_as_an_agent_restart)
{
    struct agent_fixture from, to;

    agent_setup(&from);
    agent_setup(&to);
    agent_start(&from);
    agent_start(&to);
    fill_from(&to, &from, 1, "AgentRestarted");
    agent_teardown(&from);
    agent_teardown(&to);
}

/* --- Requests --- */

TEST(reads_return_data_or_the_reason_for_refusal)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    struct lending l;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    lend(&f, &l, 2);
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    answer *a = read_at(f.client, "fill-1", 2, 0, &err);
    assert_non_null(a);
    assert_true(a->ready && !a->last && a->zeros == 0);
    assert_int_equal(a->total, SIZE);
    assert_int_equal(a->data.len, DC_READ_VOLUME_MAX);
    protobuf_c_message_free_unpacked(&a->base, NULL);
    a = read_at(f.client, "fill-1", 2, 1 << 20, &err); /* in the hole */
    assert_non_null(a);
    assert_int_equal(a->zeros, HOLE_END - (1 << 20));
    assert_true(a->last);
    assert_int_equal(a->data.len, SIZE - HOLE_END);
    protobuf_c_message_free_unpacked(&a->base, NULL);
    a = read_at(f.client, "fill-1", 2, SIZE, &err);
    assert_non_null(a);
    assert_true(a->last && a->data.len == 0);
    protobuf_c_message_free_unpacked(&a->base, NULL);

    refused(&f, "fill-1", 2, SIZE + 1, DC_BAD_INPUT);
    refused(&f, "fill-1", 2, UINT64_MAX, DC_BAD_INPUT);
    refused(&f, "fill-1", 1, 0, DC_FENCED);
    refused(&f, "fill-1", 3, 0, DC_FENCED);
    refused(&f, "fill-2", 2, 0, DC_RESTARTED);
    refused(&f, "../fill-1", 2, 0, DC_BAD_INPUT);
    refused(&f, "fill-1", 0, 0, DC_BAD_INPUT);
    end_lending(&f, 2);
    refused(&f, "fill-1", 2, 0, DC_RESTARTED);
    assert_int_equal(call_release(&f, "fill-1"), DC_OK);
    agent_teardown(&f);
}

struct follower {
    struct agent_fixture *f;
    pthread_t thread;
    answer *got;
};

static void *ask_next(void *arg)
{
    Decant__V1alpha1__ReadVolumeRequest req = DECANT__V1ALPHA1__READ_VOLUME_REQUEST__INIT;
    struct follower *one = arg;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    req.fill_id = text("fill-1");
    req.generation = 1;
    req.follows = true;
    (void)dc_rpc_call(one->f->client, &decant__v1alpha1__volumes__descriptor, "ReadVolume",
                      &req.base, 60000, &reply, NULL, &err);
    one->got = (answer *)reply;
    return NULL;
}

/* The reader is told to retry while the driver attaches, and gets the error if that fails. */
TEST(reader_waits_while_the_source_is_attached)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    struct lending l;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    f.plugin.hang_stage = true;
    lend(&f, &l, 1);
    answer *a = read_at(f.client, "fill-1", 1, 0, &err);
    assert_non_null(a);
    assert_false(a->ready);
    protobuf_c_message_free_unpacked(&a->base, NULL);
    f.plugin.fail_stage = 1;
    f.plugin.hang_stage = false;
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__FAILED);
    refused(&f, "fill-1", 1, 0, DC_DEVICE); /* a retry may succeed */
    end_lending(&f, 1);
    agent_teardown(&f);
}

/* An ordinary fill cannot be read, and a source cannot be populated. */
TEST(invalid_requests_are_refused)
{
    struct agent_fixture f;
    struct dc_err err = {0};
    struct lending l;

    agent_setup(&f);
    f.plugin.hang_stage = true;
    agent_start(&f);
    fill_request(&l.r, "fill-1", 1, false, "http://127.0.0.1:1/x");
    begin_fill(&f, &l.r);
    refused(&f, "fill-1", 1, 0, DC_RESTARTED);
    f.plugin.hang_stage = false;
    end_lending(&f, 1);

    decant__v1alpha1__lend__init(&l.lend);
    l.r.msg.fill_id = text("fill-2");
    l.r.msg.lend = &l.lend;
    assert_null(call_start(&f, &l.r, &err));
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "lend: expected source.volume"));
    agent_teardown(&f);
}

/* --- Certificates --- */

static void certified(struct dc_rpc_client *c, enum dc_err_kind read, enum dc_err_kind list)
{
    Decant__V1alpha1__ListFillsRequest req = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0}, other = {0};

    assert_null(read_at(c, "fill-1", 2, 0, &err));
    assert_int_equal(err.kind, read);
    (void)dc_rpc_call(c, &decant__v1alpha1__fills__descriptor, "ListFills", &req.base, 10000,
                      &reply, NULL, &other);
    assert_int_equal(other.kind, list);
    if (reply)
        protobuf_c_message_free_unpacked(reply, NULL);
}

/* A certificate is for one fill and generation, for reading, and for nothing else. */
TEST(copy_certificate_permits_only_reading_its_source)
{
    static const struct {
        const char *cn;
        enum dc_err_kind read, list;
    } cases[] = {
        /* Authorised, but no source is being served. */
        {"decant-copy-fill-1-2", DC_RESTARTED, DC_DENIED},
        {"decant-copy-fill-1-1", DC_DENIED, DC_DENIED},
        {"decant-copy-fill-1-22", DC_DENIED, DC_DENIED},
        {"decant-copy-fill-2-2", DC_DENIED, DC_DENIED},
        {"decant-copy-", DC_DENIED, DC_DENIED},
        {"decant-node", DC_DENIED, DC_DENIED},
        {"decant-gateway", DC_DENIED, DC_DENIED},
        {"decant-controller", DC_DENIED, DC_OK},
    };
    struct authority *ca = authority_new("ca");
    const struct authority *const trusted[] = {ca, NULL};
    const struct cert node = {.cn = "decant-node", .dns = "decant-node", .until_s = 3600};
    char ours[96], theirs[96], target[32];
    struct agent_fixture f;
    struct dc_err err = {0};

    agent_setup(&f);
    snprintf(ours, sizeof ours, "%s/ours", f.dir);
    snprintf(theirs, sizeof theirs, "%s/theirs", f.dir);
    assert_int_equal(mkdir(ours, 0700), 0);
    assert_int_equal(mkdir(theirs, 0700), 0);
    cert_write(theirs, &node, ca, trusted);
    const struct dc_agent_config config = {.node_name = "node-1",
                                           .endpoint = "127.0.0.1:0",
                                           .tls_dir = theirs,
                                           .kubelet_dir = f.kubelet,
                                           .state_dir = f.state,
                                           .confinement_off = true};
    assert_int_equal(dc_agent_start(&config, &f.agent, &err), 0);
    snprintf(target, sizeof target, "127.0.0.1:%d", dc_agent_port(f.agent));
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        const struct cert reader = {.cn = cases[i].cn, .until_s = 3600, .usage = "clientAuth"};
        const struct dc_rpc_tls tls = {.dir = ours, .peer_name = "decant-node"};
        struct dc_rpc_client *c = NULL;

        cert_write(ours, &reader, ca, trusted);
        assert_int_equal(dc_rpc_client_new(target, &tls, &c, &err), 0);
        certified(c, cases[i].read, cases[i].list);
        dc_rpc_client_free(c);
    }
    agent_teardown(&f);
    authority_free(ca);
}

/* Calls that overlap get each byte once, and those beyond the end get nothing. */
TEST(overlapping_reads_get_each_byte_once)
{
    struct follower all[6];
    struct agent_fixture f;
    struct dc_err err = {0};
    struct lending l;

    agent_setup(&f);
    make_disk(&f);
    agent_start(&f);
    lend(&f, &l, 1);
    wait_phase(&f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    answer *a = read_at(f.client, "fill-1", 1, 0, &err);
    assert_true(a && a->can_follow);
    uint64_t bytes = a->zeros + a->data.len;
    protobuf_c_message_free_unpacked(&a->base, NULL);
    for (size_t i = 0; i < DC_LEN(all); i++) {
        all[i] = (struct follower){.f = &f};
        assert_int_equal(pthread_create(&all[i].thread, NULL, ask_next, &all[i]), 0);
    }
    for (size_t i = 0; i < DC_LEN(all); i++) {
        assert_int_equal(pthread_join(all[i].thread, NULL), 0);
        a = all[i].got;
        assert_non_null(a);
        assert_true(a->offset >= DC_READ_VOLUME_MAX);
        assert_int_equal(a->last, a->offset + a->zeros + a->data.len == SIZE);
        if (a->data.len > 0)
            assert_memory_equal(a->data.data, image + a->offset + a->zeros, a->data.len);
        bytes += a->zeros + a->data.len;
        protobuf_c_message_free_unpacked(&a->base, NULL);
    }
    assert_int_equal(bytes, SIZE);
    end_lending(&f, 1);
    agent_teardown(&f);
}

TEST(copy_succeeds_over_a_slow_link)
{
    dc_autoclose int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct slow_link link = {listener, {.sun_family = AF_UNIX}};
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    struct agent_fixture from, to, relay;
    struct lending l;
    pthread_t thread;

    agent_setup(&from);
    agent_setup(&to);
    make_disk(&from);
    agent_start(&from);
    agent_start(&to);
    snprintf(link.to.sun_path, sizeof link.to.sun_path, "%s/agent.sock", from.dir);
    snprintf(at.sun_path, sizeof at.sun_path, "%s/slow.sock", from.dir);
    snprintf(relay.endpoint, sizeof relay.endpoint, "unix://%s", at.sun_path);
    assert_int_equal(bind(listener, (const struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(pthread_create(&thread, NULL, run_slow_link, &link), 0);
    lend(&from, &l, 1);
    fill_from(&to, &relay, 1, NULL);
    end_lending(&from, 1);
    agent_teardown(&from);
    agent_teardown(&to);
    pthread_join(thread, NULL);
}

static int group_setup(void **state)
{
    (void)state;
    dc_rpc_init();
    return 0;
}

static int group_teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    return 0;
}

int main(void)
{
    return t_run_tests(group_setup, group_teardown);
}
