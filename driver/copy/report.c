// SPDX-License-Identifier: Apache-2.0
/* copy/report.c - prints a command's final result or error. */
#include "copy/report.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

/* --- Lines for a terminal --- */

void copy_print_line(FILE *out, const char *fmt, ...)
{
    dc_autofree char *text = NULL;
    va_list args;

    va_start(args, fmt);
    int n = vasprintf(&text, fmt, args);
    va_end(args);
    for (const char *at = dc_xcheck(n < 0 ? NULL : text); *at;) {
        char escape[DC_VISIBLE_SIZE];
        bool printable;
        const size_t len = dc_scan_printable_char(at, &printable);

        if (printable) {
            (void)fwrite(at, 1, len, out);
        } else {
            (void)dc_escape_char(at, escape);
            (void)fputs(escape, out);
        }
        at += len;
    }
    (void)fputc('\n', out);
}

/* --- Results --- */

struct copy_bytes copy_count_bytes(const struct dc_fill_progress *p, enum dc_target_kind kind)
{
    bool padded = kind == DC_TARGET_FILE && p->image > 0;
    struct copy_bytes b = {.durable = padded ? DC_MIN(p->durable, p->image) : p->durable};

    b.zero = DC_MIN(p->zero, b.durable);
    b.data = b.durable - b.zero;
    return b;
}

bool copy_flush_stdout(void)
{
    errno = 0;
    if (fflush(stdout) == 0 && !ferror(stdout))
        return true;
    copy_print_line(stderr, "decant: standard output cannot be written: %s",
                    errno ? strerror(errno) : "it is incomplete");
    return false;
}

static char *(*json_formatter)(const json_t *value);

void copy_set_json_formatter(char *(*format)(const json_t *value))
{
    json_formatter = format;
}

bool copy_print_json(json_t *made)
{
    dc_autojson json_t *j = made;
    dc_autofree char *text = !j ? NULL : json_formatter ? json_formatter(j) : dc_json_text(j);

    if (text)
        (void)printf("%s%s", text, json_formatter ? "" : "\n");
    else
        copy_print_line(stderr, "decant: out of memory for the result");
    return copy_flush_stdout() && text;
}

json_t *copy_text_json(const char *text)
{
    return text && text[0] ? json_string(text) : json_null();
}

static json_t *number_or_null(uint64_t n)
{
    return n > 0 ? json_integer((json_int_t)n) : json_null();
}

json_t *copy_error_json(const struct dc_err *err, enum copy_exit code)
{
    if (err->kind == DC_OK)
        return json_null();
    return json_pack("{s:s, s:s, s:s, s:i}", "kind", dc_err_name(err->kind), "reason",
                     dc_err_reason(err->kind), "message", err->msg, "exit", (int)code);
}

/* --- copy --- */

/*
 * Returns the I/O engine requested with --engine, or NULL for auto. An explicit choice never
 * falls back.
 */
static const char *get_requested_engine(const struct copy_settings *s)
{
    static const char *const names[] = {
        [COPY_ENGINE_URING] = "uring", [COPY_ENGINE_THREADS] = "threads"};

    return names[s->engine];
}

json_t *copy_result_json(const struct copy_result *r)
{
    const struct dc_fill_progress *p = &r->progress;
    struct copy_bytes b = copy_count_bytes(p, r->kind);
    bool ok = r->code == COPY_EXIT_OK;
    json_t *j =
        json_pack("{s:s, s:s, s:s, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:f}", "result",
                  copy_exit_name(r->code), "source", r->source, "target", r->s->target,
                  "format", copy_text_json(p->format), "image", number_or_null(p->image),
                  "pulled", (json_int_t)p->pulled, "data", (json_int_t)b.data, "zero",
                  (json_int_t)b.zero, "durable", (json_int_t)b.durable, "resumed",
                  (json_int_t)p->resumed, "seconds", r->seconds);
    dc_autojson json_t *more = json_pack(
        "{s:o, s:o, s:I, s:I, s:o, s:b, s:b, s:b, s:b, s:o, s:o}", "digest",
        copy_text_json(p->digest), "validator", copy_text_json(p->validator), "retries",
        (json_int_t)p->retries, "connections", (json_int_t)r->connections, "engine",
        copy_text_json(get_requested_engine(r->s)), "verified", ok && r->s->verify, "restarted",
        p->restarted, "incomplete", !ok && p->touched, "resumable", !ok && p->resumable,
        "error", copy_error_json(&r->err, r->code), "note", copy_text_json(p->note));

    if (!j || !more || json_object_update(j, more) != 0 ||
        (p->files > 0 && !dc_json_put(j, "files", number_or_null(p->files))) ||
        (p->files_compared > 0 &&
         !dc_json_put(j, "files_compared", number_or_null(p->files_compared))) ||
        (p->differences[0] && !dc_json_put(j, "differences", copy_text_json(p->differences)))) {
        json_decref(j);
        return NULL;
    }
    return j;
}

static void print_copy_text(const struct copy_result *r)
{
    char pulled[DC_SIZE_TEXT], data[DC_SIZE_TEXT], zero[DC_SIZE_TEXT], rate[DC_SIZE_TEXT];
    const struct dc_fill_progress *p = &r->progress;
    struct copy_bytes b = copy_count_bytes(p, r->kind);
    uint64_t now = b.durable - DC_MIN(p->resumed, b.durable);
    double per_s = (double)now / (r->seconds > 0.001 ? r->seconds : 0.001);

    copy_print_line(stdout, "%s is complete and flushed%s", r->s->target,
                    r->s->verify ? ", and was read back and verified" : "");
    copy_print_line(stdout, "  source  %s (%s), %s read, %" PRIu32 " %s", r->source,
                    p->format[0] ? p->format : "unknown format",
                    dc_size_text(p->pulled, pulled), p->retries,
                    p->retries == 1 ? "retry" : "retries");
    if (p->files > 0)
        copy_print_line(stdout, "  files   %" PRIu64 ", of version %s", p->files, p->validator);
    if (p->files_compared > 0)
        printf("  files   %" PRIu64 " compared with the backup's table\n", p->files_compared);
    if (p->differences[0])
        copy_print_line(stdout, "  warning %s", p->differences);
    if (p->digest[0])
        printf("  digest  %s\n", p->digest);
    if (p->restarted)
        printf("  journal the target or the source had changed: started over\n");
    else if (p->resumed > 0)
        printf("  journal %s were kept from an earlier run\n", dc_size_text(p->resumed, data));
    if (p->note[0])
        copy_print_line(stdout, "  note    %s", p->note);
    /* The journal does not record which of the kept bytes are zeros. */
    printf("  target  %s data, %s zeros%s\n"
           "  time    %.2f s, %s/s\n",
           dc_size_text(now - DC_MIN(b.zero, now), data), dc_size_text(b.zero, zero),
           p->resumed > 0 ? " in this run" : "", r->seconds,
           dc_size_text((uint64_t)per_s, rate));
}

/* Says what a failure has left behind. Follows the name of the target. */
static const char *describe_target(bool is_touched, bool is_resumable)
{
    if (is_touched)
        return is_resumable ? "is incomplete; run the same command again to resume"
                            : "is incomplete; do not use it";
    return is_resumable ? "was not changed; run the same command again to resume"
                        : "was not changed";
}

void copy_format_interrupt_message(const char *target, enum dc_target_kind kind, bool journal,
                                   char *ret, size_t len)
{
    (void)snprintf(ret, len, "\ndecant: interrupted\ndecant: the target %.400s %s\n", target,
                   describe_target(kind != DC_TARGET_FILE, journal));
}

static void print_failure(const struct copy_result *r)
{
    const struct dc_fill_progress *p = &r->progress;
    /* Another copy's journal cannot be resumed. */
    const bool is_resumable = p->resumable && r->code != COPY_EXIT_USAGE;
    const bool is_file = r->kind == DC_TARGET_FILE;

    copy_print_line(stderr, "decant: %s",
                    r->err.kind == DC_CANCELLED ? "interrupted" : r->err.msg);
    if (r->needs_space_twice)
        copy_print_line(
            stderr,
            "decant: the old file is kept until the new one is complete, so both need space");
    if (is_file && p->note[0])
        copy_print_line(stderr, "decant: %s", p->note);
    copy_print_line(stderr, "decant: the target %s %s", r->s->target,
                    describe_target(p->touched || (is_resumable && !is_file), is_resumable));
}

bool copy_report_copy(const struct copy_result *r)
{
    if (r->code != COPY_EXIT_OK)
        print_failure(r);
    if (r->s->output == COPY_OUTPUT_JSON)
        return copy_print_json(copy_result_json(r));
    if (r->code == COPY_EXIT_OK)
        print_copy_text(r);
    return copy_flush_stdout();
}

/* --- inspect --- */

/* Returns the image header's details, or JSON null if the format has no header. */
static json_t *image_json(const struct dc_image_info *i)
{
    if (i->version == 0)
        return json_null();
    return json_pack("{s:I, s:I, s:I, s:o, s:o, s:o, s:b, s:o}", "version",
                     (json_int_t)i->version, "cluster_bytes", (json_int_t)i->cluster_bytes,
                     "snapshots", (json_int_t)i->snapshots, "compression",
                     copy_text_json(i->compression), "backing_file",
                     copy_text_json(i->backing_file), "data_file", copy_text_json(i->data_file),
                     "encrypted", i->encrypted, "variant", copy_text_json(i->variant));
}

json_t *copy_inspect_json(const char *source, const struct dc_source_info *info,
                          const struct dc_err *err, enum copy_exit code)
{
    json_t *j =
        json_pack("{s:s, s:s, s:o, s:o}", "result", copy_exit_name(code), "source", source,
                  "refused", code == COPY_EXIT_IMAGE ? json_string(err->msg) : json_null(),
                  "error", copy_error_json(err, code));
    dc_autojson json_t *more = NULL;

    if (!info->format[0])
        return j;
    more = json_pack("{s:s, s:o, s:o, s:o, s:o, s:b, s:o, s:o, s:o}", "format", info->format,
                     "inner", copy_text_json(info->inner), "disk", copy_text_json(info->disk),
                     "served_bytes", number_or_null(info->served_bytes), "virtual_bytes",
                     number_or_null(info->virtual_bytes), "seekable", info->seekable,
                     "validator", copy_text_json(info->validator), "digest",
                     copy_text_json(info->digest), "image", image_json(&info->image));
    if (!j || !more || json_object_update(j, more) != 0 ||
        (info->room_bytes > 0 &&
         !dc_json_put(j, "room_bytes", number_or_null(info->room_bytes))) ||
        (info->files > 0 && !dc_json_put(j, "files", number_or_null(info->files)))) {
        json_decref(j);
        return NULL;
    }
    return j;
}

static void print_row(const char *name, const char *text)
{
    copy_print_line(stdout, "%-14s%s", name, text);
}

static void print_size_row(const char *name, uint64_t bytes)
{
    char text[DC_SIZE_TEXT], line[DC_SIZE_TEXT + 32] = "not known";

    if (bytes > 0)
        (void)snprintf(line, sizeof line, "%" PRIu64 " (%s)", bytes, dc_size_text(bytes, text));
    print_row(name, line);
}

/*
 * Prints the image header's details. Unless `all` is set (for qcow2), empty rows are omitted.
 */
static void print_image_rows(const struct dc_image_info *i, bool all)
{
    char number[32];

    if (i->version == 0)
        return;
    (void)snprintf(number, sizeof number, "%" PRIu32, i->version);
    print_row("version", number);
    if (i->variant[0])
        print_row("variant", i->variant);
    if (all || i->cluster_bytes > 0)
        print_size_row("cluster size", i->cluster_bytes);
    (void)snprintf(number, sizeof number, "%" PRIu32, i->snapshots);
    if (all)
        print_row("snapshots", number);
    if (all || i->compression[0])
        print_row("compression", i->compression[0] ? i->compression : "none");
    if (all || i->backing_file[0])
        print_row("backing file", i->backing_file[0] ? i->backing_file : "none");
    if (i->data_file[0])
        print_row("data file", i->data_file);
    if (i->encrypted)
        print_row("encrypted", "yes");
}

static void print_inspect_text(const char *source, const struct dc_source_info *info,
                               const struct dc_err *err)
{
    char size[DC_SIZE_TEXT];

    print_row("source", source);
    print_row("format", info->format);
    if (info->files > 0) {
        copy_print_line(stdout, "%-14s%" PRIu64, "files", info->files);
        copy_print_line(stdout, "%-14s%" PRIu64 " (%s)", "size", info->virtual_bytes,
                        dc_size_text(info->virtual_bytes, size));
        if (info->room_bytes > 0)
            print_size_row("room to fill", info->room_bytes);
        print_row("validator", info->validator);
        return;
    }
    if (strcmp(info->format, "files") == 0) {
        print_row("files", "not known before the layers are unpacked");
        print_size_row("served size", info->served_bytes);
        print_row("validator", info->validator);
        return;
    }
    if (info->disk[0])
        print_row("disk", info->disk);
    if (info->inner[0])
        print_row("unpacked", info->inner);
    print_size_row("served size", info->served_bytes);
    print_size_row("virtual size", info->virtual_bytes);
    print_image_rows(&info->image,
                     strcmp(info->inner[0] ? info->inner : info->format, "qcow2") == 0);
    print_row("seekable", info->seekable ? "yes" : "no");
    print_row("validator", info->validator[0] ? info->validator : "none");
    if (info->digest[0])
        print_row("digest", info->digest);
    print_row("refused", err->kind == DC_OK ? "no" : err->msg);
}

bool copy_report_inspect(const char *source, const struct dc_source_info *info,
                         const struct dc_err *err, enum copy_exit code, enum copy_output output)
{
    bool told = info->format[0] && (err->kind == DC_OK || code == COPY_EXIT_IMAGE);

    if (err->kind != DC_OK && !told)
        copy_print_line(stderr, "decant: %s",
                        err->kind == DC_CANCELLED ? "interrupted" : err->msg);
    if (output == COPY_OUTPUT_JSON)
        return copy_print_json(copy_inspect_json(source, info, err, code));
    if (info->format[0])
        print_inspect_text(source, info, err);
    return copy_flush_stdout();
}
