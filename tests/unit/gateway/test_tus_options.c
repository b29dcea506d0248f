// SPDX-License-Identifier: Apache-2.0
/* unit/gateway/test_tus_options.c - tus clients are offered only the checksums that work. */
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "gateway/request.h"
#include "lib/test.h"

static char reply[1024];

void __wrap_dc_gw_reply_empty(struct dc_gw_request *r, int status, const char *headers);
EVP_MD *__real_EVP_MD_fetch(OSSL_LIB_CTX *context, const char *name, const char *properties);
EVP_MD *__wrap_EVP_MD_fetch(OSSL_LIB_CTX *context, const char *name, const char *properties);

void __wrap_dc_gw_reply_empty(struct dc_gw_request *r, int status, const char *headers)
{
    (void)r;
    (void)snprintf(reply, sizeof reply, "%d\r\n%s", status, headers);
}

/* Like OpenSSL's FIPS provider, this has SHA-1 and SHA-2. MD5 still requires fips=yes. */
EVP_MD *__wrap_EVP_MD_fetch(OSSL_LIB_CTX *context, const char *name, const char *properties)
{
    return __real_EVP_MD_fetch(context, name, strcmp(name, "md5") == 0 ? properties : "-fips");
}

TEST(md5_is_offered_only_outside_fips_mode)
{
    dc_gw_tus_options(NULL);
    assert_non_null(strstr(reply, "\nTus-Checksum-Algorithm: sha1,sha256,sha512,md5\r\n"));
    assert_int_equal(EVP_default_properties_enable_fips(NULL, 1), 1);
    dc_gw_tus_options(NULL);
    assert_non_null(strstr(reply, "\nTus-Checksum-Algorithm: sha1,sha256,sha512\r\n"));
}
