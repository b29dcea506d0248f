// SPDX-License-Identifier: Apache-2.0
/* bucket/google_login.h - one request for a token, which goes into the session of its dc_http. */
#pragma once
#include "decant/source.h"
#include "net/http.h"

struct dc_google_login;

/*
 * With spec->password, the file of a service account's key; trust is that of spec, too. done: once, later, unless
 * cancelled, and the login is gone then. DC_DENIED, DC_REMOTE, DC_TIMEOUT.
 */
int dc_google_login_start(struct dc_http *http, const struct dc_source_spec *spec,
                          void (*done)(void *arg, const struct dc_err *err), void *arg,
                          struct dc_google_login **ret, struct dc_err *err);
void dc_google_login_cancel(struct dc_google_login *login); /* NULL is allowed */
