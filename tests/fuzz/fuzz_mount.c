// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_mount.c - inputs of the CSI driver: mount options, a StorageClass parameter, and a
 * line of mountinfo.
 */
#include <sys/sysmacros.h>

#include "csi/parameters.h"
#include "csi/system/mount.h"
#include "decant/cleanup.h"
#include "fuzz/fuzz.h"
#include "rpc/msg.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *first = fuzz_text(&data, &size, '\0');
    dc_autofree char *second = fuzz_text(&data, &size, '\0');
    const struct dc_msg_entry entry = {.key = first, .value = second}, *entries = &entry;
    struct dc_parameters parameters;
    struct dc_mount_opts opts;
    struct dc_err of_mount = {0}, of_class = {0};
    char options[32];
    dev_t dev = 0;

    if (dc_mount_opts_parse((char *[]){first, second}, 2, &opts, &of_mount) == 0)
        assert(strlen(opts.data) < sizeof opts.data && !dc_has_mount_option(opts.data, "ro"));
    if (dc_parameters_parse(1, &entries, &parameters, &of_class) == 0)
        assert(strlen(parameters.pool) < sizeof parameters.pool);
    (void)dc_mount_point_of(first, second, &dev);
    if (dc_parse_superblock_options(first, makedev(7, 1), options, sizeof options))
        assert(strlen(options) < sizeof options);
    return 0;
}
