// SPDX-License-Identifier: Apache-2.0
/* source/spec.h - a source spec that owns its strings. */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "decant/source.h"

struct source_spec {
    struct dc_source_spec spec; /* points into what stands below */
    char *url, *user, *password, *ca_pem, *disk, *compression, *key;
    char *http_proxy, *https_proxy, *no_proxy, *proxy_ca_pem, *service_namespace;
    char **headers, **allow, **deny; /* NULL-terminated, or NULL */
    char **include, **exclude, *endpoint, *layout;
};

int source_spec_copy(const struct dc_source_spec *from, struct source_spec *ret,
                     struct dc_err *err);
/* Others in place of those that it has. */
int source_spec_set_headers(struct source_spec *s, const char *const *headers,
                            struct dc_err *err);
/* Do both name the same bytes, to the same host and at the same pace? */
bool source_spec_same(const struct dc_source_spec *a, const struct dc_source_spec *b);
void source_spec_done(struct source_spec *s); /* wipes the password and the headers */

/* For the optional texts of a spec: strdup(), where NULL stays NULL. False: no memory. */
bool source_copy_text(const char *from, char **ret);
/* Both are NULL, or the same text. */
bool source_is_same_text(const char *a, const char *b);
