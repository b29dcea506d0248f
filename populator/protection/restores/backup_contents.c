// SPDX-License-Identifier: Apache-2.0
/*
 * restores/backup_contents.c - describes a backup like a WorkloadSnapshot, so that one code
 * path restores both.
 *
 * The backup decides which volumes there are, and each goes to the PVC that has its role in the
 * workload. A PVC that still exists keeps its present definition, and the backup's manifest
 * serves only to create a missing one.
 */
#include "restores/backup.h"

#include <stdio.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "base/time/retention.h"
#include "chain/manifests_header.h"
#include "restores/definition.h"
#include "restores/unchanged_claims.h"
#include "workloads/template_claims.h"

static bool is_left_alone(const char *claim, const struct dc_wr_findings *f)
{
    return dc_wr_judge_replaced_pvc(claim, DC_PVC_BY_WORKLOAD, f).outcome == DC_PVC_EXCLUDED;
}

/* `names` has the form "a, b". */
static bool lacks_needed_claim(const char *names, const struct dc_wr_findings *f)
{
    dc_autofree char *copy = dc_xstrdup(names);
    char *rest;

    for (const char *name = strtok_r(copy, ", ", &rest); name;
         name = strtok_r(NULL, ", ", &rest))
        if (!is_left_alone(name, f))
            return true;
    return false;
}

/* A partial backup is restored only if the user has selected PVCs, or allows mixed ages. */
static bool check_complete(const json_t *restore, const json_t *contents,
                           const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const json_t *volumes = json_object_get(contents, "volumes"), *volume;
    size_t i;

    if (!lacks_needed_claim(dc_json_text_or_empty(contents, "missingVolumes"), f) ||
        dc_json_at(restore, "spec.claimNames") || dc_json_bool(restore, "spec.allowMixed") ||
        (dc_json_text_is(restore, "spec.target.kind", "PersistentVolumeClaim") &&
         dc_json_find(volumes, "claimName",
                      dc_json_text_or_empty(restore, "spec.target.name"))))
        return true;
    (void)dc_ws_refuse(r, "ClaimNotInSnapshot",
                       "backup %s is partial, and lacks these PVCs: %.200s. To restore the "
                       "others, list them in claimNames, or add:",
                       dc_json_str(restore, "spec.backup.name"),
                       dc_json_str(contents, "missingVolumes"));
    json_array_foreach (volumes, i, volume) {
        const size_t len = strlen(r->message);
        const char *name = dc_json_text_or_empty(volume, "claimName");

        if (!is_left_alone(name, f))
            (void)snprintf(r->message + len, sizeof r->message - len, " --pvc %s", name);
    }
    return false;
}

static bool is_backup_of_target(const json_t *restore, const json_t *contents)
{
    return json_equal(dc_json_at(contents, "workload.kind"),
                      dc_json_at(restore, "spec.target.kind")) &&
           json_equal(dc_json_at(contents, "workload.metadata.name"),
                      dc_json_at(restore, "spec.target.name"));
}

/* Returns a new array of the names of the PVCs that the target uses, or would use again. */
static json_t *list_used_claims(const json_t *restore, const json_t *workload,
                                const json_t *contents)
{
    dc_autojson json_t *claims = json_array();
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(contents, "volumes"), i, volume)
        (void)json_array_append_new(claims,
                                    json_pack("{s{sO sO*}}", "metadata", "name",
                                              json_object_get(volume, "claimName"), "labels",
                                              dc_json_at(volume, "claim.metadata.labels")));
    return dc_wr_list_target_claims(restore, workload, claims);
}

/*
 * KubeVirt finds a VM's state PVC by its label. An earlier restore may have removed that, and
 * old versions of KubeVirt used a fixed name instead.
 */
static void label_vm_state(json_t *claim, const json_t *stored, const json_t *recorded)
{
    const char *vm = dc_json_label(json_object_get(stored, "claim"), DC_LABEL_VM_STATE);
    char legacy[DC_WORKLOAD_SOURCE_SIZE];

    (void)snprintf(legacy, sizeof legacy, DC_LABEL_VM_STATE "-%s", dc_name(recorded));
    if (dc_json_text_is(stored, "claimName", legacy))
        vm = dc_name(recorded);
    if (vm)
        (void)dc_json_put(dc_json_object_at(json_object_get(claim, "metadata"), "labels"),
                          DC_LABEL_VM_STATE, json_string(vm));
}

/* `pair` is from dc_wr_match_roles(). */
static json_t *describe_volume(const json_t *pair, const json_t *contents,
                               const struct dc_wr_findings *f)
{
    const json_t *stored = json_object_get(pair, "stored");
    const char *name = dc_json_text_or_empty(pair, "claimName");
    const json_t *present = dc_wr_find_by_name(f->claims, name);
    dc_autojson json_t *claim = dc_ws_record_claim(
        present ? present : json_object_get(stored, "claim"), dc_wr_find_volume_of(f, name));

    label_vm_state(claim, stored, json_object_get(contents, "workload"));
    return json_pack("{ss sO sO}", "claimName", name, "originalName",
                     json_object_get(stored, "claimName"), "claim", claim);
}

/*
 * A target that is not the backup's own workload, such as one Deployment of a namespace,
 * selects the PVCs that it uses.
 */
static bool add_volumes(json_t *status, const json_t *restore, const json_t *contents,
                        const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const bool has_roles = f->workload && is_backup_of_target(restore, contents);
    const bool target_selects =
        f->workload && !has_roles && !dc_json_at(restore, "spec.claimNames");
    dc_autojson json_t *pairs = dc_wr_match_roles(
        restore, json_object_get(contents, "volumes"),
        has_roles ? json_object_get(contents, "workload") : NULL, f->workload, r);
    dc_autojson json_t *used =
        target_selects ? list_used_claims(restore, f->workload, contents) : NULL;
    char target[DC_WORKLOAD_SOURCE_SIZE];
    const json_t *volume;
    size_t i;

    if (!pairs)
        return false;
    json_array_foreach (pairs, i, volume)
        if ((!used || dc_json_strings_contain(used, dc_json_str(volume, "claimName"))) &&
            !dc_json_append(status, "volumes", describe_volume(volume, contents, f)))
            return false;
    if (json_object_get(status, "volumes"))
        return true;
    return dc_ws_refuse(r, "TargetExists",
                        "%s exists, and backup %s contains none of its PVCs; to create a copy, "
                        "choose an unused name",
                        dc_workload_source_text(dc_json_at(restore, "spec.target"), target),
                        dc_json_str(restore, "spec.backup.name"));
}

static void add_unbound_claims(json_t *status, const json_t *restore, const json_t *contents,
                               const struct dc_wr_findings *f)
{
    dc_autojson json_t *used =
        f->workload ? dc_wr_list_target_claims(restore, f->workload, f->claims) : NULL;
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(contents, "unboundVolumes"), i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");

        if (!used || dc_json_strings_contain(used, name))
            (void)dc_json_append(status, "excludedVolumes",
                                 json_pack("{ss ss sO}", "name", name, "reason",
                                           DC_PVC_NEVER_BOUND, "claim",
                                           json_object_get(volume, "claim")));
    }
}

/*
 * A backup does not list its excluded PVCs, but the labels of its claim templates reveal them.
 */
static void add_excluded_claims(json_t *status, const json_t *workload)
{
    const json_t *template, *name;
    size_t i, j;

    json_array_foreach (dc_json_at(workload, "spec.volumeClaimTemplates"), i, template) {
        if (!dc_pvc_is_excluded_as(template, DC_PVC_LABELLED))
            continue;
        dc_autojson json_t *names = dc_workload_list_template_claims(workload, template, NULL);

        json_array_foreach (names, j, name)
            if (!dc_json_find(json_object_get(status, "volumes"), "claimName",
                              json_string_value(name)))
                (void)dc_json_append(status, "excludedVolumes",
                                     json_pack("{ss ss}", "name", json_string_value(name),
                                               "reason", DC_PVC_LABELLED));
    }
}

/* Only the VolumeExport knows when the snapshot began. The name has the due time. */
static void add_capture_time(json_t *status, const json_t *restore,
                             const struct dc_wr_findings *f)
{
    const char *name = dc_json_text_or_empty(restore, "spec.backup.name");
    const json_t *export = dc_wr_find_by_name(
        f->exports, dc_json_text_or_empty(restore, "spec.backup.exportName"));
    const char *time = dc_json_str(
        dc_json_find(dc_json_at(export, "status.snapshots"), "name", name), "captureTime");
    const int64_t due_s = dc_retention_parse_name_time(name);
    char due[DC_RFC3339_SIZE];

    dc_clock_rfc3339(due_s * 1000, false, due);
    if (time || due_s > 0)
        (void)dc_json_put(status, "creationTime", json_string(time ? time : due));
}

json_t *dc_wr_describe_backup(const json_t *restore, const struct dc_wr_findings *f,
                              struct dc_ws_refusal *r)
{
    const json_t *contents =
        dc_json_at(dc_wr_find_listing(restore, f->imports), "status.backup");
    const json_t *workload = f->workload && !is_backup_of_target(restore, contents)
                                 ? f->workload
                                 : json_object_get(contents, "workload");
    dc_autojson json_t *status =
        json_pack("{sO*}", "revisions", json_object_get(contents, "revisions"));
    char target[DC_WORKLOAD_SOURCE_SIZE];
    enum dc_kube_kind kind;

    if (!workload && dc_wr_get_workload_kind(restore, &kind)) {
        (void)dc_ws_refuse(r, "TargetNotFound",
                           "%s does not exist in this namespace, and backup %s contains only "
                           "PVCs; restore them with target.kind PersistentVolumeClaim (without "
                           "--to)",
                           dc_workload_source_text(dc_json_at(restore, "spec.target"), target),
                           dc_json_str(restore, "spec.backup.name"));
        return NULL;
    }
    if (!check_complete(restore, contents, f, r) ||
        !add_volumes(status, restore, contents, f, r) ||
        (workload && !dc_json_put(status, "workload", dc_ws_record_workload(workload))))
        return NULL;
    add_unbound_claims(status, restore, contents, f);
    add_excluded_claims(status, workload);
    add_capture_time(status, restore, f);
    if (dc_json_bool(contents, "rolling"))
        (void)dc_json_append(status, "sourceIndications",
                             json_pack("{ss}", "indication", DC_INDICATION_ROLLING));
    if (dc_json_bool(contents, "liveFiles"))
        (void)dc_json_append(status, "sourceIndications",
                             json_pack("{ss}", "indication", DC_INDICATION_LIVE_FILES));
    json_t *metadata = json_pack("{ss}", "uid", dc_uid(restore));
    json_t *spec = json_pack("{s{sO* sO*}}", "source", "kind", dc_json_at(workload, "kind"),
                             "name", dc_json_at(workload, "metadata.name"));

    return json_pack("{so so sO}", "metadata", metadata, "spec", spec, "status", status);
}
