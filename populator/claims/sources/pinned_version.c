// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/pinned_version.c - compares the result of a probe with an Import's pinned
 * version.
 */
#include "claims/sources/pinned_version.h"

#include <stdio.h>
#include <string.h>

#include "registry/reference.h"
#include "runtime/source_version.h"

/*
 * The failure count to report for a wrong version, which gives a back-off of one minute. The
 * real count is useless, because each successful probe resets it.
 */
#define TRIES_FOR_LONGEST_BACKOFF 8

bool dc_import_is_pinned(const json_t *import)
{
    return dc_json_text_is(import, "kind", "Import") &&
           dc_json_annotation(import, DC_ANNOTATION_PINNED_VERSION);
}

static bool has_pinned_version(const struct dc_probe_findings *probe, const json_t *import)
{
    const char *reported = probe->digest ? probe->digest : dc_text(probe->validator);
    char hash[DC_DIGEST_TEXT];

    dc_hash_version(dc_text(probe->validator), hash);
    return probe->state == DC_PROBE_OK &&
           strcmp(dc_oci_digest_valid(reported) ? reported : hash,
                  dc_json_annotation_or_empty(import, DC_ANNOTATION_PINNED_VERSION)) == 0;
}

void dc_probe_enforce_pin(struct dc_probe_findings *probe, const json_t *import)
{
    char message[DC_TEXT_SIZE];

    if (probe->state != DC_PROBE_OK || !dc_import_is_pinned(import) ||
        has_pinned_version(probe, import))
        return;
    probe->state = DC_PROBE_FAILED;
    probe->tries = TRIES_FOR_LONGEST_BACKOFF;
    probe->retryable = true;
    probe->cause = (struct dc_cause){.remedy = DC_REMEDY_RETRY};
    (void)snprintf(probe->reason, sizeof probe->reason, DC_VERSION_UNAVAILABLE);
    (void)snprintf(message, sizeof message,
                   "the source has changed and does not offer version %.160s",
                   dc_json_annotation_or_empty(import, DC_ANNOTATION_PINNED_VERSION));
    dc_text_set(&probe->message, message);
}

int dc_require_pinned_version(const struct dc_probe_findings *probe, const json_t *import,
                              struct dc_err *err)
{
    if (!dc_import_is_pinned(import) || has_pinned_version(probe, import))
        return 0;
    return dc_fail(err, DC_DENIED, 0,
                   "no agent has confirmed the version of the source; check that a decant-node "
                   "pod is ready");
}
