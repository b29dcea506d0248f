// SPDX-License-Identifier: Apache-2.0
/* claims/source_status.c - see source_status.h. Field names: deploy/crds/imports.yaml. */
#include "claims/source_status.h"

#include <stdio.h>
#include <string.h>

#include "base/claim_size.h"
#include "base/clock.h"
#include "base/num.h"
#include "decant/log.h"
#include "registry/reference.h"

#define CONDITION "Probed"

static json_t *bytes_or_null(uint64_t n)
{
    return n > 0 && n <= INT64_MAX ? json_integer((json_int_t)n) : json_null();
}

/* Of an image in a registry, or what an object store says; what tells versions of other sources apart is none. */
static json_t *digest_or_null(const struct dc_probe_findings *probe)
{
    const char *digest = probe->digest ? probe->digest : dc_text(probe->validator);

    return probe->state == DC_PROBE_OK && dc_oci_digest_valid(digest) ? json_string(digest)
                                                                      : json_null();
}

/* For whoever wants to know whether the source is another one by now. */
static json_t *validator_or_null(const struct dc_probe_findings *probe)
{
    const char *validator = dc_text(probe->validator);

    return probe->state == DC_PROBE_OK && validator[0] ? json_string(validator) : json_null();
}

static const json_t *condition_of(const json_t *import)
{
    return dc_json_find(dc_json_at(import, "status.conditions"), "type", CONDITION);
}

static bool is_final(const json_t *import)
{
    const json_t *probed = condition_of(import);

    return probed &&
           dc_json_int(probed, "observedGeneration") ==
               dc_json_int(import, "metadata.generation") &&
           (dc_json_text_is(probed, "status", "True") ||
            !dc_plan_passes(dc_json_text_or_empty(probed, "reason"), false));
}

bool dc_source_status_is_due(const json_t *import)
{
    return dc_json_text_is(import, "kind", "Import") && !dc_json_is_deleting(import) &&
           !dc_json_at(import, "spec.blank") && !is_final(import);
}

static void describe_probe(const struct dc_probe_findings *probe, char *ret, size_t size)
{
    char image[DC_SIZE_TEXT];
    const char *format = probe->format[0] ? probe->format : "unknown";

    if (probe->state != DC_PROBE_OK)
        (void)snprintf(ret, size, "%s", dc_text(probe->message));
    else if (probe->virtual_bytes == 0)
        (void)snprintf(ret, size, "format %s; its size shows when it is read", format);
    else
        (void)snprintf(
            ret, size, "format %s, %s; a claim needs %lluMi (Block) or %lluMi (Filesystem)",
            format, dc_size_text(probe->virtual_bytes, image),
            (unsigned long long)(dc_claim_needed_bytes(probe->virtual_bytes, true) / DC_MIB),
            (unsigned long long)(dc_claim_needed_bytes(probe->virtual_bytes, false) / DC_MIB));
}

/* A problem that goes on is not written again because it took 3 ms instead of 2. */
static bool differ_in_numbers(const char *a, const char *b)
{
    static const char digits[] = "0123456789";

    while (*a && *b) {
        size_t m = strspn(a, digits), n = strspn(b, digits);

        if ((m == 0) != (n == 0) || (m == 0 && *a != *b))
            return false;
        a += m > 0 ? m : 1;
        b += n > 0 ? n : 1;
    }
    return *a == *b;
}

static json_t *condition_make(const json_t *import, const struct dc_probe_findings *probe,
                              const char *now)
{
    const json_t *before = condition_of(import);
    const char *status = probe->state == DC_PROBE_OK ? "True" : "False";
    const char *reason = probe->state == DC_PROBE_OK ? CONDITION : probe->reason;
    const char *said = dc_json_text_or_empty(before, "message");
    char message[DC_TEXT_SIZE];

    if (before && dc_json_text_is(before, "status", status))
        now = dc_json_text_or_empty(before, "lastTransitionTime");
    describe_probe(probe, message, sizeof message);
    if (probe->state != DC_PROBE_OK && differ_in_numbers(message, said))
        (void)snprintf(message, sizeof message, "%s", said);
    return json_pack("{ss ss ss ss sI ss}", "type", CONDITION, "status", status, "reason",
                     reason, "message", message, "observedGeneration",
                     (json_int_t)dc_json_int(import, "metadata.generation"),
                     "lastTransitionTime", now);
}

/* What the first bytes have shown; null in a merge patch takes a field off. */
static void put_facts(json_t *status, const struct dc_probe_findings *probe)
{
    uint64_t n = probe->state == DC_PROBE_OK ? probe->virtual_bytes : 0;
    char text[DC_SIZE_TEXT];
    json_t *sizes = json_null();

    if (n > 0)
        sizes = json_pack("{so so}", "block", bytes_or_null(dc_claim_needed_bytes(n, true)),
                          "filesystem", bytes_or_null(dc_claim_needed_bytes(n, false)));
    (void)json_object_set_new(status, "format",
                              probe->format[0] ? json_string(probe->format) : json_null());
    (void)json_object_set_new(status, "digest", digest_or_null(probe));
    (void)json_object_set_new(status, "validator", validator_or_null(probe));
    (void)json_object_set_new(status, "virtualSize", bytes_or_null(n));
    (void)json_object_set_new(status, "size",
                              n > 0 ? json_string(dc_size_text(n, text)) : json_null());
    (void)json_object_set_new(status, "requiredSize", sizes);
}

static bool is_same_member(const json_t *have, const char *key, json_t *want)
{
    const json_t *now = json_object_get(have, key);

    return json_is_null(want) ? !now : now && json_equal(now, want);
}

/* Whether each of the wanted fields is there already. */
static bool says_so(const json_t *import, json_t *wanted)
{
    const json_t *have = json_object_get(import, "status");
    const char *key;
    json_t *value;

    json_object_foreach (wanted, key, value)
        if (!is_same_member(have, key, value))
            return false;
    return true;
}

json_t *dc_source_status_make(const json_t *import, const struct dc_probe_findings *probe,
                              const char *now)
{
    const json_t *before = condition_of(import);
    bool fresh =
        dc_json_int(before, "observedGeneration") == dc_json_int(import, "metadata.generation");
    json_t *condition = condition_make(import, probe, now);
    dc_autojson json_t *status =
        condition ? json_pack("{s[o]}", "conditions", condition) : NULL;

    if (!status)
        return NULL;
    if (probe->state == DC_PROBE_OK || !probe->retryable || !fresh)
        put_facts(status, probe);
    if (says_so(import, status))
        return NULL;
    /* The UID holds the patch back from another Import of that name. */
    return json_pack("{s{ss} sO}", "metadata", "uid",
                     dc_json_text_or_empty(import, "metadata.uid"), "status", status);
}

static void on_written(void *arg, const struct dc_kube_reply *reply)
{
    (void)arg;
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_NOT_FOUND)
        dc_log_err(DC_LOG_WARN, "control", "ignoring: an Import's status could not be written",
                   &reply->err, NULL);
}

void dc_source_status_write(struct dc_kube *kube, const json_t *probed, const json_t *current,
                            const struct dc_probe_findings *probe)
{
    char now[DC_RFC3339_SIZE];
    struct dc_err err = {0};

    if (!dc_json_text_is(probed, "kind", "Import") || !current ||
        dc_json_int(current, "metadata.generation") !=
            dc_json_int(probed, "metadata.generation") ||
        !dc_json_is_same_object(current, probed))
        return; /* what was found is not of the Import as it is */
    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    dc_autojson json_t *body = dc_source_status_make(current, probe, now);
    if (!body)
        return;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_IMPORT, dc_json_str(probed, "metadata.namespace"),
                dc_json_str(probed, "metadata.name"), "status"},
        .body = body,
    };
    if (dc_kube_start(kube, &request, on_written, NULL, NULL, &err) != 0)
        dc_log_err(DC_LOG_WARN, "control", "ignoring: an Import's status could not be written",
                   &err, NULL);
}
