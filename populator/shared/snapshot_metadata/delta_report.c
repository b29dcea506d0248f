// SPDX-License-Identifier: Apache-2.0
/* shared/snapshot_metadata/delta_report.c - formats and parses a report of changed blocks. */
#include "shared/snapshot_metadata/delta_report.h"

#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"

/* Returns NULL if there are too many ranges. */
static json_t *list_ranges(const struct dc_block_map *map)
{
    dc_autojson json_t *ranges = json_array();
    uint64_t start = 0;

    for (uint64_t at = 0; at < map->capacity_bytes; at += map->unit_bytes) {
        const uint64_t end = DC_MIN(at + map->unit_bytes, map->capacity_bytes);

        if (!dc_block_map_is_changed(map, at))
            start = end;
        else if (end == map->capacity_bytes || !dc_block_map_is_changed(map, end))
            (void)json_array_append_new(ranges,
                                        json_pack("[II]", (json_int_t)start, (json_int_t)end));
        if (json_array_size(ranges) > DC_DELTA_REPORT_RANGES_MAX)
            return NULL;
    }
    return dc_steal(ranges);
}

static json_t *describe_failure(enum dc_err_kind kind, const char *message)
{
    char printable[sizeof((struct dc_err *)0)->msg];

    (void)dc_escape_unprintable(message, printable, sizeof printable);
    return json_pack("{ss ss}", "error", printable, "reason", dc_err_reason(kind));
}

char *dc_delta_report_format(const struct dc_block_map *map, const struct dc_err *failure)
{
    dc_autojson json_t *report = map ? json_pack("{so}", "changed", list_ranges(map))
                                     : describe_failure(failure->kind, failure->msg);

    if (!report)
        report = describe_failure(DC_EXHAUSTED, "the driver reports too many ranges to list");
    return dc_xcheck(dc_json_text(report));
}

int dc_delta_report_parse(const char *text, json_t **ret_ranges, struct dc_err *err)
{
    dc_autojson json_t *report = NULL;

    if (dc_json_parse(text, strlen(text), &report, &(struct dc_err){0}) != 0)
        return dc_fail(err, DC_REMOTE, 0,
                       "the annotation " DC_ANNOTATION_CHANGES " is not JSON");
    json_t *ranges = json_object_get(report, "changed");

    if (json_is_array(ranges)) {
        *ret_ranges = json_incref(ranges);
        return 0;
    }
    const enum dc_err_kind kind = dc_err_kind_of(dc_json_text_or_empty(report, "reason"));
    /* DC_FENCED and DC_PRECONDITION stand for FAILED_PRECONDITION: tracking is not enabled. */
    const bool is_off = kind == DC_UNSUPPORTED || kind == DC_FENCED || kind == DC_PRECONDITION;

    return dc_fail(err, is_off ? DC_UNSUPPORTED : DC_REMOTE, 0, "%s",
                   dc_json_text_or_empty(report, "error"));
}

uint64_t dc_delta_report_count(const json_t *ranges, uint64_t start, uint64_t end)
{
    const json_t *range;
    uint64_t bytes = 0;
    size_t i;

    json_array_foreach (ranges, i, range) {
        const uint64_t first = (uint64_t)json_integer_value(json_array_get(range, 0));
        const uint64_t last = (uint64_t)json_integer_value(json_array_get(range, 1));
        const uint64_t from = DC_MAX(start, first), to = DC_MIN(end, last);

        bytes += to > from ? to - from : 0;
    }
    return bytes;
}
