// SPDX-License-Identifier: Apache-2.0
/* workloads/groups.c - two PVCs are in one group if a chain of pods connects them. */
#include "workloads/groups.h"

#include "base/num.h"
#include "base/text/text_list.h"
#include "workloads/read_only_users.h"
#include "workloads/run_state.h"
#include "workloads/stop.h"
#include "workloads/workload.h"

int64_t dc_group_get_current(const json_t *status)
{
    return dc_json_int(dc_stop_get_section(status), "group");
}

int64_t dc_group_count(const json_t *status)
{
    const json_t *volume;
    int64_t last = 0;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        last = DC_MAX(last, dc_json_int(volume, "group"));
    return last + 1;
}

enum dc_group_turn dc_group_get_turn(const json_t *status, const json_t *volume)
{
    const int64_t group = dc_json_int(volume, "group"), current = dc_group_get_current(status);

    if (group < current)
        return DC_GROUP_DONE;
    return group == current ? DC_GROUP_CURRENT : DC_GROUP_LATER;
}

void dc_group_advance(json_t *status)
{
    (void)dc_json_put(dc_stop_get_section(status), "group",
                      json_integer(dc_group_get_current(status) + 1));
}

/* --- Assigning the groups --- */

struct partition {
    const json_t *volumes;
    /* For each volume, 0 if it is unused, or else 1 + the index of its group's first volume. */
    size_t sets[DC_WORKLOAD_VOLUMES];
};

/* Returns the merged set. */
static size_t merge_sets(struct partition *p, size_t one, size_t other)
{
    const size_t kept = DC_MIN(one, other), dropped = DC_MAX(one, other);
    const json_t *volume;
    size_t i;

    json_array_foreach (p->volumes, i, volume)
        if (p->sets[i] == dropped)
            p->sets[i] = kept;
    return kept;
}

/* Puts the volumes with these PVC names into one set. */
static void join_claims(struct partition *p, const json_t *names)
{
    const json_t *volume;
    size_t joined = 0, i;

    json_array_foreach (p->volumes, i, volume) {
        if (!dc_json_strings_contain(names, dc_json_str(volume, "claimName")))
            continue;
        if (p->sets[i] == 0)
            p->sets[i] = i + 1;
        joined = joined ? merge_sets(p, joined, p->sets[i]) : p->sets[i];
    }
}

/* `user` is a pod, or a workload that stands for one pod. */
static void join_claims_of(struct partition *p, const char *kind, const json_t *user)
{
    dc_autojson json_t *source = json_pack("{ss}", "kind", kind);
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};

    dc_workload_find_volumes(source, user, NULL, &used);
    dc_stop_remove_tolerated_claims(p->volumes, user, used.claims);
    join_claims(p, used.claims);
}

static void join_replicas(struct partition *p, const json_t *workload)
{
    const int64_t start = dc_json_int(workload, "spec.ordinals.start");
    /* Without volumeClaimTemplates, all replicas use the same PVCs. */
    const int64_t n =
        DC_MIN(dc_workload_count_replicas(workload),
               dc_json_at(workload, "spec.volumeClaimTemplates") ? DC_WORKLOAD_VOLUMES : 1);

    for (int64_t i = 0; i < n; i++) {
        json_t *spec = json_pack("{si s{sI} sO* sO*}", "replicas", 1, "ordinals", "start",
                                 (json_int_t)start + i, "template",
                                 dc_json_at(workload, "spec.template"), "volumeClaimTemplates",
                                 dc_json_at(workload, "spec.volumeClaimTemplates"));
        dc_autojson json_t *replica =
            json_pack("{s{ss} so}", "metadata", "name", dc_name(workload), "spec", spec);

        join_claims_of(p, dc_json_text_or_empty(workload, "kind"), replica);
    }
}

/* Gives the volumes of a set the next number, unless the set is empty. */
static void number_set(const struct partition *p, size_t set, json_int_t *next)
{
    const json_int_t group = *next;
    json_t *volume;
    size_t i;

    json_array_foreach (p->volumes, i, volume) {
        if (p->sets[i] != set)
            continue;
        *next = group + 1;
        if (group > 0)
            (void)dc_json_put(volume, "group", json_integer(group));
    }
}

void dc_group_assign(json_t *status, const json_t *workloads, const json_t *pods)
{
    struct partition p = {.volumes = json_object_get(status, "volumes")};
    const json_t *each;
    json_int_t next = 0;
    size_t i;

    /* An operation waits for a Job, which must not make it stop all replicas at once. */
    json_array_foreach (pods, i, each)
        if (dc_workload_find_replacing_controller(each))
            join_claims_of(&p, "Pod", each);
    json_array_foreach (workloads, i, each) {
        /* All PVCs of a VM, including its state, stop together. */
        if (dc_workload_is_vm(each))
            return;
        join_replicas(&p, each);
    }
    number_set(&p, 0, &next);
    for (size_t set = json_array_size(p.volumes); set > 0; set--)
        number_set(&p, set, &next);
}
