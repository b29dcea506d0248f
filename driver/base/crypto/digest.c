// SPDX-License-Identifier: Apache-2.0
/* base/crypto/digest.c - checksums over a stream of bytes, written "sha256:HEX". */
#include "base/crypto/digest.h"

/*
 * The libcrypto calls below are deprecated since 3.0 in favour of EVP, but EVP's state cannot
 * be saved and restored. Both use the same CPU-accelerated code. These calls bypass OpenSSL's
 * providers, so FIPS mode uses EVP.
 */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <assert.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/md5.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/md5_lanes.h"
#include "base/num.h"
#include "base/text/hex.h"
#include "decant/cleanup.h"

union context {
    MD5_CTX md5;
    SHA_CTX sha1;
    SHA256_CTX sha256;
    SHA512_CTX sha512;
};

#define STEPS(NAME, PREFIX)                                               \
    static int NAME##_init(union context *c)                              \
    {                                                                     \
        return PREFIX##_Init(&c->NAME);                                   \
    }                                                                     \
    static int NAME##_add(union context *c, const void *data, size_t len) \
    {                                                                     \
        return PREFIX##_Update(&c->NAME, data, len);                      \
    }                                                                     \
    static int NAME##_finish(union context *c, unsigned char *ret)        \
    {                                                                     \
        return PREFIX##_Final(ret, &c->NAME);                             \
    }
STEPS(md5, MD5)
STEPS(sha1, SHA1)
STEPS(sha256, SHA256)
STEPS(sha512, SHA512)

static const struct algorithm {
    const char *name;
    size_t bytes, block; /* Digest size and block size. */
    /*
     * Size of the OpenSSL context, and the offsets of its `num` and `md_len` members. OpenSSL
     * uses those as an index and a length, so dc_digest_load() must validate them. `md_len_at`
     * is 0 if there is no such member.
     */
    size_t size, num_at, md_len_at;
    int (*init)(union context *c);
    int (*add)(union context *c, const void *data, size_t len);
    int (*finish)(union context *c, unsigned char *ret);
} algorithms[] = {
    {"md5", 16, MD5_CBLOCK, sizeof(MD5_CTX), offsetof(MD5_CTX, num), 0, md5_init, md5_add,
     md5_finish},
    {"sha1", 20, SHA_CBLOCK, sizeof(SHA_CTX), offsetof(SHA_CTX, num), 0, sha1_init, sha1_add,
     sha1_finish},
    {"sha256", 32, SHA256_CBLOCK, sizeof(SHA256_CTX), offsetof(SHA256_CTX, num),
     offsetof(SHA256_CTX, md_len), sha256_init, sha256_add, sha256_finish},
    {"sha512", 64, SHA512_CBLOCK, sizeof(SHA512_CTX), offsetof(SHA512_CTX, num),
     offsetof(SHA512_CTX, md_len), sha512_init, sha512_add, sha512_finish},
};

struct dc_digest {
    const struct algorithm *algorithm;
    uint64_t bytes; /* Bytes hashed so far. */
    /* In FIPS mode, the provider's algorithm and state, which replace `c`. Otherwise NULL. */
    EVP_MD *provided;
    EVP_MD_CTX *provider_state;
    bool has_lost_state; /* dc_digest_copy() has failed. */
    union context c;
};

/* Header written by dc_digest_save(). The algorithm's context follows. */
struct saved_state_header {
    char name[8];
    uint64_t bytes;
};
_Static_assert(sizeof(struct saved_state_header) + sizeof(union context) <= DC_DIGEST_STATE,
               "room to save");

static const struct algorithm *find_algorithm(const char *name, size_t len)
{
    for (size_t i = 0; i < DC_LEN(algorithms); i++) {
        if (strlen(algorithms[i].name) == len &&
            strncasecmp(algorithms[i].name, name, len) == 0)
            return &algorithms[i];
    }
    return NULL;
}

static void digest_free_at(struct dc_digest **d)
{
    dc_digest_free(*d);
}

bool dc_is_fips_mode(void)
{
    return EVP_default_properties_is_fips_enabled(NULL) == 1;
}

/* Clears OpenSSL's error queue, or a stale entry would be blamed for the next TLS failure. */
static int fail_to_compute(const struct dc_digest *d, struct dc_err *err)
{
    ERR_clear_error();
    return dc_fail(err, DC_INTERNAL, 0, "OpenSSL cannot compute %s", d->algorithm->name);
}

static int fetch_from_provider(struct dc_digest *d, struct dc_err *err)
{
    d->provider_state = EVP_MD_CTX_new();
    if (!d->provider_state)
        return dc_fail(err, DC_NO_MEMORY, 0, "digest");
    d->provided = EVP_MD_fetch(NULL, d->algorithm->name, NULL);
    if (d->provided)
        return 0;
    ERR_clear_error();
    /* Every FIPS provider has SHA-2. */
    if (d->algorithm->bytes >= DC_SHA256_BYTES)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "OpenSSL is in FIPS mode, but has no provider for %s; activate the FIPS "
                       "provider in OpenSSL's configuration",
                       d->algorithm->name);
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "%s checksums are not allowed in FIPS mode; use sha256 or sha512",
                   d->algorithm->name);
}

static int create_digest(const char *algorithm, bool uses_provider, struct dc_digest **ret,
                         struct dc_err *err)
{
    const struct algorithm *a = find_algorithm(algorithm, strlen(algorithm));

    if (!a)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "checksum algorithm \"%.32s\" is not known; use md5, sha1, sha256 or sha512",
            algorithm);

    DC_AUTO(digest_free_at) struct dc_digest *d = calloc(1, sizeof *d);
    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "digest");
    d->algorithm = a;
    if ((uses_provider && fetch_from_provider(d, err) != 0) || dc_digest_reset(d, err) != 0)
        return -1;
    *ret = dc_steal(d);
    return 0;
}

int dc_digest_new(const char *algorithm, struct dc_digest **ret, struct dc_err *err)
{
    return create_digest(algorithm, dc_is_fips_mode(), ret, err);
}

int dc_digest_new_for_store(const char *algorithm, struct dc_digest **ret, struct dc_err *err)
{
    return create_digest(algorithm, strcmp(algorithm, "md5") != 0 && dc_is_fips_mode(), ret,
                         err);
}

int dc_digest_reset(struct dc_digest *d, struct dc_err *err)
{
    if ((d->provided ? EVP_DigestInit_ex(d->provider_state, d->provided, NULL)
                     : d->algorithm->init(&d->c)) != 1)
        return fail_to_compute(d, err);
    d->bytes = 0;
    d->has_lost_state = false;
    return 0;
}

int dc_digest_add(struct dc_digest *d, const void *data, size_t len, struct dc_err *err)
{
    if (d->has_lost_state || (d->provided ? EVP_DigestUpdate(d->provider_state, data, len)
                                          : d->algorithm->add(&d->c, data, len)) != 1)
        return fail_to_compute(d, err);
    d->bytes += len;
    return 0;
}

/* --- Several MD5s at once --- */

static void advance_part(struct dc_digest_part *p, size_t len)
{
    p->digest->bytes += len;
    p->data += len;
    p->len -= len;
}

static void add_md5_scalar(struct dc_digest_part *p, size_t len)
{
    (void)MD5_Update(&p->digest->c.md5, p->data, len); /* Cannot fail. */
    advance_part(p, len);
}

/*
 * Hashes as many whole blocks as the shortest part contains. Unused SIMD lanes repeat the first
 * part.
 */
static void add_in_lanes(struct dc_digest_part *parts, unsigned n)
{
    uint32_t state[DC_MD5_LANES][4];
    const uint8_t *data[DC_MD5_LANES];
    size_t blocks = SIZE_MAX;

    for (unsigned i = 0; i < DC_MD5_LANES; i++) {
        const struct dc_digest_part *p = &parts[i < n ? i : 0];
        const MD5_CTX *c = &p->digest->c.md5;

        memcpy(state[i], (uint32_t[]){c->A, c->B, c->C, c->D}, sizeof state[i]);
        data[i] = p->data;
        blocks = DC_MIN(blocks, p->len / DC_MD5_BLOCK);
    }
    dc_md5_run_lanes(state, data, blocks);
    for (unsigned i = 0; i < n; i++) {
        advance_part(&parts[i], blocks * DC_MD5_BLOCK);
        const uint64_t bits = parts[i].digest->bytes * 8;
        parts[i].digest->c.md5 = (MD5_CTX){.A = state[i][0],
                                           .B = state[i][1],
                                           .C = state[i][2],
                                           .D = state[i][3],
                                           .Nl = (uint32_t)bits,
                                           .Nh = (uint32_t)(bits >> 32)};
    }
}

void dc_digest_add_md5s(const struct dc_digest_part *parts, unsigned n)
{
    struct dc_digest_part left[DC_MD5_LANES];

    assert(n <= DC_MD5_LANES);
    for (unsigned i = 0; i < n; i++) {
        assert(parts[i].digest->algorithm->init == md5_init && !parts[i].digest->provided);
        left[i] = parts[i];
        add_md5_scalar(&left[i],
                       DC_MIN(left[i].len, (size_t)(-left[i].digest->bytes % DC_MD5_BLOCK)));
    }
    while (n > 0) {
        unsigned i = 0;

        while (n > 1 && i < n && left[i].len >= DC_MD5_BLOCK)
            i++;
        if (i == n) {
            add_in_lanes(left, n);
        } else {
            add_md5_scalar(&left[i], left[i].len);
            left[i] = left[--n];
        }
    }
}

/* --- Results --- */

/* Finishes a copy of the state, so that more data can be added. */
static int compute_result(const struct dc_digest *d, unsigned char *ret, struct dc_err *err)
{
    if (d->has_lost_state)
        return fail_to_compute(d, err);
    if (!d->provided) {
        union context c = d->c;

        return d->algorithm->finish(&c, ret) == 1 ? 0 : fail_to_compute(d, err);
    }
    EVP_MD_CTX *copy = EVP_MD_CTX_new();
    const bool is_computed = copy && EVP_MD_CTX_copy_ex(copy, d->provider_state) == 1 &&
                             EVP_DigestFinal_ex(copy, ret, NULL) == 1;

    EVP_MD_CTX_free(copy);
    return is_computed ? 0 : fail_to_compute(d, err);
}

int dc_digest_finish(const struct dc_digest *d, char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    unsigned char md[SHA512_DIGEST_LENGTH];

    if (compute_result(d, md, err) != 0)
        return -1;
    int n = snprintf(ret, DC_DIGEST_TEXT, "%s:", d->algorithm->name);
    (void)dc_hex_encode(md, d->algorithm->bytes, ret + n);
    return 0;
}

void dc_digest_free(struct dc_digest *d)
{
    if (d && d->provider_state) {
        EVP_MD_CTX_free(d->provider_state);
        EVP_MD_free(d->provided);
    }
    free(d);
}

uint64_t dc_digest_bytes(const struct dc_digest *d)
{
    return d->bytes;
}

void dc_digest_copy(struct dc_digest *to, const struct dc_digest *from)
{
    to->bytes = from->bytes;
    to->c = from->c;
    /* The two differ if a host program has switched the mode between their creations. */
    to->has_lost_state =
        from->has_lost_state || !to->provided != !from->provided ||
        (from->provided && EVP_MD_CTX_copy_ex(to->provider_state, from->provider_state) != 1);
}

size_t dc_digest_save(const struct dc_digest *d, uint8_t ret[DC_DIGEST_STATE])
{
    struct saved_state_header s = {.bytes = d->bytes};

    if (d->provided || d->has_lost_state)
        return 0;
    memcpy(s.name, d->algorithm->name, strlen(d->algorithm->name));
    memcpy(ret, &s, sizeof s);
    memcpy(ret + sizeof s, &d->c, d->algorithm->size);
    return sizeof s + d->algorithm->size;
}

static unsigned read_context_member(const union context *c, size_t at)
{
    unsigned n = 0;

    memcpy(&n, (const char *)c + at, sizeof n);
    return n;
}

int dc_digest_load(struct dc_digest *d, const void *state, size_t len, struct dc_err *err)
{
    const struct algorithm *a = d->algorithm;
    struct saved_state_header s, want = {0};
    union context c;

    if (d->provided)
        return dc_fail(err, DC_UNSUPPORTED, 0, "a %s digest cannot be resumed in FIPS mode",
                       a->name);
    if (len != sizeof s + a->size)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the saved state of a %s digest has %zu bytes instead of %zu", a->name,
                       len, sizeof s + a->size);
    memcpy(&s, state, sizeof s);
    memcpy(want.name, a->name, strlen(a->name));
    memcpy(&c, (const char *)state + sizeof s, a->size);
    if (memcmp(s.name, want.name, sizeof s.name) != 0 ||
        read_context_member(&c, a->num_at) != s.bytes % a->block ||
        (a->md_len_at > 0 && read_context_member(&c, a->md_len_at) != a->bytes))
        return dc_fail(err, DC_CORRUPT, 0, "the saved data is not the state of a %s digest",
                       a->name);
    d->bytes = s.bytes;
    memcpy(&d->c, &c, a->size);
    return 0;
}

int dc_sha256_hex(const void *data, size_t len, char ret[DC_SHA256_HEX], struct dc_err *err)
{
    DC_AUTO(digest_free_at) struct dc_digest *d = NULL;
    char text[DC_DIGEST_TEXT];

    if (dc_digest_new("sha256", &d, err) != 0 || dc_digest_add(d, data, len, err) != 0 ||
        dc_digest_finish(d, text, err) != 0)
        return -1;
    memcpy(ret, text + strlen("sha256:"), DC_SHA256_HEX);
    return 0;
}

bool dc_sha256_from_base64(const char *text, char ret[DC_DIGEST_TEXT])
{
    unsigned char bytes[33]; /* 44 base64 characters decode to 33 bytes, including padding. */

    if (strlen(text) != 44 || text[43] != '=' || text[42] == '=' ||
        EVP_DecodeBlock(bytes, (const unsigned char *)text, 44) != 33)
        return false;
    int len = snprintf(ret, DC_DIGEST_TEXT, "sha256:");
    dc_sha256_to_hex(bytes, ret + len);
    return true;
}

void dc_sha256_bytes(const char *digest, uint8_t ret[DC_SHA256_BYTES])
{
    const char *hex = digest + strlen("sha256:");

    assert(strlen(hex) == (size_t)2 * DC_SHA256_BYTES);
    for (size_t i = 0; i < DC_SHA256_BYTES; i++) {
        const char two[] = {hex[2 * i], hex[2 * i + 1], '\0'};

        ret[i] = (uint8_t)strtoul(two, NULL, 16);
    }
}

int dc_sha256_finish_and_reset(struct dc_digest *d, uint8_t ret[DC_SHA256_BYTES],
                               struct dc_err *err)
{
    assert(d->algorithm->bytes == DC_SHA256_BYTES);
    return compute_result(d, ret, err) == 0 ? dc_digest_reset(d, err) : -1;
}

void dc_sha256_to_hex(const uint8_t bytes[DC_SHA256_BYTES], char ret[DC_SHA256_HEX])
{
    (void)dc_hex_encode(bytes, DC_SHA256_BYTES, ret);
}

void dc_sha256_to_base64(const uint8_t bytes[DC_SHA256_BYTES], char ret[DC_SHA256_BASE64])
{
    (void)EVP_EncodeBlock((unsigned char *)ret, bytes, DC_SHA256_BYTES);
}

/* Returns the algorithm whose digests have this many hex digits, or NULL. */
static const struct algorithm *find_algorithm_by_digits(size_t digits)
{
    for (size_t i = 0; i < DC_LEN(algorithms); i++)
        if (algorithms[i].bytes * 2 == digits)
            return &algorithms[i];
    return NULL;
}

#define HEX           "0123456789abcdefABCDEF"
#define TRIMMED_CHARS " \t\r\n\"'"

/*
 * Parses and skips the algorithm name in "sha256:HEX", "sha256=HEX" or "SHA256 (FILE) = HEX"
 * (BSD, sha256sum --tag). Returns NULL if text starts with no known name.
 */
static const struct algorithm *parse_algorithm_prefix(const char **text)
{
    size_t len = strcspn(*text, ": =(");
    /* OpenSSL 3 prints SHA2-256(NAME)= HEX. */
    const struct algorithm *a =
        strncmp(*text, "SHA2-256(", 9) == 0   ? find_algorithm_by_digits(64)
        : strncmp(*text, "SHA2-512(", 9) == 0 ? find_algorithm_by_digits(128)
                                              : find_algorithm(*text, len);
    const char *rest = *text + len, *close = memrchr(rest, ')', strcspn(rest, "\r\n"));

    if (close && rest[strspn(rest, " ")] == '(')
        rest = close + 1;
    if (a)
        *text = rest + strspn(rest, ": =");
    return a;
}

/* Validates the hex digits of a checksum. A file name may follow them, but no further lines. */
static int check_digits(const struct algorithm *a, const char *hex, size_t len,
                        struct dc_err *err)
{
    const char *end = hex + len, *next = end + strcspn(end, "\r\n");

    if (*end && !strchr(TRIMMED_CHARS, *end))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "checksum \"%.160s\" has characters that are not hexadecimal digits; "
                       "the first is at position %zu",
                       hex, len + 1);
    if (next[strspn(next, TRIMMED_CHARS)])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the checksum has several lines; keep only the line for this file");
    if (!a)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "checksum \"%.160s\" does not specify an algorithm, and no known algorithm has %zu "
            "digits; write it as ALGORITHM:HEX, for example sha256:9f86d0…",
            hex, len);
    if (len != a->bytes * 2)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a %s checksum has %zu hexadecimal digits, not %zu", a->name,
                       a->bytes * 2, len);
    return 0;
}

int dc_checksum_parse(const char *text, char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    text += strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    text += strspn(text, TRIMMED_CHARS);
    const char *colon = strchr(text, ':'), *hex = text;
    const struct algorithm *a = parse_algorithm_prefix(&hex);
    size_t len = strspn(hex, HEX);

    if (!a && colon && len != (size_t)(colon - text))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "checksum algorithm \"%.*s\" is not known; use md5, sha1, sha256 or sha512",
            (int)DC_MIN(colon - text, 32), text);
    if (!a)
        a = find_algorithm_by_digits(len);
    if (check_digits(a, hex, len, err) != 0)
        return -1;
    int n = snprintf(ret, DC_DIGEST_TEXT, "%s:", a->name);
    for (size_t k = 0; k < len; k++)
        ret[(size_t)n + k] = (char)(hex[k] >= 'A' && hex[k] <= 'F' ? hex[k] | 0x20 : hex[k]);
    ret[(size_t)n + len] = '\0';
    return 0;
}

int dc_checksum_parse_or_algorithm(const char *text, char ret[DC_DIGEST_TEXT],
                                   struct dc_err *err)
{
    const struct algorithm *a = find_algorithm(text, strlen(text));

    if (!a)
        return dc_checksum_parse(text, ret, err);
    (void)snprintf(ret, DC_DIGEST_TEXT, "%s", a->name);
    return 0;
}
