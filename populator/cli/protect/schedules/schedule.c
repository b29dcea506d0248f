// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/schedule.c - decant schedule: a WorkloadSnapshot with a schedule, and
 * its VolumeExport.
 */
#include "cli/protect/schedules/schedule.h"

#include <inttypes.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "cli/commands.h"
#include "cli/common/backup_names.h"
#include "cli/common/confirm.h"
#include "cli/common/manifests.h"
#include "cli/common/object_name.h"
#include "cli/common/preflight.h"
#include "cli/common/storage_warnings.h"
#include "cli/protect/schedules/change_schedule.h"
#include "cli/protect/schedules/kept_settings.h"
#include "cli/protect/schedules/live_option.h"
#include "cli/protect/schedules/schedule_options.h"
#include "cli/protect/snapshots/snapshot_spec.h"
#include "kube/object.h"
#include "runtime/schedule/schedule.h"
#include "schedules/live_backup.h"
#include "schedules/snapshot_losses.h"

#define UNSUPPORTED                                                                          \
    "Add --stop to stop the workload for each backup, or --live to read its files while it " \
    "runs, "                                                                                 \
    "which is not crash-consistent"

/* Number of snapshots to keep in the cluster when backups are stored in a bucket. */
#define LOCAL_SNAPSHOTS 3

/* Agents may be restarting. After this time, assume that the installation has none. */
#define NO_AGENT_NS (60 * DC_NS_PER_S)

struct schedule {
    struct cli_session *session;
    const char *name;
    struct cli_manifest manifests[2]; /* The WorkloadSnapshot, then the VolumeExport, if any. */
    json_t *created[2];               /* NULL for an object that existed already. */
    size_t n;
    uint64_t began_ns;
    json_t *manual;  /* The existing schedule if it ran only on request, or NULL. */
    json_t *export;  /* The existing VolumeExport of that name, or NULL. */
    size_t n_kept;   /* How many settings of the existing objects differ from the options. */
    bool has_warned; /* A failure of an earlier run has been printed. */
    enum copy_exit code;
};

/* --- Checks --- */

static int check_options(const struct cli_settings *s, struct dc_err *err)
{
    const struct cli_schedule_traits traits = cli_get_schedule_traits(s);

    if (s->live && !s->url)
        return dc_fail(err, DC_BAD_INPUT, 0, "a live backup exists only in a bucket. Set --to");
    if (s->live && cli_check_live_source(s->object, err) != 0)
        return -1;
    if (!s->url && (s->secret || s->key_secret || s->ca_config_map))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "--secret, --key-secret and --ca-config-map apply to a bucket. Set --to");
    return cli_check_related_kinds(s, &traits, err) == 0 ? cli_check_cron(s, err) : -1;
}

/*
 * Fail if the PVC's StorageClass has no CSI driver. `claim` may also be a volumeClaimTemplate,
 * or NULL.
 */
static int check_claim_storage(struct cli_session *s, const char *what, const json_t *claim,
                               struct dc_err *err)
{
    if (s->settings->live)
        return 0;
    if (s->settings->stop || !cli_claim_lacks_csi(s, claim)) {
        cli_warn_about_storage(s, claim);
        return 0;
    }
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the StorageClass of %s %s has no CSI driver. " UNSUPPORTED, what,
                   dc_name(claim));
}

/* Checks the first replica's PVC if it exists, because a move leaves the template unchanged. */
static int check_template_storage(struct cli_session *s, const json_t *set,
                                  const json_t *template, struct dc_err *err)
{
    dc_autofree char *name = dc_xasprintf("%s-%s-%" PRId64, dc_name(template), dc_name(set),
                                          dc_json_int(set, "spec.ordinals.start"));
    dc_autojson json_t *claim = NULL;

    if (cli_get(s, DC_KUBE_PVC, name, &claim, &(struct dc_err){0}) == DC_KUBE_DONE)
        return check_claim_storage(s, "PVC", claim, err);
    return check_claim_storage(s, "volumeClaimTemplate", template, err);
}

/* Warn once for each StorageClass that the PVCs of the namespace use. */
static void warn_about_namespace(struct cli_session *s)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_PVC, .ns = s->ns}};
    dc_autojson json_t *claims = NULL;
    const json_t *claim;
    size_t i;

    (void)cli_list(s, &list, &claims, &(struct dc_err){0});
    json_array_foreach (claims, i, claim)
        if (claim == dc_json_find(claims, "spec.storageClassName",
                                  dc_json_text_or_empty(claim, "spec.storageClassName")))
            cli_warn_about_storage(s, claim);
}

static int check_workload(struct cli_session *s, struct dc_err *err)
{
    enum dc_kube_kind kind;
    const char *name = cli_split_workload(s->settings->object, &kind);
    dc_autojson json_t *workload = NULL;
    const json_t *item;
    size_t i;

    if (cli_get_namespace_argument(s->settings->object) && !s->settings->live)
        warn_about_namespace(s);
    if (!name || cli_get(s, kind, name, &workload, &(struct dc_err){0}) != DC_KUBE_DONE)
        return cli_require_object(s, kind, name, err);
    if (kind == DC_KUBE_PVC)
        return check_claim_storage(s, "PVC", workload, err);
    json_array_foreach (dc_json_at(workload, "spec.volumeClaimTemplates"), i, item)
        if (check_template_storage(s, workload, item, err) != 0)
            return -1;
    json_array_foreach (dc_json_at(workload, kind == DC_KUBE_POD
                                                 ? "spec.volumes"
                                                 : "spec.template.spec.volumes"),
                        i, item) {
        const char *claim_name = dc_json_str(item, "persistentVolumeClaim.claimName");
        dc_autojson json_t *claim = NULL;

        claim_name = claim_name ? claim_name : dc_json_str(item, "dataVolume.name");
        if (claim_name)
            (void)cli_get(s, DC_KUBE_PVC, claim_name, &claim, &(struct dc_err){0});
        if (check_claim_storage(s, "PVC", claim, err) != 0)
            return -1;
    }
    return 0;
}

static int check_snapshot_support(struct cli_session *s, struct dc_err *err)
{
    if (cli_lacks_snapshot_classes(s))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the cluster has no VolumeSnapshotClass. " UNSUPPORTED);
    return 0;
}

/* An existing schedule may already specify another StorageClass for its copies. */
static int check_copies(const struct schedule *c, const json_t *spec, struct dc_err *err)
{
    dc_autojson json_t *stored = NULL;

    if (cli_get_optional(c->session, DC_KUBE_WORKLOADSNAPSHOT, c->name, &stored, err) != 0)
        return -1;
    return cli_check_copies(c->session, stored ? json_object_get(stored, "spec") : spec, err);
}

static int require_export_role(struct cli_session *s, struct dc_err *err)
{
    if (cli_require_role(s, "decant-exports", "create", DC_KUBE_VOLUMEEXPORT, err) != 0)
        return -1;
    return cli_require_role(s, "decant-exports", "create", DC_KUBE_CLONE, err);
}

static int check_cluster(const struct schedule *c, const json_t *spec, struct dc_err *err)
{
    struct cli_session *s = c->session;
    const struct cli_settings *o = s->settings;
    const struct dc_kube_ref referenced[] = {
        {.kind = DC_KUBE_SECRET, .name = o->secret},
        {.kind = DC_KUBE_SECRET, .name = o->key_secret},
        {.kind = DC_KUBE_CONFIGMAP, .name = o->ca_config_map}};
    struct dc_err found = {0};

    if (check_workload(s, &found) == 0)
        (void)(o->live   ? cli_check_live_pvcs(s, json_object_get(spec, "source"), &found)
               : o->stop ? check_copies(c, spec, &found)
                         : check_snapshot_support(s, &found));
    const bool needs_stop = o->stop || (!o->live && found.kind == DC_UNSUPPORTED);

    (void)cli_collect_failure(s, &found, err);
    for (size_t i = 0; i < DC_LEN(referenced); i++)
        if (cli_require_object(s, referenced[i].kind, referenced[i].name, &found) != 0)
            (void)cli_collect_failure(s, &found, err);
    if (needs_stop && cli_require_stop_role(s, &found) != 0)
        (void)cli_collect_failure(s, &found, err);
    if (o->url)
        (void)require_export_role(s, &found);
    return cli_collect_failure(s, &found, err);
}

/* --- Creating the objects --- */

static json_t *make_snapshot_spec(const struct cli_settings *s, json_t *spec)
{
    /* Each copy occupies as much space as its volume. */
    const json_int_t local = s->stop || s->live ? 1 : LOCAL_SNAPSHOTS;
    const json_int_t keep = s->url || (s->stop && s->keep == 0) ? local : (json_int_t)s->keep;
    json_t *timing = json_pack("{ss ss* so*}", "schedule",
                               s->cron ? s->cron : DC_SCHEDULE_MANUAL, "timeZone", s->time_zone,
                               "snapshotsToKeep", keep > 0 ? json_integer(keep) : NULL);

    return json_object_update_new(spec, timing) == 0 ? json_pack("{sO}", "spec", spec) : NULL;
}

int cli_make_schedule(const struct cli_settings *s, const char *ns, json_t **ret,
                      struct dc_err *err)
{
    dc_autojson json_t *spec = NULL;

    if (cli_make_snapshot_spec(s, &spec, err) != 0)
        return -1;
    *ret = dc_object_new(DC_KUBE_WORKLOADSNAPSHOT, ns, cli_get_schedule_name(s),
                         make_snapshot_spec(s, spec));
    return *ret ? 0 : cli_fail_invalid_text(err, "an argument");
}

static json_t *make_export_spec(const struct cli_settings *s, const char *name)
{
    const char *url = cli_strip_bucket_scheme(s->url);
    json_t *encryption = s->key_secret ? json_pack("{ss}", "secretRef", s->key_secret) : NULL;

    if (s->key_secret && !encryption)
        return NULL;
    return json_pack("{s{s{ss ss} s{s{ss ss* ss*} so*} so*}}", "spec", "source", "kind",
                     "WorkloadSnapshot", "name", name, "destination", "s3", "url", url,
                     "secretRef", s->secret, "certConfigMap", s->ca_config_map, "encryption",
                     encryption, "snapshotsToKeep",
                     s->keep > 0 ? json_integer((json_int_t)s->keep) : NULL);
}

/* Whether `stored` contains all fields of `wanted`. It may have more, such as defaults. */
static bool contains_fields(const json_t *stored, json_t *wanted)
{
    const char *key;
    json_t *value;

    json_object_foreach (wanted, key, value)
        if (!contains_fields(json_object_get(stored, key), value))
            return false;
    return json_object_size(wanted) > 0 || json_equal(stored, wanted);
}

static bool is_manual(const json_t *schedule)
{
    return dc_json_text_is(schedule, "spec.schedule", DC_SCHEDULE_MANUAL);
}

/*
 * Whether --keep may update an existing export. A single backup must not change the retention
 * of a schedule that runs by itself.
 */
static bool can_set_limit(const struct schedule *c, enum dc_kube_kind kind)
{
    return kind == DC_KUBE_VOLUMEEXPORT && c->manual;
}

/* --stop without --rolling asks for volumes that match each other (I29). */
static bool changes_rolling(const struct cli_settings *o, const json_t *stored)
{
    return o->stop &&
           dc_json_bool(stored, "spec.copy.rolling") != (o->rolling == CLI_ROLLING_ON);
}

/*
 * Whether to add --stop to an existing schedule, as is needed after a move to storage without
 * snapshots, or to change --rolling. One that runs by itself would then cause downtime that
 * nobody has asked for.
 */
static bool can_change_stop(const struct schedule *c, const json_t *stored)
{
    const struct cli_settings *o = c->session->settings;

    return o->stop && is_manual(stored) &&
           (!dc_snapshot_stops_pods(stored) || changes_rolling(o, stored));
}

/* The fields of the spec that the options would change. */
static json_t *find_changes(const struct schedule *c, struct cli_manifest m,
                            const json_t *stored)
{
    json_t *changes = json_object(), *value;
    const char *key;

    json_object_foreach (json_object_get(m.object, "spec"), key, value)
        if (!contains_fields(json_object_get(json_object_get(stored, "spec"), key), value))
            (void)json_object_set(changes, key, value);
    /*
     * Do not suggest our default snapshotsToKeep for an existing schedule, where it could
     * delete snapshots.
     */
    if (m.kind == DC_KUBE_WORKLOADSNAPSHOT &&
        (c->session->settings->url || c->session->settings->keep == 0))
        (void)json_object_del(changes, "snapshotsToKeep");
    /* The default for new schedules does not widen an existing one. */
    (void)json_object_del(changes, "include");
    if (m.kind == DC_KUBE_VOLUMEEXPORT && !cli_has_related_kinds(c->session->settings, stored))
        (void)json_object_set_new(changes, "include", json_true());
    (void)json_object_del(changes, "acceptedLosses");
    if (m.kind == DC_KUBE_WORKLOADSNAPSHOT && changes_rolling(c->session->settings, stored))
        (void)json_object_set_new(
            changes, "copy",
            json_pack("{sb}", "rolling", c->session->settings->rolling == CLI_ROLLING_ON));
    if (can_change_stop(c, stored))
        (void)json_object_del(changes, "copy");
    if (can_set_limit(c, m.kind))
        (void)json_object_del(changes, "snapshotsToKeep");
    /*
     * The cron expression is no conflict for a one-off backup, or if the existing schedule runs
     * only on request.
     */
    if (!c->session->settings->cron || is_manual(stored)) {
        (void)json_object_del(changes, "schedule");
        (void)json_object_del(changes, "timeZone");
    }
    /* A single backup also runs while its schedule is suspended. */
    if (c->session->settings->cron && dc_json_bool(stored, "spec.suspend"))
        (void)json_object_set_new(changes, "suspend", json_false());
    if (c->session->settings->cron && !json_object_get(dc_json_at(m.object, "spec"), "copy") &&
        dc_snapshot_stops_pods(stored))
        (void)json_object_set_new(changes, "noStop", json_true());
    /* Only --live accepts a live backup, so its absence is a difference too. */
    if (!json_object_get(dc_json_at(m.object, "spec"), "copy") && dc_snapshot_is_live(stored))
        (void)json_object_set_new(changes, "noLive", json_true());
    return changes;
}

/* Appends the options of decant schedule NAME that make these changes. */
static void append_change_options(const struct cli_settings *o, const json_t *changes,
                                  struct dc_err *err)
{
    if (json_object_get(changes, "schedule"))
        dc_err_append(err, " --cron '%s'", o->cron);
    if (json_object_get(changes, "timeZone"))
        dc_err_append(err, " --time-zone '%s'", o->time_zone);
    if (json_object_get(changes, "snapshotsToKeep"))
        dc_err_append(err, " --keep %" PRIu64, o->keep);
    for (size_t i = 0; json_object_get(changes, "include") && i < o->include.n; i++)
        dc_err_append(err, " --include %s", o->include.item[i]);
    for (size_t i = 0; json_object_get(changes, "include") && i < o->exclude.n; i++)
        dc_err_append(err, " --exclude %s", o->exclude.item[i]);
    if (json_object_get(changes, "copy"))
        dc_err_append(err, "%s", o->live ? " --live" : " --stop");
    if (dc_json_at(changes, "copy.rolling"))
        dc_err_append(err, " --rolling%s",
                      dc_json_bool(changes, "copy.rolling") ? "" : "=false");
    if (json_object_get(changes, "copy") && o->stop_timeout_s > 0)
        dc_err_append(err, " --stop-timeout %" PRIu64 "s", o->stop_timeout_s);
    if (json_object_get(changes, "copy") && o->storage_class)
        dc_err_append(err, " --storage-class %s", o->storage_class);
    if (json_object_get(changes, "noLive"))
        dc_err_append(err, " --no-live");
    if (json_object_get(changes, "noStop"))
        dc_err_append(err, " --no-stop");
    if (json_object_get(changes, "suspend"))
        dc_err_append(err, " --resume");
}

static void suggest_change(const struct schedule *c, const json_t *stored,
                           const json_t *changes, struct dc_err *err)
{
    const bool adds_stop = json_object_get(changes, "copy") && c->session->settings->stop &&
                           !dc_snapshot_stops_pods(stored);
    dc_autojson json_t *exports = NULL;

    /*
     * Without --to, the user meant a number of snapshots, but the change would delete backups.
     */
    if (!c->session->settings->url && json_object_get(changes, "snapshotsToKeep") &&
        (cli_find_schedule_exports(c->session, c->name, &exports, &(struct dc_err){0}) != 0 ||
         json_array_size(exports) > 0)) {
        dc_err_append(err,
                      "It stores backups in a bucket, so repeat the command with its --to, "
                      "or without --keep");
        return;
    }
    dc_err_append(err, "To %s, first run: kubectl decant schedule %s",
                  adds_stop ? "stop the workload for every scheduled snapshot"
                  : json_object_get(changes, "noStop")  ? "end the stops for its snapshots"
                  : json_object_get(changes, "suspend") ? "resume it"
                                                        : "change them",
                  c->name);
    append_change_options(c->session->settings, changes, err);
    dc_err_append(err, " %s", c->session->kubectl_options);
}

/*
 * Appends the command that removes one of the two objects. Without its only export, a schedule
 * would keep taking snapshots, and perhaps stop its workload, so it is removed too.
 */
static void append_remove_command(const struct schedule *c, enum dc_kube_kind kind,
                                  struct dc_err *err)
{
    struct cli_session *s = c->session;
    dc_autojson json_t *schedule = NULL, *exports = NULL;

    (void)cli_get(s, DC_KUBE_WORKLOADSNAPSHOT, c->name, &schedule, &(struct dc_err){0});
    if (schedule && cli_find_schedule_exports(s, c->name, &exports, &(struct dc_err){0}) == 0 &&
        json_array_size(exports) <= 1)
        dc_err_append(err, "kubectl decant schedule %s --remove %s", c->name,
                      s->kubectl_options);
    else
        dc_err_append(err, "kubectl delete %s %s %s", dc_kube_resource(kind)->plural, c->name,
                      s->kubectl_options);
}

/* An export's destination is immutable, and two exports must not share a URL. */
static int refuse_other_destination(const struct schedule *c, const json_t *wanted,
                                    const json_t *stored, struct dc_err *err)
{
    const char *url = dc_json_text_or_empty(stored, "spec.destination.s3.url");
    const char *options = c->session->kubectl_options;

    if (json_array_size(dc_json_at(stored, "status.snapshots")) == 0) {
        (void)dc_fail(err, DC_EXISTS, 0,
                      "VolumeExport %s already exists with different settings. It has no "
                      "backups. To replace it, first run: ",
                      c->name);
        append_remove_command(c, DC_KUBE_VOLUMEEXPORT, err);
        return -1;
    }
    if (dc_json_text_is(wanted, "spec.destination.s3.url", url))
        return dc_fail(err, DC_EXISTS, 0,
                       "the backups at this URL use another --secret, --ca-config-map or "
                       "--key-secret, which cannot be changed. To back up with the existing "
                       "settings, run: kubectl decant backup %s %s",
                       c->name, options);
    return dc_fail(err, DC_EXISTS, 0,
                   "%s is already backed up to %.200s. To back it up to this URL as well, add "
                   "--name with a name other than %s",
                   c->session->settings->object, url, c->name);
}

/*
 * Fail if the existing object differs from the options. Only suggest the update, since it could
 * delete backups and the user may have meant to create a second schedule.
 */
static int check_existing(const struct schedule *c, struct cli_manifest m, const json_t *stored,
                          struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_kube_resource(m.kind);
    dc_autojson json_t *changes = find_changes(c, m, stored);
    const bool is_unrelated =
        json_object_get(changes, "source") ||
        !(dc_json_at(stored, "spec.schedule") || dc_json_at(stored, "spec.destination"));

    if (dc_json_is_deleting(stored))
        return dc_fail(err, DC_EXISTS, 0, "%s %s is being deleted. Try again when it is gone",
                       r->kind, c->name);
    if (json_object_size(changes) == 0 && !is_unrelated)
        return 0;
    if (json_object_get(changes, "destination") && !is_unrelated)
        return refuse_other_destination(c, m.object, stored, err);
    (void)dc_fail(err, DC_EXISTS, 0, "%s %s already exists%s. ", r->kind, c->name,
                  is_unrelated ? ", and serves another purpose"
                  : json_object_get(changes, "suspend") && json_object_size(changes) == 1
                      ? ", but is suspended"
                      : " with different settings");
    if (is_unrelated) {
        dc_err_append(err, "Choose another --name");
        return -1;
    }
    /* One command makes the changes to both objects. */
    if (c->export && c->n > 1)
        (void)json_object_update_new(changes, find_changes(c, c->manifests[1], c->export));
    suggest_change(c, stored, changes, err);
    return -1;
}

/* Applies the options that check_existing() permits. Both objects are as they were found. */
static int update_existing(struct schedule *c, const json_t *schedule, const json_t *export,
                           struct dc_err *err)
{
    const struct cli_settings *o = c->session->settings;
    struct cli_settings changes = *o;

    changes.include.n = changes.exclude.n = 0;
    changes.no_stop = changes.live = changes.no_live = false;
    changes.stop = can_change_stop(c, schedule);
    changes.rolling = CLI_ROLLING_UNCHANGED;
    if (changes.stop && changes_rolling(o, schedule))
        changes.rolling = o->rolling == CLI_ROLLING_ON ? CLI_ROLLING_ON : CLI_ROLLING_OFF;
    if (!c->manual || !o->cron)
        changes.cron = changes.time_zone = NULL;
    if (!c->manual || !export)
        changes.keep = 0;
    if (cli_update_schedule(c->session, c->name, &changes, &c->code, err) != 0)
        return -1;
    if (changes.stop)
        cli_notify(
            c->session,
            "schedule %s will also stop the pods %s and copy their volumes for later backups",
            c->name, o->rolling == CLI_ROLLING_ON ? "one replica at a time" : "together");
    return 0;
}

static bool is_accepted_with(struct schedule *c, json_t *kinds)
{
    dc_autojson json_t *export = json_deep_copy(c->manifests[1].object);

    (void)dc_json_put(json_object_get(export, "spec"), "include", kinds);
    return cli_validate_manifest(c->session,
                                 (struct cli_manifest){DC_KUBE_VOLUMEEXPORT, export},
                                 &(struct dc_err){0}) == 0;
}

/* If the export is denied because the user may not read some kinds, suggests --exclude. */
static void advise_on_denied_kinds(struct schedule *c, struct dc_err *err)
{
    const char *separator = ". To back up without them, add --exclude ";
    json_t *kind;
    size_t i;

    if (err->kind != DC_DENIED || !is_accepted_with(c, json_array()))
        return;
    json_array_foreach (dc_json_at(c->manifests[1].object, "spec.include"), i, kind) {
        if (is_accepted_with(c, json_pack("[O]", kind)))
            continue;
        dc_err_append(err, "%s%s", separator, json_string_value(kind));
        separator = ",";
    }
}

/* Validates manifest `i` or, if its object exists, compares the two and sets *ret. */
static int check_object(struct schedule *c, size_t i, json_t **ret, struct dc_err *err)
{
    const struct cli_manifest m = c->manifests[i];

    if (cli_get_optional(c->session, m.kind, c->name, ret, err) != 0)
        return -1;
    if (is_manual(*ret))
        c->manual = json_incref(*ret);
    if (*ret)
        return check_existing(c, m, *ret, err);
    if (cli_validate_manifest(c->session, m, err) == 0)
        return 0;
    if (m.kind == DC_KUBE_VOLUMEEXPORT)
        advise_on_denied_kinds(c, err);
    return -1;
}

/*
 * Validate all objects first, so that a rejected export does not leave a schedule without
 * backups.
 */
static int create_objects(struct schedule *c, struct dc_err *err)
{
    struct cli_session *s = c->session;
    dc_autojson json_t *schedule = NULL, *export = NULL;

    /* Without --to, the user needs no permission to read it. */
    (void)cli_get(s, DC_KUBE_VOLUMEEXPORT, c->name, &c->export, &(struct dc_err){0});
    if (!cli_is_export_of_schedule(c->export, c->name))
        json_decref(dc_steal(c->export));
    if (check_object(c, 0, &schedule, err) != 0 ||
        (c->n > 1 && check_object(c, 1, &export, err) != 0))
        return -1;
    c->n_kept = cli_report_kept_settings(s, (struct cli_stored_schedule){schedule, c->export},
                                         c->manifests[1].object);
    if (schedule && update_existing(c, schedule, export, err) != 0)
        return -1;
    cli_set_interrupt_message(
        s, "The schedule may be incomplete. Run the same command to continue.\n");
    for (size_t i = 0; i < c->n; i++)
        if (!(i == 0 ? schedule : export) &&
            cli_create_manifest(s, c->manifests[i], &c->created[i], err) != 0)
            return -1;
    cli_set_interrupt_message(
        s, "Schedule %s remains active. To check on it:\n  kubectl decant status %s\n", c->name,
        s->kubectl_options);
    return 0;
}

/*
 * Print the error with a hint about private CAs, because an export's status does not
 * distinguish an unknown CA from other access errors.
 */
static void report_cause(const struct cli_session *s, const json_t *condition)
{
    const struct cli_settings *o = s->settings;

    cli_notify(s, "%s", dc_json_text_or_empty(condition, "message"));
    if (dc_json_text_is(condition, "reason", "NoAgent"))
        cli_notify(s, "an installation without node agents cannot store backups");
    if (dc_json_text_is(condition, "reason", "AccessDenied") && !o->secret && o->url)
        cli_notify(s,
                   "no credentials were sent. Store them in a Secret with the keys accessKeyId "
                   "and secretKey, and pass its name with --secret");
    if (dc_json_text_is(condition, "reason", "AccessDenied") && !o->ca_config_map && o->url &&
        strstr(o->url, "https://"))
        cli_notify(
            s, "if the server uses a private CA, provide its certificate with --ca-config-map");
}

/* Deleting a schedule or its export deletes no snapshot or backup. */
static int delete_created_objects(struct schedule *c, struct dc_err *err)
{
    for (size_t i = c->n; i-- > 0;)
        if (c->created[i] &&
            cli_delete_object(c->session, c->manifests[i].kind, c->created[i], err) != 0)
            return -1;
    return 0;
}

/*
 * Report the failure, and delete what this command created. A schedule with --cron stays if
 * only its bucket fails, because that may recover. One that refuses a loss stays too, because
 * the command that accepts the loss needs it.
 */
static void report_failure(struct schedule *c, size_t i, const json_t *object,
                           const json_t *condition, struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_kube_resource(c->manifests[i].kind);
    const unsigned losses = dc_losses_from_json(dc_json_at(object, "status.losses"));

    c->code = COPY_EXIT_WRONG;
    report_cause(c->session, condition);
    if (!c->created[i] || (losses != 0 && !(losses & ~DC_LOSSES_ACCEPTABLE)) ||
        (c->session->settings->cron &&
         !dc_json_text_is(condition, "reason", "CannotSnapshot") &&
         !dc_json_text_is(condition, "reason", "InvalidSchedule"))) {
        (void)dc_fail(err, DC_PRECONDITION, 0,
                      "%s %s continues once that is fixed. To use other options, first run: ",
                      r->kind, c->name);
        append_remove_command(c, c->manifests[i].kind, err);
    } else if (delete_created_objects(c, err) == 0) {
        (void)dc_fail(err, DC_PRECONDITION, 0, "nothing was set up");
    }
}

/*
 * Whether only the next run can clear this Stalled condition. With SourceNotReady, an export
 * repeats that of its schedule.
 */
static bool is_about_earlier_run(const json_t *stalled)
{
    static const char *const reasons[] = {"LastFailed", "Incomplete", "Degraded", "Overdue",
                                          "SourceNotReady"};

    for (size_t i = 0; i < DC_LEN(reasons); i++)
        if (dc_json_text_is(stalled, "reason", reasons[i]))
            return true;
    return false;
}

/* Returns the condition that needs the user's attention, or NULL. */
static const json_t *find_blocking_condition(const struct schedule *c, const json_t *object)
{
    const json_t *stalled = dc_json_condition(object, "Stalled"),
                 *busy = dc_json_condition(object, "Reconciling");

    if (dc_json_text_is(busy, "reason", "NoAgent") && dc_clock_ns() - c->began_ns > NO_AGENT_NS)
        return busy;
    if (is_about_earlier_run(stalled))
        return NULL;
    /* The Secrets were checked earlier, so SecretNotFound means that one is unusable. */
    return !stalled && dc_json_text_is(busy, "reason", "SecretNotFound") ? busy : stalled;
}

/* Warn about an earlier run, or about a PVC that a new schedule cannot capture. */
static void warn_about_runs(struct schedule *c, const json_t *object)
{
    const struct cli_settings *o = c->session->settings;
    const json_t *stalled = dc_json_condition(object, "Stalled");

    if (c->has_warned || (!o->cron && !c->created[0]) || !is_about_earlier_run(stalled))
        return;
    c->has_warned = true;
    cli_notify(c->session, "warning: %s", dc_json_text_or_empty(stalled, "message"));
    if (!c->created[0] || !o->url || !dc_json_text_is(stalled, "reason", "Incomplete"))
        return;
    cli_notify(c->session, "the other PVCs are stored, and the backups are partial%s",
               !o->live && cli_check_live_source(o->object, &(struct dc_err){0}) == 0
                   ? ". Backups with --live read Filesystem PVCs without snapshots or copies"
                   : "");
}

static enum cli_progress check_health(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct schedule *c = arg;

    /* With --no-wait, the bucket is not checked. */
    for (size_t i = 0; i < (c->session->settings->no_wait ? 1 : c->n); i++) {
        dc_autojson json_t *object = NULL;

        /* An earlier failure must not prevent another backup. */
        if (!c->created[i] && (c->manual || !c->session->settings->cron))
            continue;
        if (cli_get(c->session, c->manifests[i].kind, c->name, &object, err) != DC_KUBE_DONE)
            return CLI_FAILED;
        const json_t *stalled = find_blocking_condition(c, object),
                     *busy = dc_json_condition(object, "Reconciling");
        if (stalled) {
            report_failure(c, i, object, stalled, err);
            return CLI_FAILED;
        }
        warn_about_runs(c, object);
        if (!busy &&
            (dc_json_bool(object, "status.checkingSource") ||
             dc_json_text_is(dc_json_condition(object, "Intact"), "reason", "NotRead"))) {
            cli_describe_step(state, i == 0 ? "checking the volumes" : "checking the bucket");
            return CLI_WAITS;
        }
        if (busy || !dc_json_at(object, "status.conditions")) {
            cli_describe_condition(busy, state);
            return CLI_WAITS;
        }
    }
    return CLI_DONE;
}

static int set_up_objects(struct schedule *c, json_t *spec, struct dc_err *err)
{
    struct cli_session *s = c->session;
    const struct cli_settings *o = s->settings;
    dc_autojson json_t *snapshot =
        dc_object_new(DC_KUBE_WORKLOADSNAPSHOT, s->ns, c->name, make_snapshot_spec(o, spec));
    dc_autojson json_t *export = o->url ? dc_object_new(DC_KUBE_VOLUMEEXPORT, s->ns, c->name,
                                                        make_export_spec(o, c->name))
                                        : NULL;

    if (export)
        cli_init_related_kinds(o, export);
    c->manifests[0] = (struct cli_manifest){DC_KUBE_WORKLOADSNAPSHOT, snapshot};
    c->manifests[1] = (struct cli_manifest){DC_KUBE_VOLUMEEXPORT, export};
    c->n = o->url ? 2 : 1;
    if (o->dry_run)
        return cli_print_manifests(s, c->manifests, c->n, err);
    if (check_cluster(c, spec, err) != 0 || create_objects(c, err) != 0)
        return -1;
    return o->no_wait && !o->cron ? 0 : cli_await_validation(s, check_health, c, err);
}

int cli_set_up_schedule(struct cli_session *session, const struct cli_settings *s,
                        enum copy_exit *ret_code, struct dc_err *err)
{
    struct schedule c = {
        .session = session, .name = cli_get_schedule_name(s), .began_ns = dc_clock_ns()};
    dc_autojson json_t *spec = NULL;
    int rc = -1;

    session->settings = s;
    if (cli_make_snapshot_spec(s, &spec, err) != 0 || check_options(s, err) != 0) {
        c.code = COPY_EXIT_USAGE;
    } else if (session->kube || cli_session_open(session, s, err) == 0) {
        cli_set_accepted_losses(s, NULL, spec);
        if (!s->cron && s->dry_run)
            (void)dc_json_put(spec, "backupRequest", json_string("first"));
        rc = set_up_objects(&c, spec, err);
    }
    json_decref(c.created[0]);
    json_decref(c.created[1]);
    json_decref(c.manual);
    json_decref(c.export);
    *ret_code = c.code;
    return rc == 0 ? c.n_kept > 0 : -1;
}

enum copy_exit cli_schedule(const struct cli_settings *s)
{
    const char *name = cli_get_schedule_name(s);
    struct cli_session session = {0};
    struct dc_err err = {0};
    enum copy_exit code;
    char result[1024];

    if (cli_is_schedule_change(s))
        return cli_change_schedule(s);
    if (!s->cron) {
        fprintf(stderr,
                "%s: --cron EXPRESSION is required for a new schedule\nTry \"%s --help\".\n",
                s->command, s->command);
        return COPY_EXIT_USAGE;
    }
    const int rc = cli_set_up_schedule(&session, s, &code, &err);

    if (rc >= 0 && !s->dry_run) {
        (void)snprintf(result, sizeof result,
                       "Schedule %s is %s. To test it, run: kubectl decant backup %s %s", name,
                       rc > 0       ? "in place, and keeps its earlier settings"
                       : s->no_wait ? "created, but not checked yet"
                                    : "set up",
                       name, session.kubectl_options);
        (void)cli_print_result(s->output, name, result, &err);
    }
    return cli_finish(&session, code, &err);
}
