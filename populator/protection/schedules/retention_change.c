// SPDX-License-Identifier: Apache-2.0
/* schedules/retention_change.c - compares retention rules, and previews their effect. */
#include "schedules/retention_change.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "kube/object.h"
#include "runtime/schedule/schedule.h"

json_t *dc_describe_retention(const json_t *spec, const json_t *status)
{
    return json_pack("{s{sO* sO* sO* sO* sO*}}", "spec", "timeZone",
                     json_object_get(status, "timeZone"), "snapshotsToKeep",
                     json_object_get(spec, "snapshotsToKeep"), "retention",
                     json_object_get(spec, "retention"), "lastCopyTTLSeconds",
                     json_object_get(spec, "lastCopyTTLSeconds"), "adoptFrom",
                     json_object_get(status, "adoptedFrom"));
}

static int64_t get_last_copy_ttl(const json_t *rules)
{
    const int64_t ttl_s = dc_json_int(rules, "spec.lastCopyTTLSeconds");

    return ttl_s > 0 ? ttl_s : INT64_MAX;
}

bool dc_is_retention_tightened(const json_t *before, const json_t *rules)
{
    const struct dc_retention was = dc_schedule_retention(before, NULL),
                              is = dc_schedule_retention(rules, NULL);
    /* In another time zone, other backups are the first of their period. */
    const bool has_same_zone =
        dc_json_text_is(rules, "spec.timeZone", dc_json_text_or_empty(before, "spec.timeZone"));
    const json_t *owner;
    size_t i;

    if (!dc_retention_has_rule(&is))
        return false;
    for (size_t period = 0; period < DC_PERIODS; period++)
        if (is.periods[period] < was.periods[period] ||
            (was.periods[period] > 0 && !has_same_zone))
            return true;
    json_array_foreach (dc_json_at(rules, "spec.adoptFrom"), i, owner)
        if (!dc_json_strings_contain(dc_json_at(before, "spec.adoptFrom"),
                                     json_string_value(owner)))
            return true;
    return !dc_retention_has_rule(&was) || DC_MAX(is.last, (size_t)1) < was.last ||
           get_last_copy_ttl(rules) < get_last_copy_ttl(before);
}

/* --- The preview. The agent decides from the bucket (catalogue/retention_decision.h). --- */

static int64_t get_backup_time(const json_t *entry)
{
    return dc_retention_parse_name_time(dc_json_text_or_empty(entry, "name"));
}

/* `expiry_s` is the time up to which last copies have expired. */
static struct dc_retained describe_backup(const json_t *entry, int64_t expiry_s)
{
    const bool is_unreadable =
        dc_json_str(entry, "access") && !dc_json_text_is(entry, "access", "Archived");

    return (struct dc_retained){.time_s = get_backup_time(entry),
                                .partial = dc_json_at(entry, "missingVolumes"),
                                .maybe_damaged = is_unreadable ||
                                                 dc_json_str(entry, "damage") ||
                                                 dc_json_bool(entry, "suspect"),
                                .degraded = dc_json_at(entry, "losses"),
                                .held = dc_json_str(entry, "hold"),
                                .pinned = is_unreadable || (dc_json_at(entry, "lastCopyOf") &&
                                                            get_backup_time(entry) > expiry_s)};
}

json_t *dc_list_expiring_backups(const json_t *rules, const json_t *status)
{
    const json_t *list = json_object_get(status, "snapshots"), *entry;
    const size_t n = json_array_size(list);
    const int64_t expiry_s =
        get_backup_time(json_array_get(list, n - 1)) - get_last_copy_ttl(rules);
    dc_autofree struct dc_retained *series = dc_xcalloc(n, sizeof *series);
    json_t *names = json_array();
    struct dc_zone zone;
    size_t i;

    const bool has_zone = dc_zone_load(dc_json_text_or_empty(status, "timeZone"), &zone,
                                       &(struct dc_err){0}) == 0;
    const struct dc_retention retention = dc_schedule_retention(rules, has_zone ? &zone : NULL);
    json_array_foreach (list, i, entry)
        series[i] = describe_backup(entry, expiry_s);
    dc_retention_apply(&retention, series, n);
    json_array_foreach (list, i, entry)
        if (!series[i].kept)
            (void)json_array_append(names, json_object_get(entry, "name"));
    return names;
}

/* --- The confirmation: the export's generation, and a hash of its UID and the rules --- */

static bool format_confirmation(const json_t *export, const json_t *rules, int64_t generation,
                                char ret[DC_CONFIRMATION_SIZE])
{
    dc_autojson json_t *subject =
        json_pack("[s O]", dc_uid(export), json_object_get(rules, "spec"));
    dc_autofree char *text = json_dumps(subject, JSON_COMPACT | JSON_SORT_KEYS);
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(text, strlen(text), hex, &(struct dc_err){0}) != 0)
        return false;
    (void)snprintf(ret, DC_CONFIRMATION_SIZE, "%" PRId64 "-%.12s", generation, hex);
    return true;
}

bool dc_make_confirmation(const json_t *export, const json_t *rules,
                          char ret[DC_CONFIRMATION_SIZE])
{
    return format_confirmation(export, rules, dc_json_int(export, "metadata.generation"), ret);
}

bool dc_is_confirmation(const json_t *export, const json_t *rules, const char *value)
{
    char expected[DC_CONFIRMATION_SIZE];

    if (!value)
        return false;
    const int64_t generation = strtoll(value, NULL, 10);
    return generation >= dc_json_int(export, "status.appliedRetention.generation") &&
           format_confirmation(export, rules, generation, expected) &&
           strcmp(value, expected) == 0;
}
