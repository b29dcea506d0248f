// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/certs/ca.h - creates a certificate authority and issues certificates, in memory.
 *
 * Certificates are X.509 v3 (RFC 5280) with ECDSA P-256 and SHA-256, like those from
 * deploy/certs. Times are passed in as seconds since the epoch, and strings are PEM. All
 * functions are thread-safe.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/* A certificate and its private key. Each is an owned PEM string, or NULL. */
struct dc_key_pair {
    char *crt, *key;
};
/* Wipe the key, free both strings and zero the struct. */
void dc_key_pair_done(struct dc_key_pair *p);

/* Create a self-signed CA. */
int dc_ca_make(int64_t now_s, uint64_t life_s, struct dc_key_pair *ret, struct dc_err *err);

struct dc_leaf_spec {
    const char *name; /* The common name, and a server's default DNS name. */
    bool server;      /* False for a client certificate. */
    uint64_t life_s;  /* Lifetime, capped at the CA's expiry. */
    /*
     * A server's subject alternative names in X509V3_EXT_conf(3) syntax, such as
     * "DNS:a.example,IP:10.0.0.1". NULL to use `name`.
     */
    const char *names;
};
/*
 * Issue a certificate with a new key. Fails with DC_BAD_INPUT if `ca` has expired, or is not a
 * CA with its key.
 */
int dc_ca_issue(const struct dc_key_pair *ca, const struct dc_leaf_spec *spec, int64_t now_s,
                struct dc_key_pair *ret, struct dc_err *err);

/* Properties read from a certificate. */
struct dc_cert_facts {
    int64_t from_s, until_s; /* The validity period, inclusive. */
    bool is_ca;              /* The certificate is a CA. */
    bool server, client;     /* Permitted uses in TLS. */
    char name[64];           /* The common name, or "" if it is missing or too long. */
};
/*
 * Read a certificate's properties. Returns false if `crt` is NULL or invalid, or if `key` is
 * given and does not match it.
 */
bool dc_cert_inspect(const char *crt, const char *key, struct dc_cert_facts *ret);

/*
 * Whether the certificate has all the subject alternative names in a list such as
 * "DNS:a.example,IP:10.0.0.1".
 */
bool dc_cert_has_names(const char *crt, const char *names);

/* Whether `crt` is signed by the CA `ca_crt`. */
bool dc_ca_has_signed(const char *ca_crt, const char *crt);
