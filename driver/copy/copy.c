// SPDX-License-Identifier: Apache-2.0
/* copy/copy.c - decant copy: one fill, watched. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/num.h"
#include "copy/commands.h"
#include "copy/display.h"
#include "copy/line.h"
#include "copy/option_checks.h"
#include "copy/report.h"
#include "copy/signals.h"

struct copy {
    const struct cli_settings *s;
    struct cli_source source;
    struct cli_target target;
    struct dc_loop *loop;
    struct cli_stop *stop;
    struct dc_fill *fill; /* NULL: not started, or ended */
    struct cli_display display;
    struct cli_result result;
    char last_words[512];
};

static void copy_take(struct copy *c, const struct dc_fill_progress *progress)
{
    c->result.connections = DC_MAX(c->result.connections, progress->connections);
    c->result.progress = *progress;
    cli_display_take(&c->display, progress);
}

static void on_progress(void *arg, const struct dc_fill_progress *progress)
{
    copy_take(arg, progress);
}

static void on_done(void *arg, const struct dc_fill_progress *progress,
                    const struct dc_err *err)
{
    struct copy *c = arg;

    c->fill = NULL;
    copy_take(c, progress);
    c->result.err = *err;
    c->result.code = cli_exit_of(err, progress->format);
    dc_loop_stop(c->loop);
}

static void on_stop(void *arg)
{
    struct copy *c = arg;

    if (c->fill)
        dc_fill_cancel(c->fill);
}

static struct dc_fill_spec copy_spec(const struct copy *c)
{
    static const char *const formats[] = {
        [CLI_FORMAT_RAW] = "raw", [CLI_FORMAT_QCOW2] = "qcow2", [CLI_FORMAT_VMDK] = "vmdk",
        [CLI_FORMAT_VDI] = "vdi", [CLI_FORMAT_VHD] = "vhd",     [CLI_FORMAT_VHDX] = "vhdx",
    };
    static const enum dc_engine engines[] = {[CLI_ENGINE_AUTO] = DC_ENGINE_AUTO,
                                             [CLI_ENGINE_URING] = DC_ENGINE_URING,
                                             [CLI_ENGINE_THREADS] = DC_ENGINE_THREADS};
    static const char *const compressions[] = {[CLI_COMPRESSION_NONE] = "none",
                                               [CLI_COMPRESSION_GZIP] = "gzip",
                                               [CLI_COMPRESSION_ZSTD] = "zstd"};
    const struct cli_settings *s = c->s;
    struct dc_source_spec source = c->source.spec;
    const char *tmp = getenv("TMPDIR");

    source.compression = compressions[s->compression];
    return (struct dc_fill_spec){.id = "copy",
                                 .source = source,
                                 .target = c->target.kind,
                                 .target_path = c->target.path,
                                 .file_bytes = s->size,
                                 .max_bytes = s->size,
                                 .checksum = s->checksum,
                                 .format = formats[s->format],
                                 .memory_bytes = s->memory,
                                 .fast_unpack = true,
                                 .engine = engines[s->engine],
                                 .connections = (unsigned)s->connections,
                                 .journal_path = s->journal,
                                 .spill_dir = tmp && tmp[0] ? tmp : NULL,
                                 .verify = s->verify,
                                 .preallocate = s->preallocate,
                                 .keep_tail = s->tail == CLI_TAIL_KEEP,
                                 .device_nodes = s->device_nodes,
                                 .outside_links = s->outside_links};
}

static int copy_start(struct copy *c, struct dc_err *err)
{
    const struct dc_fill_spec spec = copy_spec(c);
    const struct dc_fill_events ev = {.progress = on_progress, .done = on_done, .arg = c};

    cli_report_last_words(c->s->target, c->s->journal != NULL, c->last_words,
                          sizeof c->last_words);
    if (dc_loop_new(&c->loop, err) != 0 ||
        cli_stop_start(c->loop, on_stop, c, c->last_words, &c->stop, err) != 0)
        return -1;
    return dc_fill_start(c->loop, &spec, &ev, &c->fill, err);
}

static void copy_run(struct copy *c)
{
    uint64_t begin = dc_clock_ns();
    struct dc_err err = {0};

    if (copy_start(c, &err) == 0) {
        cli_display_open(&c->display, c->loop, (enum cli_progress)c->s->progress);
        int rc = dc_loop_run(c->loop, &err);
        if (rc == 0)
            cli_display_close(&c->display, c->result.code == CLI_OK);
    }
    if (err.kind != DC_OK) {
        c->result.err = err;
        c->result.code = cli_exit_of(&err, "");
    }
    cli_stop_end(c->stop);
    dc_loop_free(c->loop);
    c->result.seconds = (double)(dc_clock_ns() - begin) / (double)DC_NS_PER_S;
}

/* What the command line alone can be wrong about. */
static int copy_prepare(struct copy *c, struct dc_err *err)
{
    char checksum[DC_DIGEST_TEXT];

    if (c->s->checksum && dc_checksum_take(c->s->checksum, checksum, err) != 0)
        return dc_wrap(err, "--checksum");
    if (cli_source_take(c->s, &c->source, err) != 0 ||
        cli_target_take(c->s, &c->source, &c->target, err) != 0)
        return -1;
    return cli_rules_check(c->s, &c->source, &c->target, err);
}

enum cli_exit cli_copy(const struct cli_settings *s)
{
    struct copy c = {.s = s};
    struct dc_err err = {0};
    enum cli_exit code;

    if (copy_prepare(&c, &err) == 0) {
        c.result.s = s;
        c.result.source = c.source.name;
        c.result.kind = c.target.kind;
        copy_run(&c);
        code = c.result.code;
        if (!cli_report_copy(&c.result) && code == CLI_OK)
            code = CLI_INTERNAL;
    } else {
        cli_line(stderr, "decant copy: %s", err.msg);
        code = err.kind == DC_BAD_INPUT ? CLI_USAGE : cli_exit_of(&err, "");
    }
    cli_source_done(&c.source);
    cli_target_done(&c.target);
    return code;
}
