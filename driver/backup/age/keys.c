// SPDX-License-Identifier: Apache-2.0
/* age/keys.c - parses X25519 identities in age-keygen's format. */
#include "age/keys.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/small_file.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

#define PREFIX          "AGE-SECRET-KEY-"
#define BLANKS          " \t\r"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"
enum { KEY_DIGITS = 52, CHECK_DIGITS = 6 };
static const char alphabet[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

static uint32_t update_bech32_checksum(uint32_t check, unsigned digit)
{
    static const uint32_t generator[] = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd,
                                         0x2a1462b3};
    uint32_t next = (check & 0x1ffffff) << 5 ^ digit;

    for (unsigned i = 0; i < DC_LEN(generator); i++)
        next ^= (check >> (25 + i) & 1) ? generator[i] : 0;
    return next;
}

static uint32_t get_prefix_checksum(void)
{
    uint32_t check = 1;

    for (const char *c = PREFIX; *c; c++)
        check = update_bech32_checksum(check, (unsigned)tolower(*c) >> 5);
    check = update_bech32_checksum(check, 0);
    for (const char *c = PREFIX; *c; c++)
        check = update_bech32_checksum(check, (unsigned)tolower(*c) & 31);
    return check;
}

/* Decodes and verifies the Bech32 digits that follow "AGE-SECRET-KEY-1". */
static bool decode_secret(const char *digits, size_t len, uint8_t ret[DC_AGE_KEY])
{
    uint32_t check = get_prefix_checksum(), bits = 0;
    unsigned have = 0, bytes = 0;

    if (len != KEY_DIGITS + CHECK_DIGITS)
        return false;
    for (size_t i = 0; i < len; i++) {
        const int c = (unsigned char)digits[i];
        const char *found = islower(c) ? NULL : strchr(alphabet, tolower(c));

        if (!found)
            return false;
        const unsigned digit = (unsigned)(found - alphabet);
        check = update_bech32_checksum(check, digit);
        if (i >= KEY_DIGITS)
            continue;
        bits = (bits << 5 | digit) & 0xfff;
        have += 5;
        if (have >= 8) {
            have -= 8;
            ret[bytes++] = (uint8_t)(bits >> have);
        }
    }
    return check == 1 && (bits & ((1u << have) - 1)) == 0;
}

static void name_identity(struct dc_age_identity *id)
{
    uint64_t bits = 0;

    for (unsigned i = 0; i < 5; i++)
        bits = bits << 8 | id->recipient[i];
    memcpy(id->name, "age1", 4);
    for (unsigned i = 0; i < 8; i++)
        id->name[4 + i] = alphabet[bits >> (35 - 5 * i) & 31];
    id->name[DC_AGE_KEY_NAME - 1] = '\0';
}

static const char *describe_line(const char *line)
{
    if (dc_starts_with(line, PREFIX "1"))
        return "a damaged identity";
    if (dc_starts_with(line, "age1"))
        return "a public key";
    if (dc_starts_with(line, PREFIX) || dc_starts_with(line, "AGE-PLUGIN-"))
        return "an identity that is not of type X25519";
    return "not an age identity";
}

static int add_identity(struct dc_age_keys *keys, const char *line, size_t len, unsigned number,
                        struct dc_err *err)
{
    const size_t prefix = strlen(PREFIX "1");

    if (keys->n == DC_AGE_KEYS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the key has more than %d identities; remove those that no backup needs",
                       DC_AGE_KEYS_MAX);
    struct dc_age_identity *id = &keys->identities[keys->n++];
    if (!dc_starts_with(line, PREFIX "1") ||
        !decode_secret(line + prefix, len - prefix, id->secret))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "line %u of the key is %s; expected " PREFIX
                       "1..., as age-keygen writes it",
                       number, describe_line(line));
    if (dc_age_x25519(id->secret, NULL, id->recipient, err) != 0)
        return -1;
    name_identity(id);
    return 0;
}

int dc_age_keys_parse(const char *text, struct dc_age_keys *ret, struct dc_err *err)
{
    ret->n = 0;
    for (unsigned number = 1; *text; number++) {
        /* Concatenated files may have a byte-order mark on any line. */
        if (dc_starts_with(text, BYTE_ORDER_MARK))
            text += strlen(BYTE_ORDER_MARK);
        const char *line = text + strspn(text, BLANKS);
        size_t len = strcspn(line, "\n");

        text = line + len + (line[len] == '\n');
        while (len > 0 && strchr(BLANKS, line[len - 1]))
            len--;
        if (len > 0 && line[0] != '#' && add_identity(ret, line, len, number, err) != 0) {
            dc_age_keys_done(ret);
            return -1;
        }
    }
    if (ret->n > 0)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0, "the key has no identity; create one with age-keygen");
}

void dc_age_keys_done(struct dc_age_keys *keys)
{
    explicit_bzero(keys, sizeof *keys);
}

int dc_age_keys_check(const char *text, struct dc_err *err)
{
    DC_AUTO(dc_age_keys_done) struct dc_age_keys keys = {0};

    return dc_age_keys_parse(text, &keys, err);
}

int dc_age_keys_read(const char *path, char **ret, struct dc_err *err)
{
    DC_AUTO(dc_secret_free) char *text = NULL;
    struct dc_err cause = {0};
    size_t len = 0;

    if (dc_small_file_read(path, DC_AGE_KEYS_TEXT, &text, &len, &cause) != 0 && cause.sys != 0)
        return dc_fail(err, DC_BAD_INPUT, cause.sys, "open the key %s", path);
    if (cause.kind == DC_NO_MEMORY)
        return dc_fail(err, DC_NO_MEMORY, 0, "read the key %s", path);
    if (!text || strlen(text) != len)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "%s is not a text file of at most 64 KiB; expected the output of age-keygen", path);
    if (dc_age_keys_check(text, err) != 0)
        return dc_wrap(err, "%s", path);
    *ret = dc_steal(text);
    return 0;
}

/* --- Checksums --- */

int dc_age_sum_key_make(const struct dc_age_identity *id, struct dc_age_sum_key *ret,
                        struct dc_err *err)
{
    if (dc_age_hkdf(id->secret, DC_AGE_KEY, NULL, 0, "decant.dev/sum/inner", ret->inner, err) !=
        0)
        return -1;
    return dc_age_hkdf(id->secret, DC_AGE_KEY, NULL, 0, "decant.dev/sum/outer", ret->outer,
                       err);
}

/*
 * Poly1305 followed by HMAC is several times faster than SHA-256. Reusing the Poly1305 key is
 * safe here because its tags are never revealed.
 */
int dc_age_keyed_checksum(const struct dc_age_sum_key *key, const void *data, size_t len,
                          uint8_t ret[DC_AGE_KEY], struct dc_err *err)
{
    uint8_t tag[DC_AGE_TAG];

    if (dc_age_poly1305(key->inner, data, len, tag, err) != 0)
        return -1;
    return dc_age_hmac(key->outer, tag, sizeof tag, ret, err);
}
