// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/handovers.c - follows the rules of driver/node/service/handovers.c. */
#include "sim/neighbours/handovers.h"

#include <string.h>

#define KEYS_MAX 1000

/* "NODE/NAMESPACE OF THE AGENT/KEY" -> the fields of the latest handover. */
static json_t *logs;

void sim_erase_handovers(void)
{
    logs = sim_keep(json_object());
}

static const char *format_place(const struct sim_call *call, const char *key)
{
    return sim_text("%s/%s/%s", call->node, sim_namespace(call->pod), key);
}

static const ProtobufCMessage *record_handover(const struct sim_call *call)
{
    static const Decant__V1alpha1__RecordHandoverResponse reply =
        DECANT__V1ALPHA1__RECORD_HANDOVER_RESPONSE__INIT;
    const Decant__V1alpha1__Handover *h = (const void *)call->request;

    sim_require(h->key[0] && protobuf_c_message_get_packed_size(&h->base) <= 1000,
                "the handover is invalid");
    assert_true(
        dc_json_put(logs, format_place(call, h->key),
                    json_pack("[ssss]", h->volume_uid, h->claim_uid, h->claim, h->digest)));
    return &reply.base;
}

static const ProtobufCMessage *find_handovers(const struct sim_call *call)
{
    static Decant__V1alpha1__FindHandoversResponse reply =
        DECANT__V1ALPHA1__FIND_HANDOVERS_RESPONSE__INIT;
    static Decant__V1alpha1__Handover found[KEYS_MAX], *pointers[KEYS_MAX];
    const Decant__V1alpha1__FindHandoversRequest *req = (const void *)call->request;

    sim_require(req->n_keys <= KEYS_MAX, "too many keys");
    reply.handovers = pointers;
    reply.n_handovers = 0;
    for (size_t i = 0; i < req->n_keys; i++) {
        json_t *fields = json_object_get(logs, format_place(call, req->keys[i]));
        Decant__V1alpha1__Handover *h = &found[i];

        decant__v1alpha1__handover__init(h);
        h->key = req->keys[i];
        if (fields && json_unpack(fields, "[ssss]", &h->volume_uid, &h->claim_uid, &h->claim,
                                  &h->digest) == 0)
            pointers[reply.n_handovers++] = h;
    }
    return &reply.base;
}

const ProtobufCMessage *sim_serve_handovers(const struct sim_call *call)
{
    if (strcmp(call->method, "RecordHandover") == 0)
        return record_handover(call);
    return strcmp(call->method, "FindHandovers") == 0 ? find_handovers(call) : NULL;
}
