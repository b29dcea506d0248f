// SPDX-License-Identifier: Apache-2.0
/* cli/common/object_name.c - KIND/NAME arguments, with the spellings that kubectl accepts. */
#include "cli/common/object_name.h"

#include <string.h>
#include <strings.h>

#include "base/num.h"

static const char *const short_names[DC_KUBE_KINDS][3] = {
    [DC_KUBE_NAMESPACE] = {"ns"},
    [DC_KUBE_VIRTUALMACHINE] = {"vm", "vms"},
    [DC_KUBE_STATEFULSET] = {"sts"},
    [DC_KUBE_DEPLOYMENT] = {"deploy"},
    [DC_KUBE_POD] = {"po"},
    [DC_KUBE_PVC] = {"pvc"},
    [DC_KUBE_SNAPSHOT] = {"vs"},
    [DC_KUBE_DATASOURCE] = {"das"},
    [DC_KUBE_VOLUMEEXPORT] = {"vex"},
    [DC_KUBE_WORKLOADSNAPSHOT] = {"wsnap", "snapshot", "schedule"},
    [DC_KUBE_WORKLOADRESTORE] = {"wrest", "restore"},
};

static bool is_word(const char *text, size_t len, const char *word)
{
    return word && strlen(word) == len && strncasecmp(text, word, len) == 0;
}

const char *cli_strip_kind(const char *text, enum dc_kube_kind kind)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);
    const char *const names[] = {r->kind, r->plural, short_names[kind][0], short_names[kind][1],
                                 short_names[kind][2]};
    const size_t slash = strcspn(text, "/"), len = strcspn(text, "./");

    if (!text[slash] || (len < slash && !is_word(text + len + 1, slash - len - 1, r->group)))
        return text;
    for (size_t i = 0; i < DC_LEN(names); i++)
        if (is_word(text, len, names[i]))
            return text + slash + 1;
    return text;
}

const char *cli_strip_backup_prefix(const char *text)
{
    static const char prefix[] = "backup/";

    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

const char *cli_split_workload(const char *text, enum dc_kube_kind *ret_kind)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_VIRTUALMACHINE, DC_KUBE_STATEFULSET,
                                              DC_KUBE_DEPLOYMENT, DC_KUBE_POD, DC_KUBE_PVC};

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        const char *name = cli_strip_kind(text, kinds[i]);

        *ret_kind = kinds[i];
        if (name != text)
            return name;
    }
    return NULL;
}

const char *cli_get_namespace_argument(const char *text)
{
    const char *name = text ? cli_strip_kind(text, DC_KUBE_NAMESPACE) : NULL;

    return name != text && dc_kube_is_name(name) ? name : NULL;
}

bool cli_find_placeholder_kind(const char *placeholder, enum dc_kube_kind *ret)
{
    static const struct {
        const char *placeholder;
        enum dc_kube_kind kind;
    } kinds[] = {
        {"PVC", DC_KUBE_PVC},
        {"NAMESPACE", DC_KUBE_NAMESPACE},
        {"DATASOURCE", DC_KUBE_DATASOURCE},
        {"CLASS", DC_KUBE_STORAGECLASS},
        {"SECRET", DC_KUBE_SECRET},
        {"CONFIGMAP", DC_KUBE_CONFIGMAP},
        {"SNAPSHOT", DC_KUBE_WORKLOADSNAPSHOT},
        {"SCHEDULE", DC_KUBE_WORKLOADSNAPSHOT},
        {"WHAT", DC_KUBE_WORKLOADSNAPSHOT},
        {"RESTORE", DC_KUBE_WORKLOADRESTORE},
    };

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        *ret = kinds[i].kind;
        if (strcmp(placeholder, kinds[i].placeholder) == 0)
            return true;
    }
    return false;
}
