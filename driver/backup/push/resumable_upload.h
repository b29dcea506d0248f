// SPDX-License-Identifier: Apache-2.0
/*
 * push/resumable_upload.h - finds, resumes, completes and aborts multipart uploads.
 *
 * All state comes from the store, so any process on any host can resume another's upload.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "push/part_reader.h"
#include "push/store_prefix.h"
#include "store/object.h"

struct dc_resumable_upload {
    const struct dc_store_prefix *prefix;
    const char *name;
    struct dc_multipart upload;
    bool cannot_resume; /* No later push could find or complete this upload. */
};

/*
 * Finds the latest upload, if it is safe to resume. Otherwise upload.id stays NULL. An upload
 * that predates the existing object, or has another part size, is aborted.
 */
int dc_resumable_upload_find(struct dc_resumable_upload *u, struct dc_err *err);

/* Starts a new upload, aborting the current one if there is any. */
int dc_resumable_upload_begin(struct dc_resumable_upload *u, struct dc_err *err);

/* Returns whether the store already has this part, by comparing the SHA-256 or an MD5 ETag. */
bool dc_resumable_upload_has_part(const struct dc_resumable_upload *u,
                                  const struct dc_part *part);

/*
 * Completes the upload from its first n parts. Fails with DC_CHANGED if the store then shows a
 * different object.
 */
int dc_resumable_upload_complete(struct dc_resumable_upload *u, unsigned n,
                                 struct dc_object *ret, struct dc_err *err);

/* Returns whether the store rejected a part, or the list of parts, as invalid or too large. */
bool dc_upload_is_refused(const struct dc_err *err);

/*
 * Clears the error and returns 0 if the store merely refused a request. Outages, cancellation
 * and lack of memory remain errors.
 */
int dc_upload_ignore_refusal(struct dc_err *err);

/* Aborts the upload on a best-effort basis, giving up after a few seconds. */
void dc_resumable_upload_abort(struct dc_resumable_upload *u);

/* Aborts all uploads for a name. Ignores refusals, but fails if the store is unreachable. */
int dc_resumable_upload_abort_all(const struct dc_store_prefix *f, const char *name,
                                  struct dc_err *err);
