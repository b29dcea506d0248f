// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/trusted_attributes.c - recognises storage without trusted.* attributes. */
#include "shared/volumes/trusted_attributes.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text.h"

/*
 * Linux has no handler for trusted.* on NFS and SMB: see nfs4_xattr_handlers in
 * fs/nfs/nfs4proc.c, and cifs_xattr_handlers in fs/smb/client/xattr.c.
 */
bool dc_may_have_trusted_attributes(const json_t *pv)
{
    static const char *const drivers[] = {"nfs.csi.k8s.io", "smb.csi.k8s.io", "efs.csi.aws.com",
                                          "file.csi.azure.com", "filestore.csi.storage.gke.io"};
    const char *type = dc_json_text_or_empty(pv, "spec.csi.fsType");

    for (size_t i = 0; i < DC_LEN(drivers); i++)
        if (dc_json_text_is(pv, "spec.csi.driver", drivers[i]))
            return false;
    return !dc_json_at(pv, "spec.nfs") && !dc_json_at(pv, "spec.azureFile") &&
           !dc_starts_with(type, "nfs") && strcmp(type, "cifs") != 0;
}
