// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/plan.h - what clients of CDI wait for, on a claim that takes an upload, or names in annotations what is imported or
 * cloned. Pure functions.
 *
 *     no source of the claim's own -> create it -> the agent waits for data -> pod.ready is true, pod.phase is Running
 *         -> the claim is bound -> pod.phase is Succeeded; Failed if that volume was not filled
 *
 * There is no pod: CDI has one for each claim, and its clients look for the pod's state in these annotations.
 */
#pragma once
#include <stdbool.h>

#include "base/json.h"
#include "kube/resource.h"
#include "runtime/claim_data.h"

enum dc_ut_action {
    DC_UT_REST,
    DC_UT_CREATE_SOURCE,
    DC_UT_ANNOTATE,
};

struct dc_ut_plan {
    enum dc_ut_action action;
    const char *ready, *phase; /* ANNOTATE; static */
};

/* The name of the Upload, Import or Clone that the claim names, and its kind; NULL: it is none that is created here. Borrowed. */
const char *dc_ut_source_name(const json_t *claim, enum dc_kube_kind *kind);
/* source: the object of that name, or NULL. */
void dc_ut_plan_next(const json_t *claim, const json_t *source, enum dc_claim_data data,
                     struct dc_ut_plan *ret);

/* What the plan asks for. NULL: out of memory. */
json_t *dc_ut_source_make(const json_t *claim);
json_t *dc_ut_annotations_make(const json_t *claim, const struct dc_ut_plan *plan);
