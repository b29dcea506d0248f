// SPDX-License-Identifier: Apache-2.0
/* kube/request.c - method, path, query and body of each verb. */
#include "kube/request.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "kube/response_status.h"

#define LIST_LIMIT 500
#define QUERY_MAX  (16 * DC_KIB) /* Continue tokens are a few hundred bytes long. */

static const struct {
    const char *method, *content_type;
    bool wants_name, wants_body;
} verbs[] = {
    [DC_KUBE_GET] = {"GET", NULL, true, false},
    [DC_KUBE_LIST] = {"GET", NULL, false, false},
    [DC_KUBE_CREATE] = {"POST", "application/json", false, true},
    [DC_KUBE_REPLACE] = {"PUT", "application/json", true, true},
    [DC_KUBE_JSON_PATCH] = {"PATCH", "application/json-patch+json", true, true},
    [DC_KUBE_MERGE_PATCH] = {"PATCH", "application/merge-patch+json", true, true},
    [DC_KUBE_APPLY] = {"PATCH", "application/apply-patch+yaml", true, true},
    [DC_KUBE_DELETE] = {"DELETE", "application/json", true, false},
};

static int check_request(const struct dc_kube_request *r, struct dc_err *err)
{
    const char *verb = dc_kube_verb_name(r->verb),
               *plural = dc_kube_resource(r->ref.kind)->plural;

    if ((verbs[r->verb].wants_name || r->ref.subresource) != (r->ref.name != NULL))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s %s: expected %s name", verb, plural,
                       r->ref.name ? "no" : "a");
    if (r->verb == DC_KUBE_CREATE && dc_kube_resource(r->ref.kind)->namespaced && !r->ref.ns)
        return dc_fail(err, DC_BAD_INPUT, 0, "create %s: expected a namespace", plural);
    if (verbs[r->verb].wants_body != (r->body != NULL) ||
        (r->verb == DC_KUBE_JSON_PATCH) != json_is_array(r->body))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s %s: the request body does not match the verb",
                       verb, plural);
    return 0;
}

static void add_param(struct dc_buf *b, const char *name, const char *value)
{
    if (!value || b->failed)
        return;
    dc_buf_addf(b, "%c%s=", strchr(b->data, '?') ? '&' : '?', name);
    dc_buf_add_escaped(b, value, "");
}

static int build_path(struct dc_kube_wire *wire, const struct dc_kube_request *r,
                      const char *manager, struct dc_err *err)
{
    dc_autobuf struct dc_buf b = DC_BUF(QUERY_MAX);
    dc_autofree char *path = NULL;

    if (dc_kube_path(&r->ref, &path, err) != 0)
        return -1;
    dc_buf_adds(&b, path);
    if (r->verb == DC_KUBE_LIST) {
        dc_buf_addf(&b, "?limit=%u", r->limit ? r->limit : LIST_LIMIT);
        add_param(&b, "continue", r->continue_token);
        add_param(&b, "labelSelector", r->label_selector);
        add_param(&b, "fieldSelector", r->field_selector);
    }
    if (verbs[r->verb].wants_body)
        add_param(&b, "fieldManager", manager);
    if (r->verb == DC_KUBE_APPLY)
        add_param(&b, "force", "true");
    if (r->dry_run && verbs[r->verb].wants_body)
        add_param(&b, "dryRun", "All");
    if (b.failed)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the selectors and continue token of a list request are too long");
    wire->path = dc_xcheck(dc_buf_steal(&b));
    return 0;
}

/*
 * Build meta/v1 DeleteOptions. The API server ignores the query parameters of a DELETE that has
 * a body.
 */
static json_t *build_delete_options(const struct dc_kube_request *r)
{
    static const char *const policies[] = {[DC_KUBE_BACKGROUND] = "Background",
                                           [DC_KUBE_FOREGROUND] = "Foreground",
                                           [DC_KUBE_ORPHAN] = "Orphan"};

    return json_pack("{s:s, s:s, s:s, s:{s:s*, s:s*}, s:o*}", "apiVersion", "v1", "kind",
                     "DeleteOptions", "propagationPolicy", policies[r->propagation],
                     "preconditions", "uid", r->uid, "resourceVersion", r->resource_version,
                     "dryRun", r->dry_run ? json_pack("[s]", "All") : NULL);
}

static int build_body(struct dc_kube_wire *wire, const struct dc_kube_request *r,
                      struct dc_err *err)
{
    dc_autojson json_t *options = NULL;
    const json_t *body = r->body;

    if (r->verb == DC_KUBE_DELETE)
        body = options = build_delete_options(r);
    if (!verbs[r->verb].content_type)
        return 0;
    wire->body = body ? dc_json_text(body) : NULL;
    return wire->body ? 0
                      : dc_fail(err, DC_INTERNAL, 0,
                                "the body of a request is missing or not valid UTF-8");
}

static const char *choose_accept(const struct dc_kube_request *r)
{
    if (r->metadata_only)
        return r->verb == DC_KUBE_LIST ? DC_KUBE_ACCEPT_META_LIST : DC_KUBE_ACCEPT_META;
    return r->ref.kind == DC_KUBE_RUNNINGMACHINE ? DC_KUBE_ACCEPT_ANY : DC_KUBE_ACCEPT;
}

int dc_kube_wire_build(const struct dc_kube_request *request, const char *manager,
                       struct dc_kube_wire *ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_wire_done) struct dc_kube_wire wire = {0};

    if (check_request(request, err) != 0 || build_path(&wire, request, manager, err) != 0 ||
        build_body(&wire, request, err) != 0)
        return -1;
    wire.send = (struct dc_kube_send){
        .method = verbs[request->verb].method,
        .path = wire.path,
        .accept = choose_accept(request),
        .content_type = verbs[request->verb].content_type,
        .body = wire.body,
    };
    *ret = wire;
    wire = (struct dc_kube_wire){0};
    return 0;
}

void dc_kube_wire_done(struct dc_kube_wire *wire)
{
    dc_secret_free(&wire->body); /* The body may be a Secret. */
    free(wire->path);
}

int dc_kube_watch_path(const struct dc_kube_request *list, const char *version,
                       unsigned timeout_s, char **ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf b = DC_BUF(QUERY_MAX);
    dc_autofree char *path = NULL;

    if (dc_kube_path(&list->ref, &path, err) != 0)
        return -1;
    dc_buf_addf(&b, "%s?watch=true&allowWatchBookmarks=true&timeoutSeconds=%u", path,
                timeout_s);
    add_param(&b, "resourceVersion", version);
    add_param(&b, "labelSelector", list->label_selector);
    add_param(&b, "fieldSelector", list->field_selector);
    *ret = dc_buf_steal(&b);
    return *ret ? 0 : dc_fail(err, DC_BAD_INPUT, 0, "the selectors of a watch are too long");
}
