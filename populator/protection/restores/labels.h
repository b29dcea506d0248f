// SPDX-License-Identifier: Apache-2.0
/* restores/labels.h - the labels and annotations that a restored object must not keep: others would act on them. Pure. */
#pragma once
#include "base/json.h"

/* Those by which a claim is filled, pruned, or taken for a temporary one. */
void dc_wr_clean_claim(json_t *claim);
/* Of a claim or a workload under a new name: those by which a tool takes it for one that it has created, and prunes it. */
void dc_wr_clean_copy(json_t *object);
