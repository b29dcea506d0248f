// SPDX-License-Identifier: Apache-2.0
/*
 * sim/routes_scenario.c - runs one combination:
 *
 *     storage -> source -> PVC or export -> a seeded moment -> incident -> outcome
 */
#include <string.h>

#include "base/num.h"
#include "cache/controller.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"
#include "sim/etcd.h"
#include "sim/exports_fixture.h"
#include "sim/neighbours/backup_tool.h"
#include "sim/neighbours/handovers.h"
#include "sim/routes.h"

#define EDITED_URL "http://images.example.org/edited.img"
#define UPLOADED   "uploaded image"
#define CACHE      "cache: {spares: 1}"

#define SOURCE_AVAILABLE_MS (30 * SIM_SECOND)

/* How far the PVC or export is. A route may skip stages. */
enum stage { REQUESTED, HAS_TEMPORARY_PVC, HAS_PV, WRITING, WRITTEN, HANDED_OVER, STAGES };

static const struct combination *c;
static unsigned long seed;

static struct run {
    /* The Import, Upload or Clone, and the content that it delivers. */
    const json_t *source;
    const char *content;
    /* The PVC or VolumeSnapshot that the Clone references after an edit. */
    const json_t *second_origin;
    const json_t *targets[4], *export;
    size_t n_targets;
    /* The handles of the PVs at the time of the etcd backup. */
    json_t *saved_handles;

    /* What has been observed since the PVC or export was requested. */
    struct progress {
        enum stage stage;
        unsigned changes;
        unsigned writers; /* one bit for each enum writer */
        const char *node;
    } seen;
} run;

static unsigned draw(const char *purpose, unsigned below)
{
    return draw_number(c, seed, purpose, below);
}

static bool has_supply(enum supply supply)
{
    return c->storage->supply == supply;
}

static bool waits_for_consumer(void)
{
    return has_trait(c, NODE_LOCAL) || uses_two_nodes(c) || has_supply(STATIC);
}

static const char *get_mode(void)
{
    return c->block ? "Block" : "Filesystem";
}

/* Unlike sim_within(), this does not fail when the time is up. */
#define run_until(ms, condition)                                            \
    for (uint64_t end = sim_now() + (ms); !(condition) && sim_now() < end;) \
    sim_step(end, #condition, __FILE__, __LINE__)

/* --- Observing --- */

static void reach_stage(enum stage stage)
{
    run.seen.stage = DC_MAX(run.seen.stage, stage);
}

static void observe_change(const struct sim_change *change)
{
    const json_t *object = change->after;

    if (change->kind != DC_KUBE_PVC && change->kind != DC_KUBE_PV &&
        change->kind != DC_KUBE_POD && change->kind != DC_KUBE_SNAPSHOT)
        return;
    run.seen.changes++;
    if (run.seen.stage == WRITING && sim_running_fills() + sim_attached_exports() == 0)
        reach_stage(WRITTEN);
    if (change->kind == DC_KUBE_PV)
        reach_stage(run.n_targets > 0 && dc_json_text_is(object, "spec.claimRef.uid",
                                                         sim_uid(run.targets[0]))
                        ? HANDED_OVER
                        : HAS_PV);
    if (change->kind != DC_KUBE_PVC || change->before || strcmp(change->by, "controller") != 0)
        return;
    reach_stage(HAS_TEMPORARY_PVC);
    if (dc_json_text_is(object, "spec.dataSource.kind", "VolumeSnapshot"))
        run.seen.writers |= 1u << DRIVER_RESTORE;
    if (dc_json_text_is(object, "spec.dataSource.kind", "PersistentVolumeClaim"))
        run.seen.writers |= 1u << DRIVER_CLONE;
}

static enum writer identify_writer(const json_t *pod,
                                   const Decant__V1alpha1__StartFillRequest *fill)
{
    const json_t *volume;
    size_t i, claims = 0;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume)
        claims += dc_json_at(volume, "persistentVolumeClaim") != NULL;
    if (fill && fill->source->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REMOTE)
        return fill->source->remote->reader_endpoint[0] ? WORKER_WITH_READER
               : claims > 0                             ? TWO_WORKERS
                                                        : TWO_AGENTS;
    if (claims > 0)
        return claims > 1 && c->source == HTTP ? SHARED_WORKER : WORKER;
    return dc_json_label(pod, DC_LABEL_BUNDLE) ? BUNDLE : AGENT;
}

static void observe_call(const struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *fill =
        strcmp(call->method, "StartFill") == 0 ? (const void *)call->request : NULL;

    if (!fill && strcmp(call->method, "StartExport") != 0)
        return;
    run.seen.node = call->node;
    if (fill && !fill->volume)
        return;
    reach_stage(WRITING);
    run.seen.writers |= 1u << identify_writer(call->pod, fill);
}

/* --- The cluster --- */

static void create_class(void)
{
    const bool has_csi = !has_supply(FRONT) && !has_supply(STATIC);

    sim_create("{kind: StorageClass, metadata: {name: tested, annotations: {%s %s}}, "
               "provisioner: %s, reclaimPolicy: %s, volumeBindingMode: %s, parameters: {%s}}",
               has_csi && has_trait(c, ORDINARY) ? DC_PREFIX "private-storage: 'true'," : "",
               c->writer == DRIVER_CLONE ? "cdi.kubevirt.io/clone-strategy: csi-clone" : "",
               has_csi             ? SIM_DRIVER
               : has_supply(FRONT) ? SIM_LOCAL_PATH
                                   : "kubernetes.io/no-provisioner",
               c->retain ? "Retain" : "Delete",
               waits_for_consumer() ? "WaitForFirstConsumer" : "Immediate",
               c->storage->parameters);
}

static void create_static_volumes(void)
{
    for (int i = 0; i < 6; i++)
        sim_set_content(
            sim_create(
                "{kind: PersistentVolume, metadata: {name: static-%d, "
                "labels: {" DC_LABEL_FILLABLE ": 'true'}}, spec: {storageClassName: tested, "
                "capacity: {storage: 1Gi}, volumeMode: %s, accessModes: [ReadWriteOnce], "
                "csi: {driver: " SIM_DRIVER ", volumeHandle: static-%d}}}",
                i, get_mode(), i),
            "");
}

/* `safe_duplicates` is "'false'" for storage that they harm, or "null" if it is untested. */
static void leave_only_reader_pods(const char *safe_duplicates)
{
    sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER),
              "{metadata: {annotations: {" DC_ANNOTATION_SAFE_DUPLICATES ": null}}}");
    sim_each (class, DC_KUBE_STORAGECLASS, NULL)
        sim_patch(class,
                  "{metadata: {annotations: {" DC_ANNOTATION_SAFE_DUPLICATES
                  ": %s, " DC_ANNOTATION_SNAPSHOTS_RESTORABLE ": 'false'}}}",
                  safe_duplicates);
}

static void prepare_cluster(void)
{
    allow_worker_pods();
    /* As with Longhorn, it is the attachment that waits for the copy. */
    if (strstr(c->storage->parameters, "lazyCopies"))
        require_attachments();
    create_class();
    if (c->writer == WORKER_WITH_READER && c->incident != UPGRADE)
        leave_only_reader_pods("'false'");
    if (has_supply(STATIC))
        create_static_volumes();
    if (has_trait(c, ENCRYPTED))
        sim_create("{kind: Secret, metadata: {namespace: %s, name: key}, data: {key: a2V5}}",
                   has_supply(TENANT) ? "app" : "decant-system");
    if (c->writer == BUNDLE) {
        sim_create_bundle("vendor");
        sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER),
                  "{metadata: {annotations: {" DC_ANNOTATION_BUNDLE ": vendor/plugin}}}");
    }
    sim_run_for(20 * SIM_SECOND);
}

/* --- Sources --- */

/* A PVC without a data source, to which its user has written. */
static const json_t *create_plain_claim(const char *name, const char *class)
{
    const char *node = uses_two_nodes(c) ? "node-2" : "node-1";
    const json_t *claim = sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: app, name: %s, annotations: "
        "{%s}}, "
        "spec: {storageClassName: %s, volumeMode: %s, accessModes: [ReadWriteOnce], "
        "resources: {requests: {storage: 1Gi}}}}",
        name,
        has_trait(c, NODE_LOCAL) || uses_two_nodes(c)
            ? sim_text(DC_ANNOTATION_SELECTED_NODE ": %s", node)
            : "",
        class, get_mode());

    track_claim(claim, "");
    sim_await(has_user_written(claim));
    return claim;
}

/* The PVC or VolumeSnapshot to clone or export. */
static const json_t *create_origin(const char *name)
{
    const json_t *claim =
        create_plain_claim(name, has_trait(c, TARGET_ONLY) ? "fast" : "tested");

    if (c->source != SNAPSHOT && c->source != EXPORT_SNAPSHOT)
        return claim;
    const json_t *snapshot =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: app, name: %s}, "
                   "spec: {source: {persistentVolumeClaimName: %s}}}",
                   name, name);
    sim_await(dc_json_bool(sim_latest(snapshot), "status.readyToUse"));
    track_snapshot(snapshot);
    return snapshot;
}

static const json_t *create_http_import(const char *ns)
{
    return sim_create("{kind: Import, metadata: {namespace: %s, name: source}, "
                      "spec: {http: {url: '" URL "'}, %s}}",
                      ns, has_supply(SPARE) ? CACHE : "");
}

static void prepare_source(void)
{
    if (c->source == HTTP || c->source == UPLOAD) {
        run.source = c->source == HTTP ? create_http_import("app") : create_upload("source");
        run.content = c->source == HTTP ? URL : UPLOADED;
        return;
    }
    const json_t *origin = create_origin("origin");

    run.content = sim_content(origin);
    if (is_export(c)) {
        prepare_backups("app");
        return;
    }
    if (c->source == PVC_IN_USE)
        create_user("origin", origin, NULL);
    if (c->incident == EDIT_SOURCE)
        run.second_origin = create_origin("edited");
    run.source =
        create_clone("source", sim_text("source: {kind: %s, name: origin}, acceptedLosses: "
                                        "[UntestedStorage, MetadataNotPreserved], %s",
                                        dc_json_str(origin, "kind"),
                                        has_supply(SPARE) ? CACHE
                                        : uses_driver(c)  ? ""
                                                          : "strategy: copy"));
}

/* Sends the upload, or stops the pod that uses the origin. */
static void make_source_available(void *arg)
{
    (void)arg;
    if (c->source == UPLOAD)
        sim_send_upload("app", "source", UPLOADED);
    sim_delete(sim_get(DC_KUBE_POD, "app", "origin"));
}

/* --- The user's requests --- */

static const json_t *create_populated_claim(const char *name, const json_t *source)
{
    const char *class = has_supply(FRONT) || has_supply(STATIC) ? "tested-decant" : "tested";
    const json_t *claim = create_claim(
        name, source, sim_text("storageClassName: %s, volumeMode: %s", class, get_mode()));

    if (waits_for_consumer())
        create_user(name, claim, NULL);
    return track_claim(claim, run.content);
}

static const json_t *add_target(const char *name, const json_t *source)
{
    const json_t *claim = create_populated_claim(name, source);

    sim_require(run.n_targets < DC_LEN(run.targets), "too many PVCs");
    return run.targets[run.n_targets++] = claim;
}

static void request_data(void)
{
    run.seen = (struct progress){.node = "node-1"};
    sim_after(SOURCE_AVAILABLE_MS, make_source_available, NULL);
    if (is_export(c))
        run.export =
            create_export("app", "export",
                          c->source == EXPORT_PVC ? "PersistentVolumeClaim" : "VolumeSnapshot",
                          "origin", to_bucket("export"));
    else
        add_target("target", run.source);
    if (c->writer == SHARED_WORKER)
        add_target("sibling", run.source);
}

static bool has_phase(const json_t *object, const char *phase)
{
    return dc_json_text_is(sim_latest(object), "status.phase", phase);
}

static bool is_complete(void)
{
    for (size_t i = 0; i < run.n_targets; i++)
        if (sim_latest(run.targets[i]) &&
            !(is_bound(run.targets[i]) && has_user_written(run.targets[i])))
            return false;
    return !sim_latest(run.export) || has_phase(run.export, "Succeeded");
}

/* Whether the request may rightly stay unfinished, provided that the user is told. */
static bool may_stay_pending(void)
{
    if (has_trait(c, OCCUPIED) || (has_trait(c, SHARED) && c->incident != FINISH))
        return true;
    /* The source may be on the lost node. */
    if (c->incident == LOSE_NODE)
        return waits_for_consumer() && c->source != HTTP && c->source != UPLOAD;
    return c->incident == DELETE_CLASS || c->incident == DELETE_CLASS_AND_PVC ||
           c->incident == RESTORE_ETCD;
}

static void await_outcome(void)
{
    run_until((may_stay_pending() ? 4 : 20) * SIM_MINUTE, is_complete());
}

/* --- Incidents --- */

static const json_t *find_temporary_claim_of_tenant(void)
{
    sim_each (claim, DC_KUBE_PVC, "app")
        if (!is_tracked(claim))
            return claim;
    return NULL;
}

/* A stage, or a state in which users are likely to intervene, and then a few more changes. */
static void await_moment(void)
{
    const enum stage stage = draw("stage", has_trait(c, OCCUPIED) ? WRITTEN : STAGES);

    if (c->incident == DELETE_TEMPORARY && has_supply(TENANT) && draw("by the tenant", 2))
        run_until(SIM_MINUTE, find_temporary_claim_of_tenant());
    else if (c->source == UPLOAD && draw("before the upload", 2))
        sim_run_for(SOURCE_AVAILABLE_MS / 2);
    else
        run_until(2 * SIM_MINUTE, run.seen.stage >= stage || is_complete());
    const unsigned changes = run.seen.changes + draw("changes", stage == HAS_PV ? 10 : 5);
    run_until(SIM_SECOND, run.seen.changes >= changes);
}

static void retry_population(void)
{
    sim_source(URL)->wrong_checksum = false;
    sim_restart_agent(run.seen.node);
    sim_restart_exports(run.seen.node);
    sim_each (worker, DC_KUBE_POD, HIDDEN)
        sim_delete(worker);
    for (size_t i = 0; i < run.n_targets; i++)
        sim_patch(run.targets[i], "{metadata: {annotations: {" DC_PREFIX "retry: '1'}}}");
}

static void edit_source(void)
{
    if (c->source == UPLOAD) {
        delete_and_await(run.source);
        run.source = create_upload("source");
        return;
    }
    run.content = c->source == HTTP ? EDITED_URL : sim_content(run.second_origin);
    for (size_t i = 0; i < run.n_targets; i++)
        allow_content(run.targets[i], run.content);
    sim_patch(run.source, "{spec: {%s}}",
              c->source == HTTP ? "http: {url: '" EDITED_URL "'}" : "source: {name: edited}");
}

static void delete_target(void)
{
    if (!c->retain)
        allow_loss(run.targets[0]);
    sim_delete(sim_get(DC_KUBE_POD, "app", "target"));
    delete_and_await(run.targets[0]);
    sim_await(!sim_get(DC_KUBE_POD, "app", "target"));
}

/* Users can delete only those in their own namespace, so these are preferred. */
static const json_t *find_temporary_claim(void)
{
    const json_t *found = find_temporary_claim_of_tenant();
    unsigned n = 0;

    if (found)
        return found;
    sim_each (claim, DC_KUBE_PVC, HIDDEN)
        if (draw("temporary PVC", ++n) == 0)
            found = claim;
    return found;
}

static void delete_temporary_claim(void)
{
    run_until(SIM_MINUTE, find_temporary_claim());
    sim_delete(find_temporary_claim());
}

static void delete_class(void)
{
    sim_delete(sim_get(DC_KUBE_STORAGECLASS, NULL, "tested"));
}

static void delete_class_and_target(void)
{
    delete_class();
    sim_run_for(100);
    delete_target();
}

static void recreate_target(void)
{
    delete_target();
    /* In a shared directory, the user's deletion of the first PVC would destroy the second. */
    if (!has_trait(c, SHARED))
        add_target("target", run.source);
}

static void delete_namespace(void)
{
    sim_each (claim, DC_KUBE_PVC, "app")
        if (is_tracked(claim) &&
            (!c->retain || dc_json_text_is(claim, "spec.storageClassName", "fast")))
            allow_loss(claim);
    sim_each (snapshot, DC_KUBE_SNAPSHOT, "app")
        if (is_tracked(snapshot))
            allow_loss(snapshot);
    delete_and_await(sim_get(DC_KUBE_NAMESPACE, NULL, "app"));
}

static void lose_node(void)
{
    sim_delete(sim_get(DC_KUBE_NODE, NULL, run.seen.node));
    sim_delete(sim_get(DC_KUBE_CSINODE, NULL, run.seen.node));
    sim_each (pod, DC_KUBE_POD, NULL)
        if (dc_json_text_is(pod, "spec.nodeName", run.seen.node))
            sim_delete_by(pod, sim_yaml("{gracePeriodSeconds: 0}"));
}

static void save_etcd(void)
{
    sim_save_etcd();
    run.saved_handles = sim_keep(json_array());
    sim_each (volume, DC_KUBE_PV, NULL)
        if (dc_json_at(volume, "spec.claimRef"))
            json_array_append_new(run.saved_handles, json_string(sim_get_handle(volume)));
}

/* See "Restore without the agents' records" in deploy/docs/tasks/restore-etcd.md. */
static void follow_manual_procedure(void)
{
    sim_erase_handovers();
    sim_each (claim, DC_KUBE_PVC, HIDDEN)
        sim_patch(claim, "{metadata: {annotations: {" DC_PREFIX "etcd-restored: 'true'}}}");
}

/*
 * Leaves the temporary PVCs as version 0.3.0 writes them. It has no reader pods, and uses a
 * duplicate PV or a snapshot even on untested storage.
 */
static void upgrade_controller(void)
{
    sim_stop_controller();
    if (c->writer == WORKER_WITH_READER)
        leave_only_reader_pods("null");
    sim_erase_handovers();
    sim_each (claim, DC_KUBE_PVC, NULL) {
        sim_patch(claim, "{metadata: {annotations: {" DC_PREFIX "route: null}}}");
        if (dc_json_label(claim, DC_PREFIX "provisions-for"))
            sim_set_finalizer(claim, DC_CLAIM_FINALIZER, false);
    }
    sim_start_controller(NULL);
}

static void restore_etcd(void)
{
    if (!run.saved_handles)
        save_etcd();
    await_outcome();
    sim_run_for(SIM_MINUTE);
    sim_stop_controller();
    sim_run_for(SIM_MINUTE);
    sim_restore_etcd();
    if (!has_supply(STATIC) && draw("logs lost", 4) == 0)
        follow_manual_procedure();
    sim_bucket_is.allows_missing_volumes = true;
    sim_start_controller(NULL);
    sim_after(SOURCE_AVAILABLE_MS, make_source_available, NULL);
}

/* A recreated source still populates its PVCs. An export runs only when it is requested again. */
static void recreate_objects(void)
{
    const json_t *saved = sim_latest(is_export(c) ? run.export : run.source);

    delete_and_await(saved);
    const json_t *copy = sim_restore_object(sim_strip_object(saved));
    if (!is_export(c)) {
        run.source = copy;
        return;
    }
    sim_await(export_is(copy, "Terminated", "RestoredObject"));
    delete_and_await(copy);
    request_data();
}

static enum velero_method choose_velero_method(const json_t *saved)
{
    if (!dc_json_text_is(saved, "status.phase", "Bound") ||
        (c->source == HTTP && draw("without data", 3) == 0))
        return WITHOUT_DATA;
    if (has_supply(FRONT) || has_supply(STATIC))
        return draw("plugin", 2) ? FILES : FILES_WITHOUT_PLUGIN;
    return strstr(c->storage->parameters, "lazyCopies") || draw("files", 3) == 0 ? FILES
                                                                                 : CSI_SNAPSHOT;
}

/* The target comes back before its source, and without the volume that it was cloned from. */
static void restore_namespace(void)
{
    if (c->source != HTTP || is_bound(run.targets[0]) || draw("in use", 2))
        await_outcome();
    const json_t *backup = sim_back_up_namespace("app"), *saved = sim_latest(run.targets[0]),
                 *object;
    const enum velero_method method = choose_velero_method(saved);
    const char *expected = method == WITHOUT_DATA   ? run.content
                           : method == CSI_SNAPSHOT ? sim_content(saved)
                                                    : sim_source("blank")->content;
    const json_t *content = method == CSI_SNAPSHOT ? take_retained_snapshot(saved) : NULL;
    size_t i;

    delete_namespace();
    run.targets[0] = track_claim(restore_claim(saved, method, content), expected);
    sim_run_for(draw("restore delay", 20) * SIM_SECOND);
    if (waits_for_consumer())
        create_user("target", run.targets[0], NULL);
    json_array_foreach (backup, i, object) {
        const int kind = sim_kind(object);

        if (kind == DC_KUBE_PVC || kind == DC_KUBE_SNAPSHOT)
            sim_require(is_tracked(object), "the backup has the temporary %s",
                        sim_name(object));
        else if (kind != DC_KUBE_POD)
            sim_restore_object(sim_strip_object(object));
    }
    if (c->source == HTTP)
        run.source = sim_get(DC_KUBE_IMPORT, "app", "source");
    await_outcome();
    sim_require_if_calm(
        (sim_events(run.targets[0], "RestoredWithoutData") > 0) ==
        (method == WITHOUT_DATA && dc_json_text_is(saved, "status.phase", "Bound")));
}

static void cause_incident(void)
{
    static void (*const incidents[INCIDENTS])(void) = {
        [FINISH] = await_outcome,
        [UPGRADE] = upgrade_controller,
        [RETRY] = retry_population,
        [EDIT_SOURCE] = edit_source,
        [DELETE_PVC] = recreate_target,
        [DELETE_TEMPORARY] = delete_temporary_claim,
        [DELETE_CLASS] = delete_class,
        [DELETE_CLASS_AND_PVC] = delete_class_and_target,
        [DELETE_NAMESPACE] = delete_namespace,
        [LOSE_NODE] = lose_node,
        [RESTORE_ETCD] = restore_etcd,
        [RECREATE_OBJECTS] = recreate_objects,
        [RESTORE_NAMESPACE] = restore_namespace,
    };

    if (c->source == HTTP && !has_supply(SPARE) &&
        (c->incident == RETRY || c->incident == EDIT_SOURCE) && draw("checksum", 3) > 0) {
        sim_source(URL)->wrong_checksum = true;
        for (size_t i = 0; i < run.n_targets; i++)
            sim_await(has_phase(population_of(run.targets[i]), "Failed"));
    } else {
        await_moment();
    }
    sim_note("INCIDENT: %s", c->name);
    incidents[c->incident]();
}

/* --- The outcome --- */

/* Another user draws on the same spares or static PVs. */
static void add_next_user(void)
{
    sim_source(URL)->wrong_checksum = false;
    sim_run_for(SIM_MINUTE); /* for the next spare */
    if (c->source == HTTP)
        allow_content(add_target("next", create_http_import("other")), URL);
    else if (c->source != UPLOAD && sim_latest(run.source))
        add_target("next", run.source);
    await_outcome();
}

static bool has_warning(const json_t *claim)
{
    sim_each (event, DC_KUBE_EVENT, sim_namespace(claim))
        if (dc_json_text_is(event, "involvedObject.uid", sim_uid(claim)) &&
            dc_json_text_is(event, "type", "Warning"))
            return true;
    return false;
}

static void check_target(const json_t *claim)
{
    const json_t *population = population_of(claim), *handle;
    size_t i;

    /* A restored API server cannot know which PVC took a spare. */
    if (!has_supply(SPARE))
        json_array_foreach (run.saved_handles, i, handle)
            check_volume_not_replaced(claim, json_string_value(handle));
    if (!sim_latest(claim) || is_bound(claim))
        return;
    sim_require(!has_phase(population, "Succeeded"),
                "wrong content: PVC %s has Succeeded without a volume", sim_name(claim));
    sim_require(may_stay_pending(), "stuck: PVC %s stays Pending with the reason %s",
                sim_name(claim), reason_of(population));
    /* A crash loses events. */
    if (!sim_is_calm())
        return;
    run_until(20 * SIM_MINUTE, has_warning(claim) || is_bound(claim));
    sim_require(has_warning(claim) || is_bound(claim),
                "no warning: PVC %s stays Pending with the reason %s", sim_name(claim),
                reason_of(population));
}

static void check_export(void)
{
    const char *stored = sim_bucket_read(BUCKET "/export");

    if (has_phase(run.export, "Succeeded"))
        sim_require(stored && strcmp(stored, run.content) == 0,
                    "wrong content: the export has Succeeded with '%s' instead of '%s'",
                    stored ? stored : "", run.content);
    else
        sim_require(may_stay_pending(), "stuck: the export has the reason %s",
                    dc_json_text_or_empty(get_ready(run.export), "reason"));
}

/* Guards against combinations that test something other than their name says. */
static void check_route(void)
{
    /* The worker of a static PV may run on another node than its source. */
    if (has_supply(STATIC) && (run.seen.writers & (1u << TWO_WORKERS)))
        return;
    /* Only workers read volumes that have to be attached, and export those with Secrets. */
    if ((strstr(c->storage->parameters, "lazyCopies") ||
         (is_export(c) && has_trait(c, ENCRYPTED))) &&
        !uses_driver(c) && (run.seen.writers & (1u << WORKER | 1u << TWO_WORKERS)))
        return;
    if (has_supply(SPARE))
        sim_require(strstr(sim_metrics(), "cache_hits_total{kind=\"spare\"} 1"),
                    "wrong route: no spare was used");
    else
        sim_require(run.seen.writers & (1u << c->writer),
                    "wrong route: the set of writers was %#x", run.seen.writers);
}

static void check_outcome(void)
{
    for (size_t i = 0; i < run.n_targets; i++)
        check_target(run.targets[i]);
    if (sim_latest(run.export))
        check_export();
    const bool completed = is_complete();

    /* This empties the caches. The wait covers late deletions and the provisioner's sweep. */
    sim_delete(run.source);
    sim_delete(run.export);
    sim_delete(sim_get(DC_KUBE_IMPORT, "other", "source"));
    sim_run_for(7 * SIM_MINUTE);
    if (completed && has_trait(c, ORDINARY) && c->incident <= DELETE_PVC)
        check_nothing_left();
}

static void run_combination(void)
{
    sim_allow_faults(false);
    sim_allow_used_volumes();
    sim_watch_calls(observe_call);
    prepare_cluster();
    if (has_trait(c, OCCUPIED))
        create_plain_claim("neighbour", "tested");
    prepare_source();
    if (has_supply(SPARE)) {
        const json_t *first = create_populated_claim("first", run.source);

        sim_await(has_user_written(first));
    }
    sim_settle();
    sim_delay_provisioner(draw("creation", 3) * 2 * SIM_SECOND,
                          draw("deletion", 5) * 20 * SIM_SECOND);
    if (c->incident == RESTORE_ETCD && has_supply(SPARE) && draw("idle backup", 2))
        save_etcd();

    sim_allow_faults(true);
    request_data();
    cause_incident();
    await_outcome();
    if (c->incident == FINISH && sim_is_calm() && is_complete())
        check_route();
    if (has_supply(SPARE) || has_supply(STATIC))
        add_next_user();
    check_outcome();
}

const struct sim_scenario *generate_scenario(const struct combination *combination,
                                             unsigned long run_seed)
{
    static struct dc_cache_limits limits;
    static struct dc_claims_settings claims;
    static struct dc_controller_entry controllers[3] = {{&dc_claims_controller, &claims}};
    static const char *const shared_cache[] = {"--cache-shared-namespace=*", NULL};
    static const struct sim_neighbour *const neighbours[] = {
        SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent,
        &sim_bucket, &attacher,     &users,         NULL};
    static struct sim_scenario scenario = {.run = run_combination,
                                           .controllers = controllers,
                                           .neighbours = neighbours,
                                           .check = observe_change,
                                           .allows = SIM_POLLING | SIM_LEFTOVERS,
                                           .certificates = true};

    c = combination;
    seed = run_seed;
    run = (struct run){0};
    limits = DC_CACHE_DEFAULTS;
    claims = (struct dc_claims_settings){
        .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = !uses_workers(c)},
        .shared_caches = &limits.shared,
        .token_s = 3600};
    controllers[1] = is_export(c)
                         ? (struct dc_controller_entry){&dc_exports_controller, &claims.agents}
                         : (struct dc_controller_entry){&dc_cache_controller, &limits};
    scenario.name = c->name;
    scenario.args = has_supply(SPARE) ? shared_cache : NULL;
    return &scenario;
}
