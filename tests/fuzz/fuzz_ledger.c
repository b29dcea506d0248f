// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_ledger.c - a line of the agent's list of fills. */
#include "decant/cleanup.h"
#include "fuzz/fuzz.h"
#include "node/state/fill_log.h"

/* Omits the newline, as the log's reader does. */
static char *printed(const struct dc_fill_log_entry *entry)
{
    char *line = dc_fill_log_format_line(entry);
    size_t len = line ? strlen(line) : 0;

    assert(len > 0 && strchr(line, '\n') == line + len - 1);
    line[len - 1] = '\0';
    return line;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = fuzz_text(&data, &size, '\n');
    struct dc_fill_log_entry entry, again, sum = {0};
    struct dc_err err = {0};

    dc_disk_file_parse(text, &(struct dc_volume_content){0});
    if (dc_fill_log_parse_line(text, &entry, &err) != 0) {
        assert(err.kind == DC_CORRUPT);
        return 0;
    }
    dc_autofree char *line = printed(&entry);
    assert(dc_fill_log_parse_line(line, &again, &err) == 0);
    dc_autofree char *more = printed(&again);
    assert(strcmp(line, more) == 0);
    dc_fill_log_merge(&sum, &entry);
    dc_fill_log_merge(&sum, &again); /* merging a known entry changes nothing */
    assert(sum.seen == entry.seen && dc_fill_log_is_open(&sum) == dc_fill_log_is_open(&entry));
    return 0;
}
