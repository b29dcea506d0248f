// SPDX-License-Identifier: Apache-2.0
/*
 * node/state/fill_log.h - persists the generations and outcomes of fills across restarts.
 * DIR/fills.log has one JSON object per line and contains no secrets.
 *
 * Generations only increase, so lines may be in any order and the highest value wins. A fill is
 * open while `seen` exceeds `closed` and `cancelled`. The latest 4096 fills are kept.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/volume/volume_content.h"
#include "decant/err.h"
#include "node/state/journal.h"

struct dc_fill_log;

#define DC_FILL_LOG_FILLS_MAX 4096
/* At this length, the log is compacted to one line per fill. */
#define DC_FILL_LOG_LINES_MAX (2 * DC_FILL_LOG_FILLS_MAX)

/*
 * Formats "uid gid mode seconds nanoseconds" of disk.img and of its directory for fills.log.
 * The text is empty if there is no disk.img.
 */
#define DC_DISK_FILE_TEXT 128
void dc_disk_file_text(const struct dc_volume_content *content, char ret[DC_DISK_FILE_TEXT]);
/*
 * Parses the output of dc_disk_file_text(). Sets `has_disk_file` to whether the text is valid.
 */
void dc_disk_file_parse(const char *text, struct dc_volume_content *ret);

/* The final result of a fill, as reported in FillStatus. */
struct dc_fill_log_outcome {
    char reason[32];   /* Empty on success. */
    char message[512]; /* The error message, or what a successful export omitted. */
    char remedy[32];   /* Empty on success, and in logs from version 0.1. */
    uint64_t http_status, checksum_differs;
    char digest[160], content_sum[48];
    uint64_t total, image, pulled, durable, zero, resumed;
    uint64_t passes;  /* 1 if the error is temporary, regardless of `reason`. */
    uint64_t content; /* 1 if `message` and `disk_file` hold an exported volume's metadata. */
    char disk_file[DC_DISK_FILE_TEXT];
};

/* The logged state of one fill. A generation of 0 means none. */
struct dc_fill_log_entry {
    char fill_id[DC_FILL_ID_MAX + 1];
    int64_t seen;      /* Highest generation started. */
    int64_t cancelled; /* This generation and lower ones must never start. */
    int64_t closed;    /* Highest generation released by the controller. */
    int64_t ended;     /* The generation that `outcome` describes. */
    char claim[DC_NODE_STR_MAX], driver[DC_NODE_STR_MAX], volume_id[DC_NODE_STR_MAX];
    struct dc_fill_log_outcome outcome;
};

/*
 * Opens the log and calls found() for each fill, least recently updated first. Damaged lines
 * are skipped with a warning. Free `*ret` with dc_fill_log_free().
 */
int dc_fill_log_open(const char *dir,
                     void (*found)(void *arg, const struct dc_fill_log_entry *entry), void *arg,
                     struct dc_fill_log **ret, struct dc_err *err);
void dc_fill_log_free(struct dc_fill_log *l); /* Accepts NULL. */

/*
 * Durably appends the non-empty fields of `entry`. Thread-safe: concurrent callers share one
 * flush.
 */
int dc_fill_log_add(struct dc_fill_log *l, const struct dc_fill_log_entry *entry,
                    struct dc_err *err);

bool dc_fill_log_is_open(const struct dc_fill_log_entry *entry);

/* --- Formatting, parsing and merging lines, without I/O --- */

/*
 * Formats a newline-terminated line, omitting zero and empty fields. The caller frees it.
 * Returns NULL if out of memory.
 */
char *dc_fill_log_format_line(const struct dc_fill_log_entry *entry);
/* Parses a line without its newline. Fails with DC_CORRUPT. */
int dc_fill_log_parse_line(const char *line, struct dc_fill_log_entry *ret, struct dc_err *err);
/* Merges `line` into `into`. Higher generations win, together with their outcomes. */
void dc_fill_log_merge(struct dc_fill_log_entry *into, const struct dc_fill_log_entry *line);
