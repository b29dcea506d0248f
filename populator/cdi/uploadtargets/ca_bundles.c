// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/ca_bundles.c - whom the API server trusts when it calls the gateway.
 *
 * The APIService and the webhook of deploy/cdi/virtctl come without a caBundle. They get the authority that signs
 * decant-upload-tls, and its successors. Whoever brings that Secret brings the caBundle, too: it is not touched then.
 */
#include <string.h>

#include "kube/base64.h"
#include "runtime/cdi_names.h"
#include "uploadtargets/uploadtargets.h"

static void write_bundle(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                         const char *coded)
{
    const json_t *config =
        kind == DC_KUBE_APISERVICE
            ? json_object_get(object, "spec")
            : json_object_get(json_array_get(json_object_get(object, "webhooks"), 0),
                              "clientConfig");

    if (!config || (coded && dc_json_text_is(config, "caBundle", coded)))
        return;

    struct dc_kube_patch patch = dc_kube_patch();
    dc_kube_patch_test(&patch, json_incref(dc_json_at(object, "metadata.resourceVersion")),
                       "metadata", "resourceVersion");
    if (kind == DC_KUBE_APISERVICE)
        dc_kube_patch_add(&patch, json_string(coded), "spec", "caBundle");
    else
        dc_kube_patch_add(&patch, json_string(coded), "webhooks", "0", "clientConfig",
                          "caBundle");
    dc_patch(out, kind, object, &patch);
}

static void reconcile_bundles(struct dc_view *v, const json_t *none, void *state,
                              struct dc_outcome *out)
{
    const char *ca = dc_view_gateway_ca(v);

    (void)none, (void)state;
    if (!ca)
        return;

    dc_autofree char *coded = dc_kube_base64_encode(ca, strlen(ca));
    write_bundle(out, DC_KUBE_APISERVICE,
                 dc_view_get(v, DC_KUBE_APISERVICE, NULL, DC_UPLOAD_API_SERVICE), coded);
    write_bundle(out, DC_KUBE_MUTATINGWEBHOOK,
                 dc_view_get(v, DC_KUBE_MUTATINGWEBHOOK, NULL, DC_UPLOAD_WEBHOOK), coded);
}

const struct dc_reconciler dc_ca_bundles = {.single = true, .reconcile = reconcile_bundles};
