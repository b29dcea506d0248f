// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/snapshots/snapshot.c - decant snapshot: creates a WorkloadSnapshot, and waits for
 * it.
 */
#include "cli/commands.h"

#include <stdio.h>

#include "base/err.h"
#include "base/time/clock.h"
#include "cli/common/confirm.h"
#include "cli/common/preflight.h"
#include "cli/protect/new_object.h"
#include "cli/protect/operation.h"
#include "cli/protect/snapshots/snapshot_spec.h"

json_t *cli_snapshot_make(const char *ns, const char *name, const json_t *source,
                          int64_t now_ms)
{
    char text[CLI_NEW_NAME_SIZE];

    return cli_make_object(
        DC_KUBE_WORKLOADSNAPSHOT, ns,
        name
            ? name
            : cli_make_timestamped_name(
                  dc_json_str(source, "name") ? dc_json_str(source, "name") : ns, now_ms, text),
        json_pack("{sO}", "source", source));
}

/* In a cluster without snapshots, the controller fails before it looks for the PVC. */
static void report_missing_pvc(struct cli_session *s, const json_t *source)
{
    struct dc_err missing = {0};

    if (!s->settings->stop && dc_json_text_is(source, "kind", "PersistentVolumeClaim") &&
        cli_require_object(s, DC_KUBE_PVC, dc_json_str(source, "name"), &missing) != 0 &&
        cli_lacks_snapshot_classes(s))
        cli_notify(s, "%s", missing.msg);
}

enum copy_exit cli_snapshot(const struct cli_settings *settings)
{
    struct cli_operation p = {
        .settings = settings, .kind = DC_KUBE_WORKLOADSNAPSHOT, .condition = "Ready"};
    dc_autojson json_t *spec = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (cli_make_snapshot_spec(settings, &spec, &err) != 0) {
        fprintf(stderr, "decant snapshot: %s\n", err.msg);
        return COPY_EXIT_USAGE;
    }
    cli_set_accepted_losses(settings, NULL, spec);
    if (cli_session_open(&p.session, settings, &err) == 0 &&
        !cli_operation_join(&p, &failed, &err) && cli_check_stop(&p.session, spec, &err) == 0) {
        dc_autojson json_t *snapshot = cli_snapshot_make(
            p.session.ns, settings->name, json_object_get(spec, "source"), dc_clock_wall_ms());

        (void)cli_operation_create(
            &p, json_object_set(snapshot, "spec", spec) == 0 ? dc_steal(snapshot) : NULL,
            &failed, &err);
        if (failed && !p.has_succeeded && err.kind == DC_OK)
            report_missing_pvc(&p.session, json_object_get(spec, "source"));
    }
    return cli_operation_end(&p, failed, &err);
}
