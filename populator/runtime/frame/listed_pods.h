// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/listed_pods.h - lists a namespace's pods for decisions that must not rely on
 * the cache.
 *
 * Most of a pod describes its containers. A listed pod keeps only the name and the resources of
 * each container, and has no init or ephemeral containers. Its status is complete.
 * dc_get_reader_anchor() works on it as on a cached pod, and spec.readOnlyClaims has the result
 * of dc_list_read_only_claims(), unless that is empty.
 */
#pragma once
#include "kube/list_item_reader.h"
#include "runtime/frame/reconciler.h"

/* Values for dc_kube_request.reader. The second one also skips pods that use no PVC. */
extern const struct dc_kube_reader dc_all_pods, dc_pods_with_claims;

/* Adds a request for all pods of the namespace, as one page. */
void dc_list_pods(struct dc_outcome *out, const char *ns, const struct dc_kube_reader *reader);
/* Returns the pods in the response, or NULL if the request failed or pods are missing. */
const json_t *dc_get_listed_pods(const struct dc_answer *answer);
