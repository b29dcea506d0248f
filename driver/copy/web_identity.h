// SPDX-License-Identifier: Apache-2.0
/*
 * copy/web_identity.h - obtains S3 keys from the token in AWS_WEB_IDENTITY_TOKEN_FILE, as used
 * in pods and CI jobs, and renews them in a thread. See "Assume role with web identity" in the
 * AWS SDKs and Tools Reference Guide.
 */
#pragma once
#include <stdbool.h>

#include "net/temporary_credentials.h"

struct copy_web_identity;

/* Whether the environment names a token file and a role. */
bool copy_has_web_identity(void);
/*
 * Obtains the first keys, blocking until they arrive. region and ca_pem are copied, and may be
 * NULL.
 */
int copy_web_identity_open(const char *region, const char *ca_pem,
                           struct copy_web_identity **ret, struct dc_err *err);
/* Returns the renewable credentials, which w owns. */
struct dc_temporary_login *copy_web_identity_credentials(const struct copy_web_identity *w);
void copy_web_identity_close(struct copy_web_identity *w); /* NULL is allowed */
