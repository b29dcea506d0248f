// SPDX-License-Identifier: Apache-2.0
/* cli/common/preflight.c - checks that a command runs before it creates anything. */
#include "cli/common/preflight.h"

#include "base/text/buf.h"
#include "cli/common/find_installation.h"
#include "kube/object.h"

/* The API server's authorizer sees a new RoleBinding with a short delay. */
#define REVIEW_TRIES    5
#define REVIEW_PAUSE_MS 400

int cli_require_object(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                       struct dc_err *err)
{
    const struct dc_kube_request get = {.ref = {kind, s->ns, name, NULL},
                                        .metadata_only = true};
    dc_autojson json_t *object = NULL;

    if (!name || cli_send_request(s, &get, &object, &(struct dc_err){0}) != DC_KUBE_NOT_FOUND)
        return 0;
    return dc_fail(err, DC_NOT_FOUND, 0, "%s %s does not exist in namespace %s",
                   dc_kube_resource(kind)->kind, name, s->ns);
}

int cli_require_class(struct cli_session *s, const char *name, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_STORAGECLASS};
    dc_autobuf struct dc_buf names = DC_BUF(300);
    dc_autojson json_t *classes = NULL;
    const json_t *class;
    size_t i;

    if (cli_list(s, &list, &classes, &(struct dc_err){0}) != DC_KUBE_DONE)
        return 0;
    if (name
            ? dc_json_find(classes, "metadata.name", name) != NULL
            : dc_default_class(classes, DC_ANNOTATION_DEFAULT_CLASS) ||
                  dc_default_class(classes, "storageclass.beta.kubernetes.io/is-default-class"))
        return 0;
    json_array_foreach (classes, i, class)
        if (!dc_get_real_class_name(class))
            (void)dc_buf_addf(&names, "%s%s", names.len > 0 ? ", " : "", dc_name(class));
    return dc_fail(err, DC_NOT_FOUND, 0, "the cluster has no %s%s. %s%s",
                   name ? "StorageClass " : "default StorageClass", name ? name : "",
                   names.data ? "Set --storage-class to one of: "
                              : "Install a storage driver first",
                   names.data ? names.data : "");
}

static bool is_denied(struct cli_session *s, const char *system_ns, const char *verb,
                      const struct dc_kube_resource *r)
{
    dc_autojson json_t *answer = NULL;
    dc_autojson json_t *review =
        json_pack("{ss ss s{so s[s s o] s{ss ss ss ss}}}", "apiVersion",
                  "authorization.k8s.io/v1", "kind", "SubjectAccessReview", "spec", "user",
                  json_sprintf("system:serviceaccount:%s:" DC_CONTROLLER, system_ns), "groups",
                  "system:authenticated", "system:serviceaccounts",
                  json_sprintf("system:serviceaccounts:%s", system_ns), "resourceAttributes",
                  "namespace", s->ns, "verb", verb, "group", r->group, "resource", r->plural);
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE, .ref.kind = DC_KUBE_SUBJECTACCESSREVIEW, .body = review};

    return review &&
           cli_send_request(s, &create, &answer, &(struct dc_err){0}) == DC_KUBE_DONE &&
           !dc_json_bool(answer, "status.allowed");
}

int cli_require_role(struct cli_session *s, const char *role, const char *verb,
                     enum dc_kube_kind kind, struct dc_err *err)
{
    DC_AUTO(cli_installs_done) struct cli_installs found = {0};
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    if (cli_find_installs(s, NULL, &found, &(struct dc_err){0}) != 0 || found.n != 1)
        return 0;
    /*
     * If this ServiceAccount cannot even watch PVCs, the controller must be using another one.
     */
    if (is_denied(s, found.ns[0], "watch", dc_kube_resource(DC_KUBE_PVC)))
        return 0;
    for (int i = 0; i < REVIEW_TRIES; i++) {
        if (i > 0 && cli_pause(s, REVIEW_PAUSE_MS, err) != 0)
            return -1;
        if (!is_denied(s, found.ns[0], verb, r))
            return 0;
    }
    return dc_fail(err, DC_PRECONDITION, 0,
                   "Decant needs the role %s in namespace %s. To grant it, run: kubectl create "
                   "rolebinding %s %s --clusterrole=%s --serviceaccount=%s:" DC_CONTROLLER,
                   role, s->ns, role, s->kubectl_options, role, found.ns[0]);
}
