// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/digest.c in FIPS mode. The only provider with fips=yes offers a fake SHA-256, so
 * a result shows which code computed it.
 */
#include "base/crypto/digest.h"
#include "lib/test.h"

#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <openssl/provider.h>
#include <string.h>

#include "base/crypto/md5.h"

/* --- The provider. Its digest is the first 32 bytes of the data, padded with zeros. --- */

#define ZEROS_28 "00000000000000000000000000000000000000000000000000000000"

struct fake {
    uint8_t bytes[DC_SHA256_BYTES];
    size_t len;
};

static bool fails_to_copy;

static void *create_fake(void *provider)
{
    (void)provider;
    return calloc(1, sizeof(struct fake));
}

static void *copy_fake(void *from)
{
    return fails_to_copy ? NULL : memcpy(create_fake(NULL), from, sizeof(struct fake));
}

static int init_fake(void *fake, const OSSL_PARAM *params)
{
    (void)params;
    *(struct fake *)fake = (struct fake){0};
    return 1;
}

static int update_fake(void *fake, const unsigned char *data, size_t len)
{
    struct fake *f = fake;

    for (size_t i = 0; i < len && f->len < sizeof f->bytes; i++)
        f->bytes[f->len++] = data[i];
    return 1;
}

static int finish_fake(void *fake, unsigned char *ret, size_t *ret_len, size_t size)
{
    assert_int_equal(size, DC_SHA256_BYTES);
    memcpy(ret, ((struct fake *)fake)->bytes, size);
    *ret_len = size;
    return 1;
}

static int get_sizes(OSSL_PARAM *params)
{
    OSSL_PARAM *size = OSSL_PARAM_locate(params, OSSL_DIGEST_PARAM_SIZE);

    return !size || OSSL_PARAM_set_size_t(size, DC_SHA256_BYTES);
}

static const OSSL_ALGORITHM *list_algorithms(void *provider, int operation, int *no_cache)
{
    static const OSSL_DISPATCH functions[] = {
        {OSSL_FUNC_DIGEST_NEWCTX, (void (*)(void))create_fake},
        {OSSL_FUNC_DIGEST_DUPCTX, (void (*)(void))copy_fake},
        {OSSL_FUNC_DIGEST_FREECTX, (void (*)(void))free},
        {OSSL_FUNC_DIGEST_INIT, (void (*)(void))init_fake},
        {OSSL_FUNC_DIGEST_UPDATE, (void (*)(void))update_fake},
        {OSSL_FUNC_DIGEST_FINAL, (void (*)(void))finish_fake},
        {OSSL_FUNC_DIGEST_GET_PARAMS, (void (*)(void))get_sizes},
        {0, NULL}};
    static const OSSL_ALGORITHM digests[] = {{"SHA2-256:SHA256", "fips=yes", functions, NULL},
                                             {NULL, NULL, NULL, NULL}};

    (void)provider;
    *no_cache = 0;
    return operation == OSSL_OP_DIGEST ? digests : NULL;
}

static int init_provider(const OSSL_CORE_HANDLE *core, const OSSL_DISPATCH *in,
                         const OSSL_DISPATCH **ret, void **ret_provider)
{
    static const OSSL_DISPATCH functions[] = {
        {OSSL_FUNC_PROVIDER_QUERY_OPERATION, (void (*)(void))list_algorithms}, {0, NULL}};

    (void)core, (void)in;
    *ret = functions;
    *ret_provider = NULL;
    return 1;
}

/* --- Tests --- */

static struct dc_digest *hash_text(const char *text)
{
    struct dc_err err = {0};
    struct dc_digest *d;

    assert_int_equal(dc_digest_new("sha256", &d, &err), 0);
    assert_int_equal(dc_digest_add(d, text, strlen(text), &err), 0);
    return d;
}

static void assert_result(const struct dc_digest *d, const char *expected)
{
    char text[DC_DIGEST_TEXT];

    assert_int_equal(dc_digest_finish(d, text, &(struct dc_err){0}), 0);
    assert_string_equal(text, expected);
}

TEST(the_provider_computes_digests)
{
    struct dc_digest *d = hash_text("abc"), *copy = hash_text("other");
    struct dc_err err = {0};
    uint8_t bytes[DC_SHA256_BYTES];
    char hex[DC_SHA256_HEX];

    assert_result(d, "sha256:61626300" ZEROS_28);
    dc_digest_copy(copy, d);
    assert_int_equal(dc_digest_add(copy, "d", 1, &err), 0);
    assert_int_equal(dc_digest_bytes(copy), 4);
    assert_result(copy, "sha256:61626364" ZEROS_28);
    assert_int_equal(dc_sha256_finish_and_reset(d, bytes, &err), 0);
    assert_string_equal((char *)bytes, "abc");
    assert_result(d, "sha256:00000000" ZEROS_28);
    assert_int_equal(dc_sha256_hex("a", 1, hex, &err), 0);
    assert_string_equal(hex, "61000000" ZEROS_28);
    dc_digest_free(d);
    dc_digest_free(copy);
}

TEST(algorithms_that_the_provider_lacks_are_refused)
{
    static const char *const rows[][2] = {{"md5", "md5 checksums are not allowed in FIPS mode"},
                                          {"sha1", "sha1 checksums are not allowed"},
                                          {"sha512", "activate the FIPS provider"}};

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct dc_err err = {0};
        struct dc_digest *d;

        assert_int_equal(dc_digest_new(rows[i][0], &d, &err), -1);
        assert_non_null(strstr(err.msg, rows[i][1]));
        assert_int_equal(ERR_peek_error(), 0);
    }
}

TEST(only_md5_for_stores_bypasses_the_provider)
{
    struct dc_err err = {0};
    struct dc_digest *d;
    char text[DC_DIGEST_TEXT];

    assert_int_equal(dc_md5_of("abc", 3, text, &err), 0);
    assert_string_equal(text, "md5:900150983cd24fb0d6963f7d28e17f72");
    assert_int_equal(dc_digest_new_for_store("sha256", &d, &err), 0);
    assert_result(d, "sha256:00000000" ZEROS_28);
    dc_digest_free(d);
}

TEST(state_does_not_cross_between_the_modes)
{
    struct dc_err err = {0};
    uint8_t saved[DC_DIGEST_STATE];
    char text[DC_DIGEST_TEXT];

    assert_true(EVP_default_properties_enable_fips(NULL, 0));
    struct dc_digest *plain = hash_text("abc");
    assert_true(EVP_default_properties_enable_fips(NULL, 1));
    struct dc_digest *fips = hash_text("");

    assert_int_equal(dc_digest_save(fips, saved), 0);
    const size_t len = dc_digest_save(plain, saved);
    assert_int_not_equal(len, 0);
    assert_int_equal(dc_digest_load(fips, saved, len, &err), -1);
    dc_digest_copy(fips, plain);
    assert_int_equal(dc_digest_finish(fips, text, &(struct dc_err){0}), -1);
    dc_digest_free(plain);
    dc_digest_free(fips);
}

TEST(a_failed_copy_gives_no_result)
{
    struct dc_digest *d = hash_text("abc"), *copy = hash_text("");
    char text[DC_DIGEST_TEXT];

    fails_to_copy = true;
    dc_digest_copy(copy, d);
    fails_to_copy = false;
    assert_int_equal(dc_digest_add(copy, "d", 1, &(struct dc_err){0}), -1);
    assert_int_equal(dc_digest_finish(copy, text, &(struct dc_err){0}), -1);
    dc_digest_free(d);
    dc_digest_free(copy);
}

int main(void)
{
    if (!OSSL_PROVIDER_add_builtin(NULL, "fake", init_provider))
        return EXIT_FAILURE;
    OSSL_PROVIDER *provider = OSSL_PROVIDER_try_load(NULL, "fake", 1);
    if (!provider || !EVP_default_properties_enable_fips(NULL, 1))
        return EXIT_FAILURE;
    const int status = t_run_tests(NULL, NULL);
    OSSL_PROVIDER_unload(provider);
    return status;
}
