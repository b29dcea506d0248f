// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_crds.c - checks for outdated CRDs, disabled controllers, and leftovers of
 * optional features.
 *
 * The controller's own decision to serve a kind is in runtime/process/controllers.c.
 */
#include "cli/doctor/check.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "runtime/cdi_names.h"
#include "runtime/crd_owner.h"
#include "runtime/features.h"

#define DISABLE "--disable-controller"

const struct cli_optional_controller cli_optional_controllers[CLI_OPTIONAL_CONTROLLERS] = {
    {"snapshots", DC_KUBE_WORKLOADSNAPSHOT, DC_KUBE_WORKLOADSNAPSHOT},
    {"restores", DC_KUBE_WORKLOADRESTORE, DC_KUBE_WORKLOADRESTORE},
    {"exports", DC_KUBE_VOLUMEEXPORT, DC_KUBE_VOLUMEEXPORT},
    {"vmexports", DC_KUBE_VMEXPORT, DC_KUBE_VMEXPORT},
    {"datavolumes", DC_KUBE_DATAVOLUME, DC_KUBE_IMPORTSOURCE},
    {"datasources", DC_KUBE_DATASOURCE, DC_KUBE_DATASOURCE},
    {"importcrons", DC_KUBE_IMPORTCRON, DC_KUBE_IMPORTCRON},
    {"volumesources", DC_KUBE_IMPORTSOURCE, DC_KUBE_IMPORTSOURCE},
    {"profiles", DC_KUBE_CDI, DC_KUBE_CDI},
};

const json_t *cli_crd_manifest(const struct cli_observation *s, enum dc_kube_kind kind)
{
    char name[DC_CRD_NAME_SIZE];

    return dc_json_find(s->crd_manifests, "metadata.name", dc_kube_crd_name(kind, name));
}

static bool is_in_group(enum dc_kube_kind kind, const char *group)
{
    return strcmp(dc_kube_resource(kind)->group, group) == 0;
}

/*
 * Whether another project owns any CRD in the kind's API group. The whole group is checked,
 * because CDI's CRD for the kind CDI has no label of its own and may have received Decant's by
 * mistake.
 */
static bool is_owned_by_other_project(const struct cli_observation *s, enum dc_kube_kind kind)
{
    for (enum dc_kube_kind k = 0; k < DC_KUBE_KINDS; k++)
        if (s->crd[k].body && s->crd[k].answer == DC_KUBE_DONE &&
            is_in_group(k, dc_kube_resource(kind)->group) && !dc_is_our_crd(k, s->crd[k].body))
            return true;
    return false;
}

static bool is_disabled(const struct cli_observation *s, enum dc_kube_kind kind)
{
    return cli_is_feature_disabled(s->object[CLI_DEPLOYMENT].body, dc_get_feature(kind));
}

#define IN_SOURCE "in the source of this version of Decant, run: kubectl apply "
#define UPGRADE   "run helm upgrade with crds.enabled=true. Or, " IN_SOURCE

static const char *advise_on_crd(const struct cli_observation *s, enum dc_kube_kind kind)
{
    if (kind == DC_KUBE_DATASOURCE)
        return cli_is_installed_by_helm(s) ? UPGRADE "-k deploy/catalogue/crds"
                                           : IN_SOURCE "-k deploy/catalogue";
    if (!cli_is_installed_by_helm(s) || kind == DC_KUBE_VMEXPORT)
        return cli_install_advice(s);
    if (is_in_group(kind, DC_KUBE_GROUP) && is_disabled(s, DC_KUBE_VOLUMEEXPORT))
        return UPGRADE "-f deploy/helm/decant/charts/crds/crds";
    if (is_in_group(kind, "cdi.kubevirt.io"))
        return UPGRADE "-k deploy/cdi/crds";
    return UPGRADE "-k deploy/crds";
}

/* --- CRDs --- */

/*
 * Return the name of a field, at any depth, that is in the schema `wanted` but not in `has`, or
 * NULL.
 */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than our own manifests */
static const char *find_missing_field(const json_t *wanted, const json_t *has)
{
    static const char *const below[] = {"items", "additionalProperties"};
    const char *name, *missing = NULL;
    json_t *field;

    json_object_foreach (json_object_get(wanted, "properties"), name, field) {
        const json_t *same = json_object_get(json_object_get(has, "properties"), name);

        missing = same ? find_missing_field(field, same) : name;
        if (missing)
            return missing;
    }
    for (size_t i = 0; i < DC_LEN(below) && wanted && !missing; i++)
        missing = find_missing_field(json_object_get(wanted, below[i]),
                                     json_object_get(has, below[i]));
    return missing;
}

static bool check_crd(const struct cli_observation *s, enum dc_kube_kind kind, const char *what,
                      struct cli_findings *f)
{
    static const char schema[] = "schema.openAPIV3Schema";
    const char *name = dc_kube_resource(kind)->version, *advice = advise_on_crd(s, kind);
    const json_t *crd = s->crd[kind].body;
    const json_t *has = dc_json_find(dc_json_at(crd, "spec.versions"), "name", name);
    const json_t *wanted =
        dc_json_find(dc_json_at(cli_crd_manifest(s, kind), "spec.versions"), "name", name);
    const char *missing =
        find_missing_field(dc_json_at(wanted, schema), dc_json_at(has, schema));

    if (!dc_json_bool(has, "served"))
        cli_add_finding(f, CLI_WRONG, "crds", advice, "%s does not serve %s", what, name);
    else if (!dc_json_has_condition(crd, "Established"))
        cli_add_finding(f, CLI_WRONG, "crds", advice, "%s is not established", what);
    else if (missing)
        cli_add_finding(f, CLI_WRONG, "crds", advice,
                        "%s is from another version of Decant: it lacks fields, such as %s",
                        what, missing);
    else
        return true;
    return false;
}

void cli_check_crds(const struct cli_observation *s, struct cli_findings *f)
{
    size_t good = 0, n = 0;

    for (enum dc_kube_kind kind = 0; kind < DC_KUBE_KINDS; kind++) {
        const struct cli_api_call *q = &s->crd[kind];
        char name[DC_CRD_NAME_SIZE], what[DC_CRD_NAME_SIZE + 4];

        if (!cli_crd_manifest(s, kind) || is_owned_by_other_project(s, kind) ||
            is_disabled(s, kind) ||
            (q->answer == DC_KUBE_NOT_FOUND && !is_in_group(kind, DC_KUBE_GROUP)))
            continue;
        (void)snprintf(what, sizeof what, "CRD %s", dc_kube_crd_name(kind, name));
        n++;
        if (cli_check_response(q, "crds", what, advise_on_crd(s, kind), f))
            good += check_crd(s, kind, what, f);
        else if (q->answer == DC_KUBE_DENIED)
            return; /* Access to the other CRDs would be denied too. */
    }
    if (good == n)
        cli_add_finding(f, CLI_OK, "crds", NULL,
                        "imports, clones, uploads and populations serve v1alpha1, and all %zu "
                        "CRDs have the fields of this version",
                        n);
}

/* --- Disabled controllers --- */

static void check_optional_controller(const struct cli_observation *s, size_t i,
                                      const json_t *disabled, struct cli_findings *f)
{
    const struct cli_optional_controller *part = &cli_optional_controllers[i];
    const enum dc_kube_answer crd = s->crd[part->kind].answer;
    const bool has_roles = dc_json_bool(s->controller_reviews[i].body, "status.allowed");
    char name[DC_CRD_NAME_SIZE];

    if (s->controller_reviews[i].answer != DC_KUBE_DONE ||
        dc_json_strings_contain(disabled, part->controller))
        return;
    (void)dc_kube_crd_name(part->kind, name);
    if (is_owned_by_other_project(s, part->kind) && has_roles)
        cli_add_finding(
            f, CLI_NOTE, "controller",
            "remove Decant's roles, policies and webhooks for this kind, and never the CRD",
            "controller %s is off: CRD %s belongs to another project", part->controller, name);
    else if (is_owned_by_other_project(s, part->kind))
        return;
    else if (crd == DC_KUBE_NOT_FOUND &&
             (has_roles || is_in_group(part->kind, DC_PROTECTION_GROUP)))
        cli_add_finding(
            f, has_roles ? CLI_WRONG : CLI_NOTE, "controller", advise_on_crd(s, part->kind),
            "controller %s is off: CRD %s is not installed", part->controller, name);
    else if (crd == DC_KUBE_DONE && !has_roles)
        cli_add_finding(f, CLI_NOTE, "controller",
                        "if you want this kind served, install its roles",
                        "controller %s is off: CRD %s is installed without its roles",
                        part->controller, name);
}

/*
 * Report the leftover CRD or role of a disabled feature. Helm never deletes CRDs, and kubectl
 * apply does not delete roles either.
 */
static void check_disabled_controller(const struct cli_observation *s, size_t i,
                                      struct cli_findings *f)
{
    const enum dc_kube_kind kind = cli_optional_controllers[i].kind;
    const bool has_crd =
        s->crd[kind].answer == DC_KUBE_DONE && !is_owned_by_other_project(s, kind);

    if (has_crd || dc_json_bool(s->controller_reviews[i].body, "status.allowed"))
        cli_add_finding(
            f, CLI_NOTE, "controller",
            "see \"Populator only\" in deploy/docs/reference/installation-options.md",
            "the feature %s is disabled, but the %s for %ss is still installed",
            dc_get_feature(kind), has_crd ? "CRD" : "role", dc_kube_resource(kind)->kind);
}

void cli_check_optional_controllers(const struct cli_observation *s, struct cli_findings *f)
{
    dc_autojson json_t *disabled = cli_option_values(s->object[CLI_DEPLOYMENT].body, DISABLE);
    const json_t *name;
    size_t i;

    json_array_foreach (disabled, i, name)
        cli_add_finding(f, CLI_NOTE, "controller", NULL,
                        "controller %s is off: " DISABLE " lists it", json_string_value(name));
    if (is_disabled(s, DC_KUBE_VOLUMEEXPORT))
        cli_add_finding(f, CLI_OK, "controller", NULL,
                        "installed without snapshots, restores, exports and backups");
    for (i = 0; i < CLI_OPTIONAL_CONTROLLERS; i++)
        if (is_disabled(s, cli_optional_controllers[i].kind))
            check_disabled_controller(s, i, f);
        else
            check_optional_controller(s, i, disabled, f);
}

/* --- The gateway's webhook and APIService --- */

/*
 * These delete only the object that was found to be Decant's. Deleting all of
 * deploy/cdi/virtctl would also remove a real CDI's APIService, which has the same name.
 */
#define REMOVE_WEBHOOKS "kubectl delete mutatingwebhookconfiguration " DC_UPLOAD_WEBHOOK
#define REMOVE_API                                                \
    "set cdi.enabled=false in the chart, or run: kubectl delete " \
    "apiservice " DC_UPLOAD_API_SERVICE

static bool lacks_ca_bundle(const json_t *configuration)
{
    const json_t *webhook;
    size_t i;

    json_array_foreach (json_object_get(configuration, "webhooks"), i, webhook)
        if (!dc_json_text_or_empty(webhook, "clientConfig.caBundle")[0])
            return true;
    return false;
}

/*
 * If a gateway is ready, the likely cause is a firewall between the control plane and the
 * nodes.
 */
static char *advise_on_unavailable_api(const struct cli_observation *s)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (s->list[CLI_PODS].body, i, pod) {
        const json_t *container = json_array_get(dc_json_at(pod, "spec.containers"), 0);
        const json_t *port = dc_json_find(json_object_get(container, "ports"), "name", "api");

        if (port && dc_json_has_condition(pod, "Ready"))
            return dc_xasprintf("check that your firewall lets the control plane reach the "
                                "gateway pods on TCP port %lld (Helm: gateway.apiPort)",
                                (long long)dc_json_int(port, "containerPort"));
    }
    return dc_xstrdup("kubectl describe apiservice " DC_UPLOAD_API_SERVICE);
}

void cli_check_webhooks(const struct cli_observation *s, struct cli_findings *f)
{
    const struct cli_api_call *hooks = &s->object[CLI_WEBHOOKS],
                              *api = &s->object[CLI_UPLOAD_API];
    const bool is_left = s->crd[DC_KUBE_DATAVOLUME].answer == DC_KUBE_NOT_FOUND ||
                         is_owned_by_other_project(s, DC_KUBE_DATAVOLUME) ||
                         is_disabled(s, DC_KUBE_DATAVOLUME);
    const bool has_hooks = cli_check_response(
        hooks, "webhooks", "MutatingWebhookConfiguration " DC_UPLOAD_WEBHOOK, NULL, f);
    /* CDI has an APIService of the same name, so check that this one uses Decant's Service. */
    const bool has_api = api->answer == DC_KUBE_DONE &&
                         dc_json_text_is(api->body, "spec.service.name", "decant-upload-api");
    const size_t before = f->n;
    dc_autofree char *advice = advise_on_unavailable_api(s);

    if (has_hooks && is_left)
        cli_add_finding(f, CLI_WRONG, "webhooks", REMOVE_WEBHOOKS,
                        "webhook " DC_UPLOAD_WEBHOOK
                        " is left over: Decant serves no DataVolumes, and it rejects or "
                        "changes PVCs with CDI's annotations");
    else if (has_hooks && lacks_ca_bundle(hooks->body))
        cli_add_finding(f, CLI_WRONG, "webhooks",
                        "the controller uploadtargets sets it, unless you have supplied Secret "
                        "decant-upload-tls",
                        "webhook " DC_UPLOAD_WEBHOOK
                        " has no caBundle, so it rejects PVCs with CDI's annotations");
    if (has_api && (is_left || !dc_json_has_condition(api->body, "Available")))
        cli_add_finding(f, CLI_WRONG, "webhooks", is_left ? REMOVE_API : advice,
                        "APIService " DC_UPLOAD_API_SERVICE
                        " is %s; while it is unavailable, no namespace is deleted completely",
                        is_left ? "left over" : "unavailable");
    if (has_hooks && f->n == before)
        cli_add_finding(f, CLI_OK, "webhooks", NULL, DC_UPLOAD_WEBHOOK " trusts the gateway");
}
