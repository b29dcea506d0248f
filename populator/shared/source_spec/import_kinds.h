// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/import_kinds.h - the types of source in an Import's spec, and their
 * capabilities.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "bucket/object_url.h"

enum dc_import_trait {
    DC_IMPORT_DISK = 1 << 0, /* Can provide a disk image. */
    DC_IMPORT_FILE = 1 << 1, /* Can provide any single file, such as an archive or a backup. */
    DC_IMPORT_FILE_TREE = 1 << 2, /* Can provide a tree of files. */
    DC_IMPORT_WEB = 1 << 3,       /* Uses HTTP, so proxy settings apply. */
    DC_IMPORT_HEADERS = 1 << 4,   /* Accepts extra HTTP headers. */
    DC_IMPORT_BUCKET = 1 << 5,
    DC_IMPORT_IMAGE = 1 << 6, /* Is a container image in a registry. */
    DC_IMPORT_ZEROS = 1 << 7,
    /* Selects one of the backups at its URL (see backup_source.h). */
    DC_IMPORT_SELECTS_BACKUP = 1 << 8,
};

struct dc_import_kind {
    const char *member, *field; /* The key and its full path, such as "s3" and "spec.s3". */
    unsigned traits;
    enum dc_bucket_store store; /* The type of object store, with DC_IMPORT_BUCKET. */
    /* The allowed URL schemes. Unused for buckets and container images. */
    const char *schemes[2];
};

#define DC_IMPORT_MEMBERS "http, s3, gcs, registry, nbd, blank, huggingFace, backup"

/*
 * Returns the type of an Import's source, or NULL unless the spec has exactly one known type.
 */
const struct dc_import_kind *dc_import_kind(const json_t *spec);

/* Returns whether the Import's type of source has any of these traits. */
bool dc_import_has_trait(const json_t *spec, unsigned traits);

/*
 * Returns the object that describes the source, such as spec.s3, or NULL if the type is
 * unknown.
 */
const json_t *dc_import_source(const json_t *spec);

/*
 * Returns whether the Import, or an entry in spec.folders, reads a tree of files from anything
 * but a registry.
 */
bool dc_import_has_listing(const json_t *spec);
/*
 * Returns whether the Import, or an entry in spec.folders, reads a tree of files from a
 * registry.
 */
bool dc_import_has_layers(const json_t *spec);
/*
 * Whether counting the Import's files may take a full download: of an image's layers, or of a
 * file whose web server reports no size.
 */
bool dc_import_may_download_to_count(const json_t *spec);
/* Whether the Import may have files in OCI layers that are not world-readable. */
bool dc_import_keeps_image_modes(const json_t *spec);
