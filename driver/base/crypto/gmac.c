// SPDX-License-Identifier: Apache-2.0
/* base/crypto/gmac.c - AES-256-GMAC, which is GCM without plaintext (NIST SP 800-38D). */
#include "base/crypto/gmac.h"

#include <stdbool.h>

#include <openssl/err.h>
#include <openssl/evp.h>

int dc_gmac(const uint8_t key[DC_GMAC_KEY], const void *data, size_t len,
            uint8_t ret[DC_GMAC_TAG], struct dc_err *err)
{
    static const uint8_t iv[12];
    EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    int n;
    const bool is_computed =
        c && EVP_EncryptInit_ex(c, EVP_aes_256_gcm(), NULL, key, iv) == 1 &&
        EVP_EncryptUpdate(c, NULL, &n, data, (int)len) == 1 &&
        EVP_EncryptFinal_ex(c, ret, &n) == 1 &&
        EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_AEAD_GET_TAG, DC_GMAC_TAG, ret) == 1;

    EVP_CIPHER_CTX_free(c);
    if (is_computed)
        return 0;
    ERR_clear_error();
    return dc_fail(err, DC_INTERNAL, 0, "OpenSSL cannot compute AES-256-GMAC");
}
