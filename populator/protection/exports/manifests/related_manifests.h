// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests/related_manifests.h - pure functions that turn a workload's related objects
 * into manifests for another cluster.
 *
 * A manifest shares JSON values with its original object.
 */
#pragma once
#include "kube/object.h"

/*
 * Returns true if the Service selects the workload's pods, or is a StatefulSet's governing
 * Service.
 */
bool dc_ex_is_service_of(const json_t *service, const json_t *workload);
/*
 * Returns true if the Service could select the workload's pods once they get more labels at run
 * time, as a database leader does.
 */
bool dc_ex_may_be_service_of(const json_t *service, const json_t *workload);

/*
 * Builds the manifest of a Service, ServiceAccount, ConfigMap or Secret. `kind` is needed
 * because list items lack that field.
 */
json_t *dc_ex_build_object_manifest(enum dc_kube_kind kind, const json_t *object);
/*
 * Returns true for a ServiceAccount token Secret. It is useless in another cluster, and would
 * leak credentials for this one.
 */
bool dc_ex_is_account_token(const json_t *secret);

/*
 * These build the manifests of a scheduled WorkloadSnapshot (suspended) and of its
 * VolumeExport. The schedule is marked as recovered from `backup`.
 */
json_t *dc_ex_build_schedule_manifest(const json_t *schedule, const char *backup);
json_t *dc_ex_build_export_manifest(const json_t *export);
