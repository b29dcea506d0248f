// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_docker_config.c - an image reference and the credentials in a pull Secret. An entry
 * gives both user and password, or neither.
 */
#include "base/text/secret_text.h"
#include "fuzz/fuzz.h"
#include "registry/docker_config.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *url = fuzz_text(&data, &size, '\n');
    DC_AUTO(dc_secret_free) char *user = NULL;
    DC_AUTO(dc_secret_free) char *password = NULL;
    dc_autojson json_t *entries = NULL;
    struct dc_reference image;
    struct dc_err err = {0};

    if (dc_reference_parse(url, &image, &err) != 0 ||
        dc_json_parse((const char *)data, size, &entries, &err) != 0)
        return 0;
    const char *key = dc_docker_config_find(entries, &image);
    if (!key)
        return 0;
    assert(json_object_get(entries, key));
    if (dc_docker_config_get_credentials(json_object_get(entries, key), &user, &password,
                                         &err) == 0)
        assert(user && password);
    else
        assert(err.kind == DC_BAD_INPUT && !user && !password);
    return 0;
}
