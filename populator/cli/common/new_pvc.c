// SPDX-License-Identifier: Apache-2.0
/* cli/common/new_pvc.c - the PVC that import, upload and clone create. */
#include "cli/common/new_pvc.h"

#include <stdio.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "base/volume/claim_size.h"
#include "cli/common/preflight.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/storage/claim_selector.h"
#include "shared/volumes/quantity.h"

int cli_plan_pvc(struct cli_session *s, const char *class, struct cli_new_pvc *pvc,
                 struct dc_err *err)
{
    const struct cli_settings *o = s->settings;
    dc_autojson json_t *object = NULL;

    class = o->storage_class ? o->storage_class : class;
    if (o->dry_run != CLI_DRY_RUN_CLIENT && cli_require_class(s, class, err) != 0)
        return -1;
    const bool has_front = cli_find_front_class(s, class, pvc->storage_class);
    if (!has_front)
        (void)snprintf(pvc->storage_class, sizeof pvc->storage_class, "%s", class ? class : "");
    if (!has_front && class)
        (void)cli_get(s, DC_KUBE_STORAGECLASS, class, &object, &(struct dc_err){0});
    pvc->lacks_csi = has_front || dc_get_real_class_name(object);
    if (o->volume_mode != CLI_MODE_AUTO)
        pvc->block = o->volume_mode == CLI_MODE_BLOCK;
    else if (pvc->lacks_csi)
        pvc->block = false;
    pvc->bytes = o->size;
    return 0;
}

uint64_t cli_choose_pvc_size(uint64_t data_bytes, bool block)
{
    const uint64_t data = DC_MIN(data_bytes, (uint64_t)INT64_MAX / 2);

    return dc_align_up(
        block ? data : DC_MAX(dc_claim_needed_bytes(data, false), dc_claim_needed_in_xfs(data)),
        DC_GIB);
}

json_t *cli_make_pvc(const struct cli_settings *s, const char *ns,
                     const struct cli_new_pvc *pvc)
{
    static const char *const access[] = {"ReadWriteOnce", "ReadWriteMany", "ReadOnlyMany",
                                         "ReadWriteOncePod"};
    json_t *claim = dc_object_new(
        DC_KUBE_PVC, ns, s->claim,
        json_pack("{s{s{ss ss ss} ss ss* s[s] s{s{so}}}}", "spec", "dataSourceRef", "apiGroup",
                  DC_KUBE_GROUP, "kind", dc_kube_resource(pvc->source_kind)->kind, "name",
                  s->claim, "volumeMode", pvc->block ? "Block" : "Filesystem",
                  "storageClassName", pvc->storage_class[0] ? pvc->storage_class : NULL,
                  "accessModes", access[s->access_mode], "resources", "requests", "storage",
                  dc_format_quantity(pvc->bytes)));

    if (!claim)
        return NULL;
    if (!s->waits_for_consumer)
        (void)dc_json_put(json_object_get(claim, "metadata"), "annotations",
                          json_pack("{ss}", DC_ANNOTATION_IMMEDIATE, "true"));
    (void)dc_exclude_existing_volumes(claim);
    return claim;
}

struct orphan {
    struct cli_session *session;
    enum dc_kube_kind kind;
    json_t **object;
};

static bool is_owned_by_pvc_of_same_name(const json_t *source)
{
    const json_t *owner =
        dc_json_find(dc_json_at(source, "metadata.ownerReferences"), "name", dc_name(source));

    return dc_json_text_is(owner, "kind", "PersistentVolumeClaim");
}

static enum cli_progress check_orphan(void *arg, struct dc_buf *state, struct dc_err *err)
{
    const struct orphan *o = arg;

    json_decref(dc_steal(*o->object));
    if (cli_get_optional(o->session, o->kind, o->session->settings->claim, o->object, err) != 0)
        return CLI_FAILED;
    (void)dc_buf_addf(state, "waiting for Kubernetes to delete the previous PVC's %s",
                      dc_kube_resource(o->kind)->kind);
    return is_owned_by_pvc_of_same_name(*o->object) ? CLI_WAITS : CLI_DONE;
}

int cli_await_orphan_deletion(struct cli_session *s, enum dc_kube_kind kind, json_t **source,
                              struct dc_err *err)
{
    const uint64_t until_ns = dc_clock_ns() + s->settings->stall_timeout_s * DC_NS_PER_S;

    if (!is_owned_by_pvc_of_same_name(*source))
        return 0;
    return cli_wait(s, check_orphan, &(struct orphan){s, kind, source}, until_ns, err) ==
                   CLI_DONE
               ? 0
               : -1;
}
