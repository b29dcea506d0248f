// SPDX-License-Identifier: Apache-2.0
/* exports/backups/backup_readers.c - tells the recovery of a PVC from a copy of its backup. */
#include "exports/backups/backup_readers.h"

#include "base/text/text_list.h"
#include "exports/bucket_layout.h"
#include "runtime/names.h"
#include "shared/source_spec/backup_source.h"

/*
 * A WorkloadRestore populates a PVC with a temporary name. Its volume then replaces the
 * original, unless the restore records another name for that.
 */
static bool restores_own_name(struct dc_view *v, const json_t *claim)
{
    const json_t *restore =
        dc_view_by_uid(v, DC_KUBE_WORKLOADRESTORE,
                       dc_json_text_or_empty(dc_find_owner(claim, "WorkloadRestore"), "uid"));
    const json_t *volume =
        dc_json_find(dc_json_at(restore, "status.volumes"), "copyName", dc_name(claim));

    return volume ? !dc_json_str(volume, "originalName") : !dc_backup_is_copy(v, claim);
}

static void add_backup_name(json_t *names, const char *name)
{
    if (name[0] && !dc_json_strings_contain(names, name))
        (void)json_array_append_new(names, json_string(name));
}

static void add_chosen_backup(struct dc_view *v, const json_t *claim, json_t *names)
{
    const json_t *import =
        dc_view_get(v, DC_KUBE_IMPORT, dc_namespace(claim), dc_claim_source_name(claim));
    const struct dc_lineage lineage = dc_backup_get_lineage(v, claim);

    add_backup_name(names, lineage.from[0] ? lineage.from
                                           : dc_json_text_or_empty(import, "spec.backup.name"));
}

struct dc_ex_backup_readers dc_ex_find_backup_readers(struct dc_view *v, const json_t *export)
{
    const json_t *claims =
        dc_backup_list_claims(v, dc_namespace(export), dc_ex_source_name(export));
    json_t *names = json_array();
    struct dc_ex_backup_readers readers = {.copied = dc_view_hold(v, names)};
    bool has_undecided_copy = false;
    const json_t *claim;
    size_t i;

    json_array_foreach (claims, i, claim) {
        if (dc_json_str(claim, "spec.volumeName"))
            continue;
        if (restores_own_name(v, claim)) {
            readers.recovering = claim;
            return readers;
        }
        add_chosen_backup(v, claim, names);
        has_undecided_copy |= !dc_backup_get_lineage(v, claim).line[0];
    }
    /* A copy that has yet to choose may have to follow one that is already bound. */
    json_array_foreach (has_undecided_copy ? claims : NULL, i, claim)
        if (dc_backup_is_copy(v, claim))
            add_chosen_backup(v, claim, names);
    return readers;
}
