// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/sidecars.h - copes with admission webhooks that inject sidecars into Decant's pods.
 */
#pragma once
#include "base/text/json.h"

/* Opt a pod out of Istio and Linkerd injection, unless its metadata configures that. */
void dc_opt_out_of_meshes(json_t *metadata);

/* Return the borrowed container that has a port named "fills", or else the first one. */
json_t *dc_find_worker_container(const json_t *spec);
/*
 * Return the worker container's status, or NULL. It is looked up by name, because kubelet sorts
 * the statuses.
 */
const json_t *dc_find_worker_status(const json_t *pod);
