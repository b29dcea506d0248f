// SPDX-License-Identifier: Apache-2.0
/* base/crypto/pem.c: names, dates and signers of certificates made here. */
#include "base/crypto/pem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/time/clock.h"
#include "lib/rpc_certs.h"
#include "lib/test.h"

static char dir[] = "/tmp/dc-cert-XXXXXX";

static char *file_text(const char *name)
{
    char path[128], *text = calloc(1, 16384);
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "r");

    assert_true(f && text && fread(text, 1, 16383, f) > 0);
    (void)fclose(f);
    return text;
}

static void about(int64_t ms, int64_t want_ms)
{
    assert_true(ms > want_ms - 10000 && ms < want_ms + 10000);
}

TEST(certificate_is_parsed_and_its_issuer_checked)
{
    struct authority *ours = authority_new("ours"), *other = authority_new("other");
    const struct cert cert = {.cn = "decant-node", .from_s = -60, .until_s = 3600};
    const struct authority *const both[] = {other, ours, NULL}, *const wrong[] = {other, NULL};
    int64_t now_ms = dc_clock_wall_ms();
    struct dc_err err = {0};
    struct dc_x509 got;

    cert_write(dir, &cert, ours, both);
    char *pem = file_text("tls.crt"), *ca = file_text("ca.crt");
    assert_int_equal(dc_x509_parse(pem, &got, &err), 0);
    assert_string_equal(got.name, "decant-node");
    about(got.not_before_ms, now_ms - 60000);
    about(got.not_after_ms, now_ms + 3600000);
    assert_true(dc_x509_signed_by(pem, ca));
    cert_write(dir, &cert, ours, wrong);
    char *strange = file_text("ca.crt");
    assert_false(dc_x509_signed_by(pem, strange));
    free(pem);
    free(ca);
    free(strange);
    authority_free(ours);
    authority_free(other);
}

TEST(invalid_certificate_is_refused)
{
    struct dc_x509 got = {.name = "kept"};
    struct dc_err err = {0};

    assert_int_equal(
        dc_x509_parse("-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----\n", &got,
                      &err),
        -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_string_equal(got.name, "kept");
    assert_false(dc_x509_signed_by("", ""));
}

static int begin(void **state)
{
    (void)state;
    return mkdtemp(dir) ? 0 : -1;
}

static int end(void **state)
{
    static const char *const files[] = {"tls.crt", "tls.key", "ca.crt"};
    char path[128];

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir, files[i]);
        (void)unlink(path);
    }
    return rmdir(dir);
}

int main(void)
{
    return t_run_tests(begin, end);
}
