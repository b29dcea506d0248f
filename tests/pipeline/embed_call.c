// SPDX-License-Identifier: Apache-2.0
/*
 * embed_call SOCKET URL: lists an agent's fills, probes URL, and prints one line with both
 * results.
 */
#include <inttypes.h>
#include <stdio.h>

#include "proto/decant.pb-c.h"
#include "rpc/rpc.h"

static ProtobufCMessage *call(struct dc_rpc_client *client, const char *method,
                              const ProtobufCMessage *req, struct dc_err *err)
{
    ProtobufCMessage *reply = NULL;

    (void)dc_rpc_call(client, &decant__v1alpha1__fills__descriptor, method, req, 10000, &reply,
                      NULL, err);
    return reply;
}

static int ask(struct dc_rpc_client *client, const char *url, struct dc_err *err)
{
    Decant__V1alpha1__ListFillsRequest list = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    Decant__V1alpha1__ProbeSourceRequest probe = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__HttpSource http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;

    http.url = (char *)(uintptr_t)url; /* the fields are not const, but are only read */
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    source.http = &http;
    probe.source = &source;

    ProtobufCMessage *fills = call(client, "ListFills", &list.base, err);
    if (!fills)
        return -1;
    printf("%zu fills, ", ((Decant__V1alpha1__ListFillsResponse *)fills)->n_fills);
    protobuf_c_message_free_unpacked(fills, NULL);

    ProtobufCMessage *seen = call(client, "ProbeSource", &probe.base, err);
    if (!seen)
        return -1;
    const Decant__V1alpha1__ProbeSourceResponse *image =
        (const Decant__V1alpha1__ProbeSourceResponse *)seen;
    if (image->refusal)
        printf("refused: %s\n", image->refusal->reason);
    else
        printf("%s image of %" PRIu64 " bytes\n", image->format, image->virtual_bytes);
    protobuf_c_message_free_unpacked(seen, NULL);
    return 0;
}

int main(int argc, char **argv)
{
    struct dc_rpc_client *client;
    struct dc_err err = {0};
    char target[160];
    int rc = 1;

    if (argc != 3)
        return 2;
    (void)snprintf(target, sizeof target, "unix://%s", argv[1]);
    dc_rpc_init();
    if (dc_rpc_client_new(target, NULL, &client, &err) == 0) {
        rc = ask(client, argv[2], &err) == 0 ? 0 : 1;
        dc_rpc_client_free(client);
    }
    if (rc != 0)
        (void)fprintf(stderr, "embed_call: %s\n", err.msg);
    dc_rpc_exit();
    return rc;
}
