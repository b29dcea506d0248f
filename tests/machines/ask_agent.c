// SPDX-License-Identifier: Apache-2.0
/*
 * ask_agent.c - starts fills on a worker, as the controller and the gateway do, and prints
 * their results.
 *
 *   ask_agent ADDRESS TLS-DIR GENERATION BYTES-A-SECOND CAPACITY (NAMESPACE/ID KIND SOURCE)...
 *
 * KIND is block, zeroed-block, disk, archive or files. A SOURCE that is a path is uploaded.
 * Prints "ID waits: REASON" whenever that changes, and "ID OK|REASON resumed=BYTES
 * NOTE-OR-ERROR" when a fill ends.
 */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/system/files.h"
#include "decant/cleanup.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc.h"

enum { CALL_MS = 120000, POLL_MS = 100, FILLS_MAX = 64, PIECE = 256 * 1024, FIRST_FILL = 6 };

struct session {
    struct dc_rpc_client *agent;
    int64_t generation;
    uint64_t rate, capacity;
    struct fill {
        char *claim, *id, *kind, *source;
        bool waits, has_ended;
    } fills[FILLS_MAX];
    size_t n, ended, failed;
};

/* Retries while the agent is not ready. The calling script enforces the timeout. */
static void *call(const struct session *s, const ProtobufCServiceDescriptor *service,
                  const char *method, const ProtobufCMessage *request)
{
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    for (int tries = 0; tries < 50 && (tries == 0 || err.kind == DC_UNAVAILABLE); tries++) {
        dc_err_clear(&err);
        if (dc_rpc_call(s->agent, service, method, request, CALL_MS, &reply, NULL, &err) == 0)
            return reply;
        (void)poll(NULL, 0, POLL_MS);
    }
    printf("%s: %s\n", method, err.msg);
    exit(2);
}

static void start_fill(const struct session *s, const struct fill *f)
{
    Decant__V1alpha1__StartFillRequest request = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__Volume volume = DECANT__V1ALPHA1__VOLUME__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__HttpSource http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;
    Decant__V1alpha1__UploadSource upload = DECANT__V1ALPHA1__UPLOAD_SOURCE__INIT;
    Decant__V1alpha1__Files files = DECANT__V1ALPHA1__FILES__INIT;

    request.fill_id = f->id;
    request.claim = upload.upload = f->claim;
    request.generation = s->generation;
    request.volume = &volume;
    request.source = &source;
    volume.capacity_bytes = s->capacity;
    volume.reads_as_zeros = strcmp(f->kind, "zeroed-block") == 0;
    if (strcmp(f->kind, "block") != 0 && !volume.reads_as_zeros)
        volume.mode = DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    if (strcmp(f->kind, "archive") == 0)
        request.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE;
    if (strcmp(f->kind, "files") == 0) {
        request.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
        source.files = &files;
    }
    if (f->source[0] == '/') {
        source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD;
        source.upload = &upload;
    } else {
        source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
        source.http = &http;
        http.url = f->source;
        request.bytes_per_s = s->rate;
    }
    protobuf_c_message_free_unpacked(
        call(s, &decant__v1alpha1__fills__descriptor, "StartFill", &request.base), NULL);
}

/* Sends from the offset that the agent requests, which is its last checkpoint after a crash. */
static void send_upload(const struct session *s, const struct fill *f)
{
    static uint8_t piece[PIECE];
    Decant__V1alpha1__PutUploadRequest request = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    dc_autoclose int fd = open(f->source, O_RDONLY | O_CLOEXEC);

    request.upload = f->claim;
    request.fill_id = request.sender = f->id;
    request.total = (uint64_t)lseek(fd, 0, SEEK_END);
    for (bool done = false; !done;) {
        request.data =
            (ProtobufCBinaryData){dc_file_read_at(fd, piece, PIECE, request.offset), piece};
        request.last = request.offset + request.data.len == request.total;
        Decant__V1alpha1__UploadState *state =
            call(s, &decant__v1alpha1__uploads__descriptor, "PutUpload", &request.base);
        if (state->problem) {
            printf("%s %s %s\n", f->id, state->problem->reason, state->problem->message);
            exit(1);
        }
        done = state->done;
        request.offset = state->offset;
        protobuf_c_message_free_unpacked(&state->base, NULL);
        if (s->rate > 0)
            (void)poll(NULL, 0, (int)(PIECE * UINT64_C(1000) / s->rate));
    }
}

static void report(struct session *s, struct fill *f,
                   const Decant__V1alpha1__FillStatus *status)
{
    const bool has_failed = status->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    const char *note = status->content ? status->content->left_out : "";

    if (status->download_waits[0] && !f->waits)
        printf("%s waits: %s\n", f->id, status->download_waits);
    f->waits = status->download_waits[0];
    f->has_ended = has_failed || status->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED;
    if (!f->has_ended)
        return;
    printf("%s %s resumed=%llu %s\n", f->id, has_failed ? status->error->reason : "OK",
           (unsigned long long)status->resumed_bytes,
           has_failed ? status->error->message : note);
    s->ended++;
    s->failed += has_failed;
}

static void poll_fills(struct session *s)
{
    Decant__V1alpha1__ListFillsRequest request = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    Decant__V1alpha1__ListFillsResponse *list =
        call(s, &decant__v1alpha1__fills__descriptor, "ListFills", &request.base);

    for (struct fill *f = s->fills; f < s->fills + s->n; f++) {
        for (size_t i = 0; i < list->n_fills; i++) {
            if (!f->has_ended && strcmp(list->fills[i]->fill_id, f->id) == 0)
                report(s, f, list->fills[i]);
        }
    }
    protobuf_c_message_free_unpacked(&list->base, NULL);
}

int main(int argc, char **argv)
{
    static struct session s;
    struct dc_err err = {0};

    if (argc <= FIRST_FILL || (argc - FIRST_FILL) % 3 != 0 || argc > FIRST_FILL + 3 * FILLS_MAX)
        return 2;
    setlinebuf(stdout);
    const struct dc_rpc_tls tls = {.dir = argv[2], .peer_name = "decant-node"};
    dc_rpc_init();
    if (dc_rpc_client_new(argv[1], &tls, &s.agent, &err) != 0) {
        puts(err.msg);
        return 2;
    }
    s.generation = strtoll(argv[3], NULL, 10);
    s.rate = strtoull(argv[4], NULL, 10);
    s.capacity = strtoull(argv[5], NULL, 10);
    for (char **word = argv + FIRST_FILL; *word; word += 3) {
        struct fill *f = &s.fills[s.n++];

        *f = (struct fill){
            .claim = word[0], .id = basename(word[0]), .kind = word[1], .source = word[2]};
        start_fill(&s, f);
        if (f->source[0] == '/')
            send_upload(&s, f);
    }
    for (poll_fills(&s); s.ended < s.n; poll_fills(&s))
        (void)poll(NULL, 0, POLL_MS);
    dc_rpc_client_free(s.agent);
    return s.failed > 0;
}
