// SPDX-License-Identifier: Apache-2.0
/* cli/catalogue/grants.c - the ReferenceGrants that decant publish creates and deletes. */
#include "cli/catalogue/grants.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "cli/common/manifests.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/storage/grants.h"

#define NAMESPACE_MAX 63

static bool is_namespace_name(const char *text)
{
    const size_t length = strlen(text);

    return length > 0 && length <= NAMESPACE_MAX && text[0] != '-' && text[length - 1] != '-' &&
           strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == length;
}

static int check_namespaces(const char *option, const struct dc_opt_list *namespaces,
                            struct dc_err *err)
{
    for (size_t i = 0; i < namespaces->n; i++)
        if (!is_namespace_name(namespaces->item[i]))
            return dc_fail(
                err, DC_BAD_INPUT, 0,
                "\"%s\" is not the name of a namespace. Repeat %s for each namespace",
                namespaces->item[i], option);
    return 0;
}

int cli_check_grant_options(const struct cli_settings *o, struct dc_err *err)
{
    for (size_t i = 0; i < o->withdrawn.n; i++)
        if (dc_strings_contain(o->granted.item, o->granted.n, o->withdrawn.item[i]))
            return dc_fail(err, DC_BAD_INPUT, 0, "--to contradicts --withdraw for namespace %s",
                           o->withdrawn.item[i]);
    return check_namespaces("--to", &o->granted, err) == 0
               ? check_namespaces("--withdraw", &o->withdrawn, err)
               : -1;
}

/* A namespace contains no dot, so two grants never get the same name. */
static char *format_grant_name(const char *datasource, const char *ns)
{
    return dc_xasprintf("datasource.%s.%s", datasource, ns);
}

static json_t *make_grant_spec(const char *datasource, const char *ns)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_DATASOURCE);

    return json_pack("{s[{ss ss ss}] s[{ss ss ss}]}", "from", "group", "", "kind",
                     "PersistentVolumeClaim", "namespace", ns, "to", "group", r->group, "kind",
                     r->kind, "name", datasource);
}

/* Return the grant that this command would create for `ns`, if it exists and is unmodified. */
static json_t *find_managed_grant(const json_t *grants, const char *datasource, const char *ns)
{
    dc_autofree char *name = format_grant_name(datasource, ns);
    dc_autojson json_t *spec = make_grant_spec(datasource, ns);
    json_t *grant = dc_json_find(grants, "metadata.name", name);

    return !dc_json_is_deleting(grant) && json_equal(json_object_get(grant, "spec"), spec)
               ? grant
               : NULL;
}

static int plan_withdrawal(const struct cli_session *s, const json_t *grants,
                           const char *datasource, const char *ns, json_t *to_delete,
                           struct dc_err *err)
{
    json_t *managed = find_managed_grant(grants, datasource, ns);
    const json_t *grant;
    size_t i;

    if (strcmp(ns, s->ns) == 0)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "namespace %s can always clone its own DataSources. Remove --withdraw %s", ns, ns);
    json_array_foreach (grants, i, grant)
        if (grant != managed &&
            dc_grant_allows_clone(grant, ns, DC_KUBE_DATASOURCE, datasource))
            return dc_fail(err, DC_PRECONDITION, 0,
                           "namespace %s would keep its access through a ReferenceGrant that "
                           "this command does not manage. Remove the namespace from it with: "
                           "kubectl edit referencegrant %s %s",
                           ns, dc_name(grant), s->kubectl_options);
    if (!managed)
        cli_notify(s, "namespace %s has no access to DataSource %s", ns, datasource);
    else if (!dc_json_find(to_delete, "metadata.name", dc_name(managed)))
        (void)json_array_append(to_delete, managed);
    return 0;
}

static void plan_grant(const struct cli_session *s, const json_t *grants,
                       const char *datasource, const char *ns, json_t *to_create)
{
    dc_autofree char *name = format_grant_name(datasource, ns);

    if (strcmp(ns, s->ns) != 0 && !find_managed_grant(grants, datasource, ns) &&
        !dc_json_find(to_create, "metadata.name", name))
        (void)json_array_append_new(
            to_create,
            dc_object_new(DC_KUBE_REFERENCEGRANT, s->ns, name,
                          json_pack("{so}", "spec", make_grant_spec(datasource, ns))));
}

int cli_plan_grants(struct cli_session *s, const char *name, struct cli_grant_changes *ret,
                    struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_REFERENCEGRANT, .ns = s->ns}};
    const struct cli_settings *o = s->settings;
    const bool needs_list =
        o->withdrawn.n > 0 || (o->granted.n > 0 && o->dry_run != CLI_DRY_RUN_CLIENT);
    dc_autojson json_t *grants = NULL;

    *ret = (struct cli_grant_changes){json_array(), json_array()};
    if (needs_list && cli_list(s, &list, &grants, err) != DC_KUBE_DONE)
        return -1;
    for (size_t i = 0; i < o->granted.n; i++)
        plan_grant(s, grants, name, o->granted.item[i], ret->to_create);
    for (size_t i = 0; i < o->withdrawn.n; i++)
        if (plan_withdrawal(s, grants, name, o->withdrawn.item[i], ret->to_delete, err) != 0)
            return -1;
    return 0;
}

void cli_grant_changes_done(struct cli_grant_changes *changes)
{
    json_decref(dc_steal(changes->to_create));
    json_decref(dc_steal(changes->to_delete));
}

int cli_validate_grants(struct cli_session *s, const struct cli_grant_changes *changes,
                        struct dc_err *err)
{
    const json_t *grant;
    size_t i;

    json_array_foreach (changes->to_create, i, grant) {
        if (cli_validate_manifest(s, (struct cli_manifest){DC_KUBE_REFERENCEGRANT, grant},
                                  err) == 0)
            continue;
        if (err->kind != DC_EXISTS)
            return -1;
        dc_err_clear(err);
        return dc_fail(err, DC_EXISTS, 0,
                       "ReferenceGrant %s already exists with different settings. To replace "
                       "it, first run: kubectl delete referencegrant %s %s",
                       dc_name(grant), dc_name(grant), s->kubectl_options);
    }
    return 0;
}

int cli_delete_grants(struct cli_session *s, const struct cli_grant_changes *changes,
                      struct dc_err *err)
{
    const json_t *grant;
    size_t i;

    json_array_foreach (changes->to_delete, i, grant) {
        if (cli_delete_object(s, DC_KUBE_REFERENCEGRANT, grant, err) != 0)
            return -1;
        cli_notify(s, "ReferenceGrant %s deleted", dc_name(grant));
    }
    return 0;
}

int cli_create_grants(struct cli_session *s, const struct cli_grant_changes *changes,
                      const json_t *datasource, struct dc_err *err)
{
    json_t *grant;
    size_t i;

    json_array_foreach (changes->to_create, i, grant) {
        (void)dc_json_append(json_object_get(grant, "metadata"), "ownerReferences",
                             dc_plain_owner_ref(DC_KUBE_DATASOURCE, datasource));
        if (cli_create_manifest(s, (struct cli_manifest){DC_KUBE_REFERENCEGRANT, grant}, NULL,
                                err) != 0)
            return -1;
    }
    return 0;
}
