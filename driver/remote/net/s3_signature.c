// SPDX-License-Identifier: Apache-2.0
/*
 * net/s3_signature.c - AWS Signature Version 4, as specified in "Signature Calculations for the
 * Authorization Header" in the S3 API reference.
 *
 * libcurl's signer is not used, because its result depends on the version: 7.88 does not sort
 * the query, and 8.14 signs %2B as a space.
 */
#include "net/s3_signature.h"

#include <ctype.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "decant/cleanup.h"
#include "net/url.h"

#define ALGORITHM "AWS4-HMAC-SHA256"
#define BLANKS    " \t"
/* Far more than the longest URL and headers that a server accepts. */
#define TEXT_MAX (4 * DC_MIB)

/* A query parameter or a header, in canonical form. */
struct field {
    char *name;
    char *value;
    size_t position;
};

struct field_list {
    struct field *items;
    size_t count;
};

struct signing_time {
    char day[sizeof "20130524"];
    char timestamp[sizeof "20130524T000000Z"];
};

static void free_fields(struct field_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->items[i].name);
        dc_secret_free(&list->items[i].value);
    }
    free(list->items);
}

/* Takes the text out of both buffers. */
static bool append_field(struct field_list *list, struct dc_buf *name, struct dc_buf *value)
{
    struct field *items = reallocarray(list->items, list->count + 1, sizeof *items);

    if (!items)
        return false;
    list->items = items;
    struct field *added = &items[list->count];
    *added = (struct field){dc_buf_steal(name), dc_buf_steal(value), list->count};
    list->count++;
    return added->name && added->value;
}

/* --- The path and the query --- */

enum url_part { URL_PATH, URL_QUERY };

/* Decodes a part of a URL as a server does, and encodes it in the one way that is signed. */
static void add_canonical_text(struct dc_buf *out, const char *text, size_t len,
                               enum url_part part)
{
    for (size_t i = 0; i < len; i++) {
        char byte[] = {text[i], '\0'};

        if (text[i] == '+' && part == URL_QUERY) {
            byte[0] = ' ';
        } else if (text[i] == '%' && i + 2 < len && isxdigit((unsigned char)text[i + 1]) &&
                   isxdigit((unsigned char)text[i + 2])) {
            byte[0] = (char)strtol((char[]){text[i + 1], text[i + 2], '\0'}, NULL, 16);
            i += 2;
        }
        if (byte[0] == '\0')
            (void)dc_buf_adds(out, "%00");
        else
            (void)dc_buf_add_escaped(out, byte, part == URL_PATH ? "/" : "");
    }
}

static int compare_parameters(const void *left, const void *right)
{
    const struct field *a = left, *b = right;
    const int order = strcmp(a->name, b->name);

    return order != 0 ? order : strcmp(a->value, b->value);
}

static bool add_canonical_query(struct dc_buf *out, const char *query)
{
    DC_AUTO(free_fields) struct field_list list = {0};

    for (query += strspn(query, "&"); *query; query += strspn(query, "&")) {
        dc_autobuf struct dc_buf name = DC_BUF(TEXT_MAX), value = DC_BUF(TEXT_MAX);
        const size_t len = strcspn(query, "&"), name_len = strcspn(query, "=&");

        add_canonical_text(&name, query, name_len, URL_QUERY);
        if (name_len < len)
            add_canonical_text(&value, query + name_len + 1, len - name_len - 1, URL_QUERY);
        if (!append_field(&list, &name, &value))
            return false;
        query += len;
    }
    if (list.count > 0)
        qsort(list.items, list.count, sizeof *list.items, compare_parameters);
    for (size_t i = 0; i < list.count; i++)
        (void)dc_buf_addf(out, "%s%s=%s", i > 0 ? "&" : "", list.items[i].name,
                          list.items[i].value);
    return dc_buf_adds(out, "\n");
}

/* --- Headers --- */

static bool has_name(const char *line, const char *name)
{
    return strncasecmp(line, name, strlen(name)) == 0 && line[strlen(name)] == ':';
}

static int compare_headers(const void *left, const void *right)
{
    const struct field *a = left, *b = right;
    const int order = strcmp(a->name, b->name);

    return order != 0 ? order : (a->position > b->position) - (a->position < b->position);
}

/* Skips headers without a value, which curl does not send, and those that proxies change. */
static bool append_header_field(struct field_list *list, const char *line)
{
    dc_autobuf struct dc_buf name = DC_BUF(TEXT_MAX), value = DC_BUF(TEXT_MAX);
    const char *colon = strchr(line, ':');
    const char *word = colon + 1 + strspn(colon + 1, BLANKS);

    if (!*word || has_name(line, "Expect") || has_name(line, "User-Agent") ||
        has_name(line, "X-Amzn-Trace-Id") || has_name(line, "Accept-Encoding"))
        return true;
    for (const char *c = line; c < colon; c++)
        (void)dc_buf_add(&name, &(char){(char)tolower((unsigned char)*c)}, 1);
    for (; *word; word += strspn(word, BLANKS)) {
        const size_t len = strcspn(word, BLANKS);

        (void)dc_buf_addf(&value, "%s%.*s", value.len > 0 ? " " : "", (int)len, word);
        word += len;
    }
    return append_field(list, &name, &value);
}

/* Also writes the names of the signed headers to `names`. Repeated headers are joined. */
static bool add_canonical_headers(struct dc_buf *out, const struct curl_slist *lines,
                                  struct dc_buf *names)
{
    DC_AUTO(free_fields) struct field_list list = {0};

    for (; lines; lines = lines->next) {
        if (!append_header_field(&list, lines->data))
            return false;
    }
    if (list.count > 0)
        qsort(list.items, list.count, sizeof *list.items, compare_headers);
    for (size_t i = 0; i < list.count; i++) {
        const struct field *header = &list.items[i];

        if (i > 0 && strcmp(header->name, header[-1].name) == 0) {
            (void)dc_buf_addf(out, ",%s", header->value);
            continue;
        }
        (void)dc_buf_addf(out, "%s%s:%s", i > 0 ? "\n" : "", header->name, header->value);
        (void)dc_buf_addf(names, "%s%s", i > 0 ? ";" : "", header->name);
    }
    return !names->failed && dc_buf_addf(out, "\n\n%s\n", names->data);
}

static void free_lines(struct curl_slist **lines)
{
    curl_slist_free_all(*lines);
}

static bool append_line(struct curl_slist **lines, const char *start, const char *end)
{
    dc_autofree char *line = dc_asprintf("%s%s", start, end);
    struct curl_slist *longer = line ? curl_slist_append(*lines, line) : NULL;

    if (longer)
        *lines = longer;
    return longer != NULL;
}

/* Sets Host too, so that curl cannot send another spelling than the signed one. */
static bool list_headers(const struct dc_s3_signer *signer, const char *url,
                         const struct curl_slist *given, const struct signing_time *now,
                         struct curl_slist **lines)
{
    dc_autofree char *host = dc_url_host_header(url);

    for (; given; given = given->next) {
        if (!has_name(given->data, "x-amz-date") &&
            !has_name(given->data, "x-amz-content-sha256") &&
            !append_line(lines, given->data, ""))
            return false;
    }
    return host && append_line(lines, "Host: ", host) &&
           append_line(lines, "x-amz-date: ", now->timestamp) &&
           append_line(lines, "x-amz-content-sha256: ", signer->body_sha256);
}

/* --- The signature --- */

static bool add_canonical_request(struct dc_buf *out, const struct dc_s3_signer *signer,
                                  const char *url, const struct curl_slist *lines,
                                  struct dc_buf *signed_names)
{
    const char *path = strchrnul(strstr(url, "://") + strlen("://"), '/');
    const char *path_end = strchrnul(path, '?');

    (void)dc_buf_addf(out, "%s\n", signer->method);
    add_canonical_text(out, path, (size_t)(path_end - path), URL_PATH);
    return dc_buf_adds(out, "\n") && add_canonical_query(out, *path_end ? path_end + 1 : "") &&
           add_canonical_headers(out, lines, signed_names) &&
           dc_buf_adds(out, signer->body_sha256);
}

/*
 * A chain of HMACs, each the key of the next: four derive the signing key, and the last signs.
 */
static bool compute_signature(const struct dc_s3_signer *signer, const struct signing_time *now,
                              const char *request_sha256, char ret[DC_SHA256_HEX])
{
    DC_AUTO(dc_secret_free) char *secret = dc_asprintf("AWS4%s", signer->secret_key);
    dc_autofree char *text =
        dc_asprintf(ALGORITHM "\n%s\n%s/%s/s3/aws4_request\n%s", now->timestamp, now->day,
                    signer->region, request_sha256);
    const char *const messages[] = {now->day, signer->region, "s3", "aws4_request", text};
    uint8_t macs[DC_LEN(messages)][DC_SHA256_BYTES];
    const void *key = text ? secret : NULL;

    for (size_t i = 0; key && i < DC_LEN(messages); i++)
        key = HMAC(EVP_sha256(), key, i == 0 ? (int)strlen(secret) : DC_SHA256_BYTES,
                   (const uint8_t *)messages[i], strlen(messages[i]), macs[i], NULL);
    if (key)
        dc_sha256_to_hex(key, ret);
    explicit_bzero(macs, sizeof macs);
    return key != NULL;
}

static struct signing_time format_time(int64_t wall_ms)
{
    struct signing_time text = {0};
    struct tm utc = {0};

    (void)gmtime_r(&(time_t){wall_ms / 1000}, &utc);
    (void)strftime(text.day, sizeof text.day, "%Y%m%d", &utc);
    (void)strftime(text.timestamp, sizeof text.timestamp, "%Y%m%dT%H%M%SZ", &utc);
    return text;
}

int dc_s3_sign_request(const struct dc_s3_signer *signer, const char *url,
                       const struct curl_slist *headers, int64_t wall_ms,
                       struct curl_slist **ret, struct dc_err *err)
{
    const struct signing_time now = format_time(wall_ms);
    DC_AUTO(free_lines) struct curl_slist *lines = NULL;
    dc_autobuf struct dc_buf request = DC_BUF(TEXT_MAX), names = DC_BUF(TEXT_MAX),
                             authorization = DC_BUF(TEXT_MAX);
    char request_sha256[DC_SHA256_HEX], signature[DC_SHA256_HEX];

    /* A line break would allow header injection. */
    if (strpbrk(signer->access_key, "\r\n"))
        return dc_fail(err, DC_BAD_INPUT, 0, "the access key ID contains a line break");
    if (!list_headers(signer, url, headers, &now, &lines) ||
        !add_canonical_request(&request, signer, url, lines, &names))
        return dc_fail(err, DC_NO_MEMORY, 0, "S3 signature");
    if (dc_sha256_hex(request.data, request.len, request_sha256, err) != 0)
        return -1;
    if (!compute_signature(signer, &now, request_sha256, signature) ||
        !dc_buf_addf(&authorization,
                     ALGORITHM
                     " Credential=%s/%s/%s/s3/aws4_request, SignedHeaders=%s, Signature=%s",
                     signer->access_key, now.day, signer->region, names.data, signature) ||
        !append_line(&lines, "Authorization: ", authorization.data))
        return dc_fail(err, DC_NO_MEMORY, 0, "S3 signature");
    *ret = dc_steal(lines);
    return 0;
}

void dc_s3_signer_done(struct dc_s3_signer *signer)
{
    free(signer->method);
    free(signer->region);
    free(signer->access_key);
    dc_secret_free(&signer->secret_key);
    free(signer->body_sha256);
    *signer = (struct dc_s3_signer){0};
}
