// SPDX-License-Identifier: Apache-2.0
/* push/read_back.c - see read_back.h. After a broken connection, a piece goes on where it was. */
#include "push/read_back.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"

/* Each has its own tries, so that a large object may meet many broken connections. */
#define PIECE (256 * DC_MIB)

struct reading {
    struct dc_bucket_call call;
    const struct dc_read_back *what;
    struct dc_digest *digest;
    uint64_t at, end; /* of the piece */
    char range[64];
    struct dc_err err;
};

static void set_range(struct reading *r)
{
    (void)snprintf(r->range, sizeof r->range, "Range: bytes=%" PRIu64 "-%" PRIu64, r->at,
                   r->end - 1);
}

static bool take(struct dc_call *call, const void *data, size_t len)
{
    struct reading *r = dc_container_of(dc_container_of(call, struct dc_bucket_call, call),
                                        struct reading, call);

    if (len > r->end - r->at)
        (void)dc_fail(&r->err, DC_UNSUPPORTED, 0,
                      "the store sends more than was asked for; expected an answer to a range");
    else if (dc_digest_add(r->digest, data, len, &r->err) == 0)
        r->at += len;
    set_range(r); /* for another try */
    return r->err.kind == DC_OK && r->at < r->end;
}

static int read_piece(struct dc_bucket *b, struct reading *r, struct dc_err *err)
{
    const uint64_t begin = r->at;

    r->end = DC_MIN(begin + PIECE, r->what->bytes);
    set_range(r);
    r->call =
        (struct dc_bucket_call){.call = {.server = &b->server, .method = "GET", .take = take},
                                .query = strdup(""),
                                .header = r->range};
    int rc = dc_bucket_call_run(&r->call, err);
    dc_bucket_call_end(&r->call);
    if (r->err.kind != DC_OK)
        *err = r->err;
    else if (rc == 0 && r->at == begin)
        (void)dc_fail(err, DC_CHANGED, 0,
                      "%s: the object ends after %" PRIu64 " bytes; %" PRIu64 " were sent",
                      b->name, begin, r->what->bytes);
    return err->kind == DC_OK ? 0 : -1;
}

static int compare(const struct dc_bucket *b, const struct reading *r, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if (dc_digest_finish(r->digest, digest, err) != 0)
        return -1;
    if (strcmp(digest, r->what->digest) == 0)
        return 0;
    return dc_fail(
        err, DC_CHANGED, 0,
        "%s: what the store sends back has the checksum %s; expected %s. Store it again",
        b->name, digest, r->what->digest);
}

int dc_read_back(struct dc_bucket *b, const struct dc_read_back *what, struct dc_err *err)
{
    struct reading r = {.what = what};

    if (dc_digest_new("sha256", &r.digest, err) != 0)
        return -1;
    while (r.at < what->bytes && read_piece(b, &r, err) == 0) {
        if (what->progress)
            what->progress(what->arg, r.at);
    }
    if (err->kind == DC_OK)
        (void)compare(b, &r, err);
    dc_digest_free(r.digest);
    return err->kind == DC_OK ? 0 : -1;
}
