// SPDX-License-Identifier: Apache-2.0
/* csi/service/volumes.c - CreateVolume and DeleteVolume. See CSI spec v1.12.0. */
#include <stdio.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "csi/request.h"
#include "csi/service/service.h"
#include "csi/stage/emulated_quirks.h"
#include "csi/stage/stage.h"
#include "csi/system/filesystem.h"
#include "decant/log.h"
#include "rpc/msg.h"

static int check_parameters(const Csi__V1__CreateVolumeRequest *req, struct dc_parameters *ret,
                            struct dc_err *err)
{
    if (dc_parameters_parse(req->n_parameters, req->parameters, ret, err) != 0)
        return -1;
    const struct dc_parameter_list harmful = dc_parameters_list_harmful(ret);

    if (harmful.names[0])
        dc_log(DC_LOG_WARN, "csi",
               "the StorageClass has test parameters that can damage or expose data; remove "
               "them unless you are testing",
               {"name", req->name}, {"parameter", harmful.names});
    if (req->n_mutable_parameters > 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "mutable_parameters: the driver has no MODIFY_VOLUME");
    return dc_check_map_field("secrets", req->n_secrets, req->secrets, err);
}

static const struct dc_csi_served_node *choose_node(const struct dc_csi_driver *d,
                                                    const Csi__V1__TopologyRequirement *t)
{
    const struct dc_csi_served_node *node = NULL;

    for (size_t i = 0; t && !node && d->n_nodes > 1 && i < t->n_preferred; i++)
        node = dc_csi_match_node(d, t->preferred[i]);
    for (size_t i = 0; t && !node && i < t->n_requisite; i++)
        node = dc_csi_match_node(d, t->requisite[i]);
    return node || (t && t->n_requisite > 0) ? node : &d->nodes[0];
}

static int place_volume(const struct dc_csi_driver *d, const Csi__V1__TopologyRequirement *t,
                        struct dc_volume *v, struct dc_err *err)
{
    const struct dc_csi_served_node *node = choose_node(d, t);

    if (!node)
        return dc_fail(err, DC_EXHAUSTED, 0,
                       "accessibility_requirements: volumes of this driver are on node %s (%s)",
                       d->node_id, d->topology_key);
    memcpy(v->zone, node->zone, sizeof v->zone);
    return 0;
}

/* --- Content sources --- */

/* Validates the content source and stores its ID in `ret`, or "" if there is none. */
static int check_source(const Csi__V1__VolumeContentSource *source, char ret[DC_VOLUME_ID],
                        struct dc_err *err)
{
    const char *field, *id, *prefix;

    ret[0] = '\0';
    if (!source)
        return 0;
    if (source->type_case == CSI__V1__VOLUME_CONTENT_SOURCE__TYPE_SNAPSHOT) {
        field = "volume_content_source.snapshot.snapshot_id";
        id = source->snapshot->snapshot_id;
        prefix = DC_SNAPSHOT_PREFIX;
    } else if (source->type_case == CSI__V1__VOLUME_CONTENT_SOURCE__TYPE_VOLUME) {
        field = "volume_content_source.volume.volume_id";
        id = source->volume->volume_id;
        prefix = DC_VOLUME_PREFIX;
    } else {
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "volume_content_source has an unknown type: expected a snapshot or a volume");
    }
    if (dc_check_text_field(field, id, err) != 0)
        return -1;
    if (!dc_id_ok(prefix, id))
        return dc_fail(err, DC_NOT_FOUND, 0, "%s: %s is not on this node", field, id);
    (void)snprintf(ret, DC_VOLUME_ID, "%s", id);
    return 0;
}

/* Reads the source's current metadata. The copy job reads it again later. */
static int inspect_source(const struct dc_csi_driver *d, const char *id,
                          struct dc_copy_source_info *ret, struct dc_err *err)
{
    struct dc_snapshot s;
    struct dc_volume v;

    *ret = (struct dc_copy_source_info){0};
    if (dc_volume_id_ok(id)) {
        if (dc_store_load(d->store, id, &v, err) != 0)
            return dc_wrap(err, "volume_content_source");
        ret->size = v.size;
        ret->capacity = v.capacity;
        memcpy(ret->pool, v.parameters.pool, sizeof ret->pool);
        memcpy(ret->fs, v.fs, sizeof ret->fs);
        return 0;
    }
    if (dc_snapshot_load(d->store, id, &s, err) != 0)
        return dc_wrap(err, "volume_content_source");
    ret->size = s.size;
    ret->capacity = s.capacity;
    memcpy(ret->pool, s.pool, sizeof ret->pool);
    memcpy(ret->fs, s.fs, sizeof ret->fs);
    return 0;
}

/* Chooses the requested size, or the source's size if that is larger. */
static int choose_size(const Csi__V1__CapacityRange *asked,
                       const struct dc_copy_source_info *source, struct dc_capacity *ret,
                       struct dc_err *err)
{
    Csi__V1__CapacityRange range = CSI__V1__CAPACITY_RANGE__INIT;

    if (asked && (asked->required_bytes < 0 || asked->limit_bytes < 0))
        return dc_capacity_choose(asked, 0, ret, err); /* Produces the error message. */
    if (asked)
        range = *asked;
    if ((uint64_t)range.required_bytes < source->capacity)
        range.required_bytes = (int64_t)source->capacity;
    if (range.limit_bytes != 0 && range.limit_bytes < range.required_bytes)
        return dc_fail(err, DC_NO_SPACE, 0,
                       "capacity_range: limit_bytes is %lld, but the source has %llu bytes",
                       (long long)range.limit_bytes, (unsigned long long)source->capacity);
    return dc_capacity_choose(&range, source->capacity, ret, err);
}

static void record_parent_volume(const struct dc_csi_driver *d, struct dc_volume *v)
{
    struct dc_err ignored = {0};
    struct dc_snapshot s;

    if (v->parameters.snapshot_limit &&
        dc_snapshot_load(d->store, v->source, &s, &ignored) == 0)
        (void)snprintf(v->parameters.parent, sizeof v->parameters.parent, "%s", s.volume);
}

/* Creates the volume from its source, or joins a copy that an earlier call started. */
static int create_from_source(struct dc_csi_driver *d, struct dc_rpc_call *call,
                              struct dc_volume *v, struct dc_err *err)
{
    const struct dc_copy_caller caller = {dc_csi_is_call_cancelled, call};
    struct dc_copy_item item = {.objects = dc_store_volumes(d->store), .size = v->size};
    char args[DC_VOLUME_ID + 24];
    struct dc_err ignored = {0};
    struct dc_copy_source_info was;
    int64_t taken_ns;

    memcpy(item.id, v->id, sizeof item.id);
    memcpy(item.source, v->source, sizeof item.source);
    (void)snprintf(args, sizeof args, "%s %llu", v->source, (unsigned long long)v->size);
    const struct dc_copy_plan plan = {.store = d->store,
                                      .locks = &d->locks,
                                      .id = v->id,
                                      .args = args,
                                      .items = &item,
                                      .n = 1};
    if (dc_copy_jobs_run(&d->copies, &plan, &caller, &was, &taken_ns, err) != 0)
        return -1;
    memcpy(v->fs, was.fs, sizeof v->fs);
    memcpy(v->formatting, was.formatting, sizeof v->formatting);
    v->grow = v->size > was.size;
    record_parent_volume(d, v);
    if (dc_store_commit(d->store, v, err) == 0)
        return 0;
    (void)dc_object_dir_abandon(item.objects, v->id, &ignored); /* Report the original error. */
    return -1;
}

/* --- CreateVolume --- */

static int create_volume(struct dc_csi_driver *d, struct dc_rpc_call *call,
                         const Csi__V1__CreateVolumeRequest *req, bool xfs, struct dc_volume *v,
                         struct dc_err *err)
{
    struct dc_capacity capacity;
    struct dc_copy_source_info source = {0};
    Csi__V1__CapacityRange rounded;
    const Csi__V1__CapacityRange *range = NULL;
    int rc;

    if (req->capacity_range) {
        rounded = dc_parameters_round(&v->parameters, req->capacity_range);
        range = &rounded;
    }
    if (v->source[0] != '\0') {
        if (inspect_source(d, v->source, &source, err) != 0 ||
            dc_csi_begin_restore(d, v, err) != 0 ||
            choose_size(range, &source, &capacity, err) != 0)
            return -1;
        uint64_t asked = range && range->required_bytes > 0 ? (uint64_t)range->required_bytes
                                                            : source.capacity;
        if (dc_parameters_check_source(&v->parameters, asked, source.pool, source.capacity,
                                       err) != 0)
            return -1;
        if (xfs && source.fs[0] != '\0' && strcmp(source.fs, "xfs") != 0)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "volume_capabilities ask for xfs, but the source has %s on it",
                           source.fs);
    } else if (dc_capacity_choose(range, xfs ? DC_XFS_MIN_BYTES : 0, &capacity, err) != 0) {
        return -1;
    }
    v->size = capacity.size;
    v->capacity = capacity.capacity;
    if (dc_disk_space_check(d->store, 0, err) != 0)
        return -1;
    const bool read_only =
        req->volume_capabilities[0]->access_mode->mode ==
        CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__MULTI_NODE_READER_ONLY;
    if (v->source[0] != '\0' && dc_choose_restore_quirks(d->store, v, read_only, err) != 0)
        return -1;
    rc = v->source[0] != '\0' ? create_from_source(d, call, v, err)
                              : dc_store_create(d->store, v, err);
    if (rc == 0 && v->parameters.old_data && v->size > source.size &&
        req->volume_capabilities[0]->access_type_case ==
            CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_BLOCK)
        rc = dc_simulate_old_data(d->store, v, source.size, err);
    if (rc != 0)
        return -1;
    dc_log(DC_LOG_INFO, "csi", "volume created", {"volume", v->id}, {"name", v->name},
           {"source", v->source[0] != '\0' ? v->source : NULL});
    return 0;
}

/* Returns an existing volume with this name if it is compatible, or creates one. */
static int find_or_create(struct dc_csi_driver *d, struct dc_rpc_call *call,
                          const Csi__V1__CreateVolumeRequest *req, bool xfs,
                          struct dc_volume *v, struct dc_err *err)
{
    struct dc_err absent = {0};
    struct dc_volume old;

    if (dc_store_load(d->store, v->id, &old, &absent) == 0) {
        if (strcmp(old.name, v->name) != 0 || strcmp(old.source, v->source) != 0 ||
            !dc_capacity_fits(req->capacity_range, old.capacity))
            return dc_fail(err, DC_EXISTS, 0,
                           "a volume with this name already exists with %llu bytes, made from "
                           "%s, which does not match the request",
                           (unsigned long long)old.capacity,
                           old.source[0] != '\0' ? old.source : "nothing");
        *v = old;
        return 0;
    }
    if (absent.kind == DC_NOT_FOUND)
        return create_volume(d, call, req, xfs, v, err);
    *err = absent;
    return -1;
}

static Csi__V1__VolumeContentSource *source_message(const char *id)
{
    Csi__V1__VolumeContentSource source = CSI__V1__VOLUME_CONTENT_SOURCE__INIT;
    Csi__V1__VolumeContentSource__SnapshotSource snapshot =
        CSI__V1__VOLUME_CONTENT_SOURCE__SNAPSHOT_SOURCE__INIT;
    Csi__V1__VolumeContentSource__VolumeSource volume =
        CSI__V1__VOLUME_CONTENT_SOURCE__VOLUME_SOURCE__INIT;

    if (dc_volume_id_ok(id)) {
        volume.volume_id = (char *)(uintptr_t)id; /* protobuf-c only reads it. */
        source.type_case = CSI__V1__VOLUME_CONTENT_SOURCE__TYPE_VOLUME;
        source.volume = &volume;
    } else {
        snapshot.snapshot_id = (char *)(uintptr_t)id; /* protobuf-c only reads it. */
        source.type_case = CSI__V1__VOLUME_CONTENT_SOURCE__TYPE_SNAPSHOT;
        source.snapshot = &snapshot;
    }
    return dc_xcheck(dc_msg_copy(&source.base));
}

Csi__V1__Volume *dc_csi_volume_message(const struct dc_csi_driver *d, const struct dc_volume *v)
{
    Csi__V1__Volume *m = dc_xcheck(dc_msg_new(&csi__v1__volume__descriptor));

    m->capacity_bytes = (int64_t)v->capacity;
    m->volume_id = dc_xstrdup(v->id);
    if (!d->no_topology) {
        m->accessible_topology = dc_xcalloc(1, sizeof(void *));
        m->accessible_topology[m->n_accessible_topology++] = dc_csi_topology(d, v->zone);
    }
    if (v->source[0] != '\0')
        m->content_source = source_message(v->source);
    return m;
}

int dc_csi_create_volume(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__CreateVolumeRequest *req = (const Csi__V1__CreateVolumeRequest *)msg;
    Csi__V1__CreateVolumeResponse *r = (Csi__V1__CreateVolumeResponse *)reply;
    struct dc_csi_driver *d = service;
    struct dc_volume v = {0};
    bool xfs;

    if (dc_check_name_field("name", req->name, err) != 0 ||
        dc_csi_check_capabilities(d, req->n_volume_capabilities, req->volume_capabilities, &xfs,
                                  err) != 0 ||
        check_parameters(req, &v.parameters, err) != 0 ||
        check_source(req->volume_content_source, v.source, err) != 0 ||
        place_volume(d, req->accessibility_requirements, &v, err) != 0 ||
        dc_csi_check_access_modes(&v, req->n_volume_capabilities, req->volume_capabilities,
                                  err) != 0 ||
        dc_volume_id(req->name, v.id, err) != 0)
        return -1;

    char id[DC_VOLUME_ID];
    autorelease struct dc_volume_lock busy = {0};
    memcpy(id, v.id, sizeof id);
    (void)snprintf(v.name, sizeof v.name, "%s", req->name);
    if (dc_volume_lock_take(&d->locks, id, &busy, err) != 0 ||
        find_or_create(d, call, req, xfs, &v, err) != 0)
        return -1;
    r->volume = dc_csi_volume_message(d, &v);
    return 0;
}

int dc_csi_delete_volume(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__DeleteVolumeRequest *req = (const Csi__V1__DeleteVolumeRequest *)msg;
    struct dc_csi_driver *d = service;
    struct dc_err used = {0};
    autorelease struct dc_volume_lock busy = {0};

    (void)call;
    (void)reply;
    if (dc_check_text_field("volume_id", req->volume_id, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0)
        return -1;
    /* A damaged record must not prevent deletion. */
    if (dc_check_unused(d->store, req->volume_id, &used) != 0 && used.kind != DC_NOT_FOUND &&
        used.kind != DC_CORRUPT) {
        *err = used;
        return -1;
    }
    if (used.kind == DC_OK && dc_csi_check_detached(d, req->volume_id, err) != 0)
        return -1;
    dc_copy_jobs_drop(&d->copies, req->volume_id);
    if (dc_csi_drop_dependents(d, req->volume_id, err) != 0 ||
        dc_store_remove(d->store, req->volume_id, err) != 0)
        return -1;
    if (used.kind != DC_NOT_FOUND)
        dc_log(DC_LOG_INFO, "csi", "volume deleted", {"volume", req->volume_id});
    return 0;
}
