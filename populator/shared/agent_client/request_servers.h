// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/request_servers.h - reads and sets the policies of the servers in a
 * request: each HttpSource and RegistrySource, wherever it is in the message.
 *
 * The functions that change a request need one that owns its memory, as from dc_msg_copy().
 */
#pragma once
#include <protobuf-c/protobuf-c.h>

#include "runtime/process/runtime.h"

bool dc_has_policy_namespace(const ProtobufCMessage *request);
void dc_clear_policy_namespaces(ProtobufCMessage *request);

bool dc_has_cluster_policy(const ProtobufCMessage *request);
/* Does nothing if the policy is empty. */
void dc_add_cluster_policy(ProtobufCMessage *request, const struct dc_bundle_policy *policy);

bool dc_has_registry(const ProtobufCMessage *request);
