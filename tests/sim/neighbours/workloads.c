// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/workloads.c - runs the controllers of workloads and PodDisruptionBudgets, with
 * admission and the backoff of their work queues. minReadySeconds is not simulated.
 */
#include "sim/neighbours/workloads.h"

#include <stdlib.h>

#include "base/num.h"
#include "runtime/read_lock_names.h"
#include "runtime/stop_names.h"
#include "sim/core/core.h"

/* DefaultTypedControllerRateLimiter() in client-go, util/workqueue. */
#define BACKOFF_MIN_MS UINT64_C(5)
#define BACKOFF_MAX_MS (1000 * SIM_SECOND)

static struct {
    bool has_changes;
    /* Maps the UID of a workload whose last sync has failed to {delay, due}, in ms. */
    json_t *backoffs;
} world;

/* --- Admission --- */

static bool has_read_lock(void)
{
    sim_each (volume, DC_KUBE_PV, NULL)
        if (dc_json_label(volume, DC_LABEL_READ_BY))
            return true;
    return false;
}

/* The API server generates the name before it evaluates validating policies. */
static const json_t *add_generated_name(const json_t *object)
{
    const char *prefix = dc_json_str(object, "metadata.generateName");

    if (!prefix)
        return object;
    json_t *named = sim_keep(json_deep_copy(object));

    sim_put(named, "metadata.name", json_sprintf("%sxxxxx", prefix));
    return named;
}

static bool is_denied(const json_t *object, const json_t *old)
{
    const json_t *either = object ? object : old;
    const struct sim_request request = {.user = "neighbour",
                                        .verb = object ? DC_KUBE_CREATE : DC_KUBE_DELETE,
                                        .kind = sim_kind(either),
                                        .ns = sim_namespace(either)};

    return sim_admit(&request, object, old) != NULL;
}

const json_t *sim_try_create(const json_t *object)
{
    const json_t *ns = sim_get(DC_KUBE_NAMESPACE, NULL, sim_namespace(object));

    /* Only stops and read locks deny these objects, and evaluating policies is slow. */
    if (dc_json_is_deleting(ns) || ((dc_json_label(ns, DC_LABEL_STOPPING) || has_read_lock()) &&
                                    is_denied(add_generated_name(object), NULL)))
        return NULL;
    return sim_create_json(object);
}

bool sim_try_delete(const json_t *object)
{
    object = sim_latest(object);
    if (object && is_denied(NULL, object))
        return false;
    sim_delete(object);
    return true;
}

/* --- Objects --- */

const json_t *sim_find_controller(const json_t *object)
{
    const json_t *reference;
    size_t i;

    json_array_foreach (dc_json_at(object, SIM_OWNERS), i, reference)
        if (dc_json_bool(reference, "controller"))
            return reference;
    return NULL;
}

json_t *sim_make_pod(const json_t *owner, const json_t *template)
{
    json_t *pod = sim_keep(json_deep_copy(template));

    sim_put(pod, "$patch", NULL);
    sim_put(pod, "kind", json_string("Pod"));
    sim_put(pod, "metadata.namespace", json_string(sim_namespace(owner)));
    sim_put(pod, SIM_OWNERS, json_incref(sim_yaml("[%s]", sim_owner_reference(owner))));
    return pod;
}

/* FNV-1a, in letters so that YAML cannot take it for a number. */
const char *sim_hash_template(const json_t *template)
{
    dc_autofree char *text = json_dumps(template, JSON_COMPACT | JSON_SORT_KEYS);
    uint32_t hash = 2166136261u;
    char letters[9] = "";

    for (const char *c = text; *c; c++)
        hash = (hash ^ (unsigned char)*c) * 16777619u;
    for (size_t i = 0; i < 8; i++, hash >>= 4)
        letters[i] = "bcdfghjklmnpqrst"[hash & 15];
    return sim_text("%s", letters);
}

void sim_report_status(const json_t *object, json_t *status)
{
    if (json_equal(status, json_object_get(object, "status"))) {
        json_decref(status);
        return;
    }
    const struct sim_reply reply = sim_send(
        &(struct sim_request){.verb = DC_KUBE_JSON_PATCH,
                              .kind = sim_kind(object),
                              .ns = sim_namespace(object),
                              .name = sim_name(object),
                              .subresource = "status",
                              .body = sim_keep(json_pack("[{ss ss so}]", "op", "add", "path",
                                                         "/status", "value", status))});

    sim_require(reply.status == 200, "%s", sim_dump(reply.body));
}

int64_t sim_resolve_percentage(const json_t *value, int64_t total, bool rounds_up)
{
    if (json_is_integer(value))
        return json_integer_value(value);
    return (strtoll(json_string_value(value), NULL, 10) * total + (rounds_up ? 99 : 0)) / 100;
}

/*
 * --- The work queues ---
 *
 * A workload whose sync has failed is retried after a delay that doubles. Only a change of the
 * workload or of one of its pods ends that delay early. See processNextWorkItem() and the event
 * handlers in pkg/controller/{statefulset,replicaset}.
 */

static void retry_later(void *arg)
{
    (void)arg;
    world.has_changes = true;
    sim_wake(&sim_workloads, 0);
}

static void sync_with_backoff(const json_t *workload, bool (*sync)(const json_t *workload))
{
    const json_t *backoff = json_object_get(world.backoffs, sim_uid(workload));
    const uint64_t version = sim_version(), last_ms = (uint64_t)dc_json_int(backoff, "delay");

    if ((uint64_t)dc_json_int(backoff, "due") > sim_now())
        return;
    if (sync(workload)) {
        json_object_del(world.backoffs, sim_uid(workload));
        return;
    }
    const uint64_t delay_ms = DC_MIN(DC_MAX(2 * last_ms, BACKOFF_MIN_MS), BACKOFF_MAX_MS);
    /* The controller sees its own writes as changes. */
    const uint64_t due = sim_version() == version ? sim_now() + delay_ms : 0;

    sim_note("workloads: the sync of %s has failed", sim_name(workload));
    json_object_set_new(
        world.backoffs, sim_uid(workload),
        json_pack("{sI sI}", "delay", (json_int_t)delay_ms, "due", (json_int_t)due));
    sim_after(delay_ms, retry_later, NULL);
}

static void note_change(const struct sim_change *change)
{
    const json_t *object = change->after ? change->after : change->before;
    const int kind = change->kind;

    world.has_changes |= !change->after || kind == DC_KUBE_POD || kind == DC_KUBE_PVC ||
                         kind == DC_KUBE_STATEFULSET || kind == DC_KUBE_DEPLOYMENT ||
                         kind == DC_KUBE_REPLICASET || kind == DC_KUBE_BUDGET;
    if (json_object_size(world.backoffs) == 0)
        return;
    const char *uid =
        kind == DC_KUBE_POD ? dc_json_str(sim_find_controller(object), "uid") : sim_uid(object);

    json_object_del(json_object_get(world.backoffs, uid), "due");
}

static void sync_workloads(void)
{
    /* A budget also changes when an eviction expires. */
    sim_each (budget, DC_KUBE_BUDGET, NULL)
        sim_sync_budget(budget);
    if (!world.has_changes)
        return;
    world.has_changes = false;
    sim_each (deployment, DC_KUBE_DEPLOYMENT, NULL)
        sim_sync_deployment(deployment);
    sim_each (set, DC_KUBE_REPLICASET, NULL)
        sync_with_backoff(set, sim_sync_replica_set);
    sim_each (set, DC_KUBE_STATEFULSET, NULL)
        sync_with_backoff(set, sim_sync_stateful_set);
}

static void begin_run(void)
{
    world.has_changes = true;
    world.backoffs = sim_keep(json_object());
}

const struct sim_neighbour sim_workloads = {
    .name = "workloads", .act = sync_workloads, .changed = note_change, .begin = begin_run};
