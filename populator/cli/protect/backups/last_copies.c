// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/last_copies.c - explains why list and prune show backups that no rule
 * keeps.
 */
#include "cli/protect/backups/last_copies.h"

#include "base/num.h"
#include "catalogue/groups.h"
#include "catalogue/retention_decision.h"
#include "catalogue/source_id.h"
#include "copy/report.h"

/*
 * Whether the same schedule has a later good backup. Another schedule's backups at the same URL
 * do not supersede `b`.
 */
static bool has_successor(const struct dc_catalogue *c, const struct dc_backup *b)
{
    const struct dc_group g = dc_group_of_schedule(c, b);

    for (size_t i = dc_group_count_up_to(&g, b); i < g.n; i++)
        if (dc_backup_can_replace(c, dc_group_get(&g, i), b) &&
            dc_backup_shares_schedule(dc_group_get(&g, i)->name, b->name))
            return true;
    return false;
}

json_t *backups_list_last_copies(const struct dc_catalogue *c, const struct dc_backup *b)
{
    return b->is_ours && b->state != DC_BACKUP_GONE && has_successor(c, b)
               ? dc_backup_list_last_copies(c, b)
               : json_array();
}

void backups_print_last_copies(const struct dc_catalogue *c, const struct dc_backup *b)
{
    dc_autojson json_t *volumes = backups_list_last_copies(c, b);
    char size[DC_SIZE_TEXT];
    const json_t *volume;
    size_t i;

    (void)dc_size_text(b->bytes, size);
    json_array_foreach (volumes, i, volume) {
        const char *name = json_string_value(volume), *source = dc_push_get_source(b, name);

        if (source)
            copy_print_line(stdout, "%s (%s) has the last copy of %s from %s", b->name, size,
                            name, source);
        else if (b->is_pushed)
            copy_print_line(stdout,
                            "%s (%s) does not record the source of %s, which may be a "
                            "different disk from those in later backups",
                            b->name, size, name);
        else
            copy_print_line(stdout, "%s (%s) has the last copy of volume %s", b->name, size,
                            name);
    }
}
