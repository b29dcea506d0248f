// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/backup_names.c - finds the schedules, exports and backups that an argument means.
 */
#include "cli/common/backup_names.h"

#include <string.h>

#include "base/err.h"
#include "base/text/text.h"
#include "cli/common/object_name.h"
#include "kube/object.h"

/* How an argument matches. Only the matches of the highest rank count. */
enum rank { NO_MATCH, CONTAINS_PVC, SAME_SOURCE, BACKUP_NAME, SCHEDULE_NAME, EXPORT_NAME };

const char *cli_strip_bucket_scheme(const char *url)
{
    return url + (dc_starts_with(url, "s3+") ? strlen("s3+") : 0);
}

bool cli_is_backup_reference(const char *argument)
{
    enum dc_kube_kind kind;

    return dc_kube_is_name(cli_strip_backup_prefix(argument)) ||
           dc_kube_is_name(cli_strip_kind(argument, DC_KUBE_VOLUMEEXPORT)) ||
           dc_kube_is_name(cli_strip_kind(argument, DC_KUBE_WORKLOADSNAPSHOT)) ||
           cli_get_namespace_argument(argument) || cli_split_workload(argument, &kind);
}

bool cli_is_export_of_schedule(const json_t *export, const char *schedule)
{
    return dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot") &&
           dc_json_text_is(export, "spec.source.name", schedule) &&
           dc_json_at(export, "spec.destination");
}

static bool has_captured_pvc(const json_t *schedule, const json_t *snapshots, const char *claim)
{
    const json_t *snapshot;
    size_t i;

    json_array_foreach (snapshots, i, snapshot)
        if ((snapshot == schedule ||
             dc_json_text_is(snapshot, "status.schedule.uid", dc_uid(schedule))) &&
            dc_json_find(dc_json_at(snapshot, "status.volumes"), "claimName", claim))
            return true;
    return false;
}

static enum rank match_source(const char *argument, const json_t *schedule,
                              const json_t *snapshots)
{
    const json_t *selector = dc_json_at(schedule, "spec.source.selector");
    enum dc_kube_kind kind;
    const char *name = cli_split_workload(argument, &kind);

    if (cli_get_namespace_argument(argument))
        return selector && json_object_size(selector) == 0 ? SAME_SOURCE : NO_MATCH;
    if (!name || !name[0] || !schedule)
        return NO_MATCH;
    if (dc_json_text_is(schedule, "spec.source.kind", dc_kube_resource(kind)->kind) &&
        dc_json_text_is(schedule, "spec.source.name", name))
        return SAME_SOURCE;
    return kind == DC_KUBE_PVC && has_captured_pvc(schedule, snapshots, name) ? CONTAINS_PVC
                                                                              : NO_MATCH;
}

struct search {
    const char *argument;
    const json_t *snapshots;
    enum rank best;
    json_t *matches;
};

/* `export` may be NULL. */
static void add_if_matching(struct search *s, const char *schedule, const json_t *export)
{
    const char *plain = cli_strip_backup_prefix(s->argument ? s->argument : dc_name(export));
    const char *name = cli_strip_kind(plain, DC_KUBE_WORKLOADSNAPSHOT);
    enum rank rank;

    if (export && strcmp(cli_strip_kind(plain, DC_KUBE_VOLUMEEXPORT), dc_name(export)) == 0)
        rank = EXPORT_NAME;
    else if (strcmp(name, schedule) == 0)
        rank = SCHEDULE_NAME;
    else if (dc_json_find(dc_json_at(export, "status.snapshots"), "name", name))
        rank = BACKUP_NAME;
    else
        rank = match_source(plain, dc_json_find(s->snapshots, "metadata.name", schedule),
                            s->snapshots);
    if (rank == NO_MATCH || rank < s->best)
        return;
    if (rank > s->best)
        (void)json_array_clear(s->matches);
    s->best = rank;
    (void)json_array_append_new(s->matches, json_pack("{sO* ss ss*}", "export", export,
                                                      "schedule", schedule, "backup",
                                                      rank == BACKUP_NAME ? name : NULL));
}

/* A schedule's export has a temporary child export for the backup that it is storing. */
static bool stores_backups(const json_t *export)
{
    return dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot") &&
           dc_json_at(export, "spec.destination.s3") && !dc_find_owner(export, "VolumeExport");
}

json_t *cli_match_backups(const char *argument, const json_t *snapshots, const json_t *exports)
{
    json_t *matches = json_array();
    struct search s = {argument, snapshots, NO_MATCH, matches};
    const json_t *each;
    size_t i;

    json_array_foreach (exports, i, each)
        if (stores_backups(each))
            add_if_matching(&s, dc_json_text_or_empty(each, "spec.source.name"), each);
    if (json_array_size(matches) > 0)
        return matches;
    json_array_foreach (snapshots, i, each)
        if (dc_json_str(each, "spec.schedule"))
            add_if_matching(&s, dc_name(each), NULL);
    return matches;
}

int cli_resolve_backups(struct cli_session *s, const char *argument, json_t **ret,
                        struct dc_err *err)
{
    struct dc_kube_request list = {.ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = s->ns}};
    dc_autojson json_t *snapshots = NULL, *exports = NULL;

    if (cli_list(s, &list, &exports, err) != DC_KUBE_DONE)
        return -1;
    list.ref.kind = DC_KUBE_WORKLOADSNAPSHOT;
    if (cli_list(s, &list, &snapshots, err) != DC_KUBE_DONE)
        return -1;
    *ret = cli_match_backups(argument, snapshots, exports);
    return 0;
}

int cli_require_one_match(const json_t *matches, const char *path, const char *kind,
                          struct dc_err *err)
{
    const char *first = dc_json_text_or_empty(json_array_get(matches, 0), path);
    const json_t *match;
    bool differs = false;
    size_t i;

    json_array_foreach (matches, i, match) {
        if (dc_json_text_is(match, path, first))
            continue;
        if (!differs)
            (void)dc_fail(err, DC_BAD_INPUT, 0,
                          "there are several matches. Specify one of: %s/%s", kind, first);
        differs = true;
        dc_err_append(err, ", %s/%s", kind, dc_json_text_or_empty(match, path));
    }
    return differs ? -1 : 0;
}
