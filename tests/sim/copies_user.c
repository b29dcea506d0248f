// SPDX-License-Identifier: Apache-2.0
/* sim/copies_user.c - the pods and requests of a user during a stop. */
#include "sim/copies_user.h"

const json_t *make_pod(const char *claim)
{
    return sim_yaml("{apiVersion: v1, kind: Pod, metadata: {namespace: " NS
                    ", name: job}, spec: {containers: [{name: c, image: none}], volumes: "
                    "[{name: v, persistentVolumeClaim: {claimName: %s}}]}}",
                    claim);
}

bool is_admitted(struct sim_request request)
{
    if (!sim_get(SIM_ROLE, NS, "user"))
        sim_create("{kind: Role, metadata: {namespace: " NS
                   ", name: user}, rules: [{apiGroups: ['', apps, protection.decant.dev], "
                   "resources: [pods, statefulsets, workloadsnapshots, "
                   "persistentvolumeclaims], verbs: [get, create, patch]}]}\n---\n"
                   "{kind: RoleBinding, metadata: {namespace: " NS
                   ", name: user}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, "
                   "name: user}, subjects: [{kind: User, name: user}]}");
    request.user = "user";
    request.ns = NS;
    return sim_send(&request).status < 300;
}

bool may_create(const json_t *object)
{
    return is_admitted((struct sim_request){
        .verb = DC_KUBE_CREATE, .kind = sim_kind(object), .body = object, .dry_run = true});
}

const json_t *make_reader(const char *claim)
{
    json_t *pod = sim_keep(json_deep_copy(make_pod(claim)));
    const json_t *volume = json_array_get(dc_json_at(pod, "spec.volumes"), 0);

    (void)dc_json_put(json_object_get(volume, "persistentVolumeClaim"), "readOnly",
                      json_true());
    return pod;
}
