// SPDX-License-Identifier: Apache-2.0
/* exports/backups/lock_plan.c - decides whose object lock is extended next, and until when. */
#include "exports/backups/lock_renewal.h"

#include <stdio.h>
#include <string.h>

#include "exports/bucket_layout.h"
#include "exports/transfer/object_lock.h"

int64_t dc_ex_find_quarter_end(const struct dc_view *v, const json_t *export, int64_t n)
{
    const int64_t quarter_s = dc_ex_lock_duration(export) / 4;
    const int64_t created_s = dc_time_s(export, "metadata.creationTimestamp");

    return created_s + ((dc_ex_now(v) - created_s) / quarter_s + 1 + n) * quarter_s;
}

static bool is_locked_until(const json_t *list, size_t i, int64_t until_s)
{
    return dc_time_s(json_array_get(list, i), "lockedUntil") >= until_s;
}

const char *dc_ex_next_to_lock(const json_t *list, int64_t until_s, const char *after)
{
    const char *first = "";
    bool is_behind = false;

    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name = dc_json_text_or_empty(json_array_get(list, i), "name");
        const bool is_due = !dc_json_str(json_array_get(list, i), "outdated") &&
                            !is_locked_until(list, i, until_s) &&
                            (i == 0 || !dc_json_str(json_array_get(list, i), "changesSince") ||
                             is_locked_until(list, i - 1, until_s));

        if (is_due && is_behind)
            return name;
        if (is_due && !first[0])
            first = name;
        is_behind = is_behind || strcmp(name, after) == 0;
    }
    return first;
}

void dc_ex_renewal_advance(const struct dc_view *v, const json_t *export,
                           struct dc_ex_renewal *r, json_t *list)
{
    json_t *done = dc_json_find(list, "name", r->done.name);

    if (dc_ex_lock_duration(export) == 0)
        return;
    if (done && dc_time_s(done, "lockedUntil") < r->done.until_s)
        (void)dc_json_put(done, "lockedUntil", dc_time_to_json(r->done.until_s));
    r->due.until_s = dc_ex_find_quarter_end(v, export, 1);
    (void)snprintf(r->due.name, sizeof r->due.name, "%s",
                   dc_ex_next_to_lock(list, r->due.until_s, r->asked.name));
    if (!r->due.name[0]) {
        dc_ex_forget_failure(&r->failure);
        r->problem[0] = '\0';
    }
}
