// SPDX-License-Identifier: Apache-2.0
/* snapshots/live/live_exports.c - finds out how far each destination of a live snapshot is. */
#include "snapshots/live/live_plan.h"

#include "runtime/names.h"
#include "snapshots/expiry.h"

/* An export retries forever, but each attempt reads the whole volume again. */
#define ATTEMPTS_MAX 10

static bool is_destination(const json_t *export)
{
    return dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot") &&
           dc_json_at(export, "spec.destination.s3") && !dc_json_is_deleting(export);
}

static size_t count_with_field(const json_t *list, const char *field)
{
    const json_t *item;
    size_t i, n = 0;

    json_array_foreach (list, i, item)
        n += json_object_get(item, field) != NULL;
    return n;
}

/* A volume keeps its node between attempts. The conditions describe only one of the volumes. */
static bool keeps_failing(const struct dc_view *v, const json_t *snapshot, const json_t *export)
{
    const json_t *stalled = dc_json_condition(export, "Stalled"), *server;
    const json_t *servers = dc_json_at(export, "status.servers");
    const bool is_refused =
        dc_json_text_is(dc_json_condition(export, "Ready"), "reason", "Unsupported");
    bool has_no_attempts_left = false;
    size_t i;

    json_array_foreach (servers, i, server) {
        if (dc_json_int(server, "generation") > ATTEMPTS_MAX)
            has_no_attempts_left = true;
        else if (dc_json_text_or_empty(server, "node")[0])
            return is_refused && json_array_size(servers) == 1;
    }
    return has_no_attempts_left || is_refused ||
           (dc_json_text_is(stalled, "status", "True") &&
            v->wall_ms / 1000 - dc_time_s(stalled, "lastTransitionTime") >=
                dc_json_int(snapshot, "spec.deadlineSeconds"));
}

/* Once a volume is stored, the export itself skips those that it cannot read. */
static enum dc_ws_live_step find_step(const struct dc_view *v, const json_t *snapshot,
                                      const json_t *export)
{
    const size_t n = json_array_size(dc_json_at(snapshot, "status.volumes"));
    const size_t prepared = count_with_field(dc_json_at(export, "status.servers"), "prepared");
    const json_t *volumes = dc_json_at(export, "status.push.volumes");
    const size_t stored = count_with_field(volumes, "completionTime");

    if (dc_json_str(export, "status.push.completionTime"))
        return DC_WS_LIVE_STORED;
    if (stored + count_with_field(volumes, "error") == n)
        return DC_WS_LIVE_READ;
    if (prepared == 0)
        return stored == 0 && keeps_failing(v, snapshot, export) ? DC_WS_LIVE_FAILED
                                                                 : DC_WS_LIVE_STARTING;
    return prepared == n ? DC_WS_LIVE_PREPARED : DC_WS_LIVE_PARTLY_PREPARED;
}

/* An export that is not running has more to explain than one that is. */
static void add_export(const json_t *export, enum dc_ws_live_step step, struct dc_ws_live *live)
{
    const json_t *ready = dc_json_condition(export, "Ready");

    live->exports[step]++;
    if (step == DC_WS_LIVE_STORED || step == DC_WS_LIVE_PREPARED || !ready ||
        dc_json_text_is(export, "status.phase", "Running"))
        return;
    live->export = dc_name(export);
    live->message = dc_json_text_or_empty(ready, "message");
}

static bool has_child_among(const json_t *exports, const json_t *parent)
{
    const json_t *export;
    size_t i;

    json_array_foreach (exports, i, export)
        if (dc_is_owned_by(export, parent))
            return true;
    return false;
}

struct dc_ws_live dc_ws_observe_live(struct dc_view *v, const json_t *snapshot)
{
    const char *ns = dc_namespace(snapshot), *name = dc_name(snapshot);
    const json_t *own = dc_ws_list_exports_of(v, ns, name), *export;
    const json_t *scheduled =
        dc_ws_list_exports_of(v, ns, dc_json_label(snapshot, DC_LABEL_SCHEDULE));
    struct dc_ws_live live = {.phase = dc_get_live_phase(snapshot)};
    size_t i;

    /* A schedule's export deletes its child once it lists the backup. */
    json_array_foreach (scheduled, i, export) {
        if (dc_json_find(dc_json_at(export, "status.snapshots"), "name", name))
            add_export(export, DC_WS_LIVE_STORED, &live);
        else if (is_destination(export) && !has_child_among(own, export))
            add_export(export, DC_WS_LIVE_ABSENT, &live);
    }
    /* An export may belong to an earlier snapshot of the same name. */
    json_array_foreach (own, i, export)
        if (is_destination(export) &&
            (!dc_json_str(export, "status.sourceUID") ||
             dc_json_text_is(export, "status.sourceUID", dc_uid(snapshot))))
            add_export(export, find_step(v, snapshot, export), &live);
    return live;
}
