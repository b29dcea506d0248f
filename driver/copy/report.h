// SPDX-License-Identifier: Apache-2.0
/* copy/report.h - what a command prints at its end: the result, or why it failed. */
#pragma once
#include <stdio.h>

#include "base/text/json.h"
#include "copy/exit_codes.h"
#include "copy/options.h"
#include "decant/fill.h"

/* --- Lines for a terminal, with names in them that anybody may have chosen --- */

/*
 * Print one line, and its end. Control characters in it, line breaks too, are shown as \x1b: the name of
 * a file or an entry must neither move the cursor nor pass for another message.
 */
void copy_line(FILE *out, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* --- What standard output tells at the end, and standard error when it went wrong --- */

struct copy_result {
    const struct copy_settings *s;
    const char *source; /* for people */
    enum dc_target_kind kind;
    struct dc_fill_progress progress;
    unsigned connections; /* at once, at most */
    double seconds;
    struct dc_err err;
    enum copy_exit code;
};

/* Bytes of the image that are data, zeros and durable: without the padding of the last block. */
struct copy_bytes {
    uint64_t data, zero, durable;
};
struct copy_bytes copy_bytes_of(const struct dc_fill_progress *p, enum dc_target_kind kind);

/* What a process says that ends without waiting for its copy. */
void copy_report_last_words(const char *target, bool journal, char *ret, size_t len);
/* False: standard output cannot be written. */
bool copy_report_copy(const struct copy_result *r);
/* err: that the source cannot be copied, or looked at; info->format is "" then. */
bool copy_report_inspect(const char *source, const struct dc_source_info *info,
                         const struct dc_err *err, enum copy_exit code,
                         enum copy_output output);

/* The two results as objects; NULL: out of memory. */
json_t *copy_result_json(const struct copy_result *r);
json_t *copy_inspect_json(const char *source, const struct dc_source_info *info,
                          const struct dc_err *err, enum copy_exit code);

/* --- For results of other commands --- */

/* What was written has to have got there. False: told on standard error. */
bool copy_flush_stdout(void);
/* One line; takes made, where NULL is out of memory. */
bool copy_print_json(json_t *made);
/* Replace the format of copy_print_json(). The function returns whole lines, from malloc. */
void copy_set_json_formatter(char *(*format)(const json_t *value));
json_t *copy_text_json(const char *text); /* null for "" and NULL */
json_t *copy_error_json(const struct dc_err *err, enum copy_exit code);
