// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/cache_settings.h - which objects of each kind are cached, and how much of them.
 */
#pragma once
#include "kube/watch.h"

struct dc_runtime_config;

/*
 * Return the watch settings for a kind, which borrow from `config`. If that is NULL, all
 * namespaces are watched.
 */
struct dc_kube_watch_spec dc_kind_spec(enum dc_kube_kind kind,
                                       const struct dc_runtime_config *config);
