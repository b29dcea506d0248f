// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_pods.c - checks that the controller, gateways, agents and CSI node plugins
 * are running.
 */
#include "cli/doctor/check.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cli/common/text_output.h"
#include "runtime/process/other_installation.h"

/* How long a CSI node plugin may take to register with kubelet. */
#define REGISTRATION_MS 30000

/* --- Pods --- */

static bool is_pod_of(const json_t *pod, const char *program)
{
    const char *name = dc_json_label(pod, "app.kubernetes.io/name");

    return name && strcmp(name, program) == 0;
}

void cli_explain_unready_pod(const json_t *pod, char *ret, size_t size)
{
    const json_t *status, *condition;
    size_t i;

    (void)snprintf(ret, size, "%s", dc_json_text_or_empty(pod, "status.phase"));
    json_array_foreach (dc_json_at(pod, "status.conditions"), i, condition)
        if (dc_json_text_is(condition, "status", "False") &&
            dc_json_text_or_empty(condition, "message")[0])
            (void)snprintf(ret, size, "%s: %s", dc_json_text_or_empty(condition, "reason"),
                           dc_json_text_or_empty(condition, "message"));
    json_array_foreach (dc_json_at(pod, "status.containerStatuses"), i, status) {
        const json_t *waits = dc_json_at(status, "state.waiting");

        if (waits)
            (void)snprintf(ret, size, "%s%s%s", dc_json_text_or_empty(waits, "reason"),
                           dc_json_text_or_empty(waits, "message")[0] ? ": " : "",
                           dc_json_text_or_empty(waits, "message"));
    }
}

void cli_report_unready_pod(const json_t *pod, const char *topic, struct cli_findings *f)
{
    char why[512];
    dc_autofree char *advice = dc_xasprintf("kubectl describe pod -n %s %s",
                                            dc_json_text_or_empty(pod, "metadata.namespace"),
                                            dc_json_text_or_empty(pod, "metadata.name"));

    cli_explain_unready_pod(pod, why, sizeof why);
    cli_add_finding(f, CLI_WRONG, topic, advice, "pod %s is not ready: %s",
                    dc_json_text_or_empty(pod, "metadata.name"), why);
}

/* --- The controller --- */

bool cli_has_leader(const struct cli_observation *s)
{
    const struct cli_api_call *q = &s->object[CLI_LEASE];

    return q->answer == DC_KUBE_DONE && cli_lease_stale_ms(q->body, s->now_ms) < 0;
}

/* Report missing or unready controller pods, to explain why there is no leader. */
static void report_controller_pods(const struct cli_observation *s, struct cli_findings *f)
{
    const struct cli_api_call *q = &s->list[CLI_PODS];
    const json_t *pod;
    size_t i, n = 0;

    if (q->answer != DC_KUBE_DONE)
        return;
    json_array_foreach (q->body, i, pod) {
        if (!is_pod_of(pod, "decant-controller"))
            continue;
        n++;
        if (!dc_json_has_condition(pod, "Ready"))
            cli_report_unready_pod(pod, "controller", f);
    }
    if (n == 0)
        cli_add_finding(f, CLI_NOTE, "controller", cli_install_advice(s),
                        "namespace %s has no pods of decant-controller", s->ns);
}

/* The elected controller works only if its installation holds the cluster-wide Lease. */
static void report_leader(const struct cli_observation *s, const char *leader,
                          struct cli_findings *f)
{
    const char *holder = dc_json_str(s->object[CLI_CLUSTER_LEASE].body, "spec.holderIdentity");

    if (holder && strcmp(holder, s->ns) != 0)
        cli_add_finding(
            f, CLI_WRONG, "controller",
            "uninstall one of the two; a CSI driver's chart should include "
            "decant-agent instead of decant",
            "%s waits, because Decant in namespace %s holds the Lease " DC_CLUSTER_LEASE_NS
            "/" DC_CLUSTER_LEASE_NAME,
            leader, holder);
    else
        cli_add_finding(f, CLI_OK, "controller", NULL, "%s leads", leader);
}

void cli_check_controller(const struct cli_observation *s, struct cli_findings *f)
{
    const struct cli_api_call *q = &s->object[CLI_LEASE];
    dc_autofree char *logs = dc_xasprintf(
        "unless the clock of this computer is wrong, see why with: kubectl logs -n "
        "%s -l app.kubernetes.io/name=decant-controller",
        s->ns);
    char what[300], age[CLI_AGE_TEXT];

    (void)snprintf(what, sizeof what, "Lease %s/decant-controller", s->ns);
    if (cli_check_response(
            q, "controller", what,
            "no controller has ever become the leader; check that one is running", f)) {
        const char *holder = dc_json_text_or_empty(q->body, "spec.holderIdentity");
        int64_t stale = cli_lease_stale_ms(q->body, s->now_ms), renewed_ms = s->now_ms;

        (void)dc_clock_parse(dc_json_text_or_empty(q->body, "spec.renewTime"), &renewed_ms);
        if (stale < 0) {
            report_leader(s, holder, f);
            return;
        }
        if (holder[0])
            cli_add_finding(f, CLI_WRONG, "controller", logs,
                            "no controller holds the Lease: %s last renewed it %s ago", holder,
                            cli_age_text((s->now_ms - renewed_ms) / 1000, age));
        else
            cli_add_finding(f, CLI_WRONG, "controller", logs, "no controller holds the Lease");
    }
    if (q->answer == DC_KUBE_DONE || q->answer == DC_KUBE_NOT_FOUND)
        report_controller_pods(s, f);
}

/* --- The gateways --- */

/* Gateways are optional, and a single ready one is enough for all uploads and downloads. */
void cli_check_gateways(const struct cli_observation *s, struct cli_findings *f)
{
    dc_autojson json_t *urls =
        cli_option_values(s->object[CLI_DEPLOYMENT].body, "--upload-url");
    const json_t *pod, *unready = NULL;
    size_t i, all = 0, ready = 0;

    json_array_foreach (s->list[CLI_PODS].body, i, pod) {
        if (!is_pod_of(pod, "decant-gateway") || dc_json_is_deleting(pod))
            continue;
        all++;
        if (dc_json_has_condition(pod, "Ready"))
            ready++;
        else
            unready = pod;
    }
    if (ready > 0)
        cli_add_finding(f, unready ? CLI_NOTE : CLI_OK, "gateways", NULL,
                        "%zu of %zu are ready", ready, all);
    else if (unready)
        cli_report_unready_pod(unready, "gateways", f);
    else if (s->list[CLI_PODS].answer == DC_KUBE_DONE && json_array_size(urls) > 0)
        cli_add_finding(f, CLI_WRONG, "gateways", cli_install_advice(s),
                        "the controller has --upload-url, but no gateway is running, so "
                        "uploads and downloads fail");
}

/* --- The agents --- */

static const json_t *find_agent_on_node(const json_t *pods, const char *node)
{
    const json_t *pod, *found = NULL;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (is_pod_of(pod, "decant-node") && dc_json_text_is(pod, "spec.nodeName", node) &&
            (!found || dc_json_has_condition(pod, "Ready")))
            found = pod;
    return found;
}

/* Totals over the DaemonSets that run node agents. */
struct agent_sets {
    size_t n;
    int64_t desired, scheduled; /* Numbers of desired and of scheduled pods. */
};

static struct agent_sets count_agent_sets(const struct cli_observation *s)
{
    struct agent_sets sets = {0};
    const json_t *set;
    size_t i;

    json_array_foreach (s->list[CLI_DAEMONSETS].body, i, set) {
        if (!dc_json_text_is(set, "metadata.namespace", s->ns) ||
            !is_pod_of(dc_json_at(set, "spec.template"), "decant-node"))
            continue;
        sets.n++;
        sets.desired += dc_json_int(set, "status.desiredNumberScheduled");
        sets.scheduled += dc_json_int(set, "status.currentNumberScheduled");
    }
    return sets;
}

/* Whether Decant is installed with worker pods and no agents, as by deploy/overlays/worker. */
static bool has_only_workers(const struct cli_observation *s)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (s->list[CLI_PODS].body, i, pod)
        if (is_pod_of(pod, "decant-node"))
            return false;
    return s->object[CLI_WORKER_TEMPLATE].answer == DC_KUBE_DONE &&
           s->object[CLI_WORKER_TEMPLATE].body && count_agent_sets(s).n == 0;
}

static void report_no_agent(const struct cli_observation *s, struct cli_findings *f)
{
    const char *level =
        dc_json_label(s->object[CLI_NS_SYSTEM].body, "pod-security.kubernetes.io/enforce");
    const struct agent_sets sets = count_agent_sets(s);
    const bool refused =
        sets.desired > 0 && sets.scheduled == 0 && !(level && strcmp(level, "privileged") == 0);
    dc_autofree char *allow =
        dc_xasprintf("Pod Security may refuse the agents' pods: kubectl label namespace %s "
                     "--overwrite pod-security.kubernetes.io/enforce=privileged",
                     s->ns);

    cli_add_finding(f, CLI_WRONG, "agents", refused ? allow : cli_install_advice(s),
                    "no agent is ready: nothing can be populated");
}

/*
 * Return whether the node has a ready agent. Nodes that are not Ready, or that the DaemonSet
 * excludes, are counted instead of reported.
 */
static bool check_node(const struct cli_observation *s, const json_t *node, size_t *down,
                       size_t *left_out, struct cli_findings *f)
{
    const char *name = dc_json_text_or_empty(node, "metadata.name");
    const struct agent_sets sets = count_agent_sets(s);
    const json_t *pod = find_agent_on_node(s->list[CLI_PODS].body, name);
    dc_autofree char *advice = dc_xasprintf(
        "volumes on this node's local disks cannot be populated. For details, run: "
        "kubectl describe daemonset -n %s decant-node",
        s->ns);

    if (!dc_json_has_condition(node, "Ready")) {
        (*down)++;
        return false;
    }
    if (pod && dc_json_has_condition(pod, "Ready"))
        return true;
    if (pod && cli_report_rollout_in_progress(s, pod, "agents", f))
        return false;
    if (pod)
        cli_report_unready_pod(pod, "agents", f);
    else if (sets.desired > 0 && sets.scheduled >= sets.desired)
        (*left_out)++;
    else
        cli_add_finding(f, CLI_WRONG, "agents", advice, "node %s has no agent", name);
    return false;
}

void cli_check_agents(const struct cli_observation *s, struct cli_findings *f)
{
    size_t good = 0, down = 0, left_out = 0, n = json_array_size(s->list[CLI_NODES].body), i;
    const json_t *node;

    if (!cli_check_response(&s->list[CLI_PODS], "agents", "pods of agents", "", f) ||
        !cli_check_response(&s->list[CLI_NODES], "agents", "nodes", "", f))
        return;
    if (has_only_workers(s)) {
        cli_add_finding(
            f, CLI_OK, "agents", "to back up workloads to a bucket, install the node agents",
            "none are installed: worker pods populate all volumes%s",
            json_array_size(s->list[CLI_BUNDLE_PODS].body) > 0 ? " except those of bundles"
                                                               : "");
        return;
    }
    json_array_foreach (s->list[CLI_NODES].body, i, node)
        good += check_node(s, node, &down, &left_out, f);
    if (left_out > 0)
        cli_add_finding(f, CLI_NOTE, "agents", NULL,
                        "the agents' node selector or tolerations leave out %zu of %zu nodes",
                        left_out, n);
    if (down > 0)
        cli_add_finding(f, CLI_NOTE, "agents", "kubectl get nodes",
                        "%zu of %zu nodes are not Ready", down, n);
    if (good > 0)
        cli_add_finding(f, CLI_OK, "agents", NULL, "ready on %zu of %zu nodes", good, n);
    else
        report_no_agent(s, f);
}

/* --- CSI node plugins --- */

/*
 * Kubernetes does not record which pods belong to a CSI driver. A DaemonSet is taken for the
 * driver's node plugin if its pod template registers a socket with kubelet and mentions the
 * driver's name. Other plugins are judged by the errors that agents report.
 */

/*
 * Signs of a node plugin: an option of csi-node-driver-registrar, and kubelet's registration
 * directory.
 */
static const char *const registrar_signs[] = {"--kubelet-registration-path",
                                              "/plugins_registry"};

/* --- Finding a driver's DaemonSet --- */

static char *format_pod_template(const json_t *daemonset)
{
    const json_t *spec = dc_json_at(daemonset, "spec.template.spec");

    return spec ? dc_json_text(spec) : NULL;
}

bool cli_is_csi_node_plugin(const json_t *daemonset)
{
    dc_autofree char *template = format_pod_template(daemonset);

    for (size_t i = 0; template && i < DC_LEN(registrar_signs); i++)
        if (strstr(template, registrar_signs[i]))
            return true;
    return false;
}

static bool is_part_of_name(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '.';
}

/*
 * Whether the text contains the driver's name as a whole word, so that csi.example does not
 * match other-csi.example.
 */
static bool mentions_driver(const char *in, const char *driver)
{
    size_t len = strlen(driver);

    for (const char *at = strstr(in, driver); at; at = strstr(at + 1, driver))
        if ((at == in || !is_part_of_name(at[-1])) && !is_part_of_name(at[len]))
            return true;
    return false;
}

const json_t *cli_find_plugin_daemonset(const struct cli_observation *s, const char *driver)
{
    const json_t *daemonset;
    size_t i;

    json_array_foreach (s->list[CLI_DAEMONSETS].body, i, daemonset) {
        dc_autofree char *template = format_pod_template(daemonset);

        if (template && cli_is_csi_node_plugin(daemonset) && mentions_driver(template, driver))
            return daemonset;
    }
    return NULL;
}

/* --- Checking the plugin on each node --- */

static bool is_registered(const struct cli_observation *s, const char *driver, const char *node)
{
    const json_t *item;
    size_t i;

    json_array_foreach (s->list[CLI_CSINODES].body, i, item)
        if ((!node || dc_json_text_is(item, "metadata.name", node)) &&
            dc_json_find(dc_json_at(item, "spec.drivers"), "name", driver))
            return true;
    return false;
}

static const json_t *find_plugin_pod_on_node(const struct cli_observation *s,
                                             const json_t *daemonset, const char *node)
{
    const json_t *pod, *found = NULL;
    size_t i;

    json_array_foreach (s->list[CLI_PLUGIN_PODS].body, i, pod) {
        const json_t *owner = dc_json_find(dc_json_at(pod, "metadata.ownerReferences"), "uid",
                                           dc_json_text_or_empty(daemonset, "metadata.uid"));

        if (owner && dc_json_text_is(pod, "spec.nodeName", node) &&
            (!found || dc_json_has_condition(pod, "Ready")))
            found = pod;
    }
    return found;
}

/* A plugin's pod is Ready even if kubelet never sees its socket. */
static bool check_registration(const struct cli_observation *s, const char *driver,
                               const json_t *pod, struct cli_findings *f)
{
    const char *node = dc_json_text_or_empty(pod, "spec.nodeName");
    const json_t *ready = dc_json_condition(pod, "Ready");
    int64_t ready_ms;

    if (is_registered(s, driver, node))
        return true;
    const bool is_starting =
        dc_clock_parse(dc_json_text_or_empty(ready, "lastTransitionTime"), &ready_ms) &&
        s->now_ms - ready_ms < REGISTRATION_MS;
    cli_add_finding(
        f, is_starting ? CLI_NOTE : CLI_WRONG, "plugins",
        "configure the driver with kubelet's --root-dir (for the reference driver, Helm: "
        "node.kubeletDir)",
        "driver %s: its node plugin runs on node %s, but has not registered with kubelet",
        driver, node);
    return false;
}

static bool check_pod(const struct cli_observation *s, const char *driver,
                      const json_t *daemonset, const char *node, struct cli_findings *f)
{
    const json_t *pod = find_plugin_pod_on_node(s, daemonset, node);
    const char *ns = dc_json_text_or_empty(daemonset, "metadata.namespace");
    char why[512];

    if (!pod && s->list[CLI_PLUGIN_PODS].answer != DC_KUBE_DONE)
        return true; /* The list of pods is incomplete, which cli_check_plugins() reports. */
    if (dc_json_has_condition(pod, "Ready"))
        return check_registration(s, driver, pod, f);
    if (!pod && !is_registered(s, driver, node))
        return true;
    if (pod && cli_report_rollout_in_progress(s, pod, "plugins", f))
        return false;
    dc_autofree char *advice =
        pod ? dc_xasprintf("no volume of the driver can be populated or mounted there. For "
                           "details, run: kubectl describe pod -n %s %s",
                           ns, dc_json_text_or_empty(pod, "metadata.name"))
            : dc_xasprintf("kubectl describe daemonset -n %s %s", ns,
                           dc_json_text_or_empty(daemonset, "metadata.name"));
    if (pod) {
        cli_explain_unready_pod(pod, why, sizeof why);
        cli_add_finding(f, CLI_WRONG, "plugins", advice,
                        "driver %s: its node plugin on node %s, pod %s/%s, is not ready: %s",
                        driver, node, ns, dc_json_text_or_empty(pod, "metadata.name"), why);
    } else {
        cli_add_finding(f, CLI_WRONG, "plugins", advice,
                        "driver %s is registered on node %s, but no pod of its node plugin, "
                        "DaemonSet %s/%s, runs there",
                        driver, node, ns, dc_json_text_or_empty(daemonset, "metadata.name"));
    }
    return false;
}

/* --- Checking each driver --- */

/*
 * Whether a Population's error shows that the driver is unavailable. An error while releasing a
 * volume has no refusedBy field, so search its message for the driver's name.
 */
static bool is_driver_unavailable_error(const char *driver, const json_t *error)
{
    const bool unavailable = dc_json_text_is(error, "reason", dc_err_reason(DC_UNAVAILABLE));

    if (dc_json_text_or_empty(error, "refusedBy")[0])
        return unavailable && dc_json_text_is(error, "refusedBy", driver);
    return (unavailable || dc_json_text_is(error, "reason", dc_err_reason(DC_BUSY))) &&
           mentions_driver(dc_json_text_or_empty(error, "message"), driver);
}

/*
 * Report the first Population whose error shows that the driver is unavailable, and return
 * whether there is one. This also covers plugins that no DaemonSet runs.
 */
static bool report_unavailable_driver(const struct cli_observation *s, const char *driver,
                                      struct cli_findings *f)
{
    const json_t *population;
    size_t i;

    json_array_foreach (s->list[CLI_POPULATIONS].body, i, population) {
        const json_t *error = dc_json_at(population, "status.error");

        if (!is_driver_unavailable_error(driver, error))
            continue;
        cli_add_finding(f, CLI_WRONG, "plugins", NULL, "driver %s: PVC %s/%s on node %s: %s",
                        driver, dc_json_text_or_empty(population, "metadata.namespace"),
                        dc_json_text_or_empty(population, "metadata.name"),
                        dc_json_text_or_empty(population, "status.node"),
                        dc_json_text_or_empty(error, "message"));
        return true;
    }
    return false;
}

static bool check_driver(const struct cli_observation *s, const char *driver,
                         struct cli_findings *f)
{
    const json_t *daemonset = cli_find_plugin_daemonset(s, driver), *node;
    size_t i;
    bool good = true;

    if (!daemonset && json_array_size(s->list[CLI_CSINODES].body) > 0 &&
        !is_registered(s, driver, NULL)) {
        cli_add_finding(f, CLI_WRONG, "plugins",
                        "start the driver's node plugin. To see where it is registered, run: "
                        "kubectl get csinodes",
                        "driver %s: its node plugin is registered on no node", driver);
        return false;
    }
    json_array_foreach (s->list[CLI_NODES].body, i, node)
        if (daemonset && dc_json_has_condition(node, "Ready"))
            good = check_pod(s, driver, daemonset, dc_json_text_or_empty(node, "metadata.name"),
                             f) &&
                   good;
    return good && !report_unavailable_driver(s, driver, f);
}

/* Whether the StorageClass at index `at` is the first with its provisioner. */
static bool is_first_with_provisioner(const json_t *classes, size_t at)
{
    const char *driver = dc_json_text_or_empty(json_array_get(classes, at), "provisioner");

    for (size_t i = 0; i < at; i++)
        if (dc_json_text_is(json_array_get(classes, i), "provisioner", driver))
            return false;
    return true;
}

void cli_check_plugins(const struct cli_observation *s, struct cli_findings *f)
{
    const json_t *classes = s->list[CLI_CLASSES].body, *drivers = s->list[CLI_DRIVERS].body;
    size_t good = 0, n = 0, i;
    const json_t *driver;

    if (!cli_check_response(&s->list[CLI_CSINODES], "plugins", "CSINode objects", "", f) ||
        !cli_check_response(&s->list[CLI_DAEMONSETS], "plugins", "DaemonSets of all namespaces",
                            "", f))
        return;
    json_array_foreach (classes, i, driver) {
        const char *name = dc_json_text_or_empty(driver, "provisioner");
        const json_t *item;
        size_t k;

        if (!is_first_with_provisioner(classes, i))
            continue;
        json_array_foreach (drivers, k, item)
            if (dc_json_text_is(item, "metadata.name", name)) {
                n++;
                good += check_driver(s, name, f);
            }
    }
    if (n > 0 &&
        cli_check_response(&s->list[CLI_PLUGIN_PODS], "plugins", "pods of node plugins", "",
                           f) &&
        good == n)
        cli_add_finding(f, CLI_OK, "plugins", NULL,
                        "the node plugins of %zu CSI driver%s are running", n,
                        n == 1 ? "" : "s");
}
