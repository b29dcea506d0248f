// SPDX-License-Identifier: Apache-2.0
/*
 * location/nbd_url.h - nbd://HOST[:PORT]/EXPORT, nbds:// with TLS,
 * nbd+unix:///EXPORT?socket=PATH. Pure. The NBD project's doc/uri.md.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

struct dc_nbd_url {
    char *host, *port; /* malloc'ed; NULL: a socket */
    char *socket;      /* malloc'ed; NULL: a host   */
    char *export;      /* malloc'ed; "": the default one */
    bool tls;
    char name[128]; /* for people, cut when longer */
};

/* DC_BAD_INPUT says what is wrong. *ret ends in dc_nbd_url_done(). */
int dc_nbd_url_parse(const char *pasted, struct dc_nbd_url *ret, struct dc_err *err);
void dc_nbd_url_done(struct dc_nbd_url *url); /* a zeroed one is allowed */
