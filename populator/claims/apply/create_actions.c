// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/create_actions.c - the actions that create the temporary PVC, the objects that a
 * clone reads from, and worker pods.
 *
 * All names are derived from the user's PVC, or from the temporary PVC and its generation, so a
 * restarted controller finds the objects again. If an action needs two objects, each reconcile
 * creates one that is missing.
 */
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "claims/apply/apply.h"
#include "claims/apply/live_objects.h"
#include "claims/apply/record_content.h"
#include "claims/apply/temporary_pvc.h"
#include "claims/apply/worker_sharing.h"
#include "claims/sources/pinned_version.h"
#include "claims/sources/probe.h"
#include "observe/clone.h"
#include "observe/clone_exactness.h"
#include "observe/growth.h"
#include "observe/proxy_pvc.h"
#include "observe/reader.h"
#include "observe/snapshot.h"
#include "observe/writer.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"
#include "shared/source_spec/backup_source.h"
#include "shared/source_spec/source_spec.h"
#include "shared/volumes/clone_origin.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/permitted_routes.h"
#include "shared/worker_pod/worker_launch.h"

#define MEMBERS_BYTES (DC_CLONE_MEMBERS_MAX * (DC_UID_SIZE + 1))

/* --- The temporary PVC --- */

/*
 * Makes the temporary PVC use a cached volume or a spare. The original source is not read, so
 * its validator is cleared.
 */
static void use_cache_as_source(const struct dc_action_run *run,
                                struct dc_temporary_pvc_spec *spec)
{
    const struct dc_observation *s = run->s;

    spec->cached = dc_name(s->cache.spare_volume ? s->cache.first : s->cache.claim);
    spec->validator = "";
    if (!s->cache.spare_volume) {
        spec->used_spec = s->cache.clone;
        return;
    }
    spec->spare = s->cache.spare_volume;
    spec->clone = NULL;
    spec->node = "";
}

/*
 * Creates the PVC, taking ownership of `claim`. Unless `proxy` is NULL, its PV is provisioned
 * through a proxy PVC.
 */
static void create_claim(struct dc_action_run *run, json_t *claim,
                         const struct dc_proxy_request *proxy, bool is_scratch)
{
    if (proxy && !dc_request_proxy(claim, proxy))
        json_decref(dc_steal(claim));
    if (is_scratch)
        dc_create_scratch_claim(run->view, run->s->claim, claim, run->out);
    else
        dc_create_claim(run->view, run->s->claim, claim, run->out);
}

static struct dc_proxy_request describe_proxy(const struct dc_action_run *run)
{
    const struct dc_obs_class *c = &run->s->observed.class;
    const bool is_restored = run->action->strategy == DC_STRATEGY_CSI;

    if (!c->per_tenant)
        return (struct dc_proxy_request){run->view->config->volumes_ns, NULL, true};
    return (struct dc_proxy_request){run->s->source_ns, is_restored ? run->s->origin : NULL,
                                     c->needs_unique_name};
}

/*
 * Returns the node to request for a clone with Immediate binding: the source's node if that is
 * needed and allowed, or else "".
 */
static const char *choose_clone_node(const struct dc_obs_origin *o, enum dc_strategy strategy)
{
    return o->outside_class || (o->crosses_zones && strategy == DC_STRATEGY_CSI) ? "" : o->node;
}

/* Whether the volume is provisioned before its source can be read. */
static bool awaits_source(const struct dc_action_run *run)
{
    const struct dc_obs_origin *o = &run->s->observed.origin;

    return o->exact && (o->user[0] ||
                        (o->forbids_duplicates && dc_writer_is_pod(run->action->route.writer)));
}

/*
 * Returns the name of the PV that a copy will read, which may point into `duplicate_name`.
 * Returns "" for a scratch volume that will be restored later.
 */
static const char *choose_copied_volume(const struct dc_action_run *run,
                                        char duplicate_name[DC_DUPLICATE_PV_NAME_SIZE])
{
    const struct dc_observed *o = &run->s->observed;

    if (run->action->route.writer == DC_WRITER_WORKER_WITH_READER ||
        (awaits_source(run) && !dc_writer_is_pod(run->action->route.writer)))
        return o->origin.volume;
    if (awaits_source(run))
        return o->origin.forbids_duplicates
                   ? ""
                   : dc_duplicate_pv_name(run->entry->uid, duplicate_name);
    return o->copy_source.ready && !o->copy_source.deleting ? o->copy_source.volume
                                                            : o->origin.volume;
}

/* The result may point into `loss` and `duplicate_name`. */
static struct dc_temporary_pvc_clone describe_clone(
    const struct dc_action_run *run, char loss[DC_LOSS_TEXT_SIZE],
    char duplicate_name[DC_DUPLICATE_PV_NAME_SIZE])
{
    const struct dc_observation *s = run->s;
    const struct dc_action *a = run->action;
    const struct dc_obs_origin *o = &s->observed.origin;

    return (struct dc_temporary_pvc_clone){
        .strategy = a->strategy,
        .why = a->why,
        .replays = dc_writer_is_pod(a->route.writer) && o->skips_journal,
        .view_of = a->strategy == DC_STRATEGY_CSI && o->becomes_view ? dc_name(s->source_volume)
                                                                     : NULL,
        .not_preserved =
            o->clone ? dc_describe_clone_loss(run->view, s, a->strategy, loss) : NULL,
        .claim = o->by_volume ? dc_name(s->copy_source) : NULL,
        .expands = a->bytes > 0 && a->bytes < s->observed.claim.request_bytes,
        .snapshot = run->entry->snapshot.name,
        .volume = choose_copied_volume(run, duplicate_name),
        .awaits_source = awaits_source(run),
        .kept_route = run->entry->kept_route,
        .origin = o->uid,
        .source_bytes = o->bytes,
        .node = choose_clone_node(o, a->strategy),
    };
}

static void suggest_faster_route(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    const bool reads_pvc =
        run->action->strategy == DC_STRATEGY_COPY && !s->observed.origin.snapshot;

    if (dc_writer_is_pod(run->action->route.writer) && run->entry->restarts == 0)
        dc_report_untested_storage(run->view, s->observer->agents,
                                   reads_pvc ? s->source_volume : NULL, s->claim, run->out);
}

/*
 * The temporary PVC fixes the version of a DataSource. The watch may lag, and a PVC that is
 * created after a rollback must not get the withdrawn version.
 */
static bool verify_data_source(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    const struct dc_kube_ref ref =
        dc_read_clone_ref(dc_json_at(s->source, "spec.source"), s->source_ns);

    if (ref.kind != DC_KUBE_DATASOURCE || s->observed.cache.is_cache_pvc)
        return true;
    struct dc_ds_observation seen;
    const json_t *named = dc_view_get(run->view, ref.kind, ref.ns, ref.name);

    dc_ds_observe(run->view, named, &seen);
    const char *alias = seen.observed.referenced.name;
    const bool has_alias = seen.observed.next_exists;
    const struct dc_rebind_check checks[] = {
        {DC_EXPECT_UNCHANGED, ref, named},
        {DC_EXPECT_UNCHANGED,
         {ref.kind, ref.ns, alias, NULL},
         has_alias ? dc_view_get(run->view, ref.kind, ref.ns, alias) : NULL}};

    return dc_verify_live_objects(run, checks, has_alias ? 2 : 1);
}

static void create_temporary_pvc(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    const struct dc_action *a = run->action;
    const struct dc_obs_origin *o = &s->observed.origin;
    char loss[DC_LOSS_TEXT_SIZE], duplicate_name[DC_DUPLICATE_PV_NAME_SIZE];
    const struct dc_temporary_pvc_clone clone = describe_clone(run, loss, duplicate_name);
    const char *class = dc_text(s->observed.claim.class_name);
    bool at_risk = dc_could_bind_existing_pv(run->view, class);
    bool announces = at_risk || !dc_new_volume_is_retained(run->view, class);
    const json_t *marked =
        a->route.supply == DC_SUPPLY_STATIC
            ? dc_view_get(run->view, DC_KUBE_PV, NULL, s->observed.class.fillable_volume)
            : NULL;
    const struct dc_proxy_request proxy = describe_proxy(run);
    char etag[DC_PROBE_ETAG_SIZE];
    struct dc_temporary_pvc_spec spec = {
        .clone = o->clone ? &clone : NULL,
        .claim = s->claim,
        .source = s->source,
        .volumes_ns = run->view->config->volumes_ns,
        .class = class,
        .static_volume = dc_json_str(marked, "metadata.name"),
        .bytes = a->bytes,
        .growth = a->growth,
        .node = a->node,
        .source_node = clone.awaits_source ? "" : a->source_node,
        .bundle = s->bundle[0] ? s->bundle : NULL,
        .validator = dc_probe_choose_validator(
            &run->entry->probe, dc_observation_source_spec(s),
            dc_import_is_pinned(s->source) ? 0 : run->entry->restarts, etag),
        .labels = run->entry->probe.labels,
        .attempt = run->entry->restarts + 1,
        .route = a->route,
        .reuses_volume = dc_json_at(marked, "spec.claimRef") != NULL,
        .provisioner = announces ? s->observed.class.provisioner : NULL,
        .may_bind_existing_volume = at_risk,
    };
    const char *version = spec.validator[0] ? dc_text(run->entry->probe.validator) : "";
    json_t *temporary_pvc = NULL;

    if (run->entry->replaced)
        spec.suggested_node = dc_find_healthy_node(run->view, s);
    if (s->observed.source.backup.wanted) {
        spec.used_spec =
            dc_view_hold(run->view, dc_backup_resolve(dc_observation_source_spec(s),
                                                      run->entry->probe.backup));
        if (!s->observed.class.is_static)
            spec.bytes = DC_MAX(a->bytes, dc_backup_volume_bytes(run->view, s->claim,
                                                                 run->entry->probe.backup));
        spec.growth.bytes = spec.bytes;
    }
    if (s->cache.clone || a->route.supply == DC_SUPPLY_SPARE)
        use_cache_as_source(run, &spec);
    else if (dc_require_pinned_version(&run->entry->probe, s->source, &run->out->failure) != 0)
        return;
    if (dc_temporary_pvc_make(&spec, &temporary_pvc, &run->out->failure) != 0)
        return;
    dc_record_content_on_temporary_pvc(run, version, temporary_pvc);
    suggest_faster_route(run);
    dc_promise_growth(run->view, s, a->growth.bytes);
    create_claim(run, temporary_pvc, a->route.supply == DC_SUPPLY_PROXY ? &proxy : NULL,
                 dc_is_scratch_claim(s->claim));
}

void dc_run_create_temporary_pvc(struct dc_action_run *run)
{
    if (verify_data_source(run))
        create_temporary_pvc(run);
}

/*
 * The action applies to the temporary PVC or to the PVC that a copy reads from, whichever needs
 * it.
 */
void dc_run_patch_binding(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    enum dc_action_kind kind = run->action->kind;
    bool of_temporary_pvc = kind == DC_ACT_BIND_TEMPORARY_PVC
                                ? s->observed.temporary_pvc.awaits_volume_name
                                : s->observed.volume.foreign;
    const json_t *claim = of_temporary_pvc ? s->temporary_pvc : s->copy_source;
    const json_t *volume = of_temporary_pvc ? s->volume : s->copy_source_volume;

    if (kind == DC_ACT_BIND_TEMPORARY_PVC)
        dc_new_volume_bind(claim, volume, run->out);
    else if (kind == DC_ACT_FREE_VOLUME)
        dc_volume_clear_reservation(s->returned, run->out);
    else
        dc_return_foreign_volume(volume, claim, run->entry->uid, run->out);
}

/* --- The temporary snapshot --- */

/*
 * Adds entry `e` to the users of a new snapshot, if it is waiting for a snapshot of the same
 * source with the same consistency requirement.
 */
static void add_snapshot_user(const struct dc_action_run *run, struct dc_entry *e,
                              struct dc_buf *members, unsigned *n)
{
    const struct dc_entry *own = run->entry;

    /* An exact copy has to delete its snapshot as soon as the source is used. */
    if (run->s->observed.origin.exact)
        return;
    if (e == own || *n == DC_CLONE_MEMBERS_MAX || !e->origin[0] ||
        strcmp(e->origin, own->origin) != 0 || e->needs_idle_source != own->needs_idle_source ||
        (e->snapshot.name[0] && strcmp(e->snapshot.name, own->snapshot.name) != 0))
        return;
    ++*n;
    (void)dc_buf_adds(members, " "); /* The buffer remembers a failure. */
    (void)dc_buf_adds(members, e->uid);
    dc_entry_set_snapshot(e, own->snapshot.name);
    e->snapshot.promised_ms = run->view->now_ms;
    e->snapshot.watched = true;
}

/*
 * Returns the space-separated UIDs of the PVCs that will share a new snapshot, or NULL if they
 * are too long. The caller frees the string.
 */
static char *list_snapshot_users(const struct dc_action_run *run)
{
    dc_autobuf struct dc_buf members = DC_BUF(MEMBERS_BYTES);
    unsigned n = 1;

    (void)dc_buf_adds(&members, run->entry->uid);
    for (struct dc_entry *e = NULL; (e = dc_work_next(run->claims->work, run->reconciler, e));)
        add_snapshot_user(run, e, &members, &n);
    return dc_buf_steal(&members);
}

/*
 * Creates the VolumeSnapshot or its VolumeSnapshotContent. For the order, see
 * shared/volumes/temporary_snapshot.h.
 */
void dc_run_share_snapshot(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    const struct dc_obs_origin *o = &s->observed.origin;
    const json_t *first = s->snapshot ? s->snapshot : s->content;
    struct dc_entry *e = run->entry;
    const bool is_of_cache = dc_is_cache_snapshot(e->snapshot.name);
    char name[DC_SHARED_SNAPSHOT_NAME_SIZE];

    if (s->snapshot && s->content) /* Both objects exist, so one of them must be terminating. */
        return;
    if (!first && !is_of_cache && !dc_snapshot_name_matches_source(e->snapshot.name, o->uid))
        dc_entry_set_snapshot(e, dc_shared_snapshot_name(e->uid, o->uid, name));
    e->snapshot.watched = e->snapshot.watched || !first;
    dc_autofree char *members = first || is_of_cache ? NULL : list_snapshot_users(run);
    const char *class = o->snapshot
                            ? dc_json_str(s->origin_volume, "spec.volumeSnapshotClassName")
                            : o->snapshot_class;
    const struct dc_shared_snapshot_spec spec = {
        .volumes_ns = run->view->config->volumes_ns,
        .name = e->snapshot.name,
        .members = is_of_cache ? ""
                   : first     ? dc_json_annotation(first, DC_ANNOTATION_FOR)
                               : members,
        .origin = s->origin,
        .origin_volume = s->origin_volume,
        .class = dc_view_get(run->view, DC_KUBE_SNAPSHOTCLASS, NULL, class),
        .node = dc_find_node_of_volume(run->view, s->origin_volume, o->snapshot),
        .snapshot = o->snapshot,
        .is_owned = is_of_cache,
    };
    bool content = !s->content && (o->snapshot || s->snapshot);

    if (!first || is_of_cache)
        dc_record_snapshot_request(e, s);
    if (content)
        dc_create(run->out, DC_KUBE_SNAPSHOTCONTENT,
                  dc_shared_snapshot_make_content(&spec, dc_uid(s->snapshot)));
    else
        dc_create(run->out, DC_KUBE_SNAPSHOT, dc_shared_snapshot_make(&spec));
}

/* --- The PVC that a copy reads from --- */

void dc_run_create_copy_source(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    const struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_copy_source_spec spec = {
        .volumes_ns = run->view->config->volumes_ns,
        .uid = run->entry->uid,
        .snapshot = run->entry->snapshot.name,
        .origin = o->uid,
        .class = s->observed.copy_source.class,
        .provisioner = dc_could_bind_existing_pv(run->view, s->observed.copy_source.class)
                           ? o->driver
                           : NULL,
        .node = dc_copy_source_node(run->view, &s->observed, run->action->node),
        .view_of = o->offers_view ? dc_name(s->source_volume) : NULL,
        .block = o->block,
        .bytes = o->bytes > 0 ? o->bytes : s->observed.claim.request_bytes,
    };
    const json_t *class = dc_view_get(run->view, DC_KUBE_STORAGECLASS, NULL, spec.class);
    const bool has_keys = dc_lookup_class_traits(run->view, class).tenancy == DC_TENANCY_KEYS;
    const struct dc_proxy_request proxy = {.ns = has_keys ? o->ns : spec.volumes_ns,
                                           .origin = has_keys ? s->origin : NULL,
                                           .has_unique_name =
                                               dc_class_names_storage_after_claim(class)};

    create_claim(run, dc_copy_source_make(&spec),
                 has_keys || proxy.has_unique_name ? &proxy : NULL, true);
}

/* Creates the duplicate PV if `volume` is NULL, and otherwise its PVC. */
static void create_duplicate_pv(struct dc_action_run *run, const json_t *volume)
{
    const char *uid = run->entry->uid;
    char claim[DC_SHARED_SNAPSHOT_NAME_SIZE];
    const struct dc_duplicate_pv_request request = {
        .spec = {.origin = run->s->origin_volume,
                 .volumes_ns = run->view->config->volumes_ns,
                 .claim = dc_copy_source_name(uid, claim),
                 .label = DC_LABEL_CLAIM_UID,
                 .value = uid,
                 .is_established = dc_is_duplicate_established(run->s)},
        .volume = volume,
        .user = run->s->claim};

    (void)dc_launch_duplicate_pv(run->view, &request, run->out, &run->out->failure);
}

void dc_run_create_duplicate_pv(struct dc_action_run *run)
{
    create_duplicate_pv(run, run->s->duplicate_pv);
}

/* --- Worker pods --- */

/* Describes the worker pod to create. `*ret` may point into `source_claim`. */
static void describe_worker(const struct dc_action_run *run,
                            char source_claim[DC_DEVICE_CLONE_NAME_SIZE],
                            struct dc_worker_spec *ret)
{
    const struct dc_observation *s = run->s;
    const json_t *spec = dc_observation_source_spec(s);
    const struct dc_device_clone_spec device = dc_device_clone_of_copy(run->view, s);
    const char *claim = dc_device_clone_choose(&device, source_claim);
    const enum dc_writer writer = s->observed.temporary_pvc.route.writer;

    *ret = (struct dc_worker_spec){
        .template = s->template,
        .temporary_pvc = s->temporary_pvc,
        .block = s->observed.volume.block,
        .archive = dc_source_is_tree(spec) || dc_json_at(spec, "exact.file"),
        .device_nodes = dc_json_text_is(spec, "deviceNodes", "create"),
        .generation = run->action->generation,
        .source_pv = s->copied,
        .source_claim =
            claim[0] && s->observed.temporary_pvc.strategy != DC_STRATEGY_CSI ? claim : NULL,
        .replays_journal =
            s->observed.temporary_pvc.replays_journal ||
            dc_copy_source_is_temporary(s->copied, run->view->config->volumes_ns),
        .two_pods = writer == DC_WRITER_TWO_WORKERS || writer == DC_WRITER_WORKER_WITH_READER,
        .serves_source = s->worker != NULL,
        .additional_pvcs = run->entry->last.pod_sharers,
        .failed_nodes = run->entry->replaced,
    };
    if (!dc_source_is_pulled_by_node(spec))
        return;
    /* Pull the image by the digest that was probed, or by its tag if there was no probe. */
    dc_reference_runtime_name(dc_json_text_or_empty(spec, "registry.url"),
                              dc_json_text_or_empty(s->recorded_source, "validator"),
                              ret->image);
    ret->architecture = dc_json_str(spec, "registry.platform.architecture");
    /*
     * An image that was not probed must run as a container, because its labels are then visible
     * only in the container's environment.
     */
    ret->mounts_image = dc_json_text_or_empty(s->recorded_source, "validator")[0] &&
                        dc_worker_mounts_images(run->view, s->template);
}

/* Creates one worker pod. If a copy needs two, the plan repeats the action. */
void dc_run_create_worker(struct dc_action_run *run)
{
    char source_claim[DC_DEVICE_CLONE_NAME_SIZE];
    enum dc_launch_step step = DC_LAUNCH_NONE;
    struct dc_outcome *out = run->out;
    struct dc_worker_spec spec;

    if (run->step == DC_STEP_NONE)
        run->entry->last.pod_sharers = dc_worker_share_take(run->claims, run->entry);
    else
        step =
            run->step == DC_STEP_READ_CA ? DC_LAUNCH_READ_AUTHORITY : DC_LAUNCH_CREATE_SECRET;
    describe_worker(run, source_claim, &spec);
    step = dc_launch_worker(run->view, &spec, step, out, &out->failure);
    if (step == DC_LAUNCH_READ_AUTHORITY)
        out->step = DC_STEP_READ_CA;
    if (step == DC_LAUNCH_CREATE_SECRET) {
        out->step = DC_STEP_CERTIFICATE;
        out->tolerates_4xx = true;
    }
}

static void add_worker_pod(struct dc_action_run *run, const struct dc_worker_spec *spec)
{
    json_t *pod = NULL;

    if (run->out->failure.kind == DC_OK &&
        dc_worker_make_pod(spec, &pod, &run->out->failure) == 0)
        dc_worker_create(run->view, pod, run->out);
}

/* The source's own PV stands in for the duplicate PV, which does not exist yet. */
void dc_run_dry_run_worker(struct dc_action_run *run)
{
    char source_claim[DC_DEVICE_CLONE_NAME_SIZE];
    struct dc_outcome *out = run->out;
    const enum dc_writer writer = run->s->observed.temporary_pvc.route.writer;
    struct dc_worker_spec spec;

    describe_worker(run, source_claim, &spec);
    spec.source_pv = run->s->origin_volume;
    if (!run->s->observed.copy_source.is_deferred && writer != DC_WRITER_WORKER_WITH_READER) {
        create_duplicate_pv(run, NULL);
        create_duplicate_pv(run, spec.source_pv);
    }
    add_worker_pod(run, &spec);
    spec.serves_source = true;
    if (writer == DC_WRITER_TWO_WORKERS)
        add_worker_pod(run, &spec);
    for (size_t i = 0; i < out->n_requests; i++)
        out->requests[i].dry_run = true;
}
