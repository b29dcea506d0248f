// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/read_source.c - reads a new WorkloadSnapshot's source and builds the initial
 * status.
 *
 * The first round reads the workload, the snapshot classes, and all pages of the PVCs and pods.
 * The second reads the PVs and the revisions of the pods or the VM. The caches are bypassed,
 * because snapshots are rare and may be created right after their source.
 */
#include "runtime/names.h"
#include "snapshots/controller.h"

#include <stdio.h>

#include "base/text/text_list.h"
#include "runtime/frame/listed_pods.h"
#include "schedules/live_backup.h"
#include "snapshots/copies/copied_volume.h"
#include "snapshots/lineage.h"
#include "snapshots/loss_policy.h"
#include "snapshots/snapshot_limit.h"
#include "snapshots/uncaptured_pvcs.h"
#include "workloads/pod_revision.h"
#include "workloads/run_state.h"
#include "workloads/stopped.h"
#include "workloads/vm_checks.h"

#define PAGE_ITEMS 2000
/* The most PVCs, or pods with PVCs, that are held in memory for one snapshot. */
#define OBJECTS_MAX 20000

/*
 * The reads of the first round. WORKLOAD is omitted for PVC sources, and INSTANCE is only for
 * VMs.
 */
enum { CLAIMS, PODS, CLASSES, GROUP_CLASSES, WORKLOAD, INSTANCE, READS };

void dc_ws_source_reads_done(struct dc_ws_source_reads *reads)
{
    json_decref(reads->stop_records);
    json_decref(reads->claims);
    json_decref(reads->pods);
    json_decref(reads->classes);
    json_decref(reads->group_classes);
    json_decref(reads->workload);
    json_decref(reads->instance);
    *reads = (struct dc_ws_source_reads){0};
}

/* --- First round: the workload and its namespace --- */

/* Requests a page of the PVCs. `token` is NULL for the first one. */
static void list_claims(const json_t *snapshot, const char *token, struct dc_outcome *out)
{
    const json_t *source = dc_json_at(snapshot, "spec.source");
    const char *name = dc_json_text_is(source, "kind", "PersistentVolumeClaim")
                           ? dc_json_str(source, "name")
                           : NULL;
    dc_autobuf struct dc_buf labels = DC_BUF(DC_WORKLOAD_SELECTOR_SIZE);
    char field[DC_WORKLOAD_SOURCE_SIZE];

    if (!dc_workload_selector_text(json_object_get(source, "selector"), &labels) ||
        /* Exclude our temporary PVCs, which --copy-label may give the workload's labels. */
        (labels.len > 0 && !dc_buf_adds(&labels, ",!" DC_LABEL_TEMPORARY))) {
        (void)dc_fail(&out->failure, DC_EXHAUSTED, 0, "spec.source.selector is too long");
        return;
    }
    (void)snprintf(field, sizeof field, "metadata.name=%s", name ? name : "");
    const struct dc_kube_request list = {
        .verb = DC_KUBE_LIST,
        .ref = {DC_KUBE_PVC, dc_namespace(snapshot), NULL, NULL},
        .limit = PAGE_ITEMS,
        .continue_token = token,
        .label_selector = labels.data,
        .field_selector = name ? field : NULL};

    dc_add_request(out, &list, NULL);
}

/* A VM needs all pods, because the launcher pod that owns a hotplug pod need not have a PVC. */
static void list_pods(const json_t *snapshot, const char *token, struct dc_outcome *out)
{
    const bool is_vm = dc_json_text_is(snapshot, "spec.source.kind", "VirtualMachine");
    const struct dc_kube_request list = {
        .verb = DC_KUBE_LIST,
        .ref = {DC_KUBE_POD, dc_namespace(snapshot), NULL, NULL},
        .limit = PAGE_ITEMS,
        .continue_token = token,
        .reader = is_vm ? &dc_all_pods : &dc_pods_with_claims};

    dc_add_request(out, &list, NULL);
}

void dc_ws_read_source(struct dc_view *v, const json_t *snapshot,
                       struct dc_ws_source_reads *kept, struct dc_outcome *out)
{
    const json_t *source = dc_json_at(snapshot, "spec.source");
    const char *ns = dc_namespace(snapshot), *name = dc_json_str(source, "name");
    enum dc_kube_kind kind = DC_KUBE_PVC;

    (void)dc_workload_parse_source_kind(source, &kind);
    list_claims(snapshot, NULL, out);
    if (out->failure.kind != DC_OK)
        return;
    list_pods(snapshot, NULL, out);
    const struct dc_kube_request requests[READS] = {
        [CLASSES] = {.verb = DC_KUBE_LIST, .ref = {DC_KUBE_SNAPSHOTCLASS, NULL, NULL, NULL}},
        [GROUP_CLASSES] = {.verb = DC_KUBE_LIST,
                           .ref = {DC_KUBE_GROUPSNAPSHOTCLASS, NULL, NULL, NULL}},
        [WORKLOAD] = {.verb = DC_KUBE_GET, .ref = {kind, ns, name, NULL}},
        [INSTANCE] = {.verb = DC_KUBE_GET, .ref = {DC_KUBE_MACHINEINSTANCE, ns, name, NULL}},
    };
    const size_t n = kind == DC_KUBE_PVC              ? WORKLOAD
                     : kind == DC_KUBE_VIRTUALMACHINE ? READS
                                                      : INSTANCE;

    dc_ws_source_reads_done(kept);
    kept->stop_records = json_object();
    dc_add_stop_records(v, kept->stop_records);
    out->step = DC_WS_READING_SOURCE;
    for (size_t i = CLASSES; i < n; i++)
        dc_add_request(out, &requests[i], NULL);
}

/* Sets a refusal for errors that the user can fix. */
static void check_responses(const struct dc_answer *answers, size_t n, const json_t *snapshot,
                            struct dc_ws_refusal *ret)
{
    char source[DC_WORKLOAD_SOURCE_SIZE];

    (void)dc_workload_source_text(dc_json_at(snapshot, "spec.source"), source);
    if (n > WORKLOAD && answers[WORKLOAD].answer == DC_KUBE_NOT_FOUND) {
        ret->reason = "SourceNotFound";
        (void)snprintf(
            ret->message, sizeof ret->message,
            "%s does not exist in the namespace of the snapshot; correct spec.source, "
            "and create the snapshot again",
            source);
    } else if (answers[CLASSES].answer == DC_KUBE_NOT_FOUND &&
               !dc_json_at(snapshot, "spec.copy")) {
        ret->reason = "NoVolumeSnapshots";
        (void)snprintf(
            ret->message, sizeof ret->message,
            "the cluster has no VolumeSnapshots. " DC_WS_ADVISE_STOP
            ", or install kubernetes-csi/external-snapshotter if your CSI driver supports it");
    }
    for (size_t i = 0; i < n && !ret->reason; i++)
        if (answers[i].answer == DC_KUBE_DENIED || answers[i].answer == DC_KUBE_INVALID) {
            ret->reason = "NotAllowed";
            (void)snprintf(ret->message, sizeof ret->message, "%s", answers[i].err.msg);
        }
}

/*
 * A 404 is not a failure: the VM may be stopped, group snapshots not installed, or a PV
 * deleted.
 */
static bool has_failed(const struct dc_view *v)
{
    for (size_t i = 0; i < v->n_answers; i++)
        if (v->answers[i].answer != DC_KUBE_DONE && v->answers[i].answer != DC_KUBE_NOT_FOUND)
            return true;
    return false;
}

/* Returns the body of a response of the first round, or NULL if there is no such object. */
static json_t *get_response_body(const struct dc_view *v, size_t read)
{
    return read < v->n_answers && v->answers[read].answer == DC_KUBE_DONE
               ? v->answers[read].body
               : NULL;
}

static json_t *hold_listed_items(const struct dc_view *v, size_t read)
{
    return json_incref(json_object_get(get_response_body(v, read), "items"));
}

static void store_responses(const struct dc_view *v, struct dc_ws_source_reads *reads)
{
    const json_t *workload = get_response_body(v, WORKLOAD);

    reads->has_first_round = true;
    reads->claims = json_array();
    reads->pods = json_array();
    reads->classes = hold_listed_items(v, CLASSES);
    reads->group_classes = hold_listed_items(v, GROUP_CLASSES);
    reads->instance = json_incref(get_response_body(v, INSTANCE));
    /* revert_temporary_stop() changes the workload. */
    reads->workload = json_deep_copy(workload);
}

/* Keeps any pages of PVCs and pods in the responses, and requests the pages that follow. */
static void follow_pages(const struct dc_view *v, const json_t *snapshot,
                         struct dc_ws_source_reads *reads, struct dc_ws_refusal *refusal,
                         struct dc_outcome *out)
{
    const char *claims_token = "", *pods_token = "";

    for (size_t i = 0; i < v->n_answers; i++) {
        const json_t *page = v->answers[i].body;
        const bool has_pods = dc_json_text_is(page, "kind", "PodList");

        if (!has_pods && !dc_json_text_is(page, "kind", "PersistentVolumeClaimList"))
            continue;
        (void)json_array_extend(has_pods ? reads->pods : reads->claims,
                                json_object_get(page, "items"));
        *(has_pods ? &pods_token : &claims_token) =
            dc_json_text_or_empty(page, "metadata.continue");
    }
    if (json_array_size(reads->claims) > OBJECTS_MAX ||
        json_array_size(reads->pods) > OBJECTS_MAX) {
        (void)dc_ws_refuse(
            refusal, "TooManyObjects",
            "the namespace has more than %d PVCs or pods with PVCs, which is the "
            "limit. Delete unused ones, and create the snapshot again",
            OBJECTS_MAX);
        return;
    }
    if (claims_token[0])
        list_claims(snapshot, claims_token, out);
    if (pods_token[0])
        list_pods(snapshot, pods_token, out);
    out->step = DC_WS_READING_PAGES;
}

/*
 * If another operation has stopped the workload, records it as it normally runs. `records` is
 * from before the workload was read, because that operation may have ended since. A snapshot
 * with spec.copy waits for the other operation instead. Returns false if the record is
 * incomplete.
 */
static bool revert_temporary_stop(struct dc_view *v, const json_t *snapshot, json_t *records,
                                  json_t *workload)
{
    if (!workload || dc_snapshot_stops_pods(snapshot))
        return true;
    dc_add_stop_records(v, records);
    return dc_workload_revert_stop(workload, json_object_get(records, dc_uid(workload)));
}

/* --- Second round: PVs and revisions --- */

/* During a rollout, the pods may use PVCs that the workload's template lacks. */
static bool is_used_by_replica(const struct dc_ws_source_reads *reads, const char *claim)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (reads->pods, i, pod)
        if (dc_workload_pod_uses_pvc(pod, claim) &&
            dc_workload_pod_is_replica(pod, reads->workload))
            return true;
    return false;
}

static void read_volumes(const struct dc_ws_source_reads *reads, const json_t *names,
                         struct dc_outcome *out)
{
    const json_t *workload = reads->workload, *each;
    dc_autojson json_t *revisions = dc_workload_list_revisions(workload, reads->pods);
    size_t i;

    json_array_foreach (reads->claims, i, each) {
        const char *volume = dc_json_str(each, "spec.volumeName");

        if (volume &&
            (dc_json_strings_contain(names, dc_name(each)) ||
             (json_array_size(revisions) > 0 && is_used_by_replica(reads, dc_name(each)))))
            dc_read(out, DC_KUBE_PV, NULL, volume);
    }
    json_array_foreach (revisions, i, each)
        dc_read(out, dc_workload_get_revision_kind(workload), dc_namespace(workload),
                json_string_value(each));
    for (i = 0; i < DC_WORKLOAD_MATCHERS; i++) {
        const char *revision = dc_workload_revision_name(workload, dc_workload_matcher(i));

        if (revision && dc_kube_is_name(revision))
            dc_read(out, DC_KUBE_REVISION, dc_namespace(workload), revision);
    }
    out->step = DC_WS_READING_VOLUMES;
}

/*
 * Lists the workloads that a snapshot with spec.copy may have to stop. These are the last two
 * requests. They also show whether the namespace allows Decant to stop workloads.
 */
static void list_workloads(const json_t *snapshot, struct dc_outcome *out)
{
    struct dc_kube_request list = {
        .verb = DC_KUBE_LIST,
        .ref = {DC_KUBE_STATEFULSET, dc_namespace(snapshot), NULL, NULL},
        .limit = PAGE_ITEMS};

    dc_add_request(out, &list, NULL);
    list.ref.kind = DC_KUBE_DEPLOYMENT;
    dc_add_request(out, &list, NULL);
}

/* A stop follows its PVCs in the cache, where one that has yet to arrive would look deleted. */
static void read_for_stop(const json_t *snapshot, const json_t *claim_names,
                          struct dc_outcome *out)
{
    const json_t *name;
    size_t i;

    json_array_foreach (claim_names, i, name)
        if (dc_kube_is_name(json_string_value(name)))
            dc_read(out, DC_KUBE_PVC, dc_namespace(snapshot), json_string_value(name));
    list_workloads(snapshot, out);
}

static const json_t *get_listed_workloads(const struct dc_view *v, const char *list_kind)
{
    for (size_t i = 0; i < v->n_answers; i++)
        if (dc_json_text_is(v->answers[i].body, "kind", list_kind))
            return json_object_get(v->answers[i].body, "items");
    return NULL;
}

static void check_stop_permission(const struct dc_view *v, const json_t *snapshot,
                                  struct dc_ws_refusal *ret)
{
    if (v->n_answers == 0 || v->answers[v->n_answers - 1].answer != DC_KUBE_DENIED)
        return;
    ret->reason = "NotAllowed";
    dc_ws_describe_rejection(v, snapshot, &v->answers[v->n_answers - 1], ret->message);
}

/* Returns the objects of this kind from read_volumes(), keyed by the string at `path`. */
static json_t *index_responses(const struct dc_view *v, enum dc_kube_kind kind,
                               const char *path)
{
    json_t *map = json_object();

    for (size_t i = 0; v->step == DC_WS_READING_VOLUMES && i < v->n_answers; i++) {
        json_t *body = v->answers[i].body;

        if (dc_json_text_is(body, "kind", dc_kube_resource(kind)->kind))
            (void)json_object_set(map, dc_json_text_or_empty(body, path), body);
    }
    return map;
}

/* Returns NULL if the snapshot is refused, or if its lineages cannot be recorded. */
static json_t *build_status(struct dc_view *v, const json_t *snapshot,
                            const struct dc_workload_volumes *found,
                            const struct dc_ws_findings *f, struct dc_ws_refusal *refusal)
{
    dc_autojson json_t *status =
        dc_ws_build_initial_status(snapshot, found, f, v->now, refusal);

    return status && dc_ws_continue_histories(v, snapshot, f, status) ? dc_steal(status) : NULL;
}

static void make_first_status(struct dc_view *v, const json_t *snapshot,
                              const struct dc_ws_source_reads *reads,
                              const struct dc_workload_volumes *found,
                              struct dc_ws_refusal *refusal, struct dc_outcome *out)
{
    dc_autojson json_t *volumes = index_responses(v, DC_KUBE_PV, "spec.claimRef.name");
    dc_autojson json_t *revisions =
        index_responses(v, dc_workload_get_revision_kind(reads->workload), "metadata.name");
    dc_autojson json_t *earlier = dc_ws_list_earlier_pvcs(v, snapshot);

    dc_ws_add_recovering_pvcs(v, reads->claims, earlier);
    struct dc_ws_findings findings = {.workload = reads->workload,
                                      .earlier_claims = earlier,
                                      .claims = reads->claims,
                                      .pods = reads->pods,
                                      .volumes = volumes,
                                      .storage_classes = dc_view_all(v, DC_KUBE_STORAGECLASS),
                                      .csi_drivers = dc_view_all(v, DC_KUBE_CSIDRIVER),
                                      .classes = reads->classes,
                                      .instance = reads->instance,
                                      .group_classes = reads->group_classes,
                                      .stateful_sets =
                                          get_listed_workloads(v, "StatefulSetList"),
                                      .deployments = get_listed_workloads(v, "DeploymentList"),
                                      .revisions = revisions};
    dc_autojson json_t *status = build_status(v, snapshot, found, &findings, refusal);
    dc_autojson json_t *uncopyable = dc_ws_find_uncopyable_pvcs(v, snapshot, status);

    if (json_object_size(uncopyable) > 0) {
        findings.uncopyable = uncopyable;
        json_decref(status);
        status = build_status(v, snapshot, found, &findings, refusal);
    }
    findings.blocking_group = dc_ws_find_blocking_group(v, snapshot, status);
    if (findings.blocking_group) {
        json_decref(status);
        status = build_status(v, snapshot, found, &findings, refusal);
        dc_add_event(out, DC_KUBE_WARNING, "SnapshotLimitReached", "%s",
                     dc_json_text_or_empty(status, "volumeGroupSnapshot.message"));
    }
    dc_ws_check_losses(v, snapshot, status, refusal);
    if (!refusal->reason)
        dc_set_status(out, dc_steal(status));
}

static struct dc_ws_source_reads take_reads(struct dc_ws_source_reads *from)
{
    const struct dc_ws_source_reads reads = *from;

    *from = (struct dc_ws_source_reads){0};
    return reads;
}

bool dc_ws_continue_reading(struct dc_view *v, const json_t *snapshot,
                            struct dc_ws_source_reads *kept, struct dc_ws_refusal *refusal,
                            struct dc_outcome *out)
{
    const bool is_first = v->step == DC_WS_READING_SOURCE;
    const bool is_listing = is_first || v->step == DC_WS_READING_PAGES;
    DC_AUTO(dc_ws_source_reads_done) struct dc_ws_source_reads reads = take_reads(kept);
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes found = {0};

    if (is_first)
        check_responses(v->answers, v->n_answers, snapshot, refusal);
    else if (v->step == DC_WS_READING_VOLUMES && dc_snapshot_stops_pods(snapshot))
        check_stop_permission(v, snapshot, refusal);
    if (refusal->reason)
        return true;
    if ((!is_listing && v->step != DC_WS_READING_VOLUMES) ||
        (!is_first && !reads.has_first_round) || has_failed(v))
        return false;
    if (is_first) {
        store_responses(v, &reads);
        out->incomplete |=
            !revert_temporary_stop(v, snapshot, reads.stop_records, reads.workload);
    }
    follow_pages(v, snapshot, &reads, refusal, out);
    if (refusal->reason)
        return true;
    if (out->n_requests > 0) {
        *kept = take_reads(&reads);
        return true;
    }
    dc_workload_find_volumes(dc_json_at(snapshot, "spec.source"), reads.workload, reads.claims,
                             &found);
    dc_vm_exclude_undeclared_disks(reads.workload, reads.instance, &found);
    if (is_listing)
        read_volumes(&reads, found.claims, out);
    if (is_listing && dc_snapshot_stops_pods(snapshot))
        read_for_stop(snapshot, found.claims, out);
    if (out->n_requests > 0)
        *kept = take_reads(&reads);
    else
        make_first_status(v, snapshot, &reads, &found, refusal, out);
    return true;
}
