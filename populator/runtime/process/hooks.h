// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/hooks.h - the steps that decant-controller runs for the Helm chart's hooks,
 * before it joins the leader election: --update-crds, and the checks of --release-claims.
 */
#pragma once
#include "runtime/process/settings.h"

/*
 * Run the steps that the options ask for, if any, on `loop`. *ret_continues tells whether the
 * process goes on to run its controllers. Where another installation serves the cluster, a hook
 * succeeds without changing anything.
 */
int dc_run_hook_steps(const struct dc_settings *s, struct dc_loop *loop, struct dc_kube *kube,
                      bool *ret_continues, struct dc_err *err);
