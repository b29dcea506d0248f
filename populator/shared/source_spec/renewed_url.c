// SPDX-License-Identifier: Apache-2.0
/* shared/source_spec/renewed_url.c - compares the specs of Imports without their signatures. */
#include "shared/source_spec/renewed_url.h"

#include "base/system/required_memory.h"
#include "net/signed_url.h"

static void remove_signature(json_t *object, const char *key)
{
    const char *url = json_string_value(json_object_get(object, key));
    dc_autofree char *rest = url ? dc_xcheck(dc_url_remove_signature(url)) : NULL;

    if (rest)
        dc_json_put(object, key, json_string(rest));
}

json_t *dc_copy_unsigned_spec(const json_t *source)
{
    json_t *spec = json_deep_copy(json_object_get(source, "spec"));

    remove_signature(json_object_get(spec, "http"), "url");
    remove_signature(spec, "checksumFile");
    return spec;
}

json_t *dc_renew_recorded_source(const json_t *recorded, const json_t *import)
{
    /*
     * An Import with spec.cache starts over, because the cache key includes the URL's
     * signature.
     */
    if (!dc_json_text_or_empty(recorded, "validator")[0] ||
        dc_json_at(recorded, "spec.cache") ||
        json_equal(json_object_get(recorded, "spec"), json_object_get(import, "spec")))
        return NULL;
    dc_autojson json_t *before = dc_copy_unsigned_spec(recorded),
                       *now = dc_copy_unsigned_spec(import);
    if (!json_equal(before, now) ||
        !json_equal(json_object_get(recorded, "uid"), dc_json_at(import, "metadata.uid")))
        return NULL;
    json_t *renewed = json_pack("{sO sO}", "spec", json_object_get(import, "spec"),
                                "generation", dc_json_at(import, "metadata.generation"));
    dc_autojson json_t *rest = json_deep_copy(recorded);
    if (json_object_update_missing(renewed, rest) == 0)
        return renewed;
    json_decref(renewed);
    return NULL;
}
