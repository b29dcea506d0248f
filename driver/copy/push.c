// SPDX-License-Identifier: Apache-2.0
/* copy/push.c - decant push: a disk to a server that stores it. */
#include "push/push.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/num.h"
#include "chain/names.h"
#include "copy/commands.h"
#include "copy/display.h"
#include "copy/line.h"
#include "copy/object_source.h"
#include "copy/push_format.h"
#include "copy/report.h"
#include "copy/signals.h"
#include "copy/source.h"

#define MAX_TRIES  10
#define LAST_WORDS "decant push: interrupted; the same command sends only what is missing\n"

struct command {
    const struct cli_settings *s;
    struct cli_source to; /* logs in as for a source */
    struct dc_loop *loop;
    struct cli_display display;
    struct dc_fill_progress shown;
    bool interrupted;
    bool lookalike; /* see cli_push_choose_format() */
};

/* --- What is wanted --- */

static int take_words(struct command *c, struct dc_push_spec *spec, struct dc_err *err)
{
    struct cli_settings as_source = *c->s;

    if (!cli_push_is_to_registry(c->s) &&
        strncmp(c->s->target, CLI_S3_SCHEME, strlen(CLI_S3_SCHEME)) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "URL \"%.200s\": expected s3://BUCKET/KEY or docker://HOST/NAME:TAG",
                       c->s->target);
    as_source.source = c->s->target;
    if (cli_source_take(&as_source, &c->to, err) != 0 ||
        cli_push_choose_format(c->s, spec, &c->lookalike, err) != 0)
        return -1;
    if (c->s->verify && cli_push_is_to_registry(c->s))
        return dc_fail(err, DC_BAD_INPUT, 0, "--verify is for s3://");
    if (c->s->changes_since && !cli_push_is_to_chain(c->s))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "--changes-since is for a URL like s3://BUCKET/FOLDER/NAME" DC_CHAIN_ENDING);
    if (access(c->s->source, R_OK) != 0)
        return dc_fail(err, DC_DEVICE, errno, "DISK %s", c->s->source);
    spec->to = c->to.spec;
    return 0;
}

/* --- While it runs --- */

static void on_stop(void *arg)
{
    struct command *c = arg;

    c->interrupted = true;
}

static bool is_stopped(void *arg)
{
    const struct command *c = arg;

    return c->interrupted;
}

static void on_progress(void *arg, const struct dc_push_progress *p)
{
    struct command *c = arg;

    c->shown.state = DC_FILL_WRITING;
    c->shown.written = c->shown.pulled = p->disk;
    c->shown.image = c->shown.total = p->disk_size;
    if (p->checked > 0) {
        c->shown.state = DC_FILL_VERIFYING;
        c->shown.verified =
            (uint64_t)((double)p->disk_size * ((double)p->checked / (double)p->sent));
    }
    (void)snprintf(c->shown.waits, sizeof c->shown.waits, "%s", p->waits);
    cli_display_take(&c->display, &c->shown);
}

static int run_push(struct command *c, struct dc_push_spec *spec, struct dc_push_result *ret,
                    struct dc_err *err)
{
    struct cli_stop *stop = NULL;
    int rc = -1;

    if (dc_loop_new(&c->loop, err) == 0 &&
        cli_stop_start(c->loop, on_stop, c, LAST_WORDS, &stop, err) == 0) {
        spec->loop = c->loop;
        cli_display_open(&c->display, c->loop, (enum cli_progress)c->s->progress);
        rc = (cli_push_is_to_registry(c->s) ? dc_push_to_registry
                                            : dc_push_to_bucket)(spec, ret, err);
        cli_display_close(&c->display, rc == 0);
    }
    cli_stop_end(stop);
    dc_loop_free(c->loop);
    return rc;
}

/* --- What is said of it --- */

/* Unlike in a copy, a server is the target, and a device the source. */
static enum cli_exit exit_of(const struct dc_err *err)
{
    enum cli_exit code = cli_exit_of(err, "raw");

    if (err->kind == DC_DEVICE || err->kind == DC_CHANGED)
        return CLI_SOURCE;
    if (err->kind == DC_CORRUPT)
        return CLI_IMAGE;
    return code == CLI_SOURCE || code == CLI_IMAGE ? CLI_TARGET : code;
}

static void print_text(const struct cli_settings *s, const struct dc_push_spec *spec,
                       const struct dc_push_result *r)
{
    char size[DC_SIZE_TEXT];

    cli_line(stdout, "%s is complete, and %s", s->target,
             s->verify ? "reads back as it was sent" : "verified by the server");
    cli_line(stdout, "  file      %s, %s", dc_export_format_name(spec->format),
             dc_size_text(r->progress.sent, size));
    if (r->progress.resumed > 0)
        cli_line(stdout, "  resumed   %s were there from an earlier run",
                 dc_size_text(r->progress.resumed, size));
    if (r->content.left_out[0])
        cli_line(stdout, "  left out  %s", r->content.left_out);
    if (r->unchanged > 0)
        cli_line(stdout, "  unchanged %s more are in earlier objects of the chain",
                 dc_size_text(r->unchanged, size));
    cli_line(stdout, "  %s  %s", cli_push_is_to_registry(s) ? "image   " : "checksum",
             r->digest);
}

static json_t *result_json(const struct cli_settings *s, const struct dc_push_spec *spec,
                           const struct dc_push_result *r, double seconds,
                           const struct dc_err *err, enum cli_exit code)
{
    const struct dc_push_progress *p = &r->progress;

    return json_pack("{s:s, s:s, s:s, s:s, s:I, s:I, s:I, s:I, s:i, s:f, s:o, s:b, s:o, s:o}",
                     "result", cli_exit_name(code), "source", s->source, "target", s->target,
                     "format", dc_export_format_name(spec->format), "disk",
                     (json_int_t)p->disk_size, "sent", (json_int_t)p->sent, "resumed",
                     (json_int_t)p->resumed, "unchanged", (json_int_t)r->unchanged, "retries",
                     (int)p->retries, "seconds", seconds, "digest", cli_text_json(r->digest),
                     "verified", s->verify && code == CLI_OK, "left_out",
                     cli_text_json(r->content.left_out), "error", cli_error_json(err, code));
}

enum cli_exit cli_push(const struct cli_settings *s)
{
    struct command c = {.s = s};
    struct dc_push_result result = {0};
    struct dc_err err = {0};
    struct dc_push_spec spec = {.path = s->source,
                                .changes_since = s->changes_since,
                                .memory_bytes = s->memory,
                                .connections = (unsigned)s->connections,
                                .max_tries = MAX_TRIES,
                                .read_back = s->verify,
                                .stopped = is_stopped,
                                .progress = on_progress,
                                .arg = &c};
    uint64_t begin = dc_clock_ns();
    enum cli_exit code = CLI_USAGE;

    if (take_words(&c, &spec, &err) == 0) {
        (void)run_push(&c, &spec, &result, &err);
        code = exit_of(&err);
    } else if (err.kind != DC_BAD_INPUT) {
        code = exit_of(&err);
    }
    double seconds = (double)(dc_clock_ns() - begin) / (double)DC_NS_PER_S;
    if (result.new_chain.kind != DC_OK)
        cli_line(
            stderr,
            "decant push: all blocks are stored, as the chain in %s cannot be continued: %s",
            s->changes_since, result.new_chain.msg);
    if (c.lookalike && code == CLI_OK)
        cli_line(stderr,
                 "decant push: the disk looks like something else; read it back with: decant "
                 "copy --compression %s",
                 spec.format == DC_EXPORT_RAW ? "none" : dc_export_format_name(spec.format));
    if (err.kind != DC_OK)
        cli_line(stderr, "decant push: %s", err.msg);
    if (s->output == CLI_OUTPUT_JSON && code != CLI_USAGE) {
        if (!cli_print_json(result_json(s, &spec, &result, seconds, &err, code)) &&
            code == CLI_OK)
            code = CLI_INTERNAL;
    } else if (code == CLI_OK) {
        print_text(s, &spec, &result);
        code = cli_flush_stdout() ? CLI_OK : CLI_INTERNAL;
    }
    cli_source_done(&c.to);
    return code;
}
