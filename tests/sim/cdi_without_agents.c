// SPDX-License-Identifier: Apache-2.0
/* cdi_without_agents.c - scenarios of an installation in which worker pods probe the sources. */
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "runtime/names.h"
#include "sim/cdi.h"

#define DISK       "docker://r.example.org/a"
#define REGISTRY   "{registry: {url: '" DISK "'}}"
#define PREFERENCE "instancetype.kubevirt.io/default-preference"

static bool refuses_probe_pods;

/* Returns the PodTemplate. */
static const json_t *remove_agents(void)
{
    sim_each (pod, DC_KUBE_POD, "decant-system")
        sim_delete(pod);
    sim_await(sim_count(DC_KUBE_POD, "decant-system") == 0);
    return sim_create_file("deploy/worker/podtemplate.yaml");
}

static const json_t *find_probe_pod(void)
{
    sim_each (pod, DC_KUBE_POD, HIDDEN)
        if (dc_starts_with(sim_name(pod), "probe-") && !dc_json_is_deleting(pod))
            return pod;
    return NULL;
}

static void await_cleanup(void)
{
    sim_within(SIM_MINUTE,
               sim_count(DC_KUBE_POD, HIDDEN) + sim_count(DC_KUBE_SECRET, HIDDEN) == 0);
}

static const json_t *create_import(const char *ns, const char *url)
{
    return sim_create(
        "{kind: Import, metadata: {namespace: %s, name: image}, spec: {http: {url: '%s'}}}", ns,
        url);
}

static bool is_probed(const json_t *import)
{
    return has_condition(import, "Probed", "True/Probed", "");
}

static bool is_write_for_worker(const struct sim_request *r)
{
    return r->kind == DC_KUBE_POD || r->kind == DC_KUBE_SECRET;
}

static void cron_imports_new_versions_without_agents(void)
{
    remove_agents();
    const json_t *cron = prepare_cron(ONCE);

    await_cleanup();
    publish_version(cron, "v2");
    await_cleanup();
}

static bool serve_labelled_image(struct sim_call *call)
{
    static char label[] = PREFERENCE "=fedora";
    char *labels[] = {label};
    Decant__V1alpha1__ProbeSourceResponse reply = DECANT__V1ALPHA1__PROBE_SOURCE_RESPONSE__INIT;

    if (strcmp(call->method, "ProbeSource") != 0)
        return false;
    reply.virtual_bytes = DC_MIB;
    reply.labels = labels;
    reply.n_labels = 1;
    sim_answer(call, &reply.base);
    return true;
}

static void await_labels(const json_t *dv)
{
    sim_await(has_phase(dv, "Succeeded"));
    assert_non_null(dc_json_label(claim_of(dv), PREFERENCE));
}

static void size_and_labels_are_found_without_agents(void)
{
    remove_agents();
    sim_serve_calls(serve_labelled_image);
    await_labels(create_datavolume("sized", REGISTRY, SIZED));
    await_labels(create_datavolume("unsized", REGISTRY, BLOCK));
}

static void only_pvcs_use_a_probe_pod_while_agents_restart(void)
{
    sim_set_agent_ready("node-1", false);
    sim_set_agent_ready("node-2", false);
    sim_settle();
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_serve_calls(serve_labelled_image);
    const json_t *import = create_import(NS, IMAGE);

    await_labels(create_datavolume("disk", REGISTRY, SIZED));
    sim_await(has_condition(import, "Probed", "False/NoAgent", ""));
}

/* The URLs end in the name of their namespace. */
static void check_probe_pod(const struct sim_call *call)
{
    const Decant__V1alpha1__ProbeSourceRequest *req = (const void *)call->request;

    if (strcmp(call->method, "ProbeSource") != 0)
        return;
    assert_string_equal(strrchr(req->source->http->url, '/') + 1,
                        dc_json_label(call->pod, DC_LABEL_CLAIM_NS));
    assert_true(dc_json_bool(call->pod, "spec.securityContext.runAsNonRoot"));
    assert_true(
        sim_is_owned_by(sim_get(DC_KUBE_SECRET, HIDDEN, sim_name(call->pod)), call->pod));
}

static void namespaces_do_not_share_a_probe_pod(void)
{
    remove_agents();
    sim_watch_calls(check_probe_pod);
    const json_t *ours = create_import(NS, IMAGE "/" NS);
    const json_t *theirs = create_import("other", IMAGE "/other");

    sim_within(PROMPTLY, is_probed(ours) && is_probed(theirs));
    await_cleanup();
}

static void slow_probe_keeps_its_pod(void)
{
    remove_agents();
    sim_source(IMAGE)->probe_ms = 5 * SIM_MINUTE;
    const json_t *import = create_import(NS, IMAGE);

    sim_await(is_probed(import));
    sim_require_if_calm(sim_source(IMAGE)->probes == 1);
    sim_stop_controller();
    sim_start_controller(NULL);
    await_cleanup();
}

static void failed_probe_pod_is_replaced(void)
{
    remove_agents();
    sim_source(IMAGE)->probe_ms = SIM_MINUTE;
    const json_t *import = create_import(NS, IMAGE);

    sim_await(sim_source(IMAGE)->probes > 0);
    const json_t *pod = sim_patch_status(find_probe_pod(), "{phase: Failed, reason: Evicted}");
    sim_within(2 * SIM_MINUTE, !sim_latest(pod) && is_probed(import));
}

static void probe_pod_leaves_a_node_that_cannot_start_it(void)
{
    remove_agents();
    sim_pause(&sim_kubelet, true);
    const json_t *import = create_import(NS, IMAGE);

    sim_await(dc_json_str(find_probe_pod(), "spec.nodeName"));
    sim_patch(sim_get(DC_KUBE_NODE, NULL, dc_json_str(find_probe_pod(), "spec.nodeName")),
              "{metadata: {annotations: {" SIM_BROKEN_RUNTIME ": 'true'}}}");
    sim_pause(&sim_kubelet, false);
    sim_await(is_probed(import));
}

static void corrected_template_replaces_the_probe_pod(void)
{
    const json_t *template =
        sim_patch(remove_agents(), "{template: {spec: {nodeSelector: {pool: none}}}}");
    const json_t *import = create_import(NS, IMAGE);

    sim_run_for(SIM_MINUTE);
    sim_require_if_calm(!is_probed(import));
    sim_patch(template, "{template: {spec: {nodeSelector: {pool: null}}}}");
    sim_within(10 * SIM_SECOND, is_probed(import));
}

static void probe_pod_tolerates_dedicated_nodes_if_there_are_no_others(void)
{
    remove_agents();
    sim_each (node, DC_KUBE_NODE, NULL)
        sim_patch(node, "{spec: {taints: [{key: vms, effect: NoSchedule}]}}");
    sim_settle();
    create_import(NS, IMAGE);
    sim_await(dc_json_find(dc_json_at(find_probe_pod(), "spec.tolerations"), "key", "vms"));
}

static void busy_probe_pod_gets_a_new_certificate(void)
{
    remove_agents();
    create_import(NS, IMAGE);
    sim_await(find_probe_pod());
    const json_t *pod = find_probe_pod();

    for (const uint64_t end = sim_now() + SIM_HOUR; sim_latest(pod);) {
        assert_true(sim_now() < end);
        sim_delete(sim_get(DC_KUBE_IMPORT, NS, "image"));
        create_import(NS, IMAGE);
        sim_run_for(10 * SIM_SECOND);
    }
    sim_require_if_calm(sim_now() > 30 * SIM_MINUTE);
}

static bool refuse_probe_pods(const struct sim_request *r, struct sim_reply *ret)
{
    if (!refuses_probe_pods || r->kind != DC_KUBE_POD || r->verb != DC_KUBE_CREATE ||
        !dc_starts_with(sim_name(r->body), "probe-"))
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static void refused_probe_pod_delays_only_what_needs_it(void)
{
    refuses_probe_pods = true;
    remove_agents();
    sim_serve_calls(serve_labelled_image);
    const json_t *import = create_import(NS, IMAGE);
    const json_t *plain = create_datavolume("plain", HTTP, SIZED);
    const json_t *labelled = create_datavolume("labelled", REGISTRY, SIZED);

    sim_within(PROMPTLY, has_condition(import, "Probed", "False/NoAgent", "exceeded quota"));
    sim_await(has_condition(sim_get(DC_KUBE_POPULATION, NS, "labelled"), "Populated",
                            "False/WorkerRefused", "exceeded quota"));
    sim_await(has_phase(plain, "Succeeded"));
    refuses_probe_pods = false;
    await_labels(labelled);
    sim_await(is_probed(import));
}

static bool drop_call(struct sim_call *call)
{
    (void)dc_fail(&call->err, DC_UNAVAILABLE, 0, "no route to the pod");
    return true;
}

static void unreachable_probe_pod_is_reported(void)
{
    remove_agents();
    sim_serve_calls(drop_call);
    const json_t *import = create_import(NS, IMAGE);

    sim_within(SIM_MINUTE, has_condition(import, "Probed", "False/NoAgent", "no route"));
    sim_serve_calls(NULL);
    sim_within(SIM_MINUTE, is_probed(import));
}

const struct sim_scenario agentless_scenarios[] = {
    {SCENARIO(cron_imports_new_versions_without_agents), .check = check_images,
     .explores = is_write_for_worker, .max_runs = 8},
    {SCENARIO(size_and_labels_are_found_without_agents), .max_runs = 3},
    {SCENARIO(only_pvcs_use_a_probe_pod_while_agents_restart), .max_runs = 3},
    {SCENARIO(namespaces_do_not_share_a_probe_pod), .explores = is_write_for_worker},
    {SCENARIO(slow_probe_keeps_its_pod), .max_runs = 3},
    {SCENARIO(failed_probe_pod_is_replaced), .max_runs = 3},
    {SCENARIO(probe_pod_leaves_a_node_that_cannot_start_it), .max_runs = 3},
    {SCENARIO(corrected_template_replaces_the_probe_pod), .max_runs = 3},
    {SCENARIO(probe_pod_tolerates_dedicated_nodes_if_there_are_no_others), .max_runs = 3},
    {SCENARIO(busy_probe_pod_gets_a_new_certificate), .max_runs = 3},
    {SCENARIO(refused_probe_pod_delays_only_what_needs_it), .serve = refuse_probe_pods,
     .max_runs = 3},
    {SCENARIO(unreachable_probe_pod_is_reported), .max_runs = 3},
    {0},
};
