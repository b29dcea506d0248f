// SPDX-License-Identifier: Apache-2.0
/* claims/upkeep/bundle_secrets.c - reads a bundle's Secrets, and writes those that are due. */
#include "claims/upkeep/bundle_secrets.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "claims/context.h"
#include "runtime/certs/cert_secrets.h"
#include "shared/agent_client/agent_bundles.h"
#include "shared/agent_client/agent_endpoint.h"

/* The controller may not watch Secrets in other namespaces, so it polls them. */
#define POLL_MS UINT64_C(60000)

enum { STEP_NONE, STEP_READ, STEP_WRITE };
/* The order of the reads. */
enum { CA, OF_BUNDLE, SHARED };

/* The last read. The annotation and the pods may change before its responses arrive. */
struct reading {
    char bundle[DC_BUNDLE_SIZE];
    bool has_shared;
    uint64_t due_ms; /* When to read again. */
};

/* --- The Secret that the bundles of a namespace share --- */

static void add_sharing_key(const json_t *pod, struct dc_keys *ret)
{
    char bundle[DC_BUNDLE_SIZE];

    if (dc_pod_bundle(pod, bundle)[0] && !dc_pod_mounts_bundle_secret(pod))
        dc_keys_add(ret, dc_namespace(pod), bundle);
}

/* In Decant's namespace, that Secret belongs to its own agents. */
static bool needs_shared_secret(struct dc_view *view, const char *ns, const char *bundle)
{
    static const struct dc_index sharing = {DC_KUBE_POD, add_sharing_key};

    return strcmp(ns, view->config->ns) != 0 && dc_view_count(view, &sharing, ns, bundle) > 0;
}

/* Returns the subject alternative names of a Secret. The caller frees them. */
static char *list_names(struct dc_view *view, const char *bundle, bool is_shared)
{
    const json_t *drivers = is_shared ? dc_list_bundled_drivers(view) : NULL, *driver;
    char name[DC_AGENT_NAME_SIZE], ns[DC_LABEL_SIZE];
    char *names = dc_xasprintf("DNS:%s", dc_bundle_certificate_name(bundle, name));
    size_t i;

    (void)dc_bundle_namespace(bundle, ns);
    json_array_foreach (drivers, i, driver) {
        const char *other = dc_driver_bundle(driver);

        if (strcmp(other, bundle) == 0 || !needs_shared_secret(view, ns, other))
            continue;
        dc_autofree char *before = names;

        names = dc_xasprintf("%s,DNS:%s", before, dc_bundle_certificate_name(other, name));
    }
    return names;
}

/* --- Writing --- */

static json_t *make_owners(const json_t *driver, const json_t *secret)
{
    const json_t *others = dc_json_at(secret, "metadata.ownerReferences");
    json_t *owners = others ? json_deep_copy(others) : json_array();

    if (!dc_is_owned_by(secret, driver))
        (void)json_array_append_new(owners, dc_plain_owner_ref(DC_KUBE_CSIDRIVER, driver));
    return owners;
}

static void write_secret(const struct dc_rotation *r, const json_t *driver, const char *name,
                         const json_t *current, struct dc_outcome *out)
{
    json_t *secret = dc_make_leaf_secret(r, DC_LEAF_NODE);
    char ns[DC_LABEL_SIZE];

    dc_secret_set_metadata(secret, dc_bundle_namespace(dc_driver_bundle(driver), ns), name,
                           current);
    (void)dc_json_put(json_object_get(secret, "metadata"), "ownerReferences",
                      make_owners(driver, current));
    out->step = STEP_WRITE;
    if (current)
        dc_merge(out, DC_KUBE_SECRET, current, secret);
    else
        dc_create(out, DC_KUBE_SECRET, secret);
}

static const json_t *get_body(const struct dc_answer *a)
{
    return a->answer == DC_KUBE_DONE ? a->body : NULL;
}

/* Renews the Secret whose response has the index `which`, if that is due. */
static void update_secret(struct dc_view *view, const json_t *driver, unsigned which,
                          struct dc_outcome *out)
{
    const struct dc_claims *c = view->context;
    const struct dc_lifetimes *lifetimes = &view->config->lifetimes;
    const json_t *current = get_body(&view->answers[which]);
    const char *bundle = dc_driver_bundle(driver);
    char name[DC_AGENT_NAME_SIZE], secret[DC_BUNDLE_SECRET_SIZE] = DC_AGENT_SECRET;
    dc_autofree char *names = list_names(view, bundle, which == SHARED);
    DC_AUTO(dc_rotation_done) struct dc_rotation r = {.bundle_names = names};

    if (which == OF_BUNDLE)
        (void)dc_bundle_secret_name(bundle, secret);
    dc_secret_read_ca(&r, get_body(&view->answers[CA]));
    if (current)
        dc_secret_read_leaf(&r, DC_LEAF_NODE, current);
    dc_record_generic_name(dc_work_runtime(c->work), bundle, secret,
                           dc_rotation_generic_name_until_s(
                               &r, dc_bundle_certificate_name(bundle, name), lifetimes));

    const int64_t now_s = view->wall_ms / 1000;
    const enum dc_rotation_step step = dc_rotation_next_for_bundle(&r, lifetimes, now_s);
    const bool lacks_owner =
        r.leaf[DC_LEAF_NODE].owner == DC_OWNER_US && !dc_is_owned_by(current, driver);

    if (step == DC_ROTATION_STUCK)
        dc_add_event(
            out, DC_KUBE_WARNING, "BundleWaits",
            "cannot issue the certificate in Secret %s, because Secret %s/" DC_CA_SECRET
            " has no valid CA certificate and key; create one of the two",
            secret, view->config->ns);
    else if ((step != DC_ROTATION_REST || lacks_owner) &&
             dc_rotation_apply_step(&r, step, lifetimes, now_s, &out->failure) == 0)
        write_secret(&r, driver, secret, current, out);
}

/* --- The reconciler --- */

static bool are_responses_definite(const struct dc_view *view)
{
    for (size_t i = 0; i < view->n_answers; i++)
        if (view->answers[i].answer != DC_KUBE_DONE &&
            view->answers[i].answer != DC_KUBE_NOT_FOUND)
            return false;
    return true;
}

static void report_writes(const struct dc_view *view, struct dc_outcome *out)
{
    for (const struct dc_answer *a = view->answers; a < view->answers + view->n_answers; a++)
        if (get_body(a))
            dc_add_event(out, DC_KUBE_NORMAL, "BundleCertified",
                         "Secret %s/%s has the certificate for the agents",
                         dc_namespace(a->body), dc_name(a->body));
}

static void maintain_secrets(struct dc_view *view, const json_t *driver, const char *ns,
                             struct reading *last, struct dc_outcome *out)
{
    const char *bundle = dc_driver_bundle(driver);
    const bool has_shared = needs_shared_secret(view, ns, bundle);
    const bool is_current = strcmp(last->bundle, bundle) == 0 && last->has_shared == has_shared;
    char secret[DC_BUNDLE_SECRET_SIZE];

    if (view->step == STEP_READ && is_current && are_responses_definite(view)) {
        for (unsigned i = OF_BUNDLE; i < view->n_answers; i++)
            update_secret(view, driver, i, out);
        /* A new CA certificate must reach the Secrets well before that CA starts signing. */
        if (out->step != STEP_WRITE && out->failure.kind == DC_OK)
            last->due_ms =
                view->now_ms +
                DC_MIN(POLL_MS, dc_rotation_settle_s(&view->config->lifetimes) * 1000 / 4);
    } else if (!is_current || view->now_ms >= last->due_ms) {
        if (view->step == STEP_WRITE)
            report_writes(view, out);
        *last = (struct reading){.has_shared = has_shared};
        (void)snprintf(last->bundle, sizeof last->bundle, "%s", bundle);
        dc_read(out, DC_KUBE_SECRET, view->config->ns, DC_CA_SECRET);
        dc_read(out, DC_KUBE_SECRET, ns, dc_bundle_secret_name(bundle, secret));
        if (has_shared)
            dc_read(out, DC_KUBE_SECRET, ns, DC_AGENT_SECRET);
        out->step = STEP_READ;
    }
    if (last->due_ms > view->now_ms)
        dc_wake_in(out, last->due_ms - view->now_ms);
}

static void reconcile_bundle(struct dc_view *view, const json_t *driver, void *state,
                             struct dc_outcome *out)
{
    char ns[DC_LABEL_SIZE];

    if (!dc_bundle_namespace(dc_driver_bundle(driver), ns)[0]) {
        dc_add_event(out, DC_KUBE_WARNING, "BundleInvalid",
                     "annotation " DC_ANNOTATION_BUNDLE " is ignored: expected NAMESPACE/NAME");
        return;
    }
    const json_t *home = dc_view_get(view, DC_KUBE_NAMESPACE, NULL, ns);

    if (home && !dc_json_is_deleting(home)) {
        maintain_secrets(view, driver, ns, state, out);
        return;
    }
    *(struct reading *)state = (struct reading){0};
    dc_add_event(
        out, DC_KUBE_WARNING, "BundleWaits",
        "waiting for namespace %s, which annotation " DC_ANNOTATION_BUNDLE " references", ns);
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
    .state_size = sizeof(struct reading),
    .reconcile = reconcile_bundle,
};
