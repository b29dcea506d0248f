// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/read_source.c - read what a new WorkloadSnapshot is about, and make its first status.
 *
 *     the workload, the claims and pods of its namespace, classes -> the volumes of its claims, and a machine's revisions
 *
 * Asked of the API server, not of a cache: a snapshot may be created right after its source, and is rare.
 */
#include "runtime/names.h"
#include "snapshots/controller.h"

#include <stdio.h>

#define OBJECTS_MAX 2000 /* of a namespace, in one answer */

/* WORKLOAD: unless claims are all there is. INSTANCE: of a virtual machine. */
enum { CLAIMS, PODS, CLASSES, GROUP_CLASSES, WORKLOAD, INSTANCE, READS };

/* --- The workload and what is around it --- */

void dc_ws_read_source(const json_t *snapshot, struct dc_outcome *out)
{
    const json_t *source = dc_json_at(snapshot, "spec.source");
    const char *ns = dc_namespace(snapshot), *name = dc_json_str(source, "name");
    dc_autobuf struct dc_buf labels = DC_BUF(DC_WS_SELECTOR_SIZE);
    char field[DC_WS_SOURCE_SIZE];
    enum dc_kube_kind kind = DC_KUBE_PVC;

    (void)dc_ws_kind(source, &kind);
    if (!dc_ws_selector_text(json_object_get(source, "selector"), &labels) ||
        /* Our temporary claims may have the workload's labels, by --copy-label. */
        (labels.len > 0 && !dc_buf_adds(&labels, ",!" DC_LABEL_TEMPORARY))) {
        (void)dc_fail(&out->failure, DC_NO_MEMORY, 0, "selector");
        return;
    }
    (void)snprintf(field, sizeof field, "metadata.name=%s", name ? name : "");
    const struct dc_kube_request requests[READS] = {
        [CLAIMS] = {.verb = DC_KUBE_LIST,
                    .ref = {DC_KUBE_PVC, ns, NULL, NULL},
                    .limit = OBJECTS_MAX,
                    .label_selector = labels.data,
                    .field_selector = kind == DC_KUBE_PVC && name ? field : NULL},
        [PODS] = {.verb = DC_KUBE_LIST,
                  .ref = {DC_KUBE_POD, ns, NULL, NULL},
                  .limit = OBJECTS_MAX},
        [CLASSES] = {.verb = DC_KUBE_LIST, .ref = {DC_KUBE_SNAPSHOTCLASS, NULL, NULL, NULL}},
        [GROUP_CLASSES] = {.verb = DC_KUBE_LIST,
                           .ref = {DC_KUBE_GROUPSNAPSHOTCLASS, NULL, NULL, NULL}},
        [WORKLOAD] = {.verb = DC_KUBE_GET, .ref = {kind, ns, name, NULL}},
        [INSTANCE] = {.verb = DC_KUBE_GET, .ref = {DC_KUBE_MACHINEINSTANCE, ns, name, NULL}},
    };
    const size_t n = kind == DC_KUBE_PVC              ? WORKLOAD
                     : kind == DC_KUBE_VIRTUALMACHINE ? READS
                                                      : INSTANCE;

    out->step = DC_WS_READING_SOURCE;
    for (size_t i = 0; i < n; i++)
        dc_add_request(out, &requests[i], NULL);
}

/* False: some may be missing in the answer. */
static bool is_whole(const json_t *list)
{
    return !dc_json_text_or_empty(list, "metadata.continue")[0];
}

/* Refuses for what people can do something about. */
static void check_answers(const struct dc_answer *answers, size_t n, const json_t *snapshot,
                          struct dc_ws_refusal *ret)
{
    char source[DC_WS_SOURCE_SIZE];

    (void)dc_ws_source_text(dc_json_at(snapshot, "spec.source"), source);
    if (n > WORKLOAD && answers[WORKLOAD].answer == DC_KUBE_NOT_FOUND) {
        ret->reason = "SourceNotFound";
        (void)snprintf(
            ret->message, sizeof ret->message,
            "%s does not exist in the namespace of the snapshot; correct spec.source, "
            "and create the snapshot again",
            source);
    } else if (answers[CLASSES].answer == DC_KUBE_NOT_FOUND) {
        ret->reason = "NoVolumeSnapshots";
        (void)snprintf(
            ret->message, sizeof ret->message,
            "the cluster has no VolumeSnapshots; install the CRDs and the controller of "
            "kubernetes-csi/external-snapshotter. This helps only if the volumes have a CSI "
            "driver with snapshots, which local-path does not");
    } else if (!is_whole(answers[CLAIMS].body) || !is_whole(answers[PODS].body)) {
        ret->reason = "TooManyObjects";
        (void)snprintf(ret->message, sizeof ret->message,
                       "the namespace has more than %d PVCs or pods; expected fewer",
                       OBJECTS_MAX);
    }
    for (size_t i = 0; i < n && !ret->reason; i++)
        if (answers[i].answer == DC_KUBE_DENIED || answers[i].answer == DC_KUBE_INVALID) {
            ret->reason = "NotAllowed";
            (void)snprintf(ret->message, sizeof ret->message, "%s", answers[i].err.msg);
        }
}

/* What is not found is no failure: a machine is off, the cluster has no groups, or a volume has gone meanwhile. */
static bool has_failed(const struct dc_view *v)
{
    for (size_t i = 0; i < v->n_answers; i++)
        if (v->answers[i].answer != DC_KUBE_DONE && v->answers[i].answer != DC_KUBE_NOT_FOUND)
            return true;
    return false;
}

/* An array with the items or the object of each read; null: there is none. NULL: out of memory. */
static json_t *keep_answers(const struct dc_view *v)
{
    dc_autojson json_t *kept = json_array();

    for (size_t i = 0; i < v->n_answers; i++) {
        json_t *body = v->answers[i].answer == DC_KUBE_DONE ? v->answers[i].body : NULL;
        json_t *value = i < WORKLOAD ? json_object_get(body, "items") : body;

        if (json_array_append(kept, value ? value : json_null()) != 0)
            return NULL;
    }
    return dc_steal(kept);
}

static const json_t *get_kept(const json_t *kept, size_t read)
{
    const json_t *value = json_array_get(kept, read);

    return json_is_null(value) ? NULL : value;
}

/* --- Volumes and revisions --- */

static void read_volumes(const json_t *kept, const json_t *names, struct dc_outcome *out)
{
    const json_t *workload = get_kept(kept, WORKLOAD), *name;
    size_t i;

    json_array_foreach (names, i, name) {
        const char *volume = dc_json_str(
            dc_json_find(get_kept(kept, CLAIMS), "metadata.name", json_string_value(name)),
            "spec.volumeName");

        if (volume)
            dc_read(out, DC_KUBE_PV, NULL, volume);
    }
    for (i = 0; i < DC_WS_MATCHERS; i++) {
        const char *revision = dc_ws_revision_name(workload, dc_ws_matcher(i));

        if (revision && dc_kube_is_name(revision))
            dc_read(out, DC_KUBE_REVISION, dc_namespace(workload), revision);
    }
    out->step = DC_WS_READING_VOLUMES;
}

/* The answers of read_volumes() that are of this kind, by the text at path. NULL: out of memory. */
static json_t *map_answers(const struct dc_view *v, enum dc_kube_kind kind, const char *path)
{
    dc_autojson json_t *map = json_object();

    for (size_t i = 0; v->step == DC_WS_READING_VOLUMES && i < v->n_answers; i++) {
        json_t *body = v->answers[i].body;

        if (dc_json_text_is(body, "kind", dc_kube_resource(kind)->kind) &&
            json_object_set(map, dc_json_text_or_empty(body, path), body) != 0)
            return NULL;
    }
    return dc_steal(map);
}

static void make_first_status(const struct dc_view *v, const json_t *snapshot,
                              const json_t *kept, const struct dc_ws_volumes *found,
                              struct dc_ws_refusal *refusal, struct dc_outcome *out)
{
    dc_autojson json_t *volumes = map_answers(v, DC_KUBE_PV, "spec.claimRef.name");
    dc_autojson json_t *revisions = map_answers(v, DC_KUBE_REVISION, "metadata.name");
    const struct dc_ws_findings findings = {.workload = get_kept(kept, WORKLOAD),
                                            .claims = get_kept(kept, CLAIMS),
                                            .pods = get_kept(kept, PODS),
                                            .volumes = volumes,
                                            .classes = get_kept(kept, CLASSES),
                                            .instance = get_kept(kept, INSTANCE),
                                            .group_classes = get_kept(kept, GROUP_CLASSES),
                                            .revisions = revisions};
    json_t *status =
        volumes && revisions ? dc_ws_begin(snapshot, found, &findings, v->now, refusal) : NULL;

    if (!refusal->reason)
        dc_set_status(out, status);
}

bool dc_ws_continue_reading(const struct dc_view *v, const json_t *snapshot, json_t **kept,
                            struct dc_ws_refusal *refusal, struct dc_outcome *out)
{
    const bool is_first = v->step == DC_WS_READING_SOURCE;
    dc_autojson json_t *source = dc_steal(*kept);
    DC_AUTO(dc_ws_volumes_done) struct dc_ws_volumes found = {0};

    if (is_first)
        check_answers(v->answers, v->n_answers, snapshot, refusal);
    if (refusal->reason)
        return true;
    if ((!is_first && (v->step != DC_WS_READING_VOLUMES || !source)) || has_failed(v))
        return false;
    if (is_first) {
        json_decref(source);
        source = keep_answers(v);
    }
    if (!source ||
        !dc_ws_find_volumes(dc_json_at(snapshot, "spec.source"), get_kept(source, WORKLOAD),
                            get_kept(source, CLAIMS), &found)) {
        (void)dc_fail(&out->failure, DC_NO_MEMORY, 0, "PVCs of the source");
        return true;
    }
    if (is_first)
        read_volumes(source, found.claims, out);
    if (out->n_requests > 0)
        *kept = dc_steal(source);
    else
        make_first_status(v, snapshot, source, &found, refusal, out);
    return true;
}
