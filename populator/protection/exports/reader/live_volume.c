// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/live_volume.c - reads a user's PVC while its pods run, in the turns that
 * schedules/live_backup.h describes.
 */
#include <stdio.h>

#include "exports/bucket_layout.h"
#include "exports/manifests/manifests.h"
#include "exports/reader/volume.h"
#include "schedules/live_backup.h"

/* After a failure, another backup helps only once the cause is fixed. */
static const char *explain_end(const struct dc_ex_export *x)
{
    /* x->snapshot is NULL once the snapshot has failed. */
    const json_t *snapshot = dc_view_get(x->view, DC_KUBE_WORKLOADSNAPSHOT,
                                         dc_namespace(x->object), dc_ex_source_name(x->object));

    return dc_json_text_is(snapshot, "status.phase", "Failed")
               ? "its live WorkloadSnapshot has failed; see the Ready condition of that "
                 "snapshot for the cause"
               : "its live WorkloadSnapshot has ended; take another backup";
}

static const char *find_obstacle(const struct dc_ex_export *x,
                                 const struct dc_ex_volume *volume)
{
    const enum dc_live_phase phase = dc_get_live_phase(x->snapshot);

    if (phase != DC_LIVE_PREPARING && phase != DC_LIVE_READING)
        return explain_end(x);
    if (!volume->observed.exists)
        return "it was deleted or replaced during the live backup";
    if (!dc_worker_template(x->view))
        return "a live backup needs the PodTemplate " DC_WORKER_TEMPLATE
               ", which an administrator has to install";
    return NULL;
}

void dc_ex_observe_live_volume(const struct dc_ex_export *x, struct dc_ex_volume *volume)
{
    const char *obstacle = find_obstacle(x, volume);

    volume->observed.awaits_hooks = dc_get_live_phase(x->snapshot) == DC_LIVE_PREPARING;
    volume->selinux_level = dc_json_str(
        dc_json_find(dc_json_at(x->snapshot, "status.volumes"), "claimName", volume->name),
        "seLinuxLevel");
    if (obstacle)
        (void)snprintf(volume->unsupported, sizeof volume->unsupported, "%s", obstacle);
}

const char *dc_ex_explain_no_live_verdict(const struct dc_ex_export *x)
{
    return dc_export_is_live(x->object) && dc_get_live_phase(x->snapshot) == DC_LIVE_NONE
               ? explain_end(x)
               : NULL;
}

bool dc_ex_awaits_live_verdict(const struct dc_ex_export *x)
{
    if (!dc_export_is_live(x->object))
        return false;
    if (dc_get_live_phase(x->snapshot) != DC_LIVE_READ)
        return true;
    dc_autojson json_t *final = dc_ex_build_workload_manifests(x->snapshot);

    return !json_equal(final, dc_json_at(x->object, "status.definitions"));
}
