// SPDX-License-Identifier: Apache-2.0
/* restores/metadata_loss.c - refuses a loss of file metadata that the user does not expect. */
#include "restores/metadata_loss.h"

#include "base/text/buf.h"
#include "chain/manifests_header.h"
#include "restores/move_command.h"
#include "runtime/process/runtime.h"
#include "schedules/snapshot_losses.h"
#include "shared/volumes/trusted_attributes.h"

#define ADVISE_ACCEPTING \
    "To accept that, add --accept-loss " DC_INDICATION_LOSSY " (spec.acceptedLosses)"

/* What the message of a refused move has room for. */
#define COMMAND_MAX (DC_WS_TEXT_SIZE - 260)

static bool accepts_loss(const json_t *object)
{
    return dc_losses_from_json(dc_json_at(object, "spec.acceptedLosses")) & DC_LOSS_METADATA;
}

/* --- Moves by pods --- */

/* The route can change until the copy is complete. The new PV then shows the last one. */
static bool is_copied_by_pod(const struct dc_wr_observation *s, const struct dc_wr_objects *x)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    return dc_json_annotation(x->pv, DC_ANNOTATION_MODE) ||
           dc_json_annotation(dc_view_get(s->view, DC_KUBE_PVC, s->view->config->volumes_ns,
                                          dc_temporary_pvc_name(dc_uid(x->copy), name)),
                              DC_ANNOTATION_MODE);
}

static void check_moved_claim(struct dc_wr_observation *s, const struct dc_wr_objects *x)
{
    dc_autobuf struct dc_buf command = DC_BUF(COMMAND_MAX);
    const json_t *pv =
        dc_view_get(s->view, DC_KUBE_PV, NULL, dc_json_str(x->claim, "spec.volumeName"));

    if (!x->copy || dc_json_text_is(x->copy, "spec.volumeMode", "Block") ||
        !dc_may_have_trusted_attributes(pv) || !is_copied_by_pod(s, x))
        return;
    (void)dc_ws_refuse(
        &s->observed.objection, DC_LOSS_REFUSED,
        "the move would lose metadata: a pod has to copy the files of PVC %.63s, "
        "and cannot see any trusted.* extended attributes. Mainly the layers of container "
        "images have those" DC_ACCEPT_ADVICE "%s",
        dc_name(x->claim),
        dc_wr_format_move_command(s->restore, DC_LOSS_METADATA, &command) &&
                dc_buf_addf(&command, " -n %s", dc_namespace(s->restore))
            ? command.data
            : "create the WorkloadRestore again with spec.acceptedLosses: "
              "[" DC_INDICATION_LOSSY "]");
}

/* --- Snapshots and backups --- */

/* A snapshot that reported the loss when it was taken stays restorable. */
static bool has_announced_loss(const json_t *snapshot)
{
    const json_t *indications = dc_json_at(snapshot, "status.sourceIndications");

    return accepts_loss(snapshot) ||
           dc_json_find(indications, "indication", DC_INDICATION_LOSSY) ||
           dc_json_find(indications, "indication", DC_INDICATION_UNTESTED);
}

const char *dc_wr_get_left_out(const struct dc_wr_objects *x)
{
    /* The annotation of a reused PV is from the time when it was first populated. */
    return dc_json_bool(x->volume, "reused")
               ? NULL
               : dc_json_annotation(x->pv, DC_ANNOTATION_LEFT_OUT);
}

static void check_new_volume(struct dc_wr_observation *s, const struct dc_wr_objects *x)
{
    const char *left_out = dc_wr_get_left_out(x);

    if (left_out)
        (void)dc_ws_refuse(&s->observed.objection, DC_LOSS_REFUSED,
                           "PVC %.63s would lose metadata: %.300s. " ADVISE_ACCEPTING,
                           dc_json_text_or_empty(x->volume, "claimName"), left_out);
}

void dc_wr_check_metadata_loss(struct dc_wr_observation *s)
{
    const json_t *snapshot = s->related->snapshot;

    if (accepts_loss(s->restore))
        return;
    if (s->observed.not_preserved && snapshot && !has_announced_loss(snapshot))
        (void)dc_ws_refuse(&s->observed.objection, DC_LOSS_REFUSED, "%s. " ADVISE_ACCEPTING,
                           s->observed.not_preserved);
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        check_new_volume(s, &s->objects[i]);
    /* A move that an earlier release has begun is finished. */
    if (!dc_json_bool(s->restore, "status.refusesLosses"))
        return;
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        check_moved_claim(s, &s->objects[i]);
}
