// SPDX-License-Identifier: Apache-2.0
/*
 * node/backup/sync_backups.c - SyncBackups: maintains the stored backups of a schedule.
 *
 *   read the catalogue -> adopt -> write holds and restore test results
 *     -> apply retention -> delete -> report
 *
 * The request's list of known backups serves to detect missing ones. It never makes a backup
 * count as good.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "catalogue/adoption.h"
#include "catalogue/lineage.h"
#include "catalogue/prune.h"
#include "catalogue/read_cache.h"
#include "chain/backup_names.h"
#include "chain/losses.h"
#include "node/backup/backups.h"
#include "node/tasks/tasks.h"
#include "rpc/fill_error.h"
#include "rpc/msg.h"

/*
 * Deletions per call are limited, because the schedule cannot store new backups while the call
 * runs. Each call lists all backups, so the limit grows with their number.
 */
#define DELETIONS_USUAL      50u
#define DELETIONS_MAX        1000u
#define BACKUPS_PER_DELETION 20u
/* Maximum number of unfinished backups, and of lost ones, to report. */
#define NAMES_MAX 100u
/*
 * This many of the latest good backups are always reread, bypassing the cached summary, because
 * deleting older ones relies on them.
 */
#define ALWAYS_READ 3u
#define DELETE_MARKER_TEXT \
    "it was deleted; decant backups recover --oldest-versions reads its locked versions"

struct sync {
    const Decant__V1alpha1__SyncBackupsRequest *req;
    Decant__V1alpha1__SyncBackupsResponse *reply;
    struct dc_catalogue c;
    struct dc_prune_policy keeping;
    struct dc_zone zone;
    bool is_locked;
    const char **known_names;
    /*
     * Values for Backup.hold, reasons why deletion is blocked, and reasons why a backup is not
     * ours. Keyed by backup name, because the catalogue gets sorted.
     */
    json_t *holds, *obstacles, *disowned;
    struct {
        const char *name;
        int64_t until_s;
    } locked;
    const struct dc_backup *oldest; /* The oldest backup that may be deleted. */
    size_t deleted, deletions_max;
    struct dc_err failure;
};

static const Decant__V1alpha1__Backup *find_known(const struct sync *s, const char *name)
{
    for (size_t i = 0; i < s->req->n_known; i++)
        if (strcmp(s->known_names[i], name) == 0)
            return s->req->known[i];
    return NULL;
}

/* Stores `text` under the backup's name. If out of memory, the response just lacks the text. */
static void set_backup_text(json_t *words, const struct dc_backup *b, const char *text)
{
    (void)dc_json_put(words, b->name, json_string(text));
}

static const char *get_backup_text(const json_t *words, const struct dc_backup *b,
                                   const char *otherwise)
{
    const char *text = json_string_value(json_object_get(words, b->name));

    return text ? text : otherwise;
}

/*
 * Saves a permanent error for the response and returns 0, so that the backups are still
 * reported. Returns -1 for retryable errors and cancellation.
 */
static int defer_permanent_error(struct sync *s, struct dc_err *err)
{
    if (dc_err_retryable(err->kind) || err->kind == DC_CANCELLED)
        return -1;
    if (s->failure.kind == DC_OK)
        s->failure = *err;
    dc_err_clear(err);
    return 0;
}

/* --- Reading --- */

static bool are_of_schedule(const struct sync *s, struct dc_names names)
{
    for (size_t i = 0; i < names.n; i++)
        if (names.item[i][0] && !dc_backup_is_of_schedule(names.item[i], s->req->schedule))
            return false;
    return true;
}

/* Any backup at the URL may depend on ours, but that only matters for deleting or adopting. */
static int list_backups(struct sync *s, const struct dc_store_prefix *top, struct dc_err *err)
{
    const Decant__V1alpha1__SyncBackupsRequest *req = s->req;
    bool needs_all = dc_retention_has_rule(&s->keeping.rules) || req->n_adopt_from > 0 ||
                     !are_of_schedule(s, (struct dc_names){s->known_names, req->n_known}) ||
                     !are_of_schedule(s, DC_NAMES_OF(req, lost));

    if (!needs_all && dc_catalogue_list_schedule(top, req->schedule, &s->c, err) != 0)
        return -1;
    /* Without retention rules, only abandoned backups are deleted. */
    dc_catalogue_foreach (&s->c, b)
        needs_all |= !b->has_manifests && strcmp(b->name, req->writing) != 0;
    if (!needs_all)
        return 0;
    dc_catalogue_done(&s->c);
    const int rc = dc_catalogue_list(top, NULL, &s->c, err);
    s->c.discards_pushes = true;
    return rc;
}

static bool may_be_ours(const void *arg, const struct dc_backup *b)
{
    const struct sync *s = arg;

    return strcmp(b->owner.owner, s->req->owner) == 0 || find_known(s, b->name) ||
           dc_names_contain(DC_NAMES_OF(s->req, holds), b->name);
}

static int read_backups(struct sync *s, struct dc_err *err)
{
    const Decant__V1alpha1__SyncBackupsRequest *req = s->req;
    size_t left = dc_retention_has_rule(&s->keeping.rules) ? s->c.n : req->limit;
    unsigned good = 0;

    if (req->n_adopt_from > 0)
        return dc_catalogue_read_all(&s->c, err);
    dc_summary_apply(&s->c, req->summary.data, req->summary.len);
    if (dc_catalogue_read_markers(&s->c, req->schedule, left, err) != 0)
        return -1;
    for (size_t i = s->c.n; good < ALWAYS_READ && i-- > 0;) {
        struct dc_backup *b = &s->c.backups[i];

        if (!may_be_ours(s, b))
            continue;
        json_decref(dc_steal(b->summary));
        if (dc_catalogue_read(&s->c, b, err) != 0)
            return -1;
        good += b->state == DC_BACKUP_COMPLETE && dc_backup_is_good(&s->c, b);
    }
    if (dc_catalogue_read_many(&s->c, may_be_ours, s, err) != 0)
        return -1;
    return dc_catalogue_check_access(&s->c, err);
}

static void mark_damaged(struct dc_backup *b, const char *problem)
{
    b->state = DC_BACKUP_DAMAGED;
    (void)snprintf(b->problem, sizeof b->problem, "%s", problem);
}

/*
 * Compares a backup with the controller's record. A locked backup behind delete markers is kept
 * as damaged, so that its locks are still extended.
 */
static int compare_known(struct sync *s, struct dc_backup *b, struct dc_err *err)
{
    const Decant__V1alpha1__Backup *known = find_known(s, b->name);
    const struct dc_store_prefix prefix = dc_catalogue_prefix(&s->c, b);
    struct dc_object mark;

    s->reply->adopted += !known && b->is_ours && b->has_manifests;
    if (!known)
        return 0;
    if (!b->is_ours)
        set_backup_text(s->disowned, b, "it has another owner");
    if (b->has_manifests || b->is_newer)
        return 0;
    b->is_incremental = known->continues;
    if (b->objects)
        mark_damaged(b, s->is_locked ? DELETE_MARKER_TEXT : DC_BACKUP_NO_MANIFESTS);
    else if (s->is_locked && dc_prefix_find_oldest(&prefix, DC_BACKUP_OWNER, &mark, err) == 0)
        mark_damaged(b, DELETE_MARKER_TEXT);
    else if (err->kind == DC_NOT_FOUND)
        dc_err_clear(err);
    return err->kind == DC_OK ? 0 : -1;
}

static int add_missing_backups(struct sync *s, struct dc_names names, struct dc_err *err)
{
    for (size_t i = 0; i < names.n; i++)
        if (dc_chain_is_name(names.item[i]) && !dc_catalogue_find(&s->c, names.item[i]) &&
            dc_catalogue_add_gone(&s->c, names.item[i], err) != 0)
            return -1;
    return 0;
}

static int find_owned_backups(struct sync *s, struct dc_err *err)
{
    const Decant__V1alpha1__SyncBackupsRequest *req = s->req;
    const struct dc_adoption wanted = {req->owner,
                                       req->owner_name,
                                       req->schedule,
                                       DC_NAMES_OF(req, adopt_from),
                                       {s->known_names, req->n_known}};

    if (add_missing_backups(s, wanted.listed, err) != 0 ||
        add_missing_backups(s, DC_NAMES_OF(req, lost), err) != 0)
        return -1;
    dc_catalogue_sort(&s->c);
    if (dc_catalogue_adopt(&s->c, &wanted, err) != 0)
        return -1;
    dc_catalogue_foreach (&s->c, b) {
        b->is_ours |= !b->objects;
        if (compare_known(s, b, err) != 0)
            return -1;
        b->is_ours &= strcmp(b->name, req->writing) != 0;
    }
    return 0;
}

/* --- Holds and restore test results --- */

/*
 * Returns whether the controller has asked to remove the hold on b. Omitting the hold is not
 * enough, because a cluster that was restored from an etcd snapshot does not know later holds.
 */
static bool is_released(const struct sync *s, const struct dc_backup *b)
{
    const Decant__V1alpha1__Backup *known = find_known(s, b->name);

    return known && known->release;
}

/*
 * Releases a hold inherited with an adopted backup. Only a backup's owner places holds, so a
 * marker with a different owner must be inherited. Manually uploaded markers have no owner and
 * are kept.
 */
static int release_adopted_hold(const struct dc_store_prefix *prefix,
                                struct dc_removed *removed, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);
    struct dc_prefix_owner found;

    if (dc_prefix_load(prefix, DC_BACKUP_HOLD, NULL, &text, err) != 0)
        return -1;
    dc_marker_parse_owner(text.data ? text.data : "", DC_BACKUP_HOLD, &found);
    if (!found.owner[0])
        return 0;
    return dc_owner_remove(prefix, DC_BACKUP_HOLD, &(struct dc_removal){.owner = found.owner},
                           removed, err);
}

static int sync_hold(struct sync *s, struct dc_backup *b, struct dc_err *err)
{
    const struct dc_store_prefix prefix = dc_catalogue_prefix(&s->c, b);
    const struct dc_reservation wanted = {
        .owner = s->req->owner, .owner_name = s->req->owner_name, .replaces = ""};
    const bool is_marked = b->held;
    struct dc_prefix_owner found = {0};
    struct dc_removed removed;

    if (dc_names_contain(DC_NAMES_OF(s->req, holds), b->name)) {
        b->held = true;
        if (!is_marked && dc_owner_reserve(&prefix, DC_BACKUP_HOLD, &wanted, &found, err) != 0)
            return dc_wrap(err, "hold %s", b->name);
        set_backup_text(s->holds, b,
                        b->has_manifests && !dc_backup_is_manifests(found.obstacle)
                            ? "Marked"
                            : "Incomplete");
    } else if (is_marked && !is_released(s, b)) {
        set_backup_text(s->holds, b, "Foreign");
    } else if (is_marked) {
        set_backup_text(s->holds, b, "Marked");
        if (dc_owner_remove(&prefix, DC_BACKUP_HOLD,
                            &(struct dc_removal){.owner = wanted.owner}, &removed, err) != 0)
            return dc_wrap(err, "release %s", b->name);
        if (removed.keep_reason[0] && b->is_ours &&
            release_adopted_hold(&prefix, &removed, err) != 0)
            return dc_wrap(err, "release %s", b->name);
        b->held = removed.keep_reason[0];
        set_backup_text(s->holds, b, b->held ? "Foreign" : "");
    }
    return 0;
}

static int sync_drill_file(struct sync *s, struct dc_backup *b, struct dc_err *err)
{
    const Decant__V1alpha1__Backup *known = find_known(s, b->name);
    const struct dc_store_prefix prefix = dc_catalogue_prefix(&s->c, b);
    struct dc_drill_file *v = &b->drill;

    if (!known || known->drill_time < v->tried_s || b->is_newer)
        return 0;
    if (known->drill_time > v->tried_s) {
        *v = (struct dc_drill_file){.tried_s = known->drill_time,
                                    .restored_s = known->restore_time};
        (void)snprintf(v->damage, sizeof v->damage, "%s", known->damage);
    } else if (!known->suspect || v->is_suspect) {
        return 0;
    }
    v->is_suspect = known->suspect;
    if (!b->has_manifests || b->state == DC_BACKUP_UNREADABLE ||
        dc_drill_file_write(&prefix, v, err) == 0)
        return 0;
    return dc_wrap(err, "record the restore test of %s", b->name);
}

/* --- Deleting --- */

static bool is_outdated(const struct dc_backup *b)
{
    return !b->keep_reason && b->state != DC_BACKUP_GONE;
}

static bool may_have_bases(const void *schedule, const struct dc_backup *b)
{
    return b->is_incremental || !b->has_manifests ||
           dc_backup_is_of_schedule(b->name, schedule);
}

/*
 * Applies the retention rules. Other owners' backups are read only if something is to be
 * deleted, because they may depend on it. A full one of this schedule may be in a newer format.
 */
static int apply_retention(struct sync *s, struct dc_err *err)
{
    bool has_outdated = false;

    if (dc_catalogue_apply_retention(&s->keeping, &s->c, err) != 0)
        return -1;
    dc_catalogue_foreach (&s->c, b)
        has_outdated |= is_outdated(b);
    if (!has_outdated)
        return 0;
    if (dc_catalogue_read_many(&s->c, may_have_bases, s->req->schedule, err) != 0)
        return -1;
    dc_catalogue_sort(&s->c);
    return dc_catalogue_apply_retention(&s->keeping, &s->c, err);
}

/*
 * Versions before 0.3.0 kept restore test results only in the cluster, so adopted backups may
 * have lost them.
 */
static bool may_lack_drill_files(const struct sync *s)
{
    const struct dc_backup *last = NULL;

    dc_catalogue_foreach (&s->c, b)
        last = dc_backup_is_owned_and_good(&s->c, b) ? b : last;
    return s->req->has_only_adopted && last && last->record.time_s == 0 &&
           last->drill.restored_s == 0;
}

static void record_lock(struct sync *s, const struct dc_backup *b, int64_t until_s)
{
    set_backup_text(s->obstacles, b, "it is locked");
    if (s->locked.name && s->locked.until_s < until_s)
        return;
    s->locked.name = b->name;
    s->locked.until_s = until_s;
}

static int delete_backup(struct sync *s, struct dc_backup *b, struct dc_err *err)
{
    const Decant__V1alpha1__Backup *known = find_known(s, b->name);
    const struct dc_store_prefix prefix = dc_catalogue_prefix(&s->c, b);
    const struct dc_removal wanted = {.owner = s->req->owner,
                                      .unmarked = known != NULL,
                                      .unmarked_bytes = known ? known->stored_bytes : 0,
                                      .is_locked = s->is_locked};
    struct dc_removed removed;

    if (dc_owner_remove(&prefix, DC_BACKUP_OWNER, &wanted, &removed, err) != 0) {
        set_backup_text(s->obstacles, b, "the store refuses to delete it");
        (void)dc_wrap(err, "delete %s", b->name);
        if (defer_permanent_error(s, err) != 0 ||
            dc_prefix_has_object(&prefix, dc_backup_manifests_name(b), &b->has_manifests,
                                 err) != 0)
            return -1;
        b->state = b->has_manifests ? b->state : DC_BACKUP_UNFINISHED;
    } else if (removed.locked_until_s > 0) {
        record_lock(s, b, removed.locked_until_s);
    } else if (removed.held) {
        set_backup_text(s->obstacles, b, removed.keep_reason);
        set_backup_text(s->holds, b, "Foreign");
    } else if (removed.keep_reason[0]) {
        set_backup_text(s->disowned, b, removed.keep_reason);
        b->is_ours = false;
    } else {
        b->state = DC_BACKUP_GONE;
    }
    return 0;
}

/*
 * Deletes an outdated backup if possible. Hundreds may be locked, so only the oldest is tried,
 * which shows whether an administrator has lifted the locks.
 */
static int prune_backup(void *arg, struct dc_backup *b, enum dc_prune_decision turn,
                        struct dc_err *err)
{
    struct sync *s = arg;

    if (turn == DC_PRUNE_KEEP || s->deleted == s->deletions_max)
        return 0;
    const Decant__V1alpha1__Backup *known = find_known(s, b->name);
    if (turn == DC_PRUNE_NEEDED)
        set_backup_text(s->obstacles, b, "it is " DC_OUTDATED_NEEDED);
    else if (s->oldest && b > s->oldest && known && known->locked_until > s->keeping.now_s)
        record_lock(s, b, known->locked_until);
    else if (delete_backup(s, b, err) != 0)
        return -1;
    s->deleted += b->state == DC_BACKUP_GONE;
    return 0;
}

static int delete_outdated(struct sync *s, struct dc_err *err)
{
    s->deletions_max = DC_MAX(s->c.n / BACKUPS_PER_DELETION, (size_t)DELETIONS_USUAL);
    s->deletions_max = DC_MIN(s->deletions_max, (size_t)DELETIONS_MAX);
    dc_catalogue_clear_marks(&s->c);
    dc_catalogue_foreach (&s->c, b)
        dc_catalogue_mark_needed(&s->keeping, &s->c, b);
    dc_catalogue_foreach (&s->c, b)
        if (!s->oldest && is_outdated(b) && !dc_backup_is_marked(&s->c, b))
            s->oldest = b;
    if (dc_prune_each(&s->c, &s->keeping, prune_backup, s, err) != 0)
        return -1;
    s->reply->has_more = s->deleted == s->deletions_max ||
                         (s->locked.name && s->oldest && s->oldest->state == DC_BACKUP_GONE);
    return 0;
}

/* --- Building the response --- */

static const char *describe_access(const struct dc_backup *b)
{
    if (b->is_newer)
        return "Newer";
    if (b->state == DC_BACKUP_NEEDS_KEY)
        return "KeyMissing";
    return b->is_archived ? "Archived" : b->state == DC_BACKUP_UNREADABLE ? "Refused" : "";
}

/* Allocates a Backup message. `ret` points into the reply, which frees it even on failure. */
static int begin_backup(const char *name, const char *outdated, Decant__V1alpha1__Backup **ret,
                        struct dc_err *err)
{
    *ret = dc_msg_new(&decant__v1alpha1__backup__descriptor);
    if (!*ret)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    return dc_msg_text(&(*ret)->name, name, err) == 0
               ? dc_msg_text(&(*ret)->outdated, outdated, err)
               : -1;
}

static int describe_backup(const struct sync *s, const struct dc_backup *b,
                           Decant__V1alpha1__Backup **ret, struct dc_err *err)
{
    dc_autojson json_t *last_copies = dc_backup_list_last_copies(&s->c, b);
    const char *periods[DC_PERIODS];
    char losses[DC_LOSSES_TEXT];
    size_t n = 0;

    if (begin_backup(
            b->name,
            b->keep_reason ? "" : get_backup_text(s->obstacles, b, "it is queued for deletion"),
            ret, err) != 0)
        return -1;
    Decant__V1alpha1__Backup *m = *ret;
    m->stored_bytes = b->bytes;
    m->completion_time = b->record.time_s > 0 ? b->record.time_s : b->stored_s;
    m->continues = dc_catalogue_is_mid_chain(&s->c, b);
    m->drill_time = b->drill.tried_s;
    m->restore_time = b->drill.restored_s;
    m->suspect = b->drill.is_suspect;
    m->has_live_files = dc_losses_parse(b->record.indications) & DC_LOSS_LIVE_FILES;
    m->is_last_verified =
        b->keep_reason && strcmp(b->keep_reason, DC_OUTDATED_LAST_VERIFIED) == 0;
    for (unsigned period = 0; period < DC_PERIODS; period++)
        if (b->periods & 1u << period)
            periods[n++] = dc_retention_reason(period);
    if (dc_msg_text(&m->manifests, b->has_manifests ? dc_backup_manifests_name(b) : "", err) !=
            0 ||
        dc_msg_text(&m->damage, dc_backup_describe_damage(b), err) != 0 ||
        dc_msg_text(&m->hold, get_backup_text(s->holds, b, ""), err) != 0 ||
        dc_msg_text(&m->losses, dc_losses_format(b->losses, losses), err) != 0 ||
        dc_msg_text(&m->key, b->key, err) != 0 ||
        dc_msg_text(&m->access, describe_access(b), err) != 0 ||
        dc_msg_texts(periods, n, &m->n_kept_as, &m->kept_as, err) != 0 ||
        dc_names_to_field(b->missing, &m->n_missing_volumes, &m->missing_volumes, err) != 0)
        return -1;
    return dc_names_to_field(last_copies, &m->n_last_copy_of, &m->last_copy_of, err);
}

static bool is_stored(const struct dc_backup *b)
{
    return b->is_ours && b->state != DC_BACKUP_UNFINISHED && b->state != DC_BACKUP_GONE;
}

static int describe_all(const struct sync *s, struct dc_err *err)
{
    Decant__V1alpha1__SyncBackupsResponse *to = s->reply;
    const char *unfinished[NAMES_MAX], *lost[NAMES_MAX];
    char ambiguity[DC_AMBIGUITY_SIZE];
    size_t n_unfinished = 0, n_lost = 0, left = 0;

    dc_history_describe_ambiguity(&s->c, ambiguity);
    if (dc_msg_text(&to->ambiguity, ambiguity, err) != 0 ||
        dc_msg_list(s->c.n, (void *)&to->backups, err) != 0 ||
        dc_msg_list(s->c.n, (void *)&to->disowned, err) != 0)
        return -1;
    dc_catalogue_foreach (&s->c, b)
        left += is_stored(b);
    dc_catalogue_foreach (&s->c, b) {
        const char *disowned = get_backup_text(s->disowned, b, NULL);

        if (disowned &&
            begin_backup(b->name, disowned, &to->disowned[to->n_disowned++], err) != 0)
            return -1;
        if (is_stored(b) && (left-- <= s->req->limit || b->held) &&
            describe_backup(s, b, &to->backups[to->n_backups++], err) != 0)
            return -1;
        if (b->is_ours && b->state == DC_BACKUP_UNFINISHED && n_unfinished < NAMES_MAX)
            unfinished[n_unfinished++] = b->name;
        if (b->is_ours && b->state == DC_BACKUP_GONE && b->keep_reason &&
            left < s->req->limit && n_lost < NAMES_MAX)
            lost[n_lost++] = b->name;
    }
    if (s->locked.name && begin_backup(s->locked.name, "", &to->locked, err) != 0)
        return -1;
    if (to->locked)
        to->locked->locked_until = s->locked.until_s;
    to->failure = s->failure.kind != DC_OK ? dc_fill_error_new(&s->failure) : NULL;
    if (s->failure.kind != DC_OK && !to->failure)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    if (dc_msg_texts(unfinished, n_unfinished, &to->n_unfinished, &to->unfinished, err) != 0)
        return -1;
    return dc_msg_texts(lost, n_lost, &to->n_lost, &to->lost, err);
}

/* --- Entry point --- */

static int parse_request(struct sync *s, struct dc_err *err)
{
    const Decant__V1alpha1__Retention *r = s->req->retention;

    if (!s->req->owner[0] || !s->req->schedule[0] || s->req->limit == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "expected an owner, a schedule and a limit");
    if (!s->req->lists_releases)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "decant-controller is too old for this agent; finish the upgrade");
    s->known_names = calloc(s->req->n_known + 1, sizeof *s->known_names);
    if (!s->known_names)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    for (size_t i = 0; i < s->req->n_known; i++)
        s->known_names[i] = s->req->known[i]->name;
    s->keeping =
        (struct dc_prune_policy){.is_owner = true, .in_use = DC_NAMES_OF(s->req, in_use)};
    if (!r)
        return 0;
    if (r->n_periods > DC_PERIODS || r->n_zone_changes > DC_ZONE_CHANGES ||
        r->n_zone_offsets != r->n_zone_changes || r->base.n_unknown_fields > 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "retention: it has rules that this agent does not support");
    s->keeping.rules = (struct dc_retention){.last = r->last, .zone = &s->zone};
    s->keeping.volumes_to_forget = DC_NAMES_OF(r, volumes_to_forget);
    s->keeping.last_copy_ttl_s = DC_MAX(r->last_copy_ttl, 0);
    s->keeping.keys_to_forget = DC_NAMES_OF(r, keys_to_forget);
    for (size_t i = 0; i < r->n_periods; i++)
        s->keeping.rules.periods[i] = r->periods[i];
    s->zone.n_changes = r->n_zone_changes;
    for (size_t i = 0; i < r->n_zone_changes; i++) {
        s->zone.change_s[i] = r->zone_changes[i];
        s->zone.offset_s[i] = r->zone_offsets[i];
    }
    return 0;
}

static void end_sync(struct sync *s)
{
    dc_catalogue_done(&s->c);
    free(s->known_names);
    json_decref(s->holds);
    json_decref(s->obstacles);
    json_decref(s->disowned);
}

int dc_serve_sync_backups(struct dc_push_object *o, const void *request, void *reply,
                          struct dc_err *err)
{
    const struct dc_store_prefix top = dc_store_get_prefix(o->store);
    DC_AUTO(end_sync)
    struct sync s = {.req = request,
                     .reply = reply,
                     .is_locked = o->lock.until_s > 0,
                     .holds = json_object(),
                     .obstacles = json_object(),
                     .disowned = json_object()};

    if (parse_request(&s, err) != 0 || list_backups(&s, &top, err) != 0 ||
        read_backups(&s, err) != 0 || find_owned_backups(&s, err) != 0)
        return -1;
    dc_catalogue_foreach (&s.c, b)
        if (is_stored(b) &&
            ((sync_hold(&s, b, err) != 0 && defer_permanent_error(&s, err) != 0) ||
             (sync_drill_file(&s, b, err) != 0 && defer_permanent_error(&s, err) != 0)))
            return -1;
    s.keeping.now_s = dc_store_now(o->store);
    if (may_lack_drill_files(&s))
        s.keeping.rules = (struct dc_retention){0};
    const bool deletes = (s.req->deletes || s.req->deletes_with_any_agent) && !s.c.scope[0];
    if (apply_retention(&s, err) != 0 || (deletes && delete_outdated(&s, err) != 0))
        return -1;
    if (describe_all(&s, err) != 0)
        return -1;
    /* Omit the summary if it might not fit in the message. */
    if (protobuf_c_message_get_packed_size(reply) < DC_MIB / 2)
        s.reply->summary.data = dc_summary_make(&s.c, &s.reply->summary.len);
    return 0;
}
