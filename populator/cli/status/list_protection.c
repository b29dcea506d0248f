// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/list_protection.c - decant protection: lists every PVC with its last backup and
 * drill.
 */
#include "cli/commands.h"

#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cli/common/preflight.h"
#include "cli/common/pvc_status.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "schedules/backup_coverage.h"
#include "schedules/live_backup.h"
#include "schedules/pvc_outcome.h"
#include "schedules/snapshot_losses.h"

struct report {
    int64_t now_s;
    json_t *rows; /* JSON items or table rows, depending on the output format. */
    size_t counts[DC_COVERAGE_STATES];
};

static json_t *format_time(int64_t time_s)
{
    return time_s > 0 ? dc_time_to_json(time_s) : json_null();
}

static json_t *format_age(int64_t time_s, int64_t now_s, const char *suffix)
{
    char age[CLI_AGE_TEXT];

    if (time_s == 0)
        return json_sprintf("never%s", suffix);
    return json_sprintf("%s ago%s", cli_age_text(DC_MAX(now_s - time_s, (int64_t)0), age),
                        suffix);
}

static json_t *make_item(const json_t *claim, const struct dc_coverage *c)
{
    return json_pack("{ss ss ss ss? ss? so so so sb so ss? so* so*}", "namespace",
                     dc_namespace(claim), "name", dc_name(claim), "state",
                     dc_coverage_name(c->state), "export", c->export, "last_backup", c->backup,
                     "last_backup_time", format_time(c->backup_s), "backup_deadline",
                     format_time(c->deadline_s), "last_drill_time", format_time(c->drill_s),
                     "drill_overdue", c->is_drill_overdue, "last_backup_capture_time",
                     format_time(c->capture_s), "read_error", c->read_error, "losses",
                     dc_losses_to_json(c->losses), "live_files",
                     c->has_live_files ? json_true() : NULL);
}

static json_t *make_note(const struct dc_coverage *c, bool was_recreated)
{
    char losses[DC_LOSSES_TEXT];

    if (c->state == DC_COVERAGE_EXCLUDED)
        return json_string("it has the label " DC_LABEL_EXCLUDE);
    if (c->state == DC_COVERAGE_NO_DATA)
        return json_string("it has no volume yet");
    if (c->read_error)
        return json_sprintf("its backups cannot be read: %s", c->read_error);
    if (c->losses)
        return json_sprintf(
            "its latest backup can be restored, but does not count because of %s",
            dc_losses_format(c->losses, losses));
    if (c->has_live_files)
        return json_string("in its last backup, " DC_LIVE_TEXT);
    return json_string(
        was_recreated ? "it was restored, moved or recreated after the last backup" : "");
}

/* A row shows the export of the last backup. The note adds the one that the state is about. */
static json_t *add_deciding_export(const struct dc_coverage *c, json_t *note)
{
    if (!c->export || !c->backup_export || strcmp(c->export, c->backup_export) == 0)
        return note;
    dc_autojson json_t *rest = note;

    return json_sprintf("its state is that of VolumeExport %s%s%s", c->export,
                        json_string_length(rest) > 0 ? "; " : "", json_string_value(rest));
}

static json_t *make_row(const json_t *claim, const struct dc_coverage *c, int64_t now_s)
{
    const bool was_recreated = c->state == DC_COVERAGE_UNPROTECTED && c->has_earlier_backups;
    const char *export = c->backup_export ? c->backup_export : c->export;

    return json_pack(
        "[sssooso]", dc_namespace(claim), dc_name(claim), dc_coverage_name(c->state),
        was_recreated ? json_string("outdated") : format_age(c->capture_s, now_s, ""),
        format_age(c->drill_s, now_s, c->is_drill_overdue ? " (overdue)" : ""),
        export ? export : "-", add_deciding_export(c, make_note(c, was_recreated)));
}

static int print_table(const struct report *r, const char *ns, struct dc_err *err)
{
    static const char *const head[] = {"NAMESPACE",   "PVC",        "STATE",
                                       "LAST BACKUP", "LAST DRILL", "VOLUMEEXPORT"};
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);
    struct cli_text how = {.namespaces = !ns, .optional_columns = 1};
    const size_t n = json_array_size(r->rows);
    const char *separator = ": ";

    cli_get_terminal_size(&how.columns, &how.lines);
    if (n > 0)
        cli_format_table(&how, head, DC_LEN(head), r->rows, &page);
    (void)dc_buf_addf(&page, "%zu %s", n, n == 1 ? "PVC" : "PVCs");
    for (enum dc_coverage_state state = 0; state < DC_COVERAGE_STATES; state++) {
        if (r->counts[state] == 0)
            continue;
        (void)dc_buf_addf(&page, "%s%zu %s", separator, r->counts[state],
                          dc_coverage_name(state));
        separator = ", ";
    }
    (void)dc_buf_adds(&page, "\n");
    return cli_print_page(&page, err);
}

static int index_exports(struct cli_session *s, const char *ns, json_t *index,
                         struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = ns}};
    const struct dc_kube_request list_sources = {
        .ref = {.kind = DC_KUBE_WORKLOADSNAPSHOT, .ns = ns},
        .label_selector = "!" DC_LABEL_SCHEDULE};
    dc_autojson json_t *exports = NULL, *sources = NULL;
    const json_t *export;
    size_t i;

    if (cli_list(s, &list, &exports, err) != DC_KUBE_DONE ||
        cli_list(s, &list_sources, &sources, err) != DC_KUBE_DONE)
        return -1;
    dc_autojson json_t *by_name = cli_index_by_name(sources);
    json_array_foreach (exports, i, export) {
        dc_autofree char *key = dc_xasprintf("%s/%s", dc_namespace(export),
                                             dc_json_text_or_empty(export, "spec.source.name"));

        dc_index_backups(index, export, json_object_get(by_name, key));
    }
    return 0;
}

static int print_protection(struct cli_session *s, const char *ns, unsigned output,
                            struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_PVC, .ns = ns}};
    dc_autojson json_t *claims = NULL, *index = json_object(), *rows = json_array();
    struct report r = {.now_s = dc_clock_wall_ms() / 1000, .rows = rows};
    const json_t *claim;
    size_t i;

    if (cli_list(s, &list, &claims, err) != DC_KUBE_DONE ||
        index_exports(s, ns, index, err) != 0 ||
        (json_array_size(claims) == 0 && cli_require_namespace(s, ns, err) != 0))
        return -1;
    json_array_foreach (claims, i, claim) {
        if (!dc_claim_needs_backup(claim))
            continue;
        const struct dc_coverage c = dc_judge_coverage(index, claim, r.now_s);

        r.counts[c.state]++;
        (void)json_array_append_new(rows, output == CLI_OUTPUT_JSON
                                              ? make_item(claim, &c)
                                              : make_row(claim, &c, r.now_s));
    }
    cli_warn_if_no_controller(s);
    if (output != CLI_OUTPUT_JSON)
        return print_table(&r, ns, err);
    return cli_print_json(
        json_pack("{sO sb}", "items", rows, "controller_stopped", s->has_no_controller), err);
}

enum copy_exit cli_protection(const struct cli_settings *settings)
{
    return cli_run_listing(settings, "protection", print_protection);
}
