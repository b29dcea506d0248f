// SPDX-License-Identifier: Apache-2.0
/* store/object.h - what a store tells of objects, their locks, and uploads in parts. Pure. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "decant/err.h"
#include "net/call.h"

/* The query of a url that means the oldest version of its object. Stores do not know it. */
#define DC_VERSION_OLDEST "versionId=oldest"
#define DC_VERSION_SIZE   256 /* bytes of an ID as it stands in a query, with the NUL */

#define DC_PARTS_MAX 10000 /* "Amazon S3 multipart upload limits" in its user guide */

enum dc_object_kind {
    DC_OBJECT_DATA,
    DC_OBJECT_FOLDER, /* its name ends in '/' */
    DC_OBJECT_MARKER, /* a version without data, which hides the earlier ones */
};

/* What a store does not tell is 0 or "". */
struct dc_object {
    char *name; /* in a list: below the listed folder; of an upload, its ID */
    enum dc_object_kind kind;
    uint64_t size;
    int64_t modified_ms; /* since 1970, by the store's clock; of an upload, its start */
    char modified[40];   /* the same as the store wrote it, of which records keep hashes */
    char etag[DC_ETAG_SIZE];
    char version[DC_VERSION_SIZE]; /* escaped for a query */
    const char *algorithm;         /* of checksum; static. NULL: there is none */
    char checksum[64];             /* in base64 */
    bool is_transcoded;            /* the store's own clients unpack it from gzip */
    bool is_archived;              /* in a list: it has to be restored before it can be read */
};

/* Until when nobody can delete a version. A zeroed one is no lock. */
struct dc_object_lock {
    int64_t until_s;    /* since 1970 */
    bool compliance;    /* else governance, which a special permission overrides */
    int64_t duration_s; /* of one that is asked for: it must not last longer; 0: not known */
};

struct dc_stored_part {
    uint64_t bytes; /* 0: the store does not have it */
    char etag[100];
    uint8_t sha256[DC_SHA256_BYTES]; /* zeros: the store does not tell */
};

/* An object that is not there yet, and the parts that the store has of it. */
struct dc_multipart {
    char *id;                     /* NULL: none is begun */
    uint64_t part_bytes;          /* of each part but the last; set by the owner */
    struct dc_stored_part *parts; /* number 1 at 0 */
    unsigned n;                   /* the highest number that was set */
    bool has_sha256;              /* the store expects that checksum with each part */
};

const char *dc_object_lock_mode(const struct dc_object_lock *lock); /* "COMPLIANCE" */

/* Some stores quote an ETag in one answer, and not in another. */
bool dc_etag_is_same(const char *a, const char *b);

/* "md5:HEX", if the ETag has that form. It need not be the object's MD5 all the same. */
bool dc_etag_to_md5(const char *etag, char ret[DC_DIGEST_TEXT]);

/* number: from 1 on. digest: "sha256:HEX", or "". */
int dc_multipart_set_part(struct dc_multipart *u, uint64_t number, uint64_t bytes,
                          const char *etag, const char *digest, struct dc_err *err);

/* part_bytes stays. A zeroed one is allowed. */
void dc_multipart_done(struct dc_multipart *u);
