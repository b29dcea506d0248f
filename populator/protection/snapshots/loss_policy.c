// SPDX-License-Identifier: Apache-2.0
/* snapshots/loss_policy.c - refuses snapshots with known losses, and explains losses. */
#include "snapshots/loss_policy.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/retention.h"
#include "chain/manifests_header.h"
#include "runtime/frame/restored_objects.h"
#include "schedules/scheduled_snapshot.h"

/* Returns the name of the schedule that this object is or belongs to, or NULL. */
static const char *get_schedule_name(const json_t *snapshot, char ret[DC_SCHEDULED_NAME_SIZE])
{
    const char *name = dc_name(snapshot);

    if (dc_json_str(snapshot, "spec.schedule"))
        return name;
    if (!dc_json_label(snapshot, DC_LABEL_SCHEDULE) || dc_retention_parse_name_time(name) == 0)
        return NULL;
    (void)snprintf(ret, DC_SCHEDULED_NAME_SIZE, "%.*s",
                   (int)(strlen(name) - strlen("-20260131-020000")), name);
    return ret;
}

bool dc_ws_refuses_losses(struct dc_view *v, const json_t *snapshot)
{
    char buffer[DC_SCHEDULED_NAME_SIZE];
    const char *name = get_schedule_name(snapshot, buffer);

    if (!name)
        return true;
    const json_t *schedule =
        dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(snapshot), name);
    if (!schedule || dc_json_annotation(schedule, DC_ANNOTATION_RECOVERED_FROM) ||
        dc_is_restored_object(schedule))
        return false;
    return !dc_json_str(schedule, "status.phase") ||
           dc_json_bool(schedule, "status.refusesLosses");
}

/* The command line can name a workload, a single PVC, or all PVCs of a namespace. */
static bool format_source_argument(const json_t *snapshot, char ret[DC_WORKLOAD_SOURCE_SIZE])
{
    const json_t *source = dc_json_at(snapshot, "spec.source");
    const char *name = dc_json_str(source, "name");

    (void)snprintf(ret, DC_WORKLOAD_SOURCE_SIZE, "%s/%s",
                   name ? dc_json_text_or_empty(source, "kind") : "namespace",
                   name ? name : dc_namespace(snapshot));
    for (char *at = ret; *at != '/'; at++)
        *at |= 'a' - 'A';
    return !json_object_get(source, "names") &&
           json_object_size(json_object_get(source, "selector")) == 0;
}

const char *dc_ws_advise_on_losses(const json_t *snapshot, unsigned losses,
                                   char ret[DC_WS_TEXT_SIZE])
{
    char buffer[DC_SCHEDULED_NAME_SIZE], source[DC_WORKLOAD_SOURCE_SIZE], names[DC_LOSSES_TEXT];
    const char *schedule = get_schedule_name(snapshot, buffer);

    (void)dc_losses_format(
        losses | dc_losses_from_json(dc_json_at(snapshot, "spec.acceptedLosses")), names);
    if (losses & ~DC_LOSSES_ACCEPTABLE)
        ret[0] = '\0';
    else if (schedule || format_source_argument(snapshot, source))
        (void)snprintf(ret, DC_WS_TEXT_SIZE,
                       DC_ACCEPT_ADVICE "kubectl decant %s %.300s --accept-loss %s -n %.63s",
                       schedule ? "schedule" : "snapshot", schedule ? schedule : source, names,
                       dc_namespace(snapshot));
    else
        (void)snprintf(ret, DC_WS_TEXT_SIZE,
                       DC_ACCEPT_ADVICE "create the snapshot with spec.acceptedLosses: [%s]",
                       names);
    return ret;
}

const char *dc_ws_explain_losses(const json_t *status, unsigned losses)
{
    const unsigned worst = losses & DC_LOSS_NOT_RESTORABLE ? DC_LOSS_NOT_RESTORABLE : losses;
    const json_t *item;
    size_t i;

    json_array_foreach (json_object_get(status, "sourceIndications"), i, item)
        if (dc_losses_parse(dc_json_text_or_empty(item, "indication")) & worst)
            return dc_json_text_or_empty(item, "message");
    return DC_SEPARATE_TEXT ". Add hooks to every pod that uses them";
}

void dc_ws_check_losses(struct dc_view *v, const json_t *snapshot, const json_t *status,
                        struct dc_ws_refusal *ret)
{
    const unsigned losses = dc_snapshot_judge(json_object_get(snapshot, "spec"), status, NULL);
    char names[DC_LOSSES_TEXT], advice[DC_WS_TEXT_SIZE];

    if (!losses || !dc_ws_refuses_losses(v, snapshot))
        return;
    ret->reason = DC_LOSS_REFUSED;
    ret->losses = losses;
    /* If the message is too long, shorten the cause, so that the command still works. */
    const size_t room =
        sizeof ret->message - strlen(dc_ws_advise_on_losses(snapshot, losses, advice));
    (void)snprintf(ret->message, room, "the snapshot would be Degraded (%s): %s",
                   dc_losses_format(losses, names), dc_ws_explain_losses(status, losses));
    memcpy(ret->message + strlen(ret->message), advice, strlen(advice) + 1);
}

void dc_ws_record_losses(json_t *status, unsigned losses)
{
    (void)json_object_del(status, "losses"); /* May be absent. */
    if (losses)
        (void)dc_json_put(status, "losses", dc_losses_to_json(losses));
}
