// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/certs/cert_secrets.h - certs.h's Secrets as objects of the API, and what
 * cert_rotation.h thinks of.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/certs/cert_rotation.h"

/* What cannot be read in a Secret counts as not there: rotation then makes it anew, if it is ours. */
void dc_secret_read_ca(struct dc_rotation *r, const json_t *object);
void dc_secret_read_leaf(struct dc_rotation *r, enum dc_leaf i, const json_t *object);

/* A new reference, with type and stringData; NULL: out of memory. It holds keys: wipe it. */
json_t *dc_secret_of_ca(const struct dc_rotation *r);
json_t *dc_secret_of_leaf(const struct dc_rotation *r, enum dc_leaf i);
/* Add the metadata: seen's, with its resourceVersion, or those of a new one. -1: out of memory. */
int dc_secret_name(json_t *body, const char *ns, const char *name, const json_t *current);

/* A new reference to metadata and type alone. */
json_t *dc_secret_without_data(const json_t *object);
/* Overwrite all values of data and stringData in place; their holder must be the only one. */
void dc_secret_wipe(json_t *object);
