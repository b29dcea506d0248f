// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/cleanup.c - two reconcilers that clean up after exports, which have no
 * finalizer.
 *
 * When an export is deleted, the leftover reconciler stops its jobs on the agents and deletes
 * its worker pods. The orphan reconciler asks each agent for jobs whose export was deleted or
 * moved while the agent or the controller was down.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/log.h"
#include "exports/bucket_layout.h"
#include "exports/reader/validity.h"
#include "runtime/process/runtime.h"
#include "shared/agent_client/job_calls.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/read_lock.h"

/*
 * Each agent is checked for orphans when it becomes ready and then at this interval, in case a
 * stop request was lost.
 */
#define SEARCH_MS (3600 * 1000u)
/* After this many failed attempts, a call is left to the next orphan search. */
#define TRIES_MAX 8

/* A job that an agent has to stop. */
struct unwanted_job {
    struct unwanted_job *next;
    char *bundle; /* NULL unless the agent is bundled with a CSI driver. */
    char *node, *id;
    int64_t generation;
    bool is_export_deleted;
};

struct cleanup_state {
    bool has_listed_jobs;
    struct unwanted_job *unwanted; /* In the order in which they are stopped. */
    unsigned tries;                /* Failed attempts of the current call. */
    uint64_t search_ms;            /* When the next orphan search is due. */
    uint64_t turn_ms;
    char stopping[DC_EX_ID_SIZE]; /* The job that was last stopped to release its read lock. */
};

/* Frees a job, and returns the next one. */
static struct unwanted_job *free_job(struct unwanted_job *job)
{
    struct unwanted_job *next = job->next;

    free(job->bundle);
    free(job->node);
    free(job->id);
    free(job);
    return next;
}

static void clear_state(void *context, void *state)
{
    struct cleanup_state *s = state;

    (void)context;
    while (s->unwanted)
        s->unwanted = free_job(s->unwanted);
}

/* Returns true if the last call failed and will be retried after a delay. */
static bool retry_failed_call(const struct dc_view *v, struct cleanup_state *s,
                              struct dc_outcome *out)
{
    const struct dc_agent_answer *answer = dc_agent_answer(v);

    if (v->step == DC_EX_STEP_NONE)
        return false;
    if (answer && !answer->reply && dc_err_retryable(answer->err.kind) &&
        ++s->tries < TRIES_MAX) {
        out->failure = answer->err;
        return true;
    }
    s->tries = 0;
    if (v->step == DC_EX_STEP_STOP && s->unwanted)
        s->unwanted = free_job(s->unwanted);
    return false;
}

/*
 * Stops the next unwanted job, or returns false if there is none. Unready agents are skipped;
 * the orphan search covers them when they return.
 */
static bool stop_next_job(struct dc_view *v, struct cleanup_state *s, struct dc_outcome *out)
{
    struct dc_agent_pod agent;

    for (; s->unwanted; s->unwanted = free_job(s->unwanted)) {
        const struct unwanted_job *job = s->unwanted;

        if (dc_find_agent_on_node(v, job->bundle, job->node, &agent)) {
            dc_ex_stop(v, &agent, job->id, job->generation, job->is_export_deleted, out);
            return true;
        }
    }
    return false;
}

static void queue_job_to_stop(struct cleanup_state *s, const char *bundle, const char *node,
                              const char *id, int64_t generation, bool is_deleted)
{
    struct unwanted_job *job = dc_xmalloc(sizeof *job), **last = &s->unwanted;

    *job = (struct unwanted_job){.bundle = bundle ? dc_xstrdup(bundle) : NULL,
                                 .node = dc_xstrdup(node),
                                 .id = dc_xstrdup(id),
                                 .generation = generation,
                                 .is_export_deleted = is_deleted};
    while (*last)
        last = &(*last)->next;
    *last = job;
}

/* --- Leftovers --- */

/* Adds the UID of the export that holds a read lock on the PV. */
static void add_lock_holder(const json_t *volume, struct dc_keys *ret)
{
    const char *reader = dc_json_label(volume, DC_LABEL_READ_BY);
    const char *id = reader ? dc_get_export_of_job(reader) : NULL;
    char uid[DC_UID_SIZE];

    if (!id || !dc_json_annotation(volume, DC_ANNOTATION_READ_ON))
        return;
    (void)snprintf(uid, sizeof uid, "%.*s", (int)strcspn(id, "."), id);
    dc_keys_add(ret, NULL, uid);
}

static void index_by_export_uid(const struct dc_runtime_config *config, const json_t *object,
                                struct dc_keys *ret)
{
    dc_keys_add(ret, NULL, dc_ex_get_export_uid(config, object));
    if (!dc_namespace(object)[0])
        add_lock_holder(object, ret);
}

/* The kinds of a worker's objects, in deletion order. */
static const struct dc_owned workers[] = {{DC_KUBE_POD, index_by_export_uid},
                                          {DC_KUBE_PVC, index_by_export_uid},
                                          {DC_KUBE_PV, index_by_export_uid}};

/* Returns false if all worker objects are gone or being deleted. */
static bool delete_workers(struct dc_view *v, struct dc_outcome *out)
{
    for (size_t k = 0; k < DC_LEN(workers) && out->n_requests == 0; k++) {
        const enum dc_kube_kind kind = workers[k].kind;
        const json_t *object;
        size_t i;

        json_array_foreach (dc_view_labelled(v, kind,
                                             kind == DC_KUBE_PV ? NULL : v->config->volumes_ns,
                                             DC_LABEL_EXPORT_UID, v->key),
                            i, object)
            if (dc_ex_get_export_uid(v->config, object) && !dc_json_is_deleting(object))
                dc_ex_remove_worker_object(v, kind, object, out);
    }
    return out->n_requests > 0;
}

/*
 * Releases a read lock once its agent has confirmed the stop, or its node is gone. Returns
 * false if the export has no lock left.
 */
static bool release_next_lock(struct dc_view *v, struct cleanup_state *s,
                              struct dc_outcome *out)
{
    static const struct dc_index by_holder = {DC_KUBE_PV, add_lock_holder};
    const json_t *volume = json_array_get(dc_view_find(v, &by_holder, NULL, v->key), 0);
    const struct dc_agent_answer *answer = dc_agent_answer(v);
    struct dc_agent_pod agent;
    uint64_t generation = 0;

    if (!volume)
        return false;
    const char *id = dc_json_label(volume, DC_LABEL_READ_BY);
    const char *node = dc_json_annotation(volume, DC_ANNOTATION_READ_ON);
    const char *bundle =
        dc_get_driver_bundle(v, dc_json_text_or_empty(volume, "spec.csi.driver"));
    const char *recorded = dc_json_annotation(volume, DC_ANNOTATION_READ_GENERATION);
    const bool is_answered = answer && strcmp(s->stopping, id) == 0;

    if ((is_answered && (answer->reply || answer->err.kind == DC_FENCED)) ||
        !dc_read_lock_find_attachment(v, dc_uid(volume)) ||
        dc_node_is_gone(dc_view_get(v, DC_KUBE_NODE, NULL, node))) {
        dc_read_lock_release(v, id, out);
    } else if (is_answered) {
        out->failure = answer->err;
    } else if (dc_find_agent_on_node(v, bundle, node, &agent)) {
        (void)dc_parse_u64(recorded ? recorded : "", &generation);
        (void)snprintf(s->stopping, sizeof s->stopping, "%s", id);
        dc_ex_stop(v, &agent, id, (int64_t)generation, true, out);
    }
    return true;
}

static void list_servers(const json_t *export, struct cleanup_state *s)
{
    const json_t *server;
    char id[DC_EX_ID_SIZE];
    size_t i;

    s->has_listed_jobs = true;
    json_array_foreach (dc_json_at(export, "status.servers"), i, server)
        if (dc_json_text_or_empty(server, "node")[0] && !dc_json_str(server, "worker"))
            queue_job_to_stop(s, dc_json_str(server, "bundle"), dc_json_str(server, "node"),
                              dc_ex_volume_id(export, (unsigned)i, id),
                              dc_json_int(server, "generation"), true);
}

static void reconcile_leftovers(struct dc_view *v, const json_t *export, void *state,
                                struct dc_outcome *out)
{
    struct cleanup_state *s = state;

    if (export && !dc_json_is_deleting(export)) {
        out->finished = true;
        return;
    }
    if (!s->has_listed_jobs)
        list_servers(export ? export : v->gone, s);
    if (!retry_failed_call(v, s, out) && !delete_workers(v, out) && !stop_next_job(v, s, out) &&
        !release_next_lock(v, s, out))
        out->forget = !export;
}

const struct dc_reconciler dc_ex_leftover_reconciler = {
    .kind = DC_KUBE_VOLUMEEXPORT,
    .outlives = true,
    .owned = workers,
    .n_owned = DC_LEN(workers),
    .log_key = "export",
    .state_size = sizeof(struct cleanup_state),
    .clear = clear_state,
    .reconcile = reconcile_leftovers,
};

/* --- Orphans --- */

static void list_orphans(struct dc_view *v, const struct dc_agent_pod *agent,
                         struct cleanup_state *s)
{
    const Decant__V1alpha1__ListFillsResponse *list = dc_get_listed_jobs(v);
    const char *node = agent->node;
    char bundle[DC_BUNDLE_SIZE];

    clear_state(NULL, s);
    s->search_ms = v->now_ms + SEARCH_MS;
    for (size_t i = 0; list && i < list->n_fills; i++) {
        const Decant__V1alpha1__FillStatus *fill = list->fills[i];
        const char *export = dc_get_export_of_job(fill->fill_id);

        if (!export || fill->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED ||
            fill->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED ||
            dc_ex_is_job_wanted(v, node, export))
            continue;
        dc_log(DC_LOG_INFO, "exports", "stopping an orphaned export", {"export", export},
               {"node", node});
        queue_job_to_stop(s, dc_pod_bundle(agent->pod, bundle), node, fill->fill_id,
                          fill->generation, !dc_ex_find_live_export(v, export));
    }
}

static void reconcile_orphans(struct dc_view *v, const json_t *pod, void *state,
                              struct dc_outcome *out)
{
    const struct dc_ex_context *c = v->context;
    struct cleanup_state *s = state;
    struct dc_agent_pod agent;

    if (!dc_agent_pod_ready(pod, &agent) || !dc_is_agent(v, pod) ||
        retry_failed_call(v, s, out))
        return;
    if (v->step == DC_EX_STEP_LIST)
        list_orphans(v, &agent, s);
    if (stop_next_job(v, s, out) || v->now_ms < s->search_ms)
        return; /* No timer is needed: the runtime resyncs several times an hour. */
    if (!dc_agents_acquire_call_slot(c->agents, v, &s->turn_ms, out))
        return;
    out->step = DC_EX_STEP_LIST;
    dc_call_list_jobs((struct dc_job_call){c->agents, &agent, out});
}

const struct dc_reconciler dc_ex_orphan_reconciler = {
    .kind = DC_KUBE_POD,
    .selects = dc_may_be_ready_agent,
    .log_key = "pod",
    .state_size = sizeof(struct cleanup_state),
    .clear = clear_state,
    .reconcile = reconcile_orphans,
};
