// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/storage.c - the data in volumes and snapshots, and where it is stored. */
#include "sim/neighbours/storage.h"

#include <string.h>

#include "base/num.h"
#include "sim/core/core.h"
#include "sim/neighbours/neighbours.h"

#define LAZY_COPY_MS (90 * SIM_SECOND)

static struct {
    /* By handle: {location, key, lazy}. Any other handle is its own location, without a key. */
    json_t *volumes;
    /* By location: {content, key, workDirectory, snapshotOf, copyOf, takenOf, viewOf}. */
    json_t *locations;
    json_t *traits; /* by handle */
    void (*changed)(void);
} storage;

void sim_contents_begin(void)
{
    storage.volumes = sim_keep(json_object());
    storage.locations = sim_keep(json_object());
    storage.traits = sim_keep(json_object());
    storage.changed = NULL;
}

void sim_watch_storage(void (*changed)(void))
{
    storage.changed = changed;
}

const json_t *sim_traits_at(const char *handle)
{
    return handle ? json_object_get(storage.traits, handle) : NULL;
}

void sim_set_traits_at(const char *handle, const json_t *parameters, uint64_t bytes)
{
    json_t *made = sim_keep(parameters ? json_deep_copy(parameters) : json_object());

    sim_put(made, "bytes", json_integer((json_int_t)bytes));
    json_object_set(storage.traits, handle, made);
}

/* --- Handles and locations --- */

const char *sim_get_handle(const json_t *object)
{
    const json_t *latest = sim_latest(object);

    object = latest ? latest : object;
    if (dc_json_text_is(object, "kind", "PersistentVolumeClaim"))
        object = sim_get(DC_KUBE_PV, NULL, dc_json_str(object, "spec.volumeName"));
    if (dc_json_text_is(object, "kind", "VolumeSnapshot"))
        object = sim_get(DC_KUBE_SNAPSHOTCONTENT, NULL,
                         dc_json_str(object, "status.boundVolumeSnapshotContentName"));
    const char *handle = dc_json_str(object, "spec.csi.volumeHandle");
    if (!handle)
        handle = dc_json_str(object, "spec.hostPath.path");
    return handle ? handle : dc_json_str(object, "status.snapshotHandle");
}

const char *sim_get_location(const char *handle)
{
    const char *location = dc_json_str(json_object_get(storage.volumes, handle), "location");

    return location ? location : handle;
}

static const char *get_key(const char *handle)
{
    return dc_json_text_or_empty(json_object_get(storage.volumes, handle), "key");
}

static json_t *find_data(const char *handle)
{
    return handle ? json_object_get(storage.locations, sim_get_location(handle)) : NULL;
}

/* The previous text stays valid until the run ends. NULL removes the member. */
static void set_text(json_t *object, const char *member, const char *text)
{
    sim_put(object, member, text ? json_incref(sim_keep(json_string(text))) : NULL);
}

/* --- Reading, writing and deleting --- */

const char *sim_content_at(const char *handle)
{
    const json_t *data = find_data(handle);
    const char *content = dc_json_str(data, "content");

    if (content && content[0] && !dc_json_text_is(data, "key", get_key(handle)))
        return SIM_CIPHERTEXT;
    return content;
}

static json_t *write_data(const char *handle, const char *content, const char *key)
{
    json_t *data = find_data(handle);

    if (!data) {
        data = sim_keep(json_object());
        json_object_set(storage.locations, sim_get_location(handle), data);
    }
    sim_note("    %s holds: %s", sim_get_location(handle), content);
    sim_record_version(sim_get_location(handle), content);
    set_text(data, "content", content);
    set_text(data, "key", key);
    return data;
}

static void delete_location(const char *location)
{
    const char *other;
    json_t *data;

    sim_note("    %s is deleted", location);
    json_object_clear(json_object_get(storage.locations, location));
    json_object_foreach (storage.locations, other, data) {
        if (dc_json_text_is(data, "snapshotOf", location)) {
            delete_location(other);
        } else if (dc_json_text_is(data, "copyOf", location)) {
            sim_note("    %s has lost its source", other);
            set_text(data, "content", SIM_INCOMPLETE);
        } else if (dc_json_text_is(data, "viewOf", location)) {
            sim_note("    the view %s has lost its source", other);
            set_text(data, "content", SIM_FOREIGN_FILES);
        }
    }
}

void sim_set_content_at(const char *handle, const char *content)
{
    sim_require(handle, "there is no volume or snapshot to hold a content");
    if (content)
        set_text(write_data(handle, content, get_key(handle)), "copyOf", NULL);
    else
        delete_location(sim_get_location(handle));
    if (storage.changed)
        storage.changed();
}

const char *sim_content(const json_t *object)
{
    return sim_content_at(sim_get_handle(object));
}

void sim_set_content(const json_t *object, const char *content)
{
    sim_expect_content(sim_get_handle(object), content);
    sim_set_content_at(sim_get_handle(object), content);
}

size_t sim_copies(const char *content)
{
    const char *location;
    json_t *data;
    size_t n = 0;

    json_object_foreach (storage.locations, location, data)
        n += dc_json_str(data, "content") && dc_json_text_is(data, "content", content);
    return n;
}

const char *sim_get_work_directory(const char *handle)
{
    return dc_json_str(find_data(handle), "workDirectory");
}

void sim_set_work_directory(const char *handle, const char *fill_id)
{
    set_text(find_data(handle), "workDirectory", fill_id);
}

/* --- New volumes and snapshots --- */

static json_t *copy_data(const char *handle, const char *source)
{
    const json_t *data = find_data(source);

    return write_data(handle, dc_json_str(data, "content"), dc_json_str(data, "key"));
}

static void complete_copy(void *data)
{
    json_object_del(data, "copyOf");
}

void sim_attach_storage(const char *handle)
{
    complete_copy(find_data(handle));
}

/* Returns NULL if the StorageClass does not have the parameter. */
static const char *expand_parameter(const json_t *class, const char *name, const json_t *claim,
                                    const json_t *volume)
{
    const char *const variables[][2] = {{"${pvc.metadata.namespace}", sim_namespace(claim)},
                                        {"${pvc.namespace}", sim_namespace(claim)},
                                        {"{{ .PVC.Namespace }}", sim_namespace(claim)},
                                        {"${pvc.metadata.name}", sim_name(claim)},
                                        {"{{ .PVC.Name }}", sim_name(claim)},
                                        {"${pv.metadata.name}", sim_name(volume)}};
    const char *text =
        json_string_value(json_object_get(dc_json_at(class, "parameters"), name));

    for (size_t i = 0; text && i < DC_LEN(variables); i++)
        for (const char *at; (at = strstr(text, variables[i][0])) != NULL;)
            text = sim_text("%.*s%s%s", (int)(at - text), text, variables[i][1],
                            at + strlen(variables[i][0]));
    return text;
}

const char *sim_strip_metadata(const char *content)
{
    static const char suffix[] = " without metadata";

    return !content[0] || strstr(content, suffix) ? content : sim_text("%s%s", content, suffix);
}

bool sim_is_view(const char *handle)
{
    return dc_json_str(find_data(handle), "viewOf") != NULL;
}

/* Applies the parameters "restores" and "readOnlyRestores" to a new Filesystem volume. */
static void imitate_file_share(json_t *volume, const json_t *class, const char *source)
{
    const char *handle = sim_get_handle(volume),
               *taken_of = dc_json_str(find_data(source), "takenOf");
    const bool has_views = dc_json_text_is(class, "parameters.readOnlyRestores", "view");
    const bool is_view = has_views && taken_of &&
                         sim_contains(dc_json_at(volume, "spec.accessModes"), "ReadOnlyMany");

    /* ceph-csi: populateVolumeOptionsFromBackingSnapshot. */
    if (has_views)
        sim_put(volume, "spec.csi.volumeAttributes.subvolumePath",
                !is_view                   ? json_sprintf("/volumes/csi/%s/data", handle)
                : sim_content_at(taken_of) ? json_sprintf("/volumes/csi/%s/", taken_of)
                                           : json_string(""));
    if (is_view) {
        set_text(find_data(handle), "viewOf", taken_of);
        if (!sim_content_at(taken_of))
            set_text(find_data(handle), "content", SIM_FOREIGN_FILES);
    } else if (dc_json_text_is(class, "parameters.restores", "lossy") ||
               (taken_of && dc_json_text_is(class, "parameters.restores", "archive"))) {
        write_data(handle, sim_strip_metadata(sim_content_at(handle)), get_key(handle));
    }
}

void sim_create_storage(json_t *volume, const json_t *claim, const json_t *class,
                        const char *source)
{
    const char *directory = expand_parameter(class, "subDir", claim, volume);
    const char *path = expand_parameter(class, "pathPattern", claim, volume);
    const char *key = expand_parameter(class, SIM_KEY_SECRET "-name", claim, volume);
    const char *key_ns = expand_parameter(class, SIM_KEY_SECRET "-namespace", claim, volume);
    const bool lazy = dc_json_text_is(class, "parameters.lazyCopies", "true");
    json_t *record = sim_keep(json_pack("{sb}", "lazy", lazy));

    if (dc_json_text_is(class, "provisioner", SIM_LOCAL_PATH)) {
        sim_put(volume, "spec.csi", NULL);
        sim_put(volume, "spec.hostPath.path",
                json_sprintf("/opt/local-path-provisioner/%s", path ? path : sim_name(volume)));
    } else if (directory) {
        set_text(record, "location", sim_text("/share/%s/", directory));
    }
    if (key && key_ns) {
        set_text(record, "key", sim_text("%s/%s", key_ns, key));
        sim_put(volume, "spec.csi.nodeStageSecretRef",
                json_pack("{ss ss}", "namespace", key_ns, "name", key));
    }
    const char *handle = sim_get_handle(volume);
    json_object_set(storage.volumes, handle, record);
    if (sim_content_at(handle))
        return;
    json_t *data = source ? copy_data(handle, source) : write_data(handle, "", "");
    if (!dc_json_text_is(volume, "spec.volumeMode", "Block"))
        imitate_file_share(volume, class, source);
    if (source && lazy) {
        set_text(data, "copyOf", sim_get_location(source));
        sim_after(LAZY_COPY_MS, complete_copy, data);
    }
}

void sim_snapshot_storage(const char *handle, const char *source)
{
    if (sim_content_at(handle))
        return;
    json_object_set_new(storage.volumes, handle, json_pack("{ss}", "key", get_key(source)));
    json_t *data = copy_data(handle, source);
    set_text(data, "takenOf", sim_get_location(source));
    if (dc_json_bool(json_object_get(storage.volumes, source), "lazy"))
        set_text(data, "snapshotOf", sim_get_location(source));
}
