// SPDX-License-Identifier: Apache-2.0
/* unit/gateway/test_gateway.c - bytes end up in the volume, and each refusal has its status. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gateway_fixture.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "rpc/rpc.h"

/* --- Tests --- */

TEST_WITH(put_populates_the_volume_once, stack_begin, stack_end)
{
    struct stack *s = *state;
    char arguments[256];

    stack_await(s, "");
    (void)snprintf(arguments, sizeof arguments, "-T %s", stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 200, "is populated");
    assert_true(stack_filled(s, ""));
    assert_true(stack_holds_image());
    stack_expect(s, arguments, UPLOAD_PATH, 409, "already populated");
    stack_expect(s, "", UPLOAD_PATH, 200, "\"filled\":true");
}

TEST_WITH(upload_resumes_through_another_gateway, stack_begin, stack_end)
{
    struct stack *s = *state;
    char arguments[256];

    stack_await(s, "");
    (void)snprintf(arguments, sizeof arguments, "head -c 1048576 %s/image >%s/half", stack_dir,
                   stack_dir);
    FILE *out = popen(arguments, "re"); /* NOLINT(cert-env33-c): the test's own words */
    assert_int_equal(pclose(out), 0);
    (void)snprintf(arguments, sizeof arguments,
                   "-T %s/half -H 'Content-Range: bytes 0-1048575/%u'", stack_dir, IMAGE);
    stack_expect(s, arguments, UPLOAD_PATH, 202, "byte 1048576 of");
    stack_kill(s->gateway, SIGKILL);
    stack_gateway(s);
    stack_expect(s, "-I", UPLOAD_PATH, 200, "Upload-Offset: 1048576");
    stack_expect(s, "", UPLOAD_PATH, 200, "\"offset\":1048576,");
    (void)snprintf(arguments, sizeof arguments, "-T %s -C 4096", stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 409, "byte 1048576 is expected");
    (void)snprintf(arguments, sizeof arguments, "-T %s -C 1048576", stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 200, "is populated");
    assert_true(stack_holds_image());
}

TEST_WITH(wrong_tokens_paths_and_methods_are_refused, stack_begin, stack_end)
{
    struct stack *s = *state;

    stack_await(s, "");
    stack_token(s, UPLOAD, "fill-1", -60);
    stack_expect(s, "-I", UPLOAD_PATH, 401, "");
    stack_token(s, "ns/other", "fill-1", 600);
    stack_expect(s, "-X DELETE", UPLOAD_PATH, 401, "is for Upload ns/other");
    stack_token(s, UPLOAD, "fill-2", 600);
    stack_expect(s, "-X DELETE", UPLOAD_PATH, 404, "no PVC is waiting");
    (void)snprintf(s->token, sizeof s->token, "nonsense");
    stack_expect(s, "-X DELETE", UPLOAD_PATH, 401, "not issued by the controller");
    stack_expect(s, "", "/", 404, "nothing at this path");
    stack_expect(s, "", "/v1/upload/../up", 404, "nothing at this path");
    stack_token(s, UPLOAD, "fill-1", 600);
    stack_expect(s, "-X PROPFIND", UPLOAD_PATH, 405, "PUT sends an image");
}

TEST_WITH(rejected_upload_is_reported_and_the_fill_keeps_waiting, stack_begin, stack_end)
{
    static const char sum[] =
        "sha256:0000000000000000000000000000000000000000000000000000000000000000";
    struct stack *s = *state;
    char arguments[256];

    stack_await(s, sum);
    (void)snprintf(arguments, sizeof arguments, "-T %s", stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 422, "checksum");
    stack_expect(s, "-I", UPLOAD_PATH, 200, "Upload-Offset: 0");
    (void)snprintf(arguments, sizeof arguments, "-T %s -H 'Accept: application/json'",
                   stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 422, "\"reason\":\"SourceCorrupt\"");
    (void)snprintf(arguments, sizeof arguments, "-T %s -H 'Content-Range: bytes 0-5/7'",
                   stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 400, "Content-Range");
    Decant__V1alpha1__FillStatus *status = stack_start_fill(s, sum);
    assert_non_null(status->upload);
    assert_non_null(status->upload->problem);
    assert_string_equal(status->upload->problem->reason, "SourceCorrupt");
    decant__v1alpha1__fill_status__free_unpacked(status, NULL);
}

TEST_WITH(tus_upload_populates_the_volume, stack_begin, stack_end)
{
    struct stack *s = *state;
    char arguments[512];

    stack_await(s, "");
    stack_expect(s, "-X OPTIONS", UPLOAD_PATH, 204,
                 "Tus-Extension: creation,checksum,termination");
    stack_expect(s, "-X POST -H 'Tus-Resumable: 0.2.2'", UPLOAD_PATH, 412,
                 "Tus-Version: 1.0.0");
    stack_expect(s, "-X POST -H 'Tus-Resumable: 1.0.0'", UPLOAD_PATH, 400, "Upload-Length");
    stack_expect(s, "-I -H 'Tus-Resumable: 1.0.0'", UPLOAD_PATH, 404, "");
    (void)snprintf(arguments, sizeof arguments,
                   "-X POST -H 'Tus-Resumable: 1.0.0' -H 'Upload-Length: %u'", IMAGE);
    stack_expect(s, arguments, UPLOAD_PATH, 201, "Location: " UPLOAD_PATH);
    stack_expect(s, "-I -H 'Tus-Resumable: 1.0.0'", UPLOAD_PATH, 200, "Upload-Length: 3146240");
    stack_expect(s, "-X PATCH -H 'Tus-Resumable: 1.0.0' -d x", UPLOAD_PATH, 415,
                 "Content-Type");
    (void)snprintf(arguments, sizeof arguments,
                   "-X PATCH -H 'Tus-Resumable: 1.0.0' -H 'Upload-Offset: 5' -H 'Content-Type: "
                   "application/offset+octet-stream' --data-binary @%s",
                   stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 409, "byte 0 is expected");
    (void)snprintf(arguments, sizeof arguments,
                   "-X PATCH -H 'Tus-Resumable: 1.0.0' -H 'Upload-Offset: 0' -H 'Content-Type: "
                   "application/offset+octet-stream' -H 'Upload-Checksum: sha1 "
                   "AAAAAAAAAAAAAAAAAAAAAAAAAAA=' --data-binary @%s",
                   stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 460, "was discarded");
    (void)snprintf(arguments, sizeof arguments,
                   "-X PATCH -H 'Tus-Resumable: 1.0.0' -H 'Upload-Offset: 0' -H 'Content-Type: "
                   "application/offset+octet-stream' --data-binary @%s",
                   stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 204, "Upload-Offset: 3146240");
    assert_true(stack_filled(s, ""));
    assert_true(stack_holds_image());
}

TEST_WITH(gateways_certificate_opens_only_its_service, stack_begin, stack_end)
{
    struct stack *s = *state;
    const struct dc_rpc_tls tls = {.dir = stack_path("gateway"), .peer_name = "decant-node"};
    Decant__V1alpha1__ListFillsRequest list = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    Decant__V1alpha1__FindUploadRequest find = DECANT__V1ALPHA1__FIND_UPLOAD_REQUEST__INIT;
    struct dc_rpc_client *client;
    ProtobufCMessage *reply;
    struct dc_err err = {0};
    char target[32];

    (void)snprintf(target, sizeof target, "127.0.0.1:%d", s->node_port);
    assert_int_equal(dc_rpc_client_new(target, &tls, &client, &err), 0);
    assert_int_equal(dc_rpc_call(client, &decant__v1alpha1__fills__descriptor, "ListFills",
                                 &list.base, 10000, &reply, NULL, &err),
                     -1);
    assert_int_equal(err.kind, DC_DENIED);
    dc_err_clear(&err);
    find.upload = stack_text(UPLOAD);
    assert_int_equal(dc_rpc_call(client, &decant__v1alpha1__uploads__descriptor, "FindUpload",
                                 &find.base, 10000, &reply, NULL, &err),
                     -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
    dc_rpc_client_free(client);
}

#define TUS "-H 'Tus-Resumable: 1.0.0' "

TEST_WITH(abandoned_tus_upload_blocks_no_other, stack_begin, stack_end)
{
    struct stack *s = *state;
    char arguments[512];

    stack_await(s, "");
    stack_expect(s, "-X POST " TUS "-H 'Upload-Length: 5000000'", UPLOAD_PATH, 201, "Location");
    stack_expect(s, "-X POST " TUS "-H 'Upload-Length: 6000000'", UPLOAD_PATH, 201, "Location");
    stack_expect(s, "-I " TUS, UPLOAD_PATH, 200, "Upload-Length: 6000000");
    stack_expect(s, "-X DELETE " TUS, UPLOAD_PATH, 204, "");
    stack_expect(s, "-I " TUS, UPLOAD_PATH, 404, "");
    stack_expect(s, "-X POST " TUS "-H 'Upload-Length: 7000000'", UPLOAD_PATH, 201, "Location");
    (void)snprintf(arguments, sizeof arguments, "-T %s", stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 200, "is populated");
    assert_true(stack_holds_image());
}

TEST_WITH(upload_can_restart_with_another_size, stack_begin, stack_end)
{
    struct stack *s = *state;
    char half[512], part[512], arguments[512];

    stack_await(s, "");
    (void)snprintf(arguments, sizeof arguments, "head -c 1048576 %s/image >%s/half", stack_dir,
                   stack_dir);
    FILE *out = popen(arguments, "re"); /* NOLINT(cert-env33-c): the test's own words */
    assert_int_equal(pclose(out), 0);
    (void)snprintf(half, sizeof half,
                   "-X PATCH " TUS "-H 'Upload-Offset: 0' -H 'Content-Type: "
                   "application/offset+octet-stream' --data-binary @%s",
                   stack_path("half"));
    (void)snprintf(part, sizeof part, "-T %s -H 'Content-Range: bytes 0-1048575/9000000'",
                   stack_path("half"));
    stack_expect(s, "-X POST " TUS "-H 'Upload-Length: 5000000'", UPLOAD_PATH, 201, "Location");
    stack_expect(s, half, UPLOAD_PATH, 204, "Upload-Offset: 1048576");
    stack_expect(s, "-X POST " TUS "-H 'Upload-Length: 4000000'", UPLOAD_PATH, 201, "Location");
    stack_expect(s, "-I " TUS, UPLOAD_PATH, 200, "Upload-Offset: 0\r\nUpload-Length: 4000000");
    stack_expect(s, half, UPLOAD_PATH, 204, "Upload-Offset: 1048576");
    stack_expect(s, part, UPLOAD_PATH, 202, "byte 1048576 of 9000000");
    stack_expect(s, "-X DELETE", UPLOAD_PATH, 204, "");
    stack_expect(s, "-I " TUS, UPLOAD_PATH, 404, "");
    stack_expect(s, "-X POST " TUS "-H 'Upload-Length: 6000000'", UPLOAD_PATH, 201, "Location");
    stack_expect(s, half, UPLOAD_PATH, 204, "Upload-Offset: 1048576");
    (void)snprintf(arguments, sizeof arguments, "--data-binary @%s", stack_path("image"));
    stack_expect(s, arguments, "/v1beta1/upload", 200, "");
    assert_true(stack_filled(s, ""));
    assert_true(stack_holds_image());
}

/* The response to the last chunk was lost. The metadata is returned as the client sent it. */
TEST_WITH(last_chunk_can_be_repeated, stack_begin, stack_end)
{
    struct stack *s = *state;
    char arguments[512];

    stack_await(s, "");
    (void)snprintf(arguments, sizeof arguments,
                   "-X POST " TUS "-H 'Upload-Length: %u' -H 'Upload-Metadata: filename "
                   "aW1hZ2U=,empty'",
                   IMAGE);
    stack_expect(s, arguments, UPLOAD_PATH, 201, "Location: " UPLOAD_PATH "?metadata=filename");
    char path[256];
    const char *location = strstr(s->said, "Location: ") + strlen("Location: ");
    (void)snprintf(path, sizeof path, "%.*s", (int)strcspn(location, "\r"), location);
    stack_expect(s, "-I " TUS, path, 200, "Upload-Metadata: filename aW1hZ2U=,empty\r");
    (void)snprintf(arguments, sizeof arguments,
                   "-X PATCH " TUS "-H 'Upload-Offset: 0' -H 'Content-Type: "
                   "application/offset+octet-stream' --data-binary @%s",
                   stack_path("image"));
    for (int i = 0; i < 2; i++)
        stack_expect(s, arguments, path, 204, "Upload-Offset: 3146240");
    assert_true(stack_holds_image());
}

TEST_WITH(upload_larger_than_the_pvc_is_refused, stack_begin, stack_end)
{
    struct stack *s = *state;

    stack_token_for(s, UPLOAD, "fill-1", 600, ",\"capacity\":67108864");
    stack_await(s, "");
    stack_expect(s, "-X POST " TUS "-H 'Upload-Length: 80000000'", UPLOAD_PATH, 413,
                 "67108864 bytes");
    stack_expect(s, "-X POST " TUS "-H 'Upload-Length: 67108864'", UPLOAD_PATH, 201,
                 "Location");
}

/* virtctl image-upload --archive-path asks for the asynchronous path. */
TEST_WITH(archive_is_accepted_on_the_asynchronous_path, stack_begin, stack_end)
{
    struct stack *s = *state;
    char command[512];

    s->content = DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE;
    stack_await(s, "");
    (void)snprintf(command, sizeof command, "tar -C %s -cf %s image", stack_dir,
                   stack_path("tar"));
    FILE *out = popen(command, "re"); /* NOLINT(cert-env33-c): the test's own words */
    assert_int_equal(pclose(out), 0);
    (void)snprintf(command, sizeof command, "--data-binary @%s", stack_path("tar"));
    stack_expect(s, command, "/v1beta1/upload-archive-async", 200, "");
    assert_true(stack_filled(s, ""));
    (void)snprintf(command, sizeof command, "cmp %s/image %s/volume/image >&2", stack_dir,
                   stack_dir);
    out = popen(command, "re"); /* NOLINT(cert-env33-c): the test's own words */
    assert_int_equal(pclose(out), 0);
}

/* What browsers send. A form without a file is refused, and the next one is taken. */
TEST_WITH(form_upload_needs_a_file, stack_begin, stack_end)
{
    struct stack *s = *state;
    char arguments[256];

    stack_await(s, "");
    stack_expect(s, "", "/v1beta1/upload-form", 404, "expected POST");
    stack_expect(s, "-F other=x", "/v1beta1/upload-form", 400, "\"file\"");
    (void)snprintf(arguments, sizeof arguments, "-F file=@%s", stack_path("image"));
    stack_expect(s, arguments, "/v1beta1/upload-form", 200, "filled");
    assert_true(stack_filled(s, ""));
    assert_true(stack_holds_image());
}

ADD_TEST(cmocka_unit_test(stack_gateways_end));

int main(void)
{
    t_require_program("curl");
    (void)signal(SIGPIPE, SIG_IGN);
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
