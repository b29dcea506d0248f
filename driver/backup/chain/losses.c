// SPDX-License-Identifier: Apache-2.0
/* chain/losses.c - what a snapshot or backup lacks, compared with what was asked for. */
#include "chain/losses.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"

/* In the order of enum dc_loss. */
static const char *const loss_names[] = {
    "HooksNotAllowed", "PreHookFailed",        "QuiesceTimeout",  "SeparateSnapshots",
    "LiveFiles",       "MetadataNotPreserved", "UntestedStorage", "NotRestorable",
    "ObjectsMissing",  "FilesOmitted"};

unsigned dc_losses_parse(const char *names)
{
    unsigned losses = 0;

    while (*(names += strspn(names, ", "))) {
        const size_t len = strcspn(names, ", ");

        for (size_t i = 0; i < DC_LEN(loss_names); i++)
            if (strlen(loss_names[i]) == len && strncasecmp(names, loss_names[i], len) == 0)
                losses |= 1u << i;
        names += len;
    }
    return losses;
}

const char *dc_losses_format(unsigned losses, char ret[DC_LOSSES_TEXT])
{
    size_t len = 0;

    ret[0] = '\0';
    for (size_t i = 0; i < DC_LEN(loss_names); i++)
        if (losses & (1u << i))
            len += (size_t)snprintf(ret + len, DC_LOSSES_TEXT - len, "%s%s", len ? "," : "",
                                    loss_names[i]);
    return ret;
}

unsigned dc_losses_of_backup(const char *manifests, const char *indications)
{
    (void)manifests;
    return dc_losses_parse(indications) & ~(unsigned)DC_LOSS_SEPARATE_SNAPSHOTS;
}
