// SPDX-License-Identifier: Apache-2.0
/* kube/resource.c - the table of API resources, and safe construction of their paths. */
#include "kube/resource.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"

/* Enough for a path with two fully percent-encoded names of 253 bytes. */
#define PATH_MAX_BYTES 4096

static const struct dc_kube_resource resources[] = {
#define X(name, group_, version_, plural_, kind_, namespaced_)                       \
    [DC_KUBE_##name] = {.group = (group_),                                           \
                        .version = (version_),                                       \
                        .plural = (plural_),                                         \
                        .kind = (kind_),                                             \
                        .api_version = (group_)[0] ? group_ "/" version_ : version_, \
                        .namespaced = (namespaced_)},
    DC_KUBE_RESOURCES(X)
#undef X
};

const struct dc_kube_resource *dc_kube_resource(enum dc_kube_kind kind)
{
    return &resources[kind];
}

/*
 * The API server rejects such names too (IsValidPathSegmentName in apimachinery), but a proxy
 * in front of it may normalise the path first.
 */
bool dc_kube_is_name(const char *s)
{
    return s[0] && strcmp(s, ".") != 0 && strcmp(s, "..") != 0 && !strpbrk(s, "/%");
}

static int check_ref(const struct dc_kube_ref *ref, struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_kube_resource(ref->kind);

    if (ref->ns && !r->namespaced)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s are not namespaced, but the namespace \"%s\" was specified",
                       r->plural, ref->ns);
    if (r->namespaced && ref->name && !ref->ns)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s \"%s\" needs a namespace", r->plural,
                       ref->name);
    if (ref->subresource && !ref->name)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s/%s needs a name", r->plural, ref->subresource);
    if (ref->ns && !dc_kube_is_name(ref->ns))
        return dc_fail(err, DC_BAD_INPUT, 0, "\"%s\" is not a valid name for a namespace",
                       ref->ns);
    if (ref->name && !dc_kube_is_name(ref->name))
        return dc_fail(err, DC_BAD_INPUT, 0, "\"%s\" is not a valid name for a %s", ref->name,
                       r->kind);
    return 0;
}

int dc_kube_path(const struct dc_kube_ref *ref, char **ret, struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_kube_resource(ref->kind);
    dc_autobuf struct dc_buf b = DC_BUF(PATH_MAX_BYTES);

    if (check_ref(ref, err) != 0)
        return -1;
    dc_buf_addf(&b, "%s%s", r->group[0] ? "/apis/" : "/api/", r->api_version);
    if (ref->ns) {
        dc_buf_adds(&b, "/namespaces/");
        dc_buf_add_escaped(&b, ref->ns, "");
    }
    dc_buf_addf(&b, "/%s", r->plural);
    if (ref->name) {
        dc_buf_adds(&b, "/");
        dc_buf_add_escaped(&b, ref->name, "");
    }
    if (ref->subresource)
        dc_buf_addf(&b, "/%s", ref->subresource);
    if (b.failed)
        return dc_fail(err, DC_BAD_INPUT, 0, "path of %s \"%s\" is too long", r->plural,
                       ref->name ? ref->name : "");
    *ret = dc_xcheck(dc_buf_steal(&b));
    return 0;
}

const char *dc_kube_crd_name(enum dc_kube_kind kind, char ret[DC_CRD_NAME_SIZE])
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    (void)snprintf(ret, DC_CRD_NAME_SIZE, "%s.%s", r->plural, r->group);
    return ret;
}
