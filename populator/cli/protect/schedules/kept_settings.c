// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/kept_settings.c - reports the options of an earlier setup that a
 * repeated one omits.
 */
#include "cli/protect/schedules/kept_settings.h"

#include <inttypes.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/text_list.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/schedule/schedule.h"

/* The CRD's default for spec.copy.timeoutSeconds. */
#define STOP_TIMEOUT_S 1800

static bool report_lacking_kinds(const struct cli_session *s, const json_t *export,
                                 const json_t *wanted)
{
    dc_autobuf struct dc_buf kinds = DC_BUF(200);
    const json_t *kind;
    size_t i;

    json_array_foreach (export ? dc_json_at(wanted, "spec.include") : NULL, i, kind)
        if (!dc_json_strings_contain(dc_json_at(export, "spec.include"),
                                     json_string_value(kind)))
            (void)dc_buf_addf(&kinds, "%s%s", kinds.len > 0 ? "," : "",
                              json_string_value(kind));
    if (kinds.len > 0)
        cli_notify(s,
                   "warning: these backups lack objects that the pods may need. To add them, "
                   "run: kubectl decant schedule %s --include %s %s",
                   dc_name(export), kinds.data, s->kubectl_options);
    return kinds.len > 0;
}

/* --cron drops the --keep of single backups. */
static bool report_limit(const struct cli_session *s, struct cli_stored_schedule stored)
{
    const int64_t keep = dc_json_int(stored.export, "spec.snapshotsToKeep");

    if (s->settings->keep > 0 || keep == 0 ||
        (s->settings->cron &&
         dc_json_text_is(stored.schedule, "spec.schedule", DC_SCHEDULE_MANUAL)))
        return false;
    cli_notify(s, "the earlier --keep %" PRId64 " still applies, so older backups are deleted",
               keep);
    return true;
}

static bool report_stop_timeout(const struct cli_session *s, const json_t *schedule)
{
    const int64_t timeout_s = dc_json_int(schedule, "spec.copy.timeoutSeconds");

    if (s->settings->stop_timeout_s > 0 || timeout_s == 0 || timeout_s == STOP_TIMEOUT_S)
        return false;
    cli_notify(s, "the earlier --stop-timeout %" PRId64 "s still applies", timeout_s);
    return true;
}

static size_t report_omitted_options(const struct cli_session *s,
                                     struct cli_stored_schedule stored)
{
    const struct cli_settings *o = s->settings;
    const json_t *destination = dc_json_at(stored.export, "spec.destination"), *loss;
    const struct {
        const char *option, *given, *stored;
    } texts[] = {
        {"--time-zone", o->time_zone, dc_json_str(stored.schedule, "spec.timeZone")},
        {"--storage-class", o->storage_class,
         dc_json_str(stored.schedule, "spec.copy.storageClassName")},
        {"--to", o->url, dc_json_str(destination, "s3.url")},
        {"--secret", o->secret, dc_json_str(destination, "s3.secretRef")},
        {"--ca-config-map", o->ca_config_map, dc_json_str(destination, "s3.certConfigMap")},
        {"--key-secret", o->key_secret, dc_json_str(destination, "encryption.secretRef")},
    };
    size_t n = 0, i;

    for (i = 0; i < DC_LEN(texts); i++) {
        if (texts[i].given || !texts[i].stored)
            continue;
        cli_notify(s, "the earlier %s %s still applies", texts[i].option, texts[i].stored);
        n++;
    }
    if (o->accepted_losses.n > 0)
        return n;
    json_array_foreach (dc_json_at(stored.schedule, "spec.acceptedLosses"), i, loss)
        cli_notify(s, "the earlier --accept-loss %s still applies", json_string_value(loss));
    return n + i;
}

size_t cli_report_kept_settings(const struct cli_session *s, struct cli_stored_schedule stored,
                                const json_t *wanted_export)
{
    size_t n = report_lacking_kinds(s, stored.export, wanted_export);

    n += report_limit(s, stored);
    /* A single backup is expected to use the settings of its schedule. */
    if (!s->settings->cron)
        return n;
    n += report_stop_timeout(s, stored.schedule);
    return n + report_omitted_options(s, stored);
}
