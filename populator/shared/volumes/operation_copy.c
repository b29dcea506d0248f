// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/operation_copy.c - finds the snapshot or restore for which a PVC is a copy. */
#include "shared/volumes/operation_copy.h"

#include "kube/object.h"

struct dc_operation_copy dc_find_operation_copy(struct dc_view *v, const json_t *claim,
                                                enum dc_kube_kind kind)
{
    const json_t *owner = dc_find_owner(claim, dc_kube_resource(kind)->kind);
    const json_t *operation =
        owner ? dc_view_get(v, kind, dc_namespace(claim), dc_json_str(owner, "name")) : NULL;

    return (struct dc_operation_copy){
        operation,
        dc_json_find(dc_json_at(operation, "status.volumes"), "copyName", dc_name(claim))};
}

bool dc_stop_is_held(const json_t *operation)
{
    return dc_json_bool(operation, "status.fenced") ||
           dc_json_text_is(operation, "status.copy.phase", "Stopping") ||
           dc_json_text_is(operation, "status.copy.phase", "Copying");
}
