// SPDX-License-Identifier: Apache-2.0
/* test_rpc_raw.c - a peer that sends what our own client would not. */
#include <stdlib.h>
#include <string.h>

#include <grpc/compression.h>
#include <pthread.h>
#include <stdio.h>

#include "lib/test.h"
#include "proto/csi.pb-c.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc_priv.h"
#include "rpc_fixture.h"

struct answer {
    int status;
    char text[256];
};

/* One call with these bytes for a message; gzip makes the library compress them. */
static struct answer raw_call(const char *target, const void *bytes, size_t len, bool gzip)
{
    grpc_channel_credentials *creds = grpc_insecure_credentials_create();
    grpc_channel *channel = grpc_channel_create(target, creds, NULL);
    grpc_completion_queue *cq = grpc_completion_queue_create_for_pluck(NULL);
    grpc_slice method = dc_rpc_slice("/decant.v1alpha1.Fills/ReleaseFill");
    grpc_call *call = grpc_channel_create_call(channel, NULL, GRPC_PROPAGATE_DEFAULTS, cq,
                                               method, NULL, dc_rpc_deadline(5000), NULL);
    grpc_slice slice = grpc_slice_from_copied_buffer(bytes, len);
    grpc_byte_buffer *out = grpc_raw_byte_buffer_create(&slice, 1), *in = NULL;
    grpc_metadata_array initial, trailing;
    grpc_status_code status = GRPC_STATUS_OK;
    grpc_slice text = grpc_empty_slice();
    struct answer a = {0};
    struct dc_rpc_tag tag = {0};

    grpc_metadata_array_init(&initial);
    grpc_metadata_array_init(&trailing);
    grpc_metadata encoding = {
        .key = grpc_slice_from_static_string(GRPC_COMPRESSION_REQUEST_ALGORITHM_MD_KEY),
        .value = grpc_slice_from_static_string("gzip")};
    grpc_op ops[] = {
        {.op = GRPC_OP_SEND_INITIAL_METADATA,
         .data.send_initial_metadata = {.count = gzip, .metadata = &encoding}},
        {.op = GRPC_OP_SEND_MESSAGE, .data.send_message.send_message = out},
        {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT},
        {.op = GRPC_OP_RECV_INITIAL_METADATA,
         .data.recv_initial_metadata.recv_initial_metadata = &initial},
        {.op = GRPC_OP_RECV_MESSAGE, .data.recv_message.recv_message = &in},
        {.op = GRPC_OP_RECV_STATUS_ON_CLIENT,
         .data.recv_status_on_client = {&trailing, &status, &text, NULL}},
    };
    dc_rpc_start_batch(call, ops, 6, &tag);
    grpc_completion_queue_pluck(cq, &tag, gpr_inf_future(GPR_CLOCK_REALTIME), NULL);
    a.status = (int)status;
    memcpy(a.text, GRPC_SLICE_START_PTR(text),
           GRPC_SLICE_LENGTH(text) < 255 ? GRPC_SLICE_LENGTH(text) : 255);

    grpc_call_unref(call);
    grpc_slice_unref(method);
    grpc_slice_unref(slice);
    grpc_slice_unref(text);
    grpc_byte_buffer_destroy(out);
    if (in)
        grpc_byte_buffer_destroy(in);
    grpc_metadata_array_destroy(&initial);
    grpc_metadata_array_destroy(&trailing);
    grpc_completion_queue_shutdown(cq);
    grpc_completion_queue_pluck(cq, NULL, gpr_inf_future(GPR_CLOCK_REALTIME), NULL);
    grpc_completion_queue_destroy(cq);
    grpc_channel_destroy(channel);
    grpc_channel_credentials_release(creds);
    return a;
}

TEST(malformed_requests_are_refused)
{
    static char large[DC_RPC_MAX_MESSAGE + 64];
    const struct {
        const char *bytes;
        size_t len;
        int status;
        const char *text;
    } cases[] = {
        {"\x0a\x02"
         "a\xff",
         4, 3, "fill_id is not UTF-8"},
        {"\x0a\x02"
         "a\0",
         4, 3, "fill_id is not UTF-8"},
        {"\x0a\x20"
         "a",
         3, 3, "not well-formed"},
        {"\x08\x01", 2, 3, "cannot be unpacked"}, /* a number where a string should be */
        {large, sizeof large, 8, "larger than max"},
        {"\x0a\x08NotFound", 10, 13, "as asked"}, /* and what is well-formed arrives */
    };
    struct rpc_fixture f;
    struct dc_err err = {0};

    assert_int_equal(fixture_start(&f, 1, 1, NULL, &err), 0);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct answer a = raw_call(f.endpoint, cases[i].bytes, cases[i].len, false);

        assert_int_equal(a.status, cases[i].status);
        assert_non_null(strstr(a.text, cases[i].text));
    }
    fixture_stop(&f, 1000);
}

TEST(request_size_limit_can_be_raised)
{
    static char large[DC_RPC_MAX_MESSAGE + 64];
    const struct dc_rpc_server_config settings = {
        .workers = 1, .queue = 1, .max_request = 2 * DC_RPC_MAX_MESSAGE};
    struct rpc_fixture f;
    struct dc_err err = {0};

    assert_int_equal(fixture_with(&f, &settings, &err), 0);
    struct answer a = raw_call(f.endpoint, large, sizeof large, false);
    assert_non_null(strstr(a.text, "not well-formed")); /* it was read */
    fixture_stop(&f, 1000);
}

/*
 * A few kilobytes could expand to a gigabyte, and gRPC decompresses before it checks the size.
 */
TEST(compressed_requests_are_refused)
{
    static char zeros[DC_RPC_MAX_MESSAGE / 2];
    struct rpc_fixture f;
    struct dc_err err = {0};

    assert_int_equal(fixture_start(&f, 1, 1, NULL, &err), 0);
    struct answer a = raw_call(f.endpoint, zeros, sizeof zeros, true);
    assert_int_equal(a.status, 12);
    assert_non_null(strstr(a.text, "disabled"));
    fixture_stop(&f, 1000);
}

/* What a foreign server answers its one call with. */
struct script {
    const char *bytes;
    size_t len;
    int status;
    const char *details; /* of n_details bytes; NULL: none */
    size_t n_details;
};

struct foreign {
    char dir[64], endpoint[96];
    const struct script *script;
    grpc_server *server;
    grpc_completion_queue *cq;
    pthread_t thread;
};

static void *foreign_main(void *arg)
{
    struct foreign *x = arg;
    const struct script *s = x->script;
    const gpr_timespec never = gpr_inf_future(GPR_CLOCK_REALTIME);
    grpc_call_details details;
    grpc_metadata_array metadata;
    grpc_call *call = NULL;
    grpc_byte_buffer *in = NULL, *out = NULL;
    struct dc_rpc_tag tag = {0};
    int cancelled = 0;

    grpc_call_details_init(&details);
    grpc_metadata_array_init(&metadata);
    grpc_server_request_call(x->server, &call, &details, &metadata, x->cq, x->cq, &tag);
    grpc_completion_queue_next(x->cq, never, NULL);
    grpc_slice slice = grpc_slice_from_copied_buffer(s->bytes, s->len);
    grpc_slice text = dc_rpc_slice("foreign");
    grpc_metadata trailing = {
        .key = dc_rpc_slice(DC_RPC_DETAILS_KEY),
        .value = grpc_slice_from_copied_buffer(s->details ? s->details : "", s->n_details)};
    out = grpc_raw_byte_buffer_create(&slice, 1);
    grpc_op ops[] = {
        {.op = GRPC_OP_RECV_MESSAGE, .data.recv_message.recv_message = &in},
        {.op = GRPC_OP_SEND_INITIAL_METADATA},
        {.op = GRPC_OP_SEND_MESSAGE, .data.send_message.send_message = out},
        {.op = GRPC_OP_SEND_STATUS_FROM_SERVER,
         .data.send_status_from_server = {.trailing_metadata_count = s->details != NULL,
                                          .trailing_metadata = &trailing,
                                          .status = (grpc_status_code)s->status,
                                          .status_details = &text}},
        {.op = GRPC_OP_RECV_CLOSE_ON_SERVER, .data.recv_close_on_server.cancelled = &cancelled},
    };
    /* Current versions of gRPC refuse a batch that receives a message and sends the status. */
    dc_rpc_start_batch(call, ops, 1, &tag);
    grpc_completion_queue_next(x->cq, never, NULL);
    dc_rpc_start_batch(call, ops + 1, 4, &tag);
    grpc_completion_queue_next(x->cq, never, NULL);
    grpc_call_unref(call);
    grpc_byte_buffer_destroy(out);
    if (in)
        grpc_byte_buffer_destroy(in);
    grpc_slice_unref(slice);
    grpc_slice_unref(text);
    grpc_slice_unref(trailing.key);
    grpc_slice_unref(trailing.value);
    grpc_call_details_destroy(&details);
    grpc_metadata_array_destroy(&metadata);
    return NULL;
}

static void foreign_start(struct foreign *x, const struct script *script)
{
    grpc_server_credentials *creds = grpc_insecure_server_credentials_create();

    *x = (struct foreign){.dir = "/tmp/decant-rpc.XXXXXX", .script = script};
    assert_non_null(mkdtemp(x->dir));
    snprintf(x->endpoint, sizeof x->endpoint, "unix://%s/s.sock", x->dir);
    x->server = grpc_server_create(NULL, NULL);
    x->cq = grpc_completion_queue_create_for_next(NULL);
    grpc_server_register_completion_queue(x->server, x->cq, NULL);
    assert_int_not_equal(grpc_server_add_http2_port(x->server, x->endpoint, creds), 0);
    grpc_server_credentials_release(creds);
    grpc_server_start(x->server);
    assert_int_equal(pthread_create(&x->thread, NULL, foreign_main, x), 0);
}

static void foreign_stop(struct foreign *x)
{
    const gpr_timespec never = gpr_inf_future(GPR_CLOCK_REALTIME);

    pthread_join(x->thread, NULL);
    grpc_server_shutdown_and_notify(x->server, x->cq, x);
    grpc_server_cancel_all_calls(x->server);
    grpc_completion_queue_next(x->cq, never, NULL);
    grpc_completion_queue_shutdown(x->cq);
    grpc_completion_queue_next(x->cq, never, NULL);
    grpc_server_destroy(x->server);
    grpc_completion_queue_destroy(x->cq);
    remove_tree(x->dir);
}

TEST(responses_of_other_servers_are_interpreted)
{
    static char large[DC_RPC_MAX_MESSAGE + 64];
    static const char info[] = "\x1a\x23\x0a\x16x/google.rpc.ErrorInfo\x12\x09\x0a\x04LATE"
                               "\x12\x01"
                               "d";
    const struct {
        const char *name;
        struct script script;
        enum dc_err_kind kind;
        const char *text, *reason;
    } cases[] = {
        {"an empty response", {"", 0, 0, NULL, 0}, DC_OK, "", ""},
        {"a string that is not UTF-8",
         {"\x0a\x01\xff", 3, 0, NULL, 0},
         DC_BAD_INPUT,
         "name is not UTF-8",
         ""},
        {"a string with a NUL byte",
         {"\x0a\x02x\0", 4, 0, NULL, 0},
         DC_BAD_INPUT,
         "name is not UTF-8",
         ""},
        {"a truncated message",
         {"\x0a\x20x", 3, 0, NULL, 0},
         DC_BAD_INPUT,
         "not well-formed",
         ""},
        {"a message that is too large",
         {large, sizeof large, 0, NULL, 0},
         DC_EXHAUSTED,
         "larger than max",
         ""},
        {"an error with details",
         {"", 0, 9, info, sizeof info - 1},
         DC_FENCED,
         "foreign",
         "LATE"},
        {"invalid details are ignored", {"", 0, 9, "\x1a\xff", 2}, DC_FENCED, "foreign", ""},
        {"an unknown status code", {"", 0, 77, NULL, 0}, DC_INTERNAL, "foreign", ""},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        Csi__V1__GetPluginInfoRequest req = CSI__V1__GET_PLUGIN_INFO_REQUEST__INIT;
        struct foreign x;
        struct dc_rpc_client *client;
        struct dc_rpc_status status;
        struct dc_err err = {0};
        ProtobufCMessage *reply = NULL;

        print_message("%s\n", cases[i].name);
        foreign_start(&x, &cases[i].script);
        assert_int_equal(dc_rpc_client_new(x.endpoint, NULL, &client, &err), 0);
        (void)dc_rpc_call_status(client, &csi__v1__identity__descriptor, "GetPluginInfo",
                                 &req.base, 5000, &reply, &status, &err);
        if (err.kind != cases[i].kind || !strstr(err.msg, cases[i].text) ||
            strcmp(status.reason, cases[i].reason) != 0)
            fail_msg("%s: %s %s (%s)", cases[i].name, dc_err_name(err.kind), err.msg,
                     status.reason);
        if (reply)
            protobuf_c_message_free_unpacked(reply, NULL);
        dc_rpc_client_free(client);
        foreign_stop(&x);
    }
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
