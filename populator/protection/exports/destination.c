// SPDX-License-Identifier: Apache-2.0
/* exports/destination.c - see destination.h. */
#include "exports/destination.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "runtime/scheduled_snapshot.h"

/* --- The agent --- */

void dc_ex_push_message(const json_t *destination, const struct dc_credentials *login,
                        const struct dc_plain_registries *plain, struct dc_ex_push_message *ret)
{
    *ret = (struct dc_ex_push_message){0};
    dc_source_message(destination, login, plain, &ret->to);
    decant__v1alpha1__push__init(&ret->push);
    ret->push.to = &ret->to.source;
    ret->push.format = (char *)(uintptr_t)dc_json_text_or_empty(destination, "format");
    ret->push.changes_since =
        (char *)(uintptr_t)dc_json_text_or_empty(destination, "changesSince");
}

/* An agent speaks of sources. */
const char *dc_ex_push_reason(const char *reason)
{
    static const char *const words[][2] = {{"InvalidSource", "InvalidDestination"},
                                           {"SourceNotFound", "DestinationNotFound"},
                                           {"SourceUnreachable", "DestinationUnreachable"},
                                           {"AlreadyExists", DC_EX_FOLDER_TAKEN}};

    for (size_t i = 0; i < DC_LEN(words); i++)
        if (strcmp(reason, words[i][0]) == 0)
            return words[i][1];
    return reason;
}

void dc_ex_note_push(struct dc_ex_memory *m, const Decant__V1alpha1__FillStatus *status)
{
    m->served = DC_EX_STARTING;
    m->checks = status->phase == DECANT__V1ALPHA1__FILL_PHASE__FLUSHING;
    m->pushed_s = 0;
    m->size = status->total_bytes;
    m->pushed_disk = status->pulled_bytes;
    m->pushed_bytes = status->durable_bytes;
    m->resumed_bytes = status->resumed_bytes;
    if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED && status->error) {
        m->served = DC_EX_STOPPED;
        m->has_login = m->has_folder = false; /* it may be why */
    } else if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED) {
        m->served = DC_EX_STOPPED;
        m->has_folder = false; /* hours may have passed: it is looked at before the manifests */
        m->pushed_s = dc_clock_wall_ms() / 1000;
        m->tree = status->image_bytes == 0;
        dc_ex_forget_failure(m);
        (void)snprintf(m->digest, sizeof m->digest, "%s", status->digest);
    } else if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__WRITING || m->checks) {
        m->served = DC_EX_READABLE;
    }
}

/* --- The status --- */

/* Of one volume; before: what the status has of it. NULL: nothing is known yet. */
static json_t *describe_transfer(const struct dc_ex_observation *s,
                                 const struct dc_ex_memory *m, const json_t *before)
{
    char percent[8] = "100%", done[DC_RFC3339_SIZE] = "";

    if (dc_json_str(before, "completionTime")) /* an earlier controller may have seen it */
        return json_deep_copy(before);
    if (s->observed.pushed_s > 0)
        dc_clock_rfc3339(s->observed.pushed_s * 1000, false, done);
    else if (m->size == 0)
        return before ? json_deep_copy(before) : NULL;
    else
        (void)snprintf(percent, sizeof percent, "%u%%",
                       (unsigned)DC_MIN(m->pushed_disk * 100 / m->size, 99ull));
    return json_pack("{ss sI sI ss* ss*}", "progress", percent, "storedBytes",
                     (json_int_t)m->pushed_bytes, "resumedBytes", (json_int_t)m->resumed_bytes,
                     "digest", done[0] && m->digest[0] ? m->digest : NULL, "completionTime",
                     done[0] ? done : NULL);
}

json_t *dc_ex_push_status(const struct dc_ex_observation *s, const struct dc_ex_memory *m)
{
    return s->observed.pushes ? describe_transfer(s, m, dc_json_at(s->export, "status.push"))
                              : NULL;
}

/* --- The same of several volumes --- */

static json_t *describe_volume(const struct dc_ex_state *volume, unsigned index)
{
    const struct dc_ex_memory *m = volume->memory;
    const json_t *export = volume->seen.export, *before = dc_ex_transfer(export, index);
    dc_autojson json_t *made = describe_transfer(&volume->seen, m, before);
    bool is_new = dc_json_str(made, "completionTime") && !dc_json_str(before, "completionTime");

    if (!made)
        made = json_object();
    if (!dc_json_put(made, "name", json_string(volume->seen.name)))
        return NULL;
    if (!is_new)
        return dc_steal(made);
    dc_autojson json_t *to = dc_ex_volume_destination(export, volume->seen.name);
    return dc_json_put(made, "url", json_incref(dc_json_at(to, "s3.url"))) &&
                   dc_json_put(made, "content",
                               json_string(m->tree ? "archive" : "kubevirt")) &&
                   dc_json_put(made, "size", json_integer((json_int_t)m->size))
               ? dc_steal(made)
               : NULL;
}

static json_int_t sum_up(const json_t *volumes, const char *field)
{
    const json_t *volume;
    json_int_t sum = 0;
    size_t i;

    json_array_foreach (volumes, i, volume)
        sum += dc_json_int(volume, field);
    return sum;
}

/* Each volume counts as much as another, since the sizes of some are not known yet. */
static unsigned average_progress(const json_t *volumes)
{
    const json_t *volume;
    unsigned long sum = 0;
    size_t i;

    json_array_foreach (volumes, i, volume)
        sum += strtoul(dc_json_text_or_empty(volume, "progress"), NULL, 10);
    return (unsigned)(sum / DC_MAX(json_array_size(volumes), 1u));
}

/* Once, as the snapshot may be deleted before the export is. NULL: it lacks none. */
static json_t *list_missing(const json_t *before, const json_t *snapshot)
{
    json_t *names = json_object_get(before, "missingVolumes"), *volume;
    size_t i;

    if (names)
        return json_incref(names);
    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, volume) {
        if (!dc_snapshot_excludes_claim(volume))
            continue;
        if (!names)
            names = json_array();
        (void)json_array_append(names, json_object_get(volume, "name"));
    }
    return names;
}

json_t *dc_ex_workload_push_status(const struct dc_ex_state *all, unsigned n)
{
    const json_t *export = all->seen.export, *before = dc_json_at(export, "status.push");
    const int64_t complete_s = all->seen.observed.complete_s;
    dc_autojson json_t *volumes = json_array();
    char percent[8] = "100%", done[DC_RFC3339_SIZE] = "";

    if (dc_json_str(before, "completionTime"))
        return json_deep_copy(before);
    if (!all->seen.name[0]) /* the WorkloadSnapshot was not read yet */
        return NULL;
    for (unsigned i = 0; i < n; i++)
        if (json_array_append_new(volumes, describe_volume(&all[i], i)) != 0)
            return NULL;
    if (complete_s > 0)
        dc_clock_rfc3339(complete_s * 1000, false, done);
    else
        (void)snprintf(percent, sizeof percent, "%u%%", DC_MIN(average_progress(volumes), 99u));
    dc_autojson json_t *to =
        dc_ex_object_destination(dc_ex_destination(export), DC_EX_MANIFESTS);
    return json_pack("{ss sI sI sO so* sO* ss*}", "progress", percent, "storedBytes",
                     sum_up(volumes, "storedBytes"), "resumedBytes",
                     sum_up(volumes, "resumedBytes"), "volumes", volumes, "missingVolumes",
                     list_missing(before, all->seen.workload_snapshot), "manifests",
                     done[0] ? dc_json_at(to, "s3.url") : NULL, "completionTime",
                     done[0] ? done : NULL);
}
