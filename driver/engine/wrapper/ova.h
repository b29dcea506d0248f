// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/ova.h - an OVA's metadata. The descriptor (.ovf) lists the disks, and the manifest
 * (.mf) has their checksums. See DMTF DSP0243, sections 5.1, 7.1 and 9.1.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "wrapper/archive_reader.h"
#include "wrapper/disk_in_archive.h"
#include "xml/xml.h"

#define OVA_DISKS_MAX 64 /* Further disks are ignored. Two already force the user to choose. */

/* Initialize to zero. Only the first descriptor and the first manifest are used. */
struct ova {
    bool has_descriptor; /* A descriptor was seen, even if it could not be parsed. */
    struct dc_xml descriptor;
    const char *disks[OVA_DISKS_MAX]; /* Disk file names, pointing into `descriptor`. */
    size_t n_disks;
    char *manifest; /* The manifest's text, or NULL. */

    char *bytes; /* Buffer for the metadata file being read, or NULL. */
    size_t size, have;
    bool reads_manifest;
};

bool ova_is_manifest(const char *path);

/*
 * Prepares to read `file` if it is the descriptor or manifest. Call for each non-disk file,
 * with the reader at its content.
 */
int ova_begin_metadata_file(struct ova *o, const struct dc_archive_member *file,
                            struct dc_err *err);
/*
 * Reads the file selected by ova_begin_metadata_file(), if any. Returns the same statuses as
 * reader_collect().
 */
enum dc_pull ova_read(struct ova *o, struct wrapper_reader *r, struct dc_err *err);

bool ova_has_disk(const struct ova *o, const char *path);
/* Sets `file->digest` from the manifest, if one has been read. */
void ova_find_digest(const struct ova *o, struct dc_archive_member *file);

void ova_done(struct ova *o);
