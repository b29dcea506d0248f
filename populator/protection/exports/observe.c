// SPDX-License-Identifier: Apache-2.0
/* exports/observe.c - see observe.h. Field names: deploy/crds/volumeexports.yaml. */
#include "exports/observe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/cluster.h"
#include "agents/source.h"
#include "agents/worker.h"
#include "base/clock.h"
#include "exports/observe_worker.h"
#include "exports/stored_volumes.h"
#include "plan/known_drivers.h"
#include "runtime/claim_data.h"

/* How often the token is looked at, which may have been changed. */
#define TOKEN_S 30
/* A copy that takes longer may need somebody. */
#define COPY_S (3 * 3600)

const char *dc_ex_id(const json_t *export, char ret[DC_EX_ID_SIZE])
{
    (void)snprintf(ret, DC_EX_ID_SIZE, DC_EXPORT_ID_PREFIX "%.*s", DC_UID_SIZE - 1,
                   dc_json_text_or_empty(export, "metadata.uid"));
    return ret;
}

bool dc_ex_is_of_workload(const json_t *export)
{
    return dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot");
}

const char *dc_ex_volume_id(const json_t *export, unsigned index, char ret[DC_EX_ID_SIZE])
{
    size_t len = strlen(dc_ex_id(export, ret));

    if (dc_ex_is_of_workload(export))
        (void)snprintf(ret + len, DC_EX_ID_SIZE - len, ".%u", index);
    return ret;
}

int64_t dc_ex_duration(const char *text)
{
    int64_t seconds = 0;

    while (*text) {
        char *unit;
        int64_t n = strtoll(text, &unit, 10);

        if (unit == text)
            return seconds;
        seconds += n * (*unit == 'h' ? 3600 : *unit == 'm' ? 60 : 1);
        text = unit + (*unit != '\0');
    }
    return seconds;
}

/* --- The claim --- */

static bool may_call(const struct dc_ex_context *c, const char *driver)
{
    return dc_is_listed(c->config.agents, driver) ||
           (!c->config.agents->listed_only && dc_driver_is_known(driver));
}

/* Why no agent can read this volume of a CSI driver; NULL: one can. */
static const char *find_obstacle(const struct dc_ex_context *c, const struct dc_ex_memory *m,
                                 const json_t *volume)
{
    const char *driver = dc_json_text_or_empty(volume, "spec.csi.driver");
    struct dc_need needs[DC_MAX_NEEDS];

    if (!may_call(c, driver))
        return "is not in direct mode";
    if (m->refused && !dc_is_listed(c->config.agents, driver))
        return "has refused the node agent";
    if (dc_attach_needed(&c->caches, volume))
        return "has to attach volumes";
    return dc_volume_needs(volume, true, needs, 0) > 0 ? "needs Secrets" : NULL;
}

/* Who can read the volume. */
static void observe_driver(const struct dc_ex_context *c, const struct dc_ex_memory *m,
                           struct dc_ex_observation *s)
{
    const char *driver = dc_json_str(s->volume, "spec.csi.driver");
    const char *obstacle = driver ? find_obstacle(c, m, s->volume) : NULL;

    s->observed.worker.wanted = obstacle != NULL;
    if (!driver)
        (void)snprintf(s->unsupported, sizeof s->unsupported, "its volume is no CSI volume");
    else if (obstacle && !dc_worker_template(c->caches.templates))
        (void)snprintf(s->unsupported, sizeof s->unsupported,
                       "its driver %.64s %s, and there is no PodTemplate " DC_WORKER_TEMPLATE
                       " for a worker pod: an administrator has to install it",
                       driver, obstacle);
}

/* Anybody can give a claim that name, and Kubernetes may bind ours to any volume that is Available. */
static bool is_filled_copy(const struct dc_ex_observation *s)
{
    return dc_json_text_is(s->claim, "spec.dataSourceRef.kind", "Clone") &&
           dc_json_text_is(s->claim, "spec.dataSourceRef.name", s->observed.claim) &&
           dc_claim_data_of(s->claim, s->volume) == DC_DATA_THERE;
}

static void observe_claim(const struct dc_ex_context *c, const struct dc_ex_volume *volume_of,
                          struct dc_ex_observation *s)
{
    const char *ns = dc_json_str(s->export, "metadata.namespace");
    const char *kind = dc_json_text_or_empty(s->export, "spec.source.kind");
    struct dc_ex_observed *o = &s->observed;

    o->claim = volume_of->claim;
    if (strcmp(kind, "PersistentVolumeClaim") != 0)
        (void)snprintf(s->snapshot, sizeof s->snapshot, "%s %s", kind,
                       dc_json_text_or_empty(s->export, "spec.source.name"));
    o->snapshot = s->snapshot;
    s->claim = dc_kube_cache_get(c->caches.claims, ns, o->claim);
    o->exists = s->claim && !dc_json_is_deleting(s->claim);
    const char *volume = dc_json_str(s->claim, "spec.volumeName");
    s->volume = volume ? dc_kube_cache_get(c->caches.volumes, NULL, volume) : NULL;
    /* A volume that names another claim was never this one's. */
    o->bound = o->exists && dc_json_text_is(s->claim, "status.phase", "Bound") &&
               dc_json_text_is(s->volume, "spec.claimRef.uid",
                               dc_json_text_or_empty(s->claim, "metadata.uid"));
    o->copy_is_late = o->exists && o->snapshot[0] &&
                      o->now_s - dc_ex_time(s->claim, "metadata.creationTimestamp") > COPY_S;
    if (!o->bound)
        return;
    observe_driver(c, &volume_of->memory, s);
    if (o->snapshot[0] && !is_filled_copy(s))
        (void)snprintf(s->unsupported, sizeof s->unsupported,
                       "it has a volume that was not filled from the snapshot; delete the "
                       "claim, and Decant makes it again");
    const json_t *pod = dc_pod_of_claim(c->caches.users, ns, o->claim, false);
    (void)snprintf(s->user, sizeof s->user, "%s", dc_json_text_or_empty(pod, "metadata.name"));
}

/* --- Who serves it --- */

static void observe_server(const struct dc_ex_context *c, const struct dc_ex_memory *m,
                           unsigned index, struct dc_ex_observation *s)
{
    const json_t *server = json_array_get(dc_json_at(s->export, "status.servers"), index);
    struct dc_ex_observed *o = &s->observed;

    o->node = dc_json_text_or_empty(server, "node");
    o->generation = dc_json_int(server, "generation");
    o->served = m->generation == o->generation ? m->served : DC_EX_UNKNOWN;
    o->outdated = m->generation == o->generation && (m->outdated || m->used == o->generation);
    o->choice = "";
    /* Whoever has begun to serve it goes on. */
    if (o->node[0])
        o->worker.wanted = dc_json_str(server, "worker") != NULL;
    dc_ex_observe_worker(c, s);
    if (o->worker.wanted)
        return;
    o->agent_ready = o->node[0] && dc_agent_pod_on(c->caches.pods, o->node, &s->agent);
    o->node_gone =
        o->node[0] && dc_node_gone(dc_kube_cache_get(c->caches.nodes, NULL, o->node));
    if (o->node[0] || !o->bound || s->unsupported[0])
        return;
    const struct dc_node_needs needs = {.driver =
                                            dc_json_text_or_empty(s->volume, "spec.csi.driver"),
                                        .volume = s->volume,
                                        .after = "",
                                        .spread = s->id};
    o->choice = dc_choose_node(&c->caches, &needs);
    /* As for fills: only listed drivers wait for an agent. */
    o->worker.wanted = !o->choice[0] && !dc_is_listed(c->config.agents, needs.driver) &&
                       dc_worker_template(c->caches.templates);
}

/* --- With a destination --- */

static void observe_push(const struct dc_ex_subject *subject, unsigned index, const char *ttl,
                         struct dc_ex_observation *ret)
{
    const struct dc_ex_memory *m = &subject->volumes[index].memory;
    const json_t *export = ret->export;
    struct dc_ex_observed *o = &ret->observed;

    o->pushes = dc_ex_destination(export) != NULL;
    if (!o->pushes)
        return;
    o->has_login = m->has_login;
    o->checks = m->checks;
    o->pushed_s = dc_ex_time(dc_ex_transfer(export, index), "completionTime");
    if (o->pushed_s == 0 &&
        !o->outdated) /* what a pod has written meanwhile may be missing there */
        o->pushed_s = m->pushed_s;
    o->of_several = dc_ex_stores_workload(export);
    if (o->of_several) {
        o->needs_folder = !m->has_folder;
        o->missing = json_string_value(
            json_array_get(dc_json_at(export, "status.push.missingVolumes"), 0));
        o->complete_s = dc_ex_time(export, "status.push.completionTime");
        if (o->complete_s == 0)
            o->complete_s = subject->volumes->memory.complete_s;
        o->manifests_due = index == 0 && dc_ex_is_all_stored(export);
    }
    int64_t end_s = o->of_several ? o->complete_s : o->pushed_s;
    o->expires_s = end_s > 0 ? end_s + dc_ex_duration(ttl) : DC_EX_NEVER;
}

void dc_ex_observe(const struct dc_ex_context *context, const struct dc_ex_subject *subject,
                   unsigned index, int64_t now_s, struct dc_ex_observation *ret)
{
    const json_t *export = subject->export;
    const struct dc_ex_volume *volume = &subject->volumes[index];
    const struct dc_ex_memory *memory = &volume->memory;
    struct dc_ex_observed *o = &ret->observed;
    const char *ttl = dc_json_str(export, "spec.ttlDuration");
    const char *secret = dc_json_str(export, "spec.tokenSecretRef");
    int64_t created_ms = 0;

    *ret = (struct dc_ex_observation){
        .export = export, .workload_snapshot = subject->snapshot, .name = volume->name};
    (void)dc_ex_volume_id(export, index, ret->id);
    (void)dc_clock_parse(dc_json_text_or_empty(export, "metadata.creationTimestamp"),
                         &created_ms);
    o->now_s = now_s;
    o->expires_s = created_ms / 1000 + dc_ex_duration(ttl ? ttl : "2h");
    o->has_gateway = context->url != NULL;
    o->makes_token = !secret;
    o->secret = secret ? secret : dc_ex_id(export, ret->secret);
    o->token = subject->secret->token;
    o->token_due = now_s - subject->secret->read_s >= TOKEN_S;
    o->unread = dc_ex_is_of_workload(export) && !subject->snapshot;
    o->failure = memory->failure;
    o->failure_text = memory->failure_text;
    o->retry_s = memory->retry_s;
    observe_claim(context, volume, ret);
    o->unsupported = ret->unsupported;
    o->user = ret->user;
    observe_server(context, memory, index, ret);
    observe_push(subject, index, ttl ? ttl : "2h", ret);
}
