// SPDX-License-Identifier: Apache-2.0
/*
 * location/nbd_url.h - parses nbd://HOST[:PORT]/EXPORT, nbds:// (TLS) and
 * nbd+unix:///EXPORT?socket=PATH. See doc/uri.md in the NBD project.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

struct dc_nbd_url {
    char *host, *port; /* Owned. NULL for a Unix socket. */
    char *socket;      /* Owned. NULL for TCP. */
    char *export;      /* Owned. "" selects the default export. */
    bool tls;
    char name[128]; /* Display name, possibly truncated. */
};

/* Parses an NBD URL, or fails with DC_BAD_INPUT. Free *ret with dc_nbd_url_done(). */
int dc_nbd_url_parse(const char *pasted, struct dc_nbd_url *ret, struct dc_err *err);
void dc_nbd_url_done(struct dc_nbd_url *url); /* Accepts a zeroed struct. */
