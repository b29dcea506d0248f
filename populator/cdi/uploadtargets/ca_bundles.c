// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/ca_bundles.c - injects the CA with which the API server verifies the gateway.
 *
 * The APIService and webhooks in deploy/cdi/virtctl are installed without a caBundle. They get
 * the CAs of decant-upload-tls, also after a rotation. An administrator who supplies that
 * Secret must set the caBundle too.
 */
#include <stdio.h>
#include <string.h>

#include "base/text/base64.h"
#include "runtime/cdi_names.h"
#include "uploadtargets/uploadtargets.h"

static bool lacks_bundle(const json_t *config, const char *coded)
{
    return config && !(coded && dc_json_text_is(config, "caBundle", coded));
}

static void write_bundle(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                         const char *coded)
{
    const json_t *webhooks = json_object_get(object, "webhooks"), *webhook;
    bool lacks = lacks_bundle(json_object_get(object, "spec"), coded);
    size_t i;

    json_array_foreach (webhooks, i, webhook)
        lacks = lacks || lacks_bundle(json_object_get(webhook, "clientConfig"), coded);
    if (!lacks)
        return;

    struct dc_kube_patch patch = dc_kube_patch();
    dc_kube_patch_test(&patch, json_incref(dc_json_at(object, "metadata.resourceVersion")),
                       "metadata", "resourceVersion");
    if (kind == DC_KUBE_APISERVICE)
        dc_kube_patch_add(&patch, json_string(coded), "spec", "caBundle");
    for (i = 0; i < json_array_size(webhooks); i++) {
        char index[24];

        (void)snprintf(index, sizeof index, "%zu", i);
        dc_kube_patch_add(&patch, json_string(coded), "webhooks", index, "clientConfig",
                          "caBundle");
    }
    dc_patch(out, kind, object, &patch);
}

static void reconcile_bundles(struct dc_view *v, const json_t *none, void *state,
                              struct dc_outcome *out)
{
    const char *ca = dc_view_gateway_ca(v);

    (void)none, (void)state;
    if (!ca)
        return;

    dc_autofree char *coded = dc_base64_encode(ca, strlen(ca));
    write_bundle(out, DC_KUBE_APISERVICE,
                 dc_view_get(v, DC_KUBE_APISERVICE, NULL, DC_UPLOAD_API_SERVICE), coded);
    write_bundle(out, DC_KUBE_MUTATINGWEBHOOK,
                 dc_view_get(v, DC_KUBE_MUTATINGWEBHOOK, NULL, DC_UPLOAD_WEBHOOK), coded);
}

const struct dc_reconciler dc_ca_bundles = {.single = true, .reconcile = reconcile_bundles};
