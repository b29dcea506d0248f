// SPDX-License-Identifier: Apache-2.0
/* kube/review.h - builds the reviews that authenticate and authorise a client's token. */
#pragma once
#include "base/text/json.h"

/* Return a new TokenReview, or NULL if the token is not UTF-8. */
json_t *dc_kube_make_token_review(const char *token);

/*
 * Return a new SubjectAccessReview, or NULL if `spec` is NULL. `user` is a TokenReview's
 * status.user, whose groups and extra attributes authorizers may need. Takes ownership of
 * `spec`, which has resourceAttributes or nonResourceAttributes.
 */
json_t *dc_kube_make_access_review(const json_t *user, json_t *spec);
