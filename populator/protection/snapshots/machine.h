// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/machine.h - how the file systems of a virtual machine settle before its volumes are taken. Pure.
 *
 * KubeVirt freezes them with the guest agent, and thaws them itself after a time (virtualmachineinstances/freeze).
 */
#pragma once
#include "base/json.h"

/*
 * Add to status how it is done: a hook {"virtualMachineName", "timeoutSeconds"} before and after, or why there is none.
 * instance: the VirtualMachineInstance; NULL: the machine is off. False: out of memory.
 */
bool dc_ws_add_machine(json_t *status, const json_t *machine, const json_t *instance,
                       int64_t timeout_s);

/* Pods without those in which this machine runs: it is not frozen through them. machine NULL: all. NULL: out of memory. */
json_t *dc_ws_pods_beside(const json_t *pods, const json_t *machine);

/* "60s", as KubeVirt reads times. */
json_t *dc_ws_freeze_body(int64_t timeout_s);
