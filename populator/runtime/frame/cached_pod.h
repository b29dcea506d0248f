// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/cached_pod.h - the fields of pods that are cached. Few are kept, because users
 * can create many large pods.
 *
 *     a worker pod in Decant's namespaces     everything
 *     any other pod there                     its node, phase and PVCs
 *     an agent, also in a CSI driver's pod    those, plus its address and readiness
 *     a reader pod                            those, plus its status and how it was created
 *     a user's pod with PVCs                  its node, phase and PVCs
 *     any other pod                           nothing
 *
 * Each cached pod gets spec.claims, the names of its PVCs, and spec.written, those that it can
 * write to. Users' pods can be found by name and through dc_pods_by_claim. They are in no other
 * index, and are not reconciled.
 */
#pragma once
#include "kube/list_item_reader.h"
#include "runtime/frame/caches.h"

/*
 * Replaces the PVC names of a pod that has too many to cache. That pod counts as writing to
 * every PVC in its namespace.
 */
#define DC_ANY_CLAIM "*"

/* Indexes pods by namespace and PVC name, or DC_ANY_CLAIM. */
extern const struct dc_index dc_pods_by_claim;

/*
 * The struct dc_kube_reader callback for pods. `arg` is a struct dc_runtime_config, or NULL to
 * treat all namespaces as Decant's.
 */
int dc_read_pod(const void *arg, struct dc_json_span text, json_t **ret, struct dc_err *err);
/*
 * Returns a new array of the PVCs that a pod or pod template uses, but cannot write to. An
 * ephemeral volume needs the pod's name. The array is empty if the text is incomplete.
 */
json_t *dc_list_read_only_claims(struct dc_json_span pod);
/* Whether a result of dc_read_pod() is a worker pod, which is cached in full. */
bool dc_is_whole_pod(const json_t *pod);
/*
 * Returns the UID of the anchor that a result of dc_read_pod() reads for, or NULL if it is not
 * a reader pod. A pod that can write to a PVC is never one, whatever its name and labels.
 */
const char *dc_get_reader_anchor(const json_t *pod);
