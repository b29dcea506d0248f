// SPDX-License-Identifier: Apache-2.0
/*
 * source/oci_archive.h - a container image in a tar file, as skopeo and podman write them (oci-archive) and as
 * KubeVirt exports machines. Nothing is unpacked: the parts are read where they are in the file.
 *
 * OCI image specification v1.1, "Image Layout": index.json, and blobs/ALGORITHM/HEX.
 */
#pragma once
#include "base/text/json.h"
#include "registry/reference.h"
#include "source/source.h"

struct oci_archive;

/* Lists what is in the file. DC_UNSUPPORTED: this is no such archive. */
int oci_archive_open(const char *path, struct oci_archive **ret, struct dc_err *err);
void oci_archive_close(struct oci_archive *a); /* NULL is allowed */
/*
 * A document: index.json for "", else the blob of that digest, which is checked. ret_digest: of its bytes.
 */
int oci_archive_get(const struct oci_archive *a, const char *digest, json_t **ret,
                    char ret_digest[DC_OCI_DIGEST], struct dc_err *err);
/* A blob as a source; a outlives it. */
int oci_archive_open_blob(const struct oci_archive *a, const char *digest,
                          struct dc_source **ret, struct dc_err *err);
