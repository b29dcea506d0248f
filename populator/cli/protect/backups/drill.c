// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/drill.c - decant backups drill: asks a schedule's VolumeExport for a
 * restore test, and waits for the result.
 *
 * The fields are defined in deploy/crds/volumeexports.yaml.
 */
#include "cli/protect/backups/drill.h"

#include "base/time/clock.h"
#include "cli/common/manifests.h"
#include "cli/protect/backups/volume_export.h"
#include "kube/object.h"
#include "runtime/schedule/schedule.h"

struct drill {
    struct cli_session session;
    struct backups_export export;
    unsigned output;
};

/* Only a backup that this drill has restored counts as a success. */
static enum cli_progress judge_backups(const json_t *export, struct dc_buf *text)
{
    const char *differences = dc_json_str(export, "status.drill.differences");
    const int64_t start_s = dc_time_s(export, "status.drill.startTime");
    const json_t *entry;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.snapshots"), i, entry) {
        if (dc_time_s(entry, "drillTime") < start_s || !dc_json_str(entry, "damage"))
            continue;
        (void)dc_buf_addf(text, "backup %s cannot be restored: %s",
                          dc_json_text_or_empty(entry, "name"), dc_json_str(entry, "damage"));
        return CLI_FAILED;
    }
    if (dc_time_s(export, "status.lastRestoreTime") < start_s) {
        (void)dc_buf_adds(text, "the latest backup was deleted during the drill");
        return CLI_FAILED;
    }
    (void)dc_buf_adds(text, "the drill has restored and verified");
    json_array_foreach (dc_json_at(export, "status.snapshots"), i, entry)
        if (dc_time_s(entry, "restoreTime") >= start_s)
            (void)dc_buf_addf(text, " %s", dc_json_text_or_empty(entry, "name"));
    if (differences)
        (void)dc_buf_addf(text, ". Warning: %s", differences);
    return CLI_DONE;
}

enum cli_progress backups_get_drill_progress(const json_t *export, struct dc_buf *text)
{
    const json_t *proven = dc_json_condition(export, "Proven");
    const char *request = dc_json_str(export, "spec.drill.request");
    const char *failure = dc_json_str(export, "status.drill.failure.message");

    if (!request) {
        (void)dc_buf_adds(text,
                          "the VolumeExport has no spec.drill.request. Either somebody has "
                          "removed it, or Decant and its CRDs need an upgrade");
        return CLI_FAILED;
    }
    if (dc_json_text_is(proven, "reason", "InvalidSchedule")) {
        cli_describe_condition(proven, text);
        return CLI_FAILED;
    }
    if (dc_json_at(export, "status.drill.running")) {
        if (dc_json_text_is(proven, "reason", "Restoring"))
            cli_describe_step(text, dc_json_text_or_empty(proven, "message"));
        else if (dc_json_text_is(proven, "reason", "DrillFailed")) /* An earlier drill. */
            cli_describe_step(text, "the drill is running");
        else
            cli_describe_condition(proven, text);
        return CLI_WAITS;
    }
    /* If another user has overwritten the request, their drill is recent enough too. */
    if (!dc_json_text_is(export, "status.drill.request", request)) {
        cli_describe_step(text, "waiting for the controller to start the drill");
        return CLI_WAITS;
    }
    if (!failure)
        return judge_backups(export, text);
    (void)dc_buf_adds(text, failure);
    return CLI_FAILED;
}

static enum cli_progress check_drill(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct drill *d = arg;
    const char *name = dc_name(d->export.object);
    dc_autojson json_t *export = NULL;

    if (cli_get(&d->session, DC_KUBE_VOLUMEEXPORT, name, &export, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    const enum cli_progress progress = backups_get_drill_progress(export, state);

    if (progress != CLI_WAITS &&
        cli_print_result(d->output, name, state->data ? state->data : "", err) != 0)
        return CLI_FAILED;
    return progress;
}

/* An existing schedule of drills stays as it is. */
static int request_drill(struct drill *d, struct dc_err *err)
{
    const json_t *export = d->export.object;
    const bool has_schedule = dc_json_str(export, "spec.drill.schedule") != NULL;
    char now[DC_RFC3339_SIZE];

    if (d->export.backup)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a drill cannot be limited to one backup. To test the latest one, run: "
                       "kubectl decant backups drill %s %s",
                       dc_name(export), d->session.kubectl_options);
    if (json_array_size(dc_json_at(export, "status.snapshots")) == 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "VolumeExport %s has no backup of a schedule to test", dc_name(export));
    dc_clock_rfc3339(dc_clock_wall_ms(), true, now);
    return cli_patch_object(&d->session, DC_KUBE_VOLUMEEXPORT, dc_name(export),
                            json_pack("{s{s{ss* ss}}}", "spec", "drill", "schedule",
                                      has_schedule ? NULL : DC_SCHEDULE_MANUAL, "request", now),
                            err);
}

static enum cli_progress await_drill(struct drill *d, struct dc_err *err)
{
    struct cli_session *s = &d->session;
    const char *name = dc_name(d->export.object);

    cli_set_interrupt_message(
        s,
        "The drill continues in the cluster. To check on it:\n  kubectl decant snapshots %s\n",
        s->kubectl_options);
    if (!s->settings->no_wait)
        return cli_wait(s, check_drill, d, 0, err);
    if (cli_print_result(d->output, name, "a drill is requested", err) == 0)
        cli_notify(s,
                   "it has not finished yet. To check on it, run: kubectl decant snapshots %s",
                   s->kubectl_options);
    return CLI_WAITS;
}

enum copy_exit backups_drill(const struct backups_settings *s)
{
    struct cli_settings settings = s->cluster;
    struct drill d = {.output = s->output};
    struct dc_err err = {0};

    settings.command = "decant backups drill";
    const bool has_failed = cli_session_open(&d.session, &settings, &err) == 0 &&
                            backups_find_export(&d.session, s->url, &d.export, &err) == 0 &&
                            request_drill(&d, &err) == 0 && await_drill(&d, &err) == CLI_FAILED;

    backups_export_done(&d.export);
    return cli_finish(&d.session,
                      has_failed && err.kind == DC_OK ? COPY_EXIT_WRONG : COPY_EXIT_OK, &err);
}
