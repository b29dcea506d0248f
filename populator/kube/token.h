// SPDX-License-Identifier: Apache-2.0
/* kube/token.h - a bearer token that is reloaded when its file is rotated. */
#pragma once
#include <stdbool.h>
#include <sys/stat.h>

#include "decant/err.h"

struct dc_kube_token {
    const char *path; /* The token file (borrowed), or NULL for a static token. */
    char *text;       /* The token (owned), or NULL if there is none yet. */
    struct stat file; /* The file's metadata when it was last read, to detect changes. */
};

/*
 * Use the token file at `path`, or else a copy of `fixed`. If both are NULL, there is no token.
 */
void dc_kube_token_init(struct dc_kube_token *t, const char *path, const char *fixed);
void dc_kube_token_done(struct dc_kube_token *t);

/*
 * Reload the token if its file has changed, which costs one stat(2). If the file is missing or
 * empty, keep the old token: kubelet replaces it atomically, but other tools may not. Fails
 * only if there is no token at all.
 */
int dc_kube_token_refresh(struct dc_kube_token *t, struct dc_err *err);
/* Force the next refresh to read the file, because the server rejected the token. */
void dc_kube_token_invalidate(struct dc_kube_token *t);

/*
 * Whether the token is a JWT with this audience (RFC 7519, section 4.1.3). The signature is not
 * verified.
 */
bool dc_kube_token_has_audience(const struct dc_kube_token *t, const char *audience);
