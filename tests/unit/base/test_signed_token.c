// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_signed_token.c - signed tokens carry their payload, and cannot be forged. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/crypto/signed_token.h"
#include "base/num.h"
#include "lib/rpc_certs.h"
#include "lib/test.h"

#define NAME "decant-controller"

struct dirs {
    struct authority *ca, *next;
    char maker[64], checker[64];
};

static void begin(struct dirs *d, const struct cert *maker)
{
    static const struct cert other = {.cn = "decant-gateway", .from_s = -60, .until_s = 3600};

    (void)snprintf(d->maker, sizeof d->maker, "/tmp/decant-pass-XXXXXX");
    (void)snprintf(d->checker, sizeof d->checker, "/tmp/decant-pass-XXXXXX");
    assert_non_null(mkdtemp(d->maker));
    assert_non_null(mkdtemp(d->checker));
    d->ca = authority_new("ca");
    d->next = authority_new("next");
    const struct authority *both[] = {d->next, d->ca, NULL};
    const struct authority *one[] = {d->ca, NULL};
    cert_write(d->maker, maker, d->ca, one);
    cert_write(d->checker, &other, d->ca, both);
}

static void remove_all(const char *dir)
{
    static const char *const names[] = {"ca.crt", "tls.crt", "tls.key"};
    char path[128];

    for (size_t i = 0; i < DC_LEN(names); i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir, names[i]);
        (void)remove(path);
    }
    (void)remove(dir);
}

static void end(struct dirs *d)
{
    authority_free(d->ca);
    authority_free(d->next);
    remove_all(d->maker);
    remove_all(d->checker);
}

static char *make(const char *dir, const char *text)
{
    struct dc_err err = {0};
    char *pass = NULL;

    if (dc_signed_token_create_from_dir(dir, text, &pass, &err) != 0)
        fail_msg("%s", err.msg);
    assert_true(dc_is_signed_token(pass));
    assert_true(strlen(pass) < DC_SIGNED_TOKEN_MAX);
    assert_null(strpbrk(pass, "+/= \n"));
    return pass;
}

static void refused(const char *dir, const char *name, const char *pass, const char *text)
{
    struct dc_err err = {0};
    char *said = NULL;

    assert_int_equal(dc_signed_token_verify(dir, name, pass, &said, &err), -1);
    assert_int_equal(err.kind, DC_DENIED);
    assert_null(said);
    if (!strstr(err.msg, text))
        fail_msg("%s: expected %s", err.msg, text);
}

static const struct cert good = {
    .cn = NAME, .from_s = -60, .until_s = 3600, .usage = "clientAuth"};

TEST(verified_token_returns_its_payload)
{
    static const char *const texts[] = {"{}", "x", "{\"upload\":\"ns/\xc3\xa4\"}"};
    struct dirs d;

    begin(&d, &good);
    for (size_t i = 0; i < DC_LEN(texts); i++) {
        char *pass = make(d.maker, texts[i]), *said = NULL;
        struct dc_err err = {0};

        assert_int_equal(dc_signed_token_verify(d.checker, NAME, pass, &said, &err), 0);
        assert_string_equal(said, texts[i]);
        free(said);
        free(pass);
    }
    end(&d);
}

TEST(any_changed_byte_is_refused)
{
    struct dirs d;

    begin(&d, &good);
    char *pass = make(d.maker, "{\"fill\":\"1\"}");
    const size_t n = strlen(pass);
    for (size_t i = strlen("decant1."); i < n; i += 7) {
        char was = pass[i];
        struct dc_err err = {0};
        char *said = NULL;

        pass[i] = was == 'A' ? 'B' : 'A';
        /* The last base64 character of a part may have unused bits. */
        if (dc_signed_token_verify(d.checker, NAME, pass, &said, &err) == 0)
            assert_string_equal(said, "{\"fill\":\"1\"}");
        else
            assert_int_equal(err.kind, DC_DENIED);
        free(said);
        pass[i] = was;
    }
    pass[n / 2] = '\0';
    refused(d.checker, NAME, pass, "");
    free(pass);
    end(&d);
}

/* The text of one with the signature of another. */
TEST(parts_of_different_tokens_cannot_be_mixed)
{
    char mixed[DC_SIGNED_TOKEN_MAX];
    struct dirs d;

    begin(&d, &good);
    char *a = make(d.maker, "{\"fill\":\"1\"}"), *b = make(d.maker, "{\"fill\":\"2\"}");
    (void)snprintf(mixed, sizeof mixed, "%.*s%s", (int)(strrchr(a, '.') - a), a,
                   strrchr(b, '.'));
    refused(d.checker, NAME, mixed, "signature is invalid");
    free(a);
    free(b);
    end(&d);
}

TEST(unsuitable_certificate_is_refused)
{
    static const struct {
        struct cert cert;
        const char *text;
    } rows[] = {
        {{.cn = "decant-node", .from_s = -60, .until_s = 3600},
         "was not issued to decant-controller"},
        {{.cn = NAME, .from_s = -600, .until_s = -60}, "expired"},
        {{.cn = NAME, .from_s = 600, .until_s = 3600}, "not yet valid"},
        {{.cn = NAME, .from_s = -60, .until_s = 3600, .usage = "serverAuth"}, "purpose"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dirs d;

        begin(&d, &rows[i].cert);
        char *pass = make(d.maker, "{}");
        refused(d.checker, NAME, pass, rows[i].text);
        free(pass);
        end(&d);
    }
}

TEST(token_from_another_ca_is_refused)
{
    struct dirs a, b;

    begin(&a, &good);
    begin(&b, &good);
    char *pass = make(a.maker, "{}");
    refused(b.checker, NAME, pass, "certificate");
    free(pass);
    end(&a);
    end(&b);
}

TEST(malformed_tokens_are_refused)
{
    static const char *const rows[] = {"",
                                       "decant1.",
                                       "decant1...",
                                       "decant1.A.A.A",
                                       "decant1.e30.e30.e30",
                                       "decant2.e30.e30.e30",
                                       "decant1.e30.e30",
                                       "Bearer",
                                       "decant1.\xff.\xff.\xff",
                                       "decant1.e30.AAAA.AAAA.AAAA"};
    struct dirs d;

    begin(&d, &good);
    for (size_t i = 0; i < DC_LEN(rows); i++)
        refused(d.checker, NAME, rows[i], "token");
    end(&d);
}

TEST(signing_needs_a_valid_key)
{
    struct dc_err err = {0};
    char *pass = NULL;

    assert_int_equal(dc_signed_token_create("no", "key", "{}", &pass, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_err_clear(&err);
    assert_int_equal(dc_signed_token_create_from_dir("/nonexistent", "{}", &pass, &err), -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
    assert_null(pass);
}
