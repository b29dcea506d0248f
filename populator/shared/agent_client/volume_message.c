// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/volume_message.c - describes a PersistentVolume (v1, Kubernetes API
 * reference v1.36) to an agent.
 */
#include "shared/agent_client/volume_message.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "kube/object.h"
#include "runtime/names.h"

/* protobuf-c fields are not const, but the message is only serialised. */
static char *borrow_text(const char *s)
{
    return (char *)(uintptr_t)(s ? s : "");
}

/*
 * protobuf-c gives the entries of all string-to-string maps the same layout, so one type serves
 * for all.
 */
typedef Decant__V1alpha1__Volume__VolumeContextEntry entry_t;

struct string_map {
    const ProtobufCMessageDescriptor *desc;
    size_t *n;
    entry_t ***entries;
};

/* The number of map fields in the Volume message. */
#define MAPS 5
static void list_map_fields(Decant__V1alpha1__Volume *v, struct string_map ret[MAPS])
{
#define MAP(field)                                                             \
    {                                                                          \
        &decant__v1alpha1__volume__##field##_entry__descriptor, &v->n_##field, \
            (entry_t ***)(void *)&v->field                                     \
    }
    const struct string_map maps[MAPS] = {MAP(volume_context), MAP(publish_context),
                                          MAP(pod_info), MAP(stage_secrets),
                                          MAP(publish_secrets)};
#undef MAP
    memcpy(ret, maps, sizeof maps);
}

static void add_entry(const struct string_map *m, const char *key, const char *value)
{
    entry_t *entry = dc_xcalloc(1, m->desc->sizeof_message);

    protobuf_c_message_init(m->desc, entry);
    entry->key = borrow_text(key);
    entry->value = borrow_text(value);
    *m->entries = dc_xreallocarray(*m->entries, *m->n + 1, sizeof(entry_t *));
    (*m->entries)[(*m->n)++] = entry;
}

static void add_map_entries(const struct string_map *m, const json_t *texts)
{
    const char *key;
    json_t *value;

    json_object_foreach ((json_t *)(uintptr_t)texts, key, value)
        add_entry(m, key, json_string_value(value));
}

/* Adds the podInfoOnMount keys as the kubelet would, using the agent's pod. */
static void add_pod_info(const struct string_map *m, const json_t *pod)
{
    static const struct {
        const char *key, *path;
    } rows[] = {
        {"csi.storage.k8s.io/pod.name", "metadata.name"},
        {"csi.storage.k8s.io/pod.namespace", "metadata.namespace"},
        {"csi.storage.k8s.io/pod.uid", "metadata.uid"},
        {"csi.storage.k8s.io/serviceAccount.name", "spec.serviceAccountName"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        add_entry(m, rows[i].key, dc_json_str(pod, rows[i].path));
    add_entry(m, "csi.storage.k8s.io/ephemeral", "false");
}

static void build_map_fields(const struct dc_volume_objects *objects,
                             Decant__V1alpha1__Volume *v)
{
    const json_t *metadata = dc_json_at(objects->attachment, "status.attachmentMetadata");
    enum { CONTEXT, PUBLISH, POD, STAGE_SECRETS, PUBLISH_SECRETS };
    struct string_map maps[MAPS];

    list_map_fields(v, maps);
    add_map_entries(&maps[CONTEXT], dc_json_at(objects->volume, "spec.csi.volumeAttributes"));
    add_map_entries(&maps[PUBLISH], metadata);
    if (objects->pod && dc_json_bool(objects->driver, "spec.podInfoOnMount"))
        add_pod_info(&maps[POD], objects->pod);
    add_map_entries(&maps[STAGE_SECRETS], objects->stage);
    add_map_entries(&maps[PUBLISH_SECRETS], objects->publish);
}

static void copy_mount_options(const json_t *volume, struct dc_volume_message *m)
{
    const json_t *options = dc_json_at(volume, "spec.mountOptions"), *option;
    size_t i;

    m->volume.mount_options = dc_xcalloc(json_array_size(options), sizeof(char *));
    json_array_foreach (options, i, option)
        m->volume.mount_options[i] = borrow_text(json_string_value(option));
    m->volume.n_mount_options = json_array_size(options);
}

void dc_volume_message(const struct dc_volume_objects *objects, struct dc_volume_message *ret)
{
    const json_t *volume = objects->volume, *csi = dc_json_at(volume, "spec.csi");
    const json_t *modes = dc_json_at(volume, "spec.accessModes");
    const char *disk = dc_json_annotation(objects->claim, DC_ANNOTATION_DISK_SIZE);
    uint64_t capacity = 0;
    Decant__V1alpha1__Volume *v = &ret->volume;

    *ret = (struct dc_volume_message){0};
    decant__v1alpha1__volume__init(v);
    (void)dc_parse_quantity(
        dc_json_text_or_empty(objects->claim, "spec.resources.requests.storage"), &capacity);
    /*
     * A request must have a driver and a handle, so use placeholders for a non-CSI PV. The
     * kubelet mounts those for a worker pod.
     */
    v->driver = borrow_text(csi ? dc_json_str(csi, "driver") : "none");
    v->volume_handle = borrow_text(csi ? dc_json_str(csi, "volumeHandle") : dc_name(volume));
    v->pv_name = borrow_text(dc_json_str(volume, "metadata.name"));
    v->mode = dc_json_text_is(volume, "spec.volumeMode", "Block")
                  ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
                  : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    v->fs_type = borrow_text(dc_json_str(csi, "fsType"));
    v->access_mode = borrow_text(json_string_value(json_array_get(modes, 0)));
    v->capacity_bytes = capacity;
    v->provisioned_bytes = dc_json_quantity(objects->volume, "spec.capacity.storage");
    if (disk)
        (void)dc_parse_quantity(disk, &v->disk_bytes);
    v->temporary = objects->temporary;
    build_map_fields(objects, v);
    copy_mount_options(volume, ret);
}

void dc_volume_message_done(struct dc_volume_message *m)
{
    struct string_map maps[MAPS];

    list_map_fields(&m->volume, maps);
    for (size_t i = 0; i < MAPS; i++) {
        for (size_t k = 0; k < *maps[i].n; k++)
            free((*maps[i].entries)[k]);
        free(*maps[i].entries);
    }
    free(m->volume.mount_options);
    *m = (struct dc_volume_message){0};
}
