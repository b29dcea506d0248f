// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/doctor.c - decant doctor: reads the state of the installation, runs the checks and
 * prints the findings.
 */
#include "cli/commands.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cli/common/find_installation.h"
#include "cli/common/text_output.h"
#include "cli/doctor/check.h"
#include "cli/doctor/class_test/class_test.h"
#include "cli/doctor/namespace_user.h"
#include "cli/doctor/observe_stuck_objects.h"
#include "cli/doctor/support/bundle.h"
#include "kube/response_status.h"
#include "kube/yaml_parse.h"
#include "runtime/features.h"
#include "runtime/names.h"
#include "runtime/process/other_installation.h"
#include "runtime/storage/bundle.h"

#define PODS "app.kubernetes.io/name in (decant-node,decant-controller,decant-gateway)"

/* Find the controller's Deployment by label, because installers may rename it. */
static void fetch_deployment(struct cli_session *session, struct cli_observation *s)
{
    struct cli_api_call *q = &s->object[CLI_DEPLOYMENT];
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_DEPLOYMENT, .ns = s->ns},
                                         .label_selector = CLI_CONTROLLER_SELECTOR};
    dc_autojson json_t *found = NULL;

    q->answer = cli_list(session, &list, &found, &q->err);
    if (q->answer == DC_KUBE_DONE && json_array_size(found) == 0)
        q->answer = DC_KUBE_NOT_FOUND;
    else if (q->answer == DC_KUBE_DONE)
        q->body = json_incref(json_array_get(found, 0));
}

static void fetch_objects(struct cli_session *session, struct cli_observation *s)
{
    const struct dc_kube_ref refs[CLI_DEPLOYMENT] = {
        [CLI_WEBHOOKS] = {DC_KUBE_MUTATINGWEBHOOK, NULL, DC_UPLOAD_WEBHOOK, NULL},
        [CLI_UPLOAD_API] = {DC_KUBE_APISERVICE, NULL, DC_UPLOAD_API_SERVICE, NULL},
        [CLI_NS_SYSTEM] = {DC_KUBE_NAMESPACE, NULL, s->ns, NULL},
        [CLI_NS_VOLUMES] = {DC_KUBE_NAMESPACE, NULL, s->volumes_ns, NULL},
        [CLI_LEASE] = {DC_KUBE_LEASE, s->ns, "decant-controller", NULL},
        [CLI_BUNDLES_LEASE] = {DC_KUBE_LEASE, s->ns, DC_BUNDLES_LEASE, NULL},
        [CLI_CLUSTER_LEASE] = {DC_KUBE_LEASE, DC_CLUSTER_LEASE_NS, DC_CLUSTER_LEASE_NAME, NULL},
        [CLI_SECRET_CONTROLLER] = {DC_KUBE_SECRET, s->ns, "decant-controller-tls", NULL},
        [CLI_SECRET_NODE] = {DC_KUBE_SECRET, s->ns, "decant-node-tls", NULL},
        [CLI_SECRET_GATEWAY] = {DC_KUBE_SECRET, s->ns, "decant-gateway-tls", NULL},
        [CLI_WORKER_TEMPLATE] = {DC_KUBE_PODTEMPLATE, s->ns, "decant-worker", NULL},
    };

    for (size_t i = 0; i < CLI_DEPLOYMENT; i++)
        s->object[i].request = (struct dc_kube_request){.verb = DC_KUBE_GET, .ref = refs[i]};
    cli_send_requests(session, s->object, CLI_DEPLOYMENT);
}

static void fetch_lists(struct cli_session *session, struct cli_observation *s)
{
    const struct dc_kube_request lists[CLI_PLUGIN_PODS] = {
        [CLI_PODS] = {.ref = {.kind = DC_KUBE_POD, .ns = s->ns}, .label_selector = PODS},
        [CLI_NODES] = {.ref.kind = DC_KUBE_NODE},
        [CLI_CLASSES] = {.ref.kind = DC_KUBE_STORAGECLASS},
        [CLI_DRIVERS] = {.ref.kind = DC_KUBE_CSIDRIVER},
        [CLI_CLAIMS] = {.ref.kind = DC_KUBE_PVC},
        [CLI_VOLUMES] = {.ref.kind = DC_KUBE_PV},
        [CLI_POPULATIONS] = {.ref.kind = DC_KUBE_POPULATION},
        [CLI_CSINODES] = {.ref.kind = DC_KUBE_CSINODE},
        [CLI_DAEMONSETS] = {.ref.kind = DC_KUBE_DAEMONSET},
        [CLI_BUNDLE_PODS] = {.ref.kind = DC_KUBE_POD, .label_selector = DC_LABEL_BUNDLE},
        [CLI_SNAPSHOT_CLASSES] = {.ref.kind = DC_KUBE_SNAPSHOTCLASS},
    };

    for (size_t i = 0; i < CLI_PLUGIN_PODS; i++)
        s->list[i].answer = cli_list(session, &lists[i], &s->list[i].body, &s->list[i].err);
    if (cli_find_per_node_snapshotter(s)) {
        struct cli_api_call *q = &s->list[CLI_DEPLOYMENTS];

        q->request.ref.kind = DC_KUBE_DEPLOYMENT;
        q->answer = cli_list(session, &q->request, &q->body, &q->err);
    }
}

/* Return the DaemonSet's matchLabels as "key=value,...", or NULL if they are too long. */
static char *format_label_selector(const json_t *daemonset)
{
    json_t *labels = dc_json_at(daemonset, "spec.selector.matchLabels"), *value;
    dc_autobuf struct dc_buf text = DC_BUF(4096);
    const char *key;

    json_object_foreach (labels, key, value)
        (void)dc_buf_addf(&text, "%s%s=%s", text.len ? "," : "", key, json_string_value(value));
    return dc_buf_steal(&text);
}

/* List the pods of CSI node plugins by selector, since listing all pods could be expensive. */
static void fetch_plugin_pods(struct cli_session *session, struct cli_observation *s)
{
    struct cli_api_call *all = &s->list[CLI_PLUGIN_PODS];
    const json_t *daemonset;
    size_t i;

    *all = (struct cli_api_call){.answer = DC_KUBE_DONE, .body = json_array()};
    json_array_foreach (s->list[CLI_DAEMONSETS].body, i, daemonset) {
        if (!cli_is_csi_node_plugin(daemonset))
            continue;
        dc_autofree char *selector = format_label_selector(daemonset);
        const struct dc_kube_request list = {
            .ref = {.kind = DC_KUBE_POD,
                    .ns = dc_json_text_or_empty(daemonset, "metadata.namespace")},
            .label_selector = selector};
        dc_autojson json_t *pods = NULL;
        struct dc_err err = {0};
        const enum dc_kube_answer answer = cli_list(session, &list, &pods, &err);

        if (answer == DC_KUBE_DONE) {
            (void)json_array_extend(all->body, pods);
        } else {
            all->answer = answer;
            all->err = err;
        }
    }
}

/* Timeout for querying an agent. Not every API server can reach pods. */
enum { AGENT_TIMEOUT_MS = 5000 };

/*
 * Get a status page from each agent through the API server's pod proxy. Agents cannot publish
 * it, because they have no Kubernetes permissions.
 */
static struct cli_api_call *query_agents(struct cli_session *session,
                                         const struct cli_observation *s, const char *page)
{
    const size_t pods = json_array_size(s->list[CLI_PODS].body);
    /* Keeps the names alive until the requests finish. */
    dc_autojson json_t *names = json_array();
    const json_t *pod;
    size_t i, n = 0;

    if (pods == 0)
        return NULL;
    dc_autofree struct cli_api_call *asked = dc_xcalloc(pods, sizeof *asked);
    struct cli_api_call *answers = dc_xcalloc(pods, sizeof *answers);
    json_array_foreach (s->list[CLI_PODS].body, i, pod) {
        const long long port = cli_sandboxing_port(pod);

        if (port == 0)
            continue;
        json_t *name =
            json_sprintf("%s:%lld", dc_json_text_or_empty(pod, "metadata.name"), port);
        (void)json_array_append_new(names, name);
        asked[n++].request =
            (struct dc_kube_request){.verb = DC_KUBE_GET,
                                     .ref = {DC_KUBE_POD, s->ns, json_string_value(name), page},
                                     .timeout_ms = AGENT_TIMEOUT_MS};
    }
    if (n > 0)
        cli_send_requests(session, asked, n);
    n = 0;
    json_array_foreach (s->list[CLI_PODS].body, i, pod)
        if (cli_sandboxing_port(pod) != 0)
            answers[i] = asked[n++];
    return answers;
}

static int review_permissions(struct cli_session *session, struct cli_observation *s,
                              struct dc_err *err)
{
    dc_autojson json_t *bodies = json_array(); /* Keeps the request bodies alive. */

    if (cli_permissions_read(s->ns, s->volumes_ns, s->object[CLI_DEPLOYMENT].body,
                             &s->permissions, err) != 0)
        return -1;
    s->access_reviews = dc_xcalloc(s->permissions.n, sizeof *s->access_reviews);
    for (size_t i = 0; i < s->permissions.n; i++) {
        json_t *body = cli_make_access_review(&s->permissions.item[i], s->ns);

        if (json_array_append_new(bodies, body) != 0)
            return cli_fail_invalid_text(err, "the namespace");
        s->access_reviews[i].request = (struct dc_kube_request){
            .verb = DC_KUBE_CREATE, .ref.kind = DC_KUBE_SUBJECTACCESSREVIEW, .body = body};
    }
    cli_send_requests(session, s->access_reviews, s->permissions.n);
    return 0;
}

static int fetch_crds(struct cli_session *session, struct cli_observation *s,
                      struct dc_err *err)
{
    if (dc_yaml_parse_all(cli_crds, strlen(cli_crds), &s->crd_manifests, err) != 0)
        return dc_wrap(err, "the CRDs of this version");
    for (enum dc_kube_kind kind = 0; kind < DC_KUBE_KINDS; kind++) {
        const char *name = dc_json_str(cli_crd_manifest(s, kind), "metadata.name");

        s->crd[kind].request = (struct dc_kube_request){.verb = DC_KUBE_GET,
                                                        .ref = {DC_KUBE_CRD, NULL, name, NULL}};
        if (name)
            cli_send_requests(session, &s->crd[kind], 1);
    }
    return 0;
}

static int review_controller_permissions(struct cli_session *session, struct cli_observation *s,
                                         struct dc_err *err)
{
    dc_autojson json_t *bodies = json_array(); /* Keeps the request bodies alive. */

    for (size_t i = 0; i < CLI_OPTIONAL_CONTROLLERS; i++) {
        const enum dc_kube_kind kind = cli_optional_controllers[i].role_kind;
        const struct dc_kube_resource *r = dc_kube_resource(kind);
        const struct cli_permission right = {.account = "decant-controller",
                                             .group = r->group,
                                             .resource = r->plural,
                                             .verb = dc_kube_verb_name(dc_get_role_verb(kind))};
        json_t *body = cli_make_access_review(&right, s->ns);

        if (json_array_append_new(bodies, body) != 0)
            return cli_fail_invalid_text(err, "the namespace");
        s->controller_reviews[i].request = (struct dc_kube_request){
            .verb = DC_KUBE_CREATE, .ref.kind = DC_KUBE_SUBJECTACCESSREVIEW, .body = body};
    }
    cli_send_requests(session, s->controller_reviews, CLI_OPTIONAL_CONTROLLERS);
    return 0;
}

static void observation_done(struct cli_observation *s)
{
    json_decref(s->crd_manifests);
    for (size_t i = 0; i < DC_KUBE_KINDS; i++)
        cli_api_call_done(&s->crd[i]);
    for (size_t i = 0; i < CLI_OPTIONAL_CONTROLLERS; i++)
        cli_api_call_done(&s->controller_reviews[i]);
    for (size_t i = 0; i < CLI_OBJECTS; i++)
        cli_api_call_done(&s->object[i]);
    for (size_t i = 0; s->sandboxing && i < json_array_size(s->list[CLI_PODS].body); i++)
        cli_api_call_done(&s->sandboxing[i]);
    free(s->sandboxing);
    for (size_t i = 0; s->driver_sockets && i < json_array_size(s->list[CLI_PODS].body); i++)
        cli_api_call_done(&s->driver_sockets[i]);
    free(s->driver_sockets);
    for (size_t i = 0; i < CLI_LISTS; i++)
        cli_api_call_done(&s->list[i]);
    for (size_t i = 0; s->access_reviews && i < s->permissions.n; i++)
        cli_api_call_done(&s->access_reviews[i]);
    free(s->access_reviews);
    cli_permissions_done(&s->permissions);
    cli_observed_stuck_done(s);
}

/*
 * Read everything that the checks need. An unreachable API server is an error, not a finding
 * about Decant.
 */
static int observe_cluster(struct cli_session *session, struct cli_observation *s,
                           struct dc_err *err)
{
    fetch_objects(session, s);
    if (s->object[CLI_NS_SYSTEM].answer == DC_KUBE_UNKNOWN) {
        *err = s->object[CLI_NS_SYSTEM].err;
        return -1;
    }
    fetch_lists(session, s);
    fetch_plugin_pods(session, s);
    cli_observe_stuck(session, s);
    if (fetch_crds(session, s, err) != 0 || review_controller_permissions(session, s, err) != 0)
        return -1;
    s->sandboxing = query_agents(session, s, "proxy/confinement");
    s->driver_sockets = query_agents(session, s, "proxy/drivers");
    if (review_permissions(session, s, err) != 0)
        return -1;
    return session->interrupted ? dc_fail(err, DC_CANCELLED, 0, "interrupted") : 0;
}

/* --- Locating and checking the installation --- */

static bool is_namespace_missing(struct cli_session *session, const char *ns)
{
    struct cli_api_call q = {.request.ref = {DC_KUBE_NAMESPACE, NULL, ns, NULL}};

    cli_send_requests(session, &q, 1);
    cli_api_call_done(&q);
    return q.answer == DC_KUBE_NOT_FOUND;
}

static void report_not_installed(struct cli_session *session,
                                 const struct cli_settings *settings,
                                 const struct cli_installs *all, struct cli_findings *f)
{
    dc_autofree char *elsewhere = cli_installs_text(all);

    if (all->n > 0)
        cli_add_finding(f, CLI_WRONG, "install", NULL,
                        "namespace %s %s; Decant is installed in %s", settings->ns,
                        is_namespace_missing(session, settings->ns) ? "does not exist"
                                                                    : "has no Decant",
                        elsewhere ? elsewhere : "another one");
    else if (all->search_incomplete)
        cli_add_finding(f, CLI_WRONG, "install", NULL,
                        "namespace %s has no Decant, and you may not search the others",
                        settings->ns);
    else
        cli_add_finding(f, CLI_WRONG, "install", NULL,
                        "Decant is not installed on this cluster: apply the install.yaml of "
                        "a release, or follow deploy/docs/tasks/installation.md");
    if (all->n == 0 && !all->search_incomplete)
        cli_check_leftovers(session, f);
}

static void report_several(struct cli_session *session, const char *namespaces,
                           struct cli_findings *f)
{
    struct cli_api_call lease = {
        .request.ref = {DC_KUBE_LEASE, DC_CLUSTER_LEASE_NS, DC_CLUSTER_LEASE_NAME, NULL}};

    cli_send_requests(session, &lease, 1);
    const char *holder = dc_json_text_or_empty(lease.body, "spec.holderIdentity");
    cli_add_finding(f, CLI_WRONG, "install",
                    "uninstall all but one; --namespace NAME checks one of them",
                    "Decant is installed in several namespaces: %s%s%s", namespaces,
                    holder[0] ? ". The cluster-wide Lease is held by " : "", holder);
    cli_api_call_done(&lease);
}

/*
 * Set *ret to Decant's namespace, which the caller frees. If there is no installation or
 * several, add a finding instead. If the user lacks permission to search, assume --namespace or
 * decant-system.
 */
static int find_ns(struct cli_session *session, const struct cli_settings *settings, char **ret,
                   struct cli_findings *f, struct dc_err *err)
{
    DC_AUTO(cli_installs_done) struct cli_installs here = {0}, all = {0};

    if (settings->ns && cli_find_installs(session, settings->ns, &here, err) != 0)
        return -1;
    if (here.n == 0 && !here.search_incomplete &&
        cli_find_installs(session, NULL, &all, err) != 0)
        return -1;
    dc_autofree char *names = cli_installs_text(&all);
    if (settings->ns && (here.n > 0 || here.search_incomplete))
        *ret = dc_xstrdup(settings->ns);
    else if (!settings->ns && (all.n == 1 || all.search_incomplete))
        *ret = dc_xstrdup(all.n == 1 ? all.ns[0] : "decant-system");
    else if (!settings->ns && all.n > 1)
        report_several(session, names ? names : "", f);
    else
        report_not_installed(session, settings, &all, f);
    return 0;
}

static void run_checks(const struct cli_observation *s, struct cli_findings *f)
{
    static void (*const checks[])(const struct cli_observation *s, struct cli_findings *f) = {
        cli_check_crds,
        cli_check_namespaces,
        cli_check_permissions,
        cli_check_controller,
        cli_check_optional_controllers,
        cli_check_webhooks,
        cli_check_gateways,
        cli_check_agents,
        cli_check_bundles,
        cli_check_source_policy,
        cli_check_sandboxing,
        cli_check_tls,
        cli_check_drivers,
        cli_check_plugins,
        cli_check_kubelet_dir,
        cli_check_snapshot_controller,
        cli_check_devices,
        cli_check_claims,
        cli_check_kept_volumes,
        cli_check_views,
        cli_check_test_leftovers,
        cli_check_rollouts,
        cli_check_stuck_objects,
    };

    for (size_t i = 0; i < DC_LEN(checks); i++)
        checks[i](s, f);
}

static int print_findings(const struct cli_findings *f, enum cli_output output,
                          struct dc_err *err)
{
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);
    unsigned columns, lines;

    cli_get_terminal_size(&columns, &lines);
    if (output == CLI_OUTPUT_JSON)
        return cli_print_json(cli_findings_json(f), err);
    cli_findings_text(f, columns, &page);
    return cli_print_page(&page, err);
}

static enum copy_exit report_findings(struct cli_session *session,
                                      const struct cli_observation *s,
                                      const struct cli_findings *f, struct dc_err *err)
{
    if (print_findings(f, (enum cli_output)session->settings->output, err) == 0 &&
        session->settings->file)
        (void)cli_write_support_bundle(
            session, s->ns, s->volumes_ns ? s->volumes_ns : cli_get_volumes_ns(NULL), f, err);
    return cli_findings_count(f, CLI_WRONG) > 0 ? COPY_EXIT_WRONG : COPY_EXIT_OK;
}

static enum copy_exit examine_as_namespace_user(struct cli_session *session,
                                                struct cli_observation *s,
                                                struct cli_findings *f, struct dc_err *err)
{
    if (session->settings->storage_class)
        (void)dc_fail(err, DC_DENIED, 0,
                      "only a cluster administrator can test a StorageClass");
    else
        cli_check_user_namespace(session, s, f);
    if (err->kind == DC_OK && session->interrupted)
        (void)dc_fail(err, DC_CANCELLED, 0, "interrupted");
    return err->kind == DC_OK ? report_findings(session, s, f, err) : COPY_EXIT_CLUSTER;
}

/* Run the checks and return the exit code, which is valid only if `err` is not set. */
static enum copy_exit examine_cluster(struct cli_session *session,
                                      const struct cli_settings *settings,
                                      struct cli_findings *f, struct dc_err *err)
{
    DC_AUTO(observation_done)
    struct cli_observation s = {.now_ms = dc_clock_wall_ms(),
                                .stuck_after_s = settings->stall_timeout_s};
    dc_autofree char *ns = NULL;

    if (cli_is_namespace_user(session))
        return examine_as_namespace_user(session, &s, f, err);
    if (find_ns(session, settings, &ns, f, err) != 0)
        return COPY_EXIT_CLUSTER;
    if (!ns)
        return report_findings(session, &s, f, err);
    s.ns = ns;
    fetch_deployment(session, &s);
    s.volumes_ns = settings->volumes_ns ? settings->volumes_ns
                                        : cli_get_volumes_ns(s.object[CLI_DEPLOYMENT].body);
    if (settings->storage_class)
        return cli_test_storage_class(session, settings, ns, s.volumes_ns, err);
    if (observe_cluster(session, &s, err) != 0)
        return COPY_EXIT_CLUSTER;
    run_checks(&s, f);
    cli_check_upgrade_exceptions(session, f);
    return report_findings(session, &s, f, err);
}

enum copy_exit cli_doctor(const struct cli_settings *settings)
{
    dc_autofree struct cli_findings *f = dc_xcalloc(1, sizeof *f);
    struct cli_session session = {0};
    enum copy_exit code = COPY_EXIT_OK;
    struct dc_err err = {0};

    if (settings->file && settings->storage_class) {
        fprintf(stderr,
                "decant doctor: --support-bundle cannot be combined with --storage-class\n");
        return COPY_EXIT_USAGE;
    }
    if (settings->record && !settings->storage_class) {
        fprintf(stderr, "decant doctor: --record needs --storage-class\n");
        return COPY_EXIT_USAGE;
    }
    if (cli_session_open(&session, settings, &err) == 0)
        code = examine_cluster(&session, settings, f, &err);
    cli_findings_done(f);
    cli_session_close(&session);
    if (err.kind == DC_OK)
        return code;
    fprintf(stderr, "decant doctor: %s\n", err.msg);
    return cli_exit_code_for_error(&err);
}
