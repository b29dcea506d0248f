// SPDX-License-Identifier: Apache-2.0
/* observe/evidence.c - turns what is recorded about a volume into evidence. */
#include "observe/evidence.h"

const json_t *dc_find_holder(struct dc_view *view, const struct dc_observation *s)
{
    const char *spare = dc_json_label(s->hidden, DC_LABEL_SPARE);

    return spare ? dc_view_by_uid(view, DC_KUBE_PVC, spare) : s->hidden;
}

struct dc_evidence dc_evidence_to_use(struct dc_view *view, const struct dc_observation *s)
{
    const enum dc_history history = s->observed.volume.history;

    if (s->observed.volume.foreign ||
        (history != DC_HISTORY_UNUSED && history != DC_HISTORY_UNVERIFIED))
        return dc_evidence(DC_NO_EVIDENCE, NULL);
    return dc_unused_volume(view, dc_find_holder(view, s));
}

struct dc_evidence dc_evidence_to_release(struct dc_view *view, const struct dc_observation *s)
{
    if (s->observed.hidden.route.storage == DC_STORAGE_SHARED)
        return dc_evidence(DC_NO_EVIDENCE, NULL);
    /* The plan discards a volume that is the user's only when the user has given up the PVC. */
    if (s->observed.volume.history == DC_HISTORY_GIVEN_TO_CLAIM)
        return dc_evidence(DC_USER_ORDER, s->hidden);
    return dc_evidence_to_use(view, s);
}

struct dc_evidence dc_evidence_to_dispose(struct dc_view *view, const struct dc_observation *s)
{
    if (s->observed.hidden.route.storage != DC_STORAGE_PRIVATE)
        return dc_evidence(DC_NO_EVIDENCE, NULL);
    return dc_evidence_to_release(view, s);
}
