// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/legacy_export.c - converts between StartExport and its StartFill equivalent in version
 * 0.1.
 */
#include "rpc/legacy_export.h"

#include "base/num.h"

#define ACTION(name) DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_##name
#define SOURCE(name) DECANT__V1ALPHA1__SOURCE__KIND_##name
#define EXPORT(name) DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_##name
#define FILL(name)   DECANT__V1ALPHA1__FILL_PHASE__##name

/* --- Requests --- */

static int take_destination(const Decant__V1alpha1__Source *to,
                            Decant__V1alpha1__Destination *ret, struct dc_err *err)
{
    if (to && to->kind_case == SOURCE(HTTP)) {
        ret->kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET;
        ret->bucket = to->http;
    } else if (to && to->kind_case == SOURCE(REGISTRY)) {
        ret->kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_REGISTRY;
        ret->registry = to->registry;
    } else {
        return dc_fail(err, DC_BAD_INPUT, 0, "lend.export.push.to: expected http or registry");
    }
    return 0;
}

static int take_action(const Decant__V1alpha1__Export *from, struct dc_export_request_view *ret,
                       struct dc_err *err)
{
    const Decant__V1alpha1__Push *push = from->push           ? from->push
                                         : from->checked_push ? from->checked_push
                                                              : from->chain_push;

    if (!push) {
        ret->serve.version = from->version;
        ret->serve.token_digest = from->token_digest;
        ret->request.action_case = ACTION(SERVE);
        ret->request.serve = &ret->serve;
        return 0;
    }
    if (take_destination(push->to, &ret->destination, err) != 0)
        return -1;
    if (!!from->push + !!from->checked_push + !!from->chain_push > 1)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "lend.export: expected one of push, checked_push and chain_push");
    if (from->chain_push || push->changes_since[0]) {
        ret->chain.destination = &ret->destination;
        ret->chain.format = push->format;
        ret->chain.changes_since = push->changes_since;
        ret->request.action_case = ACTION(CHAIN);
        ret->request.chain = &ret->chain;
    } else {
        ret->push.destination = &ret->destination;
        ret->push.format = push->format;
        ret->push.read_back = from->checked_push != NULL;
        ret->request.action_case = ACTION(PUSH);
        ret->request.push = &ret->push;
    }
    return 0;
}

int dc_export_request_from_legacy(const Decant__V1alpha1__StartFillRequest *from,
                                  struct dc_export_request_view *ret, struct dc_err *err)
{
    if (from->volume || !from->source || from->source->kind_case != SOURCE(VOLUME))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "lend: expected source.volume, which is exported, and no volume");
    if (from->checksum[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "checksum: not supported when a volume is copied; remove it");
    *ret = (struct dc_export_request_view){
        DECANT__V1ALPHA1__START_EXPORT_REQUEST__INIT, DECANT__V1ALPHA1__SERVE_EXPORT__INIT,
        DECANT__V1ALPHA1__PUSH_EXPORT__INIT, DECANT__V1ALPHA1__CHAIN_EXPORT__INIT,
        DECANT__V1ALPHA1__DESTINATION__INIT};
    ret->request.export_id = from->fill_id;
    ret->request.generation = from->generation;
    ret->request.claim = from->claim;
    ret->request.volume = from->source->volume->volume;
    return take_action(from->lend->export, ret, err);
}

static Decant__V1alpha1__Push *put_push(const Decant__V1alpha1__Destination *to, char *format,
                                        struct dc_legacy_request_view *ret)
{
    if (to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_REGISTRY) {
        ret->to.kind_case = SOURCE(REGISTRY);
        ret->to.registry = to->registry;
    } else {
        ret->to.kind_case = SOURCE(HTTP);
        ret->to.http = to->bucket;
    }
    ret->push.to = &ret->to;
    ret->push.format = format;
    return &ret->push;
}

void dc_export_request_to_legacy(const Decant__V1alpha1__StartExportRequest *from,
                                 struct dc_legacy_request_view *ret)
{
    *ret = (struct dc_legacy_request_view){DECANT__V1ALPHA1__START_FILL_REQUEST__INIT,
                                           DECANT__V1ALPHA1__SOURCE__INIT,
                                           DECANT__V1ALPHA1__SOURCE__INIT,
                                           DECANT__V1ALPHA1__VOLUME_SOURCE__INIT,
                                           DECANT__V1ALPHA1__LEND__INIT,
                                           DECANT__V1ALPHA1__EXPORT__INIT,
                                           DECANT__V1ALPHA1__PUSH__INIT};
    ret->request.fill_id = from->export_id;
    ret->request.generation = from->generation;
    ret->request.claim = from->claim;
    ret->request.source = &ret->source;
    ret->source.kind_case = SOURCE(VOLUME);
    ret->source.volume = &ret->volume;
    ret->volume.volume = from->volume;
    ret->request.lend = &ret->lend;
    ret->lend.export = &ret->export;
    if (from->action_case == ACTION(SERVE)) {
        ret->export.version = from->serve->version;
        ret->export.token_digest = from->serve->token_digest;
    } else if (from->action_case == ACTION(CHAIN)) {
        ret->export.chain_push = put_push(from->chain->destination, from->chain->format, ret);
        ret->push.changes_since = from->chain->changes_since;
    } else if (from->push->read_back) {
        ret->export.checked_push = put_push(from->push->destination, from->push->format, ret);
    } else {
        ret->export.push = put_push(from->push->destination, from->push->format, ret);
    }
}

/* --- Status --- */

static const Decant__V1alpha1__FillPhase fill_phases[] = {
    [EXPORT(ATTACHING)] = FILL(ATTACHING), [EXPORT(SERVING)] = FILL(WRITING),
    [EXPORT(PUSHING)] = FILL(WRITING),     [EXPORT(VERIFYING)] = FILL(FLUSHING),
    [EXPORT(DETACHING)] = FILL(RELEASING), [EXPORT(SUCCEEDED)] = FILL(SUCCEEDED),
    [EXPORT(FAILED)] = FILL(FAILED),
};

void dc_export_status_to_legacy(const Decant__V1alpha1__ExportStatus *from,
                                struct dc_legacy_status_view *ret)
{
    Decant__V1alpha1__FillStatus *to = &ret->status;

    *ret = (struct dc_legacy_status_view){DECANT__V1ALPHA1__FILL_STATUS__INIT,
                                          DECANT__V1ALPHA1__EXPORT_STATE__INIT};
    to->fill_id = from->export_id;
    to->generation = from->generation;
    to->phase = fill_phases[from->phase];
    to->error = from->error;
    to->content = from->content;
    if (from->phase == EXPORT(SERVING)) {
        to->export = &ret->state;
        ret->state.token_digest = from->token_digest;
        ret->state.size = from->size;
        ret->state.digest = from->digest;
        ret->state.tree = from->tree;
        return;
    }
    to->total_bytes = from->size;
    to->image_bytes = from->tree ? 0 : from->size;
    to->pulled_bytes = from->read_bytes;
    to->durable_bytes = from->stored_bytes;
    to->resumed_bytes = from->resumed_bytes;
    to->verified_bytes = from->verified_bytes;
    to->retries = from->retries;
    to->download_waits = from->waits_for;
    to->digest = from->digest;
}

static Decant__V1alpha1__ExportPhase get_export_phase(const Decant__V1alpha1__FillStatus *from,
                                                      bool serves)
{
    if (from->phase == FILL(WRITING) && serves)
        return from->export ? EXPORT(SERVING) : EXPORT(DETACHING);
    if (from->phase == FILL(WRITING))
        return EXPORT(PUSHING);
    for (unsigned phase = 0; phase < DC_LEN(fill_phases); phase++) {
        if (fill_phases[phase] == from->phase)
            return (Decant__V1alpha1__ExportPhase)phase;
    }
    return EXPORT(ATTACHING);
}

void dc_export_status_from_legacy(const Decant__V1alpha1__FillStatus *from, bool serves,
                                  Decant__V1alpha1__ExportStatus *ret)
{
    decant__v1alpha1__export_status__init(ret);
    ret->export_id = from->fill_id;
    ret->generation = from->generation;
    ret->phase = get_export_phase(from, serves);
    ret->error = from->error;
    ret->content = from->content;
    if (from->export) {
        ret->token_digest = from->export->token_digest;
        ret->size = from->export->size;
        ret->digest = from->export->digest;
        ret->tree = from->export->tree;
        return;
    }
    ret->size = from->total_bytes;
    ret->tree = from->phase == FILL(SUCCEEDED) && from->image_bytes == 0;
    ret->read_bytes = from->pulled_bytes;
    ret->stored_bytes = from->durable_bytes;
    ret->resumed_bytes = from->resumed_bytes;
    ret->verified_bytes = from->verified_bytes;
    ret->retries = from->retries;
    ret->waits_for = from->download_waits;
    ret->digest = from->digest;
}
