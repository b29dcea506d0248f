// SPDX-License-Identifier: Apache-2.0
/* age/header.c - writes and parses the header of an age file. */
#include "age/header.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

#define X25519_INFO "age-encryption.org/v1/X25519"
#define WRITER      "decant.dev/writer"
#define BASE64      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
#define MAC_MARK    "\n--- "
enum { FILE_KEY = 16, NONCE = 16, KEY_DIGITS = 43, COLUMNS = 64, WORDS = 3 };

static const char *const kinds[] = {[DC_AGE_VOLUME] = "volume",
                                    [DC_AGE_INDEX] = "index",
                                    [DC_AGE_TEXT] = "text",
                                    [DC_AGE_FILES] = "files"};

/* Key material, grouped so that it can be wiped from the stack. */
struct secrets {
    uint8_t file_key[FILE_KEY], ephemeral[DC_AGE_KEY], shared[DC_AGE_KEY], derived[DC_AGE_KEY];
};

static void wipe_secrets(struct secrets *s)
{
    explicit_bzero(s, sizeof *s);
}

/* Derives the key that wraps the file key from s->shared, into s->derived. */
static int derive_wrap_key(struct secrets *s, const uint8_t share[DC_AGE_KEY],
                           const struct dc_age_identity *id, struct dc_err *err)
{
    uint8_t salt[2 * DC_AGE_KEY];

    memcpy(salt, share, DC_AGE_KEY);
    memcpy(salt + DC_AGE_KEY, id->recipient, DC_AGE_KEY);
    return dc_age_hkdf(s->shared, DC_AGE_KEY, salt, sizeof salt, X25519_INFO, s->derived, err);
}

static int compute_writer_proof(struct secrets *s, const struct dc_age_identity *id,
                                enum dc_age_kind kind, uint8_t ret[DC_AGE_KEY],
                                struct dc_err *err)
{
    const size_t len = strlen(kinds[kind]);
    uint8_t text[FILE_KEY + 16];

    if (dc_age_hkdf(id->secret, DC_AGE_KEY, NULL, 0, WRITER, s->derived, err) != 0)
        return -1;
    memcpy(text, s->file_key, FILE_KEY);
    memcpy(text + FILE_KEY, kinds[kind], len);
    int rc = dc_age_hmac(s->derived, text, FILE_KEY + len, ret, err);
    explicit_bzero(text, sizeof text);
    return rc;
}

static int make_mac(struct secrets *s, const void *header, size_t len, uint8_t ret[DC_AGE_KEY],
                    struct dc_err *err)
{
    if (dc_age_hkdf(s->file_key, FILE_KEY, NULL, 0, "header", s->derived, err) != 0)
        return -1;
    return dc_age_hmac(s->derived, header, len, ret, err);
}

/* --- Write --- */

/* Encodes a key as unpadded base64, as age requires. Returns ret. */
static const char *encode_key(const uint8_t key[DC_AGE_KEY], char ret[KEY_DIGITS + 1])
{
    for (unsigned i = 0; i < KEY_DIGITS; i++) {
        const unsigned at = 6 * i / 8;
        const unsigned two = (unsigned)key[at] << 8 | (at + 1 < DC_AGE_KEY ? key[at + 1] : 0u);

        ret[i] = BASE64[two >> (10 - 6 * i % 8) & 63];
    }
    ret[KEY_DIGITS] = '\0';
    return ret;
}

int dc_age_header_make(const struct dc_age_identity *id, enum dc_age_kind kind,
                       uint8_t ret_bytes[DC_AGE_WRITTEN_HEADER_MAX], struct dc_age_payload *ret,
                       struct dc_err *err)
{
    static const uint8_t zeros[DC_AGE_NONCE];
    DC_AUTO(wipe_secrets) struct secrets s = {0};
    uint8_t share[DC_AGE_KEY], wrapped[DC_AGE_KEY], proof[DC_AGE_KEY], mac[DC_AGE_KEY];
    char *text = (char *)ret_bytes, digits[3][KEY_DIGITS + 1];

    assert(kind != DC_AGE_ANY_KIND);
    if (dc_age_random(s.file_key, FILE_KEY, err) != 0 ||
        dc_age_random(s.ephemeral, DC_AGE_KEY, err) != 0 ||
        dc_age_x25519(s.ephemeral, NULL, share, err) != 0 ||
        dc_age_x25519(s.ephemeral, id->recipient, s.shared, err) != 0 ||
        derive_wrap_key(&s, share, id, err) != 0 ||
        dc_age_encrypt(s.derived, zeros, s.file_key, FILE_KEY, wrapped, err) != 0 ||
        compute_writer_proof(&s, id, kind, proof, err) != 0)
        return -1;
    size_t len = (size_t)snprintf(text, DC_AGE_WRITTEN_HEADER_MAX,
                                  DC_AGE_MAGIC "-> X25519 %s\n%s\n-> " WRITER " %s %s\n%s\n---",
                                  encode_key(share, digits[0]), encode_key(wrapped, digits[1]),
                                  kinds[kind], id->name, encode_key(proof, digits[2]));
    if (make_mac(&s, text, len, mac, err) != 0)
        return -1;
    len += (size_t)snprintf(text + len, DC_AGE_WRITTEN_HEADER_MAX - len, " %s\n",
                            encode_key(mac, digits[0]));
    assert(len + NONCE <= DC_AGE_WRITTEN_HEADER_MAX);
    ret->start = (uint32_t)(len + NONCE);
    if (dc_age_random(ret_bytes + len, NONCE, err) != 0)
        return -1;
    return dc_age_hkdf(s.file_key, FILE_KEY, ret_bytes + len, NONCE, "payload", ret->key, err);
}

/* --- Parse --- */

struct text_span {
    const char *at;
    size_t len;
};

struct stanza {
    struct text_span words[WORDS]; /* The stanza's first few arguments. */
    size_t n_words;
    struct text_span body; /* The first line of the stanza's body. */
};

static bool is_word(struct text_span t, const char *word)
{
    return t.at && t.len == strlen(word) && memcmp(t.at, word, t.len) == 0;
}

/* Returns the value of a base64 digit, or -1 if c is not one. */
static int find_digit(char c)
{
    static const char digits[] = BASE64;
    const char *found = c ? strchr(digits, c) : NULL;

    return found ? (int)(found - digits) : -1;
}

/* Returns whether t is canonical unpadded base64, whose unused trailing bits are zero. */
static bool is_base64(struct text_span t)
{
    for (size_t i = 0; i < t.len; i++)
        if (find_digit(t.at[i]) < 0)
            return false;
    const int spare = (1 << (6 * t.len % 8)) - 1;
    return t.len % 4 != 1 && (t.len == 0 || (find_digit(t.at[t.len - 1]) & spare) == 0);
}

static bool decode_key(struct text_span t, uint8_t ret[DC_AGE_KEY])
{
    unsigned bits = 0, have = 0, bytes = 0;

    if (t.len != KEY_DIGITS || !is_base64(t))
        return false;
    for (size_t i = 0; i < t.len; i++) {
        bits = (bits << 6 | (unsigned)find_digit(t.at[i])) & 0xffff;
        have += 6;
        if (have >= 8) {
            have -= 8;
            ret[bytes++] = (uint8_t)(bits >> have);
        }
    }
    return true;
}

/*
 * Returns the text before the next `end` character, or all of it, and advances *rest past that
 * character.
 */
static struct text_span take_until(struct text_span *rest, char end)
{
    const char *found = memchr(rest->at, end, rest->len);
    const struct text_span first = {rest->at, found ? (size_t)(found - rest->at) : rest->len};
    const size_t taken = first.len + (found != NULL);

    *rest = (struct text_span){rest->at + taken, rest->len - taken};
    return first;
}

static bool parse_stanza_arguments(struct text_span line, struct stanza *ret)
{
    if (line.len == 0 || line.at[line.len - 1] == ' ' || !is_word(take_until(&line, ' '), "->"))
        return false;
    for (size_t i = 0; i < line.len; i++)
        if (line.at[i] < ' ' || line.at[i] > '~')
            return false;
    for (; line.len > 0; ret->n_words++) {
        const struct text_span word = take_until(&line, ' ');

        if (word.len == 0)
            return false;
        if (ret->n_words < WORDS)
            ret->words[ret->n_words] = word;
    }
    return ret->n_words > 0;
}

/* Parses one stanza and advances *rest, which must contain whole lines. */
static bool parse_stanza(struct text_span *rest, struct stanza *ret)
{
    *ret = (struct stanza){0};
    if (!parse_stanza_arguments(take_until(rest, '\n'), ret))
        return false;
    while (rest->len > 0) {
        const struct text_span line = take_until(rest, '\n');

        if (line.len > COLUMNS || !is_base64(line))
            return false;
        if (!ret->body.at)
            ret->body = line;
        if (line.len < COLUMNS)
            return true;
    }
    return false;
}

/* --- Open --- */

struct header_opener {
    const struct dc_age_keys *keys;
    struct secrets secrets;
    /* The identity that unwrapped the file key, or NULL. */
    const struct dc_age_identity *identity;
    struct stanza writer; /* The decant.dev/writer stanza, zeroed if absent. */
};

static void wipe_opening(struct header_opener *o)
{
    wipe_secrets(&o->secrets);
}

static int fail_damaged(struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0, "the header of the encrypted file is damaged");
}

static int unwrap_file_key(struct header_opener *o, const struct stanza *x, struct dc_err *err)
{
    static const uint8_t zeros[DC_AGE_NONCE];
    uint8_t share[DC_AGE_KEY], wrapped[DC_AGE_KEY];
    struct secrets *s = &o->secrets;

    if (x->n_words != 2 || !decode_key(x->words[1], share) || !decode_key(x->body, wrapped))
        return fail_damaged(err);
    for (unsigned i = 0; !o->identity && i < o->keys->n; i++) {
        const struct dc_age_identity *id = &o->keys->identities[i];
        bool fits;

        if (dc_age_x25519(id->secret, share, s->shared, err) != 0 ||
            derive_wrap_key(s, share, id, err) != 0 ||
            dc_age_decrypt(s->derived, zeros, wrapped, FILE_KEY, s->file_key, &fits, err) != 0)
            return -1;
        o->identity = fits ? id : NULL;
    }
    return 0;
}

static int read_stanzas(struct header_opener *o, struct text_span rest, struct dc_err *err)
{
    struct stanza stanza;

    do {
        if (!parse_stanza(&rest, &stanza))
            return fail_damaged(err);
        if (is_word(stanza.words[0], WRITER) && stanza.n_words == WORDS)
            o->writer = stanza;
        if (is_word(stanza.words[0], "X25519") && unwrap_file_key(o, &stanza, err) != 0)
            return -1;
    } while (rest.len > 0);
    return 0;
}

static int fail_wrong_key(const struct header_opener *o, struct dc_err *err)
{
    const struct text_span name = o->writer.words[2];

    for (unsigned i = 0; i < o->keys->n; i++)
        if (is_word(name, o->keys->identities[i].name))
            return fail_damaged(err);
    if (name.len != DC_AGE_KEY_NAME - 1)
        return dc_fail(err, DC_DENIED, 0,
                       "wrong key: the file is encrypted with a different key");
    return dc_fail(err, DC_DENIED, 0,
                   "wrong key: the file is encrypted with the identity whose public key begins "
                   "with %.*s; add that identity to the key file or Secret",
                   (int)name.len, name.at);
}

static int check_writer(struct header_opener *o, enum dc_age_kind kind, struct dc_err *err)
{
    uint8_t is[DC_AGE_KEY], wanted[DC_AGE_KEY];

    if (compute_writer_proof(&o->secrets, o->identity, kind, wanted, err) != 0)
        return -1;
    if (decode_key(o->writer.body, is) && dc_age_is_equal(is, wanted, sizeof is))
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "the file is encrypted for this key, but Decant did not write it as %s %s "
                   "with this key; it may have been forged or swapped with another file",
                   kind == DC_AGE_INDEX ? "an" : "a", kinds[kind]);
}

int dc_age_header_open(const struct dc_age_keys *keys, enum dc_age_kind kind, const void *data,
                       size_t len, struct dc_age_payload *ret, unsigned *ret_identity,
                       struct dc_err *err)
{
    DC_AUTO(wipe_opening) struct header_opener o = {.keys = keys};
    const size_t magic = strlen(DC_AGE_MAGIC);
    const char *text = data, *mark = memmem(data, len, MAC_MARK, strlen(MAC_MARK));
    uint8_t is[DC_AGE_KEY], wanted[DC_AGE_KEY];

    ret->start = 0;
    if (memcmp(data, DC_AGE_MAGIC, DC_MIN(len, magic)) != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "a key was provided, but the file is not encrypted with age; either the "
                       "file was replaced, or the key is not needed");
    const size_t stanzas_end = mark ? (size_t)(mark - text) + 1 : len;
    const size_t digits = stanzas_end + strlen("--- "), nonce = digits + KEY_DIGITS + 1;
    if (len < nonce + NONCE)
        return 0;
    if (text[nonce - 1] != '\n' ||
        !decode_key((struct text_span){text + digits, KEY_DIGITS}, is))
        return fail_damaged(err);
    if (read_stanzas(&o, (struct text_span){text + magic, stanzas_end - magic}, err) != 0)
        return -1;
    if (!o.identity)
        return fail_wrong_key(&o, err);
    if (make_mac(&o.secrets, text, digits - 1, wanted, err) != 0)
        return -1;
    if (!dc_age_is_equal(is, wanted, sizeof is))
        return fail_damaged(err);
    if ((kind != DC_AGE_ANY_KIND && check_writer(&o, kind, err) != 0) ||
        dc_age_hkdf(o.secrets.file_key, FILE_KEY, (const uint8_t *)text + nonce, NONCE,
                    "payload", ret->key, err) != 0)
        return -1;
    ret->start = (uint32_t)(nonce + NONCE);
    *ret_identity = (unsigned)(o.identity - keys->identities);
    return 0;
}

void dc_age_header_key_name(const char *text, char ret[DC_AGE_KEY_NAME])
{
    const char *stanza = strstr(text, "\n-> " WRITER " ");

    _Static_assert(DC_AGE_KEY_NAME == 13, "the width of the conversion");
    if (!stanza || sscanf(stanza, "\n-> " WRITER " %*s %12[a-z0-9]", ret) != 1)
        ret[0] = '\0';
}
