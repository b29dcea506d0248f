// SPDX-License-Identifier: Apache-2.0
/* runtime/features.c - assigns kinds to features. */
#include "runtime/features.h"

#include <string.h>

const char *dc_get_feature(enum dc_kube_kind kind)
{
    const char *group = dc_kube_resource(kind)->group;

    if (strcmp(group, DC_PROTECTION_GROUP) == 0 || kind == DC_KUBE_VMEXPORT)
        return DC_FEATURE_PROTECTION;
    /* Clones read DataSources in every installation. */
    if (kind == DC_KUBE_DATASOURCE)
        return "";
    /* The only admission policy that the controller watches is the one for DataVolumes. */
    if (strcmp(group, "cdi.kubevirt.io") == 0 || kind == DC_KUBE_ADMISSIONPOLICY ||
        kind == DC_KUBE_ADMISSIONBINDING)
        return DC_FEATURE_CDI;
    return "";
}

enum dc_kube_verb dc_get_role_verb(enum dc_kube_kind kind)
{
    return dc_get_feature(kind)[0] ? DC_KUBE_LIST : DC_KUBE_MERGE_PATCH;
}
