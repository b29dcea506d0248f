// SPDX-License-Identifier: Apache-2.0
/* base/log.c - structured logging, in the form: level=info room=fill msg="..." key=value */
#include "decant/log.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text/text.h"
#include "base/time/clock.h"

#define LINE_MAX_BYTES 4096

static const char *const level_names[] = {"debug", "info", "warn", "error"};

/* These are atomic because any thread reads them for every log line. */
static _Atomic int threshold = DC_LOG_INFO;
static _Atomic(const struct dc_log_writer *) writer; /* NULL means standard error. */

struct line {
    size_t len;
    char text[LINE_MAX_BYTES + 1]; /* The extra byte holds the NUL for custom writers. */
};

static void line_add(struct line *l, const char *s, size_t len)
{
    size_t room = LINE_MAX_BYTES - 1 - l->len; /* Reserve one byte for the newline. */

    if (len > room)
        len = room;
    memcpy(l->text + l->len, s, len);
    l->len += len;
}

static void line_adds(struct line *l, const char *s)
{
    line_add(l, s, strlen(s));
}

static bool needs_no_quotes(const char *s)
{
    if (*s == '\0')
        return false;
    for (bool seen; *s; s += dc_scan_printable_char(s, &seen)) {
        (void)dc_scan_printable_char(s, &seen);
        if (!seen || strchr(" \"=\\", *s))
            return false;
    }
    return true;
}

static void line_add_value(struct line *l, const char *s)
{
    if (!s)
        s = "-";
    if (needs_no_quotes(s)) {
        line_adds(l, s);
        return;
    }
    line_adds(l, "\"");
    while (*s) {
        char escape[DC_VISIBLE_SIZE];
        bool seen;
        size_t len = dc_scan_printable_char(s, &seen);

        if (*s == '"' || *s == '\\')
            line_adds(l, "\\");
        if (!seen)
            (void)dc_escape_char(s, escape);
        line_add(l, seen ? s : escape, seen ? len : strlen(escape));
        s += len;
    }
    line_adds(l, "\"");
}

static void line_add_field(struct line *l, const char *key, const char *value)
{
    line_adds(l, " ");
    line_adds(l, key);
    line_adds(l, "=");
    line_add_value(l, value);
}

static void line_begin(struct line *l, enum dc_log_level level, const char *room,
                       const char *msg, const struct dc_field *fields)
{
    char when[DC_RFC3339_SIZE];

    l->len = 0;
    dc_clock_rfc3339(dc_clock_wall_ms(), true, when);
    line_adds(l, "time=");
    line_adds(l, when);
    line_add_field(l, "level", level_names[level]);
    line_add_field(l, "room", room);
    line_add_field(l, "msg", msg);
    for (; fields && fields->key; fields++)
        line_add_field(l, fields->key, fields->value);
}

static void line_end(struct line *l, enum dc_log_level level)
{
    const struct dc_log_writer *to = atomic_load_explicit(&writer, memory_order_acquire);

    l->text[l->len++] = '\n';
    if (to) {
        l->text[l->len] = '\0';
        to->line(to->arg, level, l->text, l->len);
        return;
    }
    /* There is nowhere to report a failure to write the log. */
    ssize_t ignored = write(STDERR_FILENO, l->text, l->len);
    (void)ignored;
}

void dc_log_fields(enum dc_log_level level, const char *room, const char *msg,
                   const struct dc_field *fields)
{
    struct line l;

    if (level < dc_log_threshold())
        return;
    line_begin(&l, level, room, msg, fields);
    line_end(&l, level);
}

void dc_log_err(enum dc_log_level level, const char *room, const char *msg,
                const struct dc_err *err, const struct dc_field *fields)
{
    struct line l;

    if (level < dc_log_threshold())
        return;
    line_begin(&l, level, room, msg, fields);
    line_add_field(&l, "kind", dc_err_name(err->kind));
    line_add_field(&l, "at", err->at);
    line_add_field(&l, "error", err->msg);
    line_end(&l, level);
}

void dc_debug_line(const char *room, const char *fmt, ...)
{
    char msg[1024];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(msg, sizeof msg, fmt, ap);
    va_end(ap);
    dc_log_fields(DC_LOG_DEBUG, room, msg, NULL);
}

void dc_log_set_threshold(enum dc_log_level level)
{
    atomic_store_explicit(&threshold, (int)level, memory_order_relaxed);
}

enum dc_log_level dc_log_threshold(void)
{
    return (enum dc_log_level)atomic_load_explicit(&threshold, memory_order_relaxed);
}

void dc_log_to(const struct dc_log_writer *to)
{
    atomic_store_explicit(&writer, to, memory_order_release);
}

int dc_log_level_parse(const char *name)
{
    for (int i = 0; i < (int)(sizeof level_names / sizeof level_names[0]); i++) {
        if (strcmp(level_names[i], name) == 0)
            return i;
    }
    return -1;
}
