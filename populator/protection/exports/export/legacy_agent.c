// SPDX-License-Identifier: Apache-2.0
/*
 * exports/export/legacy_agent.c - StartFill and ProbeSource for agents that answer
 * UNIMPLEMENTED to StartExport and ReserveFolder.
 */
#include "exports/export/legacy_agent.h"

#include "base/num.h"
#include "exports/bucket_layout.h"

void dc_ex_legacy_start_export(const struct dc_view *v, const struct dc_agent_pod *agent,
                               const Decant__V1alpha1__StartExportRequest *request,
                               uint32_t timeout_ms, struct dc_outcome *out)
{
    const struct dc_ex_context *c = v->context;
    struct dc_legacy_request_view released;

    dc_export_request_to_legacy(request, &released);
    out->step = DC_EX_STEP_START;
    dc_call_agent(out, c->agents, agent, "StartFill", &released.request.base, timeout_ms);
}

/*
 * Lists the objects that must not exist. The manifests may be ours once
 * status.push.storingManifests is set. Returns NULL if out of memory.
 */
static const json_t *list_objects_to_probe(struct dc_view *v, const json_t *export)
{
    dc_autojson json_t *names = dc_ex_object_names(export, DC_EX_UNWRITTEN_OBJECTS);
    const bool adds_manifests =
        dc_ex_is_all_stored(export) && !dc_json_bool(export, "status.push.storingManifests");

    if ((adds_manifests &&
         json_array_append_new(names, json_string(DC_BACKUP_MANIFESTS)) != 0) ||
        json_array_append_new(names, json_string(DC_BACKUP_OWNER)) != 0)
        return NULL;
    return dc_view_hold(v, dc_steal(names));
}

/* Clamps the index, because the list may have shrunk since the last probe. */
static const char *get_probed_name(const json_t *names, unsigned probe)
{
    return json_string_value(
        json_array_get(names, DC_MIN((size_t)probe, json_array_size(names)) - 1));
}

void dc_ex_legacy_probe_prefix(struct dc_view *v, const json_t *export,
                               struct dc_ex_bucket *bucket, unsigned probes,
                               struct dc_ex_failure *failure, struct dc_outcome *out)
{
    Decant__V1alpha1__ProbeSourceRequest request = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    const struct dc_ex_object_call call = {
        DC_EX_STEP_PROBE, "ProbeSource", &request.base, &request.source,
        get_probed_name(list_objects_to_probe(v, export), probes)};

    if (!call.object)
        (void)dc_fail(&out->failure, DC_NO_MEMORY, 0, "VolumeExport %s", v->key);
    else
        dc_ex_call_any_agent(v, export, bucket, &call, failure, out);
}

const char *dc_ex_legacy_handle_probe(struct dc_view *v, const json_t *export,
                                      struct dc_ex_bucket *bucket, unsigned *probes,
                                      struct dc_ex_failure *failure)
{
    const Decant__V1alpha1__ProbeSourceResponse *reply =
        (const void *)dc_ex_get_agent_reply(v, bucket, NULL, failure);
    const json_t *names = list_objects_to_probe(v, export);
    const unsigned done = *probes;

    *probes = 0;
    if (!reply || !names)
        return NULL;
    const Decant__V1alpha1__FillError *refusal = reply->refusal;
    const enum dc_err_kind kind = refusal ? dc_err_kind_of(refusal->reason) : DC_OK;

    /*
     * A format error also shows that the object exists: text files are rejected as disk images.
     */
    if (kind == DC_OK || kind == DC_BAD_INPUT || kind == DC_UNSUPPORTED || kind == DC_CORRUPT)
        return get_probed_name(names, done);
    if (kind != DC_NOT_FOUND && kind != DC_DENIED)
        dc_ex_record_failure(failure, v, dc_ex_push_reason(refusal->reason), refusal->message);
    else if (done < json_array_size(names))
        *probes = done + 1;
    else
        return "";
    return NULL;
}
