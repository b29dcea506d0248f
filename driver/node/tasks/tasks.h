// SPDX-License-Identifier: Apache-2.0
/* node/tasks/tasks.h - what the agent does with users' servers beside fills: confine/task.h. */
#pragma once
#include "proto/decant.pb-c.h"

#include "base/crypto/digest.h"
#include "confine/task.h"
#include "store/store.h"

/* For dc_confined_main(). */
extern const struct dc_task *const dc_agent_tasks[];

/* --- checksum_file.c: the checksum of an image, from a file beside it on its server --- */

extern const struct dc_task dc_checksum_file_task;

/* The file is in the image's folder, so the image's credentials reach no other host. */
struct dc_checksum_file {
    const struct dc_source_spec *image; /* with the addresses that are denied */
    const char *name;
    bool (*stopped)(void *arg);
    void *arg;
};

/*
 * Blocks. DC_BAD_INPUT: the image has no folder, or the name is a path. Else as a source fails.
 */
int dc_checksum_file_read(const struct dc_confine_options *options,
                          const struct dc_checksum_file *f, char ret[DC_DIGEST_TEXT],
                          struct dc_err *err);

/*
 * --- objects.c: StoreObject, ReserveFolder, RemoveBackup and the other calls about a bucket
 * ---
 */

extern const struct dc_task dc_objects_task;

/* The lock that a destination asks for. */
struct dc_object_lock dc_export_lock_of(const Decant__V1alpha1__HttpSource *to);

/* The object that such a request names. NULL: it names none, or is another request. */
const Decant__V1alpha1__Source *dc_objects_source(const ProtobufCMessage *request);

/*
 * Answers it in this process, with the store of that object. The caller frees *ret either way.
 */
int dc_objects_serve(struct dc_store *store, const ProtobufCMessage *request,
                     ProtobufCMessage **ret, struct dc_err *err);

/* Answers it in a child, into an empty reply. call: all is set but its input. */
int dc_objects_call(const struct dc_confine_options *options, struct dc_task_call call,
                    const ProtobufCMessage *request, ProtobufCMessage *reply,
                    struct dc_err *err);
