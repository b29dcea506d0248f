// SPDX-License-Identifier: Apache-2.0
/* push/read_back.c - whether an object of a bucket is what was sent. */
#include "push/read_back.h"

#include <inttypes.h>
#include <string.h>

#include "base/num.h"

struct reading {
    struct dc_call_range range;
    const struct dc_read_back *what;
    struct dc_digest *digest;
};

static int add_to_digest(struct dc_call_range *range, const void *data, size_t len,
                         struct dc_err *err)
{
    struct reading *r = dc_container_of(range, struct reading, range);

    if (range->total > r->what->bytes)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the store has an object of %" PRIu64 " bytes; %" PRIu64 " were sent",
                       range->total, r->what->bytes);
    return dc_digest_add(r->digest, data, len, err);
}

static int read_piece(struct dc_bucket *b, struct reading *r, struct dc_err *err)
{
    r->range.end = DC_MIN(r->range.at + DC_BUCKET_READ_BYTES, r->what->bytes);
    if (dc_bucket_read(b, &r->range, err) != 0)
        return -1;
    if (r->range.at == r->range.end)
        return 0;
    return dc_fail(err, DC_CHANGED, 0,
                   "%s: the object ends after %" PRIu64 " bytes; %" PRIu64 " were sent",
                   b->name, r->range.at, r->what->bytes);
}

static int compare_digest(const struct dc_bucket *b, const struct reading *r,
                          struct dc_err *err)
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
    struct reading r = {.range.take = add_to_digest, .what = what};

    if (dc_digest_new("sha256", &r.digest, err) != 0)
        return -1;
    while (r.range.at < what->bytes && read_piece(b, &r, err) == 0) {
        if (what->progress)
            what->progress(what->arg, r.range.at);
    }
    if (err->kind == DC_OK)
        (void)compare_digest(b, &r, err);
    dc_digest_free(r.digest);
    return err->kind == DC_OK ? 0 : -1;
}
