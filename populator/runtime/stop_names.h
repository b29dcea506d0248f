// SPDX-License-Identifier: Apache-2.0
/* runtime/stop_names.h - the names that concern stopping a workload. */
#pragma once
#include "runtime/names.h"

/* On an operation and its Namespace, while the policies of the fence have to apply. */
#define DC_LABEL_STOPPING DC_PREFIX "stopping"
/* On a StatefulSet or ReplicaSet: the name of the operation that keeps its pods away. */
#define DC_ANNOTATION_STOPPED_BY DC_PREFIX "stopped-by"
/* Kubernetes labels the pods of a StatefulSet with the name of their ControllerRevision. */
#define DC_LABEL_REVISION "controller-revision-hash"

/* A condition of snapshots and restores: the pods that were Ready are Ready again. */
#define DC_WORKLOAD_READY "WorkloadReady"
/* Its reason if a snapshot has not stopped the workload, but may have left it frozen. */
#define DC_POST_HOOK_FAILED "PostHookFailed"
/* The reason of that condition while its status is Unknown. */
#define DC_PODS_STARTING "PodsStarting"
/* The reason for which an operation fails between two groups of pods. */
#define DC_REPLICA_NOT_READY "ReplicaNotReady"

/* A condition of Populations, which is present only with one of the following reasons. */
#define DC_PREPARED "Prepared"
/* An exact copy has its volume, has passed all checks, and waits only for its source. */
#define DC_PREPARED_AWAITS_SOURCE "WaitingForSource"
/* The CSI driver reports errors that mean that it is still creating the volume. */
#define DC_PREPARED_AWAITS_DRIVER "DriverWorking"
/* A dry run of the worker pod or its PV and PVC is rejected, or no reader pod can run. */
#define DC_PREPARED_REJECTED "DryRunRejected"
