// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/token_exchange.h - exchanges an identity token, such as a ServiceAccount token, for
 * temporary credentials.
 *
 * Sources: "AssumeRoleWithWebIdentity" in the AWS STS API reference, which Ceph, MinIO and
 * SeaweedFS follow; RFC 8693; Google's "Security Token Service API" (v1, token); and
 * "projects.serviceAccounts.generateAccessToken" in its IAM Credentials API.
 */
#pragma once
#include "bucket/object_url.h"
#include "net/http.h"
#include "net/temporary_credentials.h"

/*
 * Requested lifetime of the credentials. Every AWS role allows this, and it is Google's default
 * maximum.
 */
#define DC_CREDENTIALS_LIFETIME_S 3600

#define DC_GOOGLE_TOKEN_SERVICE "https://sts.googleapis.com/v1/token"
#define DC_GOOGLE_ACCOUNTS      "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts"

/* Parameters of a token exchange. The strings must stay valid until it finishes. */
struct dc_exchange_spec {
    enum dc_bucket_store store;
    const char *url;    /* The token service's endpoint. */
    const char *ca_pem; /* NULL selects the system CAs. */
    const char *token;  /* The identity token. Never log it. */
    /*
     * For S3, a role ARN. For Google, the email address of a service account to impersonate, or
     * NULL.
     */
    const char *role;
    /* S3 only: the session name for audit logs, 2 to 64 letters, digits and +=,.@_- */
    const char *session;
    /* Google only: the workload identity provider that trusts the token's issuer. */
    const char *provider;
    /* Google only: the base URL for impersonation, normally DC_GOOGLE_ACCOUNTS. */
    const char *accounts;
};

struct dc_exchange;

/*
 * Starts an exchange. Unless cancelled, `done` is called once from the loop, after *ret has
 * been freed. It takes ownership of the strings in *credentials, which is zeroed on failure.
 * DC_DENIED means that the service refused. Error messages never contain parts of a token.
 */
int dc_exchange_start(struct dc_http *http, const struct dc_exchange_spec *spec,
                      void (*done)(void *arg, struct dc_session_credentials *credentials,
                                   const struct dc_err *err),
                      void *arg, struct dc_exchange **ret, struct dc_err *err);
void dc_exchange_cancel(struct dc_exchange *x); /* NULL is allowed */

/* Returns the delay before newly issued credentials should be renewed: half their lifetime. */
uint64_t dc_credentials_renewal_ms(const struct dc_session_credentials *credentials,
                                   int64_t now_s);

/* --- Parsing responses (no I/O) --- */

enum dc_exchange_step { DC_EXCHANGE_S3, DC_EXCHANGE_GOOGLE, DC_EXCHANGE_GOOGLE_ACCOUNT };

struct dc_exchange_response {
    enum dc_exchange_step step;
    int status;
    const char *body;
    /* The token that was sent, so that it can be masked if an error response echoes it. */
    const char *sent;
    int64_t now_s;
};

/* Parses a token service's response. Free *ret with dc_session_credentials_done(). */
int dc_exchange_parse(const struct dc_exchange_response *answer,
                      struct dc_session_credentials *ret, struct dc_err *err);
