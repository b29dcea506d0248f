// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/copy_requests.c - creates the objects of a copy, and records it. */
#include "snapshots/copies/copied_volume.h"

#include <stdio.h>

#include "chain/lineage.h"
#include "kube/response_status.h"
#include "runtime/move_names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/storage_class.h"
#include "snapshots/objects.h"

static const char *find_class_problem(struct dc_view *v, const json_t *snapshot,
                                      const json_t *volume)
{
    const char *chosen = dc_json_str(snapshot, "spec.copy.storageClassName");
    const json_t *class = dc_class_of(v, json_object_get(volume, "claim"));

    if (chosen)
        return dc_view_get(v, DC_KUBE_STORAGECLASS, NULL, chosen)
                   ? NULL
                   : "the chosen StorageClass does not exist";
    if (!class || dc_class_is_static(class))
        return "it has no StorageClass that provisions volumes";
    return NULL;
}

json_t *dc_ws_find_uncopyable_pvcs(struct dc_view *v, const json_t *snapshot,
                                   const json_t *status)
{
    json_t *problems = json_object();
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const char *problem =
            dc_ws_is_copied(volume) ? find_class_problem(v, snapshot, volume) : NULL;

        if (problem)
            (void)dc_json_put(problems, dc_json_text_or_empty(volume, "claimName"),
                              json_string(problem));
    }
    return problems;
}

/* The labels keep the copy out of other snapshots and of Velero's backups. */
static json_t *build_metadata(const json_t *snapshot, const json_t *volume)
{
    json_t *metadata =
        dc_ws_owned_metadata(snapshot, dc_json_text_or_empty(volume, "copyName"));
    json_t *labels = json_pack("{ss ss ss}", "app.kubernetes.io/managed-by", DC_CONTROLLER,
                               DC_LABEL_TEMPORARY, "true", DC_LABEL_NO_BACKUP, "true");

    (void)json_object_update_new(json_object_get(metadata, "labels"), labels);
    return metadata;
}

void dc_ws_create_clone(const json_t *snapshot, const json_t *volume, struct dc_outcome *out)
{
    json_t *spec =
        json_pack("{sb s{ss ss}}", "exact", true, "source", "kind", "PersistentVolumeClaim",
                  "name", dc_json_text_or_empty(volume, "claimName"));

    dc_create(out, DC_KUBE_CLONE,
              dc_assemble_object(DC_KUBE_CLONE, build_metadata(snapshot, volume), spec));
}

void dc_ws_create_copy(struct dc_view *v, const json_t *snapshot, const json_t *volume,
                       struct dc_outcome *out)
{
    const json_t *source = json_object_get(volume, "claim");
    const char *class = dc_json_str(snapshot, "spec.copy.storageClassName");
    dc_autojson json_t *metadata = build_metadata(snapshot, volume);

    (void)dc_json_put(metadata, "annotations",
                      json_pack("{ss ss ss ss}", DC_ANNOTATION_COPY_PAUSED, "true",
                                DC_ANNOTATION_SOURCE_USAGE, "{}", DC_ANNOTATION_IMMEDIATE,
                                "true", DC_ANNOTATION_NEAR_CLAIM,
                                dc_json_text_or_empty(volume, "claimName")));
    json_t *resources =
        dc_build_storage_request(json_incref(json_object_get(volume, "restoreSize")));
    json_t *clone =
        dc_build_data_source(DC_KUBE_CLONE, dc_json_text_or_empty(volume, "copyName"));
    json_t *spec = json_pack("{ss* sO* s[s] so so}", "storageClassName",
                             class ? class : dc_json_str(source, "spec.storageClassName"),
                             "volumeMode", dc_json_at(source, "spec.volumeMode"), "accessModes",
                             "ReadWriteOnce", "resources", resources, "dataSourceRef", clone);

    dc_create_claim(v, source, dc_assemble_object(DC_KUBE_PVC, dc_steal(metadata), spec), out);
}

bool dc_ws_record_copy(const json_t *status, json_t *volume, const struct dc_ws_copy *copy)
{
    (void)dc_json_put(volume, "readyToUse",
                      json_boolean(copy->is_complete && !dc_json_is_deleting(copy->claim)));
    if (!copy->is_complete || json_object_get(volume, "copyUID"))
        return true;
    /*
     * A disk that is not mounted looks like an empty hostPath volume. With another lineage,
     * this snapshot does not let retention delete the last one that has data.
     */
    if (copy->has_become_empty &&
        !dc_json_put(dc_json_at(volume, "claim.metadata.annotations"), DC_ANNOTATION_LINEAGE,
                     json_sprintf("line=%s", dc_json_text_or_empty(volume, "claimUID"))))
        return false;
    return json_object_update_new(
               volume, json_pack("{so* ss ss* ss* ss*}", "emptied",
                                 copy->has_become_empty ? json_true() : NULL, "copyUID",
                                 dc_uid(copy->claim), "contentSum", copy->content_sum,
                                 "keptRoute", copy->kept_route, "creationTime",
                                 dc_json_str(status, "copy.startTime"))) == 0;
}

void dc_ws_describe_rejection(const struct dc_view *v, const json_t *snapshot,
                              const struct dc_answer *answer, char ret[DC_WS_TEXT_SIZE])
{
    if (answer->answer == DC_KUBE_DENIED && dc_kube_status_is_rbac_denial(answer->body))
        (void)snprintf(ret, DC_WS_TEXT_SIZE,
                       "Decant is not allowed to stop and start workloads in this namespace. "
                       "To allow it, run: kubectl create rolebinding decant-restores -n %s "
                       "--clusterrole=decant-restores --serviceaccount=%s:decant-controller",
                       dc_namespace(snapshot), v->config->ns);
    else
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "%s", answer->err.msg);
}
