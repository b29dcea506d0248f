// SPDX-License-Identifier: Apache-2.0
/* kube/plugin.h - a program that brings credentials, again and again: those of clouds last some minutes. */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "kube/config.h"

struct dc_kube_plugin;

/* Run it for the first time, as dc_kube_exec(); *ret has its credentials then, and owns the plugin. */
int dc_kube_plugin_new(const char *dir, const json_t *exec, const json_t *cluster,
                       struct dc_kube_config *ret, struct dc_err *err);
void dc_kube_plugin_free(struct dc_kube_plugin *p); /* NULL is allowed */

/*
 * Run it again when its credentials are over or distrusted. Blocks for as long as it takes. Any config:
 * without a plugin nothing is to be done.
 */
int dc_kube_plugin_refresh(const struct dc_kube_config *c, struct dc_err *err);
/* What holds now of token, cert_pem and key_pem; borrowed until the next refresh. */
const struct dc_kube_config *dc_kube_plugin_credentials(const struct dc_kube_config *c);
/* The server has refused a request that was sent at sent_ns. Those before the last run say nothing. */
void dc_kube_plugin_distrust(const struct dc_kube_config *c, uint64_t sent_ns);
