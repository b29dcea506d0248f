// SPDX-License-Identifier: Apache-2.0
/*
 * base/error_advice.c - tells the user how to fix an error, using the options or fields of
 * their interface.
 */
#include "base/error_advice.h"

#include <stdio.h>

#include "base/err.h"

static const char *const remedies[DC_PROBLEM_COUNT][DC_INTERFACE_COUNT] = {
    [DC_PROBLEM_URL] =
        {
            [DC_FOR_LOCAL_COMMAND] = "Check the URL",
            [DC_FOR_IMPORT_COMMAND] = "Check the URL",
            [DC_FOR_IMPORT] = "Fix the URL",
        },
    [DC_PROBLEM_CREDENTIALS] =
        {
            [DC_FOR_LOCAL_COMMAND] = "Check the credentials, which you can set with --user",
            [DC_FOR_IMPORT_COMMAND] =
                "If the URL is correct, provide credentials with --secret",
            [DC_FOR_IMPORT] = "If the URL is correct, provide credentials with secretRef",
        },
    [DC_PROBLEM_UNTRUSTED_CA] =
        {
            [DC_FOR_LOCAL_COMMAND] = "Provide the CA certificate with --ca-file",
            [DC_FOR_IMPORT_COMMAND] = "Provide the CA certificate with --ca-config-map",
            [DC_FOR_IMPORT] = "Provide the CA certificate with certConfigMap (which replaces "
                              "the public CAs unless trustSystemCAs is set)",
        },
    [DC_PROBLEM_CHECKSUM] =
        {
            [DC_FOR_LOCAL_COMMAND] = "If the source is intact, fix --checksum",
            [DC_FOR_IMPORT_COMMAND] = "If the source is intact, fix --checksum",
            [DC_FOR_IMPORT] = "If the source is intact, fix the checksum",
            [DC_FOR_UPLOAD] = "Upload the file that has this checksum",
        },
    [DC_PROBLEM_ARCHIVE] =
        {
            [DC_FOR_LOCAL_COMMAND] = "To extract all files, use decant copy --content archive "
                                     "(or --disk, if one is a disk)",
            [DC_FOR_IMPORT_COMMAND] = "To extract all files, set --content archive",
            [DC_FOR_IMPORT] = "To extract all files, set contentType: archive",
            [DC_FOR_UPLOAD] = "To extract all files, set --content archive, or contentType: "
                              "archive in the Upload",
        },
    [DC_PROBLEM_ORDINARY_FILE] =
        {
            [DC_FOR_LOCAL_COMMAND] = "Check that it is the right file",
            [DC_FOR_IMPORT_COMMAND] = "To store it as a file, set --content files",
            [DC_FOR_IMPORT] = "To store it as a file, set contentType: files",
            [DC_FOR_UPLOAD] =
                "To store it as a file, use kubectl decant upload with --content files",
        },
    [DC_PROBLEM_ORDINARY_IMAGE] =
        {
            [DC_FOR_LOCAL_COMMAND] = "To copy the files of this one, set --content files",
            [DC_FOR_IMPORT_COMMAND] = "To import the files of this one, set --content files",
        },
    [DC_PROBLEM_DEVICE_NODES] =
        {
            [DC_FOR_LOCAL_COMMAND] = "To create such entries, set --device-nodes",
            [DC_FOR_IMPORT_COMMAND] = "To create such entries, set --device-nodes",
            [DC_FOR_IMPORT] = "To create such entries, set deviceNodes: create",
            [DC_FOR_UPLOAD] = "To create such entries, set --device-nodes, or deviceNodes: "
                              "create in the Upload",
        },
    [DC_PROBLEM_DISK] =
        {
            [DC_FOR_LOCAL_COMMAND] =
                "Restore it to a file or a block device, without --content archive",
            [DC_FOR_IMPORT_COMMAND] = "To restore it, set --content image",
            [DC_FOR_IMPORT] = "To restore it, set contentType: kubevirt",
        },
    [DC_PROBLEM_FILES] =
        {
            [DC_FOR_LOCAL_COMMAND] =
                "Create an empty directory with mkdir, and use that as TARGET",
            [DC_FOR_IMPORT_COMMAND] =
                "To restore it into a Filesystem volume, set --content archive",
            [DC_FOR_IMPORT] =
                "To restore it into a Filesystem volume, set contentType: archive",
        },
};

const char *dc_advise(enum dc_problem problem, struct dc_audience to, char ret[DC_ADVICE_SIZE])
{
    const char *remedy = remedies[problem][to.interface];

    ret[0] = '\0';
    if (problem == DC_PROBLEM_CREDENTIALS && to.secret)
        (void)snprintf(ret, DC_ADVICE_SIZE, ". Fix the credentials in Secret %s", to.secret);
    else if (remedy && to.is_datavolume)
        (void)snprintf(ret, DC_ADVICE_SIZE, ". %s by recreating the DataVolume", remedy);
    else if (remedy && to.import)
        (void)snprintf(ret, DC_ADVICE_SIZE, ". %s in Import %s", remedy, to.import);
    else if (remedy)
        (void)snprintf(ret, DC_ADVICE_SIZE, ". %s", remedy);
    return ret;
}

void dc_err_advise(struct dc_err *err, enum dc_interface interface)
{
    char advice[DC_ADVICE_SIZE];

    dc_err_append(
        err, "%s",
        dc_advise(dc_err_problem(err), (struct dc_audience){.interface = interface}, advice));
    (void)dc_err_set_problem(err, DC_PROBLEM_NONE);
}
