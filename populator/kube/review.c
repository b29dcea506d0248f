// SPDX-License-Identifier: Apache-2.0
/* kube/review.c - builds the reviews that authenticate and authorise a client's token. */
#include "kube/review.h"

#include "base/num.h"

json_t *dc_kube_make_token_review(const char *token)
{
    return json_pack("{ss ss s{ss}}", "apiVersion", "authentication.k8s.io/v1", "kind",
                     "TokenReview", "spec", "token", token);
}

json_t *dc_kube_make_access_review(const json_t *user, json_t *spec)
{
    static const char *const same[] = {"uid", "groups", "extra"};
    dc_autojson json_t *owned = spec;

    if (!dc_json_put(owned, "user", json_string(dc_json_text_or_empty(user, "username"))))
        return NULL;
    for (size_t i = 0; i < DC_LEN(same); i++) {
        json_t *value = json_object_get(user, same[i]);

        if (value)
            json_object_set(owned, same[i], value);
    }
    return json_pack("{ss ss sO}", "apiVersion", "authorization.k8s.io/v1", "kind",
                     "SubjectAccessReview", "spec", owned);
}
