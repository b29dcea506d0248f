// SPDX-License-Identifier: Apache-2.0
/* copy/report.h - prints a command's final result or error. */
#pragma once
#include <stdio.h>

#include "base/text/json.h"
#include "copy/exit_codes.h"
#include "copy/options.h"
#include "decant/fill.h"

/* --- Printing untrusted names safely --- */

/*
 * Prints a line and a newline. Unprintable characters, including line breaks, are escaped as in
 * \x1b, so that a file name cannot move the cursor or fake another message.
 */
void copy_print_line(FILE *out, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* --- Results on stdout, errors on stderr --- */

struct copy_result {
    const struct copy_settings *s;
    const char *source; /* Display name. */
    enum dc_target_kind kind;
    struct dc_fill_progress progress;
    unsigned connections; /* Peak number of simultaneous connections. */
    double seconds;
    /* The space ran out while the old target file still took up its share. */
    bool needs_space_twice;
    struct dc_err err;
    enum copy_exit code;
};

/* Byte counts for the report, excluding the padding of a file's last block. */
struct copy_bytes {
    uint64_t data, zero, durable;
};
struct copy_bytes copy_count_bytes(const struct dc_fill_progress *p, enum dc_target_kind kind);

/* Formats the message to print if the process exits without waiting for the copy to stop. */
void copy_format_interrupt_message(const char *target, enum dc_target_kind kind, bool journal,
                                   char *ret, size_t len);
/* Prints the result of a copy. Returns false if stdout cannot be written. */
bool copy_report_copy(const struct copy_result *r);
/*
 * Prints the result of an inspection. err is why the source cannot be copied or, if
 * info->format is "", why it could not be inspected.
 */
bool copy_report_inspect(const char *source, const struct dc_source_info *info,
                         const struct dc_err *err, enum copy_exit code,
                         enum copy_output output);

/* Return the result of copy or inspect as a JSON object, or NULL if out of memory. */
json_t *copy_result_json(const struct copy_result *r);
json_t *copy_inspect_json(const char *source, const struct dc_source_info *info,
                          const struct dc_err *err, enum copy_exit code);

/* --- For results of other commands --- */

/* Flushes stdout. On a write error, reports it on stderr and returns false. */
bool copy_flush_stdout(void);
/*
 * Prints `made` and steals its reference. NULL is reported as out of memory. Returns false on
 * failure.
 */
bool copy_print_json(json_t *made);
/*
 * Sets the formatter that copy_print_json() uses. It must return malloc'ed text that ends with
 * a newline.
 */
void copy_set_json_formatter(char *(*format)(const json_t *value));
json_t *copy_text_json(const char *text); /* Returns JSON null for "" and NULL. */
json_t *copy_error_json(const struct dc_err *err, enum copy_exit code);
