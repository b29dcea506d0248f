// SPDX-License-Identifier: Apache-2.0
/* sim/core/invariants.c - the checks that apply to every controller; see enum sim_allowance. */
#include <string.h>

#include "sim/core/core.h"

#define HOT_REQUESTS 100
#define HOT_MS       (10 * SIM_SECOND)
#define IDLE_MS      (10 * SIM_MINUTE)
#define IDLE_REPEATS 2 /* A schedule may become due while the controller is idle. */
#define VOLUMES_NS   "decant-volumes"

static json_t *recent;  /* Maps the target of a request to [start time, count]. */
static json_t *repeats; /* Maps the target of a request to its count while idle, or is NULL. */
static json_t *made;    /* The objects that the controller has created in VOLUMES_NS. */

void sim_invariants_begin(void)
{
    recent = sim_keep(json_object());
    made = sim_keep(json_array());
    repeats = NULL;
}

void sim_violate(enum sim_allowance rule, const char *format, ...)
{
    if (sim_run.scenario->allows & rule)
        return;
    SIM_FORMAT(text, format);
    sim_fail("%s", text);
}

static const char *or_empty(const char *text)
{
    return text ? text : "";
}

const char *sim_describe(const struct sim_request *r)
{
    const char *selector = r->label_selector ? r->label_selector : r->field_selector;

    return sim_text("%s %s%s%s %s%s%s%s%s%s", sim_verb_name(r->verb),
                    sim_kind_info(r->kind)->plural, r->subresource ? "/" : "",
                    or_empty(r->subresource), or_empty(r->ns), r->ns ? "/" : "",
                    or_empty(r->name ? r->name : sim_name(r->body)), selector ? " where " : "",
                    or_empty(selector), r->dry_run ? " (dry run)" : "");
}

static void count_request(const char *key)
{
    const json_t *old = json_object_get(recent, key);
    json_int_t since = json_integer_value(json_array_get(old, 0));
    json_int_t n = json_integer_value(json_array_get(old, 1)) + 1;
    json_int_t earlier_faults = json_integer_value(json_array_get(old, 2));

    if (!old || sim_now() - (uint64_t)since > HOT_MS) {
        since = (json_int_t)sim_now();
        n = 1;
        earlier_faults = sim_run.read_faults;
    }
    /* After a failed read, a controller may repeat all the reads that it sent with it. */
    if (n > HOT_REQUESTS + sim_run.read_faults - earlier_faults)
        sim_violate(SIM_HOT_LOOP, "a hot loop: %s, %d times within 10 s", key, HOT_REQUESTS);
    json_object_set_new(recent, key, json_pack("[III]", since, n, earlier_faults));
}

static void count_repeat(const char *key)
{
    json_int_t n = json_integer_value(json_object_get(repeats, key)) + 1;

    if (n > IDLE_REPEATS)
        sim_violate(SIM_POLLING, "with nothing to do, the controller repeats: %s", key);
    json_object_set_new(repeats, key, json_integer(n));
}

void sim_check_request(const struct sim_request *r, const struct sim_reply *reply, bool changed)
{
    const char *key = sim_describe(r);
    const bool is_eviction = strcmp(or_empty(r->subresource), "eviction") == 0;

    if (r->verb == DC_KUBE_CREATE && !r->name && !sim_name(r->body))
        key = sim_text("%s %s", key, sim_dump(r->body));
    count_request(key);
    const json_t *options = is_eviction ? dc_json_at(r->body, "deleteOptions") : r->body;
    if ((r->verb == DC_KUBE_DELETE || is_eviction) && !r->dry_run &&
        !dc_json_str(options, "preconditions.uid"))
        sim_violate(SIM_BLIND_DELETE, "%s names no UID", key);
    if (!reply)
        return;
    /*
     * Two rejections are expected: a patch whose UID precondition fails, and a finalizer for an
     * object whose deletion the cache has not seen yet.
     */
    const json_t *cause = json_array_get(dc_json_at(reply->body, "details.causes"), 0);
    if ((reply->status == 400 && !r->subresource) ||
        (reply->status == 422 && cause && !r->dry_run &&
         !dc_json_text_is(cause, "field", "metadata.uid") &&
         !dc_json_text_is(cause, "field", "metadata.finalizers")))
        sim_violate(SIM_INVALID, "%s: %s", key, dc_json_str(reply->body, "message"));
    if (repeats && reply->status < 300 && !changed && !r->dry_run && r->verb != DC_KUBE_GET &&
        r->verb != DC_KUBE_CREATE)
        count_repeat(key);
    if (reply->status == 201 && changed && r->kind != DC_KUBE_EVENT &&
        strcmp(or_empty(r->ns), VOLUMES_NS) == 0)
        json_array_append(made, (json_t *)reply->body);
}

void sim_check_idle(void)
{
    sim_note("the controller is left alone");
    sim_run_for(IDLE_MS / 2);
    repeats = sim_keep(json_object());
    sim_run_for(IDLE_MS);
    repeats = NULL;
}

/* --- The end --- */

static bool is_of_scenario(const json_t *ns)
{
    return !strstr(" default kube-system decant-system " VOLUMES_NS " ",
                   sim_text(" %s ", sim_name(ns)));
}

static const json_t *find_leftover(void)
{
    for (size_t i = 0; i < json_array_size(made); i++)
        if (sim_latest(json_array_get(made, i)))
            return sim_latest(json_array_get(made, i));
    sim_each (ns, DC_KUBE_NAMESPACE, NULL) {
        if (!dc_json_is_deleting(ns))
            continue;
        for (int kind = 0; kind < SIM_KINDS; kind++)
            if (sim_next(kind, sim_name(ns), NULL))
                return sim_next(kind, sim_name(ns), NULL);
        return ns;
    }
    return NULL;
}

void sim_check_leftovers(void)
{
    uint64_t end = sim_now() + 2 * SIM_HOUR;

    sim_note("the scenario's namespaces are deleted");
    sim_each (ns, DC_KUBE_NAMESPACE, NULL)
        if (is_of_scenario(ns))
            sim_delete(ns);
    for (uint64_t pause = SIM_SECOND; find_leftover(); pause += pause / 2) {
        sim_require(sim_now() < end,
                    "two hours after the namespaces were deleted, this is left: %s",
                    sim_dump(find_leftover()));
        sim_run_for(pause);
        /* Not every scenario has a kubelet. */
        sim_each (pod, DC_KUBE_POD, NULL)
            if (dc_json_int(pod, "metadata.deletionGracePeriodSeconds") > 0 &&
                pause > 10 * SIM_SECOND)
                sim_delete_by(pod, sim_yaml("{gracePeriodSeconds: 0}"));
    }
}
