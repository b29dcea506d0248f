// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/signed_token.h - a short text that its maker signs with its TLS key, for whoever
 * has the authority's certificate: "decant1.TEXT.CERTIFICATE.SIGNATURE", each of the three in
 * base64url.
 *
 * The certificate travels along, so nobody needs the maker's, and a rotated one needs no care. The
 * signature is SHA-256 with the key's own algorithm (Ed25519: its own digest), over
 * "decant-pass-1\n" and the text: no TLS signature looks like that.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

/*
 * The name of the pod that takes what is sent to an Upload ("namespace/name"): as its host in DNS, and
 * in its certificate. DC_INTERNAL.
 */
#define DC_UPLOAD_HOST_SIZE 48 /* "decant-upload-", 32 digits and the NUL */
int dc_upload_host(const char *upload, char ret[DC_UPLOAD_HOST_SIZE], struct dc_err *err);

#define DC_PASS_MAX 8192 /* bytes of a whole pass */

/* Does it begin like one? */
bool dc_pass_is(const char *s);
/* Sign; certificate and key are PEM texts. *ret is from malloc. DC_BAD_INPUT, DC_INTERNAL. */
int dc_pass_make(const char *crt, const char *key, const char *text, char **ret,
                 struct dc_err *err);
/* The same with tls.crt and tls.key of dir. Also DC_DEVICE. */
int dc_pass_make_from(const char *dir, const char *text, char **ret, struct dc_err *err);
/*
 * The text of a pass whose certificate is for common_name, is valid now, and is vouched for by one of
 * the authorities in ca.crt of dir. DC_DENIED: it is not, or the signature is wrong.
 */
int dc_pass_check(const char *dir, const char *common_name, const char *pass, char **ret_text,
                  struct dc_err *err);
