// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/source_right.h - whether a DataImportCron may have a claim of another namespace as its source.
 *
 * The DataVolume of an image is written by the controller, which may clone everything. So the API server is asked before
 * each about the ServiceAccount of the cron, as CDI does: deploy/cdi/admission.yaml asks only when the cron is created.
 */
#pragma once
#include "base/json.h"

/* Any of these rights is enough, for the claim in its namespace. */
enum dc_ic_right { DC_IC_MAY_CLONE, DC_IC_MAY_RUN_PODS, DC_IC_RIGHTS };

/* The namespace of the source, if nobody has to be asked for it: NULL. Borrowed. */
const char *dc_ic_foreign_namespace(const json_t *cron);
/* The SubjectAccessReview. NULL: out of memory. */
json_t *dc_ic_right_make(const json_t *cron, enum dc_ic_right right);
/* For people: who lacks which right. */
void dc_ic_right_describe(const json_t *cron, char *ret, size_t size);
