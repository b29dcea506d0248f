// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/token_exchange.h - obtains temporary bucket credentials for a source or
 * destination with serviceAccountName.
 *
 *     wait in a queue -> read the ServiceAccount -> [read the token service's CA]
 *         -> request a ServiceAccount token -> exchange it for credentials
 *
 * This runs as a background job of a reconcile, and is repeated for each entry in spec.folders
 * that specifies a ServiceAccount. Agents never see the token. They receive the credentials
 * like those from a Secret, and get renewed ones when the call is repeated.
 */
#pragma once
#include <sys/queue.h>

#include "runtime/frame/reconciler.h"
#include "runtime/process/runtime.h"
#include "shared/source_spec/credentials.h"
#include "shared/source_spec/token_services.h"

/* The reason in events and conditions when the token exchange fails. */
#define DC_REASON_TOKEN_EXCHANGE_FAILED "LoginFailed"

/* A controller's queue of token exchanges. */
struct dc_token_exchanges {
    const struct dc_runtime *runtime;
    const struct dc_token_services *services;
    struct dc_http *http; /* Created for the first token exchange. */
    bool has_http;
    TAILQ_HEAD(, dc_token_exchange_job) running, waiting;
    struct dc_loop_timer turn;
};
void dc_token_exchanges_init(struct dc_token_exchanges *l, const struct dc_runtime *runtime,
                             const struct dc_token_services *services);
/* Releases the queue after all of its jobs have ended. A zeroed struct is allowed. */
void dc_token_exchanges_done(struct dc_token_exchanges *l);

/*
 * Starts a token exchange if the validated `spec` specifies a ServiceAccount, which is looked
 * up in `ns`.
 */
void dc_start_token_exchange(struct dc_outcome *out, struct dc_token_exchanges *l,
                             const char *ns, const json_t *spec);
/*
 * Returns false if `spec` needs temporary credentials and the job from
 * dc_start_token_exchange() is unfinished or was interrupted.
 */
bool dc_token_exchange_is_done(const struct dc_view *view, const json_t *spec);
/*
 * Copies the credentials from a finished token exchange, if there was one, into `c`. The error
 * message tells the user what to fix.
 */
int dc_get_exchanged_credentials(const struct dc_view *view, struct dc_credentials *c,
                                 struct dc_err *err);
