// SPDX-License-Identifier: Apache-2.0
/*
 * cli/catalogue/publish.c - decant publish: points a DataSource at an existing PVC or
 * VolumeSnapshot.
 */
#include "cli/commands.h"

#include "base/program/built_features.h"
#include "base/text/text_list.h"
#include "cli/catalogue/publication.h"
#include "cli/common/pvc_status.h"
#include "kube/object.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/storage/data_sources.h"
#include "shared/agent_client/pod_lookup.h"

static bool can_write(const json_t *pod, const char *claim)
{
    const json_t *written = dc_json_at(pod, "spec.written");

    return dc_pod_runs(pod) && (dc_json_strings_contain(written, claim) ||
                                dc_json_strings_contain(written, DC_ANY_CLAIM));
}

/* Clones would wait for a writer, and then each get whatever it has left. */
static int refuse_writers(struct cli_publication *p, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_POD, .ns = s->ns},
                                         .reader = &(struct dc_kube_reader){dc_read_pod, NULL}};
    const char *claim = p->version.name;
    dc_autojson json_t *pods = NULL;
    const json_t *pod;
    size_t i;

    if (cli_list(s, &list, &pods, err) != DC_KUBE_DONE)
        return -1;
    json_array_foreach (pods, i, pod)
        if (can_write(pod, claim))
            return dc_fail(err, DC_BUSY, 0, "pod %s can write to PVC %s. %s", dc_name(pod),
                           claim,
                           dc_is_feature_built(DC_FEATURE_PROTECTION)
                               ? "To publish a snapshot of the PVC instead, add --snapshot"
                               : "Publish a VolumeSnapshot of the PVC instead");
    return 0;
}

static int check_version(struct cli_publication *p, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const bool is_claim = p->version.kind == DC_KUBE_PVC;
    const char *kind = is_claim ? "PVC" : "VolumeSnapshot", *name = p->version.name;
    dc_autojson json_t *object = NULL;

    if (cli_get(s, p->version.kind, name, &object, err) != DC_KUBE_DONE)
        return -1;
    if (dc_json_is_deleting(object))
        return dc_fail(err, DC_PRECONDITION, 0, "%s %s is being deleted. Publish another one",
                       kind, name);
    if (is_claim ? !dc_json_text_is(object, "status.phase", "Bound")
                 : !dc_json_bool(object, "status.readyToUse"))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "%s %s is not %s. To see why, run: kubectl describe %s %s %s", kind,
                       name, is_claim ? "Bound" : "ready to use",
                       is_claim ? "pvc" : "volumesnapshot", name, s->kubectl_options);
    if (!is_claim)
        return 0;
    return cli_check_populated(s, object, err) == 0 ? refuse_writers(p, err) : -1;
}

/* The patch also removes a previous source of another kind. */
static void set_version(struct cli_publication *p)
{
    json_t *source = json_pack("{sn sn sn}", "pvc", "snapshot", "dataSource");

    (void)dc_json_put(
        source, p->version.kind == DC_KUBE_PVC ? "pvc" : "snapshot",
        json_pack("{ss ss}", "namespace", p->version.ns, "name", p->version.name));
    (void)dc_json_put(p->patch, "spec", json_pack("{so}", "source", source));
}

static int publish(struct cli_publication *p, struct dc_err *err)
{
    const struct cli_settings *o = p->session.settings;
    const char *schedule = dc_json_label(p->previous, DC_LABEL_SCHEDULE);

    if (o->version && o->dry_run != CLI_DRY_RUN_CLIENT && check_version(p, err) != 0)
        return -1;
    if (o->version)
        set_version(p);
    if (cli_validate_publication(p, err) != 0)
        return -1;
    if (o->dry_run)
        return cli_print_publication(p, NULL, err);
    if (cli_apply_publication(p, err) != 0)
        return -1;
    if (o->version && schedule)
        cli_notify(&p->session,
                   "the next requested snapshot of schedule %s replaces this version",
                   schedule);
    return cli_report_publication(p, err);
}

enum copy_exit cli_publish(const struct cli_settings *s)
{
    struct cli_publication p = {0};
    struct dc_err err = {0};

    if (s->from_snapshot)
        return cli_publish_snapshot(s);
    if (cli_open_publication(&p, s, &err) == 0)
        (void)publish(&p, &err);
    return cli_finish_publication(&p, &err);
}
