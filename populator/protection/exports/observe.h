// SPDX-License-Identifier: Apache-2.0
/* exports/observe.h - a VolumeExport, its claim, and who could serve it. Only reads. */
#pragma once
#include "agents/cluster.h"
#include "agents/nodes.h"
#include "agents/pods.h"
#include "agents/worker.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/volume_content.h"
#include "exports/plan.h"
#include "runtime/names.h"

/* "export-" and the UID: also the Secret that is made for it. */
#define DC_EX_ID_SIZE (DC_UID_SIZE + 12)
const char *dc_ex_id(const json_t *export, char ret[DC_EX_ID_SIZE]);
/* How agents know one of its volumes: the same, and of a WorkloadSnapshot also a number. */
const char *dc_ex_volume_id(const json_t *export, unsigned index, char ret[DC_EX_ID_SIZE]);

bool dc_ex_is_of_workload(const json_t *export);

/* The token, as the API server does not tell it in a watch. */
struct dc_ex_secret {
    enum dc_ex_token token;
    char digest[DC_DIGEST_TEXT]; /* READY */
    int64_t read_s;              /* when  */
};

/* What the API server does not know of one volume. */
struct dc_ex_memory {
    enum dc_ex_served served; /* of this generation */
    int64_t generation;
    int64_t used; /* the generation that a pod has used meanwhile */
    bool outdated;
    bool refused;     /* its driver does not let agents have it   */
    int64_t silent_s; /* since when its worker pod does not answer; 0: it does */

    uint64_t size;                    /* READABLE */
    bool tree;                        /* files, no disk */
    char digest[DC_DIGEST_TEXT];      /* "": not computed yet */
    struct dc_volume_content content; /* READABLE, or all is at the destination */

    /* With a destination. */
    bool has_login;  /* what that needs was read */
    bool has_folder; /* it was found to be the export's own, and nothing has ended since */
    bool checks;     /* it is there, and is read back */
    uint64_t pushed_disk, pushed_bytes, resumed_bytes;
    int64_t pushed_s;   /* when all was there; 0: not yet */
    int64_t complete_s; /* of the first of several: when the manifests were there; 0: not yet */

    char failure[64], failure_text[512]; /* "": the last try has not failed */
    unsigned failures;                   /* in a row */
    int64_t retry_s;
};

struct dc_ex_context {
    struct dc_caches
        caches; /* claims, volumes, drivers, nodes, csinodes, pods, users, workers, templates */
    const struct dc_kube_cache *exports;
    /* Of worker pods, which are in caches.workers; and Events that say why one does not start. */
    const struct dc_kube_cache *worker_claims, *worker_volumes, *problems;
    uint64_t certificate_s; /* how long that of a worker pod is valid */
    struct {
        const char *volumes_ns;
        const struct dc_agent_settings *agents;
    } config;
    const char *url; /* of decant-gateway; NULL: nobody has said */
    const char *ns;  /* its namespace */
};

static inline void dc_ex_forget_failure(struct dc_ex_memory *m)
{
    m->failure[0] = '\0';
    m->failures = 0;
}

/* One volume of an export. */
struct dc_ex_volume {
    char name[254];  /* as people know it; "": the WorkloadSnapshot was not read yet      */
    char claim[254]; /* that is exported: the source, or one that is made of it; "": none */
    struct dc_ex_memory memory;
};

/* Borrowed from the caches, the volume and the memory, until the loop runs again. */
struct dc_ex_observation {
    struct dc_ex_observed observed;
    const json_t *export, *claim, *volume;
    const json_t *workload_snapshot; /* NULL: it was not read, or the export is of none */
    const char *name;                /* of the volume */
    struct dc_agent_pod agent; /* that of observed.node, or the worker pod, if it is ready */
    struct {
        const json_t *pod, *claim, *volume;
        struct dc_worker_report report;
    } worker;
    char id[DC_EX_ID_SIZE], secret[DC_EX_ID_SIZE];
    char unsupported[256], user[254], snapshot[300];
};

/* snapshot: the WorkloadSnapshot of which the export is, if it was read. */
struct dc_ex_subject {
    const json_t *export, *snapshot;
    const struct dc_ex_secret *secret;
    const struct dc_ex_volume *volumes;
};
void dc_ex_observe(const struct dc_ex_context *context, const struct dc_ex_subject *subject,
                   unsigned index, int64_t now_s, struct dc_ex_observation *ret);

/* "1h30m", as the CRD has checked it, in seconds. */
int64_t dc_ex_duration(const char *text);
