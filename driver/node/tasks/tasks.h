// SPDX-License-Identifier: Apache-2.0
/*
 * node/tasks/tasks.h - sandboxed tasks, other than fills, that contact users' servers. See
 * sandbox/task.h.
 */
#pragma once
#include "proto/decant.pb-c.h"

#include "base/crypto/digest.h"
#include "sandbox/task.h"
#include "store/store.h"

/* The NULL-terminated task list to pass to dc_sandboxed_main(). */
extern const struct dc_task *const dc_agent_tasks[];

/* --- checksum_file.c: the checksum of an image, from a file on the image's server --- */

extern const struct dc_task dc_checksum_file_task;

/*
 * A checksum file such as SHA256SUMS. `name` is resolved against the image's URL, and must stay
 * on the same server so that the image's credentials go to no other host.
 */
struct dc_checksum_file {
    const struct dc_source_spec *image;
    const char *name;
    bool (*stopped)(void *arg);
    void *arg;
};

/*
 * Downloads the checksum file and returns the image's checksum. Blocks. Fails with DC_BAD_INPUT
 * if the image is not on a web server or in a bucket, or if `name` is not a file on the same
 * server. Can also fail with a download error, or like dc_checksum_list_find().
 */
int dc_checksum_file_read(const struct dc_sandbox_options *options,
                          const struct dc_checksum_file *f, char ret[DC_DIGEST_TEXT],
                          struct dc_err *err);

/* --- bucket_objects.c: StoreObject, ReserveFolder, SyncBackups and other bucket RPCs --- */

extern const struct dc_task dc_objects_task;

/* Returns the S3 Object Lock settings of a destination. */
struct dc_object_lock dc_export_lock_of(const Decant__V1alpha1__HttpSource *to);

/*
 * Returns the object that a bucket request refers to, or NULL if it has none or is of another
 * type.
 */
const Decant__V1alpha1__Source *dc_objects_source(const ProtobufCMessage *request);

/*
 * Handles the request in this process, using `store`. The caller frees `*ret`, even on failure.
 */
int dc_objects_serve(struct dc_store *store, const ProtobufCMessage *request,
                     ProtobufCMessage **ret, struct dc_err *err);

/*
 * Handles the request in a sandboxed child and fills in the empty `reply`. Set every field of
 * `call` except its input.
 */
int dc_objects_call(const struct dc_sandbox_options *options, struct dc_task_call call,
                    const ProtobufCMessage *request, ProtobufCMessage *reply,
                    struct dc_err *err);
