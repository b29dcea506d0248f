// SPDX-License-Identifier: Apache-2.0
/*
 * push/registry/registry_call.h - sequential, authenticated requests for pushing to one
 * registry repository.
 *
 * The registry's challenge selects the authentication scheme (see registry/auth_challenge.h).
 * Tokens are renewed shortly before they expire.
 */
#pragma once
#include "decant/source.h"
#include "net/retrying_call.h"
#include "net/url.h"
#include "registry/auth_challenge.h"
#include "registry/reference.h"

struct dc_registry_target {
    struct dc_call_server server;
    struct dc_reference image;
    const struct dc_source_spec *credentials; /* The spec with the credentials. Borrowed. */
    /* Base URL of the registry's API. Uploads to other origins get no credentials. */
    struct dc_url base;
    char name[DC_REFERENCE_TEXT]; /* The image name for messages. */

    bool may_be_plain; /* Try TLS first, and fall back to plain HTTP. */
    struct dc_challenge challenge;
    bool asked, basic; /* With `basic`, every request uses basic authentication. */
    char *token;       /* "Authorization: Bearer ...", or NULL. */
    uint64_t until_ms; /* When the token expires. */
};

/*
 * Prepares to push to to->url, which is docker://HOST/NAME:TAG with source options. `server`
 * provides all settings except the request and response callbacks.
 */
int dc_registry_target_open(const struct dc_source_spec *to,
                            const struct dc_call_server *server, struct dc_registry_target *ret,
                            struct dc_err *err);
void dc_registry_target_close(struct dc_registry_target *r); /* Accepts a zeroed struct. */

/*
 * If both plain HTTP and unverified TLS are allowed, probes the registry and uses TLS if it
 * responds, as pulls do.
 */
int dc_registry_target_choose_scheme(struct dc_registry_target *r, struct dc_err *err);

struct dc_registry_call {
    struct dc_call call;
    char *url;          /* Owned. */
    const char *type;   /* Content type of the body, or NULL if there is none. */
    char part[64];      /* "Content-Range: ..." for a chunk, otherwise "". */
    const char *accept; /* "Accept: ...", or NULL. */
    bool for_token;     /* This is the token request. */
    bool to_registry;   /* `url` has the registry's origin. Set when the request is sent. */
    const char *secret[2], *plain[5];
    char content_type[128];
};

/* Returns the malloc'ed URL "https://HOST/v2/NAME/" + what, or NULL if out of memory. */
char *dc_registry_url(const struct dc_registry_target *r, const char *what);
/*
 * Runs a call to completion, authenticating if necessary. After a failure, call.status has the
 * HTTP status. A NULL `url` fails with DC_NO_MEMORY.
 */
int dc_registry_call_run(struct dc_registry_target *r, struct dc_registry_call *c,
                         struct dc_err *err);
void dc_registry_call_end(struct dc_registry_call *c); /* Accepts a zeroed struct. */
/*
 * Resolves the response's Location into the next request's URL. Fails with DC_DENIED if it
 * downgrades https to http.
 */
int dc_registry_call_follow(const struct dc_registry_call *c, char **ret, struct dc_err *err);
