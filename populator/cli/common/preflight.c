// SPDX-License-Identifier: Apache-2.0
/* cli/common/preflight.c - checks that a command runs before it creates anything. */
#include "cli/common/preflight.h"

#include <string.h>

#include "base/text/buf.h"
#include "cli/common/find_installation.h"
#include "cli/common/wait.h"
#include "kube/object.h"

/* The API server's authorizer sees a new RoleBinding with a short delay. */
#define REVIEW_TRIES    5
#define REVIEW_PAUSE_MS 400

#define NAMESPACE_SIZE 64

int cli_collect_failure(const struct cli_session *s, struct dc_err *found, struct dc_err *err)
{
    if (found->kind != DC_OK && strcmp(found->msg, err->msg) != 0) {
        if (err->kind != DC_OK)
            cli_notify(s, "%s", err->msg);
        *err = *found;
    }
    dc_err_clear(found);
    return err->kind == DC_OK ? 0 : -1;
}

int cli_require_namespace(struct cli_session *s, const char *ns, struct dc_err *err)
{
    dc_autojson json_t *object = NULL;

    if (!ns ||
        cli_get(s, DC_KUBE_NAMESPACE, ns, &object, &(struct dc_err){0}) != DC_KUBE_NOT_FOUND)
        return 0;
    return dc_fail(err, DC_NOT_FOUND, 0, "namespace %s does not exist", ns);
}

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

    const enum dc_kube_answer answer = cli_list(s, &list, &classes, &(struct dc_err){0});
    if (answer == DC_KUBE_DENIED)
        cli_notify(s, "warning: the StorageClass and the volume mode were not checked. Ask an "
                      "administrator for the ClusterRole decant-discovery");
    if (answer != DC_KUBE_DONE)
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

bool cli_claim_lacks_csi(struct cli_session *s, const json_t *claim)
{
    const char *name = dc_json_str(claim, "spec.storageClassName");
    dc_autojson json_t *class = NULL;
    char front[DC_CLASS_NAME_SIZE];

    if (name)
        (void)cli_get(s, DC_KUBE_STORAGECLASS, name, &class, &(struct dc_err){0});
    return claim && (dc_get_real_class_name(class) || cli_find_front_class(s, name, front));
}

bool cli_lacks_snapshot_classes(struct cli_session *s)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_SNAPSHOTCLASS};
    dc_autojson json_t *classes = NULL;
    const enum dc_kube_answer answer = cli_list(s, &list, &classes, &(struct dc_err){0});

    return answer == DC_KUBE_NOT_FOUND ||
           (answer == DC_KUBE_DONE && json_array_size(classes) == 0);
}

/* --- The controller's permissions --- */

static enum cli_grant ask_access_review(struct cli_session *s, const char *system_ns,
                                        const char *verb, const struct dc_kube_resource *r)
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

    if (!review || cli_send_request(s, &create, &answer, &(struct dc_err){0}) != DC_KUBE_DONE)
        return CLI_GRANT_UNKNOWN;
    return dc_json_bool(answer, "status.allowed") ? CLI_GRANT_PRESENT : CLI_GRANT_MISSING;
}

/* Ask the policy decant-permission-check, which also reports the controller's namespace. */
static enum cli_grant ask_admission_policy(struct cli_session *s, const char *verb,
                                           const struct dc_kube_resource *r,
                                           char ret_ns[NAMESPACE_SIZE])
{
    dc_autojson json_t *upload = json_pack(
        "{ss ss s{ss s{ss ss ss}} s{}}", "apiVersion", DC_KUBE_GROUP "/v1alpha1", "kind",
        "Upload", "metadata", "name", "decant-permission-check", "annotations", "verb", verb,
        "group", r->group, "resource", r->plural, "spec");
    DC_AUTO(cli_api_call_done)
    struct cli_api_call q = {.request = {.verb = DC_KUBE_CREATE,
                                         .ref = {.kind = DC_KUBE_UPLOAD, .ns = s->ns},
                                         .body = upload,
                                         .dry_run = true}};
    char word[8];

    cli_send_requests(s, &q, 1);
    /* Not our text: the API server adds the policy's name before its message. */
    const char *reply = strstr(dc_json_text_or_empty(q.body, "message"), "permission=");
    if (!reply ||
        sscanf(reply, "permission=%7s controller-namespace=%63[-a-z0-9]", word, ret_ns) != 2)
        return CLI_GRANT_UNKNOWN;
    return strcmp(word, "granted") == 0 ? CLI_GRANT_PRESENT : CLI_GRANT_MISSING;
}

/* Clusters without the policy need an access review, which only administrators may create. */
static enum cli_grant check_permission(struct cli_session *s, const char *verb,
                                       enum dc_kube_kind kind, char ret_ns[NAMESPACE_SIZE])
{
    DC_AUTO(cli_installs_done) struct cli_installs found = {0};
    const enum cli_grant grant = ask_admission_policy(s, verb, dc_kube_resource(kind), ret_ns);

    if (grant != CLI_GRANT_UNKNOWN ||
        cli_find_installs(s, NULL, &found, &(struct dc_err){0}) != 0 || found.n != 1)
        return grant;
    (void)snprintf(ret_ns, NAMESPACE_SIZE, "%s", found.ns[0]);
    return ask_access_review(s, ret_ns, verb, dc_kube_resource(kind));
}

enum cli_grant cli_check_role(struct cli_session *s, const char *role, const char *verb,
                              enum dc_kube_kind kind, char ret_command[CLI_GRANT_COMMAND_SIZE])
{
    char system_ns[NAMESPACE_SIZE] = "";
    const enum cli_grant grant = check_permission(s, verb, kind, system_ns);

    if (grant != CLI_GRANT_MISSING)
        return grant;
    /* If this ServiceAccount cannot even watch PVCs, the controller must use another one. */
    if (check_permission(s, "watch", DC_KUBE_PVC, system_ns) != CLI_GRANT_PRESENT)
        return CLI_GRANT_UNKNOWN;
    (void)snprintf(
        ret_command, CLI_GRANT_COMMAND_SIZE,
        "kubectl create rolebinding %s %s --clusterrole=%s --serviceaccount=%s:" DC_CONTROLLER,
        role, s->kubectl_options, role, system_ns);
    return CLI_GRANT_MISSING;
}

int cli_require_role(struct cli_session *s, const char *role, const char *verb,
                     enum dc_kube_kind kind, struct dc_err *err)
{
    char command[CLI_GRANT_COMMAND_SIZE];

    for (int i = 0; i < REVIEW_TRIES; i++) {
        if (i > 0 && cli_pause(s, REVIEW_PAUSE_MS, err) != 0)
            return -1;
        if (cli_check_role(s, role, verb, kind, command) != CLI_GRANT_MISSING)
            return 0;
    }
    return dc_fail(err, DC_PRECONDITION, 0,
                   "Decant needs the role %s in namespace %s. Ask an administrator to run: %s",
                   role, s->ns, command);
}
