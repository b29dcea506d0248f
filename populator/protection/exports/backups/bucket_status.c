// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/bucket_status.c - converts a SyncBackups response to the status fields of
 * deploy/crds/volumeexports.yaml.
 */
#include "exports/backups/bucket_status.h"

#include <stdio.h>
#include <string.h>

#include "backup_manifests/volumes.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "exports/backups/backup_list.h"
#include "exports/bucket_layout.h"
#include "exports/drills/drill_record.h"
#include "schedules/snapshot_losses.h"

#define TEXT_SIZE 1000
/* Kept short, because the status may list over a thousand backups. */
#define FIELD_SIZE 300

/* --- The list of backups --- */

static json_t *build_printable_string(const char *text)
{
    char visible[FIELD_SIZE];

    return text[0] ? json_string(dc_escape_unprintable(text, visible, sizeof visible)) : NULL;
}

static json_t *build_name_array(char *const *names, size_t n)
{
    json_t *all = n > 0 ? json_array() : NULL;

    for (size_t i = 0; i < n; i++)
        (void)json_array_append_new(all, build_printable_string(names[i]));
    return all;
}

/* Sets a field, taking ownership of `value`. NULL removes the field. */
static void set_field(json_t *entry, const char *key, json_t *value)
{
    if (!dc_json_put(entry, key, value))
        (void)json_object_del(entry, key);
}

/* Copies the drill result from the bucket, unless the status has a newer one. */
static void copy_drill_result(json_t *entry, const Decant__V1alpha1__Backup *b)
{
    const int64_t own_s = dc_time_s(entry, "drillTime");

    if (own_s > b->drill_time)
        return;
    if (own_s < b->drill_time || b->suspect)
        set_field(entry, "suspect", b->suspect ? json_true() : NULL);
    set_field(entry, "drillTime", dc_time_to_json(b->drill_time));
    set_field(entry, "restoreTime", dc_time_to_json(b->restore_time));
    set_field(entry, "damage", build_printable_string(b->damage));
}

static json_t *begin_entry(const json_t *export, const Decant__V1alpha1__Backup *b)
{
    char object[2 * FIELD_SIZE];
    const char *url = dc_json_text_or_empty(export, "spec.destination.s3.url");

    (void)snprintf(object, sizeof object, "%s/%s", b->name, b->manifests);
    return json_pack("{so so sI so*}", "name", build_printable_string(b->name), "manifests",
                     dc_recovery_join_url(url, object), "storedBytes",
                     (json_int_t)b->stored_bytes, "completionTime",
                     dc_time_to_json(b->completion_time));
}

static bool add_entry(const json_t *export, const Decant__V1alpha1__Backup *b, json_t *list)
{
    const json_t *listed =
        dc_json_find(dc_json_at(export, "status.snapshots"), "name", b->name);
    json_t *before = json_object_get(json_array_get(list, json_array_size(list) - 1), "name");
    json_t *entry = listed ? json_deep_copy(listed) : begin_entry(export, b);

    if (!b->continues || !json_object_get(entry, "changesSince"))
        set_field(entry, "changesSince", b->continues ? json_incref(before) : NULL);
    if (b->n_missing_volumes > json_array_size(json_object_get(entry, "missingVolumes")))
        set_field(entry, "missingVolumes",
                  build_name_array(b->missing_volumes, b->n_missing_volumes));
    /* Losses never change, but an agent reports none while it cannot read the manifests. */
    if (b->losses[0])
        set_field(entry, "losses", dc_losses_to_json(dc_losses_parse(b->losses)));
    if (b->has_live_files)
        set_field(entry, "liveFiles", json_true());
    set_field(entry, "lastVerified", b->is_last_verified ? json_true() : NULL);
    set_field(entry, "lastCopyOf", build_name_array(b->last_copy_of, b->n_last_copy_of));
    set_field(entry, "keptAs", build_name_array(b->kept_as, b->n_kept_as));
    set_field(entry, "hold", build_printable_string(b->hold));
    set_field(entry, "key", build_printable_string(b->key));
    set_field(entry, "access", build_printable_string(b->access));
    set_field(entry, "outdated", build_printable_string(b->outdated));
    copy_drill_result(entry, b);
    return json_array_append_new(list, entry) == 0;
}

json_t *dc_ex_build_backup_list(const json_t *export, const struct dc_ex_sync *y)
{
    const json_t *stored = dc_json_at(export, "status.snapshots");
    dc_autojson json_t *list = stored && !y->answer ? json_deep_copy(stored) : json_array();
    json_t *entry;
    size_t i;

    for (i = 0; y->answer && i < y->answer->n_backups; i++)
        if (!add_entry(export, y->answer->backups[i], list))
            return NULL;
    json_array_foreach (list, i, entry)
        if (dc_json_strings_contain(dc_json_at(export, "spec.holds"),
                                    dc_json_str(entry, "name")) &&
            (!dc_json_str(entry, "hold") || dc_json_text_is(entry, "hold", "Foreign")))
            set_field(entry, "hold", json_string("Pending"));
    return dc_steal(list);
}

/* Returns status.readError, which only a successful read clears. */
static json_t *make_read_error(const json_t *export, const struct dc_ex_sync *y)
{
    if (y->read_failed && y->failure.reason[0])
        return build_printable_string(y->failure.reason);
    return y->answered && !y->read_failed ? NULL
                                          : json_incref(dc_json_at(export, "status.readError"));
}

void dc_ex_add_bucket_status(const json_t *export, const struct dc_ex_sync *y, json_t *status)
{
    const Decant__V1alpha1__SyncBackupsResponse *a = y->answer;
    json_t *adopted = json_object_get(y->answered, "adopted");

    set_field(status, "unfinished",
              a ? build_name_array(a->unfinished, a->n_unfinished)
                : json_incref(dc_json_at(export, "status.unfinished")));
    set_field(status, "lost",
              a ? build_name_array(a->lost, a->n_lost)
                : json_incref(dc_json_at(export, "status.lost")));
    set_field(status, "readError", make_read_error(export, y));
    if (dc_json_at(export, "spec.adoptFrom"))
        set_field(status, "adoptedFrom",
                  json_incref(adopted ? adopted : dc_json_at(export, "status.adoptedFrom")));
}

bool dc_ex_is_bucket_status_stored(const json_t *export, const json_t *status)
{
    static const char *const fields[] = {"snapshots", "unfinished", "lost"};

    for (size_t i = 0; i < DC_LEN(fields); i++) {
        const json_t *is = json_object_get(json_object_get(export, "status"), fields[i]);
        const json_t *wanted = json_object_get(status, fields[i]);

        if (is != wanted && !json_equal(is, wanted))
            return false;
    }
    return true;
}

/* --- The Intact condition --- */

static bool has_problem(const json_t *entry, enum dc_ex_harm harm)
{
    if (harm == DC_EX_HARM_DAMAGE)
        return dc_json_str(entry, "damage") && !dc_json_str(entry, "outdated");
    return harm == DC_EX_HARM_LOSS ||
           (harm == DC_EX_HARM_REFUSAL && dc_json_text_is(entry, "access", "Newer")) ||
           dc_json_text_is(entry, "access", harm == DC_EX_HARM_KEY ? "KeyMissing" : "Refused");
}

size_t dc_ex_count_backups_with_problem(const json_t *export, const json_t *status,
                                        enum dc_ex_harm harm, const char **ret)
{
    const json_t *item;
    size_t i, n = 0;

    json_array_foreach (json_object_get(status, harm == DC_EX_HARM_LOSS ? "lost" : "snapshots"),
                        i, item) {
        if (!has_problem(item, harm) || dc_ex_is_acknowledged(export, item))
            continue;
        *ret = harm == DC_EX_HARM_LOSS ? json_string_value(item) : dc_json_str(item, "name");
        n++;
    }
    return n;
}

/* Writes a message to `ret` and returns the condition reason, or NULL if nothing is wrong. */
static const char *describe_backup_problem(const json_t *export, const json_t *status,
                                           char ret[TEXT_SIZE])
{
    const json_t *list = json_object_get(status, "snapshots");
    const char *name;

    if (dc_ex_count_backups_with_problem(export, status, DC_EX_HARM_KEY, &name) > 0) {
        (void)snprintf(
            ret, TEXT_SIZE,
            "backup %.253s is encrypted with the key %.12s, which the Secret of "
            "spec.destination.encryption lacks. Add that identity to the Secret; or, to let "
            "retention delete its backups, add the key's name to spec.drill.acknowledgedDamage",
            name, dc_json_text_or_empty(dc_json_find(list, "name", name), "key"));
        return "KeyMissing";
    }
    if (dc_ex_count_backups_with_problem(export, status, DC_EX_HARM_LOSS, &name) > 0) {
        (void)snprintf(
            ret, TEXT_SIZE,
            "backup %.253s is missing from the bucket (see status.lost). Look for a lifecycle "
            "rule or another writer; then add the names to spec.drill.acknowledgedDamage",
            name);
        return "BackupLost";
    }
    if (dc_ex_count_backups_with_problem(export, status, DC_EX_HARM_DAMAGE, &name) > 0) {
        (void)snprintf(ret, TEXT_SIZE, DC_EX_DAMAGE_TEXT, name,
                       dc_json_text_or_empty(dc_json_find(list, "name", name), "damage"));
        return "Damaged";
    }
    if (dc_ex_count_backups_with_problem(export, status, DC_EX_HARM_REFUSAL, &name) == 0)
        return NULL;
    if (dc_json_text_is(dc_json_find(list, "name", name), "access", "Newer")) {
        (void)snprintf(ret, TEXT_SIZE,
                       "backup %.253s is in a newer format, so it and all earlier backups are "
                       "kept. Upgrade Decant to the version that wrote it",
                       name);
        return "NewerFormat";
    }
    (void)snprintf(
        ret, TEXT_SIZE,
        "the store denies access to backup %.253s; kubectl decant backups list shows why",
        name);
    return "BackupUnreadable";
}

static void set_intact_condition(const struct dc_view *v, const json_t *export,
                                 const struct dc_ex_sync *y, struct dc_outcome *out)
{
    const json_t *before = dc_json_condition(export, "Intact");
    char text[TEXT_SIZE] = "the bucket contains all objects of the backups that are kept";
    const char *reason = describe_backup_problem(export, out->status, text);

    if (reason && !dc_json_text_is(before, "message", text))
        dc_add_event(out, DC_KUBE_WARNING, reason, "%s", text);
    if (!reason &&
        (y->failure.reason[0] ? y->due_s == 0 || y->read_failed
                              : !y->answered && !dc_json_text_is(before, "status", "True"))) {
        reason = "NotRead";
        (void)snprintf(text, sizeof text, "the bucket has not been read%s%s",
                       y->failure.reason[0] ? ": " : " yet",
                       y->failure.reason[0] ? y->failure.text : "");
    }
    dc_set_condition(out, v, export, "Intact", !reason, reason ? reason : "Intact", text);
}

/* --- The Held condition --- */

/*
 * Writes a message to `ret` and returns the condition reason, or NULL if the backup's hold
 * marker is in place.
 */
static const char *describe_hold(const json_t *list, const char *name, char ret[TEXT_SIZE])
{
    const json_t *entry = dc_json_find(list, "name", name);

    if (!entry) {
        (void)snprintf(ret, TEXT_SIZE,
                       "spec.holds lists %.253s, which is not in status.snapshots; correct the "
                       "name, or remove it",
                       name);
        return "BackupNotFound";
    }
    if (dc_json_text_is(entry, "hold", "Incomplete")) {
        (void)snprintf(
            ret, TEXT_SIZE,
            "objects of backup %.253s were deleted; hold another backup. In a bucket with "
            "versioning, decant backups may still find it with --oldest-versions",
            name);
        return "BackupIncomplete";
    }
    if (dc_json_text_is(entry, "hold", "Marked"))
        return NULL;
    (void)snprintf(ret, TEXT_SIZE,
                   "this export keeps backup %.253s, but its hold marker is not in the bucket "
                   "yet; if this persists, see the condition Ready",
                   name);
    return "Marking";
}

static void report_holds(const struct dc_view *v, const json_t *export, const json_t *list,
                         struct dc_outcome *out)
{
    const json_t *holds = dc_json_at(export, "spec.holds");
    char text[TEXT_SIZE] = "all backups in spec.holds are held";
    const char *problem = NULL;

    if (json_array_size(holds) == 0)
        return;
    for (size_t i = 0; i < json_array_size(holds) && !problem; i++)
        problem = describe_hold(list, json_string_value(json_array_get(holds, i)), text);
    dc_set_condition(out, v, export, "Held", !problem, problem ? problem : "Held", text);
    if (!dc_json_text_is(dc_json_condition(export, "Held"), "message", text) &&
        !(problem && strcmp(problem, "Marking") == 0))
        dc_add_event(out, problem ? DC_KUBE_WARNING : DC_KUBE_NORMAL,
                     problem ? problem : "Held", "%s", text);
}

/* Emits at most one event for newly found holds that somebody else placed in the bucket. */
static void report_foreign_hold(const json_t *export, const json_t *list,
                                struct dc_outcome *out)
{
    const json_t *entry;
    size_t i;

    json_array_foreach (list, i, entry) {
        const char *name = dc_json_text_or_empty(entry, "name");

        if (!dc_json_text_is(entry, "hold", "Foreign") ||
            dc_json_text_is(dc_json_find(dc_json_at(export, "status.snapshots"), "name", name),
                            "hold", "Foreign"))
            continue;
        dc_add_event(out, DC_KUBE_NORMAL, "HeldInBucket",
                     "backup %s and the backups that it depends on are kept until its legal "
                     "hold ends or its object " DC_BACKUP_HOLD " is deleted",
                     name);
        return;
    }
}

void dc_ex_set_bucket_conditions(const struct dc_view *v, const json_t *export,
                                 const struct dc_ex_sync *y, struct dc_outcome *out)
{
    const json_t *list = json_object_get(out->status, "snapshots");

    report_holds(v, export, list, out);
    report_foreign_hold(export, list, out);
    set_intact_condition(v, export, y, out);
}
