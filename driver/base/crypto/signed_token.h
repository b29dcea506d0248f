// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/signed_token.h - tokens signed with the issuer's TLS key, which anyone with the
 * CA certificate can verify. The format is "decant1.TEXT.CERTIFICATE.SIGNATURE", with each part
 * in base64url.
 *
 * The token includes the issuer's certificate, so verifiers need no copy and rotation needs no
 * special handling. The signature uses SHA-256 unless the key is EdDSA. It covers
 * "decant-pass-1\n" followed by the text, so it cannot be mistaken for a TLS signature.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

/*
 * Derives the host name of the pod that receives the data of an Upload ("namespace/name"). The
 * name is used in DNS and in the pod's certificate. Can fail with DC_INTERNAL.
 */
#define DC_UPLOAD_HOST_SIZE 48 /* Room for "decant-upload-", 32 hex digits and the NUL. */
int dc_upload_host(const char *upload, char ret[DC_UPLOAD_HOST_SIZE], struct dc_err *err);

#define DC_SIGNED_TOKEN_MAX 8192 /* Maximum size of a token, in bytes. */

/* Returns whether s starts with the token prefix. */
bool dc_is_signed_token(const char *s);
/*
 * Creates a token for text from a PEM certificate and key. The caller frees *ret. Fails with
 * DC_BAD_INPUT or DC_INTERNAL.
 */
int dc_signed_token_create(const char *crt, const char *key, const char *text, char **ret,
                           struct dc_err *err);
/*
 * Like dc_signed_token_create(), but reads tls.crt and tls.key from dir. Can also fail with
 * DC_DEVICE.
 */
int dc_signed_token_create_from_dir(const char *dir, const char *text, char **ret,
                                    struct dc_err *err);
/*
 * Verifies a token and returns its text, which the caller frees. The token's certificate must
 * be issued to common_name, currently valid, and signed by a CA in dir/ca.crt. Fails with
 * DC_DENIED if the certificate or the signature is invalid.
 */
int dc_signed_token_verify(const char *dir, const char *common_name, const char *pass,
                           char **ret_text, struct dc_err *err);
