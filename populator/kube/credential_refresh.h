// SPDX-License-Identifier: Apache-2.0
/*
 * kube/credential_refresh.h - reruns a credential plugin when its credentials expire, which for
 * cloud providers can be within minutes.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "kube/config.h"

struct dc_kube_plugin;

/*
 * Run the plugin for the first time with dc_kube_run_credential_plugin(). *ret receives the
 * credentials, and owns the plugin's state.
 */
int dc_kube_plugin_new(const char *dir, const json_t *exec, const json_t *cluster,
                       struct dc_kube_config *ret, struct dc_err *err);
/* Free `p`, which may be NULL. */
void dc_kube_plugin_free(struct dc_kube_plugin *p);

/*
 * Run the plugin again if its credentials have expired or were rejected. Blocks until it exits.
 * Does nothing if `c` has no plugin.
 */
int dc_kube_plugin_refresh(const struct dc_kube_config *c, struct dc_err *err);
/*
 * Return the configuration that has the current `token`, `cert_pem` and `key_pem`. It is valid
 * until the next refresh.
 */
const struct dc_kube_config *dc_kube_plugin_credentials(const struct dc_kube_config *c);
/*
 * Record that the server rejected the credentials of a request sent at `sent_ns`. Ignored if
 * the plugin has run since then.
 */
void dc_kube_plugin_invalidate(const struct dc_kube_config *c, uint64_t sent_ns);
