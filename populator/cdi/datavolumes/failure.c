// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/failure.c - maps an error to a DataVolume's retry policy and to CDI's messages.
 */
#include "datavolumes/failure.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"

/* The same backoff as kubelet uses to restart a container. */
#define FIRST_PAUSE_MS 10000
#define LONGEST_MS     300000

/*
 * Retries for a volume that is too small. They cannot succeed, and each may cost a download,
 * but clients consider an import failed only after more than three restarts (modify-data-object
 * in kubevirt-tekton-tasks, and CDI's restart alert).
 */
#define TOO_SMALL_RETRIES 4

/* At which step CDI's importer would have failed. */
enum failure_stage { NO_STAGE, CONNECT, PULL, PROCESS, FIT };

/* Errors of an import's source, by their reasons in DC_ERR_KINDS and claims/plan. */
static const struct known_failure {
    const char *reason;
    enum failure_stage stage;
    bool transient; /* The error is transient, and the PVC controller retries it itself. */
} problems[] = {
    {"SourceNotFound", CONNECT, false},   {"AccessDenied", CONNECT, false},
    {"SourceUnreachable", CONNECT, true}, {"Timeout", CONNECT, true},
    {"InvalidSource", PROCESS, false},    {"Unsupported", PROCESS, false},
    {"SourceCorrupt", PROCESS, false},    {"VolumeTooSmall", FIT, false},
    {"ClaimTooSmall", FIT, false},
};

/*
 * Return the entry for the Population's reason, or NULL if it is not listed or this is not an
 * import.
 */
static const struct known_failure *find_problem(const struct dc_dv_observed *o)
{
    for (size_t i = 0; o->source == DC_DV_IMPORT && i < DC_LEN(problems); i++)
        if (strcmp(o->population.reason, problems[i].reason) == 0)
            return &problems[i];
    return NULL;
}

/* --- Retries --- */

bool dc_dv_cannot_read(const struct dc_dv_observed *o)
{
    const struct known_failure *problem = find_problem(o);

    return problem && !o->population.checksum_differs &&
           !(problem->transient && o->population.phase == DC_PHASE_Failed);
}

bool dc_dv_is_retried(const struct dc_dv_observed *o)
{
    return o->population.phase == DC_PHASE_Failed && dc_dv_cannot_read(o) &&
           (o->population.remedy != DC_REMEDY_LARGER_VOLUME || o->retries < TOO_SMALL_RETRIES);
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

/* --- Error messages --- */

bool dc_dv_is_small_clone(const struct dc_dv_observed *o)
{
    return o->source == DC_DV_CLONE && strcmp(o->population.reason, "ClaimTooSmall") == 0;
}

static enum failure_stage find_stage(const struct dc_dv_observed *o)
{
    const struct known_failure *problem = find_problem(o);

    if (strcmp(o->population.reason, "WorkerImageNotPulled") == 0)
        return PULL;
    if (!problem)
        return NO_STAGE;
    return problem->stage == CONNECT && strcmp(o->member, "registry") == 0 ? PULL
                                                                           : problem->stage;
}

/*
 * virt-controller recognises ImagePullFailed and Error. With ChecksumError, it sees the phase
 * Failed.
 */
const char *dc_dv_failure_reason(const struct dc_dv_observed *o)
{
    if (find_stage(o) == PULL)
        return "ImagePullFailed";
    return o->population.checksum_differs ? "ChecksumError" : "Error";
}

/*
 * Write CDI's prefix for an HTTP error, such as "expected status code 200, got 404. Status: 404
 * Not Found: ". The phrases are from RFC 9110.
 */
static void write_http_status(int status, char *ret, size_t size)
{
    static const struct {
        int status;
        const char *phrase;
    } phrases[] = {{401, "Unauthorized"},
                   {403, "Forbidden"},
                   {404, "Not Found"},
                   {410, "Gone"},
                   {500, "Internal Server Error"},
                   {503, "Service Unavailable"}};

    ret[0] = '\0';
    for (size_t i = 0; i < DC_LEN(phrases); i++)
        if (phrases[i].status == status)
            (void)snprintf(ret, size,
                           "expected status code 200, got %d. Status: %d %s: ", status, status,
                           phrases[i].phrase);
}

static const char *get_message_prefix(const struct dc_dv_observed *o)
{
    switch (find_stage(o)) {
    case PULL:
        return "Unable to process data: failed to pull image: ";
    case PROCESS:
        return o->population.checksum_differs
                   ? "Unable to process data: checksum validation failed: checksum mismatch: "
                   : "Unable to process data: ";
    case FIT:
        return "DataVolume too small to contain image: ";
    case CONNECT:
    case NO_STAGE:
        break;
    }
    return dc_dv_is_small_clone(o)
               ? "The clone doesn't meet the validation requirements: target resources "
                 "requests storage size is smaller than the source: "
               : "";
}

static const char *find_advice(const struct dc_dv_observed *o)
{
    const enum dc_remedy remedy = o->population.remedy;

    if (o->population.phase != DC_PHASE_Failed)
        return "";
    if (remedy == DC_REMEDY_LARGER_VOLUME)
        return "; create the DataVolume again with a larger size";
    if (dc_dv_is_retried(o))
        return "; fix the source. Decant retries automatically";
    return remedy == DC_REMEDY_NONE || remedy == DC_REMEDY_RETRY
               ? ""
               : "; create the DataVolume again";
}

void dc_dv_describe_failure(const struct dc_dv_observed *o, char ret[DC_DV_TEXT_SIZE])
{
    char status[96];

    write_http_status(o->population.http_status, status, sizeof status);
    if (find_stage(o) == CONNECT)
        (void)snprintf(ret, DC_DV_TEXT_SIZE, "Unable to connect to %s data source: %s%s%s",
                       o->member[0] ? o->member : "http", status, o->population.cause,
                       find_advice(o));
    else
        (void)snprintf(ret, DC_DV_TEXT_SIZE, "%s%s%s", get_message_prefix(o),
                       o->population.cause, find_advice(o));
}
