// SPDX-License-Identifier: Apache-2.0
/* test_rpc.c - server and client over a unix socket. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/time/clock.h"
#include "decant/err.h"
#include "lib/test.h"
#include "proto/csi.pb-c.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc.h"
#include "rpc/rpc_client.h"
#include "rpc_fixture.h"

static struct dc_rpc_client *client_of(const struct rpc_fixture *f)
{
    struct dc_rpc_client *client = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_rpc_client_new(f->endpoint, NULL, &client, &err), 0);
    return client;
}

static void must_start(struct rpc_fixture *f, unsigned workers, unsigned queue)
{
    struct dc_err err = {0};

    if (fixture_start(f, workers, queue, NULL, &err) != 0)
        fail_msg("%s", err.msg);
}

TEST(calls_succeed_over_a_private_socket)
{
    struct rpc_fixture f;
    struct dc_err err = {0};
    struct stat st;

    must_start(&f, 2, 2);
    struct dc_rpc_client *client = client_of(&f);
    for (int i = 0; i < 20; i++)
        assert_int_equal(call_info(client, &err), 0);
    assert_int_equal(stat(f.endpoint + strlen("unix://"), &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(error_kind_message_and_reason_reach_the_client)
{
    static const struct {
        enum dc_err_kind sent;
        int status;
        const char *reason;
    } cases[] = {
        {DC_BAD_INPUT, 3, "InvalidSource"},
        {DC_NOT_FOUND, 5, "SourceNotFound"},
        {DC_FENCED, 9, "Fenced"},
        {DC_PRECONDITION, 9, "NotPossibleNow"},
        {DC_NO_SPACE, 11, "VolumeTooSmall"},
        {DC_INTERNAL, 13, "InternalError"},
        {DC_DEVICE, 13, "DeviceError"},
        {DC_REMOTE, 14, "SourceUnreachable"},
        {DC_UNAVAILABLE, 14, "Unavailable"},
        {DC_BUSY, 10, "Busy"},
        {DC_CHANGED, 10, "SourceChanged"},
        {DC_CANCELLED, 1, "Cancelled"},
    };
    struct rpc_fixture f;

    must_start(&f, 1, 2);
    struct dc_rpc_client *client = client_of(&f);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        Decant__V1alpha1__ReleaseFillRequest req = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;
        ProtobufCMessage *reply = NULL;
        struct dc_err err = {0};
        struct dc_rpc_status status;
        char text[128];

        req.fill_id = (char *)(uintptr_t)dc_err_reason(cases[i].sent);
        /* The line break is sent as it is, and shown escaped. */
        snprintf(text, sizeof text, "as asked: 100 %% \xc3\xa4\\n%s", req.fill_id);
        assert_int_equal(dc_rpc_call_status(client, &decant__v1alpha1__fills__descriptor,
                                            "ReleaseFill", &req.base, 5000, &reply, &status,
                                            &err),
                         -1);
        assert_int_equal(err.kind, cases[i].sent);
        assert_int_equal(status.code, cases[i].status);
        assert_string_equal(status.reason, cases[i].reason);
        assert_string_equal(err.msg, text);
        assert_null(reply);
    }
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(every_streamed_message_arrives)
{
    struct rpc_fixture f;
    struct outcome o = {0};

    must_start(&f, 1, 2);
    f.messages = 500;
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *call = async_watch(client, &o);
    assert_non_null(call);
    assert_true(wait_for(&o.done, 1));
    assert_int_equal(o.err.kind, DC_OK);
    assert_int_equal(o.messages, 500);
    dc_rpc_async_cancel(call); /* after done(): allowed, does nothing */
    dc_rpc_client_free(client);
    dc_rpc_async_free(call);
    fixture_stop(&f, 1000);
}

TEST(cancellation_reaches_the_handlers)
{
    struct rpc_fixture f;
    struct outcome stream = {0}, unary = {0};

    must_start(&f, 2, 2);
    f.messages = -1;
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *a = async_watch(client, &stream), *b = async_probe(client, 0, &unary);
    assert_true(wait_for(&f.entered, 2));
    assert_true(wait_for(&stream.messages, 10));
    dc_rpc_async_cancel(a);
    dc_rpc_async_cancel(b);
    assert_true(wait_for(&stream.done, 1) && wait_for(&unary.done, 1));
    assert_int_equal(stream.err.kind, DC_CANCELLED);
    assert_int_equal(unary.err.kind, DC_CANCELLED);
    assert_true(wait_for(&f.gone, 2));
    dc_rpc_async_free(a);
    dc_rpc_async_free(b);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

/* Freeing the client ends its calls: done() first, and the server's handlers notice. */
TEST(freeing_the_client_ends_its_calls)
{
    struct rpc_fixture f;
    struct outcome o = {0};

    must_start(&f, 1, 2);
    f.messages = -1;
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *call = async_watch(client, &o);
    assert_true(wait_for(&o.messages, 1));
    dc_rpc_client_free(client);
    assert_int_equal(o.done, 1);
    assert_int_equal(o.err.kind, DC_CANCELLED);
    dc_rpc_async_free(call);
    assert_true(wait_for(&f.gone, 1));
    fixture_stop(&f, 1000);
}

TEST(deadline_ends_both_sides)
{
    struct rpc_fixture f;
    struct dc_err err = {0};
    struct outcome o = {0};

    must_start(&f, 2, 2);
    struct dc_rpc_client *client = client_of(&f);
    assert_int_equal(call_info(client, &err), 0); /* the connection stands */
    assert_int_equal(call_probe(client, 1000, &err), -1);
    assert_int_equal(err.kind, DC_TIMEOUT);
    struct dc_rpc_async *call = async_probe(client, 1000, &o);
    assert_true(wait_for(&o.done, 1));
    assert_int_equal(o.err.kind, DC_TIMEOUT);
    assert_int_equal(dc_rpc_async_status(call)->code, 4);
    assert_true(wait_for(&f.gone, 2));
    dc_rpc_async_free(call);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(missing_server_is_unavailable)
{
    struct rpc_fixture f = {.endpoint = "unix:///tmp/decant-nobody-here.sock"};
    struct dc_err err = {0};

    struct dc_rpc_client *client = client_of(&f);
    assert_int_equal(call_info(client, &err), -1);
    assert_int_equal(err.kind, DC_UNAVAILABLE);
    dc_rpc_client_free(client);
}

/* The server has one handler and a queue of one, so the third call is refused. */
TEST(call_beyond_the_queue_is_refused)
{
    struct rpc_fixture f;
    struct outcome first = {0}, second = {0};
    struct dc_err err = {0};

    must_start(&f, 1, 1);
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *a = async_probe(client, 0, &first);
    assert_true(wait_for(&f.entered, 1));
    struct dc_rpc_async *b = async_probe(client, 0, &second);
    /* The second is queued when a third of the same connection is refused. */
    assert_int_equal(call_probe(client, 5000, &err), -1);
    assert_int_equal(err.kind, DC_UNAVAILABLE);
    assert_non_null(strstr(err.msg, "too many concurrent calls"));
    dc_err_clear(&err);
    assert_int_equal(call_info(client, &err), 0); /* a quick one needs no thread of its own */
    f.gate = true;
    assert_true(wait_for(&first.done, 1) && wait_for(&second.done, 1));
    assert_int_equal(first.err.kind, DC_OK);
    assert_int_equal(second.err.kind, DC_OK);
    dc_rpc_async_free(a);
    dc_rpc_async_free(b);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(unknown_method_is_unsupported)
{
    struct rpc_fixture f;
    Csi__V1__NodeGetInfoRequest info = CSI__V1__NODE_GET_INFO_REQUEST__INIT;
    Csi__V1__GetPluginCapabilitiesRequest caps = CSI__V1__GET_PLUGIN_CAPABILITIES_REQUEST__INIT;
    const struct {
        const ProtobufCServiceDescriptor *service;
        const char *method;
        const ProtobufCMessage *req;
        int status;
    } cases[] = {
        {&csi__v1__node__descriptor, "NodeGetInfo", &info.base, 12},
        {&csi__v1__identity__descriptor, "GetPluginCapabilities", &caps.base, 12},
        {&csi__v1__identity__descriptor, "NoSuchMethod", &caps.base, 12},
    };

    must_start(&f, 1, 2);
    struct dc_rpc_client *client = client_of(&f);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct dc_err err = {0};
        ProtobufCMessage *reply;
        int status;

        assert_int_equal(dc_rpc_call(client, cases[i].service, cases[i].method, cases[i].req,
                                     5000, &reply, &status, &err),
                         -1);
        assert_int_equal(err.kind, DC_UNSUPPORTED);
        assert_int_equal(status, cases[i].status);
    }
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

static int send_driver(struct dc_rpc_client *client, ProtobufCMessage *req, struct dc_err *err)
{
    ProtobufCMessage *reply;

    return dc_rpc_call(client, &decant__v1alpha1__fills__descriptor, "ReleaseFill", req, 5000,
                       &reply, NULL, err);
}

/*
 * Our client refuses to send what our server would reject, so each side is tested separately.
 */
TEST(client_refuses_to_send_an_invalid_request)
{
    Decant__V1alpha1__ReleaseFillRequest req = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;
    struct rpc_fixture f;
    struct dc_err bad = {0}, big = {0};
    char *large = calloc(1, DC_RPC_MAX_MESSAGE + 1);

    assert_non_null(large);
    memset(large, 'x', DC_RPC_MAX_MESSAGE);
    must_start(&f, 1, 2);
    struct dc_rpc_client *client = client_of(&f);
    req.fill_id = (char *)(uintptr_t) "a\xff";
    assert_int_equal(send_driver(client, &req.base, &bad), -1);
    assert_int_equal(bad.kind, DC_BAD_INPUT);
    assert_non_null(strstr(bad.msg, "fill_id"));
    req.fill_id = large;
    assert_int_equal(send_driver(client, &req.base, &big), -1);
    assert_int_equal(big.kind, DC_INTERNAL);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
    free(large);
}

/* A reply with bad text fails the call on the server, with the field's name. */
TEST(server_refuses_to_send_an_invalid_reply)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    struct rpc_fixture f;
    struct dc_err err = {0};
    ProtobufCMessage *reply;

    must_start(&f, 1, 2);
    struct dc_rpc_client *client = client_of(&f);
    assert_int_equal(dc_rpc_call(client, &decant__v1alpha1__fills__descriptor, "ProbeSource",
                                 &req.base, 5000, &reply, NULL, &err),
                     -1);
    assert_non_null(strstr(err.msg, "format is not UTF-8"));
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(stop_lets_calls_finish)
{
    struct rpc_fixture f;
    struct outcome o = {0};

    must_start(&f, 1, 2);
    f.messages = 2000;
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *call = async_watch(client, &o);
    assert_true(wait_for(&f.entered, 1));
    fixture_stop(&f, 5000);
    assert_true(wait_for(&o.done, 1));
    assert_int_equal(o.err.kind, DC_OK);
    assert_int_equal(o.messages, 2000);
    dc_rpc_async_free(call);
    dc_rpc_client_free(client);
}

/* Neither a client that calls nothing now nor one that never said a word holds up the end. */
TEST(stop_does_not_wait_for_idle_clients)
{
    struct sockaddr_un addr = {.sun_family = AF_UNIX};
    struct rpc_fixture f;
    struct outcome o = {0};
    struct dc_err err = {0};

    must_start(&f, 1, 2);
    struct dc_rpc_client *blocking = client_of(&f), *watching = client_of(&f);
    assert_int_equal(call_info(blocking, &err), 0);
    f.gate = true;
    struct dc_rpc_async *call = async_probe(watching, 0, &o);
    assert_true(wait_for(&o.done, 1));
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    snprintf(addr.sun_path, sizeof addr.sun_path, "%s/s.sock", f.dir);
    assert_int_equal(connect(fd, (struct sockaddr *)&addr, sizeof addr), 0);

    uint64_t begin = dc_clock_ns();
    fixture_stop(&f, 10000);
    assert_true(dc_clock_ns() - begin < 9 * DC_NS_PER_S);
    close(fd);
    dc_rpc_async_free(call);
    dc_rpc_client_free(blocking);
    dc_rpc_client_free(watching);
}

TEST(stop_cancels_calls_after_its_timeout)
{
    struct rpc_fixture f;
    struct outcome run = {0}, wait = {0};
    uint64_t begin = dc_clock_ns();

    must_start(&f, 1, 1);
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *a = async_probe(client, 0, &run);
    assert_true(wait_for(&f.entered, 1));
    struct dc_rpc_async *b = async_probe(client, 0, &wait);
    fixture_stop(&f, 50);
    assert_true(dc_clock_ns() - begin < 20 * DC_NS_PER_S);
    assert_true(wait_for(&run.done, 1) && wait_for(&wait.done, 1));
    assert_int_not_equal(run.err.kind, DC_OK);
    assert_int_not_equal(wait.err.kind, DC_OK);
    assert_int_equal(f.gone, 1);
    dc_rpc_async_free(a);
    dc_rpc_async_free(b);
    dc_rpc_client_free(client);
}

static int setup(void **state)
{
    (void)state;
    dc_rpc_init();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    return 0;
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
