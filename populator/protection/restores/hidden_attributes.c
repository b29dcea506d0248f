// SPDX-License-Identifier: Apache-2.0
/* restores/hidden_attributes.c - warns about metadata that a move can neither copy nor see. */
#include "restores/hidden_attributes.h"

#include "runtime/process/runtime.h"

static bool is_copied_by_worker(struct dc_view *v, const json_t *copy)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    return dc_json_annotation(dc_view_get(v, DC_KUBE_PVC, v->config->volumes_ns,
                                          dc_temporary_pvc_name(dc_uid(copy), name)),
                              DC_ANNOTATION_MODE) != NULL;
}

/* Without CAP_SYS_ADMIN, listxattr(2) omits trusted.* and reports no error. */
bool dc_wr_warn_of_hidden_attributes(json_t *status, const struct dc_wr_observation *s,
                                     const struct dc_wr_objects *x)
{
    if (!s->observed.is_move || !x->copy || dc_json_at(status, "warning") ||
        dc_json_text_is(x->copy, "spec.volumeMode", "Block") ||
        !is_copied_by_worker(s->view, x->copy))
        return true;
    return dc_json_put(status, "warning",
                       json_string("worker pods cannot see trusted.* extended attributes, so "
                                   "the copy lacks any that the files have. The layers of "
                                   "container images need them"));
}
