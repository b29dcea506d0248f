// SPDX-License-Identifier: Apache-2.0
/*
 * registry/reference.h - parses image references: docker://HOST[:PORT]/NAME[:TAG|@DIGEST].
 *
 * Internal source URLs carry further options in a query:
 * "?platform=linux/arm64&tls=off&disk=root". User-supplied URLs cannot contain it, because not
 * everyone who may name an image is allowed to disable TLS.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/crypto/digest.h"
#include "decant/err.h"

#define DC_REGISTRY_SCHEME "docker://"
#define DC_DISK_NAME       128
#define DC_REFERENCE_TEXT  (264 + 256 + 140)
#define DC_OCI_DIGEST      136 /* Room for "sha512:", 128 hex digits and the NUL. */

struct dc_reference {
    char host[264]; /* The "HOST" or "HOST:PORT" to connect to. */
    char name[256]; /* The repository, including Docker Hub's implicit "library/". */
    char tag[129];  /* Empty if `digest` selects the image. */
    char digest[DC_OCI_DIGEST];
    char platform[64];       /* "OS/ARCHITECTURE[/VARIANT]", or "" for this host's platform. */
    char disk[DC_DISK_NAME]; /* The disk to select, or "" if the image has only one. */
    bool plain_http;
};

/* Parses a user-supplied reference, or fails with DC_BAD_INPUT. */
int dc_reference_parse(const char *text, struct dc_reference *ret, struct dc_err *err);
/* Parses the query options of a source URL into *ret. Returns the URL's length without them. */
size_t dc_reference_parse_options(const char *url, struct dc_reference *ret);
/* Like dc_reference_parse(), for a source URL that may have query options. */
int dc_reference_parse_source(const char *url, struct dc_reference *ret, struct dc_err *err);
/* Selects a disk within an image. Each field may be NULL or "" for the default. */
struct dc_image_choice {
    /*
     * "ARCHITECTURE" or "OS/ARCHITECTURE[/VARIANT]". Defaults to the platform of the host that
     * reads the image.
     */
    const char *platform;
    const char *disk; /* The disk's name. Optional if the image has only one. */
};
#define DC_REGISTRY_URL 1280
/* Validates a user-supplied reference, and appends the options to form a source URL. */
int dc_reference_source_url(const char *url, const struct dc_image_choice *choice,
                            bool plain_http, char ret[DC_REGISTRY_URL], struct dc_err *err);
/* Appends the options to a URL of any scheme, without validating the URL. */
int dc_reference_add_options(const char *url, const struct dc_image_choice *choice,
                             bool plain_http, char *ret, size_t cap, struct dc_err *err);
#define DC_OCI_ARCHIVE_SCHEME "oci-archive:"
/*
 * Parses oci-archive:PATH[:TAG]. PATH is the longest prefix that names an existing file, and
 * TAG may be NAME:TAG. Returns the malloc'ed path, and sets the tag, name and options in *ret.
 */
int dc_reference_parse_archive(const char *url, char **ret_path, struct dc_reference *ret,
                               struct dc_err *err);
/* Returns whether the image's registry is `host`, given as "HOST" or "HOST:PORT". */
bool dc_reference_has_host(const struct dc_reference *r, const char *host);

/*
 * Converts a valid docker:// URL to the name that container runtimes use. This is
 * "HOST/NAME@DIGEST" if `digest` is valid, otherwise the URL without its scheme.
 */
void dc_reference_runtime_name(const char *url, const char *digest,
                               char ret[DC_REFERENCE_TEXT]);

/*
 * Returns whether digest is "sha256:" or "sha512:" followed by the right number of lower-case
 * hex digits.
 */
bool dc_oci_digest_valid(const char *digest);
/*
 * Hashes data with the same algorithm as the digest `like`, or with SHA-256 if `like` is
 * invalid.
 */
int dc_oci_digest_of(const void *data, size_t len, const char *like, char ret[DC_DIGEST_TEXT],
                     struct dc_err *err);

/* Formats "HOST/NAME:TAG" or "HOST/NAME@DIGEST" for messages. Returns ret. */
const char *dc_reference_text(const struct dc_reference *r, char ret[DC_REFERENCE_TEXT]);
