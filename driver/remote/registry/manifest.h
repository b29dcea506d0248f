// SPDX-License-Identifier: Apache-2.0
/*
 * registry/manifest.h - what the JSON documents of an image say. Pure.
 *
 * OCI image specification v1.1: index, manifest, config; Docker's "image manifest version 2, schema 2",
 * which has the same fields.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "registry/reference.h"

/* --- "linux/arm64": for which machines an image is --- */

#define DC_PLATFORM 64

/* Of this machine, in the words of Go, which images use. */
void dc_platform_own(char ret[DC_PLATFORM]);
/* Is an image for `have` what is wanted? A variant counts where it is asked for. */
bool dc_platform_matches(const char *have, const char *want);

/* --- Documents --- */

/* What a registry is asked for, best first. */
#define DC_OCI_ACCEPT                                             \
    "Accept: application/vnd.oci.image.index.v1+json, "           \
    "application/vnd.docker.distribution.manifest.list.v2+json, " \
    "application/vnd.oci.image.manifest.v1+json, "                \
    "application/vnd.docker.distribution.manifest.v2+json"

#define DC_OCI_LAYERS 512 /* container runtimes take 127 */

struct dc_oci_blob {
    char digest[DC_OCI_DIGEST];
    uint64_t bytes;          /* 0: not told */
    char name[DC_DISK_NAME]; /* by an annotation: of a disk, or of a file; "": none */
};

struct dc_oci_manifest {
    struct dc_oci_blob config;  /* digest "": it has none that says anything */
    struct dc_oci_blob *layers; /* from the lowest up */
    size_t n;
};

enum dc_oci_kind { DC_OCI_INDEX, DC_OCI_MANIFEST };

/* What document this is. DC_UNSUPPORTED: schema 1, or no image. */
int dc_oci_recognise(const json_t *document, enum dc_oci_kind *ret, struct dc_err *err);

/* The manifests of an index that are for one platform. Usually there is one; podman's machine-os has one for each hypervisor. */
#define DC_OCI_CHOICES 16
struct dc_oci_choices {
    struct dc_oci_choice {
        char digest[DC_OCI_DIGEST];
        char disk
            [DC_DISK_NAME]; /* after dc_oci_choice_describe(): its disk; "": it names none */
    } item[DC_OCI_CHOICES];
    size_t n;
};

/*
 * At least one, without those for another variant or with the same layers in zstd. DC_NOT_FOUND lists the platforms that
 * there are. Where no image names a platform, all count.
 */
int dc_oci_choose(const json_t *index, const char *platform, struct dc_oci_choices *ret,
                  struct dc_err *err);
/* From its manifest: the layer with that name, or else the first one that may be a disk. */
void dc_oci_choice_describe(struct dc_oci_choice *choice, const struct dc_oci_manifest *m,
                            const char *name);
/* Of several, the only one that has the disk with this name. DC_UNSUPPORTED and DC_NOT_FOUND list them. */
int dc_oci_choose_among(const struct dc_oci_choices *choices, const char *name, size_t *ret,
                        struct dc_err *err);
/*
 * Of an image layout's index.json, the image with that tag; "": it has one. DC_NOT_FOUND lists the tags.
 */
int dc_oci_choose_tag(const json_t *index, const char *tag, struct dc_oci_blob *ret,
                      struct dc_err *err);
/* *ret ends in dc_oci_manifest_done(). */
int dc_oci_manifest_parse(const json_t *document, struct dc_oci_manifest *ret,
                          struct dc_err *err);
/*
 * Of an artifact, the layer that is the disk; name "": it has one, beside checksums and the like. DC_NOT_FOUND, or DC_UNSUPPORTED when there
 * are several, lists their names.
 */
int dc_oci_choose_disk(const struct dc_oci_manifest *m, const char *name, size_t *ret,
                       struct dc_err *err);
void dc_oci_manifest_done(struct dc_oci_manifest *m);
/*
 * May the image of this config be one with a disk, for that platform ("": any)? DC_UNSUPPORTED names what
 * it is instead, DC_NOT_FOUND the platform that it has.
 */
int dc_oci_config_check(const json_t *config, const char *platform, struct dc_err *err);
/* Its platform alone. */
int dc_oci_platform_check(const json_t *config, const char *platform, struct dc_err *err);

/*
 * What an image with a disk says of the machines for it, as labels of a claim. Pure.
 *
 * containerDisks name KubeVirt's instance type and preference in their environment, as CDI reads them:
 * INSTANCETYPE_KUBEVIRT_IO_DEFAULT_PREFERENCE=fedora is instancetype.kubevirt.io/default-preference.
 */

/* Of an image's config: "KEY=VALUE\n" for each, without those that Kubernetes would refuse, or that find no room. */
void dc_oci_claim_labels(const json_t *config, char *ret, size_t cap);
