// SPDX-License-Identifier: Apache-2.0
/* cli/doctor: whether bundled agents respond, and whether the platform's policy reaches them. */
#include <stdlib.h>

#include "cli/doctor/check.h"
#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/storage/bundle.h"

#define CONTAINER  "controller.spec.template.spec.containers.0"
#define REPORT(of) "report={'vendor/plugin':" of "} "
#define BASE                                                                              \
    "disk.kind=CSIDriver disk@" DC_ANNOTATION_BUNDLE "=vendor/plugin "                    \
    "plugin.kind=Pod plugin.metadata.namespace=vendor plugin#" DC_LABEL_BUNDLE "=plugin " \
    "plugin@" DC_ANNOTATION_AGENT_PORT "='9444' "                                         \
    "plugin.status.conditions=[{'type':'Ready','status':'True'}] "                        \
    "agent.kind=Pod agent#app.kubernetes.io/name=decant-node agent.spec.containers=[{}] " \
    "template.kind=PodTemplate template.template.spec.containers=[{}] "                   \
    "controller.kind=Deployment controller.spec.template.spec.containers=[{}] "           \
    "lease.kind=Lease lease." REPORT("{'responding':1,'versions':['0.7.0']}")

/* Lists each finding's level. The Lease's annotation is the JSON in its member "report". */
static void list_findings(struct scene *scene)
{
    static const char *const levels[] = {"ok", "note", "skip", "wrong"};
    static const char *const objects[CLI_LISTS] = {
        [CLI_DRIVERS] = "disk", [CLI_BUNDLE_PODS] = "plugin", [CLI_PODS] = "agent"};
    const json_t *lease = scene_get(scene, "lease");
    dc_autofree char *report = json_dumps(json_object_get(lease, "report"), 0);
    dc_autojson json_t *annotated =
        json_pack("{s{s{ss*}}}", "metadata", "annotations", DC_ANNOTATION_AGENTS, report);
    dc_autofree struct cli_findings *f = calloc(1, sizeof *f);
    struct cli_observation s = {0};

    s.object[CLI_BUNDLES_LEASE].answer = lease ? DC_KUBE_DONE : DC_KUBE_NOT_FOUND;
    s.object[CLI_BUNDLES_LEASE].body = annotated;
    s.object[CLI_DEPLOYMENT].body = scene_get(scene, "controller");
    s.object[CLI_WORKER_TEMPLATE].body = scene_get(scene, "template");
    for (size_t i = 0; i < CLI_LISTS; i++)
        s.list[i].body = json_pack("[O*]", objects[i] ? scene_get(scene, objects[i]) : NULL);
    cli_check_bundles(&s, f);
    cli_check_source_policy(&s, f);
    for (size_t i = 0; i < f->n; i++)
        scene_add(scene, true, "%s", levels[f->item[i].level]);
    cli_findings_done(f);
    for (size_t i = 0; i < CLI_LISTS; i++)
        cli_api_call_done(&s.list[i]);
}

#define AGENT      "agent.spec.containers.0"
#define WORKER     "template.template.spec.containers.0"
#define DENY       ".args=['--deny-address=10.0.0.0/8'] "
#define DENIES     AGENT DENY WORKER DENY
#define WITH_PROXY ".env=[{'name':'https_proxy'}] "
#define PROXY      AGENT WITH_PROXY WORKER WITH_PROXY
#define NO_BUNDLE  "disk.metadata.annotations=null "

static const struct scene_case bundles_that_cannot_work_are_reported[] = {
    {"the agent responds", "", "ok"},
    {"no driver has a bundle", DENIES NO_BUNDLE, ""},
    {"the annotation has no namespace", "disk@" DC_ANNOTATION_BUNDLE "=plugin", "wrong"},
    {"no pod has the label", "plugin.metadata.labels=null", "wrong"},
    {"the pod has no port", "plugin.metadata.annotations=null", "wrong"},
    {"the pod is ready, but its agent is silent", "lease." REPORT("{'silent':1}"), "wrong"},
    {"the controller has not checked yet", "lease.kind=null", "note"},
    {"the agent has no version", "lease." REPORT("{'responding':1,'versions':['']}"),
     "ok note"},
    {"only Decant's pods deny addresses", DENIES, "ok wrong"},
    {"bundles deny them too", DENIES CONTAINER ".args=['--bundle-deny-address=10.0.0.0/8']",
     "ok"},
    {"only Decant's pods have a proxy", PROXY, "ok wrong"},
    {"bundles have it too", PROXY CONTAINER ".env=[{'name':'BUNDLE_HTTPS_PROXY'}]", "ok"},
    {"worker pods lack the agents' rule", NO_BUNDLE AGENT DENY, "wrong"},
    {"agents lack the worker pods' rule", NO_BUNDLE WORKER DENY, "wrong"},
    {"agents lack the proxy", NO_BUNDLE WORKER WITH_PROXY, "wrong"},
    {"there are no worker pods", NO_BUNDLE AGENT DENY "template.kind=null", ""},
    {"there are no agents", WORKER DENY "agent.metadata.labels=null", "ok wrong"},
};

SCENE_TEST(bundles_that_cannot_work_are_reported, BASE, list_findings);
