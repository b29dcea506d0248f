// SPDX-License-Identifier: Apache-2.0
/*
 * cli/check.h - decant doctor: from an observation of a cluster to what is wrong with the installation. Pure.
 *
 * Each check of what every installation has reports at least one finding of its topic.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/buf.h"
#include "base/text/json.h"
#include "cli/cluster_session.h"
#include "kube/client.h"
#include "runtime/activity.h"

/* --- Findings --- */

/* Level, its word, and what it means. */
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
    const char *topic; /* one word, static                     */
    char *text;        /* one sentence                         */
    char *advice;      /* what to do about it; NULL: nothing   */
};

#define CLI_FINDINGS_MAX 256
struct cli_findings {
    struct cli_finding item[CLI_FINDINGS_MAX];
    size_t n;
    size_t lost; /* more than fit in, or out of memory */
};

/* One more. advice NULL: none; else it follows the text's arguments' own formatting: plain text. */
void cli_add_finding(struct cli_findings *f, enum cli_level level, const char *topic,
                     const char *advice, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));
void cli_findings_done(struct cli_findings *f);

size_t cli_findings_count(const struct cli_findings *f, enum cli_level level);
/* For a terminal of so many columns (0: lines have no end). */
void cli_findings_text(const struct cli_findings *f, unsigned columns, struct dc_buf *out);
/* A new reference; NULL: out of memory. */
json_t *cli_findings_json(const struct cli_findings *f);

/* --- The observation, and the checks --- */

enum cli_object {
    CLI_WEBHOOKS,   /* of deploy/cdi/virtctl */
    CLI_UPLOAD_API, /* its APIService */
    CLI_NS_SYSTEM,
    CLI_NS_VOLUMES,
    CLI_LEASE,
    CLI_WORKER_TEMPLATE, /* worker pods are made of it: a PodTemplate               */
    CLI_SECRET_CONTROLLER,
    CLI_SECRET_NODE,
    CLI_SECRET_GATEWAY,
    CLI_DEPLOYMENT, /* last: the controller's, which is found by its label      */
    CLI_OBJECTS,
};
/* Arrays. PODS: those of controller and agents. PLUGIN_PODS: of the node plugins of CSI drivers. */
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
    CLI_PLUGIN_PODS,
    CLI_LISTS,
};

/* A right that an account needs, or must not have. Strings are borrowed from the manifests. */
struct cli_right {
    const char *account;          /* in the namespace of the installation */
    const char *ns;               /* NULL: all                            */
    const char *group, *resource; /* as in RBAC: "imports/status"         */
    const char *name;             /* NULL: whatever it is called          */
    const char *verb;
    bool needed; /* else: must not be there */
};
#define CLI_RIGHTS_MAX 256
struct cli_rights {
    struct cli_right right[CLI_RIGHTS_MAX];
    size_t n;
    json_t *manifests;
};
/*
 * All of them, as the roles of deploy/rbac give them for these namespaces. *ret must be released,
 * whatever comes of it. DC_NO_MEMORY. Roles that the controller's Deployment shows to be unused
 * are left out; it may be NULL.
 */
int cli_rights_read(const char *ns, const char *volumes_ns, const json_t *deployment,
                    struct cli_rights *ret, struct dc_err *err);
void cli_rights_done(struct cli_rights *r);
/* Those manifests as they were when this was built: YAML, several documents. CMakeLists.txt. */
extern const char cli_rbac[];
/* The body of a SubjectAccessReview; a new reference, NULL: out of memory. */
json_t *cli_right_review(const struct cli_right *right, const char *ns);

/* The CRDs of this version, likewise. */
extern const char cli_crds[];

/* An optional controller: the kind that it serves, and one that it may list only with its roles. */
struct cli_part {
    const char *controller;
    enum dc_kube_kind kind, role_kind;
};
#define CLI_PARTS 9
extern const struct cli_part cli_parts[CLI_PARTS];

struct cli_observation {
    const char *ns, *volumes_ns;
    int64_t now_ms;
    uint64_t patience_s;
    struct cli_question object[CLI_OBJECTS];
    struct cli_question list[CLI_LISTS];       /* body: an array                      */
    json_t *crd_manifests;                     /* cli_crds, as an array */
    struct cli_question crd[DC_KUBE_KINDS];    /* of the kinds that have a manifest */
    struct cli_question part_right[CLI_PARTS]; /* whether the controller may list role_kind */
    struct cli_question work[DC_ACTIVE_KINDS]; /* The objects of each of dc_active_kinds. */
    struct cli_question pod_events; /* The controller's events about the pods of agents. */
    json_t *gateway_failures; /* The name of a gateway's pod -> its page /failing, or null. */
    struct cli_rights rights;
    struct cli_question *right; /* one for each of them                       */
    /* One for each of CLI_PODS, with the page /confinement of the agents that were asked. NULL: the pods are not known. */
    struct cli_question *confinement;
};

void cli_check_crds(const struct cli_observation *s, struct cli_findings *f);
void cli_check_parts(const struct cli_observation *s, struct cli_findings *f);
void cli_check_webhooks(const struct cli_observation *s, struct cli_findings *f);
void cli_check_namespaces(const struct cli_observation *s, struct cli_findings *f);
void cli_check_rights(const struct cli_observation *s, struct cli_findings *f);
void cli_check_controller(const struct cli_observation *s, struct cli_findings *f);
void cli_check_gateways(const struct cli_observation *s, struct cli_findings *f);
void cli_check_agents(const struct cli_observation *s, struct cli_findings *f);
void cli_check_rollouts(const struct cli_observation *s, struct cli_findings *f);
void cli_check_bundles(const struct cli_observation *s, struct cli_findings *f);
void cli_check_confinement(const struct cli_observation *s, struct cli_findings *f);
void cli_check_tls(const struct cli_observation *s, struct cli_findings *f);
void cli_check_drivers(const struct cli_observation *s, struct cli_findings *f);
void cli_check_plugins(const struct cli_observation *s, struct cli_findings *f);
void cli_check_devices(const struct cli_observation *s, struct cli_findings *f);
void cli_check_claims(const struct cli_observation *s, struct cli_findings *f);
void cli_check_kept_volumes(const struct cli_observation *s, struct cli_findings *f);
/* Unreachable agents, failing gateways, and stuck objects other than PVCs. */
void cli_check_stuck(const struct cli_observation *s, struct cli_findings *f);

/* For a cluster without an installation: reports what an earlier one has left in the way. */
void cli_check_leftovers(struct cli_session *session, struct cli_findings *f);

/* --- For the checks --- */

/*
 * Whether there is an answer to look at. Else it is reported: SKIPPED where the person may not look,
 * WRONG with advice where it is not there (advice NULL: that is reported by nobody).
 */
bool cli_usable(const struct cli_question *q, const char *topic, const char *what,
                const char *advice, struct cli_findings *f);
/* Of this version; NULL: Decant does not serve the kind. */
const json_t *cli_crd_manifest(const struct cli_observation *s, enum dc_kube_kind kind);
/* Each value that the containers of a Deployment get for an option. A new array; NULL: out of memory. */
json_t *cli_option_values(const json_t *deployment, const char *option);
bool cli_is_feature_disabled(const json_t *deployment, const char *feature);
bool cli_is_by_helm(const struct cli_observation *s);
/* How to install what is missing or old, by what has installed the rest. */
const char *cli_install_advice(const struct cli_observation *s);
/* Since when a Lease was not renewed beyond its time; below 0: somebody leads. */
int64_t cli_lease_stale_ms(const json_t *lease, int64_t now_ms);
/* Whether the leader's Lease is fresh. */
bool cli_leads(const struct cli_observation *s);
/* Why a pod is not ready, as its containers or the scheduler say it. */
void cli_pod_why(const json_t *pod, char *ret, size_t size);
/* Adds that as a finding. */
void cli_report_pod(const json_t *pod, const char *topic, struct cli_findings *f);
/* Where a pod is to be asked for its page /confinement; 0: it is not. */
int64_t cli_confinement_port(const json_t *pod);
/* Whether a DaemonSet runs the node plugin of a CSI driver. */
bool cli_is_plugin(const json_t *daemonset);
