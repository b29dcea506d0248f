// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/temporary_snapshot.c - names and builds a temporary snapshot and its content.
 *
 * Secret names in a VolumeSnapshotClass can be templates, which would be expanded for our
 * temporary snapshot instead of the user's (external-snapshotter v8, GetSecretReference()).
 */
#include "shared/volumes/temporary_snapshot.h"

#include <stdio.h>
#include <string.h>

#include "decant/cleanup.h"
#include "kube/object.h"

/* --- The Secrets of a VolumeSnapshotClass --- */

#define SNAPSHOTTER      "csi.storage.k8s.io/snapshotter-secret-"
#define SNAPSHOTTER_LIST "csi.storage.k8s.io/snapshotter-list-secret-"

static const char *get_parameter(const json_t *class, const char *prefix, const char *what)
{
    char key[64];

    (void)snprintf(key, sizeof key, "%s%s", prefix, what);
    const char *text =
        json_string_value(json_object_get(json_object_get(class, "parameters"), key));
    return text ? text : "";
}

bool dc_class_has_secret_template(const json_t *class)
{
    return strstr(get_parameter(class, SNAPSHOTTER, "name"), "${") ||
           strstr(get_parameter(class, SNAPSHOTTER, "namespace"), "${");
}

bool dc_get_snapshotter_secret(const json_t *class, const char **ret_name, const char **ret_ns)
{
    *ret_name = get_parameter(class, SNAPSHOTTER, "name");
    *ret_ns = get_parameter(class, SNAPSHOTTER, "namespace");
    return (*ret_name)[0] && (*ret_ns)[0];
}

bool dc_class_lists_with_secret(const json_t *class)
{
    return get_parameter(class, SNAPSHOTTER_LIST, "name")[0] != '\0';
}

/* --- Building the VolumeSnapshot and its content --- */

#define CONTENT_VERSION DC_SNAPSHOT_GROUP "/v1"

/*
 * Despite their names, these annotations also apply to CreateSnapshot (external-snapshotter v8,
 * pkg/utils/util.go).
 */
#define SECRET_NAME      "snapshot.storage.kubernetes.io/deletion-secret-name"
#define SECRET_NAMESPACE "snapshot.storage.kubernetes.io/deletion-secret-namespace"

/* After the 36-character UID, the name has room for a dash and four more characters. */
const char *dc_shared_snapshot_name(const char *uid, const char *origin,
                                    char ret[DC_SHARED_SNAPSHOT_NAME_SIZE])
{
    (void)snprintf(ret, DC_SHARED_SNAPSHOT_NAME_SIZE, "clone-%.36s-%.4s", uid, origin);
    return ret;
}

bool dc_is_cache_snapshot(const char *name)
{
    return strncmp(name, DC_CACHE_SNAPSHOT_PREFIX, strlen(DC_CACHE_SNAPSHOT_PREFIX)) == 0;
}

bool dc_snapshot_name_matches_source(const char *name, const char *origin)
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

/*
 * If the source is a PVC, the content is annotated with the Secret that csi-snapshotter needs
 * to create and delete the snapshot.
 */
static json_t *make_metadata(const struct dc_shared_snapshot_spec *spec, const char *ns,
                             const char *name)
{
    const char *origin = dc_json_text_or_empty(spec->origin, "metadata.uid");
    const char *secret, *secret_ns;

    if (ns || spec->snapshot || !dc_get_snapshotter_secret(spec->class, &secret, &secret_ns))
        secret = secret_ns = NULL;
    json_t *labels =
        json_pack("{ss ss ss*}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true",
                  DC_LABEL_SNAPSHOT_NODE, ns || !spec->node[0] ? NULL : spec->node);
    json_t *annotations =
        json_pack("{ss ss ss* ss*}", DC_ANNOTATION_FOR, spec->members, DC_ANNOTATION_ORIGIN,
                  origin, SECRET_NAME, secret, SECRET_NAMESPACE, secret_ns);

    return json_pack("{ss ss* so so}", "name", name, "namespace", ns, "labels", labels,
                     "annotations", annotations);
}

json_t *dc_shared_snapshot_make(const struct dc_shared_snapshot_spec *spec)
{
    char content[DC_CONTENT_NAME_SIZE];
    json_t *body;

    if (spec->snapshot)
        body = json_pack("{s{ss}}", "source", "volumeSnapshotContentName",
                         dc_shared_snapshot_content_name(spec->name, NULL, content));
    else
        /*
         * Reference a PVC that does not exist, so that snapshot-controller cannot create the
         * content.
         */
        body = json_pack("{s{ss} ss}", "source", "persistentVolumeClaimName", spec->name,
                         "volumeSnapshotClassName",
                         dc_json_text_or_empty(spec->class, "metadata.name"));
    json_t *made =
        json_pack("{ss ss so so}", "apiVersion", CONTENT_VERSION, "kind", "VolumeSnapshot",
                  "metadata", make_metadata(spec, spec->volumes_ns, spec->name), "spec", body);
    if (spec->is_owned)
        dc_json_append(json_object_get(made, "metadata"), "ownerReferences",
                       dc_owner_ref(DC_KUBE_PVC, spec->origin, false));
    return made;
}

static json_t *make_content_for_snapshot(const struct dc_shared_snapshot_spec *spec,
                                         json_t *ref)
{
    const json_t *theirs = spec->origin_volume;
    const char *mode = dc_json_str(theirs, "spec.sourceVolumeMode");
    /*
     * Without the VolumeSnapshotClass, csi-snapshotter would call ListSnapshots without
     * credentials.
     */
    const char *class = dc_class_lists_with_secret(spec->class)
                            ? dc_json_str(spec->class, "metadata.name")
                            : NULL;

    return json_pack("{ss so ss s{ss} ss* ss*}", "deletionPolicy", "Retain",
                     "volumeSnapshotRef", ref, "driver",
                     dc_json_text_or_empty(theirs, "spec.driver"), "source", "snapshotHandle",
                     dc_json_text_or_empty(theirs, "status.snapshotHandle"), "sourceVolumeMode",
                     mode, "volumeSnapshotClassName", class);
}

static json_t *make_content_for_claim(const struct dc_shared_snapshot_spec *spec, json_t *ref)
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

json_t *dc_shared_snapshot_make_content(const struct dc_shared_snapshot_spec *spec,
                                        const char *snapshot_uid)
{
    char name[DC_CONTENT_NAME_SIZE];
    json_t *ref = json_pack("{ss ss ss ss ss*}", "apiVersion", CONTENT_VERSION, "kind",
                            "VolumeSnapshot", "namespace", spec->volumes_ns, "name", spec->name,
                            "uid", spec->snapshot ? NULL : snapshot_uid);
    json_t *body = spec->snapshot ? make_content_for_snapshot(spec, ref)
                                  : make_content_for_claim(spec, ref);

    return json_pack("{ss ss so so}", "apiVersion", CONTENT_VERSION, "kind",
                     "VolumeSnapshotContent", "metadata",
                     make_metadata(spec, NULL,
                                   dc_shared_snapshot_content_name(
                                       spec->name, spec->snapshot ? NULL : snapshot_uid, name)),
                     "spec", body);
}
