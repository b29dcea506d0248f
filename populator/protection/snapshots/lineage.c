// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/lineage.c - reads a volume's lineage from its PV, and records a VM state's there.
 */
#include "snapshots/lineage.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "runtime/storage/claim_data.h"
#include "schedules/pvc_outcome.h"

static json_t *format_lineage(const struct dc_lineage *l)
{
    char text[DC_LINEAGE_SIZE];

    return json_string(dc_lineage_format(l, text));
}

/*
 * A recovery annotates only the PVC, and so did the restores of releases up to 0.4. A PVC that
 * is recreated from its manifest has the annotation without the data, so the PV must show that
 * it was populated for that recovery or restore. Only a restore's annotation has a line.
 */
static bool is_confirmed_by_volume(const struct dc_lineage *l, const json_t *claim,
                                   const json_t *volume)
{
    const char *from = dc_json_annotation(volume, DC_ANNOTATION_POPULATED_FROM);
    char prefix[DC_LABEL_SIZE + sizeof "/restore-"];

    if (!from)
        return false;
    (void)snprintf(prefix, sizeof prefix, "%s/restore-", dc_namespace(claim));
    return l->line[0] ? dc_starts_with(from, prefix) &&
                            !dc_json_annotation(claim, DC_ANNOTATION_BOUND_BY_CONTROLLER)
                      : dc_volume_is_filled(volume);
}

static struct dc_lineage find_lineage(const json_t *claim, const json_t *volume)
{
    const char *recorded = dc_json_annotation(volume, DC_ANNOTATION_LINEAGE);
    struct dc_lineage l = dc_lineage_parse(
        recorded ? recorded : dc_json_annotation(claim, DC_ANNOTATION_LINEAGE));

    if (!recorded && !is_confirmed_by_volume(&l, claim, volume))
        l = (struct dc_lineage){0};
    if (!l.line[0])
        (void)snprintf(l.line, sizeof l.line, "%s", dc_uid(volume));
    l.is_ephemeral = dc_pvc_is_excluded_as(claim, DC_PVC_EPHEMERAL);
    return l;
}

json_t *dc_ws_get_lineage(const json_t *claim, const json_t *volume)
{
    const struct dc_lineage l = find_lineage(claim, volume);

    return l.line[0] ? format_lineage(&l) : NULL;
}

struct dc_lineage dc_ws_parse_lineage(const json_t *item)
{
    return dc_lineage_parse(
        dc_json_annotation(json_object_get(item, "claim"), DC_ANNOTATION_LINEAGE));
}

json_t *dc_ws_inherit_lineage(struct dc_lineage inherited, const char *replaced,
                              const char *own_line)
{
    if (!inherited.was[0])
        (void)snprintf(inherited.was, sizeof inherited.was, "%s", replaced);
    (void)snprintf(inherited.alias, sizeof inherited.alias, "%s", own_line);
    return format_lineage(&inherited);
}

bool dc_ws_record_replacement(json_t *item, const json_t *claim, const json_t *volume)
{
    const struct dc_lineage present = find_lineage(claim, volume);
    struct dc_lineage l = dc_ws_parse_lineage(item);

    if (!l.line[0])
        return true;
    dc_lineage_replace(&l, &present);
    return dc_json_put(dc_json_at(item, "claim.metadata.annotations"), DC_ANNOTATION_LINEAGE,
                       format_lineage(&l));
}

/* --- A VM's TPM and UEFI state --- */

static const json_t *get_bound_volume(struct dc_view *v, const json_t *claim)
{
    const json_t *volume =
        dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));

    return dc_json_text_is(volume, "spec.claimRef.uid", dc_uid(claim)) ? volume : NULL;
}

/*
 * KubeVirt creates an empty state only if the VM has none. A PVC that it created while the VM
 * had one is a migration's target, and gets the label once it has the data (MigrationHandoff in
 * pkg/storage/backend-storage).
 */
static bool was_in_use_at_creation(const json_t *old, const json_t *claim)
{
    return dc_json_compare_creation(old, claim) < 0 &&
           (!dc_json_is_deleting(old) || dc_time_s(old, "metadata.deletionTimestamp") >
                                             dc_time_s(claim, "metadata.creationTimestamp"));
}

/* The evidence is recorded at once, because it may be gone by the next snapshot. */
static void record_handover(struct dc_view *v, const json_t *claim, void *state,
                            struct dc_outcome *out)
{
    const json_t *all = dc_view_labelled(v, DC_KUBE_PVC, dc_namespace(claim), DC_LABEL_VM_STATE,
                                         dc_json_label(claim, DC_LABEL_VM_STATE));
    const json_t *volume = get_bound_volume(v, claim), *old;
    size_t i;

    (void)state;
    out->finished = true;
    if (!volume || dc_json_annotation(volume, DC_ANNOTATION_LINEAGE) ||
        dc_json_annotation(volume, DC_ANNOTATION_POPULATED_FROM))
        return;
    json_array_foreach (all, i, old) {
        if (!was_in_use_at_creation(old, claim) || !get_bound_volume(v, old))
            continue;
        dc_merge(out, DC_KUBE_PV, volume,
                 json_pack("{s{s{so}}}", "metadata", "annotations", DC_ANNOTATION_LINEAGE,
                           dc_ws_inherit_lineage(find_lineage(old, get_bound_volume(v, old)),
                                                 dc_name(old), dc_uid(volume))));
        return;
    }
}

/* A migration's target is provisioned empty, unlike a restored PVC. */
static bool may_be_migrated_state(const struct dc_runtime_config *config, const json_t *claim)
{
    (void)config;
    return dc_is_vm_state_pvc(claim, dc_json_label(claim, DC_LABEL_VM_STATE)) &&
           !dc_json_at(claim, "spec.dataSourceRef");
}

const struct dc_reconciler dc_ws_vm_state_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = may_be_migrated_state,
    .log_key = "claim",
    .reconcile = record_handover,
};
