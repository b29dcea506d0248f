// SPDX-License-Identifier: Apache-2.0
/*
 * kube/key_codes.c - see key_codes.h.
 *
 * A code stands for a key with its quotes and its colon. Its first byte is a control character, which compact JSON never
 * has (RFC 8259, section 7); its second one is no ASCII, so that no name ends in it.
 */
#include "kube/key_codes.h"

#include <stdlib.h>
#include <string.h>

#define FIRST_BYTES  "\1\2\3\4"
#define SECOND_BYTES 128u
#define CODES        ((sizeof FIRST_BYTES - 1) * SECOND_BYTES)
#define KEY_MAX      128u

void dc_kube_key_codes_done(struct dc_kube_key_codes *c)
{
    json_decref(c->codes);
    json_decref(c->keys);
    *c = (struct dc_kube_key_codes){0};
}

/* CODES: it has none. */
static size_t find_code(struct dc_kube_key_codes *c, const char *key, size_t len)
{
    const json_t *known = json_object_getn(c->codes, key, len);
    size_t next = json_array_size(c->keys);

    if (known)
        return (size_t)json_integer_value(known);
    if (next == CODES || len > KEY_MAX ||
        json_array_append_new(c->keys, json_stringn(key, len)) != 0)
        return CODES;
    (void)json_object_setn_new(c->codes, key, len,
                               json_integer((json_int_t)next)); /* or it gets another */
    return next;
}

/* With both quotes. */
static size_t string_length(const char *string)
{
    size_t n = 1;

    while (string[n] != '"')
        n += string[n] == '\\' ? 2 : 1;
    return n + 1;
}

void dc_kube_keys_encode(struct dc_kube_key_codes *c, char *text)
{
    char *to = text;

    if (!c->codes)
        c->codes = json_object();
    if (!c->keys)
        c->keys = json_array();
    for (const char *from = text; *from;) {
        size_t len = *from == '"' ? string_length(from) : strcspn(from, "\"");
        size_t code = from[len] == ':' ? find_code(c, from, len + 1) : CODES;

        if (code == CODES) {
            memmove(to, from, len);
            to += len;
            from += len;
            continue;
        }
        *to++ = FIRST_BYTES[code / SECOND_BYTES];
        *to++ = (char)(SECOND_BYTES + code % SECOND_BYTES);
        from += len + 1;
    }
    *to = '\0';
}

/* Answers the length; to NULL: only that. */
static size_t expand_codes(const struct dc_kube_key_codes *c, const char *text, char *to)
{
    size_t n = 0;

    while (*text) {
        const char *part = text;
        size_t len = strcspn(text, FIRST_BYTES);

        text += len;
        if (len == 0) {
            size_t code =
                (size_t)(text[0] - 1) * SECOND_BYTES + (unsigned char)text[1] % SECOND_BYTES;
            const json_t *key = json_array_get(c->keys, code);

            part = json_string_value(key);
            len = json_string_length(key);
            text += 2;
        }
        if (to)
            memcpy(to + n, part, len);
        n += len;
    }
    return n;
}

char *dc_kube_keys_decode(const struct dc_kube_key_codes *c, const char *text)
{
    char *whole = malloc(expand_codes(c, text, NULL) + 1);

    if (whole)
        whole[expand_codes(c, text, whole)] = '\0';
    return whole;
}
