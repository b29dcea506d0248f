// SPDX-License-Identifier: Apache-2.0
/* age/age.c - encrypts and decrypts files in the age format. */
#include "age/age.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

bool dc_age_is_encrypted(const void *head, size_t len)
{
    return len >= strlen(DC_AGE_MAGIC) && memcmp(head, DC_AGE_MAGIC, strlen(DC_AGE_MAGIC)) == 0;
}

int dc_age_fail_without_key(struct dc_err *err)
{
    return dc_fail(err, DC_DENIED, 0,
                   "the backup is encrypted, but no key was provided; pass --key, or set "
                   "spec.decryption.secretRef in the Import");
}

uint64_t dc_age_file_size(uint32_t start, uint64_t plain)
{
    return start + plain + DC_AGE_TAG * (plain == 0 ? 1 : (plain - 1) / DC_AGE_CHUNK + 1);
}

uint64_t dc_age_plain_size(uint32_t start, uint64_t file)
{
    if (file <= start || (file - start - 1) % DC_AGE_ENCRYPTED_CHUNK < DC_AGE_TAG)
        return 0;
    return file - start - DC_AGE_TAG * ((file - start - 1) / DC_AGE_ENCRYPTED_CHUNK + 1);
}

static void make_nonce(uint64_t number, bool is_last, uint8_t ret[DC_AGE_NONCE])
{
    memset(ret, 0, DC_AGE_NONCE);
    for (unsigned i = 0; i < sizeof number; i++)
        ret[DC_AGE_NONCE - 2 - i] = (uint8_t)(number >> 8 * i);
    ret[DC_AGE_NONCE - 1] = is_last;
}

int dc_age_seal_chunk(const struct dc_age_payload *p, uint64_t number, bool is_last,
                      const void *from, size_t len, uint8_t *to, struct dc_err *err)
{
    uint8_t nonce[DC_AGE_NONCE];

    assert(len == DC_AGE_CHUNK || (is_last && len < DC_AGE_CHUNK));
    make_nonce(number, is_last, nonce);
    return dc_age_encrypt(p->key, nonce, from, len, to, err);
}

/* --- Read --- */

struct dc_age_reader {
    struct dc_age_keys keys; /* Wiped once the header has been read. */
    enum dc_age_kind kind;
    unsigned identity;
    struct dc_age_payload payload; /* payload.start is 0 until the header has been read. */
    uint64_t file_size;            /* Set for a range reader, 0 for a whole-file reader. */
    struct dc_age_range wanted;    /* The plaintext range to return. */
    uint64_t chunk;                /* Number of the next chunk. */
    bool has_all;                  /* No more chunks are expected. */
    size_t have;                   /* Bytes buffered in `sealed`. */
    size_t plain_at, plain_end;    /* The part of `plain` that has not been taken yet. */
    /* Also buffers the header, which limits the header's size. */
    uint8_t sealed[DC_AGE_ENCRYPTED_CHUNK];
    uint8_t plain[DC_AGE_CHUNK];
};

void dc_age_reader_free(struct dc_age_reader *r)
{
    if (r)
        explicit_bzero(r, offsetof(struct dc_age_reader, sealed));
    free(r);
}

static void free_reader(struct dc_age_reader **r)
{
    dc_age_reader_free(*r);
}

int dc_age_reader_new(const char *key, enum dc_age_kind kind, struct dc_age_reader **ret,
                      struct dc_err *err)
{
    DC_AUTO(free_reader) struct dc_age_reader *r = calloc(1, sizeof *r);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "decryption");
    if (dc_age_keys_parse(key, &r->keys, err) != 0)
        return -1;
    r->kind = kind;
    r->wanted.end = UINT64_MAX;
    *ret = dc_steal(r);
    return 0;
}

struct dc_age_range dc_age_ciphertext_range(const struct dc_age_payload *p, uint64_t file_size,
                                            struct dc_age_range plain)
{
    const uint64_t first = plain.at / DC_AGE_CHUNK, last = (plain.end - 1) / DC_AGE_CHUNK;
    const uint64_t last_at = p->start + last * DC_AGE_ENCRYPTED_CHUNK;

    assert(plain.at < plain.end && plain.end <= dc_age_plain_size(p->start, file_size));
    return (struct dc_age_range){p->start + first * DC_AGE_ENCRYPTED_CHUNK,
                                 last_at + DC_MIN(file_size - last_at, DC_AGE_ENCRYPTED_CHUNK)};
}

int dc_age_reader_new_range(const struct dc_age_payload *p, uint64_t file_size,
                            struct dc_age_range plain, struct dc_age_reader **ret,
                            struct dc_err *err)
{
    struct dc_age_reader *r = calloc(1, sizeof *r);

    assert(p->start > 0 && plain.end <= dc_age_plain_size(p->start, file_size));
    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "decryption");
    r->payload = *p;
    r->file_size = file_size;
    r->wanted = plain;
    r->chunk = plain.at / DC_AGE_CHUNK;
    *ret = r;
    return 0;
}

static uint64_t get_chunk_offset(const struct dc_age_reader *r)
{
    return r->payload.start + r->chunk * DC_AGE_ENCRYPTED_CHUNK;
}

static size_t get_chunk_size(const struct dc_age_reader *r)
{
    if (r->file_size == 0 || r->has_all)
        return DC_AGE_ENCRYPTED_CHUNK;
    return (size_t)DC_MIN(r->file_size - get_chunk_offset(r), DC_AGE_ENCRYPTED_CHUNK);
}

size_t dc_age_reader_get_buffer(struct dc_age_reader *r, void **ret)
{
    assert(r->plain_at == r->plain_end);
    *ret = r->sealed + r->have;
    return get_chunk_size(r) - r->have;
}

static int decrypt_chunk(struct dc_age_reader *r, bool is_last, bool *ret_authentic,
                         struct dc_err *err)
{
    uint8_t nonce[DC_AGE_NONCE];

    make_nonce(r->chunk, is_last, nonce);
    return dc_age_decrypt(r->payload.key, nonce, r->sealed, r->have - DC_AGE_TAG, r->plain,
                          ret_authentic, err);
}

/*
 * Decrypts the buffered chunk. If the file size is unknown, a full chunk may or may not be the
 * last, so try both nonces.
 */
static int open_chunk(struct dc_age_reader *r, struct dc_err *err)
{
    const uint64_t first = r->chunk * DC_AGE_CHUNK, len = r->have - DC_AGE_TAG;
    bool is_last =
        r->have < DC_AGE_ENCRYPTED_CHUNK || get_chunk_offset(r) + r->have == r->file_size;
    bool is_authentic;

    if (decrypt_chunk(r, is_last, &is_authentic, err) != 0)
        return -1;
    if (!is_authentic && !is_last && r->file_size == 0) {
        is_last = true;
        if (decrypt_chunk(r, is_last, &is_authentic, err) != 0)
            return -1;
    }
    if (!is_authentic)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the encrypted chunk at byte %" PRIu64
                       " is not authentic; the file is damaged, truncated or replaced",
                       get_chunk_offset(r));
    r->plain_at = (size_t)(DC_MAX(r->wanted.at, first) - first);
    r->plain_end = (size_t)DC_MIN(r->wanted.end - first, len);
    r->has_all = is_last || first + len >= r->wanted.end;
    r->have = 0;
    r->chunk++;
    return 0;
}

static int read_header(struct dc_age_reader *r, struct dc_err *err)
{
    if (dc_age_header_open(&r->keys, r->kind, r->sealed, r->have, &r->payload, &r->identity,
                           err) != 0)
        return -1;
    if (r->payload.start == 0 && r->have == sizeof r->sealed)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the header of the encrypted file is damaged: its end is missing");
    if (r->payload.start == 0)
        return 0;
    dc_age_keys_done(&r->keys);
    r->have -= r->payload.start;
    memmove(r->sealed, r->sealed + r->payload.start, r->have);
    return 0;
}

int dc_age_reader_add(struct dc_age_reader *r, size_t len, struct dc_err *err)
{
    if (r->has_all)
        return dc_fail(err, DC_CORRUPT, 0, "the encrypted file has bytes after its end");
    r->have += len;
    if (r->payload.start == 0)
        return read_header(r, err);
    return r->have == get_chunk_size(r) ? open_chunk(r, err) : 0;
}

int dc_age_reader_end(struct dc_age_reader *r, struct dc_err *err)
{
    if (r->has_all)
        return 0;
    /* Only an empty file may have an empty chunk. */
    if (r->payload.start == 0 || r->file_size > 0 || r->have < DC_AGE_TAG + (r->chunk > 0u))
        return dc_fail(err, DC_CORRUPT, 0, "the encrypted file ends too early");
    return open_chunk(r, err);
}

size_t dc_age_reader_take(struct dc_age_reader *r, size_t max, const void **ret)
{
    const size_t len = DC_MIN(max, r->plain_end - r->plain_at);

    *ret = r->plain + r->plain_at;
    r->plain_at += len;
    return len;
}

int dc_age_reader_feed(struct dc_age_reader *r, const void *data, size_t len,
                       dc_age_take_fn *take, void *arg, struct dc_err *err)
{
    size_t done = 0;

    do {
        const void *plain;
        void *room;
        const size_t fits = dc_age_reader_get_buffer(r, &room), n = DC_MIN(fits, len - done);

        if (n > 0)
            memcpy(room, (const char *)data + done, n);
        if ((n > 0 ? dc_age_reader_add(r, n, err) : dc_age_reader_end(r, err)) != 0)
            return -1;
        done += n;
        const size_t got = dc_age_reader_take(r, DC_AGE_CHUNK, &plain);
        if (got > 0 && take(arg, plain, got, err) != 0)
            return -1;
    } while (done < len);
    return 0;
}

uint32_t dc_age_reader_header_size(const struct dc_age_reader *r)
{
    return r->payload.start;
}

unsigned dc_age_reader_identity(const struct dc_age_reader *r)
{
    return r->identity;
}

/* --- Small files --- */

static int add_bytes(void *arg, const void *data, size_t len, struct dc_err *err)
{
    return dc_buf_add(arg, data, len) ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "encrypted file");
}

int dc_age_seal(const char *key, enum dc_age_kind kind, const void *data, size_t len,
                struct dc_buf *ret, struct dc_err *err)
{
    DC_AUTO(dc_age_keys_done) struct dc_age_keys keys = {0};
    dc_autofree uint8_t *sealed = malloc(DC_AGE_ENCRYPTED_CHUNK);
    struct dc_age_payload payload;
    size_t done = 0;

    *ret = DC_BUF((size_t)dc_age_file_size(DC_AGE_WRITTEN_HEADER_MAX, len));
    if (!sealed)
        return dc_fail(err, DC_NO_MEMORY, 0, "encryption");
    if (dc_age_keys_parse(key, &keys, err) != 0 ||
        dc_age_header_make(&keys.identities[0], kind, sealed, &payload, err) != 0 ||
        add_bytes(ret, sealed, payload.start, err) != 0)
        return -1;
    do {
        const size_t n = DC_MIN(len - done, DC_AGE_CHUNK);

        if (dc_age_seal_chunk(&payload, done / DC_AGE_CHUNK, done + n == len,
                              n > 0 ? (const char *)data + done : "", n, sealed, err) != 0 ||
            add_bytes(ret, sealed, n + DC_AGE_TAG, err) != 0)
            return -1;
        done += n;
    } while (done < len);
    return 0;
}

int dc_age_open(const char *key, enum dc_age_kind kind, const void *data, size_t len,
                struct dc_buf *ret, struct dc_err *err)
{
    DC_AUTO(free_reader) struct dc_age_reader *r = NULL;

    *ret = DC_BUF(len);
    if (dc_age_reader_new(key, kind, &r, err) == 0 &&
        dc_age_reader_feed(r, data, len, add_bytes, ret, err) == 0 &&
        dc_age_reader_feed(r, NULL, 0, add_bytes, ret, err) == 0)
        return add_bytes(ret, "", 0, err);
    dc_buf_free(ret);
    return -1;
}
