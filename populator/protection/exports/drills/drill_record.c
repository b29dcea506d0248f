// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drills/drill_record.c - reads and writes the results of restore tests in a list of
 * backups. Field names are defined in deploy/crds/volumeexports.yaml.
 */
#include "exports/drills/drill_record.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "exports/bucket_layout.h"

/* Returns the index of the named entry, or the list's size if there is none. */
static size_t find_entry(const json_t *list, const char *name)
{
    size_t i = 0;

    while (i < json_array_size(list) && !dc_json_text_is(json_array_get(list, i), "name", name))
        i++;
    return i;
}

static bool continues_chain(const json_t *list, size_t i)
{
    return i > 0 && dc_json_str(json_array_get(list, i), "changesSince");
}

static size_t find_chain_start(const json_t *list, size_t i)
{
    while (continues_chain(list, i))
        i--;
    return i;
}

bool dc_ex_is_trusted(const json_t *entry)
{
    return !json_object_get(entry, "damage") && !dc_json_bool(entry, "suspect");
}

bool dc_ex_can_continue_chain(const json_t *list)
{
    const size_t n = json_array_size(list);

    for (size_t i = n > 0 ? find_chain_start(list, n - 1) : 0; i < n; i++)
        if (!dc_ex_is_trusted(json_array_get(list, i)) ||
            dc_json_str(json_array_get(list, i), "access"))
            return false;
    return true;
}

bool dc_ex_is_acknowledged(const json_t *export, const json_t *item)
{
    const json_t *names = dc_json_at(export, "spec.drill.acknowledgedDamage");

    if (json_is_string(item))
        return dc_json_strings_contain(names, json_string_value(item));
    if (dc_json_text_is(item, "access", "KeyMissing") &&
        dc_json_strings_contain(names, dc_json_text_or_empty(item, "key")))
        return true;
    return (json_object_get(item, "damage") || json_object_get(item, "access")) &&
           dc_json_strings_contain(names, dc_json_text_or_empty(item, "name"));
}

/* --- Choosing the next backup to test --- */

/*
 * Without a drill, the completion time counts, because every backup is read back when it is
 * stored.
 */
static int64_t get_read_time(const json_t *entry)
{
    return dc_time_s(entry, dc_json_str(entry, "drillTime") ? "drillTime" : "completionTime");
}

static bool should_drill_first(const json_t *a, const json_t *b)
{
    if (dc_json_bool(a, "suspect") != dc_json_bool(b, "suspect"))
        return dc_json_bool(a, "suspect");
    return get_read_time(a) < get_read_time(b);
}

const char *dc_ex_next_backup_to_test(const json_t *export, const json_t *list, int64_t since_s)
{
    const json_t *next = NULL;

    for (size_t i = 0; i + 1 < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);

        if (dc_time_s(entry, "drillTime") < since_s && !dc_ex_is_acknowledged(export, entry) &&
            !dc_json_str(entry, "outdated") && !dc_json_text_is(entry, "access", "Archived") &&
            !dc_json_text_is(entry, "access", "Newer") &&
            (!next || should_drill_first(entry, next)))
            next = entry;
    }
    return dc_json_str(next, "name");
}

const json_t *dc_ex_find_backup_awaiting_drill(const json_t *list)
{
    const json_t *latest = json_array_get(list, json_array_size(list) - 1), *entry;
    size_t i;

    if (!dc_ex_is_trusted(latest) || dc_json_str(latest, "access") ||
        dc_json_str(latest, "restoreTime") || dc_json_at(latest, "missingVolumes"))
        return NULL;
    json_array_foreach (list, i, entry)
        if (dc_json_bool(entry, "lastVerified") &&
            (!dc_json_at(latest, "losses") || dc_json_at(entry, "losses")))
            return entry;
    return NULL;
}

/* --- Recording results --- */

/* Replaces an entry, which may be shared, with a modifiable copy. */
static json_t *replace_entry(json_t *list, size_t i)
{
    json_t *copy = json_copy(json_array_get(list, i));

    (void)json_array_set_new(list, i, copy);
    return copy;
}

static void mark_entry_suspect(json_t *list, size_t i)
{
    if (dc_ex_is_trusted(json_array_get(list, i)))
        (void)dc_json_put(replace_entry(list, i), "suspect", json_true());
}

static void mark_chain_suspect(json_t *list, size_t member)
{
    size_t i = find_chain_start(list, member);

    do
        mark_entry_suspect(list, i);
    while (continues_chain(list, ++i));
}

bool dc_ex_record_drill_outcome(json_t *list, const char *name,
                                enum dc_ex_drill_outcome outcome, const char *why,
                                int64_t now_s)
{
    const size_t at = find_entry(list, name);
    json_t *entry = replace_entry(list, at);

    /*
     * The result with the later drillTime wins, so make it increase even if the clock was set
     * back.
     */
    if (!dc_json_put(entry, "drillTime",
                     dc_time_to_json(DC_MAX(now_s, dc_time_s(entry, "drillTime") + 1))))
        return false;
    if (outcome == DC_EX_UNDECIDED)
        return true;
    (void)json_object_del(entry, "suspect");
    if (outcome == DC_EX_RESTORED) {
        (void)json_object_del(entry, "damage");
        return dc_json_put(entry, "restoreTime", dc_time_to_json(now_s));
    }
    const bool is_known = json_object_get(entry, "damage") != NULL;
    if (!dc_json_put(entry, "damage", json_string(why)))
        return false;
    if (!is_known)
        mark_chain_suspect(list, at);
    return true;
}

/*
 * Ignores damage found by listing the bucket, because the listing already identifies every
 * affected backup.
 */
static bool is_suspect_after_drill(const json_t *entry)
{
    return dc_json_bool(entry, "suspect") ||
           (json_object_get(entry, "damage") &&
            dc_time_s(entry, "drillTime") > dc_time_s(entry, "restoreTime"));
}

void dc_ex_inherit_suspicion(json_t *list)
{
    const size_t last = json_array_size(list) - 1;

    if (json_array_size(list) == 0 || !continues_chain(list, last) ||
        dc_json_str(json_array_get(list, last), "restoreTime") ||
        !is_suspect_after_drill(json_array_get(list, last - 1)))
        return;
    mark_entry_suspect(list, last);
}
