// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/tls/libcrypto.c - an empty shim library that pulls in the real libcrypto. See
 * libssl.c.
 */
#include <openssl/crypto.h>

__attribute__((visibility("default"))) unsigned long dc_gw_libcrypto(void);

unsigned long dc_gw_libcrypto(void)
{
    return OpenSSL_version_num();
}
