// SPDX-License-Identifier: Apache-2.0
/* datavolumes/retry.c - see retry.h. */
#include "datavolumes/retry.h"

#include <string.h>

#include "base/digest.h"
#include "base/num.h"

/* As kubelet starts a container again. */
#define FIRST_PAUSE_MS 10000
#define LONGEST_MS     300000

/*
 * A size cannot be corrected, and each try may cost a download. But clients take an import for failed after more than
 * three restarts (kubevirt-tekton-tasks, modify-data-object; CDI's alert for unusual restarts).
 */
#define HOPELESS_TRIES 4

/* Reasons of DC_ERR_KINDS and of plan/. */
static const struct {
    const char *reason;
    bool ends;     /* the fill of an Import                */
    bool hopeless; /* without a larger claim or other file */
} problems[] = {
    {"InvalidSource", .ends = true},
    {"SourceNotFound", .ends = true},
    {"AccessDenied", .ends = true},
    {"Unsupported", .ends = true},
    {"SourceCorrupt", .ends = true},
    {"VolumeTooSmall", .ends = true, .hopeless = true},
    {"ClaimTooSmall", .ends = true, .hopeless = true},
    {"SourceUnreachable", .ends = false},
    {"Timeout", .ends = false},
};

static bool has_reason(const struct dc_dv_observed *o, bool ends)
{
    for (size_t i = 0; i < DC_LEN(problems); i++)
        if (strcmp(o->population.reason, problems[i].reason) == 0)
            return problems[i].ends || !ends;
    return false;
}

static bool is_hopeless(const struct dc_dv_observed *o)
{
    for (size_t i = 0; i < DC_LEN(problems); i++)
        if (strcmp(o->population.reason, problems[i].reason) == 0)
            return problems[i].hopeless;
    return false;
}

bool dc_dv_is_wrong_checksum(const struct dc_dv_observed *o)
{
    return strcmp(o->population.reason, "SourceCorrupt") == 0 &&
           strstr(o->population.message, DC_CHECKSUM_DIFFERS);
}

bool dc_dv_cannot_read(const struct dc_dv_observed *o)
{
    return o->source == DC_DV_IMPORT && !dc_dv_is_wrong_checksum(o) &&
           has_reason(o, o->population.phase == DC_PHASE_Failed);
}

bool dc_dv_is_retried(const struct dc_dv_observed *o)
{
    return o->population.phase == DC_PHASE_Failed && dc_dv_cannot_read(o) &&
           (!is_hopeless(o) || o->retries < HOPELESS_TRIES);
}

uint64_t dc_dv_retry_wait_ms(const struct dc_dv_observed *o)
{
    uint64_t pause_ms = FIRST_PAUSE_MS;

    for (int64_t i = 0; i < o->retries && pause_ms < LONGEST_MS; i++)
        pause_ms *= 2;
    if (pause_ms > LONGEST_MS)
        pause_ms = LONGEST_MS;
    return pause_ms > o->failed_ms ? pause_ms - o->failed_ms : 0;
}
