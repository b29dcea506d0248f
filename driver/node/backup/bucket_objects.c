// SPDX-License-Identifier: Apache-2.0
/*
 * node/backup/bucket_objects.c - implements the RPCs that access objects in a bucket.
 *
 * The task's input is a one-byte method index followed by the packed request. Its output is the
 * packed response.
 */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/err.h"
#include "location/struct_fields.h"
#include "node/backup/backups.h"
#include "node/tasks/tasks.h"
#include "push/object.h"
#include "push/ownership/prefix_ownership.h"
#include "rpc/msg.h"
#include "sandbox/sandbox.h"
#include "sandbox/task.h"
#include "store/object.h"
#include "store/store.h"

#define MAX_TRIES 5u
/* Limit for LoadObject: more than StoreObject writes, and less than the gRPC message limit. */
#define LOADED_MAX (1000 * DC_KIB)

struct dc_object_lock dc_export_lock_of(const Decant__V1alpha1__HttpSource *to)
{
    if (!to->lock)
        return (struct dc_object_lock){0};
    /*
     * Clamp a missing date to 1, so that the lock is rejected as expired rather than ignored.
     */
    return (struct dc_object_lock){DC_MIN(DC_MAX(to->lock->until, (int64_t)1), DC_LAST_DATE_S),
                                   to->lock->compliance, to->lock->duration};
}

/* --- The methods --- */

static int store_object(struct dc_push_object *o, const void *request, void *reply,
                        struct dc_err *err)
{
    const Decant__V1alpha1__StoreObjectRequest *req = request;
    Decant__V1alpha1__StoreObjectResponse *to = reply;
    char digest[DC_DIGEST_TEXT];

    if (req->data.len == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "data: expected the content of the object");
    if ((req->create_only ? dc_push_new_text : dc_push_text)(o, req->data.data, req->data.len,
                                                             digest, err) != 0)
        return -1;
    return dc_msg_text(&to->digest, digest, err);
}

static int load_object(struct dc_push_object *o, const void *request, void *reply,
                       struct dc_err *err)
{
    Decant__V1alpha1__LoadObjectResponse *to = reply;
    dc_autobuf struct dc_buf data = DC_BUF(DC_MIB);

    (void)request;
    if (dc_push_load(o, &data, err) != 0)
        return -1;
    if (data.len > LOADED_MAX)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the object is larger than 1,000 KiB, so it was not stored by an agent");
    to->data = (ProtobufCBinaryData){data.len, (uint8_t *)dc_steal(data.data)};
    return 0;
}

static int reserve_folder(struct dc_push_object *o, const void *request, void *reply,
                          struct dc_err *err)
{
    const Decant__V1alpha1__ReserveFolderRequest *req = request;
    Decant__V1alpha1__ReserveFolderResponse *to = reply;
    struct dc_reservation wanted = {.owner = req->owner,
                                    .owner_name = req->owner_name,
                                    .objects = (const char *const *)req->objects,
                                    .n_objects = req->n_objects,
                                    .absent = (const char *const *)req->absent,
                                    .n_absent = req->n_absent,
                                    .replaces = req->replaces};
    struct dc_prefix_owner found;

    if (req->record) {
        wanted.zone = req->record->zone;
        wanted.since = req->record->since;
        wanted.indications = req->record->indications;
        wanted.lineages = (const char *const *)req->record->lineages;
        wanted.n_lineages = req->record->n_lineages;
    }
    if (dc_push_reserve_prefix(o, &wanted, &found, err) != 0 ||
        dc_msg_text(&to->owner, found.owner, err) != 0 ||
        dc_msg_text(&to->owner_name, found.owner_name, err) != 0)
        return -1;
    return dc_msg_text(&to->obstacle, found.obstacle, err);
}

static int extend_locks(struct dc_push_object *o, const void *request, void *reply,
                        struct dc_err *err)
{
    const Decant__V1alpha1__ExtendLocksRequest *req = request;

    (void)reply;
    if (req->until <= 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "until: expected a time");
    o->lock.until_s = DC_MIN(req->until, DC_LAST_DATE_S);
    return dc_push_lock_backup(o, req->owner, err);
}

#define METHOD(name, object)                         \
    &decant__v1alpha1__##name##_request__descriptor, \
        &decant__v1alpha1__##name##_response__descriptor, object

static const struct method {
    const ProtobufCMessageDescriptor *request, *reply;
    const char *object; /* Name of the request field that specifies the object. */
    int (*serve)(struct dc_push_object *o, const void *request, void *reply,
                 struct dc_err *err);
} methods[] = {
    {METHOD(store_object, "to"), store_object},
    {METHOD(load_object, "from"), load_object},
    {METHOD(reserve_folder, "mark"), reserve_folder},
    {METHOD(extend_locks, "mark"), extend_locks},
    {METHOD(sync_backups, "mark"), dc_serve_sync_backups},
    {METHOD(find_backup, "mark"), dc_serve_find_backup},
};

/* Returns the request's index in `methods`, or DC_LEN(methods) if it is unknown. */
static uint8_t find_method(const ProtobufCMessage *request)
{
    uint8_t i = 0;

    while (i < DC_LEN(methods) && methods[i].request != request->descriptor)
        i++;
    return i;
}

const Decant__V1alpha1__Source *dc_objects_source(const ProtobufCMessage *request)
{
    const uint8_t i = find_method(request);

    if (i == DC_LEN(methods))
        return NULL;
    const unsigned at =
        protobuf_c_message_descriptor_get_field_by_name(request->descriptor, methods[i].object)
            ->offset;
    const Decant__V1alpha1__Source *const *field = (const void *)((const char *)request + at);
    return *field && (*field)->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_HTTP ? *field : NULL;
}

int dc_objects_serve(struct dc_store *store, const ProtobufCMessage *request,
                     ProtobufCMessage **ret, struct dc_err *err)
{
    const Decant__V1alpha1__Source *object = dc_objects_source(request);

    assert(object);
    const struct method *m = &methods[find_method(request)];
    struct dc_push_object o = {store, dc_export_lock_of(object->http)};
    *ret = dc_msg_new(m->reply);
    return *ret ? m->serve(&o, request, *ret, err) : dc_fail(err, DC_NO_MEMORY, 0, "an answer");
}

/* --- The task --- */

static void free_message(ProtobufCMessage **m)
{
    protobuf_c_message_free_unpacked(*m, NULL);
}

static int add_message(struct dc_buf *to, const ProtobufCMessage *m, struct dc_err *err)
{
    dc_autofree uint8_t *bytes = malloc(protobuf_c_message_get_packed_size(m) + 1);

    if (bytes && dc_buf_add(to, bytes, protobuf_c_message_pack(m, bytes)))
        return 0;
    return dc_fail(err, DC_NO_MEMORY, 0, "%s", m->descriptor->short_name);
}

static int run_call(const struct dc_task_call *call, struct dc_buf *output, struct dc_err *err)
{
    const uint8_t *input = call->input;
    const struct dc_store_access access = {.loop = call->loop,
                                           .spec = &call->server,
                                           .max_tries = MAX_TRIES,
                                           .stopped = call->stopped,
                                           .arg = call->arg};
    DC_AUTO(free_message) ProtobufCMessage *request = NULL, *reply = NULL;
    DC_AUTO(dc_store_close) struct dc_store *store = NULL;

    request = protobuf_c_message_unpack(methods[input[0]].request, NULL, call->input_len - 1,
                                        input + 1);
    if (!request)
        return dc_fail(err, DC_NO_MEMORY, 0, "request");
    if (dc_store_open(&access, &store, err) != 0 ||
        dc_objects_serve(store, request, &reply, err) != 0)
        return -1;
    return add_message(output, reply, err);
}

const struct dc_task dc_objects_task = {"objects", run_call};

int dc_objects_call(const struct dc_sandbox_options *options, struct dc_task_call call,
                    const ProtobufCMessage *request, ProtobufCMessage *reply,
                    struct dc_err *err)
{
    dc_autobuf struct dc_buf input = DC_BUF(DC_PACKED_MAX), output = {0};

    (void)dc_buf_add(&input, &(uint8_t){find_method(request)}, 1);
    if (add_message(&input, request, err) != 0)
        return -1;
    call.input = input.data;
    call.input_len = input.len;
    if (dc_task_run(options, &dc_objects_task, &call, &output, err) != 0)
        return -1;
    dc_autofree ProtobufCMessage *answer =
        protobuf_c_message_unpack(reply->descriptor, NULL, output.len, (uint8_t *)output.data);
    if (!answer)
        return dc_task_refuse_output(err);
    /* `reply` takes ownership of the members. */
    memcpy(reply, answer, reply->descriptor->sizeof_message);
    return 0;
}
