// SPDX-License-Identifier: Apache-2.0
/* source/oci_archive.c - locates and reads an image's blobs in a tar file. */
#include "source/oci_archive.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "decode/decode.h"
#include "decode/tar_reader.h"
#include "format/format.h"

#define DOCUMENT_MAX DC_MIB /* The same limit as for JSON from a registry. */
/* An image can have 512 layers, and an archive can hold several images. */
enum { BLOBS_MAX = 4096 };

struct oci_archive {
    int fd;
    size_t n;
    struct archive_blob {
        char digest[DC_OCI_DIGEST]; /* "" for index.json. */
        uint64_t off, len;
    } blob[BLOBS_MAX];
};

/* --- Indexing the archive --- */

/*
 * Converts "./blobs/sha256/HEX" to "sha256:HEX", and "index.json" to "". Returns false for
 * other paths.
 */
static bool path_to_digest(const char *path, char ret[DC_OCI_DIGEST])
{
    static const char blobs[] = "blobs/";

    path += strncmp(path, "./", 2) == 0 ? 2 : 0;
    ret[0] = '\0';
    if (strcmp(path, "index.json") == 0)
        return true;
    if (strncmp(path, blobs, strlen(blobs)) != 0)
        return false;
    (void)snprintf(ret, DC_OCI_DIGEST, "%s", path + strlen(blobs));
    char *slash = strchr(ret, '/');
    if (slash)
        *slash = ':';
    return dc_oci_digest_valid(ret);
}

static int read_at(const struct oci_archive *a, uint64_t off, void *to, size_t cap, size_t *ret,
                   struct dc_err *err)
{
    *ret = dc_file_read_at(a->fd, to, cap, off);
    if (*ret < cap && errno != 0)
        return dc_fail(err, DC_REMOTE, errno, "read the image's archive at byte %" PRIu64, off);
    return 0;
}

static int add_blob(struct oci_archive *a, const struct dc_tar *t, uint64_t off,
                    struct dc_err *err)
{
    char digest[DC_OCI_DIGEST];

    if (t->type != DC_TAR_FILE || !path_to_digest(t->path, digest))
        return 0;
    if (a->n == BLOBS_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the archive has more than %d blobs", BLOBS_MAX);
    a->blob[a->n] = (struct archive_blob){.off = off, .len = t->left};
    memcpy(a->blob[a->n++].digest, digest, sizeof digest);
    return 0;
}

/* Indexes the blobs by reading only the tar headers. */
static int list_blobs(struct oci_archive *a, struct dc_err *err)
{
    struct dc_tar t = {0};
    char block[DC_TAR_BLOCK];
    size_t len = 0, used = 0;
    uint64_t off = 0;
    int rc = 0;

    for (bool entry = false; rc == 0; off += used) {
        /* Skip file content only. The tar reader needs the content of extended headers. */
        if (entry) {
            off += t.left;
            t.left = 0;
            entry = false;
        }
        rc = read_at(a, off, block, sizeof block, &len, err);
        if (rc != 0 || len == 0)
            break;
        enum dc_tar_event is = dc_tar_read(&t, block, len, &used, err);
        entry = is == DC_TAR_ENTRY;
        if (is == DC_TAR_FAIL || (entry && add_blob(a, &t, off + used, err) != 0))
            rc = -1;
    }
    dc_tar_done(&t);
    return rc;
}

/* Rejects a compressed archive, because blobs are read by offset. */
static int reject_compressed(const struct oci_archive *a, struct dc_err *err)
{
    struct dc_source_info is = {0};
    char head[DC_MAGIC_BYTES];
    size_t len = 0;

    if (read_at(a, 0, head, sizeof head, &len, err) != 0)
        return -1;
    dc_format_recognise(head, len, &is);
    return dc_decode_find(is.format)
               ? dc_fail(err, DC_UNSUPPORTED, 0,
                         "the archive is compressed with %s; unpack it first", is.format)
               : 0;
}

int oci_archive_open(const char *path, struct oci_archive **ret, struct dc_err *err)
{
    struct oci_archive *a = calloc(1, sizeof *a);

    if (!a)
        return dc_fail(err, DC_NO_MEMORY, 0, "archive of an image");
    a->fd = dc_broker_open_source(path, 0);
    if (a->fd < 0)
        (void)dc_fail(err, errno == ENOENT ? DC_NOT_FOUND : DC_DENIED, errno, "open %s", path);
    else if (reject_compressed(a, err) != 0 || list_blobs(a, err) != 0)
        (void)dc_wrap(err, "%s", path);
    if (err->kind == DC_OK) {
        *ret = a;
        return 0;
    }
    oci_archive_close(a);
    return -1;
}

void oci_archive_close(struct oci_archive *a)
{
    if (a && a->fd >= 0)
        (void)close(a->fd);
    free(a);
}

static const struct archive_blob *find_blob(const struct oci_archive *a, const char *digest,
                                            struct dc_err *err)
{
    for (size_t i = 0; i < a->n; i++) {
        if (strcmp(a->blob[i].digest, digest) == 0)
            return &a->blob[i];
    }
    if (!digest[0])
        (void)dc_fail(err, DC_UNSUPPORTED, 0,
                      "the archive has no index.json; expected an OCI image, as written by "
                      "\"skopeo copy ... oci-archive:FILE\"");
    else
        (void)dc_fail(err, DC_CORRUPT, 0, "the archive lacks the blob %s of its image", digest);
    return NULL;
}

/* --- JSON documents --- */

static int check_digest(const char *wanted, const void *data, size_t len,
                        char ret[DC_OCI_DIGEST], struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if (dc_oci_digest_of(data, len, wanted, digest, err) != 0)
        return -1;
    if (wanted[0] && strcmp(digest, wanted) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "a blob of the image has the digest %s, expected %s",
                       digest, wanted);
    (void)snprintf(ret, DC_OCI_DIGEST, "%.135s", digest);
    return 0;
}

int oci_archive_get(const struct oci_archive *a, const char *digest, json_t **ret,
                    char ret_digest[DC_OCI_DIGEST], struct dc_err *err)
{
    const struct archive_blob *b = find_blob(a, digest, err);
    size_t have = 0;

    if (!b)
        return -1;
    if (b->len > DOCUMENT_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "a manifest or configuration of the image is larger than 1 MiB");
    dc_autofree char *text = malloc((size_t)b->len + 1);
    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "document of an image");
    if (read_at(a, b->off, text, (size_t)b->len, &have, err) != 0 ||
        check_digest(digest, text, have, ret_digest, err) != 0)
        return -1;
    return dc_json_parse(text, have, ret, err);
}

/* --- Blobs --- */

struct source_blob {
    struct dc_source src;
    const struct oci_archive *archive;
    uint64_t off; /* Offset of the blob in the archive. */
};

static enum dc_pull blob_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_blob *s = (struct source_blob *)st;
    uint64_t left = s->src.info.served_bytes - s->src.pulled;
    size_t n = 0;

    if (left == 0)
        return DC_PULL_END;
    if (read_at(s->archive, s->off + s->src.pulled, span->buf,
                (size_t)DC_MIN(left, (uint64_t)span->cap), &n, err) != 0)
        return DC_PULL_FAIL;
    if (n == 0) {
        (void)dc_fail(err, DC_CORRUPT, 0,
                      "the archive is truncated: %" PRIu64 " bytes are missing", left);
        return DC_PULL_FAIL;
    }
    span->kind = DC_SPAN_DATA;
    span->off = s->src.pulled;
    span->len = n;
    s->src.pulled += n;
    return DC_PULL_SPAN;
}

static void blob_close(struct dc_stage *st)
{
    free(st);
}

static const struct dc_stage_ops blob_ops = {
    .name = "archive",
    .pull = blob_pull,
    .close = blob_close,
};

int oci_archive_open_blob(const struct oci_archive *a, const char *digest,
                          struct dc_source **ret, struct dc_err *err)
{
    const struct archive_blob *b = find_blob(a, digest, err);

    if (!b)
        return -1;
    struct source_blob *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "layer of an image");
    *s = (struct source_blob){.src.st.ops = &blob_ops,
                              .src.has_info = true,
                              .src.info.served_bytes = b->len,
                              .archive = a,
                              .off = b->off};
    *ret = &s->src;
    return 0;
}
