// SPDX-License-Identifier: Apache-2.0
/* base/fit_claim.c - see fit_claim.h. */
#include "base/fit_claim.h"

#include "base/claim_size.h"

bool dc_claim_fit_disk(json_t *claim, int64_t disk)
{
    json_t *requests = dc_json_at(claim, "spec.resources.requests");

    if (!dc_json_text_is(claim, "kind", "PersistentVolumeClaim") || disk <= 0 ||
        (uint64_t)disk <= dc_json_quantity(requests, "storage"))
        return true;
    if (!dc_json_text_is(claim, "spec.volumeMode", "Block"))
        disk = (int64_t)dc_claim_needed_bytes((uint64_t)disk, false);
    return dc_json_put(requests, "storage", json_sprintf("%lld", (long long)disk));
}
