// SPDX-License-Identifier: Apache-2.0
/*
 * exports/volume.h - the volumes of an export, whether it is served or pushed: what is known of each, and the steps for one.
 *
 * A WorkloadSnapshot tells its volumes once. From then on they are in the status of the export, in the same order. Each has
 * its own plan, and they take turns: an outcome has the action of one.
 */
#pragma once
#include "agents/bundles.h"
#include "base/crypto/digest.h"
#include "base/volume/volume_content.h"
#include "exports/layout.h"
#include "exports/plan.h"

/* --- Between reconciles --- */

/* What the API server does not know of one volume. */
struct dc_ex_memory {
    enum dc_ex_served served; /* of this generation */
    int64_t generation, asked_s;
    int64_t used; /* the generation that a pod has used meanwhile */
    bool outdated;
    bool refused;      /* its driver does not let agents have it      */
    bool released;     /* its agent does not know StartExport         */
    int64_t silent_s;  /* since when nobody answers for it; 0: somebody does */
    char silence[256]; /* The error of the last call, once the silence has lasted long. */
    char failed_node[DC_LABEL_SIZE]; /* The next attempt prefers another node than this one. */
    char node[DC_LABEL_SIZE];        /* Of the last attempt. */
    bool has_stored; /* An attempt has sent data, which only the same node can resume. */
    /* Since when the agent has been attaching the volume, or 0. */
    int64_t attaching_s;

    uint64_t size;                    /* READABLE */
    bool tree;                        /* files, no disk */
    char digest[DC_DIGEST_TEXT];      /* "": not computed yet */
    struct dc_volume_content content; /* READABLE, or all is at the destination */

    struct dc_ex_transfer {
        uint64_t read_bytes, stored_bytes, resumed_bytes;
        bool verifies;
        char version[256]; /* of the object or the index; "": not known */
        int64_t done_s;    /* 0: not yet */
    } transfer;            /* to a destination */

    struct dc_ex_failure failure;
};

/* The first member of the state of a download and of a push. */
struct dc_ex_memories {
    struct dc_ex_memory *all; /* from malloc */
    unsigned n;
    /* Of the last step. */
    unsigned turn;
    int64_t generation;
    bool by_worker;
};

/* --- During one --- */

/* Borrowed from the view. */
struct dc_ex_volume {
    const char *name; /* as people know it; "": the WorkloadSnapshot has not told yet */
    char id[DC_EX_ID_SIZE];
    struct dc_ex_memory *memory;
    struct dc_ex_observed observed;
    struct dc_ex_plan plan;
    enum { DC_EX_NO_DELAY, DC_EX_SLOW_ATTACH, DC_EX_RETRYING } delay;

    const json_t *claim, *volume;
    const char *bundle;        /* of the agent */
    struct dc_agent_pod agent; /* that of observed.node, or the worker pod, if it is ready */
    struct {
        const json_t *pod, *claim, *volume;
        struct dc_worker_report report;
    } worker;
    struct {
        const char *snapshot;       /* the VolumeSnapshot              */
        const json_t *size, *claim; /* that it needs; it was taken of  */
    } copy;                         /* while there is no claim, and no obstacle */
    char unsupported[256], snapshot[300], obstacle[DC_EX_TEXT_SIZE];
};

struct dc_ex_export {
    struct dc_view *view;
    const json_t *object;
    const json_t *snapshot; /* its WorkloadSnapshot, if that can be exported; else NULL */
    struct dc_ex_memories *memories;
    struct dc_ex_volume *volumes; /* from malloc */
    unsigned n;                   /* at least 1  */
};

/* volume.c. False: out of memory, which the outcome says. */
bool dc_ex_observe(struct dc_view *v, const json_t *export, struct dc_ex_memories *memories,
                   struct dc_ex_export *ret, struct dc_outcome *out);
void dc_ex_export_done(struct dc_ex_export *x);
/* Whether the status has to stay as it is, until an action has told more. */
bool dc_ex_is_unknown(const struct dc_ex_export *x);
/* The next volume with something to do; while anything is unknown, that comes first. NULL: none, and the outcome waits. */
struct dc_ex_volume *dc_ex_take_turn(struct dc_ex_export *x, struct dc_outcome *out);
/* The actions of its plan that serving and pushing share, but START. */
void dc_ex_act(const struct dc_ex_export *x, struct dc_ex_volume *volume,
               struct dc_outcome *out);
/* Note what came of those. True: the outcome is made. */
bool dc_ex_note_step(struct dc_view *v, const json_t *export, struct dc_ex_memories *memories,
                     struct dc_outcome *out);

/* snapshot_copy.c. The WorkloadSnapshot; NULL: there is none that can be exported. */
const json_t *dc_ex_find_workload(struct dc_view *v, const json_t *export);
/* What a claim that does not exist is to be made of, or what is in the way. */
void dc_ex_observe_copy(const struct dc_ex_export *x, struct dc_ex_volume *volume);
/* What is in the way of one that exists, and is not bound. */
void dc_ex_observe_fill(struct dc_view *v, struct dc_ex_volume *volume);
void dc_ex_copy_snapshot(const struct dc_ex_export *x, const struct dc_ex_volume *volume,
                         struct dc_outcome *out);

/* worker.c. After the claim and the status are observed. While any of its objects exists, the worker is wanted. */
void dc_ex_observe_worker(struct dc_view *v, struct dc_ex_volume *volume);
void dc_ex_create_worker(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                         struct dc_outcome *out);
/* REPLACE_POD and REMOVE_WORKER. */
void dc_ex_delete_worker(struct dc_view *v, struct dc_ex_volume *volume,
                         struct dc_outcome *out);

/* agent.c. request has its action; the rest is added here. */
void dc_ex_start(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                 Decant__V1alpha1__StartExportRequest *request, struct dc_outcome *out);
/* Note what is true of any answer to that. *ret borrows from the view. False: there is none to go on with. */
bool dc_ex_note_start(const struct dc_view *v, struct dc_ex_memories *memories, bool serves,
                      Decant__V1alpha1__ExportStatus *ret, struct dc_outcome *out);
void dc_ex_note_content(struct dc_ex_memory *m, const Decant__V1alpha1__ExportStatus *status);
void dc_ex_stop(struct dc_view *v, const struct dc_agent_pod *agent, const char *id,
                int64_t generation, bool is_deleted, struct dc_outcome *out);
/* True: the outcome lets the agent forget it. */
bool dc_ex_note_stop(struct dc_view *v, const json_t *export, struct dc_ex_memories *memories,
                     struct dc_outcome *out);

/* delays.c. Rewrites the reports of the plans whose volumes make no progress. */
void dc_ex_explain_delays(struct dc_ex_export *x);

/* status.c. The volume that speaks for the export: the first that is delayed, or else that waits, or else that is not ready, or else the first. */
const struct dc_ex_volume *dc_ex_speaker(const struct dc_ex_export *x);
/* The whole status, by the plans of all volumes. own, which is taken: the members that only serving or pushing has. */
void dc_ex_report(const struct dc_ex_export *x, int64_t expires_s, json_t *own,
                  struct dc_outcome *out);
