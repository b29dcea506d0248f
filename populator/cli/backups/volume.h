// SPDX-License-Identifier: Apache-2.0
/* backups/volume.h - read one volume of a backup as its Import would, and compare its checksums. Blocks. */
#pragma once
#include "base/crypto/digest.h"
#include "cli/backups/store.h"
#include "decant/stage.h"

struct backups_volume {
    struct backups_store *store;
    struct dc_stage *top;
    struct dc_stage *
        digest; /* of the bytes as they are stored; NULL: they are encrypted, and the source compares them */

    char checksum[DC_DIGEST_TEXT];
    char *buffer;
    bool ended;
    uint64_t bytes; /* handed out */
};

/* volume: of the backup's manifests. *ret is closed whatever comes of it. */
int backups_volume_open(struct backups_store *store, const struct dc_backup *b,
                        const json_t *volume, struct backups_volume *ret, struct dc_err *err);
void backups_volume_close(struct backups_volume *v); /* a zeroed one is allowed */

/* Before the first read: further reads have the disk or the tar. */
int backups_volume_unpack(struct backups_volume *v, struct dc_err *err);
/*
 * As struct unpack_input has it; arg: a struct backups_volume. No end is reported before the checksum is compared.
 * DC_CORRUPT: an object is damaged or missing.
 */
int backups_volume_read(void *arg, const char **ret, size_t *ret_len, struct dc_err *err);
int backups_volume_read_rest(struct backups_volume *v, struct dc_err *err);

/* Opens, reads and closes it. *bytes grows by what was read. */
int backups_volume_verify(struct backups_store *store, const struct dc_backup *b,
                          const json_t *volume, uint64_t *bytes, struct dc_err *err);
