// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/certs/ca.h - keys and certificates in memory: an authority, and what it signs.
 *
 * ECDSA over P-256 with SHA-256, X.509 v3 (RFC 5280): what deploy/certs makes by hand. Times are
 * seconds since 1970 and are passed in. Texts are PEM. Any thread.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/* A certificate and its key, from malloc; NULL where there is none. */
struct dc_key_pair {
    char *crt, *key;
};
void dc_key_pair_done(struct dc_key_pair *p); /* overwrites the key, frees, zeroes */

/* A new authority that signs itself. */
int dc_ca_make(int64_t now_s, uint64_t life_s, struct dc_key_pair *ret, struct dc_err *err);

struct dc_leaf_spec {
    const char *name; /* the common name, and for a server the DNS name too */
    bool server;      /* else a client                                      */
    uint64_t life_s;  /* cut where the authority's own ends                 */
    /* A server's, "DNS:a.example,IP:10.0.0.1"; NULL: its name. X509V3_EXT_conf(3) reads it. */
    const char *names;
};
/* DC_BAD_INPUT: ca is no authority with its key, or its time is over. */
int dc_ca_issue(const struct dc_key_pair *ca, const struct dc_leaf_spec *spec, int64_t now_s,
                struct dc_key_pair *ret, struct dc_err *err);

/* What a certificate tells of itself. */
struct dc_cert_facts {
    int64_t from_s, until_s; /* valid in [from, until]             */
    bool authority;          /* may sign others                    */
    bool server, client;     /* what it may be used for in TLS     */
    char name[64];           /* the common name; "": none, or long */
};
/* False: crt is NULL or not PEM of a certificate, or key, unless NULL, is not of it. */
bool dc_cert_inspect(const char *crt, const char *key, struct dc_cert_facts *ret);

/* Whether crt has all these names, which are as in struct dc_leaf_spec. */
bool dc_cert_has_names(const char *crt, const char *names);

/* Whether ca's key has signed crt. */
bool dc_ca_signed(const char *ca_crt, const char *crt);
