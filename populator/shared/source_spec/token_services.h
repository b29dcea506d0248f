// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/token_services.h - the token services to which the administrator allows
 * ServiceAccount tokens to be sent.
 */
#pragma once
#include "base/program/opts.h"
#include "base/text/json.h"
#include "bucket/object_url.h"

/* Options of decant-controller. */
struct dc_token_services {
    /* Entries are "URL" for Amazon S3, or "STORE=URL" for other stores. */
    struct dc_opt_list s3;
    /* A ConfigMap in Decant's namespace with the CA of non-Amazon token services, or NULL. */
    const char *ca;
    const char *google; /* Google's workload identity provider, or NULL. */
};
int dc_token_services_check(const struct dc_token_services *s, struct dc_err *err);

#define DC_AUDIENCE_SIZE 512

/*
 * The token service for one object store. The pointers refer to static strings or to the
 * options.
 */
struct dc_token_service {
    enum dc_bucket_store store;
    const char *url, *ca, *provider;
    /* The token audience that the service accepts. Never empty. */
    char audience[DC_AUDIENCE_SIZE];
};

/* Returns the serviceAccountName in an Import's spec or an export's destination, or NULL. */
const char *dc_source_account(const json_t *spec);
/* Returns whether the spec, or an entry in spec.folders, specifies a ServiceAccount. */
bool dc_source_has_account(const json_t *spec);
/*
 * Finds the token service for the spec's object store. If none is configured, fails with
 * DC_DENIED and mentions the option to set.
 */
int dc_token_service_find(const struct dc_token_services *s, const json_t *spec,
                          struct dc_token_service *ret, struct dc_err *err);
