// SPDX-License-Identifier: Apache-2.0
/* uploadtargets/ca_bundles.c - see ca_bundles.h. */
#include "uploadtargets/ca_bundles.h"

#include <string.h>

#include "base/num.h"
#include "decant/log.h"
#include "kube/base64.h"
#include "kube/patch.h"

/* Certificates are announced long before they are used. */
#define LOOK_MS 2000

static const struct {
    enum dc_kube_kind kind;
    const char *name, *selector;
} callers[DC_UT_CALLERS] = {
    [DC_UT_API_SERVICE] = {DC_KUBE_APISERVICE, "v1beta1.upload.cdi.kubevirt.io",
                           "metadata.name=v1beta1.upload.cdi.kubevirt.io"},
    [DC_UT_WEBHOOK] = {DC_KUBE_MUTATINGWEBHOOK, "decant-upload-targets",
                       "metadata.name=decant-upload-targets"},
};

static const json_t *client_config(unsigned caller, const json_t *object)
{
    return caller == DC_UT_API_SERVICE
               ? dc_json_at(object, "spec")
               : dc_json_at(json_array_get(json_object_get(object, "webhooks"), 0),
                            "clientConfig");
}

json_t *dc_ut_bundle_patch(unsigned caller, const json_t *object, const char *ca)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    dc_autofree char *coded = dc_kube_base64_encode(ca, strlen(ca));
    const json_t *config = client_config(caller, object);
    struct dc_err ignored = {0};
    json_t *body = NULL;

    if (!config || !coded || dc_json_text_is(config, "caBundle", coded))
        return NULL;
    dc_kube_patch_test_identity(&p, object, true);
    if (caller == DC_UT_API_SERVICE)
        dc_kube_patch_add(&p, json_string(coded), "spec", "caBundle");
    else
        dc_kube_patch_add(&p, json_string(coded), "webhooks", "0", "clientConfig", "caBundle");
    (void)dc_kube_patch_take(&p, &body, &ignored);
    return body;
}

static void on_patched(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ut_bundles *b = arg;

    b->call = NULL;
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_CONFLICT &&
        reply->answer != DC_KUBE_NOT_FOUND)
        dc_log_err(DC_LOG_WARN, "uploadtargets",
                   "the API server does not trust the gateway yet; trying again", &reply->err,
                   NULL);
}

static void update_caller(struct dc_ut_bundles *b, unsigned caller, const char *ca)
{
    const json_t *object =
        dc_kube_cache_get(dc_kube_watch_cache(b->watch[caller]), NULL, callers[caller].name);
    dc_autojson json_t *patch = object ? dc_ut_bundle_patch(caller, object, ca) : NULL;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {callers[caller].kind, NULL, callers[caller].name, NULL},
        .body = patch,
    };
    struct dc_err err = {0};

    if (patch && dc_kube_start(b->runtime->kube, &request, on_patched, b, &b->call, &err) != 0)
        dc_log_err(DC_LOG_WARN, "uploadtargets", "ignoring: tried again later", &err, NULL);
}

/* Nothing is sent while all is as it should be. */
static void on_time(struct dc_loop_timer *t)
{
    struct dc_ut_bundles *b = dc_container_of(t, struct dc_ut_bundles, timer);
    const struct dc_certs *certs = b->runtime->certs;
    const char *ca = certs && dc_runtime_leads(b->runtime) ? dc_certs_edge_ca(certs) : NULL;

    for (unsigned i = 0; ca && i < DC_UT_CALLERS && !b->call; i++)
        update_caller(b, i, ca);
    dc_loop_timer_arm(b->runtime->loop, &b->timer, LOOK_MS);
}

static void on_trouble(void *arg, const struct dc_err *err)
{
    (void)arg;
    dc_log_err(DC_LOG_WARN, "uploadtargets", "ignoring: a watch failed and is tried again", err,
               NULL);
}

int dc_ut_bundles_start(struct dc_ut_bundles *b, struct dc_runtime *runtime, struct dc_err *err)
{
    const struct dc_kube_watch_events events = {.trouble = on_trouble, .arg = b};

    b->runtime = runtime;
    b->timer.fire = on_time;
    for (size_t i = 0; i < DC_UT_CALLERS; i++) {
        const struct dc_kube_watch_spec spec = {.kind = callers[i].kind,
                                                .field_selector = callers[i].selector};

        if (dc_kube_watch_start(runtime->kube, &spec, &events, &b->watch[i], err) != 0)
            return -1;
    }
    dc_loop_timer_arm(runtime->loop, &b->timer, LOOK_MS);
    return 0;
}

void dc_ut_bundles_stop(struct dc_ut_bundles *b)
{
    if (!b->runtime)
        return;
    dc_kube_cancel(b->call);
    dc_loop_timer_disarm(b->runtime->loop, &b->timer);
    for (size_t i = 0; i < DC_UT_CALLERS; i++)
        dc_kube_watch_stop(b->watch[i]);
}
