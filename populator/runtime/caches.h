// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/caches.h - one watch and one cache for each kind, for all controllers of the process, and indexes of them.
 *
 * Controllers read through runtime/view.h. runtime/kinds.c says how much of each kind is kept.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/json.h"
#include "kube/client.h"

struct dc_caches;
struct dc_keys;
struct dc_runtime_config;
struct dc_runtime_metrics;

/* Static: its address tells it from others. It is built when it is first used, and kept up to date from then on. */
struct dc_index {
    enum dc_kube_kind kind;
    /* Pure. Calls dc_keys_add() for each key by which the object is found; mostly for none. */
    void (*keys)(const json_t *object, struct dc_keys *ret);
};

/* A key is a namespace, NULL for none, and a text. A text that is NULL adds nothing. */
void dc_keys_add(struct dc_keys *keys, const char *ns, const char *text);
