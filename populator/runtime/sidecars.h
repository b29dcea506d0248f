// SPDX-License-Identifier: Apache-2.0
/* runtime/sidecars.h - our pods in clusters where admission webhooks add containers to them. */
#pragma once
#include "base/text/json.h"

/* Opts a pod out of Istio and Linkerd, unless its metadata decides that. False: out of memory. */
bool dc_opt_out_of_meshes(json_t *metadata);

/* The container of a pod spec that has the port "fills", or else the first. Borrowed. */
json_t *dc_find_worker_container(const json_t *spec);
/* That container's status, or NULL. The kubelet sorts statuses by name. */
const json_t *dc_find_worker_status(const json_t *pod);
