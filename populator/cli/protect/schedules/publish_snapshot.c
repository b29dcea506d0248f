// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/publish_snapshot.c - decant publish --snapshot: lets a DataSource
 * follow a schedule that runs only on request, requests a snapshot, and waits until it is
 * published.
 */
#include "cli/commands.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "catalogue/catalogue.h"
#include "cli/catalogue/publication.h"
#include "cli/common/preflight.h"
#include "cli/protect/schedules/backup_now.h"
#include "cli/protect/schedules/schedule.h"
#include "kube/object.h"
#include "runtime/storage/data_sources.h"
#include "schedules/live_backup.h"

/* Snapshots that a new schedule keeps, so that there is a version to roll back to. */
#define KEPT_SNAPSHOTS 3
/* With --stop, each version is a full copy of the PVC. */
#define KEPT_COPIES 2

struct refresh {
    struct cli_publication *publication;
    const char *schedule;
    char snapshot[DC_SCHEDULED_NAME_SIZE]; /* The requested WorkloadSnapshot. */
};

/* --- The schedule --- */

static bool is_schedule_of_claim(const json_t *schedule, const char *claim)
{
    return dc_json_at(schedule, "spec.schedule") && !dc_json_is_deleting(schedule) &&
           dc_json_text_is(schedule, "spec.source.kind", "PersistentVolumeClaim") &&
           dc_json_text_is(schedule, "spec.source.name", claim);
}

/* Decant's CRD gives every DataSource this field, and CDI's has no such field. */
static int require_own_datasources(const struct cli_publication *p, struct dc_err *err)
{
    if (!p->result || dc_json_at(p->result, "status.observedGeneration"))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "--snapshot does not work here, because CDI manages this cluster's "
                   "DataSources. Create a VolumeSnapshot of PVC %s, and publish it as "
                   "volumesnapshot/NAME",
                   p->version.name);
}

/* `setup` has the options of the equivalent decant schedule command. */
static int print_manifests(struct cli_publication *p, const struct cli_settings *setup,
                           bool has_schedule, struct dc_err *err)
{
    dc_autojson json_t *schedule = NULL;

    if (has_schedule)
        return cli_print_publication(p, NULL, err);
    if (cli_make_schedule(setup, p->session.ns, &schedule, err) != 0)
        return -1;
    const struct cli_manifest m = {DC_KUBE_WORKLOADSNAPSHOT, schedule};
    if (setup->dry_run == CLI_DRY_RUN_SERVER && cli_validate_manifest(&p->session, m, err) != 0)
        return -1;
    return cli_print_publication(p, &m, err);
}

/* Create the schedule unless it exists, or print all manifests for --dry-run. */
static int ensure_schedule(const struct refresh *r, struct dc_err *err)
{
    struct cli_publication *p = r->publication;
    struct cli_session *s = &p->session;
    const struct cli_settings *o = s->settings;
    dc_autofree char *source = dc_xasprintf("pvc/%s", p->version.name);
    dc_autojson json_t *schedule = NULL;
    struct cli_settings setup = *o;

    if (cli_get_optional(s, DC_KUBE_WORKLOADSNAPSHOT, r->schedule, &schedule, err) != 0)
        return -1;
    if (schedule && !is_schedule_of_claim(schedule, p->version.name))
        return dc_fail(err, DC_EXISTS, 0,
                       "WorkloadSnapshot %s is not a schedule for PVC %s. Set --name to a name "
                       "for a new schedule",
                       r->schedule, p->version.name);
    setup.object = source;
    setup.name = r->schedule;
    setup.keep = schedule ? 0 : o->stop ? KEPT_COPIES : KEPT_SNAPSHOTS;
    if (o->dry_run)
        return print_manifests(p, &setup, schedule != NULL, err);
    if (schedule && (!o->stop || dc_snapshot_stops_pods(schedule)))
        return 0;
    const int rc = cli_set_up_schedule(s, &setup, &p->code, err);

    s->settings = o;
    if (o->stop || err->kind != DC_UNSUPPORTED)
        return rc < 0 ? -1 : 0;
    /* The advice for backups includes --live, which leaves nothing in the cluster to clone. */
    dc_err_clear(err);
    return dc_fail(
        err, DC_UNSUPPORTED, 0,
        "the storage of PVC %s has no CSI snapshots. Add --stop to stop its pods and "
        "publish a copy",
        p->version.name);
}

/* --- Waiting for the DataSource --- */

/* A later snapshot contains this one's data too. The names of snapshots sort by time. */
static bool has_published(const struct refresh *r, const json_t *datasource)
{
    const char *space =
        strchr(dc_json_annotation_or_empty(datasource, DC_ANNOTATION_PUBLISHED), ' ');

    return space && dc_backup_is_of_schedule(space + 1, r->schedule) &&
           strcmp(space + 1, r->snapshot) >= 0;
}

static enum cli_progress check_datasource(void *arg, struct dc_buf *state, struct dc_err *err)
{
    const struct refresh *r = arg;
    struct cli_publication *p = r->publication;

    json_decref(dc_steal(p->result));
    if (cli_get(&p->session, DC_KUBE_DATASOURCE, p->name, &p->result, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    if (has_published(r, p->result))
        return CLI_DONE;
    const json_t *condition = dc_json_condition(p->result, "UpToDate");
    const bool is_preparing = dc_json_text_is(condition, "reason", "Preparing");

    cli_describe_step(state, is_preparing
                                 ? dc_json_text_or_empty(condition, "message")
                                 : "waiting for the controller to publish the snapshot");
    if (!cli_should_give_up(&p->session, is_preparing ? CLI_NO_OBSTACLE : CLI_NEEDS_PERSON))
        return CLI_WAITS;
    (void)dc_fail(err, DC_PRECONDITION, 0, "DataSource %s has not published snapshot %s: %s",
                  p->name, r->snapshot,
                  condition ? dc_json_text_or_empty(condition, "message")
                            : "no controller has reported on it. To see why, run: kubectl "
                              "decant doctor");
    return CLI_FAILED;
}

static int publish_new_snapshot(struct refresh *r, struct dc_err *err)
{
    struct cli_publication *p = r->publication;
    struct cli_session *s = &p->session;

    cli_set_interrupt_message(s,
                              "A requested snapshot is published when it is ready. To check on "
                              "it:\n  kubectl describe datasource %s %s\n",
                              p->name, s->kubectl_options);
    if (cli_take_requested_snapshot(s, r->schedule, r->snapshot, err) == 0 &&
        cli_wait(s, check_datasource, r, 0, err) == CLI_DONE)
        return cli_report_publication(p, err);
    if (err->kind == DC_PRECONDITION)
        p->code = COPY_EXIT_WRONG;
    return -1;
}

/* --- The command --- */

static int refresh_datasource(struct cli_publication *p, struct dc_err *err)
{
    const struct cli_settings *o = p->session.settings;
    const char *followed = dc_json_label(p->previous, DC_LABEL_SCHEDULE);
    dc_autofree char *new_name = dc_xasprintf("publish-%s", p->name);
    struct refresh r = {.publication = p,
                        .schedule = o->name    ? o->name
                                    : followed ? followed
                                               : new_name};

    if (!dc_json_put(json_object_get(p->patch, "metadata"), "labels",
                     json_pack("{ss}", DC_LABEL_SCHEDULE, r.schedule)))
        return cli_fail_invalid_text(err, "--name");
    if (o->dry_run != CLI_DRY_RUN_CLIENT &&
        cli_require_object(&p->session, DC_KUBE_PVC, p->version.name, err) != 0)
        return -1;
    if (cli_validate_publication(p, err) != 0 || require_own_datasources(p, err) != 0 ||
        ensure_schedule(&r, err) != 0)
        return -1;
    if (o->dry_run)
        return 0;
    return cli_apply_publication(p, err) == 0 ? publish_new_snapshot(&r, err) : -1;
}

enum copy_exit cli_publish_snapshot(const struct cli_settings *s)
{
    struct cli_publication p = {0};
    struct dc_err err = {0};

    if (cli_open_publication(&p, s, &err) == 0)
        (void)refresh_datasource(&p, &err);
    return cli_finish_publication(&p, &err);
}
