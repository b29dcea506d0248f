// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/required_features.h - the rule for agents of other versions and builds: a
 * request goes to an agent only if the agent lists every feature that the request needs.
 * Otherwise a worker pod does the work.
 */
#pragma once
#include "decant/err.h"
#include "proto/decant.pb-c.h"

/* A set of features is a combination of these bits. */
#define DC_NEEDS(feature) (1u << DECANT__V1ALPHA1__AGENT_FEATURE__FEATURE_##feature)

unsigned dc_find_required_features(const ProtobufCMessage *request);

/*
 * Fails with DC_PROBLEM_NEEDS_WORKER if the agent lacks one of the features. `info` is NULL for
 * an agent without GetInfo, which has none.
 */
int dc_check_features(const Decant__V1alpha1__AgentInfo *info, unsigned required,
                      struct dc_err *err);
