// SPDX-License-Identifier: Apache-2.0
/*
 * registry/manifest.h - interprets an image's index, manifest and config. Does no I/O.
 *
 * See the OCI image specification v1.1. Docker's "image manifest version 2, schema 2" has the
 * same fields.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "registry/reference.h"

/* --- Platforms, such as "linux/arm64" --- */

#define DC_PLATFORM 64

/* Writes this host's platform, using Go's architecture names as images do. */
void dc_get_host_platform(char ret[DC_PLATFORM]);
/*
 * Returns whether platform `have` satisfies `want`. The variant is compared only if `want` has
 * one.
 */
bool dc_platform_matches(const char *have, const char *want);

/* --- Documents --- */

/* The accepted manifest types, in order of preference. */
#define DC_OCI_ACCEPT                                             \
    "Accept: application/vnd.oci.image.index.v1+json, "           \
    "application/vnd.docker.distribution.manifest.list.v2+json, " \
    "application/vnd.oci.image.manifest.v1+json, "                \
    "application/vnd.docker.distribution.manifest.v2+json"

#define DC_OCI_LAYERS 512 /* Maximum number of layers. Container runtimes allow only 127. */

struct dc_oci_blob {
    char digest[DC_OCI_DIGEST];
    uint64_t bytes;          /* 0 if unknown. */
    char name[DC_DISK_NAME]; /* The disk or file name from an annotation, or "". */
};

struct dc_oci_manifest {
    struct dc_oci_blob config;  /* Its digest is "" if the manifest has no real image config. */
    struct dc_oci_blob *layers; /* Base layer first. */
    size_t n;
};

enum dc_oci_kind { DC_OCI_INDEX, DC_OCI_MANIFEST };

/*
 * Determines whether a document is an index or a manifest. Fails with DC_UNSUPPORTED for schema
 * 1 or anything else.
 */
int dc_oci_detect_document_kind(const json_t *document, enum dc_oci_kind *ret,
                                struct dc_err *err);

/*
 * The manifests in an index that match one platform. There is usually one, but podman's
 * machine-os has one per hypervisor.
 */
#define DC_OCI_CHOICES 16
struct dc_oci_choices {
    struct dc_oci_choice {
        char digest[DC_OCI_DIGEST];
        /* The manifest's disk name, or "". Set by dc_oci_choice_describe(). */
        char disk[DC_DISK_NAME];
    } item[DC_OCI_CHOICES];
    size_t n;
};

/*
 * Collects the manifests for a platform, skipping other variants and zstd duplicates of the
 * first match. If no manifest specifies a platform, all match. Fails with DC_NOT_FOUND, listing
 * the available platforms, if none matches.
 */
int dc_oci_choose_by_platform(const json_t *index, const char *platform,
                              struct dc_oci_choices *ret, struct dc_err *err);
/*
 * Sets choice->disk to the layer called `name` or, failing that, to the first layer that could
 * be a disk.
 */
void dc_oci_choice_describe(struct dc_oci_choice *choice, const struct dc_oci_manifest *m,
                            const char *name);
/*
 * Selects the only manifest that contains the disk `name`. Otherwise fails with DC_UNSUPPORTED
 * or DC_NOT_FOUND, listing the choices.
 */
int dc_oci_choose_by_disk_name(const struct dc_oci_choices *choices, const char *name,
                               size_t *ret, struct dc_err *err);
/*
 * Finds a tag in an image layout's index.json. An empty tag selects the only image. Fails with
 * DC_NOT_FOUND, listing the tags.
 */
int dc_oci_choose_tag(const json_t *index, const char *tag, struct dc_oci_blob *ret,
                      struct dc_err *err);
/* Parses a manifest. Free *ret with dc_oci_manifest_done(). */
int dc_oci_manifest_parse(const json_t *document, struct dc_oci_manifest *ret,
                          struct dc_err *err);
/*
 * Selects the layer called `name` in an OCI artifact. An empty name selects the only layer that
 * is not a checksum or similar file. Fails with DC_NOT_FOUND, or DC_UNSUPPORTED if the choice
 * is ambiguous, listing the layer names.
 */
int dc_oci_choose_disk(const struct dc_oci_manifest *m, const char *name, size_t *ret,
                       struct dc_err *err);
void dc_oci_manifest_done(struct dc_oci_manifest *m);
/*
 * Checks that an image could contain a disk for the platform ("" for any). Fails with
 * DC_UNSUPPORTED for a bootc image, and with DC_NOT_FOUND for another platform.
 */
int dc_oci_config_check(const json_t *config, const char *platform, struct dc_err *err);
/* Like dc_oci_config_check(), but checks only the platform. */
int dc_oci_platform_check(const json_t *config, const char *platform, struct dc_err *err);

/*
 * Derives PVC labels from the environment in an image's config, as CDI does. containerDisks
 * specify their KubeVirt instance type and preference this way:
 * INSTANCETYPE_KUBEVIRT_IO_DEFAULT_PREFERENCE becomes the label
 * instancetype.kubevirt.io/default-preference.
 *
 * Writes "KEY=VALUE\n" for each label, skipping any that are invalid or do not fit.
 */
void dc_oci_claim_labels(const json_t *config, char *ret, size_t cap);
