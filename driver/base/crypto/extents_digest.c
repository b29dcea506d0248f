// SPDX-License-Identifier: Apache-2.0
/* base/crypto/extents_digest.c - a checksum of a file that takes no time for its zeros. */
#include "base/crypto/extents_digest.h"

#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

/* Part of the checksum's definition, so clients and agents must agree on it. */
#define BLOCK 4096u

struct dc_extents_digest {
    struct dc_digest *sha256;
    uint64_t size;
    char partial[BLOCK]; /* The last `size % BLOCK` bytes, which are not hashed yet. */
};

int dc_extents_digest_new(struct dc_extents_digest **ret, struct dc_err *err)
{
    dc_autofree struct dc_extents_digest *d = calloc(1, sizeof *d);

    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "checksum");
    if (dc_digest_new("sha256", &d->sha256, err) != 0)
        return -1;
    *ret = dc_steal(d);
    return 0;
}

void dc_extents_digest_free_at(struct dc_extents_digest **d)
{
    if (*d)
        dc_digest_free((*d)->sha256);
    free(*d);
    *d = NULL;
}

static int hash_number(struct dc_extents_digest *d, uint64_t n, struct dc_err *err)
{
    n = htobe64(n);
    return dc_digest_add(d->sha256, &n, sizeof n, err);
}

/* Hashes the block that ends at `d->size`. */
static int hash_block(struct dc_extents_digest *d, const char *block, size_t len,
                      struct dc_err *err)
{
    if (dc_all_zero(block, len))
        return 0;
    return hash_number(d, d->size - len, err) == 0 ? dc_digest_add(d->sha256, block, len, err)
                                                   : -1;
}

static int add_zeros(struct dc_extents_digest *d, uint64_t zeros, struct dc_err *err)
{
    const size_t have = (size_t)(d->size % BLOCK), n = (size_t)DC_MIN(zeros, BLOCK - have);

    memset(d->partial + have, 0, n);
    d->size += n;
    if (have + n < BLOCK)
        return 0;
    if (hash_block(d, d->partial, BLOCK, err) != 0)
        return -1;
    d->size += zeros - n;
    memset(d->partial, 0, (size_t)(d->size % BLOCK));
    return 0;
}

int dc_extents_digest_add(struct dc_extents_digest *d, uint64_t zeros, const void *data,
                          size_t len, struct dc_err *err)
{
    if (add_zeros(d, zeros, err) != 0)
        return -1;
    for (size_t done = 0; done < len;) {
        const size_t have = (size_t)(d->size % BLOCK), n = DC_MIN(len - done, BLOCK - have);
        const char *from = (const char *)data + done;

        if (n < BLOCK)
            memcpy(d->partial + have, from, n);
        d->size += n;
        done += n;
        if (have + n == BLOCK && hash_block(d, n < BLOCK ? d->partial : from, BLOCK, err) != 0)
            return -1;
    }
    return 0;
}

int dc_extents_digest_finish(struct dc_extents_digest *d, char ret[DC_DIGEST_TEXT],
                             struct dc_err *err)
{
    char plain[DC_DIGEST_TEXT];

    if (hash_block(d, d->partial, (size_t)(d->size % BLOCK), err) != 0 ||
        hash_number(d, d->size, err) != 0 || dc_digest_finish(d->sha256, plain, err) != 0)
        return -1;
    (void)snprintf(ret, DC_DIGEST_TEXT, DC_EXTENTS_DIGEST_PREFIX "%.64s",
                   plain + strlen("sha256:"));
    return 0;
}
