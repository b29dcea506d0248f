// SPDX-License-Identifier: Apache-2.0
/*
 * agents/logins.h - the temporary login of a source or destination with serviceAccountName, as the job of an outcome.
 *
 *     wait for a turn -> read the ServiceAccount -> [read the service's CA] -> ask for a token -> exchange it
 *
 * Each of spec.folders that names an account takes these steps for its own login, one folder after the other.
 *
 * The token stays in this process, until the exchange is over. Agents get the login as they get that of a Secret, and a new one
 * with the same call again.
 */
#pragma once
#include <sys/queue.h>

#include "agents/credentials.h"
#include "agents/token_services.h"
#include "runtime/frame/reconciler.h"
#include "runtime/process/runtime.h"

/* The reason of events and conditions. */
#define DC_LOGIN_FAILED "LoginFailed"

/* Of one controller. */
struct dc_logins {
    const struct dc_runtime *runtime;
    const struct dc_token_services *services;
    struct dc_http *http; /* made for the first login */
    bool has_http;
    TAILQ_HEAD(, dc_login_job) running, waiting;
    struct dc_loop_timer turn;
};
void dc_logins_init(struct dc_logins *l, const struct dc_runtime *runtime,
                    const struct dc_token_services *services);
void dc_logins_done(struct dc_logins *l); /* after its jobs; a zeroed one is allowed */

/* Add the job, if spec names a ServiceAccount, of the namespace ns. spec has been checked. */
void dc_log_in(struct dc_outcome *out, struct dc_logins *l, const char *ns, const json_t *spec);
/* In the reconcile after that. False: spec needs a login, and the job has not ended, or was interrupted. */
bool dc_login_is_answered(const struct dc_view *view, const json_t *spec);
/* Once it is: put the logins into *c, if there was a job. The error is for users, and says what to do. */
int dc_login_take(const struct dc_view *view, struct dc_credentials *c, struct dc_err *err);
