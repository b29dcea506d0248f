// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/ova.h - what an OVA says of its files: the descriptor (.ovf) names the disks, and the
 * manifest (.mf) has checksums. Source: DMTF DSP0243, 5.1, 7.1 and 9.1.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "wrapper/reader.h"
#include "wrapper/wrapper.h"
#include "xml/xml.h"

#define OVA_DISKS_MOST 64 /* two are enough to ask which one is wanted */

/* Begins as zero. Of several descriptors or manifests, the first counts. */
struct ova {
    bool has_descriptor; /* one has come, even if it could not be read */
    struct dc_xml descriptor;
    const char *disks[OVA_DISKS_MOST]; /* file names, of the descriptor */
    size_t n_disks;
    char *manifest; /* as plain text; NULL: none has come */

    char *bytes; /* of the file that is being read; NULL: none is */
    size_t size, have;
    bool reads_manifest;
};

bool ova_is_manifest(const char *path);

/* A file that is no disk, at whose content the reader stands. */
int ova_meet_file(struct ova *o, const struct dc_wrapped *file, struct dc_err *err);
/* Reads that file, if it is one of the two. Answers as reader_collect(). */
enum dc_pull ova_read(struct ova *o, struct wrapper_reader *r, struct dc_err *err);

bool ova_has_disk(const struct ova *o, const char *path);
/* Sets file->digest, once a manifest has come. */
void ova_find_digest(const struct ova *o, struct dc_wrapped *file);

void ova_done(struct ova *o);
