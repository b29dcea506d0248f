// SPDX-License-Identifier: Apache-2.0
/*
 * net/url.h - parses http(s) URLs into their origin, credentials and a name that is safe to
 * display.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

#define DC_URL_NAME 128

struct dc_url {
    char *text;            /* malloc'ed; without user information and fragment */
    char *user, *password; /* Decoded credentials removed from the URL. Owned, or NULL. */
    char *origin;          /* malloc'ed: "https://host:443", lower case */
    /* "host/path" for messages, without query or credentials. Possibly truncated. */
    char name[DC_URL_NAME];
    bool https;
};

/*
 * Parses an http or https URL with a host. Anything else fails with DC_BAD_INPUT. Free *ret
 * with dc_url_done().
 */
int dc_url_parse(const char *text, struct dc_url *ret, struct dc_err *err);
/* Resolves `location`, which may be relative, against `base`. Credentials in it are dropped. */
int dc_url_follow(const struct dc_url *base, const char *location, struct dc_url *ret,
                  struct dc_err *err);
/*
 * Percent-decodes text. Returns a malloc'ed string, or NULL if out of memory or text contains
 * %00.
 */
char *dc_url_unescape(const char *text);
/*
 * Returns the malloc'ed value of the Host header for a URL's `text`, or NULL if out of memory.
 */
char *dc_url_host_header(const char *text);
bool dc_url_same_origin(const struct dc_url *a, const struct dc_url *b);
void dc_url_done(struct dc_url *url); /* Accepts a zeroed struct. */
