// SPDX-License-Identifier: Apache-2.0
/* store/object.h - metadata of objects, object locks and multipart uploads. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "decant/err.h"
#include "net/retrying_call.h"

/*
 * A URL query that selects an object's oldest version. Decant resolves it, because stores do
 * not support it.
 */
#define DC_VERSION_OLDEST "versionId=oldest"
#define DC_VERSION_SIZE   256 /* Buffer size for a percent-encoded version ID. */

#define DC_PARTS_MAX 10000 /* From "Amazon S3 multipart upload limits" in the S3 user guide. */

enum dc_object_kind {
    DC_OBJECT_DATA,
    DC_OBJECT_DIRECTORY,     /* A common prefix, whose name ends in '/'. */
    DC_OBJECT_DELETE_MARKER, /* A delete marker, which hides earlier versions. */
};

/* Object metadata. Fields that the store does not report are 0 or "". */
struct dc_object {
    char *name; /* Relative to the listed prefix. In a list of uploads, the upload ID. */
    enum dc_object_kind kind;
    uint64_t size;
    bool lacks_size;     /* The response had no Content-Length, so `size` is 0. */
    int64_t modified_ms; /* Unix time by the store's clock. For an upload, its start time. */
    /*
     * The modification time exactly as the store sent it, since stored records hash this
     * string.
     */
    char modified[40];
    char etag[DC_ETAG_SIZE];
    char version[DC_VERSION_SIZE]; /* Percent-encoded. */
    /* Static name of the checksum algorithm, or NULL if there is no checksum. */
    const char *algorithm;
    char checksum[64]; /* in base64 */
    /* The object has gzip content encoding, which the store's own clients decompress. */
    bool is_transcoded;
    /*
     * The object must be restored from an archive tier before it can be read. Only set in
     * listings.
     */
    bool is_archived;
};

/*
 * An Object Lock retention, which prevents deleting a version. A zeroed struct means no lock.
 */
struct dc_object_lock {
    int64_t until_s; /* Unix time. */
    /* Compliance mode. Otherwise governance mode, which a special permission can bypass. */
    bool compliance;
    int64_t duration_s; /* For a requested lock, the maximum duration, or 0 if unknown. */
};

struct dc_stored_part {
    uint64_t bytes; /* 0 if the store does not have this part. */
    char etag[100];
    uint8_t sha256[DC_SHA256_BYTES]; /* All zeros if the store does not report it. */
};

/* A multipart upload in progress, and the parts stored so far. */
struct dc_multipart {
    char *id;                     /* NULL until the upload has started. */
    uint64_t part_bytes;          /* Size of every part but the last. Set by the caller. */
    struct dc_stored_part *parts; /* Indexed by part number minus 1. */
    unsigned n;                   /* The highest part number recorded. */
    bool has_sha256;              /* The store expects a SHA-256 with each part. */
};

/* Returns "COMPLIANCE" or "GOVERNANCE". */
const char *dc_object_lock_mode(const struct dc_object_lock *lock);

/* Compares ETags, ignoring quotes, which some stores use inconsistently. */
bool dc_etag_is_same(const char *a, const char *b);

/*
 * Converts an ETag to "md5:HEX", or returns false if it has another form. Even an ETag of this
 * form may not be the object's MD5.
 */
bool dc_etag_to_md5(const char *etag, char ret[DC_DIGEST_TEXT]);

/* Records a stored part. `number` starts at 1, and `digest` is "sha256:HEX" or "". */
int dc_multipart_set_part(struct dc_multipart *u, uint64_t number, uint64_t bytes,
                          const char *etag, const char *digest, struct dc_err *err);

/*
 * Returns whether checksum is the composite checksum of the first n parts: the base64 SHA-256
 * of their checksums, which most stores follow with "-n".
 */
bool dc_multipart_has_checksum(const struct dc_multipart *u, unsigned n, const char *checksum);

/* Frees and resets the upload state, except for `part_bytes`. Accepts a zeroed struct. */
void dc_multipart_done(struct dc_multipart *u);
