// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/snapshot_trust.c - draws conclusions from the traits of snapshots. */
#include "runtime/storage/snapshot_trust.h"

#include <stdio.h>

#include "base/volume/volume_content.h"

enum dc_snapshot_trust dc_judge_snapshots(const struct dc_storage_traits *traits)
{
    if (traits->snapshots_restorable == DC_TRAIT_NO ||
        dc_get_best_exactness(traits, true) != DC_EXACT)
        return DC_SNAPSHOT_UNTRUSTED;
    if (traits->snapshots_restorable == DC_TRAIT_YES && traits->snapshots_outlive_volume &&
        traits->exact_restores == DC_EXACT)
        return DC_SNAPSHOT_INDEPENDENT;
    return DC_SNAPSHOT_NEEDS_VOLUME;
}

bool dc_should_read_through_view(const struct dc_storage_traits *traits, bool volume_exists)
{
    return volume_exists && traits->exact_restores != DC_EXACT &&
           traits->read_only_views == DC_TRAIT_YES;
}

enum dc_exactness dc_get_best_exactness(const struct dc_storage_traits *traits,
                                        bool volume_exists)
{
    if (traits->exact_restores != DC_EXACT_WHEN_READ_ONLY)
        return traits->exact_restores;
    return dc_should_read_through_view(traits, volume_exists) ? DC_EXACT : DC_LOSSY;
}

const char *dc_describe_snapshot_loss(const struct dc_storage_traits *traits,
                                      bool volume_exists, char ret[DC_LOSS_TEXT_SIZE])
{
    if (dc_get_best_exactness(traits, volume_exists) == DC_EXACT)
        return NULL;
    (void)snprintf(
        ret, DC_LOSS_TEXT_SIZE, "the storage %s preserve %s" DC_LEFT_OUT_METADATA "%s",
        traits->lost_metadata ? "does not" : "may not",
        traits->lost_metadata ? traits->lost_metadata
                              : "owners, modes, ACLs, extended attributes or hard links",
        traits->exact_restores == DC_EXACT_WHEN_READ_ONLY ? " of a deleted volume" : "");
    return ret;
}
