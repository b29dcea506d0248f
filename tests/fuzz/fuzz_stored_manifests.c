// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_stored_manifests.c - the manifests of a backup, as a drill finds them in a bucket. */
#include "backup_manifests/volumes.h"
#include "fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autojson json_t *volumes = NULL;
    struct dc_err err = {0};
    const json_t *volume;
    size_t i;

    if (dc_recovery_read_volumes((const char *)data, size, &volumes, &err) != 0) {
        assert(err.kind == DC_CORRUPT);
        return 0;
    }
    assert(json_array_size(volumes) > 0);
    json_array_foreach (volumes, i, volume) {
        const char *object = dc_json_text_or_empty(volume, "object");

        assert(object[0] && object[0] != '.' && !strpbrk(object, "&#/%?"));
        assert(!strpbrk(dc_json_text_or_empty(volume, "version"), "&#"));
    }
    return 0;
}
