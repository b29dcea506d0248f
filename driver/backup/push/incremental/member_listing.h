// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/member_listing.h - lists what identifies the members of a local or remote
 * tar archive, without reading any file.
 *
 * A record has three numbers as in chain/table.h, and a path with a NUL.
 */
#pragma once
#include "archive/virtual_tar.h"
#include "export/disk.h"
#include "export/volume_call.h"

struct dc_listed_member {
    bool is_regular;
    uint64_t fingerprint, archive_bytes;
    const char *path; /* The root is "". */
};

/*
 * Serves a DC_VOLUME_LIST call: writes the records from member number `first` on, as many as
 * fit into DC_VOLUME_CALL_MAX bytes.
 */
int dc_member_listing_write(const struct dc_tar_file *tar, uint64_t first, void *to,
                            struct dc_volume_reply *ret, struct dc_err *err);

/* Set `disk`, which must be a tree, and zero the rest. */
struct dc_member_listing {
    const struct dc_export_disk *disk;
    uint64_t total; /* The number of members, once the first one has been returned. */

    /* --- Private --- */
    uint64_t number, offset;
    char *buffer;
    const char *at, *end;
    struct dc_listed_member member;
};

/* Returns the next member, which is valid until the next call, or NULL after the last one. */
int dc_member_listing_next(struct dc_member_listing *l, const struct dc_listed_member **ret,
                           struct dc_err *err);
void dc_member_listing_done(struct dc_member_listing *l);
