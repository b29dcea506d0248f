// SPDX-License-Identifier: Apache-2.0
/*
 * observe/attachment_takeover.c - observes the pod and the VolumeAttachment that may take over
 * our attachment.
 */
#include "observe/attachment_takeover.h"

#include <string.h>

#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/node_selection.h"

static bool is_only_node(struct dc_view *view, const json_t *volume, const char *name)
{
    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE), *node;
    size_t i;

    json_array_foreach (nodes, i, node)
        if (strcmp(dc_name(node), name) != 0 && dc_volume_fits_node(volume, node))
            return false;
    return true;
}

static bool is_populated(struct dc_view *view, const json_t *claim)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    return dc_json_str(claim, "spec.volumeName") ||
           dc_json_annotation(dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns,
                                          dc_temporary_pvc_name(dc_uid(claim), name)),
                              DC_ANNOTATION_POPULATED);
}

static bool awaits_other_claims(struct dc_view *view, const json_t *pod, const char *own)
{
    const char *name;

    for (size_t at = 0; (name = dc_next_pod_claim(pod, &at));)
        if (strcmp(name, own) != 0 &&
            !is_populated(view, dc_view_get(view, DC_KUBE_PVC, dc_namespace(pod), name)))
            return true;
    return false;
}

static bool is_pod_due(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_obs_claim *u = &s->observed.claim;
    const char *node = s->observed.attachment.node;
    const json_t *placed = dc_find_pod_using_claim(view, u->ns, u->name, false);
    const json_t *waiting = dc_find_unscheduled_pod(view, u->ns, u->name);

    if (placed)
        return dc_json_text_is(placed, "spec.nodeName", node);
    return waiting && !u->deleting && !awaits_other_claims(view, waiting, u->name) &&
           (strcmp(u->selected_node, node) == 0 || is_only_node(view, s->volume, node));
}

static enum dc_successor get_state(const json_t *theirs)
{
    if (!theirs)
        return DC_SUCCESSOR_NONE;
    if (dc_json_bool(theirs, "status.attached"))
        return DC_SUCCESSOR_ATTACHED;
    /*
     * Only two errors are final. After any other, a retry could succeed just before our detach
     * takes the disk away.
     */
    const char *error = dc_json_text_or_empty(theirs, "status.attachError.message");

    /* Not our text: external-attacher records the gRPC status of the driver. */
    return strstr(error, "code = AlreadyExists") || strstr(error, "code = FailedPrecondition")
               ? DC_SUCCESSOR_FAILING
               : DC_SUCCESSOR_PENDING;
}

void dc_observe_attachment_takeover(struct dc_view *view, struct dc_entry *e,
                                    struct dc_observation *s)
{
    struct dc_obs_attachment *t = &s->observed.attachment;
    const struct dc_obs_claim *u = &s->observed.claim;
    const bool is_rebound = strcmp(s->observed.volume.claim_uid, e->uid) == 0;

    if (!t->exists || !(is_rebound || s->observed.temporary_pvc.populated[0]) ||
        !dc_json_text_is(s->attachment, "spec.source.persistentVolumeName", dc_name(s->volume)))
        return;
    if (is_rebound && e->offered_ms == 0)
        e->offered_ms = view->now_ms;
    t->offered_ms = e->offered_ms;
    t->pod_is_due = is_pod_due(view, s);
    t->may_be_taken = t->pod_is_due || (!u->deleting && u->exists &&
                                        !dc_find_pod_using_claim(view, u->ns, u->name, false));
    t->successor = get_state(dc_json_find(dc_foreign_attachments(view, dc_name(s->volume)),
                                          "spec.nodeName", t->node));
}
