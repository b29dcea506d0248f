// SPDX-License-Identifier: Apache-2.0
/* exports/transfer/read_reports.c - turns the agents' ReadSummary into status and events. */
#include "exports/transfer/read_reports.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "exports/bucket_layout.h"
#include "schedules/change_tracking.h"

/* The limits of the CRD. */
#define HIDDEN_CHANGES_MAX 64
#define REASON_SIZE        384

/* Returns NULL for an empty text. A text that was cut within a character loses its rest. */
static json_t *make_reason(const char *text)
{
    char cut[REASON_SIZE];
    json_t *reason = NULL;

    (void)snprintf(cut, sizeof cut, "%.383s", text);
    for (size_t n = strlen(cut); n > 0 && !reason; n--)
        reason = json_stringn(cut, n);
    return reason;
}

json_t *dc_ex_describe_reads(const Decant__V1alpha1__ExportStatus *status, const char *driver,
                             const char *obstacle)
{
    const Decant__V1alpha1__ReadSummary *s = status->read_summary;

    if (!s)
        return NULL;
    const uint64_t skipped = DC_MIN(s->bytes_skipped, status->size);
    const bool blames_driver = s->found_hidden_change && !status->tree && driver[0];

    /* An upload that began before a restart of the controller may have had the changes. */
    return json_pack(
        "{sI sI sI sI sI sI so* so* so* ss*}", "readBytes",
        (json_int_t)(status->size - skipped), "skippedBytes", (json_int_t)skipped, "readFiles",
        (json_int_t)s->files_read, "changedFiles", (json_int_t)s->files_changed, "recentFiles",
        (json_int_t)s->files_recent, "skippedFiles", (json_int_t)s->files_skipped,
        "fullReadReason", make_reason(s->full_read_reason), "trackingError",
        make_reason(skipped == 0 ? obstacle : ""), "foundHiddenChange",
        s->found_hidden_change ? json_true() : NULL, "driver", blames_driver ? driver : NULL);
}

static void add_reads(json_t *sum, const char *volume, const json_t *reads)
{
    static const char *const counts[] = {"readBytes",    "skippedBytes", "readFiles",
                                         "changedFiles", "recentFiles",  "skippedFiles"};
    static const char *const reasons[] = {"fullReadReason", "trackingError"};

    for (size_t i = 0; i < DC_LEN(counts); i++)
        (void)dc_json_put(
            sum, counts[i],
            json_integer(dc_json_int(sum, counts[i]) + dc_json_int(reads, counts[i])));
    for (size_t i = 0; i < DC_LEN(reasons); i++)
        if (dc_json_str(reads, reasons[i]) && !dc_json_str(sum, reasons[i]))
            (void)dc_json_put(
                sum, reasons[i],
                json_sprintf("PVC %s: %s", volume, dc_json_str(reads, reasons[i])));
}

json_t *dc_ex_sum_reads(const json_t *volumes)
{
    dc_autojson json_t *sum = json_object();
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (json_object_get(volume, "reads"))
            add_reads(sum, dc_json_text_or_empty(volume, "name"),
                      json_object_get(volume, "reads"));
    return json_object_size(sum) > 0 ? dc_steal(sum) : NULL;
}

static bool is_listed(const json_t *changes, const json_t *change)
{
    const json_t *other;
    size_t i;

    json_array_foreach (changes, i, other)
        if (json_equal(other, change))
            return true;
    return false;
}

static void warn_of_hidden_change(const json_t *change, struct dc_outcome *out)
{
    const char *driver = dc_json_str(change, "driver");

    dc_add_event(
        out, DC_KUBE_WARNING, "HiddenChange",
        "backup %s has found a change in PVC %s that %s%s did not show. It is correct, "
        "but earlier backups of its chain may lack changes%s",
        dc_json_str(change, "backup"), dc_json_str(change, "volume"),
        driver ? "CSI driver " : "the files' timestamps", driver ? driver : "",
        driver
            ? ". No backup in this namespace uses that driver's changed block tracking while "
              "status.hiddenChanges lists it"
            : "");
}

void dc_ex_report_hidden_changes(const json_t *export, const char *backup, const json_t *push,
                                 struct dc_outcome *out)
{
    const char *acknowledged =
        dc_json_annotation(export, DC_ANNOTATION_ACKNOWLEDGE_HIDDEN_CHANGE);
    json_t *stored = dc_json_at(export, "status.hiddenChanges");
    const json_t *last = json_array_get(stored, json_array_size(stored) - 1), *volume;
    const bool keeps_stored =
        last && !(acknowledged && dc_json_text_is(last, "backup", acknowledged));
    dc_autojson json_t *changes = keeps_stored ? json_copy(stored) : json_array();
    size_t i;

    json_array_foreach (json_object_get(push, "volumes"), i, volume) {
        if (!dc_json_bool(volume, "reads.foundHiddenChange") ||
            (acknowledged && strcmp(acknowledged, backup) == 0))
            continue;
        dc_autojson json_t *change = json_pack("{ss ss sO*}", "backup", backup, "volume",
                                               dc_json_text_or_empty(volume, "name"), "driver",
                                               dc_json_at(volume, "reads.driver"));

        if (is_listed(changes, change) || json_array_size(changes) >= HIDDEN_CHANGES_MAX)
            continue;
        warn_of_hidden_change(change, out);
        (void)json_array_append(changes, change);
    }
    if (json_array_size(changes) > 0)
        (void)dc_json_put(out->status, "hiddenChanges", dc_steal(changes));
}

void dc_ex_report_child_reads(const json_t *export, const json_t *child, struct dc_outcome *out)
{
    const json_t *push = dc_json_at(child, "status.push");
    const bool is_stored = dc_json_str(push, "completionTime") != NULL;
    json_t *reads = json_copy(is_stored ? dc_json_at(push, "reads")
                                        : dc_json_at(export, "status.lastReads"));

    if (reads && is_stored)
        (void)dc_json_put(reads, "backup", json_string(dc_ex_source_name(child)));
    if (reads)
        (void)dc_json_put(out->status, "lastReads", reads);
    dc_ex_report_hidden_changes(export, dc_ex_source_name(child), push, out);
}
