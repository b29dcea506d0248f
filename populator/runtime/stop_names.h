// SPDX-License-Identifier: Apache-2.0
/* runtime/stop_names.h - the conditions that concern stopping a workload. */
#pragma once

/* A condition of snapshots and restores: the pods that were Ready are Ready again. */
#define DC_WORKLOAD_READY "WorkloadReady"
/* The reason of that condition while its status is Unknown. */
#define DC_PODS_STARTING "PodsStarting"

/* A condition of Populations, which is present only with one of the following reasons. */
#define DC_PREPARED "Prepared"
/* An exact copy has its volume, has passed all checks, and waits only for its source. */
#define DC_PREPARED_AWAITS_SOURCE "WaitingForSource"
/* The CSI driver reports errors that mean that it is still creating the volume. */
#define DC_PREPARED_AWAITS_DRIVER "DriverWorking"
/* A dry run of the worker pod or its PV and PVC is rejected, or no reader pod can run. */
#define DC_PREPARED_REJECTED "DryRunRejected"
