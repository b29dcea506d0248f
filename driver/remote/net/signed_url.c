// SPDX-License-Identifier: Apache-2.0
/* net/signed_url.c - reads the query parameters of signed URLs. */
#include "net/signed_url.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "net/url.h"

/*
 * The query parameters of each URL signing scheme, as patterns. The first holds the signature,
 * and the others may change when it is renewed.
 */
static const char *const schemes[][16] = {
    {"X-Amz-Signature", "X-Amz-*"},
    {"X-Goog-Signature", "X-Goog-*"},
    {"Signature", "Expires", "*AccessKeyId", "GoogleAccessId", "Key-Pair-Id", "Policy",
     "X-Amz-Security-Token"},
    {"sig", "s[eiprstv]", "sip", "spr", "srt", "sdd", "sk[estv]", "sk[ot]id", "s[au]oid",
     "scid", "expires"},
    {"temp_url_sig", "temp_url_*"},
};

/* The next two functions return the '?' or '&' before a parameter, or the end of the query. */
static const char *find_first_parameter(const char *url)
{
    return url + strcspn(url, "?#");
}

static const char *find_next_parameter(const char *at)
{
    return at + 1 + strcspn(at + 1, "&#");
}

static bool is_parameter(const char *at)
{
    return *at == '?' || *at == '&';
}

static bool has_name(const char *at, const char *pattern)
{
    char name[64];

    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(at + 1, "=&#"), at + 1);
    return fnmatch(pattern, name, FNM_CASEFOLD) == 0;
}

static const char *find_parameter(const char *url, const char *pattern)
{
    const char *at = find_first_parameter(url);

    while (is_parameter(at) && !has_name(at, pattern))
        at = find_next_parameter(at);
    return is_parameter(at) ? at : NULL;
}

bool dc_url_has_parameter(const char *url, const char *name)
{
    return find_parameter(url, name) != NULL;
}

static bool belongs_to_signature(const char *url, const char *at)
{
    for (size_t i = 0; i < DC_LEN(schemes); i++) {
        for (const char *const *name = schemes[i]; *name; name++) {
            if (has_name(at, *name) && find_parameter(url, schemes[i][0]))
                return true;
        }
    }
    return false;
}

char *dc_url_remove_signature(const char *url)
{
    const char *at = find_first_parameter(url);
    char *copy = strdup(url);

    if (!copy)
        return NULL;
    char *const query = copy + (at - url), *end = query;
    for (; is_parameter(at); at = find_next_parameter(at)) {
        if (!belongs_to_signature(url, at))
            end = mempcpy(end, at, (size_t)(find_next_parameter(at) - at));
    }
    if (end > query)
        *query = '?';
    memcpy(end, at, strlen(at) + 1);
    return copy;
}

/*
 * Parses a query parameter that is a number of seconds or a UTC date, which is returned as Unix
 * time. Returns 0 if it is missing or invalid.
 */
static int64_t parse_seconds(const char *url, const char *pattern)
{
    static const char *const formats[] = {"%Y%m%dT%H%M%SZ", "%Y-%m-%dT%H:%M:%SZ",
                                          "%Y-%m-%dT%H:%MZ", "%Y-%m-%d"};
    const char *at = find_parameter(url, pattern);
    dc_autofree char *escaped = at ? strndup(at, (size_t)(find_next_parameter(at) - at)) : NULL;
    const char *equals = escaped ? strchr(escaped, '=') : NULL;
    dc_autofree char *value = equals ? dc_url_unescape(equals + 1) : NULL;
    uint64_t seconds = 0;

    if (!value || dc_parse_u64(value, &seconds))
        return seconds <= UINT32_MAX ? (int64_t)seconds : 0;
    for (size_t i = 0; i < DC_LEN(formats); i++) {
        struct tm utc = {0};
        const char *end = strptime(value, formats[i], &utc);

        if (end && !*end)
            return DC_MAX((int64_t)timegm(&utc), INT64_C(0));
    }
    return 0;
}

/* Whether a path segment is long and has digits, like the token of a share link. */
static bool has_token_in_path(const char *url)
{
    enum { TOKEN_MIN = 15, JWT_MIN = 100 };
    const char *end = url + strcspn(url, "?#");

    for (const char *at = url; (at = memchr(at, '/', (size_t)(end - at)));) {
        const size_t len = strcspn(++at, "/?#");
        /* File names have a dot, and the digests of registries a colon. */
        const bool is_name = strcspn(at, len < JWT_MIN ? ".:" : ":") < len;

        if (len >= TOKEN_MIN && !is_name && strcspn(at, "0123456789") < len)
            return true;
    }
    return false;
}

struct dc_url_expiry dc_url_get_expiry(const char *url)
{
    const int64_t expires_s = parse_seconds(url, "*Expires");
    const int64_t at_s =
        expires_s > 0 ? parse_seconds(url, "X-*-Date") + expires_s : parse_seconds(url, "se");

    /* A URL that was signed with temporary credentials stops working when they expire. */
    return (struct dc_url_expiry){
        .at_s = at_s,
        .is_uncertain = at_s > 0 ? dc_url_has_parameter(url, "*Security-Token")
                                 : dc_url_has_parameter(url, "*") || has_token_in_path(url)};
}
