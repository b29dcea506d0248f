// SPDX-License-Identifier: Apache-2.0
/* runtime/crd_owner.c - decides from its labels whether a CRD belongs to Decant. */
#include "runtime/crd_owner.h"

#include <string.h>

#include "base/num.h"
#include "runtime/names.h"

static bool label_is_decant(const json_t *crd, const char *label)
{
    const char *value = dc_json_label(crd, label);

    return value && strcmp(value, "decant") == 0;
}

/*
 * Whether CDI's or KubeVirt's operator manages the CRD. Their labels survive a kubectl apply
 * that adds ours. CDI sets createVersion on CRDs that it creates, and updateVersion on those
 * that it adopts (controller-lifecycle-operator-sdk, pkg/sdk/reconciler). For KubeVirt, see
 * pkg/virt-operator/resource/generate/components/crds.go.
 */
static bool has_operator(const json_t *crd)
{
    static const char *const labels[] = {"operator.cdi.kubevirt.io/createVersion",
                                         "operator.cdi.kubevirt.io/updateVersion",
                                         "cdi.kubevirt.io", "kubevirt.io"};

    for (size_t i = 0; i < DC_LEN(labels); i++)
        if (dc_json_label(crd, labels[i]))
            return true;
    return false;
}

bool dc_is_our_crd_in_group(const char *group, const json_t *crd)
{
    if (strcmp(group, DC_KUBE_GROUP) == 0 || strcmp(group, DC_PROTECTION_GROUP) == 0)
        return true;
    /* CRDs from version 0.2.0 and earlier have only the part-of label. */
    return !has_operator(crd) && (label_is_decant(crd, DC_LABEL_SERVED_BY) ||
                                  label_is_decant(crd, "app.kubernetes.io/part-of"));
}

bool dc_is_our_crd(enum dc_kube_kind kind, const json_t *crd)
{
    return dc_is_our_crd_in_group(dc_kube_resource(kind)->group, crd);
}
