// SPDX-License-Identifier: Apache-2.0
/* test_profiles_view_protection.c - how the source volume of a read-only view is kept. */
#include "base/num.h"
#include "lib/test.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/view_protection.h"

/* How a row differs from a Bound PV with the policy Delete and a view. */
enum {
    NO_VOLUME = 1 << 0,
    STATIC = 1 << 1,
    RETAINED = 1 << 2,
    KEPT = 1 << 3,
    KEPT_OTHERWISE = 1 << 4,
    RELEASED = 1 << 5,
    NO_CLAIM = 1 << 6,
    FINALIZER = 1 << 7,
    DELETING = 1 << 8,
    NO_VIEWS = 1 << 9,
    UNINSTALLING = 1 << 10,
};

static json_t *make_volume(unsigned flags)
{
    const char *reason = flags & KEPT             ? "HasViews"
                         : flags & KEPT_OTHERWISE ? "HasSnapshots"
                                                  : NULL;

    if (flags & NO_VOLUME)
        return NULL;
    return json_pack("{s{s{ss* ss*}} s{ss} s{ss}}", "metadata", "annotations",
                     DC_ANNOTATION_PROVISIONED_BY, flags & STATIC ? NULL : "driver",
                     DC_ANNOTATION_KEPT, reason, "spec", "persistentVolumeReclaimPolicy",
                     reason || flags & RETAINED ? "Retain" : "Delete", "status", "phase",
                     flags & RELEASED ? "Released" : "Bound");
}

static json_t *make_claim(unsigned flags)
{
    if (flags & NO_CLAIM)
        return NULL;
    return json_pack("{s{s[s*] ss*}}", "metadata", "finalizers",
                     flags & FINALIZER ? DC_VIEW_SOURCE_FINALIZER : NULL, "deletionTimestamp",
                     flags & DELETING ? "2026-01-05T00:00:00Z" : NULL);
}

#define ROW(flags, state, step)                             \
    {                                                       \
        flags, DC_VIEW_SOURCE_##state, DC_PROTECTION_##step \
    }

TEST(sources_are_kept_while_they_have_views)
{
    static const struct {
        unsigned flags;
        enum dc_source_state state;
        enum dc_protection_step step;
    } rows[] = {
        ROW(0, UNPROTECTED, ADD_FINALIZER),
        ROW(FINALIZER, PROTECTED, NO_CHANGE),
        ROW(FINALIZER | DELETING, PROTECTED, RETAIN_VOLUME),
        ROW(FINALIZER | UNINSTALLING, PROTECTED, RETAIN_VOLUME),
        ROW(FINALIZER | DELETING | KEPT, PROTECTED, REMOVE_FINALIZER),
        ROW(FINALIZER | NO_VIEWS, PROTECTED, REMOVE_FINALIZER),
        ROW(FINALIZER | NO_VOLUME, GONE, REMOVE_FINALIZER),
        ROW(DELETING, UNPROTECTED, RETAIN_VOLUME),
        ROW(RETAINED, PROTECTED, NO_CHANGE),
        ROW(RETAINED | NO_VIEWS, PROTECTED, NO_CHANGE),
        ROW(STATIC, PROTECTED, NO_CHANGE),
        ROW(RELEASED, GONE, NO_CHANGE),
        ROW(NO_CLAIM, GONE, NO_CHANGE),
        ROW(NO_CLAIM | RELEASED | KEPT, PROTECTED, NO_CHANGE),
        ROW(NO_CLAIM | RELEASED | KEPT | NO_VIEWS, PROTECTED, RESTORE_POLICY),
        ROW(NO_CLAIM | RELEASED | KEPT_OTHERWISE | NO_VIEWS, PROTECTED, NO_CHANGE),
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const unsigned flags = rows[i].flags;
        dc_autojson json_t *volume = make_volume(flags), *claim = make_claim(flags);

        if (dc_judge_view_source(volume, claim) != rows[i].state ||
            dc_choose_protection_step(volume, claim, !(flags & NO_VIEWS),
                                      flags & UNINSTALLING) != rows[i].step)
            fail_msg("row %zu", i);
    }
}
