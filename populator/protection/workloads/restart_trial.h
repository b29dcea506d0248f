// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/restart_trial.h - tests that the pods of a snapshot or move can be created again,
 * right before each stop (I25). It sends one pod of each template as a dry run, and gets the
 * Secrets and ConfigMaps that the pod requires.
 */
#pragma once
#include "workloads/stop_checks.h"

/* The view->step of the trial's requests. */
#define DC_RESTART_TRIAL_STEP 101

/* In-memory state, which starts zeroed. */
struct dc_restart_trial {
    bool has_passed;
    /* Why a pod would not come back, or "". */
    char refusal[DC_STOP_TEXT_SIZE];
};

/* Call this at the start of every reconcile. It ignores the responses of other steps. */
void dc_restart_trial_record(const struct dc_view *v, struct dc_restart_trial *trial);
/* Changes the verdict to a refusal if the trial has failed. */
void dc_restart_trial_judge(const struct dc_restart_trial *trial, struct dc_stop_verdict *ret);
/*
 * Call this with each plan that is based on stop->pods. If the plan begins a stop, and is not
 * the first one after a successful trial, this adds the trial's requests to `out` and returns
 * false. The plan must then be discarded.
 */
bool dc_restart_trial_permits(const struct dc_stop *stop, bool begins_stop,
                              struct dc_restart_trial *trial, struct dc_outcome *out);
