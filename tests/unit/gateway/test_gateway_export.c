// SPDX-License-Identifier: Apache-2.0
/*
 * unit/gateway/test_gateway_export.c - downloading a disk from its agent with a token, whole
 * and in ranges.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/crypto/extents_digest.h"
#include "base/num.h"
#include "base/volume/extents.h"
#include "decant/cleanup.h"
#include "gateway_fixture.h"
#include "lib/http_server.h"
#include "lib/server_fixture.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "rpc/rpc.h"

#define TOKEN     "5kvJ2j4KP1"
#define FILES     "/v1/export/ns/ex/volumes/disk/"
#define MANIFESTS "/v1/export/ns/ex/internal/manifests/"
/* Prints only the response headers, because the body is binary. */
#define HEADERS "--no-include -D - -o /dev/null "
#define SIZE    (IMAGE + (8u << 20)) /* the rest is a hole */

struct exported {
    struct stack *s;
    struct t_server *api;
    struct t_reply reply;
    char body[1024];
};

/* --- The agent, and what the controller tells it --- */

static void spawn_agent(struct stack *s, int port)
{
    const struct dc_rpc_tls tls = {.dir = stack_path("controller"), .peer_name = "decant-node"};
    char listen[32], target[32];
    char *argv[] = {stack_text(DECANT_NODE),
                    stack_text("--worker"),
                    stack_text("--lend"),
                    stack_text("--volume"),
                    stack_text(stack_path("volume")),
                    stack_text("--listen"),
                    listen,
                    stack_text("--tls-dir"),
                    stack_text(stack_path("node")),
                    stack_text("--state-dir"),
                    stack_text(stack_path("state")),
                    stack_text("--node-name"),
                    stack_text("n"),
                    NULL};
    struct dc_err err = {0};

    (void)snprintf(listen, sizeof listen, "127.0.0.1:%d", port);
    s->node_port = spawn_server(argv, &s->node);
    assert_int_not_equal(s->node_port, 0);
    (void)snprintf(target, sizeof target, "127.0.0.1:%d", s->node_port);
    assert_int_equal(dc_rpc_client_new(target, &tls, &s->client, &err), 0);
}

static Decant__V1alpha1__ExportStatus *start_export(struct stack *s)
{
    Decant__V1alpha1__StartExportRequest req = DECANT__V1ALPHA1__START_EXPORT_REQUEST__INIT;
    Decant__V1alpha1__Volume volume = DECANT__V1ALPHA1__VOLUME__INIT;
    Decant__V1alpha1__ServeExport serve = DECANT__V1ALPHA1__SERVE_EXPORT__INIT;
    char token[DC_DIGEST_TEXT] = "sha256:";
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_sha256_hex(TOKEN, strlen(TOKEN), token + strlen(token), &err), 0);
    volume.mode = DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    serve.version = stack_text("1");
    serve.token_digest = token;
    req.export_id = stack_text("export-1");
    req.generation = 1;
    req.claim = stack_text("ns/disk");
    req.volume = &volume;
    req.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_SERVE;
    req.serve = &serve;
    if (dc_rpc_call(s->client, &decant__v1alpha1__fills__descriptor, "StartExport", &req.base,
                    10000, &reply, NULL, &err) != 0)
        fail_msg("StartExport: %s", err.msg);
    return (Decant__V1alpha1__ExportStatus *)(void *)reply;
}

/* Waits until the agent has read the disk once, and knows its digest and its holes. */
static void await_digest(struct stack *s)
{
    for (int i = 0; i < 1000; i++) {
        Decant__V1alpha1__ExportStatus *status = start_export(s);
        bool known = status->digest[0];

        assert_int_not_equal(status->phase, DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_FAILED);
        decant__v1alpha1__export_status__free_unpacked(status, NULL);
        if (known)
            return;
        (void)poll(NULL, 0, 10);
    }
    fail_msg("no digest");
}

/* --- The API server and the gateway --- */

static void serve_status(struct exported *e)
{
    char kubeconfig[128], text[512];

    (void)snprintf(kubeconfig, sizeof kubeconfig, "%s/kubeconfig", stack_dir);
    (void)snprintf(
        e->body, sizeof e->body,
        "{\"metadata\":{\"namespace\":\"ns\",\"name\":\"ex\"},\"status\":{\"phase\":"
        "\"Ready\",\"servers\":[{\"volume\":\"disk\",\"id\":\"export-1\",\"node\":\"node-1\","
        "\"agent\":"
        "\"127.0.0.1:%d\"}],\"links\":{\"internal\":{\"cert\":\"PEM\",\"volumes\":[{\"name\":"
        "\"disk\",\"formats\":[{\"format\":\"raw\",\"url\":\"https://a.b/"
        "disk.img\",\"size\":%u},"
        "{\"format\":\"qcow2\",\"url\":\"https://a.b/disk.qcow2\"}]}]}},\"definitions\":[{"
        "\"kind\":\"PersistentVolumeClaim\",\"metadata\":{\"name\":\"disk\"},\"spec\":{"
        "\"volumeMode\":\"Block\",\"resources\":{\"requests\":{\"storage\":\"1Mi\"}}}}]}}",
        e->s->node_port, SIZE);
    e->reply = (struct t_reply){.headers = "Content-Type: application/json\r\n",
                                .body = e->body,
                                .len = strlen(e->body)};
    e->api = t_server_start(&e->reply, 1);
    (void)snprintf(
        text, sizeof text,
        "{\"clusters\":[{\"name\":\"c\",\"cluster\":{\"server\":\"%s\"}}],"
        "\"users\":[{\"name\":\"u\",\"user\":{}}],\"current-context\":\"c\","
        "\"contexts\":[{\"name\":\"c\",\"context\":{\"cluster\":\"c\",\"user\":\"u\"}}]}",
        t_server_url(e->api, ""));
    t_write_file(kubeconfig, text, strlen(text));
    stack_end_gateway(e->s);
    stack_gateway_to(e->s, "127.0.0.1:1", kubeconfig);
}

static int begin(void **state)
{
    static struct exported e;
    struct stack *s;
    size_t len;

    (void)stack_begin(state);
    s = *state;
    e = (struct exported){.s = s};
    dc_rpc_client_free(s->client);
    stack_kill(s->node, SIGTERM);
    dc_autofree char *image = t_read_file(stack_path("image"), &len);
    t_write_file(stack_path("volume/disk.img"), image, len);
    assert_int_equal(truncate(stack_path("volume/disk.img"), SIZE), 0);
    spawn_agent(s, 0);
    await_digest(s);
    serve_status(&e);
    (void)snprintf(s->token, sizeof s->token, TOKEN);
    *state = &e;
    return 0;
}

static int end(void **state)
{
    struct exported *e = *state;

    t_server_stop(e->api);
    *state = e->s;
    return stack_end(state);
}

/* --- Tests --- */

static void copy_path(char ret[96])
{
    (void)snprintf(ret, 96, "%s/copy", stack_dir);
}

static void same(const char *copy)
{
    char command[256];

    (void)snprintf(command, sizeof command, "cmp %s/volume/disk.img %s", stack_dir, copy);
    assert_int_equal(t_run(command), 0);
}

/* The manifests are available once the agent has the digest of the file that they import. */
TEST_WITH(manifests_contain_the_checksum, begin, end)
{
    struct stack *s = ((struct exported *)*state)->s;
    char digest[96] = "checksum: sha256:";

    /* virtctl asks once. */
    stack_expect(s, "", MANIFESTS "all", 200, "\"kind\": \"List\"");
    assert_int_equal(stack_curl(s, "--no-include", FILES "disk.qcow2.sha256"), 200);
    memcpy(digest + strlen("checksum: sha256:"), s->said, 64);
    stack_expect(s, "-H 'Accept: application/yaml'", MANIFESTS "all", 200, digest);
    assert_non_null(strstr(s->said, "url: https://a.b/disk.qcow2\n"));
    assert_non_null(strstr(s->said, "storage: \"11534848\"\n"));
    assert_non_null(strstr(s->said, "token: \"x-kubevirt-export-token: " TOKEN "\"\n"));
    assert_non_null(strstr(s->said, "ca.pem: PEM\n"));
    stack_expect(s, "", MANIFESTS "secret", 200, "header-secret-ex");
    assert_null(strstr(s->said, "Import"));
    stack_expect(s, "", "/v1/export/ns/ex/external/manifests/all", 404,
                 "status.links.internal");
    stack_expect(s, "-X PUT", MANIFESTS "all", 405, "Allow: GET, HEAD");
    (void)snprintf(s->token, sizeof s->token, "other");
    stack_expect(s, "", MANIFESTS "all", 401, "does not match the export");
    stack_expect(s, "", MANIFESTS "secret", 401, "does not match the export");
    (void)snprintf(s->token, sizeof s->token, TOKEN);
}

TEST_WITH(whole_disk_is_downloaded_as_raw_and_qcow2, begin, end)
{
    struct stack *s = ((struct exported *)*state)->s;
    char arguments[256], command[512], copy[96];

    copy_path(copy);
    stack_expect(s, "-I", FILES "disk.img", 200, "Content-Length: 11534848");
    assert_non_null(strstr(s->said, "Accept-Ranges: bytes"));
    assert_non_null(strstr(s->said, "Repr-Digest: sha-256=:"));
    /* -i writes the header, too. */
    (void)snprintf(arguments, sizeof arguments, "--no-include -o %s", copy);
    assert_int_equal(stack_curl(s, arguments, FILES "disk.img"), 200);
    same(copy);
    assert_int_equal(stack_curl(s, arguments, FILES "disk.qcow2"), 200);
    (void)snprintf(command, sizeof command,
                   "qemu-img compare -q -f raw -F qcow2 %s/volume/disk.img %s", stack_dir,
                   copy);
    assert_int_equal(t_run(command), 0);
}

TEST_WITH(range_requests_honour_the_etag, begin, end)
{
    struct stack *s = ((struct exported *)*state)->s;
    char arguments[512], etag[128], copy[96];

    copy_path(copy);
    stack_expect(s, HEADERS "-r 0-99", FILES "disk.img", 206,
                 "Content-Range: bytes 0-99/11534848");
    const char *at = strstr(s->said, "ETag: ");
    assert_non_null(at);
    (void)snprintf(etag, sizeof etag, "%.*s", (int)strcspn(at + 6, "\r"), at + 6);
    (void)snprintf(arguments, sizeof arguments, "--no-include -r 0-4999999 -o %s", copy);
    assert_int_equal(stack_curl(s, arguments, FILES "disk.img"), 206);
    (void)snprintf(arguments, sizeof arguments, "--no-include -C - -H 'If-Range: %s' -o %s",
                   etag, copy);
    assert_int_equal(stack_curl(s, arguments, FILES "disk.img"), 206);
    same(copy);
    stack_expect(s, HEADERS "-r 5- -H 'If-Range: \"other\"'", FILES "disk.img", 200, "ETag");
    stack_expect(s, "-r 11534848-", FILES "disk.img", 416, "Content-Range: bytes */11534848");
    (void)snprintf(arguments, sizeof arguments, "-H 'If-None-Match: %s'", etag);
    stack_expect(s, arguments, FILES "disk.img", 304, "");
    stack_expect(s, "-H 'If-Match: \"other\"'", FILES "disk.img", 412, "start it again");
}

static void await_file(struct stack *s, const char *arguments, const char *file)
{
    for (int i = 0; i < 1000 && stack_curl(s, arguments, file) == 503; i++)
        (void)poll(NULL, 0, 10);
    stack_expect(s, arguments, file, 200, "");
}

#define ACCEPT "--no-include -H 'Accept: " DC_EXTENTS_TYPE "' "

/*
 * Downloads the disk from `first` on as extents, compares them with it, and adds them to
 * `digest`. Returns the length of the body.
 */
static size_t download_extents(struct stack *s, const char *options, uint64_t first,
                               uint64_t end, struct dc_extents_digest *digest)
{
    dc_autoclose int disk = open(stack_path("volume/disk.img"), O_RDONLY | O_CLOEXEC);
    dc_autofree char *expected = malloc(IMAGE);
    struct dc_extent_parser p = {.at = first, .end = end};
    struct dc_err err = {0};
    char arguments[512];
    size_t len;

    (void)snprintf(arguments, sizeof arguments,
                   ACCEPT "%s -D - -r %" PRIu64 "-%" PRIu64 " -o %s", options, first, end - 1,
                   stack_path("copy"));
    stack_expect(s, arguments, FILES "disk.img", 206, "Content-Type: " DC_EXTENTS_TYPE);
    dc_autofree char *body = t_read_file(stack_path("copy"), &len);
    for (size_t at = 0, used; at < len; at += used) {
        struct dc_extent e;

        assert_int_equal(dc_extent_parser_feed(&p, body + at, len - at, &used, &e, &err), 0);
        assert_int_equal(pread(disk, expected, e.len, (off_t)(p.at - e.len)), e.len);
        assert_memory_equal(body + at, expected, e.len);
        assert_int_equal(dc_extents_digest_add(digest, e.zeros, body + at, e.len, &err), 0);
    }
    assert_int_equal(p.at, end);
    return len;
}

/* Exports the disk again, with two long holes after its data. */
static void export_sparse_disk(struct stack *s, uint64_t size)
{
    static const char zeros[2 * 4096];
    dc_autoclose int disk = open(stack_path("volume/disk.img"), O_WRONLY | O_CLOEXEC);

    dc_rpc_client_free(s->client);
    stack_kill(s->node, SIGTERM);
    assert_int_equal(pwrite(disk, zeros, sizeof zeros, 600 * 1024), sizeof zeros);
    assert_int_equal(pwrite(disk, "x", 1, (off_t)(size / 2)), 1);
    assert_int_equal(ftruncate(disk, (off_t)size), 0);
    spawn_agent(s, s->node_port);
    decant__v1alpha1__export_status__free_unpacked(start_export(s), NULL);
    await_file(s, "-I", FILES "disk.img");
}

TEST_WITH(zeros_are_neither_sent_nor_requested_nor_hashed, begin, end)
{
    const uint64_t size = DC_GIB + 1;
    struct stack *s = ((struct exported *)*state)->s;
    DC_AUTO(dc_extents_digest_free_at) struct dc_extents_digest *digest = NULL;
    char wanted[DC_DIGEST_TEXT];
    struct dc_err err = {0};

    export_sparse_disk(s, size);
    assert_int_equal(dc_extents_digest_new(&digest, &err), 0);
    assert_in_range(download_extents(s, "--http1.0", 0, DC_MIB + 1, digest), 1, DC_MIB - 8000);
    /* Each call to the agent results in a record, and covers 512 KiB unless zeros are skipped. */
    assert_in_range(download_extents(s, "", DC_MIB + 1, size, digest), 1,
                    IMAGE - DC_MIB + 10000);
    assert_int_equal(dc_extents_digest_finish(digest, wanted, &err), 0);
    await_file(s, ACCEPT, FILES "disk.img.sha256");
    assert_memory_equal(s->said, wanted, strlen(wanted));

    stack_expect(s, ACCEPT "-D - -o /dev/null -r 0-9", FILES "disk.qcow2", 206,
                 "Content-Length: 10");
}

/* Waits until the agent has compressed the whole disk once. */
static void await_length(struct stack *s, const char *file)
{
    for (int i = 0; i < 1000; i++) {
        if (stack_curl(s, "-I", file) == 200 && strstr(s->said, "Content-Length: "))
            return;
        (void)poll(NULL, 0, 10);
    }
    fail_msg("%s has no length", file);
}

static void check_unpacked(const char *tool, const char *copy)
{
    char command[512];

    (void)snprintf(command, sizeof command, "%s -dc <%s | cmp - %s/volume/disk.img", tool, copy,
                   stack_dir);
    FILE *out = popen(command, "re"); /* NOLINT(cert-env33-c): the test's own words */
    assert_int_equal(pclose(out), 0);
}

/* Until then, it is served as a stream with the same content. */
TEST_WITH(compressed_file_has_ranges_once_its_size_is_known, begin, end)
{
    struct stack *s = ((struct exported *)*state)->s;
    char arguments[256], copy[96];

    copy_path(copy);
    (void)snprintf(arguments, sizeof arguments, "--no-include -r 0-99 -D - -o %s", copy);
    stack_expect(s, arguments, FILES "disk.img.zst", 200, "Transfer-Encoding: chunked");
    check_unpacked("zstd", copy);

    stack_expect(s, "-r 5-", FILES "disk.img.gz", 503, "Retry-After: 5");
    assert_non_null(strstr(s->said, "Decant-Scan-Progress: "));
    assert_non_null(strstr(s->said, "/11534848\r\n"));
    await_server_log(s->gateway, "status=503 bytes=0 node=node-1 error=\"");
    await_length(s, FILES "disk.img.gz");
    (void)snprintf(arguments, sizeof arguments, "--no-include -r 0-7000 -o %s", copy);
    assert_int_equal(stack_curl(s, arguments, FILES "disk.img.gz"), 206);
    (void)snprintf(arguments, sizeof arguments, "--no-include -C - -o %s", copy);
    assert_int_equal(stack_curl(s, arguments, FILES "disk.img.gz"), 206);
    check_unpacked("gzip", copy);
}

static off_t download_gzip(struct stack *s, const char *options, const char *copy)
{
    char arguments[256];
    struct stat st;

    (void)snprintf(arguments, sizeof arguments, "--no-include %s -o %s", options, copy);
    assert_int_equal(stack_curl(s, arguments, FILES "disk.img.gz"), 200);
    assert_int_equal(stat(copy, &st), 0);
    return st.st_size;
}

TEST_WITH(compressed_holes_are_not_requested_piece_by_piece, begin, end)
{
    struct stack *s = ((struct exported *)*state)->s;
    char arguments[256], copy[96];

    export_sparse_disk(s, 256 * DC_MIB + 1);
    copy_path(copy);
    (void)snprintf(arguments, sizeof arguments, "--no-include -D - -o %s", copy);
    stack_expect(s, arguments, FILES "disk.img.zst", 200, "Transfer-Encoding: chunked");
    check_unpacked("zstd", copy);

    /* Each of the 513 pieces would be a chunk, whose framing takes at least 7 bytes. */
    const off_t with_framing = download_gzip(s, "--raw", copy);
    await_length(s, FILES "disk.img.gz");
    assert_in_range(with_framing - download_gzip(s, "", copy), 1, 100 * 7);
}

TEST_WITH(wrong_method_volume_or_token_is_refused, begin, end)
{
    struct exported *e = *state;
    struct stack *s = e->s;

    stack_expect(s, "-X PUT", FILES "disk.img", 405, "Allow: GET, HEAD");
    stack_expect(s, "", "/v1/export/ns/ex/volumes/other/disk.img", 404, "has no volume other");
    (void)snprintf(s->token, sizeof s->token, "5kvJ2j4KP2");
    stack_expect(s, "", FILES "disk.img", 401, "does not match the export");
    size_t before = t_server_requests(e->api);
    s->token[0] = '\0';
    stack_expect(s, "", FILES "disk.img", 401, "no token");
    stack_expect(s, "-H 'x-kubevirt-export-token;'", FILES "disk.img", 401, "no token");
    assert_int_equal(t_server_requests(e->api), before);
    stack_expect(s, "-H 'x-kubevirt-export-token: " TOKEN "' -r 0-0 " HEADERS, FILES "disk.img",
                 206, "");
    stack_expect(s, HEADERS "-r 0-0", FILES "disk.img?x-kubevirt-export-token=" TOKEN, 206, "");
}

/* The download goes on with the next agent, as the disk is the same. */
TEST_WITH(download_continues_with_the_next_agent, begin, end)
{
    struct exported *e = *state;
    struct stack *s = e->s;
    char command[1024], copy[96];
    struct stat st = {0};

    copy_path(copy);
    (void)snprintf(command, sizeof command,
                   "curl -sS --max-time 60 --limit-rate 4M --cacert %s/people/tls.crt -H "
                   "'x-kubevirt-export-token: " TOKEN "' -o %s https://localhost:%d" FILES
                   "disk.img",
                   stack_dir, copy, s->gateway_port);
    FILE *out = popen(command, "re"); /* NOLINT(cert-env33-c): the test's own words */
    for (int i = 0; i < 1000 && st.st_size == 0; i++) {
        (void)poll(NULL, 0, 10);
        (void)stat(copy, &st);
    }
    assert_true(st.st_size > 0 && st.st_size < SIZE);
    dc_rpc_client_free(s->client);
    stack_kill(s->node, SIGKILL);
    spawn_agent(s, s->node_port);
    await_digest(s);
    assert_int_equal(pclose(out), 0);
    same(copy);
}

/* Returns the minor page faults of a process: the eighth field after its name in proc(5). */
static unsigned long count_faults(pid_t pid)
{
    char path[64], text[1024];

    (void)snprintf(path, sizeof path, "/proc/%d/stat", pid);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    assert_non_null(fgets(text, sizeof text, f));
    (void)fclose(f);
    const char *at = strrchr(text, ')');
    for (int i = 0; at && i < 8; i++)
        at = strchr(at + 1, ' ');
    assert_non_null(at);
    return strtoul(at, NULL, 10);
}

TEST_WITH(download_reuses_its_buffers, begin, end)
{
    struct stack *s = ((struct exported *)*state)->s;
    enum { DOWNLOADS = 20 };

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    skip_as_not_applicable("the sanitizers delay the reuse of freed memory");
#endif
    for (int i = 0; i < 2; i++) /* The first downloads allocate the buffers. */
        stack_expect(s, HEADERS, FILES "disk.img", 200, "");
    const unsigned long agent = count_faults(s->node), gateway = count_faults(s->gateway);

    /* Take the mean, because a download may be the first to use another thread's heap. */
    for (int i = 0; i < DOWNLOADS; i++)
        stack_expect(s, HEADERS, FILES "disk.img", 200, "");
    assert_in_range((count_faults(s->node) - agent) / DOWNLOADS, 0, IMAGE / 4096 - 1);
    assert_in_range((count_faults(s->gateway) - gateway) / DOWNLOADS, 0, IMAGE / 4096 - 1);
}

ADD_TEST(cmocka_unit_test(stack_gateways_end));

int main(void)
{
    t_require_program("curl");
    t_require_program("qemu-img");
    t_require_program("zstd");
    (void)signal(SIGPIPE, SIG_IGN);
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
