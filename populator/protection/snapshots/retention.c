// SPDX-License-Identifier: Apache-2.0
/* snapshots/retention.c - see retention.h. */
#include "snapshots/retention.h"

/* One that cannot be restored just now does not stand in for one that can. */
static bool has_later_copy(const struct dc_ws_taken *taken, size_t n, size_t i,
                           const char *claim)
{
    for (size_t j = i + 1; j < n; j++)
        if (taken[j].succeeded && (taken[j].ready || !taken[i].ready) &&
            dc_json_find(taken[j].volumes, "claimName", claim))
            return true;
    return false;
}

const char *dc_ws_find_last_copy(const struct dc_ws_taken *taken, size_t n, size_t i)
{
    const json_t *volume;
    size_t v;

    json_array_foreach (taken[i].succeeded ? taken[i].volumes : NULL, v, volume) {
        const char *claim = dc_json_text_or_empty(volume, "claimName");

        if (!has_later_copy(taken, n, i, claim))
            return claim;
    }
    return NULL;
}

static bool is_last_whole(const struct dc_ws_taken *taken, size_t n, size_t i)
{
    for (size_t j = i + 1; j < n; j++)
        if (taken[j].whole)
            return false;
    return taken[i].whole;
}

bool dc_ws_must_stay(const struct dc_ws_taken *taken, size_t n, size_t i)
{
    return !taken[i].ended || (taken[i].succeeded && taken[i].in_use) ||
           is_last_whole(taken, n, i) || dc_ws_find_last_copy(taken, n, i);
}

const struct dc_ws_taken *dc_ws_find_victim(const struct dc_ws_taken *taken, size_t n,
                                            size_t keep, const struct dc_ws_taken **ret_spared)
{
    const struct dc_ws_taken *victim = NULL;
    size_t ended = 0, succeeded = 0, whole = 0; /* of the later ones */

    *ret_spared = NULL;
    for (size_t i = n; i-- > 0;) {
        const struct dc_ws_taken *t = &taken[i];
        const bool is_beyond =
            t->succeeded ? keep > 0 && (t->whole ? whole : succeeded) >= keep : ended > 0;

        if (is_beyond && !dc_ws_must_stay(taken, n, i))
            victim = t;
        else if (is_beyond && dc_ws_find_last_copy(taken, n, i))
            *ret_spared = t;
        ended += t->ended;
        succeeded += t->succeeded;
        whole += t->whole;
    }
    return victim;
}
