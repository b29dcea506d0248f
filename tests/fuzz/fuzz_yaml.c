// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_yaml.c - YAML with one document, as a kubeconfig has, or with several, as the manifests of a backup. */
#include "fuzz/fuzz.h"
#include "kube/yaml_parse.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autojson json_t *all = NULL, *one = NULL;
    struct dc_err err = {0};

    if (dc_yaml_parse_all((const char *)data, size, &all, &err) != 0)
        assert(err.kind == DC_BAD_INPUT && !all);
    dc_err_clear(&err);
    if (dc_yaml_parse((const char *)data, size, &one, &err) != 0) {
        assert(err.kind == DC_BAD_INPUT && !one);
        return 0;
    }
    /* Both agree on a single document. */
    assert(json_is_array(all) && json_array_size(all) == !json_is_null(one));
    assert(json_is_null(one) || json_equal(json_array_get(all, 0), one));
    return 0;
}
