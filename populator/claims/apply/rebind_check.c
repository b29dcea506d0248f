// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/rebind_check.c - compares the API server's responses with what the plan has
 * seen.
 */
#include "claims/apply/rebind_check.h"

static bool has_same_field(const json_t *a, const json_t *b, const char *path)
{
    return dc_json_text_is(a, path, dc_json_text_or_empty(b, path));
}

static bool is_object_unchanged(const json_t *observed, const json_t *live)
{
    return has_same_field(observed, live, "metadata.uid") &&
           has_same_field(observed, live, "metadata.deletionTimestamp") &&
           dc_json_int(observed, "metadata.generation") ==
               dc_json_int(live, "metadata.generation");
}

/* The user may already have set volumeName to this PV. Only a different PV is a conflict. */
static bool can_bind_to_volume(const json_t *observed, const json_t *live,
                               const char *volume_name)
{
    return dc_json_is_same_object(live, observed) && !dc_json_is_deleting(live) &&
           (dc_json_text_is(live, "spec.volumeName", "") ||
            dc_json_text_is(live, "spec.volumeName", volume_name));
}

bool dc_rebind_check_passes(const struct dc_rebind_check *check, const struct dc_answer *answer,
                            const char *volume_name)
{
    if (answer->answer == DC_KUBE_NOT_FOUND)
        return check->expects == DC_EXPECT_GONE ||
               (check->expects == DC_EXPECT_UNCHANGED && !check->observed);
    if (answer->answer != DC_KUBE_DONE)
        return false;
    if (check->expects == DC_EXPECT_UNCHANGED)
        return is_object_unchanged(check->observed,
                                   json_array_get(json_object_get(answer->body, "items"), 0));
    return check->expects == DC_EXPECT_FREE &&
           can_bind_to_volume(check->observed, answer->body, volume_name);
}
