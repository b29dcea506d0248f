// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check.h - the checks of decant doctor, which turn the observed state of a cluster
 * into findings.
 *
 * Only the checks that take a session do I/O. Each check of a mandatory component reports at
 * least one finding.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/buf.h"
#include "base/text/json.h"
#include "cli/common/cluster_session.h"
#include "cli/common/controller_lease.h"
#include "kube/client.h"
#include "runtime/progress_state.h"

/* --- Findings --- */

/* Severity levels of findings: enum suffix, printed label and description. */
#define CLI_LEVELS(X)                                                 \
    X(OK, "ok", "as it should be")                                    \
    X(NOTE, "note", "works, but needs attention")                     \
    X(SKIPPED, "skip", "could not be checked with these permissions") \
    X(WRONG, "wrong", "does not work")
enum cli_level {
#define X(id, word, text) CLI_##id,
    CLI_LEVELS(X)
#undef X
};

struct cli_finding {
    enum cli_level level;
    const char *topic; /* A static string of one word, such as "tls". */
    char *text;        /* The finding, in one sentence. */
    char *advice;      /* Suggested remedy, or NULL. */
};

#define CLI_FINDINGS_MAX 256
struct cli_findings {
    struct cli_finding item[CLI_FINDINGS_MAX];
    size_t n;
    size_t dropped; /* Findings dropped because the array was full. */
};

/* Add a finding with printf-style text. `advice` is copied verbatim, and may be NULL. */
void cli_add_finding(struct cli_findings *f, enum cli_level level, const char *topic,
                     const char *advice, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));
void cli_findings_done(struct cli_findings *f);

size_t cli_findings_count(const struct cli_findings *f, enum cli_level level);
/* Format the findings as text, wrapped at `columns`, or unwrapped if that is 0. */
void cli_findings_text(const struct cli_findings *f, unsigned columns, struct dc_buf *out);
/* Return the findings as a new JSON object, or NULL if a text is not valid UTF-8. */
json_t *cli_findings_json(const struct cli_findings *f);

/* --- Observed cluster state, and the checks --- */

enum cli_object {
    CLI_WEBHOOKS,   /* The MutatingWebhookConfiguration from deploy/cdi/virtctl. */
    CLI_UPLOAD_API, /* The APIService from deploy/cdi/virtctl. */
    CLI_NS_SYSTEM,
    CLI_NS_VOLUMES,
    CLI_LEASE,
    CLI_BUNDLES_LEASE,
    CLI_CLUSTER_LEASE,   /* Its holder is the namespace of the installation that serves. */
    CLI_WORKER_TEMPLATE, /* The PodTemplate for worker pods. */
    CLI_SECRET_CONTROLLER,
    CLI_SECRET_NODE,
    CLI_SECRET_GATEWAY,
    /*
     * The controller's Deployment. Must be last, because it is found by label instead of by
     * name.
     */
    CLI_DEPLOYMENT,
    CLI_OBJECTS,
};
/*
 * The lists that decant doctor reads. CLI_PODS has the pods of the controller, agents and
 * gateways, and CLI_PLUGIN_PODS those of CSI node plugins.
 */
enum cli_listed {
    CLI_PODS,
    CLI_NODES,
    CLI_CLASSES,
    CLI_DRIVERS,
    CLI_CLAIMS,
    CLI_VOLUMES,
    CLI_POPULATIONS,
    CLI_CSINODES,
    CLI_DAEMONSETS,
    CLI_BUNDLE_PODS,
    CLI_SNAPSHOT_CLASSES,
    CLI_PLUGIN_PODS,
    CLI_DEPLOYMENTS, /* Listed only if cli_find_per_node_snapshotter() finds a driver. */
    CLI_LISTS,
};

/*
 * An RBAC permission that a ServiceAccount needs, or must not have. Strings are borrowed from
 * the manifests.
 */
struct cli_permission {
    const char *account;          /* A ServiceAccount in Decant's namespace. */
    const char *ns;               /* NULL for all namespaces. */
    const char *group, *resource; /* As in an RBAC rule, such as "imports/status". */
    const char *name;             /* NULL for any object name. */
    const char *verb;
    bool needed; /* False if the account must not have this permission. */
};
#define CLI_PERMISSIONS_MAX 256
struct cli_permissions {
    struct cli_permission item[CLI_PERMISSIONS_MAX];
    size_t n;
    json_t *manifests;
};
/*
 * List the permissions that the roles in deploy/rbac grant in the given namespaces. If the
 * controller's `deployment` is not NULL, omit the roles that its options make unnecessary. *ret
 * needs cli_permissions_done() even after a failure.
 */
int cli_permissions_read(const char *ns, const char *volumes_ns, const json_t *deployment,
                         struct cli_permissions *ret, struct dc_err *err);
void cli_permissions_done(struct cli_permissions *r);
/*
 * The manifests in deploy/rbac as multi-document YAML, embedded at build time by
 * CMakeLists.txt.
 */
extern const char cli_rbac[];
/* Return a new SubjectAccessReview for the permission, or NULL if `ns` is not valid UTF-8. */
json_t *cli_make_access_review(const struct cli_permission *right, const char *ns);

/* This version's CRDs as multi-document YAML, embedded at build time. */
extern const char cli_crds[];

/*
 * An optional controller, which serves `kind`. Its permission for `role_kind` shows that its
 * RBAC roles are installed; see dc_get_role_verb().
 */
struct cli_optional_controller {
    const char *controller;
    enum dc_kube_kind kind, role_kind;
};
#define CLI_OPTIONAL_CONTROLLERS 9
extern const struct cli_optional_controller cli_optional_controllers[CLI_OPTIONAL_CONTROLLERS];

struct cli_observation {
    const char *ns, *volumes_ns;
    int64_t now_ms;
    uint64_t stuck_after_s;
    struct cli_api_call object[CLI_OBJECTS];
    struct cli_api_call list[CLI_LISTS]; /* Each `body` is an array of objects. */
    json_t *crd_manifests;               /* cli_crds, parsed into an array. */
    /* The installed CRD of each kind in `crd_manifests`. */
    struct cli_api_call crd[DC_KUBE_KINDS];
    /* For each optional controller, an access review for its `role_kind`. */
    struct cli_api_call controller_reviews[CLI_OPTIONAL_CONTROLLERS];
    /* The listed objects of each kind in dc_active_kinds. */
    struct cli_api_call active_objects[DC_ACTIVE_KINDS];
    struct cli_api_call pod_events; /* The controller's events about the pods of agents. */
    /* Maps the name of each gateway pod to its response to GET /failing, or to null. */
    json_t *gateway_failures;
    struct cli_permissions permissions;
    /* One access review for each entry of `permissions`. */
    struct cli_api_call *access_reviews;
    /*
     * The agents' responses to GET /confinement, indexed like the CLI_PODS list. NULL if no
     * pods are known.
     */
    struct cli_api_call *sandboxing;
    struct cli_api_call *driver_sockets; /* Likewise, their responses to GET /drivers. */
};

void cli_check_crds(const struct cli_observation *s, struct cli_findings *f);
void cli_check_optional_controllers(const struct cli_observation *s, struct cli_findings *f);
void cli_check_webhooks(const struct cli_observation *s, struct cli_findings *f);
void cli_check_namespaces(const struct cli_observation *s, struct cli_findings *f);
void cli_check_permissions(const struct cli_observation *s, struct cli_findings *f);
void cli_check_controller(const struct cli_observation *s, struct cli_findings *f);
void cli_check_gateways(const struct cli_observation *s, struct cli_findings *f);
void cli_check_agents(const struct cli_observation *s, struct cli_findings *f);
void cli_check_rollouts(const struct cli_observation *s, struct cli_findings *f);
void cli_check_bundles(const struct cli_observation *s, struct cli_findings *f);
void cli_check_source_policy(const struct cli_observation *s, struct cli_findings *f);
void cli_check_sandboxing(const struct cli_observation *s, struct cli_findings *f);
void cli_check_tls(const struct cli_observation *s, struct cli_findings *f);
void cli_check_drivers(const struct cli_observation *s, struct cli_findings *f);
void cli_check_plugins(const struct cli_observation *s, struct cli_findings *f);
void cli_check_kubelet_dir(const struct cli_observation *s, struct cli_findings *f);
void cli_check_snapshot_controller(const struct cli_observation *s, struct cli_findings *f);
void cli_check_devices(const struct cli_observation *s, struct cli_findings *f);
void cli_check_claims(const struct cli_observation *s, struct cli_findings *f);
/* Report the objects of StorageClass tests that were killed. */
void cli_check_test_leftovers(const struct cli_observation *s, struct cli_findings *f);
void cli_check_views(const struct cli_observation *s, struct cli_findings *f);
void cli_check_kept_volumes(const struct cli_observation *s, struct cli_findings *f);
/* Report the kept PVs of the session's namespace, without reading any PV. */
void cli_check_own_kept_volumes(struct cli_session *session, struct cli_findings *f);
/* Report unreachable agents, failing gateways, and stuck objects other than PVCs. */
void cli_check_stuck_objects(const struct cli_observation *s, struct cli_findings *f);

void cli_check_upgrade_exceptions(struct cli_session *session, struct cli_findings *f);

/* On a cluster without Decant, report harmful leftovers of an earlier installation. */
void cli_check_leftovers(struct cli_session *session, struct cli_findings *f);

/* --- Helpers for the checks --- */

/*
 * Return whether the request succeeded. If not, add a finding: CLI_SKIPPED if access was
 * denied, and CLI_WRONG otherwise. A missing object is reported only if `advice` is not NULL.
 */
bool cli_check_response(const struct cli_api_call *q, const char *topic, const char *what,
                        const char *advice, struct cli_findings *f);
/* Return this version's CRD for `kind`, or NULL if Decant does not serve that kind. */
const json_t *cli_crd_manifest(const struct cli_observation *s, enum dc_kube_kind kind);
/* Return a new array of the values of a command-line option in the Deployment's containers. */
json_t *cli_option_values(const json_t *deployment, const char *option);
json_t *cli_pod_option_values(const json_t *pod_spec, const char *option);
bool cli_is_feature_disabled(const json_t *deployment, const char *feature);
bool cli_is_installed_by_helm(const struct cli_observation *s);
/*
 * Return the Helm or kubectl command that repairs the installation, depending on how Decant was
 * installed.
 */
const char *cli_install_advice(const struct cli_observation *s);
/* Whether a controller holds an unexpired leader election Lease. */
bool cli_has_leader(const struct cli_observation *s);
/*
 * Write the reason why a pod is not ready to `ret`, based on its container states and
 * conditions.
 */
void cli_explain_unready_pod(const json_t *pod, char *ret, size_t size);
/* Add a finding that explains why the pod is not ready. */
void cli_report_unready_pod(const json_t *pod, const char *topic, struct cli_findings *f);
/*
 * If an unready pod is only being started or replaced by its DaemonSet, add a finding that says
 * how to wait for the rollout, and return true.
 */
bool cli_report_rollout_in_progress(const struct cli_observation *s, const json_t *pod,
                                    const char *topic, struct cli_findings *f);
/*
 * Return the HTTP port on which a ready agent pod serves /confinement, or 0 for any other pod.
 */
int64_t cli_sandboxing_port(const json_t *pod);
/* Whether a DaemonSet runs the node plugin of a CSI driver. */
bool cli_is_csi_node_plugin(const json_t *daemonset);
/* Return the DaemonSet that runs the driver's node plugin, or NULL. */
const json_t *cli_find_plugin_daemonset(const struct cli_observation *s, const char *driver);
/*
 * Return a driver that has a VolumeSnapshotClass and a csi-snapshotter on each node, or NULL.
 */
const char *cli_find_per_node_snapshotter(const struct cli_observation *s);
