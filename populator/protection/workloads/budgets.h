// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/budgets.h - predicts what PodDisruptionBudgets say to the evictions of the current
 * group, so that no fence stands while an operation waits for them.
 */
#pragma once
#include "workloads/stop.h"

struct dc_budget_verdict {
    /* The name of a budget that allows the evictions only once more pods are Ready, or NULL. */
    const char *awaited;
    /* The evictions would be refused even if all pods were Ready, so the pods are deleted. */
    bool prevent_eviction;
};

struct dc_budget_verdict dc_budgets_judge(const struct dc_stop *stop);
