// SPDX-License-Identifier: Apache-2.0
/*
 * backup_manifests/volumes.h - pure functions that turn a backup's manifests into an Import per
 * volume.
 *
 * Restore tests (drills), `decant backups` and Imports with spec.backup all use this code, so a
 * drill tests the same path as a real recovery.
 */
#pragma once

#include "base/text/json.h"

/*
 * An annotation on objects in a backup's manifests. It holds, as JSON, original values that
 * could make kubectl apply fail on another cluster. For a PVC: storageClassName, storage and
 * dataSourceRef, plus its lineage and its snapshot's indications. For a StatefulSet: the
 * StorageClass of each volumeClaimTemplate, by name.
 */
#define DC_ANNOTATION_ORIGINAL "protection.decant.dev/original"

/*
 * Parses the DC_ANNOTATION_ORIGINAL annotation. Returns a new object, or NULL if it is absent
 * or invalid.
 */
json_t *dc_recovery_original(const json_t *document);

/*
 * Lists the volumes in a backup's manifests. *ret is a new, non-empty array of objects with:
 *   name           the volume's name
 *   object         its object in the bucket, relative to the backup's prefix
 *   version        the URL query that selects a locked object version, or ""
 *   import, claim  its Import and PVC manifests
 *
 * Fails with DC_CORRUPT. The error message never quotes the manifests.
 */
int dc_recovery_find_volumes(const json_t *documents, json_t **ret, struct dc_err *err);
/*
 * Validates the manifests' YAML text, and sets *ret to a new array of its Imports, PVCs,
 * workload and ControllerRevisions. Fails like dc_recovery_find_volumes().
 */
int dc_recovery_parse_manifests(const char *text, size_t len, json_t **ret, struct dc_err *err);
/* Calls dc_recovery_parse_manifests(), and then dc_recovery_find_volumes(). */
int dc_recovery_read_volumes(const char *text, size_t len, json_t **ret, struct dc_err *err);
/*
 * Sets *ret to a new array of the PVCs that had no volume when the backup was taken. `text` is
 * the verified manifests. Fails with DC_CORRUPT.
 */
int dc_recovery_read_unbound_pvcs(const char *text, json_t **ret, struct dc_err *err);

/*
 * Returns the lineage (ancestry record) for a volume restored from this backed-up PVC, as a new
 * JSON string.
 */
json_t *dc_recovery_lineage(const json_t *claim, const char *backup, const char *latest);

/*
 * Where to read a backup. The caller supplies these values, so that write access to the bucket
 * is not enough to choose the server, credentials or key.
 */
struct dc_recovery_place {
    /* Shaped like an Import's spec.s3. The URL is the common prefix of all backups. */
    const json_t *bucket;
    const char *key_secret;
    const char *backup;
    const char *version; /* The URL query that selects an object version, or "". */
    /* Used for backups from version 0.1.0, which did not record their compression. */
    const char *compression;
};

/*
 * Builds the Import spec for an entry from dc_recovery_find_volumes(). Returns NULL if a string
 * in `from` is not valid UTF-8.
 */
json_t *dc_recovery_import(const json_t *volume, const struct dc_recovery_place *from);

/*
 * Appends "/name" to the URL's path, keeping any "#region" suffix. Returns NULL if the result
 * is not valid UTF-8.
 */
json_t *dc_recovery_join_url(const char *prefix, const char *name);
