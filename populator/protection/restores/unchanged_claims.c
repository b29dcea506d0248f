// SPDX-License-Identifier: Apache-2.0
/*
 * restores/unchanged_claims.c - judges each PVC as it is when the restore begins.
 *
 * Snapshots and backups of release 0.6.0 and earlier contain the PVCs of ephemeral volumes,
 * without their owners. Kubernetes names such a PVC "POD-VOLUME", and never starts a pod that
 * finds one which it does not own (pkg/controller/volume/ephemeral).
 */
#include "restores/unchanged_claims.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/text.h"

/* The characters and the length of the random part of a generated name. */
#define RANDOM_CHARACTERS "bcdfghjklmnpqrstvwxz2456789"
#define RANDOM_LENGTH     5
#define DIGITS            "0123456789"
/* The least length of a template's hash, or of the time in the name of a CronJob's Job. */
#define REVISION_LENGTH 6

/* --- Ephemeral volumes whose PVC is gone --- */

/* Returns the length of the hash or time at the start of `text` with its dash, or 0. */
static size_t measure_revision(const char *text)
{
    const size_t len = strspn(text, RANDOM_CHARACTERS DIGITS);

    return len >= REVISION_LENGTH && text[len] == '-' ? len + 1 : 0;
}

/*
 * Whether `pod` is `len` characters of `stem`, a dash, perhaps a revision, and a random part.
 */
static bool is_generated_from(const char *pod, const char *stem, size_t len)
{
    if (strncmp(pod, stem, len) != 0 || pod[len] != '-')
        return false;
    const char *random = pod + len + 1 + measure_revision(pod + len + 1);

    return strspn(random, RANDOM_CHARACTERS) == RANDOM_LENGTH && !random[RANDOM_LENGTH];
}

/* Whether `pod` is the name of `other`, or of another pod of its Job, CronJob or Deployment. */
static bool is_pod_or_sibling(const char *pod, const json_t *other)
{
    const char *prefix = dc_json_text_or_empty(other, "metadata.generateName");

    if (!dc_ends_with(prefix, "-"))
        return strcmp(pod, dc_name(other)) == 0;
    const char *dash = memrchr(prefix, '-', strlen(prefix) - 1);
    const size_t len =
        dash && measure_revision(dash + 1) > 0 ? (size_t)(dash - prefix) : strlen(prefix) - 1;

    return strcmp(pod, dc_name(other)) == 0 || is_generated_from(pod, prefix, len);
}

static bool is_replica_name(const char *pod, const json_t *set)
{
    const char *dash = strrchr(pod, '-');

    return dash && strlen(dc_name(set)) == (size_t)(dash - pod) &&
           dc_starts_with(pod, dc_name(set)) && !dash[1 + strspn(dash + 1, DIGITS)];
}

/* `owner` is a pod, StatefulSet or Deployment, which need not have its kind. */
static bool has_ephemeral_claim(const json_t *owner, const char *claim)
{
    const json_t *template = dc_json_at(owner, "spec.template"), *volume;
    size_t i;

    json_array_foreach (dc_json_at(template ? template : owner, "spec.volumes"), i, volume) {
        dc_autofree char *suffix = dc_xasprintf("-%s", dc_json_text_or_empty(volume, "name"));

        if (!dc_json_at(volume, "ephemeral.volumeClaimTemplate") ||
            !dc_ends_with(claim, suffix))
            continue;
        dc_autofree char *pod = dc_xstrndup(claim, strlen(claim) - strlen(suffix));

        if (template ? is_replica_name(pod, owner) ||
                           is_generated_from(pod, dc_name(owner), strlen(dc_name(owner)))
                     : is_pod_or_sibling(pod, owner))
            return true;
    }
    return false;
}

static const json_t *find_ephemeral_owner(const json_t *owners, const char *claim)
{
    const json_t *owner;
    size_t i;

    json_array_foreach (owners, i, owner)
        if (has_ephemeral_claim(owner, claim))
            return owner;
    return NULL;
}

static bool was_ephemeral(const char *claim, const struct dc_wr_findings *f)
{
    return has_ephemeral_claim(f->workload, claim) ||
           has_ephemeral_claim(dc_json_at(f->snapshot, "status.workload"), claim) ||
           find_ephemeral_owner(f->pods, claim) ||
           find_ephemeral_owner(f->stateful_sets, claim) ||
           find_ephemeral_owner(f->deployments, claim);
}

/* --- Judging the PVCs --- */

struct dc_pvc_verdict dc_wr_judge_replaced_pvc(const char *name, enum dc_pvc_request request,
                                               const struct dc_wr_findings *f)
{
    const struct dc_pvc_facts facts = {.claim = dc_json_find(f->claims, "metadata.name", name),
                                       .request = request,
                                       .replaced_volume = dc_wr_find_volume_of(f, name)};

    if (facts.claim || !was_ephemeral(name, f))
        return dc_judge_pvc(&facts);
    return (struct dc_pvc_verdict){
        DC_PVC_EXCLUDED, DC_PVC_EPHEMERAL,
        "it was an ephemeral volume, which was deleted with its pod"};
}

/* A move also takes the data along that is not worth a backup. */
static struct dc_pvc_verdict judge_moved_pvc(const char *name, enum dc_pvc_request request,
                                             const struct dc_wr_findings *f)
{
    return dc_judge_pvc(&(struct dc_pvc_facts){
        .request = request, .replaced_volume = dc_wr_find_volume_of(f, name)});
}

static void add_unchanged(json_t *status, const char *name, const char *reason,
                          const char *message)
{
    if (!dc_wr_is_unchanged(status, name))
        (void)dc_json_append(
            status, "unchanged",
            json_pack("{ss ss ss}", "name", name, "reason", reason, "message", message));
}

static void record_claim(json_t *status, const json_t *restore, const char *name,
                         const struct dc_wr_findings *f)
{
    const enum dc_pvc_request request =
        dc_get_pvc_request(dc_json_at(restore, "spec.target"), name);
    const struct dc_pvc_verdict verdict = dc_json_at(restore, "spec.move")
                                              ? judge_moved_pvc(name, request, f)
                                              : dc_wr_judge_replaced_pvc(name, request, f);

    if (verdict.outcome == DC_PVC_EXCLUDED)
        add_unchanged(status, name, verdict.reason, verdict.message);
}

void dc_wr_record_absent_exclusion(json_t *status, const json_t *uncaptured, const char *name,
                                   const struct dc_wr_findings *f)
{
    if (dc_json_text_is(uncaptured, "reason", DC_PVC_LABELLED) &&
        !dc_json_find(f->claims, "metadata.name", name))
        add_unchanged(status, name, DC_PVC_LABELLED, "it had the label " DC_LABEL_EXCLUDE);
}

void dc_wr_record_unchanged(json_t *status, const json_t *restore,
                            const struct dc_wr_findings *f)
{
    dc_autojson json_t *used =
        f->workload ? dc_wr_list_target_claims(restore, f->workload, f->claims) : NULL;
    const json_t *each;
    size_t i;

    json_array_foreach (dc_json_at(f->snapshot, "status.volumes"), i, each)
        record_claim(status, restore, dc_json_text_or_empty(each, "claimName"), f);
    json_array_foreach (dc_json_at(f->snapshot, "status.excludedVolumes"), i, each)
        record_claim(status, restore, dc_json_text_or_empty(each, "name"), f);
    json_array_foreach (used, i, each)
        record_claim(status, restore, json_string_value(each), f);
}

bool dc_wr_check_remaining_volumes(const json_t *status, const json_t *restore,
                                   const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const json_t *volumes = json_object_get(status, "volumes"), *volume;
    const json_t *unchanged = json_array_get(json_object_get(status, "unchanged"), 0);
    size_t i;

    if (!volumes && unchanged)
        return dc_ws_refuse(r, "NoVolumes",
                            "no PVC is left to %s. PVC %.200s stays unchanged, because %s. To "
                            "replace it anyway, specify it with --pvc (spec.claimNames)",
                            dc_json_at(restore, "spec.move") ? "move" : "restore",
                            dc_json_text_or_empty(unchanged, "name"),
                            dc_json_text_or_empty(unchanged, "message"));
    /* Only a StatefulSet uses the name of a pod again. */
    json_array_foreach (volumes, i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");
        const json_t *set = has_ephemeral_claim(f->workload, name)
                                ? f->workload
                                : find_ephemeral_owner(f->stateful_sets, name);

        if (set &&
            dc_wr_judge_replaced_pvc(name, DC_PVC_BY_WORKLOAD, f).outcome == DC_PVC_EXCLUDED)
            return dc_ws_refuse(r, "Refused",
                                "PVC %.200s is an ephemeral volume of %.200s, whose pod could "
                                "not start with a restored PVC. Restore it under another name, "
                                "with --to pvc/NAME",
                                name, dc_name(set));
    }
    return true;
}
