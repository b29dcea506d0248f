// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/bundle_secrets.c - copies the agents' Secret to the namespaces of CSI drivers.
 */
#include "claims/upkeep/bundle_secrets.h"

#include <string.h>

#include "base/num.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/bundle.h"

/*
 * The controller may not watch Secrets in other namespaces, so it polls the copy at this
 * interval.
 */
#define POLL_MS UINT64_C(60000)

enum { STEP_NONE, STEP_READ, STEP_WRITE };
enum { ORIGINAL, COPY };

static json_t *make_owners(const json_t *driver, const json_t *copy)
{
    const json_t *others = dc_json_at(copy, "metadata.ownerReferences");
    dc_autojson json_t *owners = others ? json_deep_copy(others) : json_array();

    if (!dc_is_owned_by(copy, driver) &&
        json_array_append_new(owners,
                              json_pack("{ss ss ss ss}", "apiVersion", "storage.k8s.io/v1",
                                        "kind", "CSIDriver", "name", dc_name(driver), "uid",
                                        dc_uid(driver))) != 0)
        return NULL;
    return dc_steal(owners);
}

/* Builds the copy of the Secret. The result serves both to create it and as a merge patch. */
static json_t *build_secret_copy(const json_t *driver, const char *ns, const json_t *original,
                                 const json_t *copy)
{
    json_t *labels =
        json_pack("{ss ss}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true");
    json_t *metadata =
        json_pack("{ss ss ss* so so}", "namespace", ns, "name", DC_AGENT_SECRET,
                  "resourceVersion", dc_json_str(copy, "metadata.resourceVersion"),
                  "ownerReferences", make_owners(driver, copy), "labels", labels);

    return json_pack("{ss ss ss so so}", "apiVersion", "v1", "kind", "Secret", "type",
                     "kubernetes.io/tls", "data",
                     json_deep_copy(json_object_get(original, "data")), "metadata", metadata);
}

static bool has_same_data(const json_t *copy, const json_t *original)
{
    const char *key;
    json_t *value;

    json_object_foreach (json_object_get(original, "data"), key, value)
        if (!json_equal(value, json_object_get(json_object_get(copy, "data"), key)))
            return false;
    return true;
}

static void update_copy(const struct dc_view *view, const json_t *driver, const char *ns,
                        struct dc_outcome *out)
{
    const struct dc_answer *read = view->answers;
    const json_t *original = read[ORIGINAL].answer == DC_KUBE_DONE ? read[ORIGINAL].body : NULL;
    const json_t *copy = read[COPY].answer == DC_KUBE_DONE ? read[COPY].body : NULL;
    const char *manager = dc_json_label(copy, DC_LABEL_MANAGED_BY);

    if (copy && (!manager || strcmp(manager, DC_CONTROLLER) != 0))
        return; /* An administrator supplies the certificate. */
    if (!json_object_get(original, "data")) {
        dc_add_event(out, DC_KUBE_WARNING, "BundleWaits",
                     "Secret %s/" DC_AGENT_SECRET " does not exist, so the agents in namespace "
                     "%s get no certificate; create it in one of the two namespaces",
                     view->config->ns, ns);
        return;
    }
    if (has_same_data(copy, original) && dc_is_owned_by(copy, driver))
        return;
    out->step = STEP_WRITE;
    if (copy)
        dc_merge(out, DC_KUBE_SECRET, copy, build_secret_copy(driver, ns, original, copy));
    else
        dc_create(out, DC_KUBE_SECRET, build_secret_copy(driver, ns, original, NULL));
}

static bool is_definite_response(const struct dc_answer *a)
{
    return a->answer == DC_KUBE_DONE || a->answer == DC_KUBE_NOT_FOUND;
}

/*
 * `state` holds the namespace that was read, because the annotation may change before the
 * responses arrive.
 */
static void reconcile_bundle(struct dc_view *view, const json_t *driver, void *state,
                             struct dc_outcome *out)
{
    char ns[DC_LABEL_SIZE], *read_ns = state;

    if (!dc_bundle_namespace(dc_driver_bundle(driver), ns)[0]) {
        dc_add_event(out, DC_KUBE_WARNING, "BundleInvalid",
                     "annotation " DC_ANNOTATION_BUNDLE " is ignored: expected NAMESPACE/NAME");
        return;
    }
    if (strcmp(ns, view->config->ns) == 0)
        return;
    const json_t *home = dc_view_get(view, DC_KUBE_NAMESPACE, NULL, ns);
    if (!home || dc_json_is_deleting(home)) {
        dc_add_event(out, DC_KUBE_WARNING, "BundleWaits",
                     "waiting for namespace %s, which annotation " DC_ANNOTATION_BUNDLE
                     " references",
                     ns);
        return;
    }
    /* A new CA certificate must reach the copy well before that CA starts signing. */
    dc_wake_in(out, DC_MIN(POLL_MS, dc_rotation_settle_s(&view->config->lifetimes) * 1000 / 4));
    if (view->step == STEP_READ && strcmp(read_ns, ns) == 0 &&
        is_definite_response(&view->answers[ORIGINAL]) &&
        is_definite_response(&view->answers[COPY])) {
        update_copy(view, driver, ns, out);
        return;
    }
    if (view->step == STEP_WRITE && view->answers->answer == DC_KUBE_DONE)
        dc_add_event(out, DC_KUBE_NORMAL, "BundleCertified",
                     "Secret %s/" DC_AGENT_SECRET " has the certificate for the agents",
                     read_ns);
    memcpy(read_ns, ns, sizeof ns);
    dc_read(out, DC_KUBE_SECRET, view->config->ns, DC_AGENT_SECRET);
    dc_read(out, DC_KUBE_SECRET, ns, DC_AGENT_SECRET);
    out->step = STEP_READ;
}

static bool select_driver(const struct dc_runtime_config *config, const json_t *driver)
{
    return !config->release && !dc_json_is_deleting(driver) &&
           dc_json_annotation(driver, DC_ANNOTATION_BUNDLE);
}

const struct dc_reconciler dc_bundle_reconciler = {
    .kind = DC_KUBE_CSIDRIVER,
    .selects = select_driver,
    .log_key = "driver",
    .failure_event = "BundleWaits",
    .state_size = DC_LABEL_SIZE,
    .reconcile = reconcile_bundle,
};
