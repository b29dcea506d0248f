// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/exact_verdict.c - decides whether a copy of files fits, and whether it is exact.
 */
#include "node/clone/exact_verdict.h"

#include "base/err.h"
#include "base/num.h"

/*
 * A large copy leaves this part of a shared disk free. By default, kubelet evicts pods when
 * nodefs.available falls below it.
 */
#define RESERVE_PERCENT 10

/*
 * With local-path or NFS, volumes share a file system. It is then much larger than the PVC, or
 * contains more than the metadata of an empty file system.
 */
static bool is_shared_disk(const struct dc_copy_space *space)
{
    return space->total > space->requested + DC_GIB ||
           space->total > space->free + space->total / 10 + DC_GIB;
}

/* A small copy must remain possible on a disk that is already fuller than the reserve. */
static uint64_t get_reserve(const struct dc_copy_space *space)
{
    return DC_MIN(space->total / 100 * RESERVE_PERCENT, space->available / 2);
}

static uint64_t get_usable_bytes(const struct dc_copy_space *space)
{
    return is_shared_disk(space) ? space->available - get_reserve(space) : space->free;
}

/* The size of a copy is an estimate, so it may use a quarter of the reserve. */
uint64_t dc_get_min_available_bytes(const struct dc_copy_space *space)
{
    return is_shared_disk(space) ? get_reserve(space) / 4 * 3 : 0;
}

/* A guest expects to fill its disk, so a volume must not shrink below that. */
static int judge_disk_image(const struct dc_copy_space *space, struct dc_err *err)
{
    const bool has_own_disk = space->total > 0 && !is_shared_disk(space);
    const uint64_t room =
        has_own_disk ? DC_MIN(space->requested, space->free) : space->requested;
    char holes[DC_SIZE_TEXT], left[DC_SIZE_TEXT];

    if (!space->shrinks || space->needed > room || space->disk_holes <= room - space->needed)
        return 0;
    return dc_fail(
        err, DC_NO_SPACE, 0,
        "a VM can write another %s to its disk.img, but the smaller volume would have "
        "%s left",
        dc_size_text(space->disk_holes, holes), dc_size_text(room - space->needed, left));
}

int dc_judge_copy_space(const struct dc_copy_space *space, struct dc_err *err)
{
    char needed[DC_SIZE_TEXT], available[DC_SIZE_TEXT];

    /*
     * Enforce the requested size only if the new PVC is smaller. On storage without quotas, the
     * source may hold more than its PVC requests, and its copy is allowed to do the same.
     */
    if (space->shrinks && space->needed > space->requested)
        return dc_fail(err, DC_NO_SPACE, 0, "the files need %s, but the PVC requests %s",
                       dc_size_text(space->needed, needed),
                       dc_size_text(space->requested, available));
    if (judge_disk_image(space, err) != 0)
        return -1;
    if (space->total == 0 || space->needed <= get_usable_bytes(space))
        return 0;
    (void)dc_fail(err, DC_NO_SPACE, 0, "the files need %s, but the %s has room for %s",
                  dc_size_text(space->needed, needed),
                  is_shared_disk(space) ? "disk that the new volume shares with others"
                                        : "new volume",
                  dc_size_text(get_usable_bytes(space), available));
    return is_shared_disk(space) ? dc_err_set_remedy(err, DC_REMEDY_STORAGE) : -1;
}

static bool is_aspect_different(const struct dc_tree_summary *a,
                                const struct dc_tree_summary *b, enum dc_tree_aspect aspect)
{
    return !dc_sum_same(&a->sums[aspect], &b->sums[aspect]);
}

int dc_judge_exact_copy(const struct dc_tree_summary *before,
                        const struct dc_tree_summary *source,
                        const struct dc_tree_summary *copy, const char *left_out,
                        struct dc_err *err)
{
    static const char *const names[DC_TREE_ASPECTS] = {
        [DC_TREE_CONTENTS] = "names or contents",
        [DC_TREE_OWNERS] = "owners",
        [DC_TREE_MODES] = "permissions",
        [DC_TREE_TIMES] = "modification times",
        [DC_TREE_LINKS] = "hard links",
        [DC_TREE_ATTRIBUTES] = "ACLs or extended attributes"};

    /* Even an empty tree has a root directory. */
    if (source->entries == 0)
        return dc_fail(err, DC_INTERNAL, 0, "the source volume was not read for comparison");
    if (is_aspect_different(before, source, DC_TREE_TIMES))
        return dc_fail(err, DC_CHANGED, 0,
                       "the source volume was modified while it was copied; stop the program "
                       "that writes to it");
    if (left_out[0])
        return dc_fail(err, DC_UNSUPPORTED, 0, "the copy is not exact: %s", left_out);
    for (enum dc_tree_aspect aspect = 0; aspect < DC_TREE_ASPECTS; aspect++)
        if (is_aspect_different(source, copy, aspect))
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the copy is not exact: the %s of its files differ from the source",
                           names[aspect]);
    return 0;
}
