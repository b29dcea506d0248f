// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/status.c - decant status: shows the progress of PVCs, once or continuously.
 *
 * With --watch, the table is redrawn in place on a terminal. Otherwise each change is printed
 * as a line.
 */
#include "cli/commands.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "cli/common/cluster_session.h"
#include "cli/common/object_name.h"
#include "cli/common/preflight.h"
#include "cli/common/pvc_status.h"
#include "cli/common/stale_failure.h"
#include "cli/common/text_output.h"
#include "cli/status/protection_watch.h"
#include "kube/watch.h"
#include "runtime/names.h"

/* Changes within this interval are combined into one redraw. */
#define DRAW_EVERY_MS 150u
/* A backup can become overdue without any change to an object. */
#define CHECK_CLOCK_MS 10000u

enum { CLAIMS, POPULATIONS, WATCHES };

struct follow {
    struct cli_session *session;
    const struct cli_scope *scope;
    enum cli_output output;
    struct dc_kube_watch *watch[WATCHES];
    struct cli_protection_watch protection;
    struct dc_loop_timer timer, clock_timer;
    struct cli_text format; /* Output settings. `columns` is 0 without a terminal. */
    size_t drawn_rows;      /* Number of terminal rows that the previous table occupies. */
    json_t *reported; /* Maps "namespace/name" to the line last printed for that object. */
    /* Whether a watch error was reported, and whether the requested PVC has been seen. */
    bool error_reported, seen;
    bool ended;
    enum copy_exit code;
    struct dc_err err;
};

static void end_watch(struct follow *f, enum copy_exit code)
{
    f->ended = true;
    f->code = code;
    dc_loop_stop(f->session->loop);
}

static json_t *list_objects(const struct dc_kube_watch *w)
{
    const struct dc_kube_cache *cache = dc_kube_watch_cache(w);
    json_t *all = json_array();

    for (void *it = dc_kube_cache_first(cache); it; it = dc_kube_cache_next(cache, it))
        (void)json_array_append(all, dc_kube_cache_object(it));
    return all;
}

/* --- Output to a terminal --- */

/* Draw the table over the previous one. */
static void draw_table(struct follow *f, const struct cli_claim_list *shown)
{
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);

    cli_get_terminal_size(&f->format.columns, &f->format.lines);
    /* Move the cursor up (ECMA-48 CUU). */
    if (f->drawn_rows > 0)
        (void)dc_buf_addf(&page, "\033[%zuA", f->drawn_rows);
    (void)dc_buf_adds(&page, "\r\033[J"); /* Erase everything below the cursor (ECMA-48 ED). */
    size_t head = page.len;
    dc_autobuf struct dc_buf protection = DC_BUF(CLI_OUTPUT_MAX);
    cli_protection_watch_draw(&f->protection, &f->format, &protection);
    const char *below = protection.data ? protection.data : "";
    if (f->format.lines > 1)
        f->format.lines -= (unsigned)DC_MIN(cli_count_rows(below, f->format.columns),
                                            (size_t)f->format.lines - 1);
    cli_format_status_table(&f->format, shown->claims, shown->n, &page);
    (void)dc_buf_adds(&page, below);
    f->drawn_rows = cli_count_rows(page.failed ? "" : page.data + head, f->format.columns);
    if (!page.failed && cli_print(page.data, &f->err) != 0)
        end_watch(f, COPY_EXIT_INTERNAL);
}

/* --- Output as one line per change --- */

static char *format_line(const struct follow *f, const struct cli_claim *c)
{
    dc_autobuf struct dc_buf line = DC_BUF(64 * DC_KIB);

    if (f->output == CLI_OUTPUT_JSON) {
        dc_autojson json_t *j = cli_claim_json(c);

        return cli_format_json(j);
    }
    cli_format_status_line(&f->format, c, &line);
    return dc_buf_steal(&line);
}

static void print_if_new(struct follow *f, const char *key, const char *line)
{
    if (!line)
        return; /* It is too long, or is not valid UTF-8. */
    const char *before = json_string_value(json_object_get(f->reported, key));
    if (before && strcmp(before, line) == 0)
        return;
    (void)json_object_set_new(f->reported, key, json_string(line));
    if (cli_print(line, &f->err) != 0)
        end_watch(f, COPY_EXIT_INTERNAL);
}

static void print_change(struct follow *f, const struct cli_claim *c)
{
    dc_autofree char *key = dc_xasprintf("%s/%s", c->ns, c->name), *line = format_line(f, c);

    print_if_new(f, key, line);
}

static void print_protection_changes(struct follow *f)
{
    dc_autojson json_t *items = cli_protection_watch_items(&f->protection);

    for (size_t i = 0; i < json_array_size(items) && !f->ended; i++) {
        const json_t *item = json_array_get(items, i);
        dc_autofree char *key =
            dc_xasprintf("%s %s/%s", dc_json_str(item, "type"), dc_json_str(item, "namespace"),
                         dc_json_str(item, "name"));
        dc_autobuf struct dc_buf line = DC_BUF(CLI_OUTPUT_MAX);

        cli_text_cell(&line, key, 0);
        cli_text_cell(&line, dc_json_str(item, "health"), 0);
        cli_text_add_sanitized(&line, dc_json_str(item, "message"));
        (void)dc_buf_adds(&line, "\n");
        print_if_new(f, key, line.data);
    }
}

/* --- Handling watch events --- */

/* End the watch once the requested PVC is populated, has failed or does not exist. */
static void check_claim(struct follow *f, const struct cli_claim_list *shown)
{
    if (shown->n == 0 && f->seen) {
        (void)dc_fail(&f->err, DC_NOT_FOUND, 0, "PVC %s/%s was deleted", f->scope->ns,
                      f->scope->name);
        end_watch(f, COPY_EXIT_CLUSTER);
    } else if (shown->n == 0) {
        (void)dc_fail(&f->err, DC_NOT_FOUND, 0,
                      "namespace %s has no PVC %s that references an Import, Clone or Upload",
                      f->scope->ns, f->scope->name);
        end_watch(f, COPY_EXIT_CLUSTER);
    } else if (cli_claim_is_done(&shown->claims[0])) {
        end_watch(f, COPY_EXIT_OK);
    } else if (cli_claim_has_failed(&shown->claims[0])) {
        end_watch(f, COPY_EXIT_WRONG);
    }
    f->seen = shown->n > 0;
}

static void on_redraw_timer(struct dc_loop_timer *t)
{
    struct follow *f = dc_container_of(t, struct follow, timer);
    dc_autojson json_t *claims = list_objects(f->watch[CLAIMS]);
    dc_autojson json_t *populations = list_objects(f->watch[POPULATIONS]);
    DC_AUTO(cli_claim_list_done) struct cli_claim_list shown = {0};

    if (f->ended || !dc_kube_watch_synced(f->watch[CLAIMS]) ||
        !dc_kube_watch_synced(f->watch[POPULATIONS]))
        return;
    f->error_reported = false;
    shown = cli_claim_list_make(claims, populations, dc_clock_wall_ms());
    if (f->format.columns && f->output == CLI_OUTPUT_TEXT)
        draw_table(f, &shown);
    for (size_t i = 0;
         i < shown.n && !f->ended && (!f->format.columns || f->output != CLI_OUTPUT_TEXT); i++)
        print_change(f, &shown.claims[i]);
    if (!f->format.columns)
        print_protection_changes(f);
    if (f->scope->name && !f->ended)
        check_claim(f, &shown);
}

static void schedule_redraw(struct follow *f)
{
    if (!f->timer.armed && f->watch[POPULATIONS])
        dc_loop_timer_arm(f->session->loop, &f->timer, DRAW_EVERY_MS);
}

static void on_clock_timer(struct dc_loop_timer *t)
{
    struct follow *f = dc_container_of(t, struct follow, clock_timer);

    schedule_redraw(f);
    dc_loop_timer_arm(f->session->loop, t, CHECK_CLOCK_MS);
}

static void on_changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    (void)change, (void)old, (void)now;
    schedule_redraw(arg);
}

static void on_synced(void *arg)
{
    schedule_redraw(arg);
}

/*
 * Before the first sync, denied access or a missing kind is fatal. Other watch errors are
 * retried.
 */
static void on_watch_error(void *arg, const struct dc_err *err)
{
    struct follow *f = arg;
    bool synced =
        dc_kube_watch_synced(f->watch[CLAIMS]) && dc_kube_watch_synced(f->watch[POPULATIONS]);

    if (f->ended)
        return;
    if (!synced && (err->kind == DC_DENIED || err->kind == DC_NOT_FOUND)) {
        f->err = *err;
        end_watch(f, COPY_EXIT_CLUSTER);
        return;
    }
    if (!f->error_reported)
        fprintf(stderr, "%sdecant status: trying again: %s\n", f->drawn_rows ? "\n" : "",
                err->msg);
    f->error_reported = true;
    f->drawn_rows = 0; /* Draw the next table below the error message. */
}

static int start_watches(struct follow *f, const char *selector, struct dc_err *err)
{
    static const enum dc_kube_kind kinds[WATCHES] = {DC_KUBE_PVC, DC_KUBE_POPULATION};
    const struct dc_kube_watch_events events = {
        .changed = on_changed, .synced = on_synced, .on_error = on_watch_error, .arg = f};

    /*
     * Watch snapshots and backups only for text output. Readers of the JSON stream expect only
     * PVCs.
     */
    if (!selector && f->output == CLI_OUTPUT_TEXT &&
        cli_protection_watch_start(f->session, f->scope->ns, events, &f->protection, err) != 0)
        return -1;
    if (f->session->interrupted)
        return 0;
    for (size_t i = 0; i < WATCHES; i++) {
        const struct dc_kube_watch_spec spec = {
            .kind = kinds[i], .ns = f->scope->ns, .field_selector = selector};

        if (dc_kube_watch_start(f->session->kube, &spec, &events, &f->watch[i], err) != 0)
            return -1;
    }
    if (!selector)
        dc_loop_timer_arm(f->session->loop, &f->clock_timer, CHECK_CLOCK_MS);
    return dc_loop_run(f->session->loop, err);
}

/*
 * Watch until Ctrl-C (COPY_EXIT_INTERRUPTED), or until the requested PVC is populated
 * (COPY_EXIT_OK) or has failed (COPY_EXIT_WRONG). Sets `err` if the watch fails or the PVC does
 * not exist.
 */
static enum copy_exit watch_claims(struct cli_session *s, const struct cli_scope *place,
                                   enum cli_output output, struct dc_err *err)
{
    dc_autofree char *selector =
        place->name ? dc_xasprintf("metadata.name=%s", place->name) : NULL;
    struct follow f = {.session = s,
                       .scope = place,
                       .output = output,
                       .timer.fire = on_redraw_timer,
                       .clock_timer.fire = on_clock_timer,
                       .format.namespaces = !place->ns,
                       .format.color = cli_wants_color(),
                       .code = COPY_EXIT_INTERRUPTED,
                       .reported = json_object()};

    cli_get_terminal_size(&f.format.columns, &f.format.lines);
    if (start_watches(&f, selector, &f.err) != 0 && !f.ended)
        f.code = COPY_EXIT_INTERNAL;
    dc_loop_timer_disarm(s->loop, &f.timer);
    dc_loop_timer_disarm(s->loop, &f.clock_timer);
    dc_autojson json_t *done =
        f.code == COPY_EXIT_OK
            ? json_incref(dc_kube_cache_get(dc_kube_watch_cache(f.watch[CLAIMS]), place->ns,
                                            place->name))
            : NULL;
    for (size_t i = 0; i < WATCHES; i++)
        dc_kube_watch_stop(f.watch[i]);
    cli_protection_watch_stop(&f.protection);
    json_decref(f.reported);
    if (done && cli_check_populated(s, done, &f.err) != 0)
        f.code = COPY_EXIT_WRONG;
    *err = f.err;
    return f.code;
}

/*
 * Like watch_claims(), but keep watching after a failure that predates the user's correction.
 */
static enum copy_exit watch_attempts(struct cli_session *s, const struct cli_scope *place,
                                     enum cli_output output, struct dc_err *err)
{
    enum copy_exit code;

    do
        code = watch_claims(s, place, output, err);
    while (code == COPY_EXIT_WRONG && err->kind == DC_OK && cli_skip_stale_failure(s, err));
    return s->interrupted ? COPY_EXIT_INTERRUPTED : code;
}

/* --- The command --- */

/* List the selected PVCs or Populations into a new array. */
static int fetch_list(struct cli_session *s, const struct cli_scope *place,
                      enum dc_kube_kind kind, json_t **ret, struct dc_err *err)
{
    dc_autofree char *selector =
        place->name ? dc_xasprintf("metadata.name=%s", place->name) : NULL;
    const struct dc_kube_request list = {.ref = {.kind = kind, .ns = place->ns},
                                         .field_selector = selector};

    return cli_list(s, &list, ret, err) == DC_KUBE_DONE ? 0 : -1;
}

/* Returns a new array of the Imports or Clones, or NULL if no PVC that is shown needs them. */
static json_t *fetch_sources(struct cli_session *s, const char *ns, enum dc_kube_kind kind,
                             const struct cli_claim_list *shown)
{
    json_t *sources = NULL;
    struct dc_err why = {0};
    bool is_needed = false;

    for (const struct cli_claim *c = shown->claims; c < shown->claims + shown->n; c++)
        is_needed |= dc_is_our_claim(c->pvc) &&
                     strcmp(dc_claim_source_kind(c->pvc), dc_kube_resource(kind)->kind) == 0;
    if (is_needed && fetch_list(s, &(struct cli_scope){.ns = ns}, kind, &sources, &why) != 0)
        cli_notify(s, "outdated PVCs are not marked: %s", why.msg);
    return sources;
}

static int print_status(struct cli_session *s, const struct cli_scope *place,
                        enum cli_output output, struct dc_err *err)
{
    dc_autojson json_t *claims = NULL, *populations = NULL;
    DC_AUTO(cli_claim_list_done) struct cli_claim_list shown = {0};

    if (fetch_list(s, place, DC_KUBE_PVC, &claims, err) != 0 ||
        fetch_list(s, place, DC_KUBE_POPULATION, &populations, err) != 0)
        return -1;
    shown = cli_claim_list_make(claims, populations, dc_clock_wall_ms());
    if (json_array_size(claims) == 0 && cli_require_namespace(s, place->ns, err) != 0)
        return -1;
    dc_autojson json_t *imports = fetch_sources(s, place->ns, DC_KUBE_IMPORT, &shown);
    dc_autojson json_t *clones = fetch_sources(s, place->ns, DC_KUBE_CLONE, &shown);

    cli_claim_list_add_sources(&shown, DC_KUBE_IMPORT, imports);
    cli_claim_list_add_sources(&shown, DC_KUBE_CLONE, clones);
    if (place->name && shown.n == 0)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "namespace %s has no PVC %s that references an Import, Clone or Upload",
                       place->ns, place->name);
    if (!place->name && cli_list_protection(s, place->ns, &shown.protection, err) != 0)
        return -1;
    if (!place->name && cli_list_kept_volumes(s, place->ns, &shown, err) != 0)
        return -1;
    return cli_claim_list_print(&shown, place, output, err);
}

enum copy_exit cli_status(const struct cli_settings *settings)
{
    const char *name = settings->claim;
    struct cli_session s = {0};
    struct dc_err err = {0};
    enum copy_exit code = COPY_EXIT_OK;

    if (settings->all_namespaces && (settings->ns || settings->claim)) {
        fprintf(stderr, "decant status: --all-namespaces cannot be combined with %s\n",
                settings->ns ? "--namespace" : "PVC");
        return COPY_EXIT_USAGE;
    }
    if (name && cli_strip_backup_prefix(name) != name)
        return cli_backup_status(settings);
    if (name && cli_strip_kind(name, DC_KUBE_WORKLOADRESTORE) != name)
        return cli_restore_status(settings);
    if (name && cli_strip_kind(name, DC_KUBE_WORKLOADSNAPSHOT) != name)
        return cli_snapshot_status(settings);
    if (cli_session_open(&s, settings, &err) == 0) {
        const struct cli_scope place = {
            .ns = settings->all_namespaces ? NULL
                  : settings->ns           ? settings->ns
                                           : s.config.ns,
            .name = name,
        };

        cli_warn_if_no_controller(&s);
        if (settings->watch)
            code = watch_attempts(&s, &place, (enum cli_output)settings->output, &err);
        else
            (void)print_status(&s, &place, (enum cli_output)settings->output, &err);
    }
    return cli_finish(&s, err.kind == DC_OK || code == COPY_EXIT_WRONG ? code : COPY_EXIT_OK,
                      &err);
}
