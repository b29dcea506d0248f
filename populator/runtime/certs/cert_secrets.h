// SPDX-License-Identifier: Apache-2.0
/* runtime/certs/cert_secrets.h - converts between Secret objects and struct dc_rotation. */
#pragma once
#include "base/text/json.h"
#include "runtime/certs/cert_rotation.h"

/*
 * Load a Secret into `r`. An unreadable value counts as missing, so rotation replaces it if the
 * Secret is ours.
 */
void dc_secret_read_ca(struct dc_rotation *r, const json_t *object);
void dc_secret_read_leaf(struct dc_rotation *r, enum dc_leaf i, const json_t *object);

/*
 * Return a new Secret with its type and stringData, or NULL if a certificate of an
 * administrator is not text. It contains private keys, so free it after dc_secret_wipe().
 */
json_t *dc_make_ca_secret(const struct dc_rotation *r);
json_t *dc_make_leaf_secret(const struct dc_rotation *r, enum dc_leaf i);
/*
 * Set the Secret's metadata, keeping the labels, annotations, type and resourceVersion of
 * `current`, which may be NULL.
 */
void dc_secret_set_metadata(json_t *body, const char *ns, const char *name,
                            const json_t *current);

/* Return a new object with only the Secret's metadata and type. */
json_t *dc_secret_without_data(const json_t *object);
/* Zero all values in `data` and `stringData` in place. The strings must not be shared. */
void dc_secret_wipe(json_t *object);
