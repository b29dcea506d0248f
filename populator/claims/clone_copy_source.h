// SPDX-License-Identifier: Apache-2.0
/*
 * claims/clone_copy_source.h - the hidden claim from which is copied, where the source's own cannot be used.
 *
 *     restored   made by the source's driver from our snapshot: of a snapshot, or of a claim in use
 *     twin       for a pod, which sees claims of its own namespace alone: the source's volume has a
 *                second PersistentVolume then, by which nobody makes or deletes anything
 * Both are named after U, so that there is one at most. They have no finalizer and no other mark than
 * the labels that all our objects have.
 */
#pragma once
#include "base/json.h"
#include "claims/observe.h"
#include "decant/err.h"
#include "runtime/names.h"

/* "source-<uid>" */
const char *dc_copy_source_name(const char *uid, char ret[DC_SHARED_SNAPSHOT_NAME_SIZE]);
/* Whether a claim is one; then *ret is the UID of U. */
bool dc_copy_source_is_ours(const json_t *claim, const char *volumes_ns, const char **ret);

/* Whether a PersistentVolume that is copied was restored for that, and is nobody else's. */
bool dc_copy_source_is_temporary(const json_t *volume, const char *volumes_ns);

/* A class of the driver whose volumes go with their claims: own, or else the first by name. "": none. Borrowed. */
const char *dc_copy_source_class(const struct dc_caches *caches, const char *driver,
                                 const char *own);

struct dc_copy_source_spec {
    const char *volumes_ns, *uid;
    const char *snapshot; /* ours                                    */
    const char *origin;   /* UID of the claim or snapshot that it is of */
    const char *class;
    const char *provisioner; /* as of struct dc_hidden_claim_spec */
    const char *node;        /* from where it is to be reached; "": any */
    bool block;
    uint64_t bytes;
};
/* *ret is a new reference, here and below. DC_NO_MEMORY. */
int dc_copy_source_make(const struct dc_copy_source_spec *spec, json_t **ret,
                        struct dc_err *err);

/*
 * For which node it is to be made: the one asked for, or that of the snapshot. In a class that waits for a
 * consumer some node, as no pod uses the claim before it is bound. "": any. Borrowed.
 */
const char *dc_copy_source_node(const struct dc_caches *caches, const struct dc_observed *o,
                                const char *asked);

#define DC_SECOND_VOLUME_PREFIX "decant-"
/* "decant-source-<uid>": the twin's PersistentVolume. */
#define DC_SECOND_VOLUME_NAME_SIZE (DC_UID_SIZE + 16)
const char *dc_second_volume_name(const char *uid, char ret[DC_SECOND_VOLUME_NAME_SIZE]);
/* The PersistentVolume that it is the twin of; "": it is none. */
const char *dc_second_volume_of(const json_t *volume);

struct dc_second_volume_spec {
    const json_t *origin; /* the PersistentVolume */
    const char *volumes_ns;
    const char *claim;         /* its name; that of the twin is "decant-" and this */
    const char *label, *value; /* by which the twin is known as somebody's */
};
int dc_second_volume_make(const struct dc_second_volume_spec *spec, json_t **ret,
                          struct dc_err *err);
int dc_second_volume_make_claim(const struct dc_second_volume_spec *spec, json_t **ret,
                                struct dc_err *err);
