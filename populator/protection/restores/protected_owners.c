// SPDX-License-Identifier: Apache-2.0
/*
 * restores/protected_owners.c - lists the owners of protected PVCs in an annotation of their
 * Namespace, for the admission policy decant-moved-pvc-owners.
 *
 * The policy cannot take the PVCs as parameters. It would be evaluated for each of them, and
 * the API server never restarts its informer for a built-in kind once a policy that started it
 * is deleted (k8s.io/apiserver, pkg/admission/plugin/policy/generic/policy_source.go).
 */
#include "restores/moved_fields.h"

#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"

/* All annotations of an object may have 256 KiB. This is enough for about 1000 owners. */
#define LIST_MAX  (64 * DC_KIB)
#define ENTRY_MAX 512

static void index_by_namespace(const json_t *claim, struct dc_keys *ret)
{
    if (dc_wr_is_protected(claim) && dc_json_at(claim, "metadata.ownerReferences"))
        dc_keys_add(ret, NULL, dc_namespace(claim));
}

/* Each owner is listed once, with its first PVC. The policy ignores pods. */
static void add_owners(struct dc_buf *list, const json_t *claim)
{
    const json_t *owner;
    size_t i;

    json_array_foreach (dc_json_at(claim, "metadata.ownerReferences"), i, owner) {
        const char *uid = dc_json_text_or_empty(owner, "uid");

        if (!dc_json_text_is(owner, "kind", "Pod") && list->len + ENTRY_MAX < LIST_MAX &&
            !(list->data && strstr(list->data, uid)))
            dc_buf_addf(list, "%s%.64s=%s", list->len > 0 ? "," : "", uid, dc_name(claim));
    }
}

static void reconcile_namespace(struct dc_view *v, const json_t *ns, void *state,
                                struct dc_outcome *out)
{
    static const struct dc_index by_namespace = {DC_KUBE_PVC, index_by_namespace};
    const json_t *claims = dc_view_find(v, &by_namespace, NULL, dc_name(ns)), *claim;
    const char *stored = dc_json_annotation(ns, DC_WR_ANNOTATION_PROTECTED_OWNERS);
    dc_autobuf struct dc_buf list = DC_BUF(LIST_MAX);
    size_t i;

    (void)state;
    json_array_foreach (claims, i, claim)
        add_owners(&list, claim);
    const char *wanted = list.len > 0 ? list.data : NULL;

    out->finished = true;
    out->incomplete |= list.failed;
    if (!dc_json_is_deleting(ns) && strcmp(stored ? stored : "", wanted ? wanted : "") != 0)
        dc_merge(out, DC_KUBE_NAMESPACE, ns,
                 json_pack("{s{s{ss?}}}", "metadata", "annotations",
                           DC_WR_ANNOTATION_PROTECTED_OWNERS, wanted));
}

const struct dc_reconciler dc_wr_protected_owners_reconciler = {
    .kind = DC_KUBE_NAMESPACE,
    .log_key = "namespace",
    .reconcile = reconcile_namespace,
};
