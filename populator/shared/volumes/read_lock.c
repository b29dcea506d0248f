// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/read_lock.c - acquires, observes and releases the read lock of a PV. */
#include "shared/volumes/read_lock.h"

#include <inttypes.h>

#include "runtime/storage/storage_class.h"
#include "shared/volumes/node_selection.h"

static const json_t *find_locked_volume(struct dc_view *view, const char *reader)
{
    return json_array_get(dc_view_labelled(view, DC_KUBE_PV, NULL, DC_LABEL_READ_BY, reader),
                          0);
}

const json_t *dc_read_lock_find_attachment(struct dc_view *view, const char *volume_uid)
{
    return json_array_get(dc_view_labelled(view, DC_KUBE_VOLUMEATTACHMENT, NULL,
                                           DC_LABEL_READS_VOLUME, volume_uid),
                          0);
}

static enum dc_read_lock_state find_state(const struct dc_read_lock_request *request,
                                          const json_t *locked, const json_t *attachment)
{
    if (!locked)
        return dc_json_label(request->volume, DC_LABEL_READ_BY) ? DC_READ_LOCK_BUSY
                                                                : DC_READ_LOCK_NONE;
    if (!dc_json_annotation(locked, DC_ANNOTATION_READ_ON))
        return DC_READ_LOCK_RELEASING;
    if (!dc_json_text_is(locked, "metadata.uid", dc_uid(request->volume)) ||
        !dc_annotation_equals(locked, DC_ANNOTATION_READ_ON, request->node))
        return DC_READ_LOCK_MISPLACED;
    return dc_json_bool(attachment, "status.attached") && !dc_json_is_deleting(attachment) &&
                   dc_json_text_is(attachment, "spec.nodeName", request->node)
               ? DC_READ_LOCK_ATTACHED
               : DC_READ_LOCK_ATTACHING;
}

struct dc_obs_read_lock dc_read_lock_observe(struct dc_view *view,
                                             const struct dc_read_lock_request *request)
{
    const json_t *locked = find_locked_volume(view, request->reader);
    const json_t *attachment =
        locked ? dc_read_lock_find_attachment(view, dc_uid(locked)) : NULL;

    return (struct dc_obs_read_lock){
        .needed = dc_attach_needed(view, request->volume),
        .state = find_state(request, locked, attachment),
        .error = dc_json_str(attachment, dc_json_is_deleting(attachment)
                                             ? "status.detachError.message"
                                             : "status.attachError.message")};
}

void dc_read_lock_acquire(const struct dc_read_lock_request *request, enum dc_kube_kind kind,
                          const json_t *owner, struct dc_outcome *out)
{
    json_t *annotations = json_pack(
        "{ss so so}", DC_ANNOTATION_READ_ON, request->node, DC_ANNOTATION_READ_GENERATION,
        json_sprintf("%" PRId64, request->generation), DC_ANNOTATION_READ_FOR,
        json_sprintf("%s %s/%s", dc_kube_resource(kind)->kind, dc_namespace(owner),
                     dc_name(owner)));

    dc_merge(out, DC_KUBE_PV, request->volume,
             json_pack("{s{sO s{ss} so}}", "metadata", "resourceVersion",
                       dc_json_at(request->volume, "metadata.resourceVersion"), "labels",
                       DC_LABEL_READ_BY, request->reader, "annotations", annotations));
}

void dc_read_lock_release(struct dc_view *view, const char *reader, struct dc_outcome *out)
{
    const json_t *volume = find_locked_volume(view, reader);

    dc_merge(out, DC_KUBE_PV, volume,
             json_pack("{s{sO s{sn}}}", "metadata", "resourceVersion",
                       dc_json_at(volume, "metadata.resourceVersion"), "annotations",
                       DC_ANNOTATION_READ_ON));
}
