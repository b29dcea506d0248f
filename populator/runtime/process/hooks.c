// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/hooks.c - updates the CRDs before a Helm upgrade, and decides whether an
 * uninstall may begin. Nothing else runs yet, so each request blocks.
 *
 * The CRDs are not among the objects of a Helm release, because a rollback would restore older
 * schemas, and the API server would then drop the newer fields from every object.
 *
 * The chart may also ask for another project's CRD that Decant relies on, which is
 * ReferenceGrant. Such a CRD is created if it is missing, and never changed.
 */
#include "runtime/process/hooks.h"

#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/log.h"
#include "kube/object.h"
#include "runtime/crd_owner.h"
#include "runtime/process/other_installation.h"
#include "runtime/storage/bundle.h"

/* A new pod's network and permissions may take some seconds to work. */
#define SEARCH_ATTEMPTS 10
#define SEARCH_PAUSE_S  2

/* On a CRD: the version of Decant that it belongs to. */
#define ANNOTATION_VERSION DC_PREFIX "version"

struct hook {
    struct dc_loop *loop;
    struct dc_installation_search search;
    bool has_other_installation;
    /* The result of the current request or search. */
    bool answered;
    json_t *body;
    struct dc_err failure;
};

static int await_answer(struct hook *h, struct dc_err *err)
{
    while (!h->answered)
        if (dc_loop_step(h->loop, -1, err) != 0)
            return -1;
    h->answered = false;
    if (h->failure.kind == DC_OK)
        return 0;
    *err = h->failure;
    return -1;
}

static void on_reply(void *arg, const struct dc_kube_reply *reply)
{
    struct hook *h = arg;

    h->answered = true;
    h->failure = reply->err;
    h->body = reply->answer == DC_KUBE_DONE ? json_incref(reply->body) : NULL;
}

/* Send a request, and set *ret to the body of its response. */
static int call_api(struct hook *h, struct dc_kube_request request, json_t **ret,
                    struct dc_err *err)
{
    if (dc_kube_start(h->search.kube, &request, on_reply, h, NULL, err) != 0 ||
        await_answer(h, err) != 0)
        return -1;
    *ret = dc_steal(h->body);
    return 0;
}

/* --- Other installations and bundles --- */

static void on_searched(struct dc_installation_search *search, const char *other,
                        const struct dc_err *err)
{
    struct hook *h = dc_container_of(search, struct hook, search);

    h->answered = true;
    h->failure = err ? *err : (struct dc_err){0};
    h->has_other_installation = other != NULL;
    if (other)
        dc_log(DC_LOG_WARN, "control",
               "another installation of Decant serves this cluster, so this hook does nothing",
               {"holder", other});
}

static int search_installations(struct hook *h, struct dc_err *err)
{
    for (unsigned attempt = 1; attempt < SEARCH_ATTEMPTS; attempt++) {
        struct dc_err ignored = {0};

        dc_find_other_installation(&h->search);
        if (await_answer(h, &ignored) == 0)
            return 0;
        (void)sleep(SEARCH_PAUSE_S);
    }
    dc_find_other_installation(&h->search);
    return await_answer(h, err);
}

static int check_bundles(struct hook *h, struct dc_err *err)
{
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST, .ref.kind = DC_KUBE_CSIDRIVER};
    dc_autojson json_t *drivers = NULL;
    const json_t *driver;
    char ns[DC_LABEL_SIZE];
    size_t i;

    if (call_api(h, list, &drivers, err) != 0)
        return -1;
    json_array_foreach (json_object_get(drivers, "items"), i, driver) {
        const char *bundle = dc_driver_bundle(driver);

        if (bundle[0] && strcmp(dc_bundle_namespace(bundle, ns), h->search.ns) != 0)
            return dc_fail(err, DC_PRECONDITION, 0,
                           "CSI driver %s in namespace %s relies on this installation of "
                           "Decant, so nothing was changed. Switch off that driver's agent "
                           "first",
                           dc_name(driver), ns);
    }
    return 0;
}

/* --- CRDs --- */

/* Add the CRDs in a ConfigMap, whose values are JSON, to the array `crds`. */
static int read_wanted_crds(struct hook *h, const char *name, json_t *crds, struct dc_err *err)
{
    const struct dc_kube_request get = {.verb = DC_KUBE_GET,
                                        .ref = {DC_KUBE_CONFIGMAP, h->search.ns, name, NULL}};
    dc_autojson json_t *map = NULL;
    const char *key;
    json_t *text;

    if (call_api(h, get, &map, err) != 0)
        return -1;
    json_object_foreach (json_object_get(map, "data"), key, text) {
        json_t *crd = NULL;

        if (dc_json_parse(json_string_value(text), json_string_length(text), &crd, err) != 0)
            return dc_wrap(err, "key %s of ConfigMap %s", key, name);
        (void)json_array_append_new(crds, crd);
        if (!dc_json_text_is(crd, "metadata.name", key))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "key %s of ConfigMap %s does not contain the CRD of that name", key,
                           name);
    }
    return 0;
}

static bool is_ours(const json_t *crd)
{
    return dc_is_our_crd_in_group(dc_json_text_or_empty(crd, "spec.group"), crd);
}

/* Add the installed CRD to the object `installed`, if it exists and is no obstacle. */
static int read_installed_crd(struct hook *h, const json_t *wanted, json_t *installed,
                              struct dc_err *err)
{
    const char *name = dc_name(wanted);
    const struct dc_kube_request get = {.verb = DC_KUBE_GET,
                                        .ref = {DC_KUBE_CRD, NULL, name, NULL}};
    dc_autojson json_t *crd = NULL;
    struct dc_err why = {0};

    if (call_api(h, get, &crd, &why) != 0) {
        if (why.kind == DC_NOT_FOUND)
            return 0;
        *err = why;
        return -1;
    }
    if (is_ours(wanted) && !is_ours(crd))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "CRD %s belongs to another project, so no CRD was changed. Switch off "
                       "the chart's value for its API group",
                       name);
    if (dc_json_is_deleting(crd))
        return dc_fail(err, DC_BUSY, 0,
                       "CRD %s is being deleted, so no CRD was changed. Try again when it is "
                       "gone",
                       name);
    (void)json_object_set(installed, name, crd);
    return 0;
}

/* Fails if somebody else has written the CRD since `installed`, which may be NULL, was read. */
static int write_crd(struct hook *h, json_t *wanted, const json_t *installed,
                     struct dc_err *err)
{
    const char *name = dc_name(wanted);
    const char *version = dc_json_annotation_or_empty(installed, ANNOTATION_VERSION);
    const struct dc_kube_request write = {
        .verb = installed ? DC_KUBE_APPLY : DC_KUBE_CREATE,
        .ref = {DC_KUBE_CRD, NULL, installed ? name : NULL, NULL},
        .body = wanted,
    };
    dc_autojson json_t *written = NULL;

    if (installed && !is_ours(wanted)) {
        dc_log(DC_LOG_INFO, "control", "keeping the CRD of another project", {"crd", name});
        return 0;
    }
    if (strverscmp(version, dc_json_annotation_or_empty(wanted, ANNOTATION_VERSION)) > 0) {
        dc_log(DC_LOG_INFO, "control", "keeping the CRD of a later version", {"crd", name},
               {"version", version});
        return 0;
    }
    if (installed)
        (void)json_object_set(json_object_get(wanted, "metadata"), "resourceVersion",
                              dc_json_at(installed, "metadata.resourceVersion"));
    if (call_api(h, write, &written, err) != 0)
        return -1;
    dc_log(DC_LOG_INFO, "control", "the CRD is up to date", {"crd", name});
    return 0;
}

/* Check all CRDs before writing any, because one foreign CRD makes its whole group foreign. */
static int update_crds(struct hook *h, const struct dc_opt_list *config_maps,
                       struct dc_err *err)
{
    dc_autojson json_t *wanted = json_array(), *installed = json_object();
    json_t *crd;
    size_t i;

    for (i = 0; i < config_maps->n; i++)
        if (read_wanted_crds(h, config_maps->item[i], wanted, err) != 0)
            return -1;
    json_array_foreach (wanted, i, crd)
        if (read_installed_crd(h, crd, installed, err) != 0)
            return -1;
    json_array_foreach (wanted, i, crd)
        if (write_crd(h, crd, json_object_get(installed, dc_name(crd)), err) != 0)
            return -1;
    return 0;
}

int dc_run_hook_steps(const struct dc_settings *s, struct dc_loop *loop, struct dc_kube *kube,
                      bool *ret_continues, struct dc_err *err)
{
    struct hook h = {.loop = loop,
                     .search = {.kube = kube, .ns = s->config.ns, .done = on_searched}};
    const bool updates_crds = s->crd_config_maps.n > 0;

    if ((updates_crds || s->config.release) && search_installations(&h, err) != 0)
        return -1;
    if (!h.has_other_installation && ((s->keeps_bundles && check_bundles(&h, err) != 0) ||
                                      update_crds(&h, &s->crd_config_maps, err) != 0))
        return -1;
    *ret_continues = !h.has_other_installation && !updates_crds;
    return 0;
}
