// SPDX-License-Identifier: Apache-2.0
/* shared/agent_client/required_features.c - the table of which request needs which feature. */
#include "shared/agent_client/required_features.h"

#include "base/err.h"
#include "base/num.h"
#include "shared/agent_client/request_servers.h"

static const Decant__V1alpha1__StartFillRequest *as_fill(const ProtobufCMessage *request)
{
    return request->descriptor == &decant__v1alpha1__start_fill_request__descriptor
               ? (const void *)request
               : NULL;
}

static bool is_export_or_bucket_call(const ProtobufCMessage *request)
{
    static const ProtobufCMessageDescriptor *const requests[] = {
        &decant__v1alpha1__start_export_request__descriptor,
        &decant__v1alpha1__store_object_request__descriptor,
        &decant__v1alpha1__load_object_request__descriptor,
        &decant__v1alpha1__reserve_folder_request__descriptor,
        &decant__v1alpha1__sync_backups_request__descriptor,
        &decant__v1alpha1__find_backup_request__descriptor,
        &decant__v1alpha1__extend_locks_request__descriptor};

    for (size_t i = 0; i < DC_LEN(requests); i++)
        if (request->descriptor == requests[i])
            return true;
    return false;
}

static bool unpacks_image(const ProtobufCMessage *request)
{
    return as_fill(request) &&
           as_fill(request)->content_type == DECANT__V1ALPHA1__CONTENT_TYPE__FILES &&
           dc_has_registry(request);
}

static bool shrinks_volume(const ProtobufCMessage *request)
{
    return as_fill(request) && as_fill(request)->shrinks;
}

static const struct rule {
    unsigned feature;
    bool (*applies)(const ProtobufCMessage *request);
    const char *ability; /* Completes "the agent cannot". */
} rules[] = {
    {DC_NEEDS(PROTECTION), is_export_or_bucket_call, "export volumes or access backups"},
    {DC_NEEDS(NETWORK_POLICIES), dc_has_policy_namespace, "apply NetworkPolicies"},
    {DC_NEEDS(CLUSTER_POLICY), dc_has_cluster_policy,
     "apply the cluster's address policy and proxy"},
    {DC_NEEDS(IMAGE_MODES), unpacks_image, "keep the file modes of a container image"},
    {DC_NEEDS(SHRINK_CHECK), shrinks_volume, "check that the files fit into a smaller volume"},
};

unsigned dc_find_required_features(const ProtobufCMessage *request)
{
    unsigned required = 0;

    for (const struct rule *r = rules; r < rules + DC_LEN(rules); r++)
        required |= r->applies(request) ? r->feature : 0;
    return required;
}

int dc_check_features(const Decant__V1alpha1__AgentInfo *info, unsigned required,
                      struct dc_err *err)
{
    /* A newer agent may list features that have no bit. */
    for (size_t i = 0; info && i < info->n_features; i++)
        if ((unsigned)info->features[i] < 32)
            required &= ~(1u << info->features[i]);
    for (const struct rule *r = rules; r < rules + DC_LEN(rules); r++)
        if (required & r->feature)
            return dc_with_problem(
                err, NEEDS_WORKER,
                dc_fail(err, DC_INTERNAL, 0,
                        "this agent (version %.32s) cannot %s, so this needs a worker pod from "
                        "the PodTemplate decant-worker",
                        info ? info->version : "0.6.0 or earlier", r->ability));
    return 0;
}
