// SPDX-License-Identifier: Apache-2.0
/*
 * cli/check.h - decant doctor: from an observation of a cluster to what is wrong with the installation. Pure.
 *
 * Each check reports at least one finding of its topic.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/json.h"
#include "cli/cluster_session.h"
#include "kube/client.h"

/* --- Findings --- */

/* Level, its word, and what it means. */
#define CTL_LEVELS(X)                                              \
    X(OK, "ok", "as it should be")                                 \
    X(NOTE, "note", "works, but somebody should know")             \
    X(SKIPPED, "skip", "could not be looked at with these rights") \
    X(WRONG, "wrong", "does not work")
enum ctl_level {
#define X(id, word, text) CTL_##id,
    CTL_LEVELS(X)
#undef X
};

struct ctl_finding {
    enum ctl_level level;
    const char *topic; /* one word, static                     */
    char *text;        /* one sentence                         */
    char *advice;      /* what to do about it; NULL: nothing   */
};

#define CTL_FINDINGS_MAX 256
struct ctl_findings {
    struct ctl_finding item[CTL_FINDINGS_MAX];
    size_t n;
    size_t lost; /* more than fit in, or out of memory */
};

/* One more. advice NULL: none; else it follows the text's arguments' own formatting: plain text. */
void ctl_add_finding(struct ctl_findings *f, enum ctl_level level, const char *topic,
                     const char *advice, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));
void ctl_findings_done(struct ctl_findings *f);

size_t ctl_findings_count(const struct ctl_findings *f, enum ctl_level level);
/* For a terminal of so many columns (0: lines have no end). */
void ctl_findings_text(const struct ctl_findings *f, unsigned columns, struct dc_buf *out);
/* A new reference; NULL: out of memory. */
json_t *ctl_findings_json(const struct ctl_findings *f);

/* --- The observation, and the checks --- */

enum ctl_object {
    CTL_CRD_IMPORTS,
    CTL_CRD_CLONES,
    CTL_CRD_UPLOADS,
    CTL_CRD_POPULATIONS,
    CTL_NS_SYSTEM,
    CTL_NS_VOLUMES,
    CTL_LEASE,
    CTL_WORKER_TEMPLATE, /* worker pods are made of it: a PodTemplate               */
    CTL_SECRET_CONTROLLER,
    CTL_SECRET_NODE,
    CTL_SECRET_GATEWAY,
    CTL_DEPLOYMENT, /* last: the controller's, which is found by its label      */
    CTL_OBJECTS,
};
/* Arrays. PODS: those of controller and agents. PLUGIN_PODS: of the node plugins of CSI drivers. */
enum ctl_listed {
    CTL_PODS,
    CTL_NODES,
    CTL_CLASSES,
    CTL_DRIVERS,
    CTL_CLAIMS,
    CTL_POPULATIONS,
    CTL_CSINODES,
    CTL_DAEMONSETS,
    CTL_PLUGIN_PODS,
    CTL_LISTS,
};

/* A right that an account needs, or must not have. Strings are borrowed from the manifests. */
struct ctl_right {
    const char *account;          /* in the namespace of the installation */
    const char *ns;               /* NULL: all                            */
    const char *group, *resource; /* as in RBAC: "imports/status"         */
    const char *name;             /* NULL: whatever it is called          */
    const char *verb;
    bool needed; /* else: must not be there */
};
#define CTL_RIGHTS_MAX 256
struct ctl_rights {
    struct ctl_right right[CTL_RIGHTS_MAX];
    size_t n;
    json_t *manifests;
};
/*
 * All of them, as the roles of deploy/rbac give them for these namespaces. *ret must be released,
 * whatever comes of it. DC_NO_MEMORY.
 */
int ctl_rights_read(const char *ns, const char *volumes_ns, struct ctl_rights *ret,
                    struct dc_err *err);
void ctl_rights_done(struct ctl_rights *r);
/* Those manifests as they were when this was built: YAML, several documents. CMakeLists.txt. */
extern const char ctl_rbac[];
/* The body of a SubjectAccessReview; a new reference, NULL: out of memory. */
json_t *ctl_right_review(const struct ctl_right *right, const char *ns);

struct ctl_observation {
    const char *ns, *volumes_ns;
    int64_t now_ms;
    uint64_t patience_s;
    struct ctl_question object[CTL_OBJECTS];
    struct ctl_question list[CTL_LISTS]; /* body: an array                      */
    struct ctl_rights rights;
    struct ctl_question *right; /* one for each of them                       */
};

void ctl_check_crds(const struct ctl_observation *s, struct ctl_findings *f);
void ctl_check_namespaces(const struct ctl_observation *s, struct ctl_findings *f);
void ctl_check_rights(const struct ctl_observation *s, struct ctl_findings *f);
void ctl_check_controller(const struct ctl_observation *s, struct ctl_findings *f);
void ctl_check_agents(const struct ctl_observation *s, struct ctl_findings *f);
void ctl_check_tls(const struct ctl_observation *s, struct ctl_findings *f);
void ctl_check_drivers(const struct ctl_observation *s, struct ctl_findings *f);
void ctl_check_plugins(const struct ctl_observation *s, struct ctl_findings *f);
void ctl_check_claims(const struct ctl_observation *s, struct ctl_findings *f);

/* --- For the checks --- */

/*
 * Whether there is an answer to look at. Else it is reported: SKIPPED where the person may not look,
 * WRONG with advice where it is not there (advice NULL: that is reported by nobody).
 */
bool ctl_usable(const struct ctl_question *q, const char *topic, const char *what,
                const char *advice, struct ctl_findings *f);
/* How to install what is missing or old, by what has installed the rest. */
const char *ctl_install_advice(const struct ctl_observation *s);
/* Since when a Lease was not renewed beyond its time; below 0: somebody leads. */
int64_t ctl_lease_stale_ms(const json_t *lease, int64_t now_ms);
/* Whether the leader's Lease is fresh. */
bool ctl_leads(const struct ctl_observation *s);
/* Why a pod is not ready, as its containers or the scheduler say it. */
void ctl_pod_why(const json_t *pod, char *ret, size_t size);
/* Whether a DaemonSet runs the node plugin of a CSI driver. */
bool ctl_is_plugin(const json_t *daemonset);
