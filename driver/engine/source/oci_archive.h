// SPDX-License-Identifier: Apache-2.0
/*
 * source/oci_archive.h - reads a container image from a tar file (oci-archive), as written by
 * skopeo, podman and KubeVirt's VM export. Blobs are read in place, without unpacking.
 *
 * The archive contains index.json and blobs/ALGORITHM/HEX. See the OCI image specification
 * v1.1, "Image Layout".
 */
#pragma once
#include "base/text/json.h"
#include "registry/reference.h"
#include "source/source.h"

struct oci_archive;

/*
 * Opens the archive and indexes its blobs. Fails with DC_UNSUPPORTED if the file is not a
 * usable archive.
 */
int oci_archive_open(const char *path, struct oci_archive **ret, struct dc_err *err);
void oci_archive_close(struct oci_archive *a); /* Accepts NULL. */
/*
 * Reads, verifies and parses the JSON blob `digest`, or index.json if `digest` is "". Stores
 * the computed digest in `ret_digest`.
 */
int oci_archive_get(const struct oci_archive *a, const char *digest, json_t **ret,
                    char ret_digest[DC_OCI_DIGEST], struct dc_err *err);
/* Opens a blob as a source. The archive must outlive the source. */
int oci_archive_open_blob(const struct oci_archive *a, const char *digest,
                          struct dc_source **ret, struct dc_err *err);
