// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/pod_revision.c - follows Kubernetes v1.36: getPatch() in
 * pkg/controller/statefulset, and pkg/controller/deployment.
 */
#include "workloads/pod_revision.h"

#include <stdlib.h>

#include "base/text/text_list.h"
#include "kube/object.h"
#include "runtime/condition.h"
#include "runtime/stop_names.h"
#include "workloads/workload.h"

static const char *get_revision_name(const json_t *workload, const json_t *pod)
{
    if (!dc_workload_pod_is_replica(pod, workload))
        return NULL;
    return dc_json_text_is(workload, "kind", "StatefulSet")
               ? dc_json_label(pod, DC_LABEL_REVISION)
               : dc_json_str(dc_find_owner(pod, "ReplicaSet"), "name");
}

enum dc_kube_kind dc_workload_get_revision_kind(const json_t *workload)
{
    return dc_json_text_is(workload, "kind", "Deployment") ? DC_KUBE_REPLICASET
                                                           : DC_KUBE_REVISION;
}

json_t *dc_workload_list_revisions(const json_t *workload, const json_t *pods)
{
    json_t *names = json_array();
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod) {
        const char *name = get_revision_name(workload, pod);

        if (name && dc_kube_is_name(name) && !dc_json_strings_contain(names, name))
            (void)json_array_append_new(names, json_string(name));
    }
    return names;
}

static int64_t get_number(const json_t *revision)
{
    const char *text = dc_json_annotation(revision, "deployment.kubernetes.io/revision");

    return text ? strtoll(text, NULL, 10) : dc_json_int(revision, "revision");
}

/* A rollback gives an old revision the highest number, so that only breaks ties. */
static bool is_older(const json_t *revision, const json_t *other)
{
    const int order = dc_json_compare_creation(revision, other);

    return order != 0 ? order < 0 : get_number(revision) < get_number(other);
}

static const json_t *get_template(const json_t *revision)
{
    const json_t *patch = json_object_get(revision, "data");

    return dc_json_at(patch ? patch : revision, "spec.template");
}

/* A ControllerRevision lacks the defaults that the API server has introduced since. */
static bool is_up_to_date(const json_t *set, const json_t *revision)
{
    return dc_json_text_is(set, "status.updateRevision", dc_name(revision)) &&
           dc_describes_generation(json_object_get(set, "status"), set);
}

static json_t *copy_template(const json_t *workload, const json_t *revision)
{
    if (!revision || is_up_to_date(workload, revision))
        return json_incref(dc_json_at(workload, "spec.template"));
    json_t *template = json_deep_copy(get_template(revision));

    (void)json_object_del(template, "$patch"); /* Either may be absent. */
    (void)json_object_del(dc_json_at(template, "metadata.labels"), "pod-template-hash");
    return template;
}

void dc_workload_find_running_revision(const json_t *workload, const json_t *pods,
                                       const json_t *revisions, struct dc_running_revision *ret)
{
    dc_autojson json_t *names = dc_workload_list_revisions(workload, pods);
    const json_t *oldest = NULL, *each;
    size_t i;

    json_array_foreach (names, i, each) {
        const char *name = json_string_value(each);
        const json_t *revision = json_is_array(revisions)
                                     ? dc_json_find(revisions, "metadata.name", name)
                                     : json_object_get(revisions, name);

        if (get_template(revision) && dc_is_owned_by(revision, workload) &&
            (!oldest || is_older(revision, oldest)))
            oldest = revision;
    }
    *ret = (struct dc_running_revision){.template = copy_template(workload, oldest),
                                        .name = dc_json_str(oldest, "metadata.name"),
                                        .is_mixed = oldest && json_array_size(names) > 1};
}
