// SPDX-License-Identifier: Apache-2.0
/* claims/clone.c - the objects that hand a snapshot over. See clone.h. */
#include "claims/clone.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"

#define CONTENT_VERSION DC_SNAPSHOT_GROUP "/v1"

/* Which node's csi-snapshotter takes it (--node-deployment); the others do not ask. */
#define MANAGED_BY "snapshot.storage.kubernetes.io/managed-by"
/* Of CreateSnapshot too, in spite of their names. external-snapshotter v8, pkg/utils/util.go. */
#define SECRET_NAME      "snapshot.storage.kubernetes.io/deletion-secret-name"
#define SECRET_NAMESPACE "snapshot.storage.kubernetes.io/deletion-secret-namespace"

enum dc_way dc_clone_way(const char *name)
{
    if (strcmp(name, "csi") == 0)
        return DC_WAY_CSI;
    return strcmp(name, "copy") == 0 ? DC_WAY_COPY : DC_WAY_NONE;
}

const char *dc_clone_way_name(enum dc_way way)
{
    static const char *const names[] = {
        [DC_WAY_NONE] = "", [DC_WAY_CSI] = "csi", [DC_WAY_COPY] = "copy"};

    return names[way];
}

/* The UID is one of 36 characters: the name has room for four more and a dash. */
const char *dc_shared_snapshot_name(const char *uid, const char *origin,
                                    char ret[DC_SHARED_SNAPSHOT_NAME_SIZE])
{
    (void)snprintf(ret, DC_SHARED_SNAPSHOT_NAME_SIZE, "clone-%.36s-%.4s", uid, origin);
    return ret;
}

bool dc_shared_snapshot_is_named(const char *name, const char *origin)
{
    const char *end = strrchr(name, '-');

    return end && strlen(end + 1) == 4 && strncmp(end + 1, origin, 4) == 0;
}

const char *dc_shared_snapshot_content_name(const char *name, const char *snapshot_uid,
                                            char ret[DC_CONTENT_NAME_SIZE])
{
    if (snapshot_uid)
        (void)snprintf(ret, DC_CONTENT_NAME_SIZE, "snapcontent-%.*s", DC_UID_SIZE - 1,
                       snapshot_uid);
    else
        (void)snprintf(ret, DC_CONTENT_NAME_SIZE, "decant-%s", name);
    return ret;
}

bool dc_shared_snapshot_is_ours(const json_t *object, const char *volumes_ns, const char **ret)
{
    const char *by = dc_json_label(object, DC_LABEL_MANAGED_BY);
    const char *ns = dc_json_str(object, "metadata.namespace");
    const char *path = ns ? "metadata.name" : "spec.volumeSnapshotRef.name";

    if (!by || strcmp(by, DC_CONTROLLER) != 0 ||
        !dc_json_text_is(object, ns ? "metadata.namespace" : "spec.volumeSnapshotRef.namespace",
                         volumes_ns))
        return false;
    *ret = dc_json_text_or_empty(object, path);
    return (*ret)[0] && strlen(*ret) < DC_SHARED_SNAPSHOT_NAME_SIZE;
}

bool dc_shared_snapshot_next_claim(const json_t *object, const char **at, char ret[DC_UID_SIZE])
{
    const char *all = dc_json_annotation(object, DC_NOTE_FOR);
    const char *from = *at ? *at : all ? all : "";
    size_t len;

    from += strspn(from, " ");
    len = strcspn(from, " ");
    if (len == 0 || len >= DC_UID_SIZE)
        return false;
    memcpy(ret, from, len);
    ret[len] = '\0';
    *at = from + len;
    return true;
}

/* The content of a claim has the Secret by which csi-snapshotter takes and deletes the snapshot. */
static json_t *make_metadata(const struct dc_shared_snapshot_spec *spec, const char *ns,
                             const char *name)
{
    const char *origin = dc_json_text_or_empty(spec->origin, "metadata.uid");
    const char *secret, *secret_ns;

    if (ns || spec->snapshot || !dc_class_snapshotter(spec->class, &secret, &secret_ns))
        secret = secret_ns = NULL;
    return json_pack("{ss ss* s{ss ss ss*} s{ss ss ss* ss*}}", "name", name, "namespace", ns,
                     "labels", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true",
                     MANAGED_BY, ns || !spec->node[0] ? NULL : spec->node, "annotations",
                     DC_NOTE_FOR, spec->members, DC_NOTE_ORIGIN, origin, SECRET_NAME, secret,
                     SECRET_NAMESPACE, secret_ns);
}

int dc_shared_snapshot_make(const struct dc_shared_snapshot_spec *spec, json_t **ret,
                            struct dc_err *err)
{
    char content[DC_CONTENT_NAME_SIZE];
    json_t *body;

    if (spec->snapshot)
        body = json_pack("{s{ss}}", "source", "volumeSnapshotContentName",
                         dc_shared_snapshot_content_name(spec->name, NULL, content));
    else /* there is no such claim, so that nobody else can make the content */
        body = json_pack("{s{ss} ss}", "source", "persistentVolumeClaimName", spec->name,
                         "volumeSnapshotClassName",
                         dc_json_text_or_empty(spec->class, "metadata.name"));
    json_t *made =
        json_pack("{ss ss so so}", "apiVersion", CONTENT_VERSION, "kind", "VolumeSnapshot",
                  "metadata", make_metadata(spec, spec->volumes_ns, spec->name), "spec", body);
    if (!made)
        return dc_fail(err, DC_NO_MEMORY, 0, "VolumeSnapshot %s", spec->name);
    *ret = made;
    return 0;
}

static json_t *content_of_snapshot(const struct dc_shared_snapshot_spec *spec, json_t *ref)
{
    const json_t *theirs = spec->origin_volume;
    const char *mode = dc_json_str(theirs, "spec.sourceVolumeMode");
    /* Without its class, csi-snapshotter would look at the snapshot without credentials. */
    const char *class = dc_class_lists_with_secret(spec->class)
                            ? dc_json_str(spec->class, "metadata.name")
                            : NULL;

    return json_pack("{ss so ss s{ss} ss* ss*}", "deletionPolicy", "Retain",
                     "volumeSnapshotRef", ref, "driver",
                     dc_json_text_or_empty(theirs, "spec.driver"), "source", "snapshotHandle",
                     dc_json_text_or_empty(theirs, "status.snapshotHandle"), "sourceVolumeMode",
                     mode, "volumeSnapshotClassName", class);
}

static json_t *content_of_claim(const struct dc_shared_snapshot_spec *spec, json_t *ref)
{
    const json_t *pv = spec->origin_volume;
    const char *mode = dc_json_str(pv, "spec.volumeMode");

    return json_pack("{ss so ss s{ss} ss ss}", "deletionPolicy", "Delete", "volumeSnapshotRef",
                     ref, "driver", dc_json_text_or_empty(pv, "spec.csi.driver"), "source",
                     "volumeHandle", dc_json_text_or_empty(pv, "spec.csi.volumeHandle"),
                     "volumeSnapshotClassName",
                     dc_json_text_or_empty(spec->class, "metadata.name"), "sourceVolumeMode",
                     mode ? mode : "Filesystem");
}

int dc_shared_snapshot_make_content(const struct dc_shared_snapshot_spec *spec,
                                    const char *snapshot_uid, json_t **ret, struct dc_err *err)
{
    char name[DC_CONTENT_NAME_SIZE];
    json_t *ref = json_pack("{ss ss ss ss ss*}", "apiVersion", CONTENT_VERSION, "kind",
                            "VolumeSnapshot", "namespace", spec->volumes_ns, "name", spec->name,
                            "uid", spec->snapshot ? NULL : snapshot_uid);
    json_t *body =
        spec->snapshot ? content_of_snapshot(spec, ref) : content_of_claim(spec, ref);
    json_t *made =
        json_pack("{ss ss so so}", "apiVersion", CONTENT_VERSION, "kind",
                  "VolumeSnapshotContent", "metadata",
                  make_metadata(spec, NULL,
                                dc_shared_snapshot_content_name(
                                    spec->name, spec->snapshot ? NULL : snapshot_uid, name)),
                  "spec", body);

    if (!made)
        return dc_fail(err, DC_NO_MEMORY, 0, "content of VolumeSnapshot %s", spec->name);
    *ret = made;
    return 0;
}

static bool names_namespace(const json_t *from, const char *ns)
{
    const char *group = dc_json_text_or_empty(from, "group");
    const char *kind = dc_json_text_or_empty(from, "kind");
    bool claims = group[0] == '\0' && strcmp(kind, "PersistentVolumeClaim") == 0;
    bool clones = strcmp(group, DC_KUBE_GROUP) == 0 && strcmp(kind, "Clone") == 0;

    return (claims || clones) && dc_json_text_is(from, "namespace", ns);
}

static bool names_object(const json_t *to, bool snapshot, const char *name)
{
    const char *only = dc_json_str(to, "name");
    const char *group = snapshot ? DC_SNAPSHOT_GROUP : "";
    const char *kind = snapshot ? "VolumeSnapshot" : "PersistentVolumeClaim";

    return dc_json_text_is(to, "group", group) && dc_json_text_is(to, "kind", kind) &&
           (!only || !only[0] || strcmp(only, name) == 0);
}

bool dc_clone_grants(const json_t *grant, const char *from, bool snapshot, const char *name)
{
    const json_t *entry;
    bool source = false, target = false;
    size_t i;

    if (dc_json_is_deleting(grant))
        return false;
    json_array_foreach (dc_json_at(grant, "spec.from"), i, entry)
        source = source || names_namespace(entry, from);
    json_array_foreach (dc_json_at(grant, "spec.to"), i, entry)
        target = target || names_object(entry, snapshot, name);
    return source && target;
}

json_t *dc_clone_grant(const struct dc_kube_cache *all, const char *from, const char *ns,
                       bool snapshot, const char *name)
{
    json_t *oldest = NULL;

    for (void *it = dc_kube_cache_first(all); it; it = dc_kube_cache_next(all, it)) {
        json_t *grant = dc_kube_cache_object(it);

        if (!dc_json_text_is(grant, "metadata.namespace", ns) ||
            !dc_clone_grants(grant, from, snapshot, name))
            continue;
        if (!oldest || strcmp(dc_json_text_or_empty(grant, "metadata.creationTimestamp"),
                              dc_json_text_or_empty(oldest, "metadata.creationTimestamp")) < 0)
            oldest = grant;
    }
    return oldest;
}

struct dc_device_clone_spec dc_device_clone_of_copy(const struct dc_caches *caches,
                                                    const struct dc_observation *s)
{
    return (struct dc_device_clone_spec){.caches = caches,
                                         .problems = caches->problems,
                                         .claim = s->second_volume ? s->copy_source : NULL,
                                         .volume = s->origin_volume,
                                         .now_ms = dc_clock_wall_ms()};
}

const char *dc_copy_source_node(const struct dc_caches *caches, const struct dc_observed *o,
                                const char *asked)
{
    const json_t *class = dc_kube_cache_get(caches->classes, NULL, o->copy_source.class);
    const struct dc_node_needs needs = {.driver = o->origin.driver,
                                        .class = class,
                                        .agentless = !o->class.direct || !o->origin.direct,
                                        .after = "",
                                        .spread = o->claim.uid};

    if (asked[0])
        return asked;
    if (o->origin.node[0] ||
        !dc_json_text_is(class, "volumeBindingMode", "WaitForFirstConsumer"))
        return o->origin.node;
    return dc_choose_node(caches, &needs);
}
