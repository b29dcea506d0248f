// SPDX-License-Identifier: Apache-2.0
/* exports/backups/sync_request.c - builds the request that retention in a bucket acts on. */
#include "exports/backups/sync_request.h"

#include <stdlib.h>

#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "exports/backups/backup_list.h"
#include "exports/bucket_layout.h"

#define YEAR_S (366 * 86400)

bool dc_ex_wants_adoption(const json_t *export)
{
    const json_t *from = dc_json_at(export, "spec.adoptFrom");

    return json_array_size(from) > 0 &&
           !json_equal(from, dc_json_at(export, "status.adoptedFrom"));
}

const char *dc_ex_find_living_owner(struct dc_view *v, const json_t *export)
{
    const json_t *uid;
    size_t i;

    json_array_foreach (
        dc_ex_wants_adoption(export) ? dc_json_at(export, "spec.adoptFrom") : NULL, i, uid) {
        const json_t *other = dc_view_by_uid(v, DC_KUBE_VOLUMEEXPORT, json_string_value(uid));

        if (other && !dc_json_is_deleting(other) && !dc_json_is_same_object(other, export))
            return json_string_value(uid);
    }
    return NULL;
}

bool dc_ex_may_adopt(const struct dc_ex_syncing *s)
{
    return s->owns_url && !dc_ex_find_living_owner(s->view, s->export);
}

static bool is_adopting(const struct dc_ex_syncing *s)
{
    return dc_ex_wants_adoption(s->export) && dc_ex_may_adopt(s);
}

bool dc_ex_may_expire(const struct dc_ex_syncing *s)
{
    return s->is_retention_applied && !is_adopting(s);
}

void dc_ex_sync_request_done(struct dc_ex_sync_request *r)
{
    free(r->known);
    free(r->message.known);
    free(r->message.lost);
    free(r->message.in_use);
    free(r->message.adopt_from);
    free(r->message.holds);
    free(r->retention.volumes_to_forget);
    free(r->retention.keys_to_forget);
}

#define SET_TEXTS(message, field, array) \
    ((message).field = dc_ex_to_string_array(array, &(message).n_##field))

/*
 * Adds the retention rules. If they need a time zone that is unknown, none are sent and all
 * backups are kept.
 */
static void add_retention(const struct dc_ex_syncing *s, struct dc_ex_sync_request *r)
{
    const struct dc_retention rules = dc_schedule_retention(s->export, NULL);
    Decant__V1alpha1__Retention *to = &r->retention;
    struct dc_err ignored = {0};
    struct dc_zone zone;
    size_t n = 0;

    if (dc_zone_load(s->zone, &zone, &ignored) != 0 && dc_json_at(s->export, "spec.retention"))
        return;
    for (int64_t at_s = 0; at_s < dc_ex_now(s->view) + YEAR_S && n < DC_ZONE_CHANGES; n++) {
        const struct dc_zone_span span = dc_zone_span_at(&zone, at_s);

        r->changes_s[n] = at_s;
        r->offsets_s[n] = span.offset_s;
        at_s = span.until_s;
    }
    for (size_t i = 0; i < DC_PERIODS; i++)
        r->periods[i] = (uint32_t)rules.periods[i];
    to->last = (uint32_t)rules.last;
    to->last_copy_ttl = dc_json_int(s->export, "spec.lastCopyTTLSeconds");
    to->periods = r->periods;
    to->n_periods = DC_PERIODS;
    to->zone_changes = r->changes_s;
    to->zone_offsets = r->offsets_s;
    to->n_zone_changes = to->n_zone_offsets = n;
    r->message.retention = to;
    SET_TEXTS(*to, volumes_to_forget, dc_json_at(s->export, "spec.volumesToForget"));
    SET_TEXTS(*to, keys_to_forget, dc_json_at(s->export, "spec.drill.acknowledgedDamage"));
}

static void add_known_backups(const json_t *list, const json_t *holds,
                              struct dc_ex_sync_request *r)
{
    const json_t *entry;
    size_t i;

    r->known = dc_xcalloc(json_array_size(list), sizeof *r->known);
    r->message.known = dc_xcalloc(json_array_size(list), sizeof(Decant__V1alpha1__Backup *));
    json_array_foreach (list, i, entry) {
        Decant__V1alpha1__Backup *b = r->message.known[r->message.n_known++] = &r->known[i];

        decant__v1alpha1__backup__init(b);
        b->name = dc_ex_cast_away_const(dc_json_text_or_empty(entry, "name"));
        b->stored_bytes = (uint64_t)dc_json_int(entry, "storedBytes");
        b->continues = dc_json_str(entry, "changesSince") != NULL;
        b->locked_until = dc_time_s(entry, "lockedUntil");
        b->drill_time = dc_time_s(entry, "drillTime");
        b->restore_time = dc_time_s(entry, "restoreTime");
        b->damage = dc_ex_cast_away_const(dc_json_text_or_empty(entry, "damage"));
        b->suspect = dc_json_bool(entry, "suspect");
        b->release = dc_json_str(entry, "hold") && !dc_json_text_is(entry, "hold", "Foreign") &&
                     !dc_json_strings_contain(holds, b->name);
        if (dc_json_str(entry, "startTime"))
            r->message.has_only_adopted = false;
    }
}

/* The view owns the array. */
static const json_t *list_backups_in_use(const struct dc_ex_syncing *s)
{
    json_t *names = s->copied ? json_deep_copy(s->copied) : json_array();

    /* This appends nothing unless a drill is running. */
    (void)json_array_append(names, dc_json_at(s->drill, "running.backup"));
    return dc_view_hold(s->view, names);
}

void dc_ex_build_sync_request(const struct dc_ex_syncing *s, const json_t *status,
                              struct dc_ex_sync_request *r)
{
    const json_t *holds = dc_json_at(s->export, "spec.holds");
    const bool adopts = is_adopting(s);
    Decant__V1alpha1__SyncBackupsRequest *m = &r->message;

    *r = (struct dc_ex_sync_request){.message = DECANT__V1ALPHA1__SYNC_BACKUPS_REQUEST__INIT,
                                     .retention = DECANT__V1ALPHA1__RETENTION__INIT};
    m->owner = dc_ex_cast_away_const(dc_uid(s->export));
    m->owner_name = dc_ex_format_owner_name(s->export, r->owner_name);
    m->schedule = dc_ex_cast_away_const(dc_ex_source_name(s->export));
    SET_TEXTS(*m, in_use, list_backups_in_use(s));
    m->writing = dc_ex_cast_away_const(s->is_refused ? "" : s->writing);
    m->deletes = s->may_delete && dc_ex_may_expire(s);
    m->lists_releases = true;
    m->has_only_adopted = dc_json_at(s->export, "spec.adoptFrom") != NULL;
    m->limit = (uint32_t)dc_ex_list_limit(s->export);
    add_retention(s, r);
    add_known_backups(json_object_get(status, "snapshots"), holds, r);
    SET_TEXTS(*m, lost, json_object_get(status, "lost"));
    SET_TEXTS(*m, holds, holds);
    SET_TEXTS(*m, adopt_from, adopts ? dc_json_at(s->export, "spec.adoptFrom") : NULL);
}
