// SPDX-License-Identifier: Apache-2.0
/* rpc_certs.h - creates certificates with any validity and name, for the gRPC tests. */
#pragma once

struct authority; /* A CA: a self-signed certificate and its key. */

/* Aborts the test on failure. */
struct authority *authority_new(const char *name);
void authority_free(struct authority *a);

/* The contents of a certificate. Times are in seconds from now. */
struct cert {
    const char *cn;
    const char *dns; /* The subjectAltName, or NULL. */
    long from_s, until_s;
    const char *usage; /* "serverAuth", "clientAuth", or NULL for any. */
};

/*
 * Writes tls.crt and tls.key, signed by `signer`, and ca.crt with the CAs in the
 * NULL-terminated array `trusted`. Each file is replaced atomically, as in a rotation.
 */
void cert_write(const char *dir, const struct cert *cert, const struct authority *signer,
                const struct authority *const trusted[]);
