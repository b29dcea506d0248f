// SPDX-License-Identifier: Apache-2.0
/* node/service/info.c - GetInfo: the agent's node, version and features. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/program/built_features.h"
#include "node/service/service.h"
#include "rpc/msg.h"

#define FEATURE(name) DECANT__V1ALPHA1__AGENT_FEATURE__FEATURE_##name

static int list_features(Decant__V1alpha1__AgentInfo *info, struct dc_err *err)
{
    static const Decant__V1alpha1__AgentFeature of_every_build[] = {
        FEATURE(NETWORK_POLICIES), FEATURE(CLUSTER_POLICY), FEATURE(IMAGE_MODES),
        FEATURE(SHRINK_CHECK)};

    info->features = calloc(DC_LEN(of_every_build) + 1, sizeof *info->features);
    if (!info->features)
        return dc_fail(err, DC_NO_MEMORY, 0, "features of the agent");
    memcpy(info->features, of_every_build, sizeof of_every_build);
    info->n_features = DC_LEN(of_every_build);
    if (dc_is_feature_built(DC_FEATURE_PROTECTION))
        info->features[info->n_features++] = FEATURE(PROTECTION);
    return 0;
}

int dc_node_get_info(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                     ProtobufCMessage *reply, struct dc_err *err)
{
    const struct dc_agent *agent = service;
    Decant__V1alpha1__AgentInfo *info = (Decant__V1alpha1__AgentInfo *)reply;

    (void)call, (void)msg;
    if (dc_msg_text(&info->node, agent->node_name, err) != 0 ||
        dc_msg_text(&info->version, DECANT_VERSION, err) != 0)
        return -1;
    return list_features(info, err);
}
