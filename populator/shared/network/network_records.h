// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/network_records.h - reduces API objects to what decides about a connection.
 *
 * A record has the object's name, namespace, UID and resourceVersion, the "keys" by which it is
 * looked up, and the members below. Addresses are in canonical form. Only TCP ports are kept.
 *
 *   kind            keys                                        members
 *   Pod             ADDRESS, "NODE:HOSTPORT"                    labels, ports, oversized
 *   Service         ADDRESS, "@EXTERNAL-ADDRESS", ":NODEPORT"   ports
 *   EndpointSlice   "NAMESPACE/SERVICE"                         ports, pods, others
 *   Node            ADDRESS                                     cidrs
 *   ServiceCIDR                                                 cidrs
 *   Namespace       NAME                                        labels
 *   NetworkPolicy   NAMESPACE, DC_KEY_RESTRICTS                 spec
 *
 * A pod has no keys if it has ended or uses the host's network. It is "oversized" if its labels
 * or ports were too large to keep. "pods" and "others" are the addresses of endpoints.
 */
#pragma once
#include "kube/list_item_reader.h"
#include "kube/resource.h"

struct dc_runtime_config;

/* The key of every NetworkPolicy except those that Decant installs for its own pods. */
#define DC_KEY_RESTRICTS "*"

/* Returns the reader for one of the kinds above. It borrows `config`. */
struct dc_kube_reader dc_get_record_reader(enum dc_kube_kind kind,
                                           const struct dc_runtime_config *config);
