// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/unchanged_claims.c - applies the rules of restores to a recovery, as far
 * as the user may read the namespace and its PVs.
 */
#include "cli/protect/backups/unchanged_claims.h"

#include "cli/protect/backups/recovered_claims.h"
#include "cli/protect/backups/rewrite_manifests.h"
#include "cli/protect/operation.h"
#include "kube/object.h"
#include "restores/unchanged_claims.h"
#include "runtime/names.h"

static json_t *read_volumes(struct cli_session *s, const json_t *documents,
                            const json_t *claims)
{
    json_t *volumes = json_object();
    const json_t *claim;
    size_t i;

    json_array_foreach (claims, i, claim) {
        const char *name = dc_json_str(claim, "spec.volumeName");
        json_t *pv = NULL;

        if (name && dc_json_find(documents, "metadata.name", dc_name(claim)) &&
            cli_get(s, DC_KUBE_PV, name, &pv, &(struct dc_err){0}) == DC_KUBE_DONE)
            (void)dc_json_put(volumes, name, pv);
    }
    return volumes;
}

/*
 * Returns a map from each such PVC's name to the cause, or NULL if no other PVC would be left.
 */
static json_t *find_unchanged(struct cli_session *s, const json_t *documents)
{
    /* The backup of a pod turns its ephemeral volumes into ordinary PVCs. */
    const bool has_only_claims = !backups_find_workload(documents);
    dc_autojson json_t *claims = cli_try_list(s, DC_KUBE_PVC);
    dc_autojson json_t *pods = has_only_claims ? cli_try_list(s, DC_KUBE_POD) : NULL;
    dc_autojson json_t *sets = has_only_claims ? cli_try_list(s, DC_KUBE_STATEFULSET) : NULL;
    dc_autojson json_t *deployments =
        has_only_claims ? cli_try_list(s, DC_KUBE_DEPLOYMENT) : NULL;
    dc_autojson json_t *volumes = read_volumes(s, documents, claims), *causes = json_object();
    const struct dc_wr_findings f = {.claims = claims,
                                     .volumes = volumes,
                                     .pods = pods,
                                     .stateful_sets = sets,
                                     .deployments = deployments};
    const json_t *document;
    bool has_other = false;
    size_t i;

    json_array_foreach (documents, i, document) {
        if (!backups_is_claim(document))
            continue;
        const struct dc_pvc_verdict verdict =
            dc_wr_judge_replaced_pvc(dc_name(document), DC_PVC_BY_WORKLOAD, &f);

        if (verdict.outcome == DC_PVC_EXCLUDED)
            (void)dc_json_put(causes, dc_name(document), json_string(verdict.message));
        else
            has_other = true;
    }
    return has_other ? dc_steal(causes) : NULL;
}

static const char *get_import_name(const json_t *claim)
{
    const char *name = dc_json_annotation(claim, DC_ANNOTATION_RECOVER_FROM);

    return name ? name : dc_json_text_or_empty(claim, "spec.dataSourceRef.name");
}

void backups_drop_unchanged_claims(struct cli_session *s, json_t *documents)
{
    dc_autojson json_t *causes = find_unchanged(s, documents), *imports = json_object();

    for (size_t i = json_array_size(documents); i-- > 0;) {
        const json_t *claim = json_array_get(documents, i);
        const char *cause = json_string_value(json_object_get(causes, dc_name(claim)));

        if (!cause || !backups_is_claim(claim))
            continue;
        cli_notify(s, "PVC %s is not recovered, because %s", dc_name(claim), cause);
        (void)dc_json_put(imports, get_import_name(claim), json_true());
        (void)json_array_remove(documents, i);
    }
    for (size_t i = json_array_size(documents); i-- > 0;)
        if (backups_is_import(json_array_get(documents, i)) &&
            json_object_get(imports, dc_name(json_array_get(documents, i))))
            (void)json_array_remove(documents, i);
}
