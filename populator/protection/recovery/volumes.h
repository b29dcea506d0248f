// SPDX-License-Identifier: Apache-2.0
/*
 * recovery/volumes.h - from the manifests of a backup to the Import of one volume. Pure.
 *
 * Drills, decant backups and Imports with spec.backup all go this way, so that a drill proves
 * what a recovery does.
 */
#pragma once

#include "base/text/json.h"

/*
 * On a document of the manifests, as JSON: what it had in the cluster of the backup, and what
 * would keep kubectl apply from working on another one. Of a claim, storageClassName, storage
 * and dataSourceRef, its lineage and its snapshot's indications; of a StatefulSet, the class of
 * each template by its name.
 */
#define DC_NOTE_ORIGINAL "protection.decant.dev/original"

/* That annotation, as a new object; NULL: it has none. */
json_t *dc_recovery_original(const json_t *document);

/*
 * *ret: a new array, not empty, of {"name", "object", "version", "import", "claim"}: the name of
 * a volume, its object in the folder, the query that names a locked version or "", and its two
 * documents. DC_CORRUPT; the message quotes nothing of them.
 */
int dc_recovery_find_volumes(const json_t *documents, json_t **ret, struct dc_err *err);
/* The same of their text, which is checked. */
int dc_recovery_read_volumes(const char *text, size_t len, json_t **ret, struct dc_err *err);

/* The lineage of a volume that is restored from this claim of a backup: a new string. */
json_t *dc_recovery_lineage(const json_t *claim, const char *backup, const char *latest);

/* Whoever writes the bucket chooses no server, login or key. */
struct dc_recovery_place {
    const json_t *bucket; /* as spec.s3 of an Import, with the url of all backups */
    const char *key_secret;
    const char *backup;
    const char *version;     /* a query for the object, or "" */
    const char *compression; /* version 0.1.0 left that for an Import to guess */
};

/* The spec of the Import of one of those volumes. NULL: out of memory. */
json_t *dc_recovery_import(const json_t *volume, const struct dc_recovery_place *from);

/* URL/NAME, before a region that may end the url. NULL: out of memory. */
json_t *dc_recovery_join_url(const char *url, const char *name);
