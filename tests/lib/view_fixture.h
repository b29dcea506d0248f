// SPDX-License-Identifier: Apache-2.0
/* lib/view_fixture.h - a view of objects that a test makes, without a server. */
#pragma once
#include "runtime/frame/reconciler.h"

/* Of any kind, trimmed and packed as in the product. Our namespaces are decant-system and decant-volumes. */
struct dc_view *view_begin(void);
void view_end(struct dc_view *v);

/* Takes object, and gives it a UID and a later resourceVersion where it has none. It replaces the one of its name. */
void view_put(struct dc_view *v, enum dc_kube_kind kind, json_t *object);
/* The same from JSON with ' for ". */
void view_put_text(struct dc_view *v, enum dc_kube_kind kind, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Nothing happens if it is not there. */
void view_drop(struct dc_view *v, enum dc_kube_kind kind, const char *ns, const char *name);
/* The cluster does not have this kind. */
void view_lack(struct dc_view *v, enum dc_kube_kind kind);
