// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_request.c - paths and headers of requests to the gateway: for downloads, and for parts of uploads. */
#include "decant/cleanup.h"
#include "fuzz/fuzz.h"
#include "gateway/download_request.h"
#include "gateway/http_put.c" /* NOLINT(bugprone-suspicious-include): its parser is static */

/* Names become parts of paths in the API. */
static void check_export(const char *export)
{
    const char *slash = strchr(export, '/');

    assert(slash && dc_gw_is_name(export, (size_t)(slash - export)) &&
           dc_gw_is_name(slash + 1, strlen(slash + 1)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = fuzz_text(&data, &size, '\0');
    const uint64_t total = size; /* what is left of the input */
    struct dc_gw_file file;
    struct dc_gw_manifest_path manifest;
    struct range range;
    uint64_t first = 0, end = 0;

    if (dc_gw_file_parse(text, &file))
        check_export(file.export);
    if (dc_gw_manifest_parse(text, &manifest))
        check_export(manifest.export);
    if (dc_gw_range_parse(text, total, &first, &end) == DC_GW_PART)
        assert(first < end && end <= total);
    if (parse_range(text, &range))
        assert(range.len > 0 && range.first < range.total &&
               range.len <= range.total - range.first);
    assert(!dc_gw_etag_listed(text, "tag") || strstr(text, "\"tag\"") || strchr(text, '*'));
    return 0;
}
