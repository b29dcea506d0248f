// SPDX-License-Identifier: Apache-2.0
/*
 * kube/json_compression.c - dictionary compression of JSON text.
 *
 * A two-byte code stands for a string with its quotes, plus the colon if it is a key. A
 * one-byte code between quotes stands for the object's name, UID or version. Each code starts
 * with a control character, which never occurs in compact JSON (RFC 8259, section 7).
 */
#include "kube/json_compression.h"

#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"

#define FIRST_BYTES  "\1\2\3\4\5\6"
#define OWN_BYTES    "\21\22\23"
#define SECOND_BYTES 128u
#define CODES        ((sizeof FIRST_BYTES - 1) * SECOND_BYTES)
/* Limit the codes for values, which are unbounded in number, to leave room for keys. */
#define VALUES_MAX 256u
#define STRING_MAX 128u

void dc_kube_text_codes_done(struct dc_kube_text_codes *c)
{
    json_decref(c->codes);
    json_decref(c->strings);
    *c = (struct dc_kube_text_codes){0};
}

/*
 * Whether other objects may share this value. One with a digit is usually a timestamp, a UID or
 * a numbered name.
 */
static bool is_likely_repeated(const char *value, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (value[i] >= '0' && value[i] <= '9')
            return false;
    return true;
}

/* Return the string's code, assigning one if possible. Returns CODES if it gets none. */
static size_t find_code(struct dc_kube_text_codes *c, const char *string, size_t len)
{
    const json_t *known = json_object_getn(c->codes, string, len);
    const size_t next = json_array_size(c->strings);
    const bool is_value = string[len - 1] != ':';

    if (known)
        return (size_t)json_integer_value(known);
    if (next == CODES || len > STRING_MAX ||
        (is_value && (c->n_values == VALUES_MAX || !is_likely_repeated(string, len))) ||
        json_array_append_new(c->strings, json_stringn(string, len)) != 0)
        return CODES;
    c->n_values += is_value;
    (void)json_object_setn_new(c->codes, string, len, json_integer((json_int_t)next));
    return next;
}

/*
 * Return the one-byte code if the quoted string is the object's name, UID or version, or else
 * 0.
 */
static char find_own_code(const struct dc_kube_own_values *own, const char *string, size_t len)
{
    for (size_t i = 0; len > 2 && i < DC_LEN(own->texts); i++)
        if (strncmp(own->texts[i], string + 1, len - 2) == 0 && !own->texts[i][len - 2])
            return OWN_BYTES[i];
    return '\0';
}

/* Return the length of a JSON string, including its quotes and a key's colon. */
static size_t string_length(const char *string)
{
    size_t n = 1;

    while (string[n] != '"')
        n += string[n] == '\\' ? 2 : 1;
    return n + (string[n + 1] == ':' ? 2 : 1);
}

void dc_kube_text_encode(struct dc_kube_text_codes *c, const struct dc_kube_own_values *own,
                         char *text)
{
    char *to = text;

    if (!c->codes)
        c->codes = json_object();
    if (!c->strings)
        c->strings = json_array();
    for (const char *from = text; *from;) {
        const bool is_string = *from == '"';
        const size_t len = is_string ? string_length(from) : strcspn(from, "\"");
        const char own_code =
            is_string && from[len - 1] != ':' ? find_own_code(own, from, len) : (char)'\0';
        const size_t code = is_string && !own_code ? find_code(c, from, len) : CODES;

        if (own_code) {
            *to++ = '"';
            *to++ = own_code;
            *to++ = '"';
        } else if (code < CODES) {
            *to++ = FIRST_BYTES[code / SECOND_BYTES];
            *to++ = (char)(SECOND_BYTES + code % SECOND_BYTES);
        } else {
            memmove(to, from, len);
            to += len;
        }
        from += len;
    }
    *to = '\0';
}

/* Decompress `text` into `to`, and return the length. If `to` is NULL, only measure it. */
static size_t expand_codes(const struct dc_kube_text_codes *c,
                           const struct dc_kube_own_values *own, const char *text, char *to)
{
    size_t n = 0;

    while (*text) {
        const char *part = text;
        size_t len = strcspn(text, FIRST_BYTES OWN_BYTES);

        if (len > 0) {
            text += len;
        } else if (*text >= OWN_BYTES[0]) {
            part = own->texts[*text++ - OWN_BYTES[0]];
            len = strlen(part);
        } else {
            size_t code =
                (size_t)(text[0] - 1) * SECOND_BYTES + (unsigned char)text[1] % SECOND_BYTES;
            const json_t *string = json_array_get(c->strings, code);

            part = json_string_value(string);
            len = json_string_length(string);
            text += 2;
        }
        if (to)
            memcpy(to + n, part, len);
        n += len;
    }
    return n;
}

char *dc_kube_text_decode(const struct dc_kube_text_codes *c,
                          const struct dc_kube_own_values *own, const char *text)
{
    char *whole = dc_xmalloc(expand_codes(c, own, text, NULL) + 1);

    whole[expand_codes(c, own, text, whole)] = '\0';
    return whole;
}
