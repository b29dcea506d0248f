// SPDX-License-Identifier: Apache-2.0
/* copy/copy.c - the commands "decant copy" and "decant inspect". */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/err.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "copy/arguments.h"
#include "copy/disk_file.h"
#include "copy/options.h"
#include "copy/progress.h"
#include "copy/report.h"
#include "copy/signals.h"
#include "files/files_probe.h"
#include "fill/replacement.h"
#include "location/source_kinds.h"
#include "sandbox/sandbox.h"

/* --- decant copy --- */

struct copy {
    const struct copy_settings *s;
    const struct dc_sandbox_options *sandbox;
    struct copy_source source;
    struct copy_target target;
    struct dc_replacement replacement; /* Used only if the target is a file. */
    struct copy_disk_file disk_file;
    struct dc_fill_spec spec;
    struct dc_loop *loop;
    struct copy_stop *stop;
    struct dc_sandboxed *fill; /* NULL unless the copy is running. */
    struct copy_display display;
    struct copy_result result;
    char interrupt_message[512];
};

static void record_progress(void *arg, const struct dc_fill_progress *progress)
{
    struct copy *c = arg;

    c->result.connections = DC_MAX(c->result.connections, progress->connections);
    c->result.progress = *progress;
    copy_display_update(&c->display, progress);
}

static void on_done(void *arg, const struct dc_fill_progress *progress,
                    const struct dc_err *err)
{
    struct copy *c = arg;

    c->fill = NULL;
    record_progress(c, progress);
    c->result.err = *err;
    c->result.code = copy_exit_code_for_error(&c->result.err, progress->format);
    dc_loop_stop(c->loop);
}

static void on_stop(void *arg)
{
    struct copy *c = arg;

    if (c->fill)
        dc_sandboxed_cancel(c->fill);
}

static struct dc_fill_spec make_fill_spec(const struct copy *c)
{
    static const char *const formats[] = {
        [COPY_FORMAT_RAW] = "raw", [COPY_FORMAT_QCOW2] = "qcow2", [COPY_FORMAT_VMDK] = "vmdk",
        [COPY_FORMAT_VDI] = "vdi", [COPY_FORMAT_VHD] = "vhd",     [COPY_FORMAT_VHDX] = "vhdx",
    };
    static const enum dc_engine engines[] = {[COPY_ENGINE_AUTO] = DC_ENGINE_AUTO,
                                             [COPY_ENGINE_URING] = DC_ENGINE_URING,
                                             [COPY_ENGINE_THREADS] = DC_ENGINE_THREADS};
    static const char *const compressions[] = {[COPY_COMPRESSION_NONE] = "none",
                                               [COPY_COMPRESSION_GZIP] = "gzip",
                                               [COPY_COMPRESSION_ZSTD] = "zstd"};
    const struct copy_settings *s = c->s;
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
                                 .keep_tail = s->tail == COPY_TAIL_KEEP,
                                 .device_nodes = s->device_nodes};
}

static int start_copy(struct copy *c, struct dc_err *err)
{
    const struct dc_fill_events ev = {.progress = record_progress, .done = on_done, .arg = c};

    copy_format_interrupt_message(c->s->target, c->target.kind,
                                  c->s->journal || c->source.has_files, c->interrupt_message,
                                  sizeof c->interrupt_message);
    copy_target_wait_for_release(&c->target);
    if (dc_loop_new(&c->loop, err) != 0 ||
        copy_start_signal_thread(c->loop, on_stop, c, c->interrupt_message, &c->stop, err) != 0)
        return -1;
    if (c->target.kind == DC_TARGET_FILE) {
        if (dc_replacement_open(&c->replacement, &c->spec, &c->source.file, err) != 0)
            return -1;
        c->spec.target_path = c->replacement.part.path;
    }
    if (dc_sandboxed_fill_start(c->loop, c->sandbox, &c->spec, &ev, &c->fill, err) != 0)
        return -1;
    if (c->target.kind == DC_TARGET_FILE)
        dc_sandboxed_add_replaced(c->fill, c->target.path);
    return 0;
}

static int commit_file(struct copy *c, struct dc_err *err)
{
    struct dc_replacement *file = &c->replacement;

    if (c->disk_file.directory)
        return copy_disk_file_commit(&c->disk_file, file, err);
    return dc_replacement_commit(file, &c->result.progress.disk_file, err);
}

/* Renames a complete file, and removes an incomplete one unless the journal can resume it. */
static void finish_file(struct copy *c)
{
    struct copy_result *r = &c->result;

    if (r->code == COPY_EXIT_OK && commit_file(c, &r->err) != 0)
        r->code = COPY_EXIT_TARGET;
    r->needs_space_twice =
        c->replacement.has_old && r->progress.touched && r->err.kind == DC_NO_SPACE;
    dc_replacement_close(&c->replacement, &r->progress, &r->err);
    if (c->disk_file.lacks_owner && r->progress.touched)
        (void)snprintf(r->progress.note, sizeof r->progress.note,
                       "the recorded owners could not be set, which requires root");
}

static void run_copy(struct copy *c)
{
    uint64_t begin = dc_clock_ns();
    struct dc_err err = {0};

    if (start_copy(c, &err) == 0) {
        copy_display_open(&c->display, c->loop, (enum copy_progress)c->s->progress);
        int rc = dc_loop_run(c->loop, &err);
        if (rc == 0)
            copy_display_close(&c->display, c->result.code == COPY_EXIT_OK);
    }
    if (err.kind != DC_OK) {
        c->result.err = err;
        c->result.code = copy_exit_code_for_error(&err, "");
    }
    copy_end_signal_thread(dc_steal(c->stop));
    dc_loop_free(dc_steal(c->loop));
    if (c->target.kind == DC_TARGET_FILE)
        finish_file(c);
    c->result.seconds = (double)(dc_clock_ns() - begin) / (double)DC_NS_PER_S;
}

/* Copies again, to disk.img, if the source has turned out to be the backup of that file. */
static void restore_disk_file(struct copy *c)
{
    struct copy_result *r = &c->result;

    if (dc_err_problem(&r->err) != DC_PROBLEM_DISK || !r->progress.disk_file.is_recorded ||
        c->target.kind != DC_TARGET_DIRECTORY || c->spec.source.include ||
        c->spec.source.exclude)
        return;
    dc_err_clear(&r->err);
    if (copy_disk_file_begin(&c->disk_file, &r->progress.disk_file, &c->spec, &c->target,
                             &r->err) != 0) {
        r->code = copy_exit_code_for_error(&r->err, "");
        return;
    }
    *r = (struct copy_result){.s = r->s, .source = r->source, .kind = c->target.kind};
    c->spec = make_fill_spec(c);
    run_copy(c);
}

/* Validates the command line and builds the fill spec. */
static int prepare_copy(struct copy *c, struct dc_err *err)
{
    char checksum[DC_DIGEST_TEXT];

    if (c->s->checksum &&
        (copy_wants_files(c->s) ? dc_checksum_parse : dc_checksum_parse_or_algorithm)(
            c->s->checksum, checksum, err) != 0)
        return dc_wrap(err, "--checksum");
    if (copy_source_parse(c->s, &c->source, err) != 0 ||
        copy_target_parse(c->s, &c->source, &c->target, err) != 0)
        return -1;
    c->spec = make_fill_spec(c);
    if (copy_check_options(c->s, &c->source, &c->target, err) != 0)
        return -1;
    return copy_apply_owner_and_modes(c->s, &c->spec, err);
}

/*
 * Adds the port to the display name of a web source, except in JSON output, where scripts
 * expect a name without it.
 */
static void add_port_to_name(const struct copy_settings *s, struct copy_source *source)
{
    DC_AUTO(dc_url_done) struct dc_url url = {0};

    if (s->output != COPY_OUTPUT_JSON &&
        dc_url_parse(s->source, &url, &(struct dc_err){0}) == 0)
        memcpy(source->name, url.name, sizeof source->name);
}

enum copy_exit copy_run_copy(const struct copy_settings *s,
                             const struct dc_sandbox_options *sandbox)
{
    struct copy c = {.s = s, .sandbox = sandbox};
    struct dc_err err = {0};
    enum copy_exit code;

    if (prepare_copy(&c, &err) == 0) {
        add_port_to_name(s, &c.source);
        c.result.s = s;
        c.result.source = c.source.name;
        c.result.kind = c.target.kind;
        run_copy(&c);
        restore_disk_file(&c);
        code = c.result.code;
        dc_err_advise(&c.result.err, DC_FOR_LOCAL_COMMAND);
        if (!copy_report_copy(&c.result) && code == COPY_EXIT_OK)
            code = COPY_EXIT_INTERNAL;
        copy_print_credentials_hint(&c.source, &c.result.err);
    } else {
        copy_print_line(stderr, "decant copy: %s", err.msg);
        code = err.kind == DC_BAD_INPUT ? COPY_EXIT_USAGE : copy_exit_code_for_error(&err, "");
    }
    copy_source_done(&c.source);
    copy_target_done(&c.target);
    copy_disk_file_done(&c.disk_file);
    return code;
}

/* --- decant inspect --- */

/* Report waiting after this long. A healthy server has sent the start of an image by then. */
enum { INSPECT_QUIET_MS = 4000 };

struct inspect {
    const char *name;
    struct dc_loop_timer quiet;
    struct dc_loop *loop;
    struct copy_stop *stop;
    struct dc_sandboxed *probe; /* NULL unless the probe is running. */
    struct dc_source_info info;
    struct dc_err err;
};

static void on_inspected(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct inspect *i = arg;

    i->probe = NULL;
    i->info = *info;
    i->err = *err;
    dc_loop_stop(i->loop);
}

static void stop_inspecting(void *arg)
{
    struct inspect *i = arg;

    if (!i->probe)
        return;
    dc_sandboxed_cancel(i->probe);
    i->probe = NULL;
    (void)dc_fail(&i->err, DC_CANCELLED, 0, "interrupted");
    dc_loop_stop(i->loop);
}

static void report_slow_source(struct dc_loop_timer *t)
{
    const struct inspect *i = dc_container_of(t, struct inspect, quiet);

    copy_print_line(stderr, "decant: waiting: %s has not sent the start of the image in %d s",
                    i->name, INSPECT_QUIET_MS / 1000);
}

static int wait_for_probe(struct inspect *i, const struct dc_source_spec *spec,
                          struct dc_err *err)
{
    if (dc_source_has_trait(spec, DC_TRAIT_WEB) && !dc_source_has_trait(spec, DC_TRAIT_TREE))
        dc_loop_timer_arm(i->loop, &i->quiet, INSPECT_QUIET_MS);
    int ret = dc_loop_run(i->loop, err);
    dc_loop_timer_disarm(i->loop, &i->quiet);
    return ret;
}

static void probe_source_and_wait(struct inspect *i, const struct dc_sandbox_options *sandbox,
                                  const struct dc_source_spec *spec)
{
    const struct dc_probe_events ev = {.done = on_inspected, .arg = i};
    struct dc_err err = {0};

    if (dc_loop_new(&i->loop, &err) != 0 ||
        copy_start_signal_thread(i->loop, stop_inspecting, i, "\ndecant: interrupted\n",
                                 &i->stop, &err) != 0 ||
        dc_sandboxed_probe_start(i->loop, sandbox, spec, &ev, NULL, &i->probe, &err) != 0 ||
        wait_for_probe(i, spec, &err) != 0)
        i->err = err;
    copy_end_signal_thread(i->stop);
    dc_loop_free(i->loop);
}

enum copy_exit copy_run_inspect(const struct copy_settings *s,
                                const struct dc_sandbox_options *sandbox)
{
    struct copy_source source = {0};
    struct inspect i = {.name = source.name, .quiet.fire = report_slow_source};
    struct dc_err err = {0};

    if (copy_source_parse(s, &source, &err) != 0 ||
        copy_check_options(s, &source, NULL, &err) != 0) {
        copy_print_line(stderr, "decant inspect: %s", err.msg);
        copy_source_done(&source);
        return err.kind == DC_BAD_INPUT ? COPY_EXIT_USAGE : copy_exit_code_for_error(&err, "");
    }
    add_port_to_name(s, &source);
    source.spec.probe_bytes = DC_FILES_PROBE_BYTES;
    probe_source_and_wait(&i, sandbox, &source.spec);
    if (dc_err_problem(&i.err) == DC_PROBLEM_FILES) /* A directory would accept it. */
        dc_err_clear(&i.err);
    dc_err_advise(&i.err, DC_FOR_LOCAL_COMMAND);
    enum copy_exit code = copy_exit_code_for_error(&i.err, i.info.format);
    if (!copy_report_inspect(source.name, &i.info, &i.err, code, (enum copy_output)s->output) &&
        code == COPY_EXIT_OK)
        code = COPY_EXIT_INTERNAL;
    copy_print_credentials_hint(&source, &i.err);
    copy_source_done(&source);
    return code;
}
