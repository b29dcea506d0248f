// SPDX-License-Identifier: Apache-2.0
/* importcrons/source_right.c - see source_right.h. */
#include "importcrons/source_right.h"

#include <stdio.h>
#include <string.h>

#include "kube/resource.h"

#define SOURCE "spec.template.spec.source.pvc"

static const char *account_of(const json_t *cron)
{
    const char *account = dc_json_text_or_empty(cron, "spec.serviceAccountName");

    return account[0] ? account : "default";
}

const char *dc_ic_foreign_namespace(const json_t *cron)
{
    const char *ns = dc_json_text_or_empty(cron, SOURCE ".namespace");

    return ns[0] && !dc_json_text_is(cron, "metadata.namespace", ns) ? ns : NULL;
}

json_t *dc_ic_right_make(const json_t *cron, enum dc_ic_right right)
{
    static const struct {
        const char *group, *resource, *subresource;
    } rights[] = {[DC_IC_MAY_CLONE] = {"cdi.kubevirt.io", "datavolumes", "source"},
                  [DC_IC_MAY_RUN_PODS] = {"", "pods", NULL}};
    const char *ns = dc_json_text_or_empty(cron, "metadata.namespace");
    json_t *user = json_sprintf("system:serviceaccount:%s:%s", ns, account_of(cron));
    json_t *group = json_sprintf("system:serviceaccounts:%s", ns);

    return json_pack("{ss ss s{so s[s,o,s] s{ss ss ss ss* ss ss}}}", "apiVersion",
                     dc_kube_resource(DC_KUBE_SUBJECTACCESSREVIEW)->api_version, "kind",
                     "SubjectAccessReview", "spec", "user", user, "groups",
                     "system:serviceaccounts", group, "system:authenticated",
                     "resourceAttributes", "verb", "create", "group", rights[right].group,
                     "resource", rights[right].resource, "subresource",
                     rights[right].subresource, "namespace",
                     dc_json_text_or_empty(cron, SOURCE ".namespace"), "name",
                     dc_json_text_or_empty(cron, SOURCE ".name"));
}

void dc_ic_right_describe(const json_t *cron, char *ret, size_t size)
{
    (void)snprintf(
        ret, size,
        "insufficient permissions in clone source namespace %s: ServiceAccount %s needs "
        "the right to create datavolumes/source of cdi.kubevirt.io there",
        dc_json_text_or_empty(cron, SOURCE ".namespace"), account_of(cron));
}
