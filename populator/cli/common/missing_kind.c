// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/missing_kind.c - asks the API server whether a group or a kind is installed.
 *
 * The users' roles are left out together with the CRDs, so only administrators get 404 for a
 * missing kind. Everybody else gets 403, but may read the discovery documents.
 */
#include "cli/common/missing_kind.h"

#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "kube/get_text.h"
#include "runtime/features.h"

/* Whether the discovery document at `path` is a `kind` whose `array` has no entry `name`. */
static bool is_unlisted(struct cli_session *s, const char *path, const char *kind,
                        const char *array, const char *name)
{
    dc_autobuf struct dc_buf text = DC_BUF(4 * DC_MIB);
    dc_autojson json_t *list = NULL;
    struct dc_err ignored = {0};

    if (dc_kube_get_text(s->kube, path, &s->interrupted, &text, &ignored) != 0 ||
        dc_json_parse(text.data, text.len, &list, &ignored) != 0)
        return false;
    return dc_json_text_is(list, "kind", kind) &&
           !dc_json_find(json_object_get(list, array), "name", name);
}

bool cli_is_group_missing(struct cli_session *s, const char *group)
{
    return is_unlisted(s, "/apis", "APIGroupList", "groups", group);
}

/* A group can lack some of its kinds: the DataSource CRD may be installed alone. */
static bool is_kind_missing(struct cli_session *s, const struct dc_kube_resource *r)
{
    dc_autofree char *path = dc_xasprintf("/apis/%s", r->api_version);

    return cli_is_group_missing(s, r->group) ||
           is_unlisted(s, path, "APIResourceList", "resources", r->plural);
}

/* Return how to install a kind that commands depend on, or "" for any other kind. */
static const char *get_remedy(enum dc_kube_kind kind)
{
    if (kind == DC_KUBE_DATASOURCE)
        return ". Ask an administrator to apply deploy/catalogue, or to set the Helm value "
               "catalogue.enabled";
    if (kind == DC_KUBE_REFERENCEGRANT)
        return ". Ask an administrator to apply deploy/optional/referencegrant-crd.yaml";
    if (strcmp(dc_kube_resource(kind)->group, DC_PROTECTION_GROUP) == 0)
        return ". Ask an administrator for Decant's default installation, which includes "
               "snapshots, exports and backups";
    return "";
}

int cli_require_kind(struct cli_session *s, enum dc_kube_kind kind, struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    if (!is_kind_missing(s, r))
        return 0;
    return dc_fail(err, DC_NOT_FOUND, 0, "this cluster does not serve %ss%s", r->kind,
                   get_remedy(kind));
}

void cli_explain_missing_kind(struct cli_session *s, struct cli_api_call *q)
{
    const enum dc_kube_kind kind = q->request.ref.kind;
    const bool is_list = q->request.verb == DC_KUBE_LIST;
    struct dc_err missing = {0};

    if (!get_remedy(kind)[0] && !(is_list && dc_get_feature(kind)[0]))
        return;
    if (q->answer != DC_KUBE_DENIED &&
        (q->answer != DC_KUBE_NOT_FOUND || dc_json_str(q->body, "details.name")))
        return;
    if (cli_require_kind(s, kind, &missing) == 0)
        return;
    q->answer = is_list ? DC_KUBE_NOT_FOUND : DC_KUBE_INVALID;
    q->err = missing;
}
