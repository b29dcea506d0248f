// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/download_format.c - selects the format of a download from --format or the file
 * name.
 */
#include "base/num.h"
#include "cli/common/text_output.h"
#include "cli/transfer/download.h"

struct choice {
    const char *disk, *files;
};

static const struct choice by_option[] = {
    [CLI_FORMAT_AUTO] = {"raw", "tar"},
    [CLI_FORMAT_RAW] = {"raw", NULL},
    [CLI_FORMAT_QCOW2] = {"qcow2", NULL},
    [CLI_FORMAT_GZIP] = {"gzip", NULL},
    [CLI_FORMAT_ZSTD] = {"zstd", NULL},
    [CLI_FORMAT_TAR] = {NULL, "tar"},
    [CLI_FORMAT_TAR_GZ] = {NULL, "tar.gz"},
    [CLI_FORMAT_TAR_ZST] = {NULL, "tar.zst"},
    [CLI_FORMAT_MANIFESTS] = {"manifests", "manifests"},
};

/* Export formats by file extension. The first match applies. */
static const struct {
    const char *extensions;
    struct choice formats;
} by_extension[] = {
    {".xz .txz .bz2 .tbz2 .lz4 .zip .7z .vmdk .vdi .vhd .vhdx .ova .qcow2.gz .qcow2.zst",
     {NULL, NULL}},
    {".tar", {NULL, "tar"}},
    {".tar.gz .tgz", {NULL, "tar.gz"}},
    {".tar.zst .tzst", {NULL, "tar.zst"}},
    {".img .raw .iso", {"raw", NULL}},
    {".qcow2", {"qcow2", NULL}},
    {".img.gz .raw.gz", {"gzip", NULL}},
    {".img.zst .raw.zst", {"zstd", NULL}},
    {".gz", {"gzip", "tar.gz"}},
    {".zst", {"zstd", "tar.zst"}},
};

struct cli_formats cli_choose_formats(enum cli_format format, const char *file)
{
    for (size_t i = 0; format == CLI_FORMAT_AUTO && i < DC_LEN(by_extension); i++) {
        const struct choice c = by_extension[i].formats;

        if (cli_has_extension(file, by_extension[i].extensions))
            return (struct cli_formats){c.disk ? c.disk : "raw", c.files, !c.disk};
    }
    return (struct cli_formats){by_option[format].disk, by_option[format].files, false};
}
