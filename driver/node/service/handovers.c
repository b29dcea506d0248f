// SPDX-License-Identifier: Apache-2.0
/* node/service/handovers.c - RecordHandover and FindHandovers. */
#include <stdlib.h>
#include <string.h>

#include "node/service/service.h"
#include "node/state/handover_log.h"

/* These limits keep a response within the maximum message size. */
#define HANDOVER_BYTES_MAX 1000
#define KEYS_MAX           1000

int dc_node_record_handover(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *msg, ProtobufCMessage *reply,
                            struct dc_err *err)
{
    const Decant__V1alpha1__Handover *h = (const void *)msg;
    const struct dc_agent *agent = service;
    dc_autojson json_t *record = json_pack(
        "{si ss ss ss ss ss}", "version", 1, "key", h->key, "volume_uid", h->volume_uid,
        "claim_uid", h->claim_uid, "claim", h->claim, "digest", h->digest);

    (void)call, (void)reply;
    if (!record || !h->key[0] || protobuf_c_message_get_packed_size(msg) > HANDOVER_BYTES_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "RecordHandover: the key is empty, or a field is too long or not UTF-8");
    return dc_handover_log_add(agent->state_dir, record, err);
}

static bool add_handover(Decant__V1alpha1__FindHandoversResponse *reply, const json_t *record)
{
    Decant__V1alpha1__Handover *h = malloc(sizeof *h);

    if (!h)
        return false;
    decant__v1alpha1__handover__init(h);
    reply->handovers[reply->n_handovers++] = h;
    h->key = strdup(dc_json_text_or_empty(record, "key"));
    h->volume_uid = strdup(dc_json_text_or_empty(record, "volume_uid"));
    h->claim_uid = strdup(dc_json_text_or_empty(record, "claim_uid"));
    h->claim = strdup(dc_json_text_or_empty(record, "claim"));
    h->digest = strdup(dc_json_text_or_empty(record, "digest"));
    return h->key && h->volume_uid && h->claim_uid && h->claim && h->digest;
}

int dc_node_find_handovers(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                           ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__FindHandoversRequest *req = (const void *)msg;
    Decant__V1alpha1__FindHandoversResponse *response = (void *)reply;
    const struct dc_agent *agent = service;
    dc_autojson json_t *wanted = json_object();

    (void)call;
    for (size_t i = 0; i < req->n_keys; i++)
        if (i >= KEYS_MAX || !dc_json_put(wanted, req->keys[i], json_null()))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "FindHandovers: more than %d keys, or one is not UTF-8", KEYS_MAX);
    if (dc_handover_log_find(agent->state_dir, wanted, err) != 0)
        return -1;
    response->handovers = calloc(req->n_keys + 1, sizeof *response->handovers);
    for (size_t i = 0; i < req->n_keys; i++) {
        const json_t *record = json_object_get(wanted, req->keys[i]);

        if (!response->handovers || (json_is_object(record) && !add_handover(response, record)))
            return dc_fail(err, DC_NO_MEMORY, 0, "handovers");
    }
    return 0;
}
