// SPDX-License-Identifier: Apache-2.0
/* agents/device_clone.c - has the driver clone a Block volume for a worker pod, and tells how far that is. */
#include "agents/device_clone.h"

#include <inttypes.h>
#include <stdio.h>

#include "agents/new_volume.h"
#include "agents/nodes.h"
#include "agents/pods.h"
#include "agents/scratch_class.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "runtime/storage/new_claim.h"

/* Nothing else tells that a driver cannot clone. csi-provisioner tries so often in about 15 seconds. */
#define FAILURES_MAX 5
/* For a provisioner that says nothing, or a quota that refuses the claim. */
#define PATIENCE_MS (10 * 60 * 1000)

static const char *get_name(const json_t *claim, char ret[DC_DEVICE_CLONE_NAME_SIZE])
{
    (void)snprintf(ret, DC_DEVICE_CLONE_NAME_SIZE, DC_DEVICE_CLONE_PREFIX "%.*s",
                   DC_UID_SIZE - 1, dc_json_text_or_empty(claim, "metadata.uid"));
    return ret;
}

const json_t *dc_device_clone_find(struct dc_view *view, const json_t *claim)
{
    const char *ns = dc_json_str(claim, "metadata.namespace");
    char name[DC_DEVICE_CLONE_NAME_SIZE];

    return ns ? dc_view_get(view, DC_KUBE_PVC, ns, get_name(claim, name)) : NULL;
}

static const char *get_driver(const struct dc_device_clone_spec *spec)
{
    return dc_json_text_or_empty(spec->volume, "spec.csi.driver");
}

static const char *choose_class(const struct dc_device_clone_spec *spec)
{
    const struct dc_scratch_source source = {
        .driver = get_driver(spec), .volume = spec->volume, .target_class = ""};

    return dc_name(json_array_get(dc_scratch_classes(spec->view, &source), 0));
}

/* --- How far it is --- */

static bool is_overdue(const struct dc_device_clone_spec *spec)
{
    int64_t created_ms;

    return dc_clock_parse(dc_json_text_or_empty(spec->claim, "metadata.creationTimestamp"),
                          &created_ms) &&
           spec->view->wall_ms - created_ms > PATIENCE_MS;
}

/* Of a clone that names its volume. */
static enum dc_device_clone_step check_bound(const struct dc_device_clone_spec *spec,
                                             const json_t *clone)
{
    const json_t *volume = dc_view_get(spec->view, DC_KUBE_PV, NULL,
                                       dc_json_text_or_empty(clone, "spec.volumeName"));

    if (dc_volume_is_foreign(volume, clone))
        return DC_DEVICE_CLONE_REFUSED;
    if (volume && dc_json_text_is(clone, "status.phase", "Bound"))
        return DC_DEVICE_CLONE_READY;
    return is_overdue(spec) ? DC_DEVICE_CLONE_REFUSED : DC_DEVICE_CLONE_WAIT;
}

enum dc_device_clone_step dc_device_clone_next(const struct dc_device_clone_spec *spec)
{
    if (!spec->claim || !get_driver(spec)[0] ||
        !dc_json_text_is(spec->volume, "spec.volumeMode", "Block"))
        return DC_DEVICE_CLONE_NONE;
    const json_t *clone = dc_device_clone_find(spec->view, spec->claim);

    if (dc_json_is_deleting(clone))
        return DC_DEVICE_CLONE_REFUSED;
    if (clone && !dc_new_volume_is_awaited(clone))
        return check_bound(spec, clone);
    if (clone && dc_new_volume_find(spec->view, clone))
        return DC_DEVICE_CLONE_BIND;
    if (is_overdue(spec))
        return DC_DEVICE_CLONE_REFUSED;
    if (clone)
        return dc_count_problems(spec->view, clone, "ProvisioningFailed") >= FAILURES_MAX
                   ? DC_DEVICE_CLONE_REFUSED
                   : DC_DEVICE_CLONE_WAIT;
    if (!choose_class(spec)[0])
        return DC_DEVICE_CLONE_REFUSED;
    return dc_json_text_is(spec->claim, "status.phase", "Bound") ? DC_DEVICE_CLONE_CREATE
                                                                 : DC_DEVICE_CLONE_WAIT;
}

const char *dc_device_clone_problem(const struct dc_device_clone_spec *spec)
{
    const char *problem =
        dc_latest_problem(spec->view, dc_device_clone_find(spec->view, spec->claim));

    if (!choose_class(spec)[0])
        return "it has no storage class for temporary volumes";
    return problem[0] ? problem : "nothing was reported in time";
}

const char *dc_device_clone_choose(const struct dc_device_clone_spec *spec,
                                   char name[DC_DEVICE_CLONE_NAME_SIZE])
{
    if (dc_device_clone_next(spec) == DC_DEVICE_CLONE_READY)
        return get_name(spec->claim, name);
    return dc_json_text_or_empty(spec->claim, "metadata.name");
}

/* --- Making it --- */

/* Beside the source; a class that waits for a consumer needs some node in any case. NULL: none. */
static const char *choose_node(const struct dc_device_clone_spec *spec, const char *class)
{
    const struct dc_node_needs needs = {
        .driver = get_driver(spec),
        .volume = spec->volume,
        .class = dc_view_get(spec->view, DC_KUBE_STORAGECLASS, NULL, class),
        .agentless = true,
        .after = "",
        .spread = dc_json_text_or_empty(spec->claim, "metadata.uid")};
    const char *node = dc_choose_node(spec->view, &needs);

    return node[0] ? node : NULL;
}

static json_t *make_metadata(const struct dc_device_clone_spec *spec, const char *name,
                             const char *node)
{
    const json_t *claim = spec->claim;

    return json_pack(
        "{ss ss s{ss ss* so} s{ss*} s[{ss ss ss ss}]}", "name", name, "namespace",
        dc_json_text_or_empty(claim, "metadata.namespace"), "labels", DC_LABEL_NO_BACKUP,
        "true", DC_LABEL_EXPORT_UID, dc_json_label(claim, DC_LABEL_EXPORT_UID),
        DC_LABEL_GENERATION, json_sprintf("%" PRId64, spec->generation), "annotations",
        DC_NOTE_SELECTED_NODE, node, "ownerReferences", "apiVersion", "v1", "kind",
        "PersistentVolumeClaim", "name", dc_json_text_or_empty(claim, "metadata.name"), "uid",
        dc_json_text_or_empty(claim, "metadata.uid"));
}

/* With the marks of new_volume.h, so that no Available volume is taken for the clone. */
static int make_claim(const struct dc_device_clone_spec *spec, const char *name, json_t **ret,
                      struct dc_err *err)
{
    const char *class = choose_class(spec);
    dc_autojson json_t *clone = json_pack(
        "{ss ss so s{s[s] ss ss sO* s{ss ss}}}", "apiVersion", "v1", "kind",
        "PersistentVolumeClaim", "metadata",
        make_metadata(spec, name, choose_node(spec, class)), "spec", "accessModes",
        "ReadWriteOnce", "storageClassName", class, "volumeMode", "Block", "resources",
        dc_json_at(spec->claim, "spec.resources"), "dataSource", "kind",
        "PersistentVolumeClaim", "name", dc_json_text_or_empty(spec->claim, "metadata.name"));

    if (!clone ||
        !dc_new_volume_mark(dc_json_at(clone, "metadata.annotations"), get_driver(spec)))
        return dc_fail(err, DC_NO_MEMORY, 0, "hidden claim %s", name);
    *ret = dc_steal(clone);
    return 0;
}

void dc_device_clone_advance(const struct dc_device_clone_spec *spec, struct dc_outcome *out)
{
    const json_t *clone = dc_device_clone_find(spec->view, spec->claim);
    char name[DC_DEVICE_CLONE_NAME_SIZE];
    json_t *body = NULL;

    if (clone)
        dc_new_volume_bind(clone, dc_new_volume_find(spec->view, clone), out);
    else if (make_claim(spec, get_name(spec->claim, name), &body, &out->failure) == 0)
        dc_create_claim(spec->view, spec->claim, body, out);
}
