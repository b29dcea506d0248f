// SPDX-License-Identifier: Apache-2.0
/*
 * transfer COMMAND NAME=VALUE... - makes the calls of the controller and the gateway, for
 * reader_pod.sh. It connects to `server` with the certificates in `tls`, and expects `name`.
 *
 *   copy, push, serve   start a transfer, and print how it ends or that it is served
 *   wait, cancel        do the same for one that was started, as with `detach=1`
 *   download            write a served file to standard output
 *   health, list, read  make one call, and print its error's name or OK
 *
 * With `reader`, the source is that reader pod, and `client` has the certificate for it.
 */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "proto/decant.pb-c.h"
#include "proto/health.pb-c.h"
#include "rpc/rpc.h"

#define TYPE(name)     Decant__V1alpha1__##name
#define CONSTANT(name) DECANT__V1ALPHA1__##name
#define FILLS          (&decant__v1alpha1__fills__descriptor)

static char **words;
static struct dc_rpc_client *client;

static char *get(const char *name, const char *otherwise)
{
    char *value = (char *)(uintptr_t)otherwise;

    for (char **w = words; *w; w++)
        if (strncmp(*w, name, strlen(name)) == 0 && (*w)[strlen(name)] == '=')
            value = *w + strlen(name) + 1;
    return value;
}

static uint64_t get_number(const char *name, const char *otherwise)
{
    return strtoull(get(name, otherwise), NULL, 10);
}

static TYPE(VolumeMode) get_mode(const char *name)
{
    return strcmp(get(name, ""), "block") == 0 ? CONSTANT(VOLUME_MODE__BLOCK)
                                               : CONSTANT(VOLUME_MODE__FILESYSTEM);
}

static _Noreturn void finish(int code)
{
    (void)fflush(stdout);
    _Exit(code);
}

static void *call(const ProtobufCServiceDescriptor *service, const char *method,
                  const ProtobufCMessage *req)
{
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    if (dc_rpc_call(client, service, method, req, 120000, &reply, NULL, &err) == 0)
        return reply;
    (void)printf("%s %s\n", dc_err_name(err.kind), err.msg);
    finish(1);
}

static char *read_pem(const char *name)
{
    dc_autoclose int dir = open(get("client", ""), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_err err = {0};
    char *text = NULL;

    if (dc_file_read(dir, name, 1 << 16, &text, &err) != 0 || !text)
        abort();
    return text;
}

static TYPE(RemoteSource) * describe_reader(void)
{
    static TYPE(RemoteSource) remote = CONSTANT(REMOTE_SOURCE__INIT);

    if (!get("reader", "")[0])
        return NULL;
    *(get_number("lend", "0") ? &remote.endpoint : &remote.reader_endpoint) = get("reader", "");
    remote.name = get("reader-name", "decant-reader-t.1");
    remote.ca = read_pem("ca.crt");
    remote.certificate = read_pem("tls.crt");
    remote.private_key = read_pem("tls.key");
    remote.mode = get_mode("source");
    remote.is_never_written = get_number("never-written", "0");
    return &remote;
}

static _Noreturn void report_failure(const TYPE(FillError) * error)
{
    (void)printf("%s problem=%s remedy=%s status=%u %s\n", error->reason, error->problem,
                 error->remedy, error->http_status, error->message);
    finish(1);
}

static _Noreturn void report_success(const char *digest, uint64_t stored, uint64_t resumed,
                                     const TYPE(VolumeContent) * content)
{
    (void)printf("OK digest=%s stored=%llu resumed=%llu left_out=%s\n", digest,
                 (unsigned long long)stored, (unsigned long long)resumed,
                 content ? content->left_out : "");
    finish(0);
}

/* ListFills reports only the phase and the error of an export. */
static void await_end(void)
{
    TYPE(ListFillsRequest) req = CONSTANT(LIST_FILLS_REQUEST__INIT);

    while (!get_number("detach", "0")) {
        TYPE(ListFillsResponse) *list = call(FILLS, "ListFills", &req.base);
        const TYPE(FillStatus) *s = list->fills[0];

        if (s->phase == CONSTANT(FILL_PHASE__FAILED))
            report_failure(s->error);
        if (s->phase == CONSTANT(FILL_PHASE__SUCCEEDED))
            report_success(s->digest, s->durable_bytes, s->resumed_bytes, s->content);
        protobuf_c_message_free_unpacked(&list->base, NULL);
        (void)poll(NULL, 0, 20);
    }
}

/* With `lend=1` and no reader, the server is to serve its volume to another worker. */
static void start_copy(void)
{
    TYPE(StartFillRequest) req = CONSTANT(START_FILL_REQUEST__INIT);
    TYPE(Volume) target = CONSTANT(VOLUME__INIT), from = CONSTANT(VOLUME__INIT);
    TYPE(VolumeSource) local = CONSTANT(VOLUME_SOURCE__INIT);
    TYPE(Source) source = CONSTANT(SOURCE__INIT);
    TYPE(Lend) lend = CONSTANT(LEND__INIT);

    req.fill_id = get("id", "t.1");
    req.generation = (int64_t)get_number("generation", "1");
    req.claim = get("claim", "shop/data");
    req.device_nodes = get_number("device-nodes", "0");
    if (get_number("exact", "0"))
        req.content_type = CONSTANT(CONTENT_TYPE__EXACT_COPY);
    target.mode = lend.mode = get_mode("target");
    target.capacity_bytes = get_number("capacity", "4294967296");
    req.volume = &target;
    req.source = &source;
    source.kind_case = CONSTANT(SOURCE__KIND_REMOTE);
    source.remote = describe_reader();
    if (!source.remote) {
        from.mode = get_mode("source");
        local.volume = &from;
        source.kind_case = CONSTANT(SOURCE__KIND_VOLUME);
        source.volume = &local;
        req.lend = get_number("lend", "0") ? &lend : NULL;
        req.volume = req.lend ? NULL : &target;
    }
    (void)call(FILLS, "StartFill", &req.base);
    await_end();
}

static void start_export(TYPE(StartExportRequest) req)
{
    TYPE(Volume) volume = CONSTANT(VOLUME__INIT);

    req.export_id = get("id", "t.1");
    req.generation = (int64_t)get_number("generation", "1");
    req.claim = get("claim", "shop/data");
    volume.mode = get_mode("source");
    req.remote = describe_reader();
    req.volume = req.remote ? NULL : &volume;
    /* The same request returns the present status. */
    do {
        TYPE(ExportStatus) *s = call(FILLS, "StartExport", &req.base);

        if (s->phase == CONSTANT(EXPORT_PHASE__EXPORT_FAILED))
            report_failure(s->error);
        if (s->read_summary)
            (void)fprintf(stderr, "read=%llu changed=%llu skipped=%llu reason=%s\n",
                          (unsigned long long)s->read_summary->files_read,
                          (unsigned long long)s->read_summary->files_changed,
                          (unsigned long long)s->read_summary->files_skipped,
                          s->read_summary->full_read_reason);
        if (s->phase == CONSTANT(EXPORT_PHASE__EXPORT_SUCCEEDED) ||
            (s->phase == CONSTANT(EXPORT_PHASE__EXPORT_SERVING) && s->digest[0])) {
            (void)fprintf(stderr, "listed %llu files\n", (unsigned long long)s->listed_files);
            report_success(s->digest, s->stored_bytes, s->resumed_bytes, s->content);
        }
        protobuf_c_message_free_unpacked(&s->base, NULL);
        (void)poll(NULL, 0, 20);
    } while (!get_number("detach", "0"));
}

static void start_push(void)
{
    TYPE(StartExportRequest) req = CONSTANT(START_EXPORT_REQUEST__INIT);
    TYPE(PushExport) push = CONSTANT(PUSH_EXPORT__INIT);
    TYPE(ChainExport) chain = CONSTANT(CHAIN_EXPORT__INIT);
    TYPE(VolumeCapture) capture = CONSTANT(VOLUME_CAPTURE__INIT);
    TYPE(Destination) to = CONSTANT(DESTINATION__INIT);
    TYPE(HttpSource) bucket = CONSTANT(HTTP_SOURCE__INIT);
    TYPE(RegistrySource) registry = CONSTANT(REGISTRY_SOURCE__INIT);

    bucket.private_key = get("key", "");
    *(bucket.private_key[0] ? &bucket.encrypted_url : &bucket.url) = get("url", "");
    bucket.user = get("user", "reader");
    bucket.password = get("password", "let/me+in");
    registry.image = get("image", "");
    to.kind_case = CONSTANT(DESTINATION__KIND_BUCKET);
    to.bucket = &bucket;
    if (registry.image[0]) {
        to.kind_case = CONSTANT(DESTINATION__KIND_REGISTRY);
        to.registry = &registry;
    }
    push.destination = chain.destination = &to;
    push.format = chain.format = get("format", "");
    push.requires_all_files = get_number("all-files", "0");
    push.refuses_ambiguous_disk = get_number("unambiguous", "0");
    chain.changes_since = get("since", "");
    capture.source_id = get("origin", "");
    capture.time = (int64_t)get_number("captured", "0");
    chain.capture = &capture;
    req.action_case = CONSTANT(START_EXPORT_REQUEST__ACTION_PUSH);
    req.push = &push;
    if (strstr(get("url", ""), ".decant-chain")) {
        req.action_case = CONSTANT(START_EXPORT_REQUEST__ACTION_CHAIN);
        req.chain = &chain;
    }
    if (get_number("live", "0")) {
        req.action_case = CONSTANT(START_EXPORT_REQUEST__ACTION_LIVE_CHAIN);
        req.live_chain = &chain;
    }
    start_export(req);
}

static void start_serving(void)
{
    TYPE(StartExportRequest) req = CONSTANT(START_EXPORT_REQUEST__INIT);
    TYPE(ServeExport) serve = CONSTANT(SERVE_EXPORT__INIT);
    char digest[DC_DIGEST_TEXT] = "sha256:";
    struct dc_err err = {0};

    (void)dc_sha256_hex("secret", strlen("secret"), digest + strlen(digest), &err);
    serve.token_digest = digest;
    req.action_case = CONSTANT(START_EXPORT_REQUEST__ACTION_SERVE);
    req.serve = &serve;
    start_export(req);
}

static uint64_t print_extent(uint64_t zeros, const uint8_t *data, size_t len)
{
    for (uint64_t i = 0; i < zeros; i++)
        (void)putchar_unlocked(0);
    if (len > 0)
        (void)fwrite(data, 1, len, stdout);
    return zeros + len;
}

/* Returns the number of bytes printed, which is at most `length`. */
static uint64_t print_content(const TYPE(ReadExportResponse) * r, uint64_t length)
{
    uint64_t done = 0;

    if (r->n_extents == 0)
        return print_extent(r->zeros, r->data.data, r->data.len);
    for (size_t i = 0, at = 0; i < r->n_extents; at += r->extents[i + 1], i += 2)
        done += print_extent(r->extents[i], r->extents[i + 1] > 0 ? r->data.data + at : NULL,
                             r->extents[i + 1]);
    return done + print_extent(DC_MIN(r->zeros_after, length - done), NULL, 0);
}

/* Prints the ETag and the digest to standard error. The digest of a format is waited for. */
static void download(void)
{
    TYPE(ReadExportRequest) req = CONSTANT(READ_EXPORT_REQUEST__INIT);
    const uint64_t end = get_number("end", "9000000000000");

    req.fill_id = get("id", "t.1");
    req.token = get("token", "secret");
    req.format = get("format", "");
    req.path = (ProtobufCBinaryData){strlen(get("path", "")), (uint8_t *)get("path", "")};
    req.offset = get_number("offset", "0");
    req.accepts_extents = req.wants_extents_digest = get_number("extents", "0");
    for (bool is_whole = false; !is_whole;) {
        req.length = end - req.offset;
        TYPE(ReadExportResponse) *r =
            call(&decant__v1alpha1__exports__descriptor, "ReadExport", &req.base);

        if (r->ready && (r->digest[0] || req.path.len > 0)) {
            req.offset += print_content(r, req.length);
            is_whole = req.offset == DC_MIN(end, r->total);
        } else {
            (void)poll(NULL, 0, 20);
        }
        if (is_whole)
            (void)fprintf(stderr, "etag=%s\ndigest=%s\n", r->etag, r->digest);
        protobuf_c_message_free_unpacked(&r->base, NULL);
    }
}

static void call_once(const char *command)
{
    Grpc__Health__V1__HealthCheckRequest health = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    TYPE(ListFillsRequest) list = CONSTANT(LIST_FILLS_REQUEST__INIT);
    TYPE(ReadVolumeRequest) read = CONSTANT(READ_VOLUME_REQUEST__INIT);
    TYPE(CancelFillRequest) cancel = CONSTANT(CANCEL_FILL_REQUEST__INIT);

    read.fill_id = cancel.fill_id = get("id", "t.1");
    read.generation = cancel.generation = (int64_t)get_number("generation", "1");
    read.target_mode = get_mode("target");
    if (strcmp(command, "health") == 0)
        (void)call(&grpc__health__v1__health__descriptor, "Check", &health.base);
    else if (strcmp(command, "read") == 0)
        (void)call(&decant__v1alpha1__volumes__descriptor, "ReadVolume", &read.base);
    else if (strcmp(command, "cancel") == 0)
        (void)call(FILLS, "CancelFill", &cancel.base);
    else
        (void)call(FILLS, "ListFills", &list.base);
    (void)puts("OK");
}

int main(int argc, char **argv)
{
    const char *command = argc > 1 ? argv[1] : "";
    struct dc_err err = {0};

    words = argv;
    dc_rpc_init();
    const struct dc_rpc_tls tls = {.dir = get("tls", "controller"),
                                   .peer_name = get("name", "decant-node")};
    if (dc_rpc_client_new(get("server", ""), &tls, &client, &err) != 0) {
        (void)puts(err.msg);
        finish(2);
    }
    if (strcmp(command, "copy") == 0)
        start_copy();
    else if (strcmp(command, "push") == 0)
        start_push();
    else if (strcmp(command, "serve") == 0)
        start_serving();
    else if (strcmp(command, "wait") == 0)
        await_end();
    else if (strcmp(command, "download") == 0)
        download();
    else
        call_once(command);
    finish(0);
}
