// SPDX-License-Identifier: Apache-2.0
/* claims/apply_start.c - have the agent, or the worker pod, at the volume fill it. */
#include <stdio.h>

#include "agents/volume_message.h"
#include "base/checksum_list.h"
#include "base/json.h"
#include "claims/apply.h"
#include "claims/fill_status.h"
#include "claims/fill_stream.h"
#include "claims/upload.h"

#define START_MS      15000u
#define CHECKSUM_SIZE (sizeof DC_CHECKSUM_IN_FILE + 255) /* as the CRD limits a name */

static void on_started(void *arg, const ProtobufCMessage *msg)
{
    struct dc_action_run *run = arg;

    dc_fill_on_status(run->control, run->entry, (const Decant__V1alpha1__FillStatus *)msg);
}

void dc_run_started(struct dc_action_run *run, const struct dc_err *err)
{
    run->agent_call = NULL;
    dc_secrets_forget(&run->entry->secrets);
    dc_fill_started(run->entry, err);
    if (run->stays_refused)
        run->entry->fill.retryable = false;
    dc_run_end(run, true);
}

static void on_start_done(void *arg, const struct dc_err *err)
{
    struct dc_action_run *run = arg;

    /* An agent of an older version misses the volume; if something else is wrong, it says so again. */
    if (run->later && err->kind == DC_BAD_INPUT)
        run->entry->fill.use = DC_USE_WANTS;
    dc_run_started(run, err);
}

/* In *source: what the claim is filled from. */
static void source_of(const struct dc_action_run *run, const struct dc_volume_message *copied,
                      Decant__V1alpha1__RemoteSource *remote, struct dc_source_message *source)
{
    dc_run_source(run, source);
    if (remote)
        dc_source_message_remote(remote, source);
    else if (copied)
        dc_source_message_copy(&copied->volume, source);
}

/* Or where the agent finds it. */
static char *checksum_of(const struct dc_action_run *run, char ret[CHECKSUM_SIZE])
{
    const char *file = dc_json_str(run->spec, "checksumFile");

    if (!file)
        return (char *)(uintptr_t)dc_json_text_or_empty(run->spec, "checksum");
    (void)snprintf(ret, CHECKSUM_SIZE, DC_CHECKSUM_IN_FILE "%s", file);
    return ret;
}

/* An earlier worker's: as it was told, or by a controller that is gone. */
static char *checkpoint_of(const struct dc_action_run *run)
{
    const char *reported = run->entry->fill.checkpoint;
    const char *noted = dc_json_annotation(run->hidden, DC_NOTE_CHECKPOINT);

    return (char *)(uintptr_t)(reported ? reported : noted ? noted : "");
}

static void start_fill(struct dc_action_run *run, const struct dc_observation *s,
                       const struct dc_volume_message *volume,
                       const struct dc_volume_message *copied,
                       Decant__V1alpha1__RemoteSource *remote)
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    const struct dc_agent_events events = {
        .message = on_started, .done = on_start_done, .arg = run};
    struct dc_source_message source = {0};
    struct dc_upload_message upload;
    struct dc_agent_pod pod;
    struct dc_err err = {0};
    char claim[DC_CLAIM_TEXT_SIZE], checksum[CHECKSUM_SIZE];

    run->entry->fill.change = 0; /* the agent may be another one */
    if (dc_run_find_pod(run, run->node, &pod) &&
        !dc_fill_watch(run->control, run->entry, &pod, &err)) {
        on_start_done(run, &err);
        return;
    }

    source_of(run, copied, remote, &source);
    if (s && dc_upload_is(s))
        dc_upload_message(s, run->entry->ns, &upload, &source);
    req.fill_id = run->entry->fill.hidden_uid;
    req.generation = run->generation;
    req.claim = (char *)(uintptr_t)dc_claim_text(run->entry->ns, run->entry->name, claim);
    req.volume = volume ? (Decant__V1alpha1__Volume *)(uintptr_t)&volume->volume : NULL;
    req.attach_later = run->later;
    req.upload_begun = s && s->observed.hidden.sends;
    req.source = &source.source;
    req.content_type = source.content;
    req.device_nodes = source.device_nodes;
    req.checksum = checksum_of(run, checksum);
    if (s)
        req.validator = (char *)(uintptr_t)dc_json_text_or_empty(s->used, "validator");
    req.preallocate = dc_json_bool(run->spec, "preallocation");
    if (run->worker)
        req.checkpoint = checkpoint_of(run);
    if (!dc_run_call(run, run->node, "StartFill", &req.base, START_MS, &events, &err))
        on_start_done(run, &err);
}

void dc_run_start_here(struct dc_action_run *run, const struct dc_observation *s,
                       Decant__V1alpha1__RemoteSource *remote)
{
    const json_t *beside = remote ? NULL : run->copied;
    struct dc_volume_message volume = {0}, copied = {0};
    struct dc_err err = {0};

    if (run->later) {
        start_fill(run, s, NULL, NULL, NULL);
        return;
    }
    if (dc_run_describe(run, run->volume, run->node, &volume, &err) == 0 &&
        (!beside || dc_run_describe(run, beside, run->node, &copied, &err) == 0))
        start_fill(run, s, &volume, beside ? &copied : NULL, remote);
    dc_volume_message_done(&volume);
    dc_volume_message_done(&copied);
    if (err.kind != DC_OK) /* else START has told, and the run may be gone */
        on_start_done(run, &err);
}
