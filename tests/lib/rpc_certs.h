// SPDX-License-Identifier: Apache-2.0
/* rpc_certs.h - certificates of any age and name, for the tests of proto/. */
#pragma once

struct authority; /* a self-signed certificate and its key */

/* Never fails: a test without certificates is none. */
struct authority *authority_new(const char *name);
void authority_free(struct authority *a);

/* What is on a certificate; times are seconds from now. */
struct cert {
    const char *cn;
    const char *dns; /* subjectAltName; NULL: none */
    long from_s, until_s;
    const char *usage; /* "serverAuth", "clientAuth"; NULL: any */
};

/*
 * Write dir/tls.crt and dir/tls.key, signed by signer, and dir/ca.crt with the certificates of
 * the trusted ones, NULL at the end. Each file appears at once, as a rotation should do it.
 */
void cert_write(const char *dir, const struct cert *cert, const struct authority *signer,
                const struct authority *const trusted[]);
