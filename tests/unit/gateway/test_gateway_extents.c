// SPDX-License-Identifier: Apache-2.0
/* unit/gateway/test_gateway_extents.c - uploads that count their zeros instead of sending them. */
#include <endian.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "gateway_fixture.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "rpc/rpc.h"

#define TYPE     "-H 'Content-Type: application/vnd.decant.extents' "
#define CAPACITY ",\"capacity\":1073741824"

/* The request body, and the file that it expands to. */
struct body {
    FILE *records;
    int expanded;
    uint64_t first, end;
};

static struct body begin_body(uint64_t first)
{
    const struct body b = {fopen(stack_path("records"), "we"),
                           open(stack_path("expanded"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600),
                           first, first};

    assert_true(b.records && b.expanded >= 0);
    return b;
}

static void add_header(const struct body *b, uint64_t off, uint64_t zeros, uint64_t len)
{
    const uint64_t header[] = {htobe64(off), htobe64(zeros), htobe64(len)};

    assert_int_equal(fwrite(header, sizeof header, 1, b->records), 1);
}

static void add_record(struct body *b, uint64_t zeros, size_t len)
{
    dc_autofree unsigned char *data = malloc(len + 1);

    assert_non_null(data);
    for (size_t i = 0; i < len; i++)
        data[i] = (unsigned char)(1 + (b->end + i) % 251);
    add_header(b, b->end, zeros, len);
    assert_int_equal(fwrite(data, 1, len, b->records), len);
    assert_int_equal(pwrite(b->expanded, data, len, (off_t)(b->end + zeros)), len);
    b->end += zeros + len;
    assert_int_equal(ftruncate(b->expanded, (off_t)b->end), 0);
}

/* Sends the body as the range from `b->first` to `b->end`. */
static void send_body(struct stack *s, const struct body *b, uint64_t total, int status,
                      const char *what)
{
    char arguments[512];

    assert_int_equal(fclose(b->records), 0);
    assert_int_equal(close(b->expanded), 0);
    (void)snprintf(arguments, sizeof arguments,
                   "-X PATCH " TYPE "-H 'Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64
                   "' --data-binary @%s",
                   b->first, b->end - 1, total, stack_path("records"));
    stack_expect(s, arguments, UPLOAD_PATH, status, what);
}

static void assert_volume_matches(struct stack *s)
{
    char command[512];

    assert_true(stack_filled(s, ""));
    (void)snprintf(command, sizeof command,
                   "qemu-img compare -q -f raw -F raw %s/expanded %s/volume/disk.img",
                   stack_dir, stack_dir);
    assert_int_equal(t_run(command), 0);
}

TEST_WITH(extents_of_any_length_are_expanded_and_resume, stack_begin, stack_end)
{
    const uint64_t total = 280 * DC_MIB + 512;
    struct stack *s = *state;
    struct body b = begin_body(0);

    s->capacity = 300 * DC_MIB;
    stack_token_for(s, UPLOAD, "fill-1", 600, CAPACITY);
    stack_await(s, "");
    stack_expect(s, "", UPLOAD_PATH, 200, "\"extents\":true");
    add_record(&b, DC_MIB + 1, 0);
    add_record(&b, 7, 2 * DC_MIB + 3); /* More data than one call to the agent holds. */
    for (unsigned i = 0; i < 300; i++) /* More extents than one call holds. */
        add_record(&b, i % 50 == 0 ? 100000 : i, 1 + i % 7 * 1000);
    add_record(&b, 3 * DC_MIB, 0);
    send_body(s, &b, total, 202, "is expected next");

    /* A plain body may continue inside the zeros, and records after it. */
    char arguments[256];
    (void)snprintf(arguments, sizeof arguments,
                   "-T %s/zeros -H 'Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64 "'",
                   stack_dir, b.end, b.end + 2, total);
    t_write_file(stack_path("zeros"), "\0\0", 3);
    stack_expect(s, arguments, UPLOAD_PATH, 202, "is expected next");
    b = begin_body(b.end + 3);
    add_record(&b, 260 * DC_MIB, 5000); /* More zeros than the agent feeds in one step. */
    add_record(&b, total - b.end, 0);
    send_body(s, &b, total, 200, "is populated");
    assert_volume_matches(s);
}

/* The agent does not rely on the gateway's checks. */
static void check_agent_refuses_extents(struct stack *s, uint64_t *extents, size_t n)
{
    const struct dc_rpc_tls tls = {.dir = stack_path("gateway"), .peer_name = "decant-node"};
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    struct dc_rpc_client *client;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};
    char target[32];

    req.upload = stack_text(UPLOAD);
    req.sender = stack_text("test");
    req.offset = UINT64_MAX;
    req.total = DC_MIB;
    req.extents = extents;
    req.n_extents = n;
    (void)snprintf(target, sizeof target, "127.0.0.1:%d", s->node_port);
    assert_int_equal(dc_rpc_client_new(target, &tls, &client, &err), 0);
    assert_int_equal(dc_rpc_call(client, &decant__v1alpha1__uploads__descriptor, "PutUpload",
                                 &req.base, 10000, &reply, NULL, &err),
                     -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_rpc_client_free(client);
}

TEST_WITH(broken_records_are_refused, stack_begin, stack_end)
{
    static const struct {
        uint64_t off, zeros, len;
        const char *message;
    } rows[] = {
        {1, 5, 0, "but byte 0 is next"},
        {0, 0, 0, "is empty"},
        {0, DC_MIB + 1, 0, "exceeds the range"},
        {0, UINT64_MAX, 2, "exceeds the range"},
        {0, 2, UINT64_MAX, "exceeds the range"},
        {0, DC_MIB - 1, 0, "records end at byte 1048575"},
        {0, 5, 5, "records end at byte 5"},
    };
    struct stack *s = *state;
    struct body b = begin_body(0);

    stack_await(s, "");
    /* This token does not limit the zeros, because it lacks the volume's size. */
    stack_expect(s, "", UPLOAD_PATH, 200, "\"extents\":false");
    add_record(&b, DC_MIB, 0);
    send_body(s, &b, DC_MIB, 415, "with PUT");
    stack_token_for(s, UPLOAD, "fill-1", 600, CAPACITY);
    stack_expect(s, "-X PUT -d x " TYPE, UPLOAD_PATH, 405, "with PATCH");
    stack_expect(s, "-X PATCH -d x " TYPE, UPLOAD_PATH, 400, "Content-Range");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        b = begin_body(0);
        add_header(&b, rows[i].off, rows[i].zeros, rows[i].len);
        b.end = DC_MIB;
        send_body(s, &b, DC_MIB, 400, rows[i].message);
    }
    b = begin_body(0);
    add_record(&b, DC_MIB, 0);
    add_header(&b, DC_MIB, 1, 0);
    send_body(s, &b, DC_MIB, 400, "longer than");
    b = begin_body(0);
    b.end = UINT64_C(1) << 62;
    add_header(&b, 0, b.end, 0);
    send_body(s, &b, b.end, 413, "has 1073741824");

    check_agent_refuses_extents(s, (uint64_t[]){DC_MIB + 1, 0}, 2);
    check_agent_refuses_extents(s, (uint64_t[]){1, 1}, 2);
    check_agent_refuses_extents(s, (uint64_t[]){1}, 1);
    check_agent_refuses_extents(s, (uint64_t[]){UINT64_MAX, 0, 2, 0}, 4);

    b = begin_body(0);
    add_record(&b, DC_MIB, 0);
    send_body(s, &b, DC_MIB, 200, "is populated");
    assert_volume_matches(s);
}

TEST_WITH(checksum_refers_to_the_expanded_file, stack_begin, stack_end)
{
    /* head -c 1M /dev/zero | sha256sum */
    static const char sum[] =
        "sha256:30e14955ebf1352266dc2ff8067e68104607e750abb9d3b36582b8af909fcb58";
    struct stack *s = *state;
    struct body b = begin_body(0);

    stack_token_for(s, UPLOAD, "fill-1", 600, CAPACITY);
    stack_await(s, sum);
    add_record(&b, DC_MIB - 1, 1);
    send_body(s, &b, DC_MIB, 422, "checksum");
    b = begin_body(0);
    add_record(&b, DC_MIB, 0);
    send_body(s, &b, DC_MIB, 200, "the checksum matches");
}

ADD_TEST(cmocka_unit_test(stack_gateways_end));

int main(void)
{
    t_require_program("curl");
    t_require_program("qemu-img");
    (void)signal(SIGPIPE, SIG_IGN);
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
