// SPDX-License-Identifier: Apache-2.0
/* datavolumes/failure.c - see failure.h. */
#include "datavolumes/failure.h"

#include <stdio.h>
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

#define CONNECT "Unable to connect to %s data source"
#define PROCESS "Unable to process data"
#define PULL    PROCESS ": failed to pull image"
#define SMALL   "DataVolume too small to contain image"

/* By the reasons of DC_ERR_KINDS and of plan/, for imports. */
static const struct {
    const char *reason, *opening;
} openings[] = {
    {"SourceNotFound", CONNECT}, {"AccessDenied", CONNECT},  {"SourceUnreachable", CONNECT},
    {"Timeout", CONNECT},        {"InvalidSource", PROCESS}, {"Unsupported", PROCESS},
    {"SourceCorrupt", PROCESS},  {"VolumeTooSmall", SMALL},  {"ClaimTooSmall", SMALL},
};

/* How driver/engine/source/http_response.c says which status a server answers with, and that status as HTTP has it. */
static const struct {
    const char *said, *status;
} answers[] = {
    {" answers 401 ", "401 Unauthorized"},
    {" answers 403 ", "403 Forbidden"},
    {" answers 404 ", "404 Not Found"},
    {" answers 410 ", "410 Gone"},
    {" answers 500;", "500 Internal Server Error"},
    {" answers 503;", "503 Service Unavailable"},
};

const char *dc_dv_completed(enum dc_dv_source source)
{
    static const char *const texts[] = {[DC_DV_IMPORT] = "Import Complete",
                                        [DC_DV_CLONE] = "Clone Complete",
                                        [DC_DV_UPLOAD] = "Upload Complete"};

    return texts[source];
}

/* --- How the text begins --- */

static const char *find_opening(const struct dc_dv_observed *o)
{
    if (strcmp(o->population.reason, "WorkerImageNotPulled") == 0)
        return PULL;
    if (o->source == DC_DV_CLONE && strcmp(o->population.reason, "ClaimTooSmall") == 0)
        return "The clone doesn't meet the validation requirements: target resources requests "
               "storage size is smaller than the source";
    for (size_t i = 0; o->source == DC_DV_IMPORT && i < DC_LEN(openings); i++)
        if (strcmp(openings[i].reason, o->population.reason) == 0)
            return strcmp(openings[i].opening, CONNECT) == 0 &&
                           strcmp(o->member, "registry") == 0
                       ? PULL
                       : openings[i].opening;
    return NULL;
}

/* virt-controller knows the first and the last; with the other one the phase is Failed, too. */
const char *dc_dv_failure_reason(const struct dc_dv_observed *o)
{
    const char *opening = find_opening(o);

    if (opening && strcmp(opening, PULL) == 0)
        return "ImagePullFailed";
    return dc_dv_is_wrong_checksum(o) ? "ChecksumError" : "Error";
}

/* "Unable to connect to http data source: expected status code 200, got 404. Status: 404 Not Found: " */
static void write_opening(const struct dc_dv_observed *o, char *ret, size_t size)
{
    const char *opening = find_opening(o), *message = o->population.message;
    size_t at = 0;

    ret[0] = '\0';
    if (!opening)
        return;
    if (strcmp(opening, CONNECT) != 0) {
        (void)snprintf(ret, size, "%s%s: ", opening,
                       dc_dv_is_wrong_checksum(o) ? ": checksum mismatch" : "");
        return;
    }
    at = (size_t)snprintf(ret, size, CONNECT ": ", o->member[0] ? o->member : "http");
    for (size_t i = 0; i < DC_LEN(answers) && at < size; i++)
        if (strstr(message, answers[i].said))
            (void)snprintf(ret + at, size - at,
                           "expected status code 200, got %.3s. Status: %s: ",
                           answers[i].status, answers[i].status);
}

/* --- What to do --- */

static const char *find_advice(const struct dc_dv_observed *o, bool has_advice)
{
    if (strcmp(o->population.reason, "VolumeTooSmall") == 0 && has_advice)
        return "; create the DataVolume again with a larger size";
    if (dc_dv_is_retried(o))
        return "; correct the source, or create the DataVolume again with another one. "
               "Retried automatically";
    return has_advice ? "; create the DataVolume again" : "";
}

void dc_dv_describe_failure(const struct dc_dv_observed *o, char ret[DC_DV_TEXT_SIZE])
{
    const char *message = o->population.message;
    const char *end = strstr(message, DC_PLAN_REMEDY);
    char opening[192];

    if (!end)
        end = strstr(message, DC_PLAN_REMEDY_SIZE);
    write_opening(o, opening, sizeof opening);
    (void)snprintf(ret, DC_DV_TEXT_SIZE, "%s%.*s%s", opening,
                   (int)(end ? (size_t)(end - message) : strlen(message)), message,
                   find_advice(o, end != NULL));
}
