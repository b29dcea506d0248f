// SPDX-License-Identifier: Apache-2.0
/*
 * push/unfinished.h - finds, completes and gives up an upload in parts.
 *
 * The store is asked for all of it, so that any process on any machine can go on with what
 * another one has begun.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "push/folder.h"
#include "push/part_reader.h"
#include "store/object.h"

struct dc_unfinished {
    const struct dc_store_folder *folder;
    const char *name;
    struct dc_multipart upload;
    bool is_hopeless; /* no later push could find or complete it */
};

/*
 * The latest upload, if it is safe to go on with; else upload.id stays NULL. An upload that is
 * older than the object is aborted.
 */
int dc_unfinished_find(struct dc_unfinished *u, struct dc_err *err);

/* In place of the one that *u has, which is aborted. */
int dc_unfinished_begin(struct dc_unfinished *u, struct dc_err *err);

/* Whether the store has these bytes as that part: by SHA-256, or by an ETag that is its MD5. */
bool dc_unfinished_has_part(const struct dc_unfinished *u, const struct dc_part *part);

/* Makes the object of the first n parts. DC_CHANGED: the store shows another one even so. */
int dc_unfinished_complete(struct dc_unfinished *u, unsigned n, struct dc_object *ret,
                           struct dc_err *err);

/* If the store does it within seconds, and these credentials may ask for that. */
void dc_unfinished_abort(struct dc_unfinished *u);

/* The same with all uploads to a name. -1: the store does not answer. */
int dc_unfinished_abort_all(const struct dc_store_folder *f, const char *name,
                            struct dc_err *err);
