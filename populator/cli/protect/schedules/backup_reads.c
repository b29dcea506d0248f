// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedules/backup_reads.c - formats status.lastReads of a VolumeExport. */
#include "cli/protect/schedules/backup_reads.h"

#include "base/num.h"

void cli_describe_backup_reads(const json_t *exports, const char *name, struct dc_buf *text)
{
    const json_t *export = dc_json_find(exports, "status.lastReads.backup", name);
    const json_t *reads = dc_json_at(export, "status.lastReads");
    const json_t *hidden =
        dc_json_find(dc_json_at(export, "status.hiddenChanges"), "backup", name);
    const uint64_t read = (uint64_t)dc_json_int(reads, "readBytes");
    const uint64_t skipped = (uint64_t)dc_json_int(reads, "skippedBytes");
    const long long skipped_files = dc_json_int(reads, "skippedFiles");
    const long long recent_files = dc_json_int(reads, "recentFiles");
    const char *error = dc_json_str(reads, "trackingError");
    const char *reason = error ? error : dc_json_str(reads, "fullReadReason");
    char part[DC_SIZE_TEXT], total[DC_SIZE_TEXT];

    if (skipped > 0 || recent_files + dc_json_int(reads, "changedFiles") > 0)
        (void)dc_buf_addf(text, ". It has read %s of %s", dc_size_text(read, part),
                          dc_size_text(read + skipped, total));
    if (skipped_files > 0)
        (void)dc_buf_addf(text, ", and skipped %lld of %lld files", skipped_files,
                          skipped_files + dc_json_int(reads, "readFiles"));
    if (recent_files > 0)
        (void)dc_buf_addf(text, ". It has read %lld file%s again because of recent timestamps",
                          recent_files, recent_files == 1 ? "" : "s");
    if (hidden)
        (void)dc_buf_addf(text,
                          ". Data in PVC %s that seemed unchanged had changed, so earlier "
                          "backups may lack changes; see the VolumeExport's events",
                          dc_json_text_or_empty(hidden, "volume"));
    else if (reason)
        (void)dc_buf_addf(text, ". It had to read all of %s", reason);
}
