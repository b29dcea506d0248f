// SPDX-License-Identifier: Apache-2.0
/* lib/view_fixture.h - a view of objects that a test supplies, without an API server. */
#pragma once
#include "runtime/frame/reconciler.h"

/*
 * Returns an empty view that accepts objects of any kind, and trims and packs them as the
 * product does. Decant's namespaces are decant-system and decant-volumes.
 */
struct dc_view *view_begin(void);
void view_end(struct dc_view *v);

/*
 * Adds or replaces an object, and takes ownership of it. Supplies a UID and a new
 * resourceVersion if they are missing.
 */
void view_put(struct dc_view *v, enum dc_kube_kind kind, json_t *object);
/* Like view_put(), for JSON text with single quotes. */
void view_put_text(struct dc_view *v, enum dc_kube_kind kind, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Nothing happens if it is not there. */
void view_drop(struct dc_view *v, enum dc_kube_kind kind, const char *ns, const char *name);
/* Marks the kind as not installed in the cluster. */
void view_lack(struct dc_view *v, enum dc_kube_kind kind);
