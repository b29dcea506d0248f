// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_object.c - a URL of an object in a bucket, and what its store says instead of the object. */
#include <ctype.h>

#include "bucket/session.h"
#include "bucket/token_exchange.h"
#include "bucket/versions.h"
#include "bucket/xml.h"
#include "fuzz/fuzz.h"

static void read_refusal(const char *text)
{
    struct dc_refusal r;
    struct dc_err err = {0};

    dc_refusal_parse(text, &r);
    assert(strlen(r.code) < sizeof r.code && strlen(r.message) < sizeof r.message);
    for (const char *c = r.message; *c; c++)
        assert(!iscntrl((unsigned char)*c));
    (void)dc_fail(&err, DC_REMOTE, 0, "status");
    dc_refusal_explain(&r, "name", false, &err);
    assert(err.kind != DC_OK && err.msg[0]);
}

static void read_list(const char *text)
{
    const char *end = NULL;
    char key[16];

    (void)dc_xml_is_whole(text, "List");
    for (const char *at = text; (at = dc_xml_element(at, "Contents", &end)); at = end) {
        assert(at > text && at <= end && end <= text + strlen(text));
        (void)dc_xml_text(at, end, "Key", key, sizeof key);
        assert(strlen(key) < sizeof key);
    }
}

/* IDs become parts of queries. */
static void read_versions(const char *text)
{
    struct dc_version_list list = {.folder = "a/", .prefix = "b"};
    struct dc_oldest_version oldest = {.name = "b"};
    struct dc_err err = {0};

    if (dc_version_list_take(&list, text, dc_oldest_version_take, &oldest, &err) != 0)
        return;
    char *query = dc_version_list_query(&list);
    assert(query && !strpbrk(query, " #?\r\n") && !strpbrk(oldest.id, " &#?/\r\n"));
    assert(list.has_ended || list.key[0]);
    free(query);
}

/* It becomes a part of a header. */
static void read_token(const char *text, int status)
{
    char *token = NULL;
    unsigned seconds = 0;
    struct dc_err err = {0};

    if (dc_google_answer_parse(status, text, &token, &seconds, &err) == 0)
        assert(!strpbrk(token, "\r\n"));
    free(token);
}

/* So does this. A refusal may repeat any part of the token. */
static void read_login(const char *text, enum dc_exchange_step step, int status)
{
    const struct dc_exchange_answer answer = {step, status, text, text + strlen(text) / 2, 1};
    struct dc_login login = {0};
    struct dc_err err = {0};

    if (dc_exchange_parse(&answer, &login, &err) == 0)
        assert(!strpbrk(login.header, "\r\n") && dc_login_renewal_ms(&login, 1) > 0);
    dc_login_done(&login);
}

/* What a server says of its region becomes a part of a host's name at Amazon's. */
static void read_url(const char *text, bool is_folder)
{
    struct dc_object_url u = {0};
    struct dc_err err = {0};

    if ((is_folder ? dc_folder_url_parse : dc_object_url_parse)(text, &u, &err) != 0) {
        assert(err.kind == DC_BAD_INPUT);
        return;
    }
    (void)dc_object_url_move(&u, text + strlen(text) / 2);
    char *url = dc_object_request_url(&u);
    assert(url && (strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0));
    free(url);
    dc_object_url_done(&u);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(1, size + 1);

    assert(text);
    memcpy(text, data, size);
    read_refusal(text);
    read_list(text);
    read_versions(text);
    read_token(text, 200);
    read_token(text, 400);
    for (int step = DC_EXCHANGE_S3; step <= DC_EXCHANGE_GOOGLE_ACCOUNT; step++) {
        read_login(text, (enum dc_exchange_step)step, 200);
        read_login(text, (enum dc_exchange_step)step, 400);
    }
    read_url(text, false);
    read_url(text, true);
    free(text);
    return 0;
}
