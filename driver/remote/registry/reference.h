// SPDX-License-Identifier: Apache-2.0
/*
 * registry/reference.h - which image of which registry: docker://HOST[:PORT]/NAME[:TAG|@DIGEST].
 *
 * What a source carries beside that stands behind a '?' in its url: "?platform=linux/arm64&tls=off&disk=root". People
 * cannot write it there: whether TLS may be left out is not for everyone who may name an image.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/crypto/digest.h"
#include "decant/err.h"

#define DC_REGISTRY_SCHEME "docker://"
#define DC_DISK_NAME       128
#define DC_REFERENCE_TEXT  (264 + 256 + 140)
#define DC_OCI_DIGEST      136 /* "sha512:", 128 digits and the NUL */

struct dc_reference {
    char host[264]; /* "HOST" or "HOST:PORT", as it is asked             */
    char name[256]; /* of the repository, with the path that Docker Hub adds */
    char tag[129];  /* "": digest names the image                         */
    char digest[DC_OCI_DIGEST];
    char platform[64];       /* "OS/ARCHITECTURE[/VARIANT]"; "": this machine's  */
    char disk[DC_DISK_NAME]; /* of several, by its name; "": there is one */
    bool plain_http;
};

/* What people write. DC_BAD_INPUT says which part is wrong. */
int dc_reference_parse(const char *text, struct dc_reference *ret, struct dc_err *err);
/* What stands behind the '?' of a source's url; how long it is before that. */
size_t dc_reference_take_options(const char *url, struct dc_reference *ret);
/* The same of a source's url. */
int dc_reference_parse_source(const char *url, struct dc_reference *ret, struct dc_err *err);
/* All may be NULL, and "" is the same. */
struct dc_image_choice {
    const char
        *platform;    /* "ARCHITECTURE" or "OS/ARCHITECTURE[/VARIANT]"; NULL: this machine's,
                             where it is read                                              */
    const char *disk; /* its name in the image; NULL: there is one                     */
};
#define DC_REGISTRY_URL 1280
/* The url of a source from what people write. */
int dc_reference_source_url(const char *url, const struct dc_image_choice *choice,
                            bool plain_http, char ret[DC_REGISTRY_URL], struct dc_err *err);
/* The same of a url that is known to be right, whatever it names. */
int dc_reference_add_options(const char *url, const struct dc_image_choice *choice,
                             bool plain_http, char *ret, size_t cap, struct dc_err *err);
#define DC_OCI_ARCHIVE_SCHEME "oci-archive:"
/*
 * The file of oci-archive:PATH[:TAG], from malloc; PATH is the longest start that names a file, and TAG may be
 * NAME:TAG. Sets tag, name and the options of *ret.
 */
int dc_reference_parse_archive(const char *url, char **ret_path, struct dc_reference *ret,
                               struct dc_err *err);
/* "HOST" or "HOST:PORT": is it that of the image? */
bool dc_reference_is_at(const struct dc_reference *r, const char *host);

/*
 * What container runtimes call the image of a url that is known to be right: "HOST/NAME:TAG" as it stands
 * there; with a digest "HOST/NAME@DIGEST". digest: anything else counts as none.
 */
void dc_reference_runtime_name(const char *url, const char *digest,
                               char ret[DC_REFERENCE_TEXT]);

/* "sha256:" or "sha512:" and as many lower-case digits as that has. */
bool dc_oci_digest_valid(const char *digest);
/* The digest of data, by the algorithm of like; where that is no digest, by SHA-256. */
int dc_oci_digest_of(const void *data, size_t len, const char *like, char ret[DC_DIGEST_TEXT],
                     struct dc_err *err);

/* "HOST/NAME:TAG" or "HOST/NAME@DIGEST", for people. */
const char *dc_reference_text(const struct dc_reference *r, char ret[DC_REFERENCE_TEXT]);
