// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/probe.c - queues probes, stores their results, and builds the status that
 * deploy/crds/imports.yaml defines.
 */
#include "claims/sources/probe.h"

#include <stdio.h>
#include <string.h>

#include "base/error_advice.h"
#include "base/fair_share.h"
#include "base/num.h"
#include "base/volume/claim_size.h"
#include "registry/reference.h"
#include "rpc/fill_error.h"
#include "runtime/condition.h"
#include "shared/agent_client/error_json.h"
#include "shared/source_spec/backup_source.h"
#include "shared/source_spec/import_kinds.h"
#include "shared/source_spec/source_spec.h"

/* Enough for 15 requests in a row to a server that takes 40 seconds for each. */
#define LONG_DEADLINE_MS  600000u
#define SHORT_DEADLINE_MS 30000u

/* --- Probe slots --- */

void dc_probes_init(struct dc_probes *p, unsigned max)
{
    p->max = max;
    TAILQ_INIT(&p->running);
    TAILQ_INIT(&p->waiting);
}

static bool has_free_probe_slot(const struct dc_probes *p, const struct dc_entry *e)
{
    const struct dc_entry *other;
    unsigned all = 0, own = 0;

    TAILQ_FOREACH(other, &p->running, probe_link)
    {
        all++;
        own += other->tenant_hash == e->tenant_hash;
    }
    return dc_fair_share_allows(own, all, p->max);
}

void dc_probes_release_slot(struct dc_probes *p, struct dc_entry *e)
{
    if (e->probe_turn == DC_TURN_GIVEN)
        TAILQ_REMOVE(&p->running, e, probe_link);
    else if (e->probe_turn == DC_TURN_AWAITED)
        TAILQ_REMOVE(&p->waiting, e, probe_link);
    e->probe_turn = DC_TURN_NONE;
    e->probe_deadline_ms = 0;
    e->needs_probe_pod = false;
}

static void assign_slot(struct dc_probes *p, struct dc_entry *e)
{
    dc_probes_release_slot(p, e);
    TAILQ_INSERT_TAIL(&p->running, e, probe_link);
    e->probe_turn = DC_TURN_GIVEN;
}

bool dc_probes_acquire_slot(struct dc_probes *p, struct dc_entry *e)
{
    if (e->probe_turn == DC_TURN_NONE && has_free_probe_slot(p, e)) {
        assign_slot(p, e);
    } else if (e->probe_turn == DC_TURN_NONE) {
        TAILQ_INSERT_TAIL(&p->waiting, e, probe_link);
        e->probe_turn = DC_TURN_AWAITED;
    }
    return e->probe_turn == DC_TURN_GIVEN;
}

struct dc_entry *dc_probes_next(struct dc_probes *p)
{
    /* Skips runs of entries from a namespace that has no free slot. */
    const struct dc_entry *full = NULL;
    struct dc_entry *e;

    TAILQ_FOREACH(e, &p->waiting, probe_link)
    {
        if ((!full || full->tenant_hash != e->tenant_hash) && has_free_probe_slot(p, e)) {
            assign_slot(p, e);
            return e;
        }
        full = e;
    }
    return NULL;
}

uint32_t dc_probes_choose_deadline(const struct dc_probes *p, struct dc_entry *e)
{
    const struct dc_entry *other;
    unsigned all = 0, own = 0;

    e->probe_deadline_ms = SHORT_DEADLINE_MS;
    TAILQ_FOREACH(other, &p->running, probe_link)
    {
        if (other->probe_deadline_ms != LONG_DEADLINE_MS)
            continue;
        all++;
        own += other->tenant_hash == e->tenant_hash;
    }
    if (dc_fair_share_allows(own, all, p->max / 2))
        e->probe_deadline_ms = LONG_DEADLINE_MS;
    return e->probe_deadline_ms;
}

void dc_probe_explain_deadline(const struct dc_entry *e, struct dc_err *err)
{
    if (err->kind != DC_TIMEOUT || e->probe_deadline_ms == 0)
        return;
    dc_err_clear(err);
    if (e->probe_deadline_ms == LONG_DEADLINE_MS)
        (void)dc_fail(
            err, DC_TIMEOUT, 0,
            "inspecting the source did not finish within %u minutes. Check the server",
            LONG_DEADLINE_MS / 60000);
    else
        (void)dc_fail(err, DC_TIMEOUT, 0,
                      "inspecting the source did not finish within %u seconds. Decant allows "
                      "more time when it has fewer slow sources to inspect",
                      SHORT_DEADLINE_MS / 1000);
}

/* --- The agent's response --- */

static void record_probe_failure(struct dc_probe_findings *p, const char *reason,
                                 const struct dc_err *err, bool retryable)
{
    p->state = DC_PROBE_FAILED;
    p->tries++;
    p->retryable = retryable;
    p->cause = dc_get_error_details(err);
    if (retryable)
        p->cause.remedy = DC_REMEDY_RETRY;
    (void)snprintf(p->reason, sizeof p->reason, "%s", reason);
    dc_text_set(&p->message, err->msg);
}

/*
 * Adds a "KEY=VALUE" label. Keys with Decant's prefix are ignored, so that an image cannot
 * control how its PVC is handled.
 */
static void add_label(json_t *labels, const char *text, size_t length)
{
    size_t key = strcspn(text, "=");

    if (key < length && strncmp(text, DC_PREFIX, strlen(DC_PREFIX)) != 0)
        (void)json_object_setn_new(labels, text, key,
                                   json_stringn(text + key + 1, length - key - 1));
}

const char *dc_probe_choose_validator(const struct dc_probe_findings *p, const json_t *spec,
                                      unsigned restarts, char etag[DC_PROBE_ETAG_SIZE])
{
    const char *version = dc_text(p->version);

    if (!json_object_get(spec, "http"))
        return dc_text(p->validator);
    /* The cache records the version by its ETag, which may change while the date stays. */
    if (version[0] == '"') {
        (void)snprintf(etag, DC_PROBE_ETAG_SIZE, "%.*s",
                       (int)(strrchr(version, '"') - version + 1), version);
        return etag;
    }
    /*
     * If the PVC has already started over, accept any version, because the probe and the fill
     * may always reach different mirrors. A fill never mixes versions.
     */
    return !version[0] && restarts > 0 ? "" : dc_text(p->validator);
}

json_t *dc_probe_parse_labels(const char *lines)
{
    json_t *labels = lines[0] ? json_object() : NULL;

    for (const char *end; labels && (end = strchr(lines, '\n')) != NULL; lines = end + 1)
        add_label(labels, lines, (size_t)(end - lines));
    return labels;
}

static json_t *read_labels(const Decant__V1alpha1__ProbeSourceResponse *r)
{
    json_t *labels = r->n_labels > 0 ? json_object() : NULL;

    for (size_t i = 0; i < r->n_labels; i++)
        add_label(labels, r->labels[i], strlen(r->labels[i]));
    return labels;
}

static void store_source_details(struct dc_probe_findings *p,
                                 const Decant__V1alpha1__ProbeSourceResponse *r)
{
    dc_probe_forget(p);
    dc_text_set(&p->validator, r->validator);
    p->labels = read_labels(r);
    p->state = DC_PROBE_OK;
    p->virtual_bytes = r->virtual_bytes;
    p->files = r->files;
    p->room_bytes = r->room_bytes;
    p->directories = r->folders;
    dc_text_set(&p->digest, r->digest);
    dc_text_set(&p->variant, r->variant);
    dc_text_set(&p->version, r->version);
}

void dc_probe_store_response(struct dc_probe_findings *p, const struct dc_agent_answer *answer,
                             uint64_t now_ms)
{
    const Decant__V1alpha1__ProbeSourceResponse *r = (const void *)answer->reply;
    struct dc_err refusal;

    if (!r) {
        record_probe_failure(p, dc_err_reason(answer->err.kind), &answer->err,
                             dc_call_error_is_transient(answer->err.kind));
    } else if (r->refusal) {
        dc_fill_error_read(r->refusal, &refusal);
        record_probe_failure(p, r->refusal->reason[0] ? r->refusal->reason : "SourceRefused",
                             &refusal, r->refusal->retryable);
    } else {
        store_source_details(p, r);
    }
    if (r)
        (void)snprintf(p->format, sizeof p->format, "%s", r->format);
    p->at_ms = now_ms;
}

void dc_probe_store_backup(struct dc_probe_findings *p, const struct dc_agent_answer *answer,
                           bool is_listing, uint64_t now_ms)
{
    const Decant__V1alpha1__FindBackupResponse *r = (const void *)answer->reply;
    const char *reason = r ? "NoUsableBackup" : "BucketUnreadable";
    struct dc_err err = {0};

    json_decref(dc_steal(p->backup));
    if (!r)
        err = answer->err;
    else if (r->obstacle[0])
        (void)dc_fail(&err, DC_PRECONDITION, 0, "%s", r->obstacle);
    else if ((is_listing ? dc_backup_parse_listing(r, &p->backup, &err)
                         : dc_backup_parse_choice(r, &p->backup, &err)) == 0)
        p->state = DC_PROBE_OK;
    if (err.kind != DC_OK)
        record_probe_failure(p, reason, &err, true);
    p->at_ms = now_ms;
}

/* --- An Import's status --- */

#define CONDITION "Probed"
#define SKIPPED   "ProbeSkipped"

static const json_t *get_condition(const json_t *import)
{
    return dc_json_condition(import, CONDITION);
}

static bool has_final_probe_result(const json_t *import)
{
    const json_t *probed = get_condition(import);

    return probed && dc_describes_generation(probed, import) &&
           (dc_json_text_is(probed, "status", "True") ||
            !dc_failure_is_temporary(dc_json_text_or_empty(probed, "reason"), false));
}

bool dc_import_needs_probe(const json_t *import)
{
    return dc_json_text_is(import, "kind", "Import") && !dc_json_is_deleting(import) &&
           (dc_backup_is_listing(import) ||
            !dc_import_has_trait(json_object_get(import, "spec"),
                                 DC_IMPORT_ZEROS | DC_IMPORT_SELECTS_BACKUP)) &&
           !has_final_probe_result(import);
}

bool dc_import_is_refused(const json_t *import)
{
    return has_final_probe_result(import) && !dc_json_has_condition(import, CONDITION);
}

static uint64_t get_pvc_size_for_files(const struct dc_probe_findings *probe)
{
    const uint64_t bytes = probe->room_bytes > 0
                               ? dc_claim_needed_bytes(probe->room_bytes, false)
                               : dc_claim_needed_for_files(probe->virtual_bytes,
                                                           probe->files + probe->directories);

    return DC_MIN(bytes, (uint64_t)INT64_MAX);
}

static void describe_probe(const struct dc_probe_findings *probe, char *ret, size_t size)
{
    char image[DC_SIZE_TEXT];
    const char *format = probe->format[0] ? probe->format : "unknown";

    if (probe->state != DC_PROBE_OK)
        (void)snprintf(ret, size, "%s", dc_text(probe->message));
    else if (probe->backup)
        (void)snprintf(ret, size, "the contents of the backup are in status.backup");
    else if (probe->files > 0)
        (void)snprintf(ret, size, "%llu %s, %s; a PVC needs %lluMi (Filesystem)",
                       (unsigned long long)probe->files, probe->files == 1 ? "file" : "files",
                       dc_size_text(probe->virtual_bytes, image),
                       (unsigned long long)(get_pvc_size_for_files(probe) / DC_MIB));
    else if (probe->virtual_bytes == 0)
        (void)snprintf(ret, size, "format %s; its size is not known until it is read", format);
    else
        (void)snprintf(
            ret, size, "format %s, %s; a PVC needs %lluMi (Block) or %lluMi (Filesystem)",
            format, dc_size_text(probe->virtual_bytes, image),
            (unsigned long long)(dc_claim_needed_bytes(probe->virtual_bytes, true) / DC_MIB),
            (unsigned long long)(dc_claim_needed_bytes(probe->virtual_bytes, false) / DC_MIB));
}

/*
 * Whether two messages are equal apart from their numbers. This avoids a status update when
 * only a duration in an error has changed.
 */
static bool are_equal_ignoring_numbers(const char *a, const char *b)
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

static void add_advice(const json_t *import, enum dc_problem problem,
                       char message[DC_TEXT_SIZE])
{
    const struct dc_audience audience = {
        .interface = DC_FOR_IMPORT,
        .secret = dc_json_str(dc_import_source(json_object_get(import, "spec")), "secretRef")};
    const size_t len = strlen(message);
    char advice[DC_ADVICE_SIZE];

    (void)snprintf(message + len, DC_TEXT_SIZE - len, "%s",
                   dc_advise(problem, audience, advice));
}

static json_t *make_condition(const json_t *import, const struct dc_probe_findings *probe,
                              const char *now)
{
    const json_t *before = get_condition(import);
    const char *status = probe->state == DC_PROBE_OK ? "True" : "False";
    const char *reason = probe->state == DC_PROBE_OK ? CONDITION : probe->reason;
    const char *said = dc_json_text_or_empty(before, "message");
    char message[DC_TEXT_SIZE];

    if (before && dc_json_text_is(before, "status", status))
        now = dc_json_text_or_empty(before, "lastTransitionTime");
    describe_probe(probe, message, sizeof message);
    if (probe->state == DC_PROBE_OK &&
        dc_source_is_single_request(json_object_get(import, "spec"))) {
        reason = SKIPPED;
        (void)snprintf(message, sizeof message,
                       "singleRequest is set, so the URL is requested only to populate a PVC; "
                       "the format and size are not known in advance");
    }
    if (probe->state != DC_PROBE_OK)
        add_advice(import, probe->cause.problem, message);
    if (probe->state != DC_PROBE_OK && are_equal_ignoring_numbers(message, said))
        (void)snprintf(message, sizeof message, "%s", said);
    return json_pack("{ss ss ss ss sI ss}", "type", CONDITION, "status", status, "reason",
                     reason, "message", message, "observedGeneration",
                     (json_int_t)dc_json_int(import, "metadata.generation"),
                     "lastTransitionTime", now);
}

/* Builds the status fields for the source's format, size and version. */
static json_t *make_source_status(const struct dc_probe_findings *probe)
{
    bool ok = probe->state == DC_PROBE_OK;
    uint64_t n = ok && probe->virtual_bytes <= INT64_MAX / 2 ? probe->virtual_bytes : 0;
    /*
     * Registries and some object stores provide a digest. Other validators are not reported as
     * one.
     */
    const char *digest = probe->digest ? probe->digest : dc_text(probe->validator);
    json_t *status = json_pack("{sO* ss* ss* ss*}", "backup", probe->backup, "format",
                               probe->format[0] ? probe->format : NULL, "digest",
                               ok && dc_oci_digest_valid(digest) ? digest : NULL, "validator",
                               ok ? probe->validator : NULL);
    char text[DC_SIZE_TEXT];

    if (ok && probe->version)
        (void)dc_json_put(status, "cacheable", json_true());
    if (ok && probe->files > 0 && probe->files <= INT32_MAX)
        (void)json_object_update_new(
            status,
            json_pack("{sI sI ss s{sI}}", "files", (json_int_t)probe->files, "virtualSize",
                      (json_int_t)n, "size", dc_size_text(n, text), "requiredSize",
                      "filesystem", (json_int_t)get_pvc_size_for_files(probe)));
    else if (n > 0)
        (void)json_object_update_new(
            status, json_pack("{sI ss s{sI sI}}", "virtualSize", (json_int_t)n, "size",
                              dc_size_text(n, text), "requiredSize", "block",
                              (json_int_t)dc_claim_needed_bytes(n, true), "filesystem",
                              (json_int_t)dc_claim_needed_bytes(n, false)));
    return status;
}

json_t *dc_import_make_status(const json_t *import, const struct dc_probe_findings *probe,
                              const char *now)
{
    bool fresh = dc_describes_generation(get_condition(import), import);
    bool keeps =
        probe->state != DC_PROBE_OK && probe->retryable && fresh && get_condition(import);
    dc_autojson json_t *status =
        keeps ? json_deep_copy(json_object_get(import, "status")) : make_source_status(probe);
    json_t *condition = make_condition(import, probe, now);

    if (!dc_json_put(status, "conditions", json_pack("[o]", condition)))
        return NULL;
    (void)json_object_del(status, "error");
    /* The cache controller owns this field. */
    json_t *cache = dc_json_at(import, "status.cache");
    if (cache)
        json_object_set(status, "cache", cache);
    if (probe->cause.remedy != DC_REMEDY_NONE &&
        !dc_json_put(status, "error",
                     dc_error_make(probe->reason,
                                   probe->cause.problem
                                       ? dc_text(probe->message)
                                       : dc_json_text_or_empty(condition, "message"),
                                   probe->cause)))
        return NULL;
    return dc_steal(status);
}
