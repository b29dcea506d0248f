// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_leftovers.c - finds what a deleted installation or a killed StorageClass
 * test has left behind.
 */
#include "cli/doctor/check.h"

#include <fnmatch.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"
#include "runtime/cdi_names.h"
#include "runtime/stop_names.h"

#define TOPIC "leftovers"

static void check_webhook_and_api_service(struct cli_session *session, struct cli_findings *f)
{
    dc_autojson json_t *api = NULL, *webhooks = NULL;

    (void)cli_get(session, DC_KUBE_APISERVICE, DC_UPLOAD_API_SERVICE, &api,
                  &(struct dc_err){0});
    (void)cli_get(session, DC_KUBE_MUTATINGWEBHOOK, DC_UPLOAD_WEBHOOK, &webhooks,
                  &(struct dc_err){0});
    /* CDI has an APIService of the same name, so check that this one uses Decant's Service. */
    if (dc_json_text_is(api, "spec.service.name", "decant-upload-api"))
        cli_add_finding(f, CLI_WRONG, TOPIC, "kubectl delete apiservice " DC_UPLOAD_API_SERVICE,
                        "APIService " DC_UPLOAD_API_SERVICE " is left over. It keeps every "
                        "deleted namespace Terminating, which can block a new installation");
    if (webhooks)
        cli_add_finding(f, CLI_WRONG, TOPIC,
                        "kubectl delete mutatingwebhookconfiguration " DC_UPLOAD_WEBHOOK,
                        "webhook " DC_UPLOAD_WEBHOOK
                        " is left over. It rejects PVCs with CDI's annotations");
}

static bool has_our_finalizer(const json_t *object)
{
    const json_t *finalizer;
    size_t i;

    json_array_foreach (dc_json_at(object, "metadata.finalizers"), i, finalizer) {
        const char *name = json_string_value(finalizer);

        if (name && (fnmatch(DC_KUBE_GROUP "/*", name, 0) == 0 ||
                     fnmatch(DC_PROTECTION_GROUP "/*", name, 0) == 0))
            return true;
    }
    return false;
}

static void check_finalizers(struct cli_session *session, enum dc_kube_kind kind,
                             struct cli_findings *f)
{
    const struct dc_kube_request list = {.ref.kind = kind, .metadata_only = true};
    dc_autojson json_t *objects = NULL;
    const json_t *object, *example = NULL;
    size_t i, n = 0;

    (void)cli_list(session, &list, &objects, &(struct dc_err){0});
    json_array_foreach (objects, i, object)
        if (has_our_finalizer(object)) {
            example = object;
            n++;
        }
    if (example)
        cli_add_finding(f, CLI_WRONG, TOPIC, "install Decant again, or run deploy/uninstall",
                        "Decant's finalizer blocks the deletion of %s %s/%s (%zu in total)",
                        dc_kube_resource(kind)->kind, dc_namespace(example), dc_name(example),
                        n);
}

/* The fence's policies fail closed in such a namespace once their CRDs are gone. */
static void check_stop_labels(struct cli_session *session, struct cli_findings *f)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_NAMESPACE,
                                         .label_selector = DC_LABEL_STOPPING,
                                         .metadata_only = true};
    dc_autojson json_t *namespaces = NULL;

    (void)cli_list(session, &list, &namespaces, &(struct dc_err){0});
    if (json_array_size(namespaces) > 0)
        cli_add_finding(
            f, CLI_WRONG, TOPIC,
            "kubectl label namespaces -l " DC_LABEL_STOPPING " " DC_LABEL_STOPPING "-",
            "the label of an unfinished stop can block new pods in namespace %s (%zu in total)",
            dc_name(json_array_get(namespaces, 0)), json_array_size(namespaces));
}

void cli_check_leftovers(struct cli_session *session, struct cli_findings *f)
{
    check_webhook_and_api_service(session, f);
    check_stop_labels(session, f);
    check_finalizers(session, DC_KUBE_PVC, f);
    check_finalizers(session, DC_KUBE_DATAVOLUME, f);
    check_finalizers(session, DC_KUBE_WORKLOADSNAPSHOT, f);
    check_finalizers(session, DC_KUBE_WORKLOADRESTORE, f);
}

/* --- StorageClass tests --- */

static bool is_test_object(const json_t *object)
{
    return fnmatch(CLASS_TEST_PREFIX "*-*", dc_name(object), 0) == 0;
}

void cli_check_test_leftovers(const struct cli_observation *s, struct cli_findings *f)
{
    const char *reported_ns = "";
    const json_t *object;
    size_t i;

    /* The list is sorted by namespace. */
    json_array_foreach (s->list[CLI_CLAIMS].body, i, object) {
        if (!is_test_object(object) || strcmp(reported_ns, dc_namespace(object)) == 0)
            continue;
        reported_ns = dc_namespace(object);
        cli_add_finding(f, CLI_NOTE, TOPIC,
                        "if the test has ended, delete its objects " CLASS_TEST_PREFIX
                        "*. Unless its check "
                        "\"private\" passed, first set their PVs' reclaim policy to Retain",
                        "namespace %s contains PVCs of a StorageClass test", reported_ns);
    }
    json_array_foreach (s->list[CLI_CLASSES].body, i, object) {
        dc_autofree char *advice = dc_xasprintf(
            "if the test has ended, run: kubectl delete storageclass %s", dc_name(object));

        if (is_test_object(object))
            cli_add_finding(f, CLI_NOTE, TOPIC, advice,
                            "StorageClass %s belongs to a StorageClass test", dc_name(object));
    }
}
