// SPDX-License-Identifier: Apache-2.0
/* workloads/paused_copy.c - observes and resumes a paused copy. */
#include "workloads/paused_copy.h"

#include "runtime/move_names.h"
#include "runtime/progress_state.h"
#include "runtime/stop_names.h"
#include "workloads/stop.h"

/* The limit while a workload is down for the copy. */
#define HELD_MS 120000
/* A rejection needs an administrator, so this covers only a webhook that is restarting. */
#define REJECTED_MS 20000

bool dc_copy_is_paused(const json_t *claim)
{
    return dc_json_annotation(claim, DC_ANNOTATION_COPY_PAUSED) != NULL;
}

void dc_copy_resume(const json_t *claim, struct dc_outcome *out)
{
    dc_merge(out, DC_KUBE_PVC, claim,
             json_pack("{s{s{sn}}}", "metadata", "annotations", DC_ANNOTATION_COPY_PAUSED));
}

static bool has_reason(const json_t *population, const char *reason)
{
    return dc_json_text_is(dc_json_condition(population, DC_PREPARED), "reason", reason);
}

bool dc_copy_is_prepared(const json_t *population)
{
    return has_reason(population, DC_PREPARED_AWAITS_SOURCE);
}

bool dc_copy_is_rejected(const json_t *population)
{
    return has_reason(population, DC_PREPARED_REJECTED);
}

bool dc_copy_awaits_driver(const json_t *operation, const json_t *population)
{
    return has_reason(population, DC_PREPARED_AWAITS_DRIVER) && !dc_stop_is_held(operation) &&
           !dc_json_bool(operation, "status.stopped");
}

int64_t dc_copy_get_failure_limit_ms(const json_t *operation, const json_t *population)
{
    if (dc_copy_is_rejected(population))
        return REJECTED_MS;
    return dc_json_bool(operation, "status.stopped") ? HELD_MS : DC_STUCK_MS;
}
