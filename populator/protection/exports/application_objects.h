// SPDX-License-Identifier: Apache-2.0
/*
 * exports/application_objects.h - what a workload needs beside its volumes, as another cluster needs it. Pure.
 *
 * Definitions share values with the object that they are of. NULL: out of memory.
 */
#pragma once
#include "kube/object.h"

/* Whether the Service leads to the pods of this workload, or gives them their names. */
bool dc_ex_is_service_of(const json_t *service, const json_t *workload);
/* Whether it would, if the pods got further labels while they run, as the leader of a database does. */
bool dc_ex_may_be_service_of(const json_t *service, const json_t *workload);

/* Of a Service, ServiceAccount, ConfigMap or Secret. Items of a list do not say which they are. */
json_t *dc_ex_object_define(enum dc_kube_kind kind, const json_t *object);
/* Whether the cluster has issued the Secret to a ServiceAccount: elsewhere it is of no use, and here it is a login. */
bool dc_ex_is_account_token(const json_t *secret);

/* The WorkloadSnapshot with a schedule, suspended; and the VolumeExport that follows it. */
json_t *dc_ex_schedule_define(const json_t *schedule);
json_t *dc_ex_export_define(const json_t *export);
