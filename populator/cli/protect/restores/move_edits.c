// SPDX-License-Identifier: Apache-2.0
/* cli/protect/restores/move_edits.c - prints the edits that manifests need after a move. */
#include "cli/protect/restores/move_edits.h"

#include "decant/cleanup.h"
#include "kube/object.h"

/* A template that omits its StorageClass is correct until a move changes the class. */
static bool needs_edit(const json_t *claim, const json_t *template, const char *field)
{
    const json_t *present = dc_json_at(template, field);

    return present ? !json_equal(present, dc_json_at(claim, field))
                   : dc_wr_has_moved_field(claim, field);
}

/*
 * Print the edits for a moved PVC, or for its template. Adds the template to `printed`, and
 * skips one that is in there already.
 */
static void print_edits(FILE *out, const char *name, const json_t *claim,
                        const struct dc_wr_findings *f, bool has_succeeded, json_t *printed)
{
    const json_t *template = dc_wr_find_claim_template(f->workload, name);
    unsigned n = 0;

    if (!dc_json_annotation(claim, DC_WR_ANNOTATION_MOVED) ||
        json_object_get(printed, dc_name(template)) ||
        dc_find_owner(dc_json_find(f->claims, "metadata.name", name), "DataVolume"))
        return;
    for (size_t i = 0; i < DC_WR_MOVED_FIELDS; i++) {
        const char *field = dc_wr_moved_fields[i];
        dc_autofree char *text = json_dumps(dc_json_at(claim, field), JSON_ENCODE_ANY);

        if (!text || !needs_edit(claim, template, field))
            continue;
        if (n++ == 0)
            fprintf(out, "%s your manifest of %s %s:\n",
                    has_succeeded ? "Update" : "When the move has succeeded, update",
                    template ? "volumeClaimTemplate" : "PVC",
                    template ? dc_name(template) : name);
        fprintf(out, "  %s: %s\n", field, text);
    }
    if (template && n > 0)
        (void)dc_json_put(printed, dc_name(template), json_true());
}

void cli_print_move_edits(FILE *out, const json_t *move, const json_t *status,
                          const struct dc_wr_findings *f, bool has_succeeded,
                          const char *kubectl_options)
{
    dc_autojson json_t *used = dc_wr_list_target_claims(move, f->workload, f->claims);
    dc_autojson json_t *printed = json_object();
    const json_t *volumes = json_object_get(status, "volumes"), *each;
    size_t i;

    json_array_foreach (volumes, i, each)
        print_edits(out, dc_json_text_or_empty(each, "claimName"),
                    json_object_get(each, "claim"), f, has_succeeded, printed);
    json_array_foreach (used, i, each) {
        const char *name = json_string_value(each);

        if (!dc_json_find(volumes, "claimName", name))
            print_edits(out, name, dc_json_find(f->claims, "metadata.name", name), f,
                        has_succeeded, printed);
    }
    if (json_object_size(printed) > 0)
        fprintf(
            out,
            "New replicas use the old template until you recreate the StatefulSet. After "
            "a successful move,\n"
            "run this command, which keeps its pods and PVCs, and apply the updated manifest:\n"
            "  kubectl delete statefulset %s --cascade=orphan %s\n",
            dc_name(f->workload), kubectl_options);
}
