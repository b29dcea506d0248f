// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_object.c - the URL of an object in a bucket, and the store's error responses. */
#include <ctype.h>

#include "base/num.h"
#include "bucket/error_response.h"
#include "bucket/session.h"
#include "bucket/token_exchange.h"
#include "fuzz/fuzz.h"
#include "fuzz/store.h"
#include "xml/xml.h"

static void read_refusal(const char *text)
{
    struct dc_bucket_error r;
    struct dc_err err = {0};

    dc_bucket_error_parse(text, &r);
    assert(strlen(r.code) < sizeof r.code && strlen(r.message) < sizeof r.message);
    for (const char *c = r.message; *c; c++)
        assert(!iscntrl((unsigned char)*c));
    (void)dc_fail(&err, DC_REMOTE, 0, "status");
    dc_bucket_error_explain(&r, "name", false, &err);
    assert(err.kind != DC_OK && err.msg[0]);
}

static void read_document(const char *text)
{
    DC_AUTO(dc_xml_done) struct dc_xml document = dc_xml_parse(text);

    assert(!document.is_whole || document.root->is_whole);
    dc_xml_foreach (document.root, "Contents", e)
        assert(e->parent == document.root && strlen(dc_xml_text(e, "Key")) < strlen(text));
}

/* Each call that reads a document gets the text as its answer. IDs become parts of queries. */
static void read_answers(const char *text, const char *url)
{
    static const enum dc_store_op ops[] = {
        DC_STORE_LIST,  DC_STORE_LIST_VERSIONS, DC_STORE_LIST_UPLOADS, DC_STORE_LIST_PARTS,
        DC_STORE_BEGIN, DC_STORE_COMPLETE,      DC_STORE_CHECK_LOCKS,  DC_STORE_GET_LOCK};
    struct fuzz_store store;

    fuzz_store_open(&store, url, NULL);
    for (size_t i = 0; i < DC_LEN(ops); i++) {
        struct dc_multipart upload = {.id = strdup("1")};
        struct dc_store_call c = {
            .store = store.objects, .op = ops[i], .name = "b", .upload = &upload};

        fuzz_answer = text;
        dc_store_start(&c);
        while (!c.finished)
            (void)dc_store_step(store.objects, true, &(struct dc_err){0});
        for (size_t k = 0; c.err.kind == DC_OK && k < c.n_entries; k++)
            assert(!strpbrk(c.entries[k].version, " &#?/\r\n"));
        dc_store_end(&c);
        dc_multipart_done(&upload);
    }
    fuzz_store_close(&store);
}

/* The token becomes part of a header. */
static void read_token(const char *text, int status)
{
    char *token = NULL;
    unsigned seconds = 0;
    struct dc_err err = {0};

    if (dc_google_token_response_parse(status, text, &token, &seconds, &err) == 0)
        assert(!strpbrk(token, "\r\n"));
    free(token);
}

/*
 * The credentials become part of a header. An error response may repeat any part of the token.
 */
static void read_login(const char *text, enum dc_exchange_step step, int status)
{
    const struct dc_exchange_response answer = {step, status, text, text + strlen(text) / 2, 1};
    struct dc_session_credentials login = {0};
    struct dc_err err = {0};

    if (dc_exchange_parse(&answer, &login, &err) == 0)
        assert(!strpbrk(login.header, "\r\n") && dc_credentials_renewal_ms(&login, 1) > 0);
    dc_session_credentials_done(&login);
}

/* The region that a server reports becomes part of an Amazon host name. */
static void read_url(const char *text, bool is_folder)
{
    struct dc_object_url u = {0};
    struct dc_err err = {0};

    if ((is_folder ? dc_prefix_url_parse : dc_object_url_parse)(text, &u, &err) != 0) {
        assert(err.kind == DC_BAD_INPUT);
        return;
    }
    (void)dc_object_url_set_region(&u, text + strlen(text) / 2);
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
    read_document(text);
    read_answers(text, "s3://bucket/a/b");
    read_answers(text, "gs://bucket/a/b");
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
