// SPDX-License-Identifier: Apache-2.0
/* The paths of resources, and names that try to escape from them. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "kube/resource.h"
#include "lib/test.h"

TEST(references_become_escaped_api_paths)
{
    static const struct {
        struct dc_kube_ref ref;
        const char *path;
    } cases[] = {
        {{DC_KUBE_PVC, "ns", "c", NULL}, "/api/v1/namespaces/ns/persistentvolumeclaims/c"},
        {{DC_KUBE_PVC, "ns", NULL, NULL}, "/api/v1/namespaces/ns/persistentvolumeclaims"},
        {{DC_KUBE_PVC, NULL, NULL, NULL}, "/api/v1/persistentvolumeclaims"},
        {{DC_KUBE_PV, NULL, "v", NULL}, "/api/v1/persistentvolumes/v"},
        {{DC_KUBE_STORAGECLASS, NULL, "x", NULL}, "/apis/storage.k8s.io/v1/storageclasses/x"},
        {{DC_KUBE_POPULATION, "n", "p", "status"},
         "/apis/populator.cdi.kubevirt.io/v1alpha1/namespaces/n/populations/p/status"},
        {{DC_KUBE_LEASE, "n", "l", NULL}, "/apis/coordination.k8s.io/v1/namespaces/n/leases/l"},
        {{DC_KUBE_IMPORT, "n", "a b?c#d&e:f", NULL},
         "/apis/populator.cdi.kubevirt.io/v1alpha1/namespaces/n/imports/a%20b%3Fc%23d%26e%3Af"},
    };
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {0};
        dc_autofree char *path = NULL;

        assert_int_equal(dc_kube_path(&cases[i].ref, &path, &err), 0);
        assert_string_equal(path, cases[i].path);
    }
}

TEST(invalid_names_give_no_path)
{
    static char huge[5000];
    const struct dc_kube_ref cases[] = {
        {DC_KUBE_IMPORT, "ns", "..", NULL},
        {DC_KUBE_IMPORT, "ns", ".", NULL},
        {DC_KUBE_IMPORT, "ns", "", NULL},
        {DC_KUBE_IMPORT, "ns", "a/../../b", NULL},
        {DC_KUBE_IMPORT, "ns", "a%2fb", NULL},
        {DC_KUBE_IMPORT, "../x", "a", NULL},
        {DC_KUBE_IMPORT, "", "a", NULL},
        {DC_KUBE_IMPORT, "..", NULL, NULL},
        {DC_KUBE_PV, "ns", "v", NULL},
        {DC_KUBE_PVC, NULL, "c", NULL},
        {DC_KUBE_POPULATION, "ns", NULL, "status"},
        {DC_KUBE_PVC, "ns", huge, NULL},
    };
    memset(huge, 'a', sizeof huge - 1);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {0};
        char *path = NULL;

        if (dc_kube_path(&cases[i], &path, &err) != -1)
            fail_msg("case %zu gave %s", i, path);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_null(path);
    }
}

TEST(each_kind_has_its_api_version)
{
    assert_string_equal(dc_kube_resource(DC_KUBE_PVC)->api_version, "v1");
    assert_string_equal(dc_kube_resource(DC_KUBE_CSINODE)->api_version, "storage.k8s.io/v1");
}
