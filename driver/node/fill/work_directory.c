// SPDX-License-Identifier: Apache-2.0
/* node/fill/work_directory.c - names the agent's work directory, and locks its volume. */
#include "node/fill/work_directory.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "node/state/journal.h"
#include "node/volume.h"

int dc_work_directory_open(struct dc_work_directory *w, const char *dir, const char *state_dir,
                           const char *fill_id, struct dc_err *err)
{
    /* A relative path of the record would begin at the volume. */
    dc_autofree char *cwd = state_dir[0] == '/' ? NULL : getcwd(NULL, 0);
    char hash[DC_SHA256_HEX];

    if (dc_sha256_hex(fill_id, strlen(fill_id), hash, err) != 0)
        return -1;
    (void)snprintf(w->name, sizeof w->name, ".decant-fill-%.16s", hash);
    w->path = dc_asprintf("%s/%s", dir, w->name);
    w->record = dc_asprintf("%s%s%s/%s" DC_NAMES_SUFFIX, cwd ? cwd : "", cwd ? "/" : "",
                            state_dir, fill_id);
    if (!w->path || !w->record || w->record[0] != '/')
        return dc_fail(err, DC_NO_MEMORY, 0, "path in the volume");
    return dc_volume_lock(dir, &w->volume, err);
}
