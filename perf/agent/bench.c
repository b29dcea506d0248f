// SPDX-License-Identifier: Apache-2.0
/*
 * perf/agent/bench.c - N volumes made by a CSI driver and filled by an agent at once:
 * agent_bench CSI-SOCKET AGENT-ADDRESS TLS-DIR KIND URL BYTES N [NAME]; KIND is block or mount.
 * Prints milliseconds: until the first and the last volume are filled, and the sum of retries; then
 * deletes the volumes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "proto/csi.pb-c.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc.h"

#define CALL_MS  30000
#define LOOK_NS  2000000
#define GIVE_UP  (300 * DC_NS_PER_S)
#define FILLS    256
#define DRIVER   "csi.decant.dev"
#define FILLS_OF &decant__v1alpha1__fills__descriptor

struct bench {
    struct dc_rpc_client *csi, *agent;
    const char *url, *name;
    bool block;
    uint64_t bytes;
    unsigned n;
    char *id[FILLS]; /* volume ids */
};

static void die(const char *what, const struct dc_err *err)
{
    (void)fprintf(stderr, "agent_bench: %s: %s\n", what, err->msg);
    exit(1);
}

static ProtobufCMessage *call(struct dc_rpc_client *to,
                              const ProtobufCServiceDescriptor *service, const char *method,
                              const ProtobufCMessage *req)
{
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    if (dc_rpc_call(to, service, method, req, CALL_MS, &reply, NULL, &err) != 0)
        die(method, &err);
    return reply;
}

static void make_volume(struct bench *b, unsigned i)
{
    Csi__V1__CreateVolumeRequest req = CSI__V1__CREATE_VOLUME_REQUEST__INIT;
    Csi__V1__CapacityRange range = CSI__V1__CAPACITY_RANGE__INIT;
    Csi__V1__VolumeCapability cap = CSI__V1__VOLUME_CAPABILITY__INIT, *caps[] = {&cap};
    Csi__V1__VolumeCapability__AccessMode mode = CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__INIT;
    Csi__V1__VolumeCapability__BlockVolume block =
        CSI__V1__VOLUME_CAPABILITY__BLOCK_VOLUME__INIT;
    Csi__V1__VolumeCapability__MountVolume mount =
        CSI__V1__VOLUME_CAPABILITY__MOUNT_VOLUME__INIT;
    char name[64];

    (void)snprintf(name, sizeof name, "%s-%u", b->name, i);
    req.name = name;
    range.required_bytes =
        (int64_t)(b->block ? b->bytes : b->bytes + b->bytes / 8 + 32 * DC_MIB);
    req.capacity_range = &range;
    mode.mode = CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__SINGLE_NODE_WRITER;
    cap.access_mode = &mode;
    cap.access_type_case = b->block ? CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_BLOCK
                                    : CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_MOUNT;
    if (b->block)
        cap.block = &block;
    else
        cap.mount = &mount;
    req.volume_capabilities = caps;
    req.n_volume_capabilities = 1;
    ProtobufCMessage *reply =
        call(b->csi, &csi__v1__controller__descriptor, "CreateVolume", &req.base);
    b->id[i] = strdup(((Csi__V1__CreateVolumeResponse *)reply)->volume->volume_id);
    protobuf_c_message_free_unpacked(reply, NULL);
}

static void start_fill(struct bench *b, unsigned i)
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__Volume volume = DECANT__V1ALPHA1__VOLUME__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__HttpSource http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;
    char id[64];

    (void)snprintf(id, sizeof id, "%s-%u", b->name, i);
    req.fill_id = volume.pv_name = id;
    req.generation = 1;
    req.claim = (char *)(uintptr_t) "perf/claim";
    volume.driver = (char *)(uintptr_t)DRIVER;
    volume.volume_handle = b->id[i];
    volume.mode = b->block ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
                           : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    volume.access_mode = (char *)(uintptr_t) "ReadWriteOnce";
    volume.capacity_bytes = b->bytes;
    req.volume = &volume;
    http.url = (char *)(uintptr_t)b->url;
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    source.http = &http;
    req.source = &source;
    protobuf_c_message_free_unpacked(call(b->agent, FILLS_OF, "StartFill", &req.base), NULL);
}

/* How many have ended; one that has failed ends the program. */
static unsigned look(struct bench *b, unsigned *ret_retries)
{
    Decant__V1alpha1__ListFillsRequest req = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    ProtobufCMessage *reply = call(b->agent, FILLS_OF, "ListFills", &req.base);
    const Decant__V1alpha1__ListFillsResponse *r = (Decant__V1alpha1__ListFillsResponse *)reply;
    unsigned ended = 0;

    *ret_retries = 0;
    for (size_t i = 0; i < r->n_fills; i++) {
        if (strncmp(r->fills[i]->fill_id, b->name, strlen(b->name)) != 0)
            continue;
        if (r->fills[i]->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED) {
            (void)fprintf(stderr, "agent_bench: %s\n", r->fills[i]->error->message);
            exit(1);
        }
        ended += r->fills[i]->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED;
        *ret_retries += r->fills[i]->retries;
    }
    protobuf_c_message_free_unpacked(reply, NULL);
    return ended;
}

static void run(struct bench *b)
{
    uint64_t began = dc_clock_ns(), first = 0, last = 0;
    unsigned retries = 0;

    for (unsigned i = 0; i < b->n; i++) {
        make_volume(b, i);
        start_fill(b, i);
    }
    for (unsigned ended = 0; ended < b->n;
         (void)nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL)) {
        ended = look(b, &retries);
        last = dc_clock_ns();
        if (ended > 0 && first == 0)
            first = last;
        if (last - began > GIVE_UP)
            die("waiting", &(struct dc_err){.msg = "it takes too long"});
    }
    (void)printf("%llu %llu %u\n", (first - began) / DC_NS_PER_MS,
                 (last - began) / DC_NS_PER_MS, retries);
}

static void clean(struct bench *b)
{
    for (unsigned i = 0; i < b->n; i++) {
        Decant__V1alpha1__ReleaseFillRequest release =
            DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;
        Csi__V1__DeleteVolumeRequest req = CSI__V1__DELETE_VOLUME_REQUEST__INIT;
        char id[64];

        (void)snprintf(id, sizeof id, "%s-%u", b->name, i);
        release.fill_id = id;
        req.volume_id = b->id[i];
        protobuf_c_message_free_unpacked(call(b->agent, FILLS_OF, "ReleaseFill", &release.base),
                                         NULL);
        protobuf_c_message_free_unpacked(
            call(b->csi, &csi__v1__controller__descriptor, "DeleteVolume", &req.base), NULL);
        free(b->id[i]);
    }
}

int main(int argc, char **argv)
{
    struct bench b = {0};
    struct dc_err err = {0};

    if (argc < 8) {
        (void)fprintf(stderr,
                      "usage: agent_bench CSI-SOCKET AGENT-ADDRESS TLS-DIR block|mount URL "
                      "BYTES N [NAME]\n");
        return 2;
    }
    const struct dc_rpc_tls tls = {.dir = argv[3], .peer_name = "decant-node"};
    b.block = strcmp(argv[4], "block") == 0;
    b.url = argv[5];
    b.bytes = strtoull(argv[6], NULL, 10);
    b.n = (unsigned)strtoul(argv[7], NULL, 10);
    b.name = argc > 8 ? argv[8] : "bench";
    if (b.n < 1 || b.n > FILLS)
        return 2;
    dc_rpc_init();
    if (dc_rpc_client_new(argv[1], NULL, &b.csi, &err) != 0 ||
        dc_rpc_client_new(argv[2], &tls, &b.agent, &err) != 0)
        die("connect", &err);
    run(&b);
    clean(&b);
    dc_rpc_client_free(b.csi);
    dc_rpc_client_free(b.agent);
    dc_rpc_exit();
    return 0;
}
