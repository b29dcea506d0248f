// SPDX-License-Identifier: Apache-2.0
/* lib/view_fixture.c - caches that nothing watches, and a view of them. */
#include "lib/view_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "runtime/process/runtime.h"

struct dc_view *view_begin(void)
{
    static const struct dc_runtime_config config = {.ns = "decant-system",
                                                    .volumes_ns = "decant-volumes"};
    struct dc_view *v = malloc(sizeof *v);

    assert_non_null(v);
    *v = dc_view_open(dc_caches_new(NULL), &config);
    return v;
}

void view_end(struct dc_view *v)
{
    struct dc_caches *caches = v->caches;

    dc_view_close(v);
    dc_caches_free(caches);
    free(v);
}

void view_drop(struct dc_view *v, enum dc_kube_kind kind, const char *ns, const char *name)
{
    dc_autojson json_t *object =
        json_incref(dc_kube_cache_get(dc_caches_get_cache(v->caches, kind), ns, name));
    struct dc_err err = {0};

    if (object)
        assert_int_equal(dc_caches_put(v->caches, kind, object, true, &err), 0);
}

void view_put(struct dc_view *v, enum dc_kube_kind kind, json_t *object)
{
    static unsigned version;
    json_t *metadata = json_object_get(object, "metadata");
    struct dc_err err = {0};

    assert_non_null(metadata);
    view_drop(v, kind, dc_namespace(object), dc_name(object));
    if (!dc_uid(object)[0])
        dc_json_put(metadata, "uid",
                    json_sprintf("uid-%s-%s", dc_namespace(object), dc_name(object)));
    if (!json_object_get(metadata, "resourceVersion"))
        dc_json_put(metadata, "resourceVersion", json_sprintf("%u", ++version));
    assert_int_equal(dc_caches_put(v->caches, kind, object, false, &err), 0);
    json_decref(object);
}

void view_put_text(struct dc_view *v, enum dc_kube_kind kind, const char *fmt, ...)
{
    dc_autofree char *text = NULL;
    va_list args;

    va_start(args, fmt);
    const int length = vasprintf(&text, fmt, args);
    va_end(args);
    assert_true(length > 0);
    for (char *quote = text; (quote = strchr(quote, '\''));)
        *quote = '"';
    view_put(v, kind, json_loads(text, 0, NULL));
}

void view_lack(struct dc_view *v, enum dc_kube_kind kind)
{
    dc_caches_disable_kind(v->caches, kind);
}
