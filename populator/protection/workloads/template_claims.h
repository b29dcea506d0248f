// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/template_claims.h - the PVCs that a StatefulSet creates from a volumeClaimTemplate.
 */
#pragma once
#include "base/text/json.h"

/*
 * Returns a new array of the names of the template's PVCs: those of the current replicas, and
 * any others among `claims`, which may be NULL.
 */
json_t *dc_workload_list_template_claims(const json_t *set, const json_t *template,
                                         const json_t *claims);
