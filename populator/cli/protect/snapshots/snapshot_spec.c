// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/snapshots/snapshot_spec.c - the source of a snapshot, and the options of --stop.
 */
#include "cli/protect/snapshots/snapshot_spec.h"

#include "base/err.h"
#include "cli/commands.h"
#include "cli/common/object_name.h"
#include "cli/common/preflight.h"
#include "cli/protect/space_checks.h"
#include "kube/object.h"

int cli_parse_workload(const char *text, json_t **ret, struct dc_err *err)
{
    enum dc_kube_kind kind;
    const char *name = cli_split_workload(text, &kind);

    if (name && name[0]) {
        const struct dc_kube_resource *r = dc_kube_resource(kind);

        *ret = json_pack("{ss ss ss}", "apiGroup", r->group, "kind", r->kind, "name", name);
        return *ret ? 0 : cli_fail_invalid_text(err, "the name of the workload");
    }
    return dc_fail(
        err, DC_BAD_INPUT, 0,
        "\"%s\" cannot be used; expected vm/NAME, statefulset/NAME, deployment/NAME, pod/NAME "
        "or pvc/NAME",
        text);
}

int cli_check_copy_options(const struct cli_settings *s, struct dc_err *err)
{
    if (s->live && (s->no_live || cli_sets_copy(s)))
        return dc_fail(err, DC_BAD_INPUT, 0, "--live contradicts %s",
                       s->no_live ? "--no-live"
                       : s->stop  ? "--stop"
                                  : "--rolling");
    if (s->no_stop && cli_sets_copy(s))
        return dc_fail(err, DC_BAD_INPUT, 0, "--no-stop contradicts %s",
                       s->stop ? "--stop" : "--rolling");
    if (s->stop)
        return 0;
    if (s->rolling != CLI_ROLLING_UNCHANGED)
        return dc_fail(err, DC_BAD_INPUT, 0, "--rolling requires --stop");
    if (!s->storage_class && s->stop_timeout_s == 0)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0, "--storage-class and --stop-timeout require --stop");
}

json_t *cli_make_copy(const struct cli_settings *s)
{
    return json_pack(
        "{ss ss* so* so*}", "consistency", "Stop", "storageClassName", s->storage_class,
        "timeoutSeconds",
        s->stop_timeout_s > 0 ? json_integer((json_int_t)s->stop_timeout_s) : NULL, "rolling",
        s->rolling != CLI_ROLLING_UNCHANGED ? json_boolean(s->rolling == CLI_ROLLING_ON)
                                            : NULL);
}

int cli_make_snapshot_spec(const struct cli_settings *s, json_t **ret, struct dc_err *err)
{
    json_t *source = NULL;

    if (cli_check_copy_options(s, err) != 0)
        return -1;
    if (cli_get_namespace_argument(s->object)) {
        source = json_pack("{ss s{}}", "kind", "PersistentVolumeClaim", "selector");
    } else if (cli_parse_workload(s->object, &source, err) != 0) {
        dc_err_append(err, ", or namespace/NAME for all PVCs");
        return -1;
    }
    dc_autojson json_t *spec = json_pack("{so}", "source", source);

    if (s->live)
        (void)dc_json_put(spec, "copy", json_pack("{ss}", "consistency", "Live"));
    if (s->stop && !dc_json_put(spec, "copy", cli_make_copy(s)))
        return cli_fail_invalid_text(err, "--storage-class");
    /* Only a change to a schedule has to spell out the default. */
    if (s->rolling == CLI_ROLLING_OFF)
        (void)json_object_del(json_object_get(spec, "copy"), "rolling");
    *ret = dc_steal(spec);
    return 0;
}

/* An outdated CRD would drop the field, and all replicas would then stop together. */
static int check_rolling_support(struct cli_session *s, const json_t *spec, struct dc_err *err)
{
    dc_autojson json_t *stored = NULL;
    dc_autojson json_t *probe =
        dc_object_new(DC_KUBE_WORKLOADSNAPSHOT, s->ns, "decant-version-check",
                      json_pack("{s{sO so}}", "spec", "source", json_object_get(spec, "source"),
                                "copy", cli_make_copy(s->settings)));
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE,
        .ref = {.kind = DC_KUBE_WORKLOADSNAPSHOT, .ns = s->ns},
        .body = probe,
        .dry_run = true};

    if (!probe)
        return cli_fail_invalid_text(err, "an argument");
    if (cli_send_request(s, &create, &stored, err) != DC_KUBE_DONE)
        return -1;
    return dc_json_bool(stored, "spec.copy.rolling")
               ? 0
               : dc_fail(
                     err, DC_UNSUPPORTED, 0,
                     "--rolling needs a newer WorkloadSnapshot CRD. Ask an administrator to "
                     "upgrade Decant");
}

int cli_check_copies(struct cli_session *s, const json_t *spec, struct dc_err *err)
{
    if (s->settings->rolling == CLI_ROLLING_ON && check_rolling_support(s, spec, err) != 0)
        return -1;
    if (s->settings->storage_class &&
        cli_require_class(s, s->settings->storage_class, err) != 0)
        return -1;
    return cli_check_files_of_snapshot(s, spec, err);
}

int cli_require_stop_role(struct cli_session *s, struct dc_err *err)
{
    return cli_require_role(s, "decant-restores", "patch", DC_KUBE_STATEFULSET, err);
}

int cli_check_stop(struct cli_session *s, const json_t *spec, struct dc_err *err)
{
    struct dc_err found = {0};

    if (!cli_sets_copy(s->settings) || s->settings->dry_run)
        return 0;
    (void)cli_check_copies(s, spec, err);
    (void)cli_require_stop_role(s, &found);
    return cli_collect_failure(s, &found, err);
}
