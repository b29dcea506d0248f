// SPDX-License-Identifier: Apache-2.0
/* agents/token_services.h - where the tokens of ServiceAccounts may go, as an administrator has named it. Pure. */
#pragma once
#include "base/program/opts.h"
#include "base/text/json.h"
#include "bucket/object_url.h"

/* Options of decant-controller. */
struct dc_token_services {
    struct dc_opt_list s3; /* "URL" for Amazon's store, "STORE=URL" for another */
    const char
        *ca; /* a ConfigMap of Decant's namespace, for those of other stores; NULL: none */
    const char *google; /* the identity provider; NULL: none */
};
/* Writes three options; answers where the next goes. */
struct dc_opt *dc_token_services_options(struct dc_opt *o, struct dc_token_services *s);
int dc_token_services_check(const struct dc_token_services *s, struct dc_err *err);

#define DC_AUDIENCE_SIZE 512

/* Its texts are static, or those of the options. */
struct dc_token_service {
    enum dc_bucket_store store;
    const char *url, *ca, *provider;
    char audience[DC_AUDIENCE_SIZE]; /* of the tokens that it takes; never empty */
};

/* The ServiceAccount that the spec of an Import, or the destination of an export, logs in with; NULL: none. Borrowed. */
const char *dc_source_account(const json_t *spec);
/* Whether it, or one of its folders, has one. */
bool dc_source_has_account(const json_t *spec);
/* The service for the store of that spec. DC_DENIED: none is named, and the text has the option. */
int dc_token_service_find(const struct dc_token_services *s, const json_t *spec,
                          struct dc_token_service *ret, struct dc_err *err);
