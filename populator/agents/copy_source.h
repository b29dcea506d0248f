// SPDX-License-Identifier: Apache-2.0
/*
 * agents/copy_source.h - the hidden claim from which data is copied, where the source's own claim cannot be used.
 *
 *     temporary source volume  made by the source's driver from our snapshot: of a snapshot, or of a claim in use
 *     second PersistentVolume  for a pod, which only sees claims of its own namespace: the source's volume under
 *                              a second name, by which nothing is created or deleted
 *
 * Both are named after the user's claim, so that there is one at most. They have no finalizer, and no other mark than
 * the labels that all our objects have.
 */
#pragma once
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "runtime/frame/view.h"
#include "runtime/names.h"

/* "source-<uid>" */
const char *dc_copy_source_name(const char *uid, char ret[DC_SHARED_SNAPSHOT_NAME_SIZE]);
/* Whether a claim is one; then *ret is the UID of the claim. */
bool dc_copy_source_is_ours(const json_t *claim, const char *volumes_ns, const char **ret);

/* Whether a PersistentVolume that is copied was restored for that, and may be written. */
bool dc_copy_source_is_temporary(const json_t *volume, const char *volumes_ns);

struct dc_copy_source_spec {
    const char *volumes_ns, *uid;
    const char *snapshot; /* ours */
    const char *origin;   /* UID of the claim or snapshot that it is of */
    const char *class;
    const char *provisioner; /* as of struct dc_hidden_claim_spec */
    const char *node;        /* from where it is to be reached; "": any */
    bool read_only;          /* it is a view of the snapshot */
    bool block;
    uint64_t bytes;
};
/* *ret is a new reference, here and below. DC_NO_MEMORY. */
int dc_copy_source_make(const struct dc_copy_source_spec *spec, json_t **ret,
                        struct dc_err *err);

#define DC_SECOND_VOLUME_PREFIX "decant-"
/* "decant-source-<uid>": the second PersistentVolume. */
#define DC_SECOND_VOLUME_NAME_SIZE (DC_UID_SIZE + 16)
const char *dc_second_volume_name(const char *uid, char ret[DC_SECOND_VOLUME_NAME_SIZE]);
/* The PersistentVolume that it is a second one of; "": it is none. */
const char *dc_second_volume_of(const json_t *volume);

struct dc_second_volume_spec {
    const json_t *origin; /* the PersistentVolume */
    const char *volumes_ns;
    const char *claim;         /* its name; that of the volume is "decant-" and this */
    const char *label, *value; /* by which the volume is known as somebody's */
};
int dc_second_volume_make(const struct dc_second_volume_spec *spec, json_t **ret,
                          struct dc_err *err);
int dc_second_volume_make_claim(const struct dc_second_volume_spec *spec, json_t **ret,
                                struct dc_err *err);
