// SPDX-License-Identifier: Apache-2.0
/* schedules/pvc_outcome.c - gives each PVC one outcome. */
#include "schedules/pvc_outcome.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "kube/object.h"
#include "runtime/cache_names.h"
#include "runtime/names.h"

static enum dc_pvc_outcome get_outcome(const char *reason)
{
    static const struct {
        const char *reason;
        enum dc_pvc_outcome outcome;
    } harmless[] = {
        {DC_PVC_NEVER_BOUND, DC_PVC_NO_DATA}, {DC_PVC_NEVER_CREATED, DC_PVC_NO_DATA},
        {DC_PVC_LABELLED, DC_PVC_EXCLUDED},   {DC_PVC_EPHEMERAL, DC_PVC_EXCLUDED},
        {DC_PVC_TEMPORARY, DC_PVC_EXCLUDED},  {DC_PVC_DELETED, DC_PVC_EXCLUDED},
        {DC_PVC_SHARED, DC_PVC_EXCLUDED},     {DC_PVC_NOT_A_CLAIM, DC_PVC_EXCLUDED},
    };

    for (size_t i = 0; i < DC_LEN(harmless); i++)
        if (strcmp(reason, harmless[i].reason) == 0)
            return harmless[i].outcome;
    return DC_PVC_MISSING;
}

enum dc_pvc_outcome dc_get_recorded_outcome(const json_t *excluded)
{
    return get_outcome(dc_json_text_or_empty(excluded, "reason"));
}

enum dc_pvc_request dc_get_pvc_request(const json_t *source, const char *name)
{
    if (dc_json_strings_contain(json_object_get(source, "names"), name))
        return DC_PVC_BY_NAME;
    if (!dc_json_str(source, "name"))
        return DC_PVC_BY_SELECTOR;
    if (dc_json_text_is(source, "kind", "PersistentVolumeClaim"))
        return DC_PVC_BY_NAME;
    return dc_json_text_is(source, "kind", "Pod") ? DC_PVC_BY_POD : DC_PVC_BY_WORKLOAD;
}

static bool has_label(const json_t *object, const char *key, const char *value)
{
    const char *found = dc_json_label(object, key);

    return found && strcmp(found, value) == 0;
}

/* Recognises the PVCs of imports, caches, exports and drills. */
static bool is_temporary(const json_t *claim)
{
    return dc_json_label(claim, DC_LABEL_TEMPORARY) ||
           dc_json_label(claim, DC_LABEL_CLAIM_UID) || dc_json_label(claim, DC_LABEL_CACHE) ||
           has_label(claim, "app.kubernetes.io/managed-by", DC_CONTROLLER);
}

/*
 * Kubernetes names the PVC of a generic ephemeral volume "POD-VOLUME". The name matters because
 * a pod also owns the PVCs of a replica that a StatefulSet with whenScaled: Delete is removing.
 */
static bool is_ephemeral(const json_t *claim)
{
    const json_t *owner = dc_find_owner(claim, "Pod");
    const char *pod = dc_json_text_or_empty(owner, "name"), *name = dc_name(claim);

    return dc_json_bool(owner, "controller") && strncmp(name, pod, strlen(pod)) == 0 &&
           name[strlen(pod)] == '-';
}

/* An administrator created the PV, and other PVs may lead to the same storage. */
static bool is_static_and_shared(const json_t *volume)
{
    const json_t *modes = dc_json_at(volume, "spec.accessModes");

    return !dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) &&
           (dc_json_strings_contain(modes, "ReadWriteMany") ||
            dc_json_strings_contain(modes, "ReadOnlyMany"));
}

static struct dc_pvc_verdict leave_out(const char *reason, const char *message)
{
    return (struct dc_pvc_verdict){get_outcome(reason), reason, message};
}

static struct dc_pvc_verdict judge_data(const struct dc_pvc_facts *f)
{
    if (!f->claim && f->had_data)
        return leave_out(DC_PVC_NOT_FOUND,
                         "it does not exist, but an earlier snapshot or backup has its data. "
                         "Restore it");
    if (!f->claim && f->request == DC_PVC_BY_NAME)
        return leave_out(DC_PVC_NOT_FOUND, "it does not exist. Create it");
    if (!f->claim)
        return leave_out(DC_PVC_NEVER_CREATED, "it has not been created yet");
    const bool has_volume = dc_json_str(f->claim, "spec.volumeName") != NULL;

    if (!has_volume && f->had_data)
        return leave_out(DC_PVC_NOT_READY,
                         "it has no volume, but an earlier snapshot or backup has its data. "
                         "Restore it, or check its events");
    if (!has_volume)
        return leave_out(DC_PVC_NEVER_BOUND, "it has no volume yet");
    if (dc_json_is_deleting(f->claim))
        return leave_out(DC_PVC_NOT_READY,
                         "it is being deleted, and its data goes with the last pod that uses "
                         "it. Copy what you need out of that pod first");
    if (!dc_json_text_is(f->claim, "status.phase", "Bound"))
        return leave_out(DC_PVC_NOT_READY, "it is not bound to its PV. Check its events");
    return (struct dc_pvc_verdict){.outcome = DC_PVC_CAPTURED};
}

struct dc_pvc_verdict dc_judge_pvc(const struct dc_pvc_facts *f)
{
    if (f->request == DC_PVC_BY_NAME)
        return judge_data(f);
    if (f->request == DC_PVC_BY_SELECTOR && is_temporary(f->claim))
        return leave_out(DC_PVC_TEMPORARY, "it is a temporary PVC of Decant");
    if (f->request != DC_PVC_BY_POD && is_ephemeral(f->claim))
        return leave_out(DC_PVC_EPHEMERAL,
                         "it is an ephemeral volume, which is deleted with its pod");
    if (has_label(f->claim, DC_LABEL_EXCLUDE, "true"))
        return leave_out(DC_PVC_LABELLED, "it has the label " DC_LABEL_EXCLUDE);
    if (is_static_and_shared(f->replaced_volume))
        return leave_out(DC_PVC_SHARED, "it is bound to a static PV that others may share");
    /* A finished pod keeps a deleted or replaced PVC from disappearing. */
    if (f->request == DC_PVC_BY_SELECTOR && f->is_unused && dc_json_is_deleting(f->claim))
        return leave_out(DC_PVC_DELETED, "it was deleted, and no running pod uses it");
    return judge_data(f);
}

bool dc_pvc_is_excluded_as(const json_t *claim, const char *reason)
{
    const char *found = dc_judge_pvc(&(struct dc_pvc_facts){.claim = claim}).reason;

    return found && strcmp(found, reason) == 0;
}
